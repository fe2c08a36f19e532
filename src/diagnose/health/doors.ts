/** Judges the cluster as its callers meet it: at its doors, and at the front checks of its services. Pure. */

import { instanceSubject, nodeSubject, type RootCause, UNRELATED_MS } from '../../model/cause.ts';
import type { CheckState, Headline, InstanceState, JudgedCluster, Verdict } from '../../model/cluster.ts';
import { doorTarget } from '../../model/inventory.ts';
import { instanceAt, isOutOfReach, isStandby } from '../../model/lookup.ts';
import { maintenanceFor } from '../../model/maintenance.ts';
import { isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
import type { Door } from '../../model/topology.ts';
import { reasonText } from '../reasons/text.ts';
import { judgeCheck } from './check-verdict.ts';
import { worst } from './rollup.ts';
import { concurrentLeadersOf } from './split.ts';

/** The front checks at which the instance turns callers away. A balancer's table comes first: it names the backend. */
export const failingFronts = ({ checks }: Pick<InstanceState, 'checks'>): readonly CheckState[] =>
  ['no-server', 'drained', 'page'].flatMap((kind) => checks.filter(({ front }) => front === kind));

/** The front check at which no member serves, although some run and may pass their other checks. */
export const closedFront = (
  members: readonly Pick<InstanceState, 'checks' | 'verdict' | 'reason'>[],
): CheckState | undefined => {
  const [first, ...others] = members
    .filter((one) => one.verdict !== 'down' && one.reason?.kind !== 'node-unreachable' && !isStandby(one))
    .map(failingFronts);
  // The idle half of a blue/green pair is drained, too.
  if (first?.every(({ front }) => front === 'drained')) return undefined;
  return first?.find(({ name }) => others.every((checks) => checks.some((one) => one.name === name)));
};

const judgeDoor = (door: Door, { facts, options, atMs }: JudgedCluster) => {
  const { id } = doorTarget(door);
  const known = facts.checks.get(id);
  const { verdict, reason } = judgeCheck(id, door.title, known, options, atMs).state;
  const isUnasked = verdict === 'unknown' || (reason?.kind === 'bad-answer' && reason.failure === 'ssh');
  const state = isUnasked ? 'unknown' : verdict === 'ok' || reason?.kind === 'slow' ? 'works' : 'fails';
  const { lastOk, firstFailure } = known ?? {};
  const changed = { fromMs: lastOk?.atMs ?? facts.startedAtMs, toMs: firstFailure?.atMs ?? atMs };
  return { ...door, state, reason, changed, hasWorked: lastOk !== undefined } as const;
};
type DoorState = ReturnType<typeof judgeDoor>;

/** One state for each title: that of its best way in. Where no node answers, the fault may be on this host. */
export const judgeDoors = (cluster: JudgedCluster): readonly DoorState[] => {
  const { topology, nodes } = cluster;
  if (!topology.doors || [...nodes.keys()].every((node) => isOutOfReach(cluster, node))) return [];
  // The port of an instance that is stopped, starts or is in maintenance is closed as a matter of course.
  const expected = topology.doors.filter(({ holder }) => {
    if (holder === undefined || holder.moves) return true;
    const instance = instanceAt(cluster, { service: '', ...holder });
    const subject = instance ? instanceSubject(instance) : nodeSubject(holder.node);
    if (maintenanceFor(cluster, subject, 'dead-port')) return false;
    return !holder.service || (['ok', 'degraded'].includes(instance?.verdict ?? '') && !isStandby(instance));
  });
  return [...Map.groupBy(expected, ({ title }) => title).values()].flatMap((doors) => {
    const ways = doors.map((door) => judgeDoor(door, cluster));
    const best = (state: DoorState['state']) => ways.find((way) => way.state === state);
    return best('works') ?? best('unknown') ?? best('fails') ?? [];
  });
};

/** The verdict of the cluster once its callers are heard. Only the operator's own requests can make it milder. */
export const verdictAtDoors = (cluster: JudgedCluster): Verdict => {
  const { verdict, services } = cluster;
  const doors = judgeDoors(cluster);
  const written = doors.filter(({ holder }) => holder === undefined);
  const failing = doors.filter(({ state }) => state === 'fails');
  // A first boot is no outage.
  if (verdict === 'starting' && !failing.some(({ hasWorked }) => hasWorked)) return verdict;
  const own = worst([verdict, ...failing.map(({ isMinor }) => (isMinor ? 'degraded' : 'down'))]);
  if (written.length === 0) return own;
  if (written.some(({ state }) => state !== 'works')) return worst([own, 'unknown']);
  // Two leaders lose data while every request succeeds.
  const isSplit = [...services.values()].some((service) => concurrentLeadersOf(service).length > 0);
  return own === 'down' && !isSplit ? 'degraded' : own;
};

const doorText = ({ title, state, reason, holder }: DoorState): string => {
  const what = holder === undefined ? title : `Calls to ${title}`;
  if (state === 'works') return `${what} ${reason?.kind === 'slow' ? 'are slow' : 'work'}.`;
  return `${what} ${state === 'fails' ? 'fail' : 'are not known to work'}: ${reasonText(reason)}.`;
};

/** A door that was found speaks only when it fails, and no lost service says more: users may need more than it shows. */
export const withDoors = (
  headline: Headline,
  cluster: JudgedCluster,
  causes: readonly RootCause[],
): Headline => {
  const hasLoss = [...cluster.services.values()].some(({ verdict }) => verdict === 'down');
  const doors = judgeDoors(cluster)
    .filter(({ holder, state, isMinor }) => !holder || (state === 'fails' && !isMinor && !hasLoss))
    .toSorted((a, b) => a.state.localeCompare(b.state));
  const [first] = doors;
  if (first === undefined) return headline;
  const isOutage = first.state === 'fails' && cluster.verdict === 'down';
  const isOnlyDoubt = first.state === 'unknown' && cluster.verdict === 'unknown' && !cluster.counts.unknown;
  // A failed backup does not explain an outage, nor does a fault beside which the door has long worked.
  const mayExplain = ({ services: [name], inMaintenance, sinceMs }: RootCause): boolean =>
    !inMaintenance &&
    !isSystemOrJob(serviceByName(cluster.topology, name ?? '')) &&
    (hasLoss || !first.hasWorked || first.changed.fromMs - sinceMs < UNRELATED_MS);
  const leads = isOutage ? !causes.some(mayExplain) : isOnlyDoubt && causes.length === 0;
  return {
    ...headline,
    ...(leads && { sentence: doorText(first) }),
    ...(leads && isOutage && { isUnexplained: true, causes: undefined, cause: undefined }),
    ...(isOutage && { verdictWithoutMaintenance: undefined }),
    users: doors.map(doorText).join(' '),
    shorter: { ...(!leads && headline.shorter), users: [leads ? reasonText(first.reason) : doorText(first)] },
  };
};
