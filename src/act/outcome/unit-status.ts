/**
 * Decides whether a unit that was started has run, and whether its service is healthy. A run is one activation of a
 * unit, which systemd identifies by an InvocationID. Pure.
 */

import { failedRequirementObstacle } from '../../diagnose/follow-ups/requirements.ts';
import { remainingSplitText } from '../../diagnose/health/split.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { resultText } from '../../diagnose/reasons/unit-end.ts';
import { skipReasonText } from '../../diagnose/steps/start-warnings.ts';
import { isCausedByPeer } from '../../facts/health-response.ts';
import type { Plan } from '../../model/action.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { isCheckedByDocker } from '../../model/containers.ts';
import { ownCondition } from '../../model/health-conditions.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instanceAt, membersOf } from '../../model/lookup.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { isPortOnly, isSystemOrJob, serviceByName, stepByName } from '../../model/topology/graph.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import type { ServiceName, Topology, UnitName } from '../../model/topology.ts';
import {
  hasFailed,
  hasJob,
  hasSucceeded,
  isActivating,
  isInactive,
  isInRestartDelay,
  isOutOfService,
  isStartDone,
  isUnreadable,
  isUp,
} from '../../model/unit-state.ts';
import { failed, pending, REACHED, type SentAction, type UnitStatus } from './goal.ts';

/** Returns the unit's state in the snapshot; undefined if the snapshot lacks it or systemctl could not show it. */
export const readableUnitIn = (snapshot: NodeUnits | undefined, name: UnitName): UnitFacts | undefined =>
  snapshot?.units.find((one) => one.unit === name && !isUnreadable(one));

/** Whether the unit has an InvocationID that it did not have `before`. */
export const isNewRun = (unit: UnitFacts, before: UnitFacts | undefined): boolean =>
  unit.invocation !== undefined && unit.invocation !== '' && unit.invocation !== before?.invocation;

/** Classifies the unit's latest run. `done` is a one-shot run that has succeeded; `changing` is a start or a stop. */
export const runState = (
  topology: Topology,
  unit: UnitFacts,
): 'up' | 'done' | 'failed' | 'stopped' | 'changing' => {
  if (isUp(unit)) return 'up';
  if (hasFailed(unit) || (isInRestartDelay(unit) && !unit.exitsCleanly)) return 'failed';
  if (!isInactive(unit)) return 'changing';
  const exitsWhenDone = stepByName(topology, unit.unit)?.remainAfterExit === false;
  return (exitsWhenDone && hasSucceeded(unit)) || isStartDone(unit) ? 'done' : 'stopped';
};

/** Returns "failed, exit 3", or "failed" if systemd gives no reason. */
export const failureText = (unit: UnitFacts): string =>
  ['failed', resultText(unit)].filter(Boolean).join(', ');

const whyNotStarted = ({ options, plan }: SentAction, unit: UnitFacts): string =>
  skipReasonText(unit, plan.skips) ??
  failedRequirementObstacle(options.cluster().facts, plan.target.node, unit.unit)?.why ??
  `${hasFailed(unit) ? 'it failed too often' : 'its job was cancelled'}, or a unit that it requires did not start`;

/**
 * Returns the status of a start job: it succeeds when the unit is up or has done its work. `hasStarted` is false while
 * the unit's latest run is still the one from before the command.
 */
export const runStatus = (action: SentAction, unit: UnitFacts, hasStarted: boolean): UnitStatus => {
  if (hasJob(unit)) {
    const isWorking = hasStarted && isActivating(unit) && !isInRestartDelay(unit);
    return pending('timeout', isWorking ? 'activating' : 'queued by systemd');
  }
  if (!hasStarted) {
    // If the command has run and left neither a job nor a new run, there will be no run.
    return action.lostResult === undefined && isOutOfService(unit)
      ? failed(`systemd did not start it: ${whyNotStarted(action, unit)}`)
      : pending('timeout', isUp(unit) ? 'not restarted yet' : 'not started yet');
  }
  switch (runState(action.options.topology, unit)) {
    case 'up':
    case 'done':
      return REACHED;
    case 'changing':
      return pending('timeout', unit.active);
    case 'stopped':
      return failed('stopped again');
    case 'failed': {
      const retryNote = isInRestartDelay(unit) ? ', and systemd will try again' : '';
      return failed(`${failureText(unit)}${retryNote}`);
    }
  }
};

/** Names the stopped members of an instance that fails only for want of its group; otherwise empty. */
const stoppedMembersText = (cluster: Cluster, instance: InstanceState): string => {
  const stoppedNodes = (isCausedByPeer(instance) ? membersOf(cluster, instance.service) : [])
    .filter(({ unit }) => unit !== undefined && isOutOfService(unit))
    .map(({ node }) => node);
  return stoppedNodes.length === 0
    ? ''
    : `and ${instance.service} does not run on ${listNodes(stoppedNodes)}`;
};

/**
 * Returns the health of a service on one node: it succeeds when every check has passed since `sinceMs`. A conflict
 * between the members of its quorum group does not count, because a restart of one member may not be able to end it.
 */
export const healthStatus = (
  cluster: Cluster,
  service: ServiceName,
  node: NodeName,
  sinceMs: number,
): UnitStatus => {
  const instance = instanceAt(cluster, { service, node });
  if (instance === undefined) return pending('not-healthy', 'plasmatop does not watch it');
  const checks = instance.checks.flatMap(({ id }) => cluster.facts.checks.get(id) ?? []);
  const polls = checks.length > 0 ? checks.map((check) => check.last) : [cluster.facts.units.get(node)];
  const polledAtMs = Math.min(...polls.map((poll) => poll?.atMs ?? 0));
  if (polledAtMs < sinceMs) return pending('unknown', 'no health check since the command');
  const { verdict, reason } = instance;
  const outcome = verdict === 'unknown' ? 'unknown' : 'not-healthy';
  // Failing requests may have another cause than the action, so they do not count here.
  // `requestVerifier` compares them with those before the action.
  if (ownCondition(instance).verdict !== 'ok') {
    const detail = [verdict, reasonText(reason), stoppedMembersText(cluster, instance)]
      .filter(Boolean)
      .join(', ');
    return { ...pending(outcome, detail), stage: `${verdict} ${reason?.kind}` };
  }
  // A verdict changes only after several failures in a row, so it may still rest on polls from before the command.
  const failure = checks.find((check) => check.failuresInRow > 0)?.last;
  if (failure === undefined) return { ...REACHED, polledAtMs };
  const failureDetail = failure.ok ? reasonText(reason) : failure.failure.detail;
  return pending(outcome, `its last health check failed: ${failureDetail}`);
};

/** Whether a service of the plan has no check, or only one of its port, so that its own health proves little. */
export const hasWeakChecks = (cluster: Cluster, { target, units }: Plan): boolean =>
  instancesWithUnits(cluster, target.node, units).some((instance) => {
    const service = serviceByName(cluster.topology, instance.service);
    if (isSystemOrJob(service) || isCheckedByDocker([instance])) return false;
    return service?.checks.length === 0 || isPortOnly(service);
  });

/** Returns a suffix such as "; flaredb: two leaders still: node01, node02" for each service with a split brain. */
export const splitBrainText = ({ services }: Cluster, names: readonly ServiceName[]): string =>
  names
    .map((name) => ({ name, conflict: remainingSplitText(services.get(name)) }))
    .filter(({ conflict }) => conflict !== '')
    .map(({ name, conflict }) => `; ${names.length === 1 ? '' : `${name}: `}${conflict}`)
    .join('');
