/**
 * Warns about instances (one service on one node) that run now, but would not come back after a restart or a reboot:
 * the program is gone, the unit is disabled, or a changed file already keeps a peer from starting. A unit's manifest
 * lists the files that it uses, called parts, such as its program and its configuration. Pure.
 */

import { localTimeAt } from '../../facts/node-clock.ts';
import { blamesNode } from '../../logs/known-errors.ts';
import { finalRecordsOf } from '../../logs/runs.ts';
import { newLinesOn } from '../../logs/unusual-lines.ts';
import type { ClusterFacts, InstanceState } from '../../model/cluster.ts';
import { changesOn } from '../../model/lookup.ts';
import type { ManifestPart, UnitManifest } from '../../model/manifest.ts';
import type { Change } from '../../model/node-changes.ts';
import type { Reason, ReasonOf } from '../../model/reason.ts';
import { hasFailedToStart, isDisabled, isUp, wasKilled } from '../../model/unit-state.ts';
import { isNotStartedAtBoot } from './placed-services.ts';
import { type Assessed, withCondition } from './with-condition.ts';

type Member = Pick<InstanceState, 'service' | 'node' | 'verdict' | 'reason' | 'unit'>;

/** Changes of one file on two nodes within this time are taken for one deployment, ms. */
const SAME_DEPLOYMENT_MS = 600_000;

const manifestOf = (facts: ClusterFacts, { node, unit }: Member): UnitManifest | undefined =>
  facts.manifest.get(node)?.units.find((one) => one.unit === unit?.unit);

/** The member's manifest, if it was read during the present run of its unit. */
const currentManifest = (facts: ClusterFacts, member: Member): UnitManifest | undefined => {
  const manifest = manifestOf(facts, member);
  return manifest?.invocation === member.unit?.invocation ? manifest : undefined;
};

/** When the part was last written on the member's node, by our clock. */
const changedAt = (facts: ClusterFacts, member: Member, { path, role }: ManifestPart): number | undefined => {
  const packageName = role === 'program' ? manifestOf(facts, member)?.package?.name : undefined;
  const isOfPart = (change: Change): boolean =>
    change.kind === 'package' ? change.name === packageName : change.kind === 'file' && change.path === path;
  return changesOn(facts, member.node).findLast(isOfPart)?.atMs;
};

/** Whether the part is newer than the member's process; undefined if that is not known. */
const isNewerThanProcess = (facts: ClusterFacts, member: Member, part: ManifestPart): boolean | undefined => {
  if (currentManifest(facts, member)?.parts.some(({ path, isNewer }) => isNewer && path === part.path))
    return true;
  const beganMs = member.unit?.activeEnterMs;
  const startedMs = beganMs && localTimeAt(facts.clocks.get(member.node) ?? [], beganMs);
  const writtenMs = changedAt(facts, member, part);
  return startedMs && writtenMs ? writtenMs > startedMs : undefined;
};

/** Both members have the same file: by its hash, by its package's version, or else by when it was written. */
const hasSameFile = (facts: ClusterFacts, member: Member, other: Member, part: ManifestPart): boolean => {
  const ourManifest = manifestOf(facts, member);
  const theirManifest = manifestOf(facts, other);
  const theirPart = theirManifest?.parts.find(({ path }) => path === part.path);
  if (theirPart === undefined) return false;
  if (part.hash !== undefined && theirPart.hash !== undefined) return part.hash === theirPart.hash;
  if (part.role === 'program' && ourManifest?.package && theirManifest?.package)
    return ourManifest.package.version === theirManifest.package.version;
  const ourChangeMs = changedAt(facts, member, part);
  const theirChangeMs = changedAt(facts, other, part);
  return (
    ourChangeMs !== undefined &&
    theirChangeMs !== undefined &&
    Math.abs(ourChangeMs - theirChangeMs) <= SAME_DEPLOYMENT_MS
  );
};

