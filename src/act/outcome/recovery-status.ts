/** Decides whether an instance has recovered, judged only by polls newer than the command. Pure. */

import { ownVerdict } from '../../diagnose/health/split.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { InstanceId, NodeName } from '../../model/inventory.ts';
import { isLinkUp } from '../../model/lookup.ts';
import type { Reason } from '../../model/reason.ts';
import type { UnitName } from '../../model/topology.ts';
import { isRunning } from '../../model/unit.ts';
import { factsIn } from './unit-run.ts';

export type Recovering = {
  readonly instance: InstanceId;
  readonly node: NodeName;
  readonly unit: UnitName;
  /** Wall time from which polls count, ms. */
  readonly sinceMs: number;
  /** The unit's InvocationID before the command. */
  readonly invocationBefore?: string;
};

export type RecoveryStatus = {
  /**
   * The unit is active and every check has passed since the command. Contradictions between the members of its quorum
   * group do not count.
   */
  readonly green: boolean;
  /** The unit runs under a new InvocationID; undefined while that is not known. */
  readonly renewed: boolean | undefined;
  /** A snapshot since the command shows the unit stopped, starting or failed. */
  readonly moving: boolean;
  /** Time of the oldest poll that `green` relies on; a later one confirms the recovery. */
  readonly seenMs: number;
  /** Why the instance is not green, as text; empty when it is. */
  readonly reason: string;
  /** `reason` without details that change from poll to poll. */
  readonly stage: string;
  /** The instance is not green only because data is missing: nothing says that it is unhealthy. */
  readonly unseen: boolean;
  /** The instance will not recover by itself, so waiting is useless. */
  readonly hopeless?: boolean;
};

/** The status of the instance. Polls from before `watched.sinceMs` do not count, not even successful ones. */
export const recoveryStatusOf = (cluster: Cluster, watched: Recovering): RecoveryStatus => {
  const { facts } = cluster;
  const instance = cluster.instances.get(watched.instance);
  const newest = (instance?.checks ?? []).map((check) => facts.checks.get(check.id));
  const polls = newest.map((known) => known?.last?.atMs ?? 0);
  const snapshotMs = facts.units.get(watched.node)?.atMs ?? 0;
  const isSnapshotNew = snapshotMs >= watched.sinceMs;

  const known = factsIn(facts.units.get(watched.node), watched.unit);
  const unit = isSnapshotNew ? known : undefined;
  const renewed =
    unit?.invocation === undefined || watched.invocationBefore === undefined
      ? undefined
      : unit.invocation !== watched.invocationBefore;
  // While ssh is up, a new snapshot will come and is waited for; without ssh, the health checks alone decide.
  const needsUnit = known !== undefined && (isSnapshotNew || isLinkUp(cluster, watched.node));
  const isUnitHealthy = !needsUnit || (isRunning(unit) && unit?.job === undefined && renewed !== false);
  const areChecksNew = polls.every((atMs) => atMs >= watched.sinceMs);
  // The verdict changes only after `fall` failures in a row; until then it may rest on polls from before the command.
  const failed = newest.find((known) => (known?.failuresInRow ?? 0) > 0)?.last;
  const isOk = instance !== undefined && ownVerdict(instance) === 'ok';
  const isHealthy = isOk && failed === undefined;

  const why = (inWords: (reason: Reason | undefined) => string): string => {
    if (instance === undefined) return 'plasmatop does not watch it';
    if (unit !== undefined && !isUnitHealthy) {
      return isRunning(unit)
        ? 'systemd has not restarted it yet'
        : `its unit is ${unit.active} (${unit.sub})`;
    }
    if (!areChecksNew) return 'no health check since then';
    if (isOk && failed !== undefined) {
      return `its last health check failed: ${failed.ok ? inWords(instance.reason) : failed.failure.detail}`;
    }
    if (!isHealthy) return [instance.verdict, inWords(instance.reason)].filter(Boolean).join(', ');
    return isUnitHealthy ? '' : 'no systemd data since then';
  };
  const isUnitUnhealthy = unit !== undefined && !isUnitHealthy;
  const areChecksUnhealthy = areChecksNew && !isHealthy && instance?.verdict !== 'unknown';
  const green = isUnitHealthy && areChecksNew && isHealthy;
  return {
    green,
    unseen: !green && !isUnitUnhealthy && !areChecksUnhealthy,
    renewed,
    moving: unit !== undefined && !isRunning(unit),
    seenMs: polls.length > 0 ? Math.min(...polls) : snapshotMs,
    reason: why(reasonText),
    stage: why((reason) => reason?.kind ?? ''),
  };
};
