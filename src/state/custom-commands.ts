/** Finds the targets of a custom command from the configuration, and starts it as a page or as an action. */

import type { ActionTarget } from '../model/action.ts';
import { type CustomCommand, REBOOT } from '../model/actions/custom-command.ts';
import { type Outcome, withPlanRequest } from './outcome.ts';
import { showRemotePage } from './remote-page.ts';
import { markedTargets } from './resolve-target.ts';
import { selectedSubject, selectedUnit } from './rows.ts';
import type { AppState } from './state.ts';
import { stopOf } from './what-if.ts';

/** The name of a user-defined command in the key table. */
export type CustomCommandKey = `own:${string}`;

export const customCommandKey = (name: string): CustomCommandKey => `own:${name}`;

export const isCustomCommandKey = (command: string): command is CustomCommandKey =>
  command.startsWith('own:');

/** Returns a target for each marked node, or else each node of the selected row. `oneNode` prefers the leader. */
export const customCommandTargets = (
  state: AppState,
  { services, oneNode }: Pick<CustomCommand, 'services' | 'oneNode'>,
): readonly ActionTarget[] => {
  const marked = markedTargets(state);
  const selection = marked.length > 0 ? marked : [stopOf(state, selectedSubject(state)) ?? []].flat();
  // A row of the units view may have fewer nodes than its service.
  const rowNodes = selectedUnit(state)?.nodes;
  const targets = state.inventory.nodes.flatMap(({ name: node, services: nodeServices }): ActionTarget[] => {
    if (rowNodes !== undefined && !rowNodes.includes(node)) return [];
    const selectionOnNode = selection.filter((subject) =>
      'node' in subject ? subject.node === node : nodeServices.includes(subject.service),
    );
    // The row of an unwatched unit has nodes, but belongs to no service.
    const isChosen = selectionOnNode.length > 0 || (marked.length === 0 && rowNodes !== undefined);
    // A command that names no services applies to whole nodes.
    if (services.length === 0) return isChosen ? [{ kind: 'node', node }] : [];
    const service = services.find(
      (name) =>
        nodeServices.includes(name) &&
        selectionOnNode.some((subject) => !('service' in subject) || subject.service === name),
    );
    return service === undefined ? [] : [{ kind: 'instance', service, node }];
  });
  if (!oneNode) return targets;
  const leaders = targets.filter(
    (target) =>
      target.kind === 'instance' &&
      state.cluster.services.get(target.service)?.quorum?.leader === target.node,
  );
  return [...leaders, ...targets].slice(0, 1);
};

/** "switchover on node02", "reboot 3 nodes". */
export const customCommandTitle = (command: CustomCommand, targets: readonly ActionTarget[]): string => {
  const nodes = targets.length === 1 ? targets[0]?.node : `${targets.length} nodes`;
  return targets.length === 0 ? command.name : `${command.name} ${command === REBOOT ? '' : 'on '}${nodes}`;
};

export const customCommandByKey = ({ mode }: AppState, command: string): CustomCommand | undefined =>
  mode.commands?.find(({ name }) => customCommandKey(name) === command);

/** Shows the output of a command that changes nothing, and asks for a plan for any other. */
export const runCustomCommand = (
  state: AppState,
  command: CustomCommand,
  targets: readonly ActionTarget[],
): Outcome => {
  const name = customCommandTitle(command, targets);
  if (!command.changes) {
    const nodes = targets.map(({ node }) => node);
    return showRemotePage(state, {
      kind: 'output',
      service: name,
      node: undefined,
      run: { customCommand: command, nodes },
    });
  }
  return withPlanRequest(state, { verb: 'run', customCommand: command, targets, name, batch: 1 });
};
