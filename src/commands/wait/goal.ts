/** Parses the value of `plasmatop wait --for`, and checks it against the topology and the inventory. */

import { suggestName } from '../../config/topology/names.ts';
import type { Config } from '../../config/types.ts';
import type { NodeName } from '../../model/inventory.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { isStep } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import { exitCode, refusal } from '../command.ts';
import { hasSsh, parseUnitArg, selectNodesRunning, serviceAndStepNames } from '../targets.ts';

export type WaitGoal = {
  /** The goal as the output names it: "ready", "chainfire", "flaredb-cluster-join@node03". */
  readonly title: string;
  /** Whether the goal is about the boot, as systemd reports it, or about the health verdicts. */
  readonly source: 'boot' | 'health';
  readonly nodes: readonly NodeName[];
  /** The service or first-boot step; absent if the goal covers all of them. */
  readonly only?: { readonly name: string; readonly unit: UnitName };
  /** The quorums of the covered services must be held, too. */
  readonly needsQuorum: boolean;
};

/** True for the goal `ready`. */
export const isWholeBoot = ({ source, only }: WaitGoal): boolean => source === 'boot' && only === undefined;

type GoalConfig = Pick<Config, 'topology' | 'inventory' | 'ssh'>;

const parseGoal = (text: string, config: GoalConfig): WaitGoal => {
  const { topology, inventory } = config;
  if (text === 'ready' || text === 'healthy') {
    const nodes = inventory.nodes.map(({ name }) => name);
    return { title: text, source: text === 'ready' ? 'boot' : 'health', nodes, needsQuorum: true };
  }
  const { name, node, owner } = parseUnitArg(text, config);
  if (name === 'ready' || name === 'healthy') {
    throw refusal(
      `${name} applies to the whole cluster, not to one node`,
      `Use --for ${name}, or name a service or step on the node: chainfire@${node}`,
    );
  }
  if (owner === undefined) {
    const remedy = suggestName(name, ['ready', 'healthy', ...serviceAndStepNames(topology)]);
    throw refusal(`no service or step is called "${name}"`, remedy);
  }
  return {
    title: node === undefined ? owner.name : `${owner.name}@${node}`,
    source: isStep(owner) ? 'boot' : 'health',
    nodes: selectNodesRunning(owner, node === undefined ? [] : [node], inventory),
    only: { name: owner.name, unit: owner.unit },
    needsQuorum: node === undefined && !isStep(owner),
  };
};

/**
 * Returns the goal, and the nodes that it skips because their boot cannot be read without ssh. Throws a `Refusal` if
 * the text names no goal, or if no node is left.
 */
export const readGoal = (
  text: string,
  config: GoalConfig,
): { goal: WaitGoal; skipped: readonly NodeName[] } => {
  const goal = parseGoal(text, config);
  const skipped = goal.nodes.filter((name) => goal.source === 'boot' && !hasSsh(config, name));
  const nodes = goal.nodes.filter((name) => !skipped.includes(name));
  if (nodes.length > 0 || goal.source === 'health') return { goal: { ...goal, nodes }, skipped };
  const problem = config.ssh.enabled
    ? `${sentenceList(skipped.slice(0, 3))} has no ssh`
    : 'ssh is off in the configuration';
  throw refusal(
    `${goal.title} needs ssh, because it is read from systemd; ${problem}`,
    'Enable ssh in the configuration, or use --for healthy, which needs no ssh.',
    exitCode.config,
  );
};
