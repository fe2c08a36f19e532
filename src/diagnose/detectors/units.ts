/**
 * Detects the causes that systemd reports about an instance: its unit cannot be loaded, has failed, was skipped, is
 * stopped or is still starting. Each has the steps that would start the unit again.
 */

import { errorLine } from '../../logs/deciding-line.ts';
import { newLinesOn } from '../../logs/new-lines.ts';
import { gaveUp } from '../../logs/runs.ts';
import { targetPhrase } from '../../model/actions/action-name.ts';
import { CLOUD_INIT_REMEDY, isCloudInit } from '../../model/cloud-init.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { Finding, Subject } from '../../model/finding.ts';
import { instanceSubject, serviceSubject } from '../../model/finding.ts';
import { loadFault, SKIP_SETTING } from '../../model/load-faults.ts';
import { instancesAmong, subjectUnit } from '../../model/lookup.ts';
import type { UnitFacts } from '../../model/observation.ts';
import {
  hasPassedOn,
  isFailing,
  isIdle,
  isInactive,
  skippedBy,
  unmetNow,
  wasKilled,
} from '../../model/unit.ts';
import { knownFailure, obstacleOn, withObstacles } from '../steps/obstacles.ts';
import type { Proposal } from '../steps/proposal.ts';
import { actionStep, manualStepOn, READ_LOG } from '../steps/proposal.ts';
import type { Detector } from './detector.ts';
import { instanceDetector } from './detector.ts';

/** The unit of an instance that is down, or the first of several units if that one is down. */
const downUnit = ({ verdict, reason, unit }: InstanceState): UnitFacts | undefined =>
  reason?.kind !== 'stopping' && (verdict === 'down' || reason?.kind === 'units') ? unit : undefined;

/** The step for a unit whose next start systemd would skip, too; undefined for other units. */
const meetCondition = (cause: Finding, cluster: Cluster, subject: Subject): Proposal | undefined => {
  if (subject.kind === 'service') return undefined;
  const unit = subjectUnit(cluster, subject);
  const unmet = unit && unmetNow(unit, cluster.facts.conditions.get(subject.node));
  return unmet === undefined
    ? undefined
    : manualStepOn(cause, cluster, subject, `${targetPhrase(subject)}: meet ${unmet}`);
};

/** The step that starts a stopped service or its trigger unit; undefined if systemd would skip that start. */
const startAlone = (cause: Finding, cluster: Cluster, subject: Subject): Proposal | undefined => {
  if (subject.kind === 'service' || meetCondition(cause, cluster, subject) !== undefined) return undefined;
  const unit = subjectUnit(cluster, subject);
  const [trigger] = unit?.triggers ?? [];
  if (trigger !== undefined)
    return manualStepOn(cause, cluster, subject, `start ${trigger.unit} on ${subject.node}`);
  const restart = actionStep(cause, cluster, 'restart', subject);
  const by = unit && skippedBy(unit);
  return restart && by
    ? { ...restart, why: `its ${SKIP_SETTING[by]} was not met; systemd checks it again at each start` }
    : restart;
};

/** cloud-init runs each module only once, so a rerun of its unit would do nothing. */
const repeatCloudInit = (cause: Finding, cluster: Cluster, subject: Subject): Proposal | undefined =>
  subject.kind !== 'service' && isCloudInit(subjectUnit(cluster, subject)?.unit ?? '')
    ? manualStepOn(cause, cluster, subject, `cloud-init on ${subject.node}: ${CLOUD_INIT_REMEDY}`)
    : undefined;

/** The steps that rerun the failed units of a cause, after whatever has to be fixed first. */
export const rerunFailed = (cause: Finding, cluster: Cluster): readonly Proposal[] =>
  withObstacles(
    cluster,
    cause.subjects.flatMap(
      (subject) =>
        repeatCloudInit(cause, cluster, subject) ??
        meetCondition(cause, cluster, subject) ??
        actionStep(cause, cluster, 'rerun', subject) ??
        [],
    ),
  );

