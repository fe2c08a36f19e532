/** Identifies the resource that a row or a detail page is about, and parses the ids of rows. */
import type { Subject } from './finding.ts';
import type { NodeName } from './inventory.ts';

/**
 * An instance, a service, a node, a step or a level. A step is a oneshot unit that sets a service up at a node's first
 * boot. A level is a numbered layer of the topology, such as storage, under which the tree groups its services.
 */
export type ResourceRef = Subject | { readonly kind: 'level'; readonly level: number };

/** Splits the id of an instance or a step, such as `chainfire@node02`. Without an @, `node` is empty. */
export const partsOf = (id: string): { readonly name: string; readonly node: NodeName } => {
  const at = id.lastIndexOf('@');
  return at < 0 ? { name: id, node: '' } : { name: id.slice(0, at), node: id.slice(at + 1) };
};

/**
 * Parses the id of a row, such as `instance:chainfire@node02`. Returns undefined without an id, and for a row that is
 * no resource, such as an event (`event:17`) or an operator's action (`act:3`).
 */
export const refOf = (id: string | undefined): ResourceRef | undefined => {
  const at = id?.indexOf(':') ?? -1;
  if (id === undefined || at < 0) return undefined;
  const rest = id.slice(at + 1);
  const { name, node } = partsOf(rest);
  switch (id.slice(0, at)) {
    case 'instance':
      return node === '' ? undefined : { kind: 'instance', service: name, node };
    case 'step':
      return node === '' ? undefined : { kind: 'step', step: name, node };
    case 'node':
      return { kind: 'node', node: rest };
    case 'service':
      return { kind: 'service', service: rest };
    case 'level':
      return { kind: 'level', level: Number(rest) };
    default:
      return undefined;
  }
};
