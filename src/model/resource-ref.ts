/** References to the resource behind a row, a page or a cause, and the parsers of their ids. */
import type { Subject } from './finding.ts';
import type { NodeName } from './inventory.ts';

export type ResourceRef = Subject | { readonly kind: 'level'; readonly level: number };

/** Splits an id such as `chainfire@node02` (a service or a step); without an @ the whole id is the name. */
export const partsOf = (id: string): { readonly name: string; readonly node: NodeName } => {
  const at = id.lastIndexOf('@');
  return at < 0 ? { name: id, node: '' } : { name: id.slice(0, at), node: id.slice(at + 1) };
};

/** Reads the id of a row, such as `instance:chainfire@node02`; undefined for an event, a job, or no id. */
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
