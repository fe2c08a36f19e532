/**
 * Looks at an action's services once more before its success is reported, because one may have failed while the ports,
 * requests and clients were compared. The canary of a rollout must first keep working for a while.
 */

import { INTERVAL_MS } from '../../analyse/request-series.ts';
import { programLabel } from '../../diagnose/health/internal-faults.ts';
import { canTakeOver } from '../../diagnose/health/serving.ts';
import { resultText } from '../../diagnose/reasons/unit-end.ts';
import type { Plan } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { isCheckedByDocker } from '../../model/containers.ts';
import { passesChecks } from '../../model/health-conditions.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isSshUp } from '../../model/lookup.ts';
import { formatAge } from '../../model/text/durations.ts';
import { isPortOnly, serviceByName } from '../../model/topology/graph.ts';
import { instancesWithUnits, serviceAt } from '../../model/topology/shared-unit-names.ts';
import type { UnitName } from '../../model/topology.ts';
import { awaitsActivation, isFailing, isRunning, isTriggeredOneshot, isUp } from '../../model/unit-state.ts';
import { rejectingPool } from '../plan/balancers.ts';
import { CANARY_STAGE } from '../plan/canary.ts';
import { touchedUnits } from '../plan/conflicts.ts';
import { type ActionEnd, NO_DATA, withNotes } from './goal.ts';
import { accessLogWait, blamedRequestsText, REQUESTS_WINDOW_MS } from './requests.ts';
import { polling } from './settle.ts';
import { failureText, healthStatus, isNewRun, readableUnitIn } from './unit-status.ts';
import { type Turn, type Verifier, worsened } from './verifier.ts';

/** How long the services get to answer the last look, ms. One lost response is no failure. */
const LOOK_TIMEOUT_MS = 15_000;

/** One activation of a service's unit, which systemd identifies by its InvocationID. */
export type Run = { readonly node: NodeName; readonly unit: UnitName; readonly invocation: string };

/** Whether the verb succeeds only if its services work. */
const mustWork = ({ verb, isJob }: Plan): boolean =>
  !isJob && (verbs[verb].needsHealth === true || ['reload', 'undrain', 'run'].includes(verb));

/** Returns the runs of the plan's long-running services, if a snapshot from `sinceMs` on shows them. Pure. */
const runsOf = (cluster: Cluster, plan: Plan, sinceMs: number): readonly Run[] => {
  const { node } = plan.target;
  const snapshot = cluster.facts.units.get(node);
  if (!mustWork(plan) || snapshot === undefined || snapshot.atMs < sinceMs) return [];
  return touchedUnits(plan).flatMap((name) => {
    const unit = readableUnitIn(snapshot, name);
    const service = serviceAt(cluster, node, name);
    const isDaemon = service !== undefined && !service.job && unit !== undefined && !isTriggeredOneshot(unit);
    return isDaemon && isRunning(unit) && unit.invocation
      ? { node, unit: name, invocation: unit.invocation }
      : [];
  });
};

/** Says how the run has ended, as in "nginx has failed, exit 1"; undefined while it is not known to have. Pure. */
const endOfRunText = ({ facts }: Cluster, run: Run): string | undefined => {
  const unit = readableUnitIn(facts.units.get(run.node), run.unit);
  if (unit === undefined || awaitsActivation(unit)) return undefined;
  const name = unitLabel(run.unit);
  // While systemd ends the remaining processes, only the result shows that the main one has failed.
  if (!isUp(unit) && (isFailing(unit) || resultText(unit) !== '')) return `${name} has ${failureText(unit)}`;
  if (isNewRun(unit, { ...unit, invocation: run.invocation })) return `${name} has ended and started again`;
  return isUp(unit) ? undefined : `${name} has stopped`;
};

/** Names a program that the run's process manager has seen crash since `sinceMs`; undefined if there is none. Pure. */
const crashedProgramText = ({ facts }: Cluster, { node, unit }: Run, sinceMs: number): string | undefined => {
  const program = facts.programs
    .get(node)
    ?.find((one) => one.unit === unit && (one.crashedMs ?? 0) > sinceMs);
  return program && `its ${programLabel(program)} has crashed`;
};

/** Says how the first of the runs has ended, or which of its programs has crashed since `sinceMs`. Pure. */
export const endedRunText = (cluster: Cluster, runs: readonly Run[], sinceMs: number): string | undefined =>
  runs.flatMap((run) => endOfRunText(cluster, run) ?? crashedProgramText(cluster, run, sinceMs) ?? [])[0];

/** The time for which a canary must work, ms. `signal` ends that wait early, because no step will follow. */
export type Canary = { readonly ms: number; readonly signal: AbortSignal };

/** What worked when the action reached its goal. */
export type Reached = {
  readonly runs: readonly Run[];
  readonly instances: readonly InstanceState[];
  /** The wall time at which the command was sent, ms. */
  readonly sentAtMs: number;
  /** Requests that begin to fail count against the action. */
  readonly comparesRequests: boolean;
};

