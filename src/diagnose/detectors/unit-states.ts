/**
 * Detects the causes that systemd reports about an instance: its unit cannot be loaded, has failed, was skipped, is
 * stopped or is still starting. Each has the steps that would start the unit again.
 */

import { newLinesOn } from '../../logs/unusual-lines.ts';
import { targetPhrase } from '../../model/actions/action-name.ts';
import type { Cluster, ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { isContainer } from '../../model/containers.ts';
import type { Finding, Subject } from '../../model/finding.ts';
import { instanceSubject, serviceSubject } from '../../model/finding.ts';
import { followUpOn } from '../../model/follow-ups.ts';
import { loadFault, SKIP_SETTING } from '../../model/load-faults.ts';
import { answersAllChecks, instancesAmong, subjectUnit } from '../../model/lookup.ts';
import type { UnitFacts } from '../../model/observation.ts';
import {
  awaitsActivation,
  failedOnRequest,
  isFailing,
  isIdle,
  isInactive,
  isMissing,
  skippedBy,
  wasKilled,
  wasStartJobDropped,
} from '../../model/unit-state.ts';
import { waitObstacle } from '../follow-ups/start-type.ts';
import { forgottenFailure } from '../health/job-results.ts';
import { type LogReader, readFailureLog } from '../signals/log-errors.ts';
import { obstacleOn, surroundingsOf } from '../steps/obstacles.ts';
import type { Proposal } from '../steps/proposal.ts';
import { actionStep, manualStepOn, positionBefore, READ_LOG } from '../steps/proposal.ts';
import { rerunFailed, unmetConditionStep } from '../steps/rerun.ts';
import { isStuckStopping, killIfStuck } from '../steps/stuck-stop.ts';
import type { Detector, Template } from './detector.ts';
import { instanceDetector } from './detector.ts';

/** The unit of an instance that is down, or the first of several units if that one is down. */
const downUnit = ({ verdict, reason, unit }: InstanceState): UnitFacts | undefined =>
  reason?.kind !== 'stopping' && (verdict === 'down' || reason?.kind === 'units') ? unit : undefined;

/** The step that starts a stopped service or its trigger unit; undefined if systemd would skip that start. */
const startSingleUnit = (cause: Finding, cluster: Cluster, subject: Subject): Proposal | undefined => {
  if (subject.kind === 'service' || unmetConditionStep(cause, cluster, subject) !== undefined)
    return undefined;
  const unit = subjectUnit(cluster, subject);
  // A start would have to wait for the stop, so the kill is the next step.
  if (instancesAmong(cluster, [subject]).some((one) => isStuckStopping(cluster, one))) return undefined;
  if (unit && isContainer(unit.unit) && isMissing(unit))
    return manualStepOn(cause, cluster, subject, `create ${targetPhrase(subject)} again (docker compose up)`);
  const trigger = unit && !awaitsActivation(unit) ? unit.triggers?.[0] : undefined;
  if (trigger !== undefined)
    return manualStepOn(cause, cluster, subject, `start ${trigger.unit} on ${subject.node}`);
  const restart = actionStep(cause, cluster, 'restart', subject);
  const skipReason = unit && skippedBy(unit);
  return restart && skipReason
    ? {
        ...restart,
        why: `its ${SKIP_SETTING[skipReason]} was not met; systemd checks it again at each start`,
      }
    : restart;
};

const repairUnitFile = (cause: Finding, cluster: Cluster): readonly Proposal[] =>
  instancesAmong(cluster, cause.subjects).flatMap((instance) => {
    const { unit } = instance;
    const subject = instanceSubject(instance);
    // Somebody may have fixed the file already, while systemd still has the old one.
    const reload = unit?.needsReload && actionStep(cause, cluster, 'daemon-reload', subject);
    if (reload) return { ...reload, why: 'its unit file has changed on disk' };
    const isRejected = unit && followUpOn(cluster.facts, instance.node, unit.unit)?.rejection !== undefined;
    const remedy = isRejected
      ? 'correct its file, then daemon-reload'
      : ((unit && loadFault(unit)?.remedy) ?? 'fix it');
    return manualStepOn(cause, cluster, subject, `unit of ${targetPhrase(subject)}: ${remedy}`);
  });

/** A start alone would leave a disabled unit down again after the next boot. */
const enableUnits = (cause: Finding, cluster: Cluster): readonly Proposal[] =>
  instancesAmong(cluster, cause.subjects)
    .filter(
      ({ reason, unit }) => reason?.kind === 'stopped' && reason.how === 'disabled' && !unit?.isReadOnly,
    )
    .filter(({ unit }) => unit?.manager === undefined && unit?.inactiveExitMs === undefined)
    .map(instanceSubject)
    .map((one) => ({
      ...manualStepOn(
        cause,
        cluster,
        one,
        `enable ${targetPhrase(one)} if it should start at boot (:enable)`,
      ),
      why: `${one.service} is disabled on ${one.node}: it may be meant to stay down, or to run elsewhere`,
    }))
    .map((step) => ({ ...step, position: positionBefore([step]), restoredInstances: [] }));

const startingInstance = instanceDetector({
  kind: 'starting',
  title: 'Dependency still starting',
  condition: 'A service fails while an instance that it needs is starting, or a quorum is forming.',
  isTransient: true,
  isStarting: true,
  isGroupFault: true,
  matches: ({ verdict }) => verdict === 'starting',
});

/** A program that answers although its start never ends may have a unit of the wrong type. */
const lateStartAdvice = (instance: InstanceState, { facts }: ClusterHealth): Template => {
  const { node, unit } = instance;
  const { followUp, isUpElsewhere } = surroundingsOf(facts, node, unit?.unit ?? '');
  const obstacle =
    unit &&
    answersAllChecks(instance) &&
    waitObstacle(unit, newLinesOn(facts, node, unit.unit).lines, followUp, isUpElsewhere);
  const step = obstacle && !obstacle.allowsStart ? `${obstacle.remedy}:` : READ_LOG;
  return ({ instances }) => `${step} ${instances}`;
};

/** The log of a job's run in an earlier boot comes with the facts of that job. */
const readFailedRunLog: LogReader = (subject, cluster) => {
  const [instance] = instancesAmong(cluster, [subject]);
  const log = instance && forgottenFailure(instance, cluster.facts)?.error;
  return log === undefined ? readFailureLog(subject, cluster) : { log };
};

const STILL_STARTING = { verdict: 'starting', priority: 'starting' } as const;

export const UNIT_DETECTORS: readonly Detector[] = [
  instanceDetector({
    kind: 'late',
    title: 'Start is late',
    condition:
      'An instance has been starting for more than twice its usual time, or for longer than TimeoutStartSec, or systemd tries again after it has never been ready.',
    isTransient: true,
    matches: (instance, cluster) =>
      instance.verdict === 'late' && {
        verdict: 'late',
        priority: 'starting',
        reason: undefined,
        why: 'the start is taking longer than expected',
        advice: lateStartAdvice(instance, cluster),
      },
    inspect: readFailureLog,
  }),
  {
    // Another service fails because an instance is still starting or a quorum is forming. The only step is to wait.
    ...startingInstance,
    detect: (cluster) => [
      ...startingInstance
        .detect(cluster, [])
        .map((detection) => ({ ...detection, ...STILL_STARTING, reason: undefined, why: 'still starting' })),
      ...[...cluster.services.values()]
        .filter(({ quorum }) => quorum?.status === 'forming')
        .map(({ name, reason }) => ({ subjects: [serviceSubject(name)], reason, ...STILL_STARTING })),
    ],
  },
  instanceDetector({
    kind: 'unit-load-failed',
    title: 'Unit cannot be loaded',
    condition: 'A unit is down, and its file is missing, masked or invalid.',
    matches: (instance, { facts }) => {
      const unit = downUnit(instance);
      if (unit === undefined || isContainer(unit.unit) || loadFault(unit) === undefined) return false;
      const { rejection } = followUpOn(facts, instance.node, unit.unit) ?? {};
      if (rejection === undefined) return true;
      const why = isMissing(unit) ? 'podman rejects its quadlet' : 'systemd rejects its unit file';
      return { log: rejection, why, obstacle: why };
    },
    steps: repairUnitFile,
  }),
  instanceDetector({
    kind: 'failed',
    title: 'Unit failed',
    condition: 'systemd reports that a unit has failed or keeps crashing.',
    hasUnitsDown: true,
    matches: (instance, { facts }) => {
      const unit = downUnit(instance);
      const { node, reason } = instance;
      // A timer's job that runs again counts as failed until it succeeds.
      const innerReason = reason?.kind === 'units' ? reason.first.because : reason;
      // SIGTERM is a request to stop, so the detector `stopped` reports that exit.
      if (unit === undefined || failedOnRequest(unit, facts.units.get(node))) return false;
      if (!isFailing(unit) && innerReason?.kind !== 'failed') return false;
      return wasKilled(unit) ? { variant: 'killed' } : { brokeAtMs: forgottenFailure(instance, facts)?.atMs };
    },
    inspect: readFailedRunLog,
    steps: rerunFailed,
  }),
  instanceDetector({
    kind: 'skipped',
    title: 'Start skipped',
    condition: 'A unit is down because one of its conditions or assertions was not met.',
    hasUnitsDown: true,
    matches: (instance) => {
      const unit = downUnit(instance);
      return unit && skippedBy(unit) !== undefined;
    },
    steps: (cause, cluster) =>
      cause.subjects.flatMap((subject) => unmetConditionStep(cause, cluster, subject) ?? []),
    start: startSingleUnit,
  }),
  instanceDetector({
    kind: 'stopped',
    title: 'Unit stopped',
    condition: 'A unit that should run is inactive or stopping, or has exited on SIGTERM.',
    hasUnitsDown: true,
    needsOnlyStart: true,
    isDeliberate: true,
    matches: (instance, { facts }) => {
      const { node, unit, reason } = instance;
      if (unit === undefined) return false;
      const isMissed = awaitsActivation(unit) && reason?.kind === 'stopped';
      const isStopped =
        downUnit(instance) && (isIdle(unit) || isMissed || failedOnRequest(unit, facts.units.get(node)));
      if (reason?.kind !== 'stopping' && !isStopped) return false;
      // `dropped`: nobody stopped the unit. It exited by itself, or was not started because a requirement failed.
      const obstacle = isInactive(unit) ? obstacleOn(facts, node, unit.unit)?.why : undefined;
      if (obstacle === undefined) return true;
      return { variant: 'dropped', obstacle, ...(wasStartJobDropped(unit) && { why: 'not started' }) };
    },
    steps: (cause, cluster) => [...killIfStuck(cause, cluster), ...enableUnits(cause, cluster)],
    start: startSingleUnit,
  }),
];
