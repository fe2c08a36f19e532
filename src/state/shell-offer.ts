/** Finds the node to open a shell on: the row's node, or that of the only instance that the row can mean. */
import type { NodeName } from '../model/inventory.ts';
import { resolveTarget } from './resolve-target.ts';
import { selectedSubject } from './rows.ts';
import type { AppState } from './state.ts';
import { targetOf } from './subjects.ts';

type ShellNode =
  | { readonly kind: 'node'; readonly node: NodeName }
  | { readonly kind: 'none'; readonly why: string };

export const resolveShellNode = (state: AppState): ShellNode => {
  const subject = selectedSubject(state);
  if (subject === undefined) return { kind: 'none', why: 'nothing is selected' };
  const target = targetOf(subject);
  if (target !== undefined) return { kind: 'node', node: target.node };
  const resolved = resolveTarget(state, 'restart');
  switch (resolved.kind) {
    case 'selected':
    case 'only':
      return { kind: 'node', node: resolved.target.node };
    case 'several':
      return { kind: 'none', why: `${resolved.words}; choose one` };
    case 'none':
      return { kind: 'none', why: 'choose a node, or what is on it' };
    default:
      return resolved satisfies never;
  }
};
