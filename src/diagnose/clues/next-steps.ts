/** Collects what the rules propose to do about their causes, and adds the bring-up of each node that needs one. */

import { unitLabel } from '../../model/actions/action-name.ts';
import type { RootCause } from '../../model/cause.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { ClusterNode, NodeName } from '../../model/inventory.ts';
import { instanceAt, instancesAmong, nodeByName, sshFailureOf } from '../../model/lookup.ts';
import type { NodeUnits, SshFailure } from '../../model/observation.ts';
import { listNames, onNodes } from '../../model/text/name-lists.ts';
import { expectedMs, serviceByUnit } from '../../model/topology/graph.ts';
import { topologyOn } from '../../model/topology/same-unit.ts';
import type { UnitName } from '../../model/topology.ts';
import { networkBehind } from '../causes/engine/network.ts';
import { ruleFor } from '../causes/rules.ts';
import { deadUnits } from '../health/units-to-start.ts';
import { withObstacles } from '../next-steps/obstacles.ts';
import { orderSteps } from '../next-steps/order.ts';
import { leftToManagers } from '../next-steps/placed.ts';
import {
  atService,
  before,
  earliest,
  firstAndOthers,
  manualStep,
  type NextStep,
  type Proposal,
  proposedUnit,
  startPosition,
} from '../next-steps/proposal.ts';
import { awaitedMembers, waitingFirst } from '../next-steps/waiting.ts';
import { undoText } from './changes.ts';
import { differencesOf } from './differences.ts';

export const RUNNING = { active: 'active', sub: 'running', result: 'success', job: 0 } as const;

/** The snapshot as it will be when these units run. */
const withUp = (snapshot: NodeUnits, up: readonly UnitName[]): NodeUnits => ({
  ...snapshot,
  units: snapshot.units.map((unit) => (up.includes(unit.unit) ? { ...unit, ...RUNNING } : unit)),
});

/**
 * Steps for what is still down on a node once everything that failed there runs again. A start of the boot target
 * brings all of it back at once; a single stopped unit is started alone.
 */
const startsOn = (
  cluster: Cluster,
  node: ClusterNode,
  causes: readonly RootCause[],
  reruns: readonly Proposal[],
): readonly Proposal[] => {
  const { facts } = cluster;
  const snapshot = facts.units.get(node.name);
  const first = causes.find((cause) => ruleFor(cause).needsOnlyStart) ?? causes[0];
  if (snapshot === undefined || first === undefined) return [];
  const topology = topologyOn(cluster.topology, node);
  const up = reruns.flatMap((one) => proposedUnit(cluster, one) ?? []);
  const { starts } = deadUnits(topology, node, withUp(snapshot, up), facts.conditions.get(node.name));
  const singles = causes
    .filter((cause) => ruleFor(cause).start !== undefined)
    .flatMap((cause) =>
      cause.subjects.flatMap((subject) =>
        'node' in subject && subject.node === node.name
          ? (ruleFor(cause).start?.(cause, cluster, subject) ?? [])
          : [],
      ),
    );
  const alone = singles.map((one) => proposedUnit(cluster, one));
  if (starts.every((unit) => alone.includes(unit))) return withObstacles(cluster, singles);
  const bringUp: Proposal = {
    id: `bring-up ${node.name}`,
    cause: first.id,
    action: { verb: 'bring-up', target: { kind: 'node', node: node.name } },
    words: `bring up ${node.name}`,
    why: `starts ${listNames(starts.map(unitLabel))}`,
    lastResort: false,
    nodes: [node.name],
    expectedMs: expectedMs(topology, starts),
    position: earliest(starts.map((unit) => startPosition(cluster, unit, node.name))),
    brings: starts.flatMap((unit) => {
      const service = serviceByUnit(topology, unit)?.name;
      return (service && instanceAt(cluster, { service, node: node.name })) || [];
    }),
  };
  const others = withObstacles(cluster, singles).flatMap((one): Proposal[] => {
    // Without what it requires, a unit stays down whatever starts it.
    if (!singles.includes(one)) return [{ ...one, position: before([one, bringUp]) }];
    return starts.includes(proposedUnit(cluster, one) ?? '') ? [] : [one];
  });
  return [bringUp, ...others];
};

const undoRemedy = (cause: RootCause, cluster: Cluster): string | undefined => {
  const undo = undoText(cause, cluster);
  if (undo !== undefined) return undo;
  const odd = differencesOf(cause, cluster).find(({ kind, paths }) => paths || kind === 'package');
  return odd && `undo what differs in ${odd.paths ? odd.name : 'its package'}`;
};

/** The steps of a cause, after one that names what was changed, if they only try a restart or send to the log. */
const withUndo = (cause: RootCause, cluster: Cluster, steps: readonly Proposal[]): readonly Proposal[] => {
  const [first] = steps;
  const instances = instancesAmong(cluster, cause.subjects);
  if (first === undefined || instances.length === 0) return steps;
  const isGuess =
    first.lastResort || first.isVague || ruleFor(cause).isPaused || cause.reason?.kind === 'other-port';
  const remedy = isGuess ? undoRemedy(cause, cluster) : undefined;
  if (remedy === undefined) return steps;
  const step = manualStep(cause, cluster, `${remedy}: ${firstAndOthers(instances)}`, instances);

  return [{ ...step, id: `undo ${step.id}`, position: before(steps, 'undo'), brings: [] }, ...steps];
};