/** Reads the error with which the subject's unit exited or hangs, and its meaning if the error is a known one. */
export const readFailureLog: NonNullable<Detector['inspect']> = (subject, cluster) => {
  const unit = subjectUnit(cluster, subject);
  if (unit === undefined || subject.kind === 'service') return {};
  const { lines, isCompared } = newLinesOn(cluster.facts, subject.node, unit.unit);
  const log = errorLine(unit, lines, isCompared);
  if (!gaveUp(unit, lines)) return { log };
  // The state of a full disk is more precise than "no space left on device".
  if (instancesAmong(cluster, [subject])[0]?.reason?.kind === 'host') return { log };
  const { hosts } = cluster.facts;
  const known = knownFailure(unit, lines, hosts.get(subject.node), hosts.values());
  return known && 'maybe' in known ? { log, guess: { maybe: known.maybe } } : { log, obstacle: known?.why };
};

const repairUnitFile = (cause: Finding, cluster: Cluster): readonly Proposal[] =>
  instancesAmong(cluster, cause.subjects).flatMap((instance) => {
    const { unit } = instance;
    const subject = instanceSubject(instance);
    // Somebody may have fixed the file already, while systemd still has the old one.
    const reload = unit?.needsReload && actionStep(cause, cluster, 'daemon-reload', subject);
    if (reload) return { ...reload, why: 'its unit file has changed on disk' };
    const remedy = (unit && loadFault(unit)?.remedy) ?? 'fix it';
    return manualStepOn(cause, cluster, subject, `unit of ${targetPhrase(subject)}: ${remedy}`);
  });

const startingInstance = instanceDetector({
  kind: 'starting',
  isTransient: true,
  isStarting: true,
  isGroupFault: true,
  matches: ({ verdict }) => verdict === 'starting',
});

const STILL_STARTING = { verdict: 'starting', priority: 'starting' } as const;

export const UNIT_DETECTORS: readonly Detector[] = [
  instanceDetector({
    kind: 'late',
    isTransient: true,
    matches: ({ verdict }) =>
      verdict === 'late' && {
        verdict,
        priority: 'starting',
        reason: undefined,
        why: 'more than twice its usual start time',
        advice: ({ instances }) => `${READ_LOG} ${instances}`,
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
        .filter(({ quorum }) => quorum?.standing === 'forming')
        .map(({ name, reason }) => ({ subjects: [serviceSubject(name)], reason, ...STILL_STARTING })),
    ],
  },
  instanceDetector({
    kind: 'no-unit',
    matches: (instance) => {
      const unit = downUnit(instance);
      return unit && loadFault(unit) !== undefined;
    },
    steps: repairUnitFile,
  }),
  instanceDetector({
    kind: 'failed',
    hasUnitsDown: true,
    matches: (instance) => {
      const unit = downUnit(instance);
      const { reason } = instance;
      // A timer's job that runs again counts as failed until it succeeds.
      const ownReason = reason?.kind === 'units' ? reason.first.because : reason;
      if (unit === undefined || hasPassedOn('SIGTERM', unit)) return false;
      if (!isFailing(unit) && ownReason?.kind !== 'failed') return false;
      return wasKilled(unit) ? { variant: 'killed' } : true;
    },
    inspect: readFailureLog,
    steps: rerunFailed,
  }),
  instanceDetector({
    kind: 'skipped',
    hasUnitsDown: true,
    matches: (instance) => {
      const unit = downUnit(instance);
      return unit && skippedBy(unit) !== undefined;
    },
    steps: (cause, cluster) =>
      cause.subjects.flatMap((subject) => meetCondition(cause, cluster, subject) ?? []),
    start: startAlone,
  }),
  instanceDetector({
    kind: 'stopped',
    hasUnitsDown: true,
    needsOnlyStart: true,
    isDeliberate: true,
    matches: (instance, { facts }) => {
      const { node, unit, reason } = instance;
      if (unit === undefined) return false;
      const isStopped = downUnit(instance) && (isIdle(unit) || hasPassedOn('SIGTERM', unit));
      if (reason?.kind !== 'stopping' && !isStopped) return false;
      // `dropped`: nobody stopped the unit. It exited by itself, or was not started because a requirement failed.
      const obstacle = isInactive(unit) ? obstacleOn(facts, node, unit.unit)?.why : undefined;
      return obstacle === undefined || { variant: 'dropped', obstacle };
    },
    start: startAlone,
  }),
];
