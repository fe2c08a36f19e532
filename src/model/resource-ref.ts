/** Identifies the resource that a row or a detail page is about, and parses the ids of rows. */
import type { Subject } from './finding.ts';
import type { NodeName } from './inventory.ts';

/**
 * An instance, a service, a node, a step or a level. A step is a oneshot unit that sets a service up at a node's first
 * boot. A level is a numbered layer of the topology, such as storage, under which the tree groups its services.
 */
export type ResourceRef = Subject | { readonly kind: 'level'; readonly level: number };

/** Splits the id of an instance or a step, such as `chainfire@node02`. Without an @, `node` is empty. */
export const splitInstanceId = (id: string): { readonly name: string; readonly node: NodeName } => {
  const separatorIndex = id.lastIndexOf('@');
  return separatorIndex < 0
    ? { name: id, node: '' }
    : { name: id.slice(0, separatorIndex), node: id.slice(separatorIndex + 1) };
};

/**
 * Parses the id of a row, such as `instance:chainfire@node02`. Returns undefined without an id, and for a row that is
 * no resource, such as an event (`event:17`) or an operator's action (`act:3`).
 */
export const parseResourceRef = (id: string | undefined): ResourceRef | undefined => {
  const separatorIndex = id?.indexOf(':') ?? -1;
  if (id === undefined || separatorIndex < 0) return undefined;
  const key = id.slice(separatorIndex + 1);
  const { name, node } = splitInstanceId(key);
  switch (id.slice(0, separatorIndex)) {
    case 'instance':
      return node === '' ? undefined : { kind: 'instance', service: name, node };
    case 'step':
      return node === '' ? undefined : { kind: 'step', step: name, node };
    case 'node':
      return { kind: 'node', node: key };
    case 'service':
      return { kind: 'service', service: key };
    case 'level':
      return { kind: 'level', level: Number(key) };
    default:
      return undefined;
  }
};
