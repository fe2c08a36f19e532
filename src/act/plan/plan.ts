/** Plans an action before the operator is asked: its commands, the units it affects and what it costs. Pure. */

import { isMute } from '../../diagnose/health/first-poll.ts';
import type { ActionRequest, Beside, Job, PendingJob, Plan, Skipped } from '../../model/action.ts';
import { targetWord } from '../../model/actions/action-name.ts';
import { expectedMs } from '../../model/actions/expected-ms.ts';
import { clearable } from '../../model/actions/permissions.ts';
import { verbCommands, verbs } from '../../model/actions/verbs.ts';
import type { ClusterFacts, ClusterState, JudgeOptions } from '../../model/cluster.ts';
import { type Inventory, instanceId } from '../../model/inventory.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import { type SshLineSettings, sshCommandLine } from '../../model/text/shell-quote.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { isSameService, topologyOn } from '../../model/topology/same-unit.ts';
import { isUserUnit } from '../../model/topology/user-units.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import { reachOf } from './affected-units.ts';
import { meanwhile, type Scope, withStopped } from './forecast.ts';
import { refusalsFor } from './guard.ts';
import { turnOf } from './turn.ts';

export type PlanInput = ActionRequest & {
  readonly topology: Topology;
  readonly inventory: Inventory;
  readonly cluster: ClusterState;
  readonly sudo: boolean;
  /** sudo on the nodes asks for a password. */
  readonly sudoAsks?: boolean;
  /** ssh settings for the command line that is shown; by default plain ssh. */
  readonly ssh?: SshLineSettings;
  /** The facts and options that `cluster` was judged from. */
  readonly facts: ClusterFacts;
  readonly options: JudgeOptions;
  /** Unfinished actions; none by default. */
  readonly running?: readonly Job[];
  /** Plans that will have stopped units on the same node by then; none by default. */
  readonly gone?: readonly Plan[];
};

/** The newest systemd data of a unit. */
const factsOf = (
  { cluster, target, topology }: PlanInput,
  snapshot: NodeUnits | undefined,
  name: UnitName,
): UnitFacts | undefined => {
  const seen = snapshot?.units.find((unit) => unit.unit === name);
  const service = serviceByUnit(topology, name)?.name;
  if (seen !== undefined || service === undefined) return seen;
  return cluster.instances.get(instanceId(service, target.node))?.unit;
};

/**
 * Unfinished actions of other consoles that affect the same units on this node or interrupt the same service elsewhere.
 */
const besideOf = (input: PlanInput, interrupts: boolean, units: readonly UnitName[]): readonly Beside[] => {
  const { running = [], target } = input;
  return running.flatMap(({ id, from, plan, phase, startedAtMs }) => {
    if (from === undefined || phase === 'done') return [];
    const isHere = plan.target.node === target.node;
    const isAlike = isHere || (interrupts && verbs[plan.verb].interrupts);
    const isShared = [...plan.units, ...plan.takesAlong].some(
      (unit) => units.includes(unit) && isSameService(input, unit, plan.target.node, target.node),
    );
    return isAlike && isShared
      ? [{ id, from, verb: plan.verb, target: plan.target, sinceMs: startedAtMs }]
      : [];
  });
};

/**
 * Those of the units whose conditions are not met. First-boot steps that the action takes along do not count: their
 * work is done, and such a condition often says so.
 */
const skippedIn = (
  { facts, topology, target }: PlanInput,
  named: readonly UnitName[],
  units: readonly UnitName[],
): readonly Skipped[] =>
  units.flatMap((unit) => {
    const condition = facts.conditions.get(target.node)?.get(unit);
    const counts = named.includes(unit) || serviceByUnit(topology, unit) !== undefined;
    return condition !== undefined && counts ? [{ unit, condition }] : [];
  });

/** The ids of the jobs of these units, as words of a command. */
const jobIds = (pending: readonly PendingJob[], units: readonly UnitName[]): readonly string[] =>
  pending.flatMap(({ unit, id }) =>
    units.includes(unit) && Number.isSafeInteger(id) && id > 0 ? [String(id)] : [],
  );

/** Plans one action from its arguments alone. `refusals` says why it may not run. */
export const planAction = (request: PlanInput): Plan => {
  const { inventory, cluster, options, verb, target, sudo, ssh, running = [], gone = [] } = request;
  const { node } = target;
  const snapshot = request.facts.units.get(node);
  const spec = verbs[verb];
  const known = inventory.nodes.find((candidate) => candidate.name === node);
  const topology = topologyOn(request.topology, known);
  const input = { ...request, topology };
  const reach = reachOf({
    topology,
    verb,
    target,
    known,
    snapshot,
    conditions: input.facts.conditions.get(node),
    isMute: isMute(input.facts.links.get(node)),
  });
  const { units, takesAlong, starts } = reach;
  const about = [...units, ...takesAlong, ...starts];
  const skips = spec.needsHealth ? skippedIn(input, units, about) : [];

  const out = spec.interrupts ? [...units, ...takesAlong] : spec.pullsIn ? [...units, ...starts] : [];
  const { costs, behind } = turnOf(request, { verb, target, ...reach }, (beside) => {
    const scope: Scope = {
      topology: request.topology,
      inventory,
      cluster,
      facts: input.facts,
      options,
      gone,
      node,
      running: beside,
    };
    const costs = meanwhile(scope, spec, out);
    // What systemd does not start again is as good as stopped.
    const stopped = spec.interrupts ? skips.map(({ unit }) => unit) : [];
    return withStopped(costs, meanwhile(scope, { ...spec, leavesDown: true }, stopped));
  });
  const { risk, ...rest } = costs;
  const comesBack = spec.needsHealth ? about : [];
  // The account's own systemd obeys it without sudo.
  const isOwn = units.some(isUserUnit);
  const rights = isOwn ? undefined : input.facts.rights.get(node);
  // Targets have no start limit.
  const limited = comesBack.filter((unit) => !unit.endsWith('.target'));
  const account = isOwn
    ? (factsOf(input, snapshot, units[0] ?? '')?.account ?? { lingers: false })
    : undefined;
  const mode = !sudo || isOwn ? 'none' : input.sudoAsks ? 'asks' : 'silent';
  const names = spec.namesJobs ? jobIds(reach.pending, units) : units;
  const commands = verbCommands(spec, { names, cleared: clearable(rights, limited), sudo: mode, account });
  const beside = besideOf(request, spec.interrupts === true, about);

  return {
    verb,
    target,
    unit: units[0] ?? topology.firstBoot.ready.unit,
    ...reach,
    commands,
    commandLines: commands.map((command) =>
      mode === 'asks'
        ? // An operator types the password on a terminal, which hides it.
          sshCommandLine(known?.ssh ?? node, ['sudo', ...command.slice(command.indexOf('systemctl'))], {
            ...ssh,
            hasTerminal: true,
          })
        : sshCommandLine(known?.ssh ?? node, command, ssh),
    ),
    expectedMs: expectedMs(topology, comesBack),
    ...rest,
    refusals: refusalsFor({
      ...reach,
      topology,
      inventory,
      cluster,
      verb,
      target,
      factsOf: (unit) => factsOf(input, snapshot, unit),
      snapshot,
      commands,
      rights,
      running,
    }),
    ...(skips.length === 0 ? {} : { skips }),
    ...(risk === undefined ? {} : { risk, typed: targetWord(target) }),
    ...(behind.length === 0
      ? {}
      : { behind: behind.map(({ id, plan }) => ({ id, verb: plan.verb, target: plan.target })) }),
    ...(beside.length === 0 ? {} : { beside }),
  };
};