/** The services and their runs that work in this cluster, and that the plan must leave working. Pure. */
export const workingParts = (
  cluster: Cluster,
  plan: Plan,
  sentAtMs: number,
): Pick<Reached, 'runs' | 'instances'> => {
  const { node } = plan.target;
  const instances = instancesWithUnits(cluster, node, mustWork(plan) ? touchedUnits(plan) : []).filter(
    (one) => passesChecks(one) && !serviceAt(cluster, node, one.unit?.unit ?? '')?.job,
  );
  return { instances, runs: runsOf(cluster, plan, sentAtMs) };
};

/** Returns the result if a run has ended, or requests have begun to fail, since the goal was reached. */
const relapseOf = (
  { runs, sentAtMs, comparesRequests }: Reached,
  turn: Turn,
  cluster: Cluster,
): ActionEnd | undefined => {
  const { plan, end, startMs } = turn;
  const endedRun = endedRunText(cluster, runs, sentAtMs);
  if (endedRun !== undefined) return worsened(plan, endedRun);
  if (!comparesRequests) return undefined;
  const requests = blamedRequestsText(turn, cluster, (end.servesSinceMs ?? startMs) + INTERVAL_MS);
  return requests === undefined ? undefined : { ...worsened(plan, requests), isAboutRequests: true };
};

/** Says why an instance that worked at `start` cannot be relied on now. A single failed check does not count. Pure. */
export const instanceFaultText = (start: Cluster, cluster: Cluster, reached: InstanceState): string | [] => {
  const { id, service, node } = reached;
  const instance = cluster.instances.get(id);
  if (instance === undefined) return [];
  const { outcome, detail } = healthStatus(cluster, service, node, 0);
  if (outcome === 'not-healthy' && !passesChecks(instance) && !canTakeOver(instance))
    return `${service} is ${detail}`;
  const pool = rejectingPool(start, reached) ? undefined : rejectingPool(cluster, instance);
  return pool === undefined ? [] : `${pool} has marked it as down`;
};

/** Waits until the canary has served for its time. */
export const canaryVerifier =
  (reached: Reached, canary: Canary): Verifier =>
  (turn) => {
    const { options, plan, end, start, startMs } = turn;
    const servedMs = Math.max(0, startMs - (end.servesSinceMs ?? startMs));
    return ({ cluster, waitedMs }) => {
      const relapse = relapseOf(reached, turn, cluster);
      if (relapse !== undefined) return relapse;
      const [fault] = reached.instances.flatMap((instance) => instanceFaultText(start, cluster, instance));
      if (fault !== undefined) return worsened(plan, fault);
      const remainingMs = canary.ms - servedMs - waitedMs;
      if (remainingMs <= 0 || canary.signal.aborted) return end;
      const progress = `healthy; as the canary, it must work for another ${formatAge(Math.ceil(remainingMs / 1000) * 1000)}`;
      return polling(options, [plan.target.node], { progress, stage: CANARY_STAGE });
    };
  };

/** Reads the requests up to now, and waits if the first of them have just failed. */
export const lastRequestsVerifier =
  (reached: Reached): Verifier =>
  (turn) => {
    if (!reached.comparesRequests) return undefined;
    const { end, startMs } = turn;
    const sinceMs = Math.max(end.servesSinceMs ?? startMs, startMs - REQUESTS_WINDOW_MS);
    return (look) => relapseOf(reached, turn, look.cluster) ?? accessLogWait(turn, look, sinceMs) ?? end;
  };

/** Says for which services a success means no more than an open port, or a running process. */
const coverageNotes = ({ topology }: Cluster, instances: readonly InstanceState[]): readonly string[] =>
  instances.flatMap((instance) => {
    const { service, checks } = instance;
    if (isCheckedByDocker([instance])) return [];
    if (checks.length === 0) return `${service} has no health check, so it is only known to run`;
    return isPortOnly(serviceByName(topology, service)) ? `only the port of ${service} was checked` : [];
  });

/** Waits until new polls confirm that the services work. */
export const lastLookVerifier =
  (reached: Reached): Verifier =>
  (turn) =>
  ({ cluster, sinceMs, waitedMs }) => {
    const { options, plan, end } = turn;
    const { node } = plan.target;
    const relapse = relapseOf(reached, turn, cluster);
    if (relapse !== undefined) return relapse;
    // A poll of the same millisecond may have come before this look.
    const hasOldSnapshot = (cluster.facts.units.get(node)?.atMs ?? 0) <= sinceMs;
    const status = [
      ...reached.instances.map(({ service }) => healthStatus(cluster, service, node, sinceMs + 1)),
      ...(reached.runs.length > 0 && hasOldSnapshot && isSshUp(cluster, node) ? [NO_DATA] : []),
    ].find(({ outcome }) => outcome !== 'succeeded');
    if (status === undefined) return withNotes(end, ...coverageNotes(cluster, reached.instances));
    if (waitedMs < LOOK_TIMEOUT_MS) return polling(options, [node]);
    return status.outcome === 'unknown'
      ? {
          outcome: 'unknown',
          message: 'result not known: it was healthy, and then its node gave no new data',
        }
      : worsened(plan, `it is no longer healthy: ${status.detail}`);
  };