type Barred = 'off' | SshFailure;

/** Why no action can run on a node; undefined if it can, or while its connection is being made. */
const barredOn = (cluster: Cluster, node: NodeName): Barred | undefined => {
  if (nodeByName(cluster.inventory, node)?.ssh === undefined) return 'off';
  const link = cluster.nodes.get(node)?.link;
  return sshFailureOf(link);
};

const wordsOf = (
  why: Barred,
  where: string,
  [node = '']: readonly NodeName[],
): Pick<Proposal, 'words' | 'why' | 'action'> => {
  if (why !== 'off' && why.kind === 'no-systemd') {
    const action = { verb: 'bring-up', target: { kind: 'node', node } } as const;
    return { words: `bring up ${node}`, why: why.detail, action };
  }
  if (why === 'off')
    return { words: `turn on ssh to ${where}`, why: 'systemd then reports the cause, and actions work' };
  const hop = why.atJump === true ? 'the jump host' : `ssh to ${where}`;
  return { words: `fix ${hop}: ${why.remedy}`, why: why.detail };
};

/** A last resort would be a guess, and a bring-up starts everything that is down. */
const isReplaced = ({ one, why }: { readonly one: Proposal; readonly why: Barred }): boolean =>
  one.lastResort || (why !== 'off' && why.kind === 'no-systemd');

/** Adds the steps that repair ssh, and removes the last resorts on those nodes. */
const withSshFirst = (cluster: Cluster, proposals: readonly Proposal[]): readonly Proposal[] => {
  const barred = proposals.flatMap((one) => {
    const [node = ''] = one.nodes;
    const why = one.action === undefined ? undefined : barredOn(cluster, node);
    return why === undefined ? [] : [{ one, why }];
  });
  if (barred.length === 0) return proposals;
  const ways = Map.groupBy(barred, ({ one, why }) => {
    if (why === 'off') return why;
    if (why.kind === 'no-systemd') return `${why.kind} ${one.nodes[0]}`;
    return `${why.kind}${why.atJump ? ' jump-host' : ''}`;
  });
  const first = [...ways].flatMap(([key, found]): Proposal[] => {
    const [{ one, why } = {}] = found;
    if (one === undefined || why === undefined) return [];
    const concerned = new Set(found.flatMap((each) => each.one.nodes));
    const nodes = cluster.inventory.nodes.flatMap(({ name }) => (concerned.has(name) ? [name] : []));
    return [
      {
        id: `ssh ${key}`,
        cause: one.cause,
        nodes,
        lastResort: false,
        ...wordsOf(why, onNodes(nodes, cluster.inventory.nodes.length), nodes),
        // All other steps on the node need ssh.
        position: atService(-1),
        brings: found.flatMap((each) => (isReplaced(each) ? each.one.brings : [])),
      },
    ];
  });
  const replaced = new Set(barred.filter(isReplaced).map(({ one }) => one));
  return [...first, ...proposals.filter((one) => !replaced.has(one))];
};

/** Why some of the steps may not run in this order, by their ids. */
type Guard = (steps: readonly NextStep[]) => ReadonlyMap<string, string>;

/** A refused step is left to a person. That may change the order, so the guard is asked again. */
const guarded = (cluster: Cluster, proposals: readonly Proposal[], guard?: Guard): readonly NextStep[] => {
  const steps = orderSteps(cluster, proposals);
  const refused = guard?.(steps);
  if (refused === undefined || refused.size === 0) return steps;
  const rest = proposals.map((one): Proposal => {
    const why = refused.get(one.id);
    const { action, expectedMs: _, ...byHand } = one;
    return why === undefined || action === undefined
      ? one
      : { ...byHand, about: action.target, why, isRefused: true };
  });
  return guarded(cluster, rest, guard);
};

/**
 * The steps that would repair the present causes, in the order in which they help most. Empty if there are no causes, or
 * none that can be repaired. Pure: nothing is run. What is shown comes from `plannedSteps`, which has the guard.
 */
export const nextSteps = (cluster: Cluster, guard?: Guard): readonly NextStep[] => {
  const causes = cluster.causes.filter(({ isPlanned }) => !isPlanned);
  if (causes.length === 0 && cluster.causes.length > 0) return [];
  const direct = causes.flatMap((cause) => {
    const rule = ruleFor(cause);
    const steps = rule.steps?.(cause, cluster) ?? [];
    if (networkBehind(cause, cluster.causes, cluster) === undefined) return withUndo(cause, cluster, steps);
    // A restart does not mend the network, and may cost a vote.
    return rule.isOfGroup ? [] : steps.filter(({ lastResort }) => !lastResort);
  });
  const reruns = direct.filter(({ action }) => action?.verb === 'rerun');
  const down = causes.filter((cause) => ruleFor(cause).hasUnitsDown);
  const starts = cluster.inventory.nodes.flatMap((node) => {
    const isHere = ({ nodes }: Pick<RootCause, 'nodes'>): boolean => nodes.includes(node.name);
    return startsOn(cluster, node, down.filter(isHere), reruns.filter(isHere));
  });
  const all = leftToManagers(cluster, [...direct, ...awaitedMembers(cluster), ...starts]);
  return all.length === 0 ? [] : guarded(cluster, withSshFirst(cluster, waitingFirst(cluster, all)), guard);
};
