/**
 * Builds the history of one incident from the states of the cluster, which are evaluated again from a recording. The
 * history holds the periods of the findings, the headlines and the lost capabilities, and the changes and actions of
 * the same time. A report is rendered from it. Pure.
 */

import { presentEffects } from '../../diagnose/impact/user-impact.ts';
import { failingRequests } from '../../diagnose/signals/requests.ts';
import { CLOCK_UNCERTAINTY_MS, localTimeAt } from '../../facts/node-clock.ts';
import type { CapabilityState, Cluster, ServiceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { Change, Changes } from '../../model/node-changes.ts';
import { serviceTitle } from '../../model/topology/graph.ts';
import {
  type Fault,
  type FindingSample,
  faultFindings,
  mergeFindings,
  phaseKeyOf,
  SPREAD_MS,
  sampleFinding,
  TRANSIENT_MS,
} from './findings.ts';
import { isCommandOf, type OperatorAction } from './operator-actions.ts';
import { type ClusterStatus, statusOf, worstStatus } from './status.ts';
import { createTracker, enclosingPeriod, type Period, type TrackedPeriod, totalMs } from './tracker.ts';

/** The state of a capability. With `isEffect`, the title is a sentence from the topology: "PostgreSQL is read-only". */
export type Loss = Pick<CapabilityState, 'title' | 'state' | 'isGuess'> & {
  readonly isEffect: boolean;
  /** The loss was counted in an access log, and not derived from the topology. */
  readonly isMeasured?: true;
};

type HeadlineSample = Pick<ClusterStatus, 'verdict' | 'sentence'>;
type ServiceSample = Pick<ServiceState, 'name' | 'verdict'>;

/** How a fault ended: a node rebooted, systemd restarted a unit, somebody started one, or the units kept running. */
export type Recovery = 'reboot' | 'automatic-restart' | 'start' | 'no-restart';

/**
 * The period is the time in which the cluster was down or, if it was only degraded, the time of the main fault. All
 * lists are oldest first.
 */
export type Incident = TrackedPeriod & {
  readonly worst: ClusterStatus & Period;
  /** When the whole cluster was healthy again; absent if the recording does not show that. */
  readonly healthyMs?: number;
  /** The main fault, which the worst headline named, comes before the others. */
  readonly faults: readonly (Fault & { readonly recovery?: Recovery })[];
  /** These periods cover all that was recorded of the incident. An open one is followed by a gap in the recording. */
  readonly headlines: readonly (HeadlineSample & TrackedPeriod)[];
  readonly services: readonly (ServiceSample & TrackedPeriod)[];
  /** The capabilities that were lost or degraded. */
  readonly losses: readonly (Loss & TrackedPeriod)[];
  /** There was evidence for the whole time that users were unaffected. */
  readonly isHarmless: boolean;
  /** The changes on the nodes, from `CHANGES_BEFORE_MS` before the main fault on. */
  readonly changes: readonly (Change & { readonly node: NodeName })[];
  /** The nodes that have reported their changes since the main fault began. */
  readonly changeSources: readonly { readonly node: NodeName; readonly hasJournal: boolean }[];
  readonly actions: readonly OperatorAction[];
};

export const CHANGES_BEFORE_MS = 3_600_000;

/** Recorded states are a few seconds apart at most. A longer pause means that nothing was recorded. */
const GAP_MS = 60_000;

/**
 * Derives how a fault ended from the last recorded state. Undefined while it lasts, or if systemd's data do not tell.
 */
const recoveryOf = (
  fault: Fault,
  { facts, instances }: Cluster,
  firstBootIds: ReadonlyMap<NodeName, string | undefined>,
): Recovery | undefined => {
  if (fault.isOpen) return undefined;
  const hasRebooted = (node: NodeName): boolean =>
    facts.units.has(node) && facts.units.get(node)?.bootId !== firstBootIds.get(node);
  if (fault.nodes.some((node) => fault.subjects.includes(node) && hasRebooted(node))) return 'reboot';
  const starts = [...instances.values()].flatMap(({ id, node, unit }) => {
    if (!fault.subjects.includes(id) || !unit?.inactiveExitMs) return [];
    const atMs = localTimeAt(facts.clocks.get(node) ?? [], unit.inactiveExitMs);
    return atMs === undefined ? [] : [{ atMs, isAutomatic: (unit.restarts ?? 0) > 0 }];
  });
  // systemd keeps only the last start of a unit, so a later start hides the one that ended the fault.
  if (starts.length === 0 || starts.some(({ atMs }) => atMs > fault.toMs + SPREAD_MS)) return undefined;
  const restarts = starts.filter(({ atMs }) => atMs >= (fault.onset ?? fault).fromMs);
  if (restarts.length === 0) return 'no-restart';
  return restarts.every(({ isAutomatic }) => isAutomatic) ? 'automatic-restart' : 'start';
};

/** The services whose real requests fail. */
const requestLosses = (cluster: Cluster): readonly Loss[] =>
  failingRequests(cluster).map(({ service }) => ({
    title: `Requests to ${serviceTitle(cluster.topology, service)}`,
    state: 'degraded',
    isEffect: false,
    isMeasured: true,
  }));

/** An incident that the console has found at its start began when the node says that its main fault did. */
const startOf = (period: Period, mainFault: Fault | undefined): number =>
  mainFault?.isOlder && mainFault.onset && period.fromMs - mainFault.fromMs < SPREAD_MS
    ? Math.min(period.fromMs, mainFault.onset.fromMs + CLOCK_UNCERTAINTY_MS, mainFault.onset.toMs)
    : period.fromMs;

/** Call `add` with each state of the cluster, oldest first, and then `finish`. */
export const createIncident = () => {
  const trackers = {
    statuses: createTracker<ClusterStatus>(),
    headlines: createTracker<HeadlineSample>(),
    services: createTracker<ServiceSample>(),
    losses: createTracker<Loss>(),
    findings: createTracker<FindingSample>(phaseKeyOf),
  };
  // These maps outlast a restart of the recording console, which begins without any facts.
  const capabilities = new Map<string, Loss>();
  const changesByNode = new Map<NodeName, Changes>();
  const firstBootIds = new Map<NodeName, string | undefined>();
  let lastCluster: Cluster | undefined;

  /** Returns the lost and degraded capabilities. An unknown one keeps its last state, so missing data end no loss. */
  const lossesIn = (cluster: Cluster): readonly Loss[] =>
    [...cluster.capabilities, ...presentEffects(cluster)].flatMap((capability) => {
      const { id, title, state, isGuess } = capability;
      const isEffect = !cluster.capabilities.includes(capability);
      if (state !== 'unknown') capabilities.set(id, { title, state, isGuess, isEffect });
      const lastKnownState = capabilities.get(id);
      return lastKnownState?.state === 'lost' || lastKnownState?.state === 'degraded' ? [lastKnownState] : [];
    });

  const add = (cluster: Cluster): void => {
    const { atMs, facts, verdict, headline } = cluster;
    if (lastCluster !== undefined && atMs - lastCluster.atMs > GAP_MS) {
      for (const tracker of Object.values(trackers)) tracker.interrupt();
      capabilities.clear();
    }
    lastCluster = cluster;
    const services = [...cluster.services.values()].map(({ name, verdict }) => ({ name, verdict }));
    const findings = faultFindings(cluster).map((cause) => sampleFinding(cause, cluster));
    trackers.statuses.update(atMs, [statusOf(cluster)]);
    trackers.headlines.update(atMs, [{ verdict, sentence: headline.sentence }]);
    trackers.services.update(atMs, services);
    trackers.losses.update(atMs, [...requestLosses(cluster), ...lossesIn(cluster)]);
    trackers.findings.update(atMs, findings);
    for (const [node, changes] of facts.changes) changesByNode.set(node, changes);
    for (const [node, { bootId }] of facts.units) if (!firstBootIds.has(node)) firstBootIds.set(node, bootId);
  };

  /** Returns the incident without any actions, which `withOperatorActions` adds. Undefined if nothing was wrong. */
  const finish = (): Incident | undefined => {
    const statuses = trackers.statuses.periods();
    const worst = worstStatus(statuses);
    const finalCluster = lastCluster;
    if (worst === undefined || finalCluster === undefined) return undefined;
    const isMain = ({ id, fromMs, toMs }: Fault): boolean =>
      id === worst.findingId && fromMs <= worst.toMs && toMs >= worst.fromMs;
    const faults = mergeFindings(trackers.findings.periods(), isMain);
    const mainFault = faults.find(isMain);
    const outages = statuses.filter(({ verdict }) => verdict === 'down');
    const period = enclosingPeriod(worst.verdict === 'down' ? outages : [mainFault ?? worst]);
    const onsetMs = (mainFault?.onset ?? period).fromMs;
    const impactMs = totalMs(statuses.filter(({ mayAffectUsers }) => mayAffectUsers));
    return {
      ...period,
      fromMs: startOf(period, mainFault),
      worst,
      healthyMs: statuses.find(({ verdict, fromMs }) => verdict === 'ok' && fromMs >= period.toMs)?.fromMs,
      faults: faults.map((fault) => ({ ...fault, recovery: recoveryOf(fault, finalCluster, firstBootIds) })),
      headlines: trackers.headlines.periods(),
      services: trackers.services.periods(),
      losses: trackers.losses.periods(),
      isHarmless: impactMs < Math.min(TRANSIENT_MS, totalMs([period])),
      changes: [...changesByNode]
        .flatMap(([node, { changes }]) => changes.map((change) => ({ ...change, node })))
        .filter(({ atMs }) => atMs >= onsetMs - CHANGES_BEFORE_MS)
        .toSorted((a, b) => a.atMs - b.atMs),
      changeSources: [...changesByNode]
        .filter(([, { atMs }]) => atMs >= onsetMs)
        .map(([node, { hasJournal }]) => ({ node, hasJournal })),
      actions: [],
    };
  };

  return { add, finish };
};

/** The time in which an action counts as part of the incident: from just before its first fault until its recovery. */
export const actionWindow = ({ faults, fromMs, toMs, healthyMs, isOpen }: Incident): Period => ({
  fromMs: Math.min(fromMs, ...faults.map((fault) => fault.fromMs)) - SPREAD_MS,
  toMs: isOpen ? Number.POSITIVE_INFINITY : (healthyMs ?? toMs) + SPREAD_MS,
});

const ROUTINE_VERBS: readonly string[] = ['restart', 'reload', 'reboot'];
/** Rates of errors take this long to settle after an action has ended. */
const SETTLE_MS = 30_000;

/**
 * Returns the successful restart, reload or reboot during which the problem began and ended; undefined for a real
 * incident. An action that began after the first fault is a repair.
 */
export const plannedActionOf = ({
  actions,
  faults,
  fromMs,
  healthyMs,
}: Incident): OperatorAction | undefined => {
  if (healthyMs === undefined || faults.some(({ isOlder }) => isOlder)) return undefined;
  const firstMs = Math.min(fromMs, ...faults.map((fault) => fault.fromMs));
  const [action, ...otherActions] = actions.filter(({ partOf }) => partOf === undefined);
  if (action?.end?.outcome !== 'done' || otherActions.some(({ verb }) => !ROUTINE_VERBS.includes(verb)))
    return undefined;
  const isWithin =
    action.atMs <= firstMs && firstMs <= action.end.atMs && healthyMs <= action.end.atMs + SETTLE_MS;
  return isWithin && ROUTINE_VERBS.includes(action.verb) ? action : undefined;
};

/** Adds those of the actions that ran during the incident, and removes their own commands from its changes. */
export const withOperatorActions = (incident: Incident, candidates: readonly OperatorAction[]): Incident => {
  const { fromMs, toMs } = actionWindow(incident);
  const actions = candidates
    .filter(({ atMs, end }) => atMs <= toMs && (end?.atMs ?? atMs) >= fromMs)
    .toSorted((a, b) => a.atMs - b.atMs);
  const changes = incident.changes.filter((change) => !actions.some((action) => isCommandOf(action, change)));
  return { ...incident, actions, changes };
};