/** The members whose start failed, except where a kill, a full disk or a port in use explains the failure. */
export const failedStarts = (facts: ClusterFacts, members: readonly Member[]): readonly Member[] =>
  members.filter(({ service, node, unit, reason }) => {
    if (unit === undefined || !hasFailedToStart(unit) || wasKilled(unit) || reason?.kind === 'host')
      return false;
    const isPortHeld = facts.diagnostics
      .get(node)
      ?.instances.some(
        ({ service: diagnosedService, sockets = [] }) =>
          diagnosedService === service &&
          sockets.some((socket) => socket.unit !== unit.unit && socket.unit?.endsWith('.service')),
      );
    return !isPortHeld && !blamesNode(finalRecordsOf(unit, newLinesOn(facts, node, unit.unit).lines));
  });

/** Whether the last error of a failed member names the part. */
const isBlamed = (facts: ClusterFacts, failedMembers: readonly Member[], { path }: ManifestPart): boolean =>
  failedMembers.some(
    ({ node, unit }) =>
      unit &&
      finalRecordsOf(unit, newLinesOn(facts, node, unit.unit).lines).some(({ text }) => text.includes(path)),
  );

/** Why the next start of a running member will fail; usually undefined. `members`: all instances of its service. */
export const predictedStartFailure = (
  facts: ClusterFacts,
  member: Member,
  members: readonly Member[],
  failedMembers = failedStarts(facts, members),
): ReasonOf<'next-start'> | undefined => {
  const { parts, isProgramMissing } = currentManifest(facts, member) ?? {};
  if (parts === undefined || member.verdict === 'down' || !member.unit || !isUp(member.unit))
    return undefined;
  const missingProgram = isProgramMissing && parts.find(({ role }) => role === 'program');
  if (missingProgram !== undefined) return { kind: 'next-start', path: missingProgram.path };
  if (failedMembers.length === 0) return undefined;
  const newParts = parts
    .filter((one) => isNewerThanProcess(facts, member, one))
    .toSorted(
      (one, other) =>
        Number(isBlamed(facts, failedMembers, other)) - Number(isBlamed(facts, failedMembers, one)),
    );
  for (const part of newParts) {
    const sharesFile = (other: Member): boolean =>
      other !== member && hasSameFile(facts, member, other, part);
    const failedPeer = failedMembers.find(sharesFile);
    const runsWithFile = (other: Member): boolean =>
      other.verdict === 'ok' && sharesFile(other) && isNewerThanProcess(facts, other, part) === false;
    if (failedPeer !== undefined && !members.some(runsWithFile))
      return { kind: 'next-start', path: part.path, peer: failedPeer.node };
  }
  return undefined;
};

/** Adds a warning to each healthy member of one service that would not start again. */
export const withNextStart = <T extends Member & Assessed>(
  members: readonly T[],
  facts: ClusterFacts,
): readonly T[] => {
  if (facts.manifest.size === 0 && !members.some(({ unit }) => unit && isDisabled(unit))) return members;
  const units = members.flatMap(({ unit }) => unit ?? []);
  // If the unit is disabled on all nodes, a cluster manager such as Pacemaker presumably starts it.
  const isManaged = (units.length > 1 && units.every(isDisabled)) || units.some(({ manager }) => manager);
  const failedMembers = failedStarts(facts, members);
  return members.map((member) => {
    if (member.verdict !== 'ok' || member.reason?.kind === 'contradicted') return member;
    const { node, unit } = member;
    const isSkippedAtBoot =
      member.reason === undefined &&
      !isManaged &&
      unit &&
      isUp(unit) &&
      isNotStartedAtBoot(facts, node, unit);
    const reason: Reason | undefined =
      predictedStartFailure(facts, member, members, failedMembers) ??
      (isSkippedAtBoot ? { kind: 'unit-note', how: 'disabled' } : undefined);
    return withCondition(member, 'nextStart', reason && { verdict: 'ok', reason });
  });
};
