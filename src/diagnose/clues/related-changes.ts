/**
 * Finds the changes on a node that came shortly before a fault and may have caused it: edited files, package updates,
 * NixOS activations, sudo commands and boots. `cause` is always the finding that describes the fault. Pure.
 */

import { CLOCK_UNCERTAINTY_MS, localTimeAt } from '../../facts/node-clock.ts';
import { sampleOn } from '../../logs/unusual-lines.ts';
import { changeSubject, mentionsAnyUnit } from '../../model/change-subjects.ts';
import type { Cluster, ClusterFacts } from '../../model/cluster.ts';
import { type Finding, subjectNode } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { changesOn, instanceAt, subjectUnitName, unitOn } from '../../model/lookup.ts';
import type { Change } from '../../model/node-changes.ts';
import type { UnitName } from '../../model/topology.ts';
import { detectorOf } from '../detectors/list.ts';

/**
 * A change is a suspect if it came at most `IMMEDIATE_CHANGE_MS` before the fault. A change that concerns the failing
 * unit may be `RECENT_CHANGE_MS` old, unless it is a command or one of many files that changed together.
 */
export const IMMEDIATE_CHANGE_MS = 120_000;
export const RECENT_CHANGE_MS = 900_000;
/** A shorter run of a unit counts as a failed start, ms. */
const BRIEF_RUN_MS = 10_000;
/** A command that stops something takes effect within this time, ms. */
const STOP_EFFECT_MS = 3000;
/** This many files that change within `BULK_MS` are a bulk change. */
export const BULK_FILE_COUNT = 10;
const BULK_MS = 10_000;
/** A file that changes this soon after the installation of a package belongs to that package, ms. */
const INSTALL_MS = 10_000;
/**
 * Matches the changes that cannot cause a fault. A link that enables a unit matters only at the next boot, and
 * reset-failed starts and stops nothing.
 */
const WITHOUT_EFFECT = /\.wants\/|^systemctl reset-failed\b/u;
const NETWORK_COMMAND = /^(?:nft|ip6?tables[\w-]*|ufw|firewall-cmd|tc|ip|nmcli|netplan|sysctl) /u;
const STOP_COMMAND =
  /^(?:p?kill|killall|rm|reboot|poweroff|shutdown)\b|^systemctl .*\b(?:stop|kill|freeze|mask)\b/u;

const hasNoEffect = (change: Change): boolean => WITHOUT_EFFECT.test(changeSubject(change));

/**
 * When the fault began. A time from before our start was widened by `CLOCK_UNCERTAINTY_MS`, which is taken off again.
 */
export const faultOnsetMs = ({ changeInterval, predatesConsole }: Finding): number =>
  changeInterval.toMs - (predatesConsole ? CLOCK_UNCERTAINTY_MS : 0);

/** A node and its failing units. `units` is empty if the fault concerns the node as a whole. */
export type NodeWithUnits = { readonly node: NodeName; readonly units: readonly UnitName[] };

/** The nodes of the cause that have reported their changes, each with its units. */
export const nodesWithChanges = (
  { nodes, subjects }: Finding,
  cluster: Cluster,
): readonly NodeWithUnits[] => {
  const byNode = Map.groupBy(subjects, subjectNode);
  return nodes
    .filter((node) => cluster.facts.changes.has(node))
    .map((node) => ({
      node,
      units: (byNode.get(node) ?? []).flatMap((subject) => subjectUnitName(cluster, subject) ?? []),
    }));
};

/** One of systemd's timestamps for each of the units, on our clock: when its last start began, or succeeded. */
export const unitTimesMs = (
  cluster: Cluster,
  { node, units }: NodeWithUnits,
  time: 'inactiveExitMs' | 'activeEnterMs',
) =>
  units.flatMap((unit) => {
    const onNodeMs = unitOn(cluster, node, unit)?.[time];
    return (onNodeMs && localTimeAt(cluster.facts.clocks.get(node) ?? [], onNodeMs)) || [];
  });

/** When the node's oldest running unit started; Infinity if unknown. Earlier files belong to its installation. */
export const firstStartMs = (cluster: Cluster, node: NodeName): number => {
  const units = cluster.facts.units.get(node)?.units.map(({ unit }) => unit) ?? [];
  return Math.min(...unitTimesMs(cluster, { node, units }, 'activeEnterMs'));
};

/** Whether the subject is known to have worked before `atMs`. A file from before its first start is not a change. */
export const workedBefore = (
  cause: Finding,
  cluster: Cluster,
  target: NodeWithUnits,
  atMs: number,
): boolean => {
  const { facts } = cluster;
  const { node, units } = target;
  const passedChecksMs = cause.services
    .flatMap((service) => instanceAt(cluster, { service, node })?.checks ?? [])
    .flatMap(({ id }) => facts.checks.get(id) ?? [])
    .flatMap(({ history, lastOk }) => (history.find(({ ok }) => ok) ?? lastOk)?.atMs ?? []);
  const loggedWorkMs = units.flatMap((unit) => sampleOn(facts, node, unit)?.workedAtMs ?? []);
  const times = [...passedChecksMs, ...loggedWorkMs, ...unitTimesMs(cluster, target, 'activeEnterMs')];
  return units.length === 0 || times.some((ms) => ms < atMs);
};

/** Returns a test of whether a change names one of the units, or affects their files or packages. */
export const concernsUnits = (facts: ClusterFacts, node: NodeName, units: readonly UnitName[]) => {
  const manifest = facts.manifest.get(node)?.units.filter(({ unit }) => units.includes(unit)) ?? [];
  const paths = manifest.flatMap(({ parts }) => parts.map(({ path }) => path));
  const isNamed = mentionsAnyUnit(units);
  return (change: Change): boolean => {
    if (isNamed(change)) return true;
    if (change.kind === 'package') return manifest.some((unit) => unit.package?.name === change.name);
    // An activation whose units are unknown may have changed any of them.
    if (change.kind === 'activation') return change.units === undefined;
    // A program that was moved away is often found under a longer name.
    return paths.some((path) => changeSubject(change).includes(path));
  };
};

/**
 * Whether the change is one of many files that changed together. Setting up a node changes many files at once,
 * including some of every service, so they are weak evidence.
 */
export const isBulkChange = ({ kind, atMs }: Change, nodeChanges: readonly Change[]): boolean =>
  kind === 'file' &&
  nodeChanges.filter((one) => one.kind === kind && Math.abs(one.atMs - atMs) < BULK_MS).length >=
    BULK_FILE_COUNT;

/** A search for the changes on one node that may explain a cause. Changes after `untilMs` do not count. */
type ChangeSearch = {
  readonly cause: Finding;
  readonly cluster: Cluster;
  readonly target: NodeWithUnits;
  readonly untilMs: number;
  readonly nodeChanges: readonly Change[];
  readonly concernsFailingUnit: (change: Change) => boolean;
};

/**
 * Whether a start just before the fault was the first to read the change. A changed file may stay unread for days,
 * until the next start. It is no suspect once the unit has run with it.
 */
const isFirstReadByLastStart = (
  { kind, atMs }: Change,
  { cluster, target, untilMs }: ChangeSearch,
): boolean => {
  if (kind !== 'file' && kind !== 'package' && kind !== 'activation') return false;
  const hasJustStarted = unitTimesMs(cluster, target, 'inactiveExitMs').some(
    (startMs) => startMs > untilMs - IMMEDIATE_CHANGE_MS,
  );
  if (!hasJustStarted) return false;
  // With Type=simple, even a start that fails is active for a moment.
  const ranOnlyBriefly = target.units.some((unit) => {
    const { activeEnterMs = 0, activeExitMs = 0 } = unitOn(cluster, target.node, unit) ?? {};
    return activeExitMs > activeEnterMs && activeExitMs - activeEnterMs < BRIEF_RUN_MS;
  });
  return ranOnlyBriefly || unitTimesMs(cluster, target, 'activeEnterMs').some((upMs) => upMs < atMs);
};

/** Whether a change that is not about a failing unit may have caused the fault all the same. */
const mayActIndirectly = (
  change: Change,
  { cause, target: { units }, untilMs, nodeChanges }: ChangeSearch,
): boolean => {
  if (change.kind === 'scheduled-shutdown') return units.length === 0;
  const ageMs = untilMs - change.atMs;
  const command = change.kind === 'sudo' ? change.command : '';
  // A command such as `pkill` or `kill` names no unit, but it takes effect at once.
  if (STOP_COMMAND.test(command) && ageMs < STOP_EFFECT_MS) return true;
  const affectsWholeNode = change.kind === 'boot' || NETWORK_COMMAND.test(command);
  const isNodeWideFault =
    units.length === 0 || detectorOf(cause).isNetworkFault === true || cause.reason?.kind === 'host';
  return (
    ageMs < IMMEDIATE_CHANGE_MS &&
    (affectsWholeNode || (isNodeWideFault && !isBulkChange(change, nodeChanges)))
  );
};

/**
 * Whether the change is a suspect. The first rule that applies decides:
 * 1. A change after the fault, or one without an effect, is none.
 * 2. A file or package from before the unit first worked is part of its setup, unless the error names the file.
 * 3. A change that concerns neither the error nor a failing unit must pass `mayActIndirectly`.
 * 4. Any other change must be recent, or have been read for the first time by the last start.
 */
const isRelated = (change: Change, search: ChangeSearch): boolean => {
  const { cause, cluster, target, untilMs, nodeChanges, concernsFailingUnit } = search;
  const ageMs = untilMs - change.atMs;
  if (ageMs < -CLOCK_UNCERTAINTY_MS || change.kind === 'daemon-reload' || hasNoEffect(change)) return false;
  const isNamedInError = change.kind === 'file' && cause.log?.includes(change.path);
  const isFileOrPackage = change.kind === 'file' || change.kind === 'package';
  if (isFileOrPackage && !isNamedInError && !workedBefore(cause, cluster, target, change.atMs)) return false;
  if (!isNamedInError && !concernsFailingUnit(change)) return mayActIndirectly(change, search);
  const maxAgeMs =
    change.kind === 'sudo' || isBulkChange(change, nodeChanges) ? IMMEDIATE_CHANGE_MS : RECENT_CHANGE_MS;
  return ageMs < maxAgeMs || isFirstReadByLastStart(change, search);
};

/** Replaces each file that changed just after a package was installed with that package. */
const withPackagesForFiles = (
  changes: readonly Change[],
  nodeChanges: readonly Change[],
): readonly Change[] => {
  const packages = nodeChanges.filter(({ kind }) => kind === 'package');
  const packageOf = (file: Change): Change | undefined => {
    if (file.kind !== 'file') return undefined;
    const justInstalled = packages.filter(({ atMs }) => file.atMs >= atMs && file.atMs < atMs + INSTALL_MS);
    return justInstalled.find((one) => changes.includes(one)) ?? justInstalled.at(-1);
  };
  return [...new Set(changes.map((change) => packageOf(change) ?? change))];
};

/** The changes on one node up to `untilMs` that are related to the cause. */
export const relatedChanges = (
  cause: Finding,
  cluster: Cluster,
  target: NodeWithUnits,
  untilMs: number,
): readonly Change[] => {
  const nodeChanges = changesOn(cluster.facts, target.node);
  const concernsFailingUnit = concernsUnits(cluster.facts, target.node, target.units);
  const search = { cause, cluster, target, untilMs, nodeChanges, concernsFailingUnit };
  return withPackagesForFiles(
    nodeChanges.filter((change) => isRelated(change, search)),
    nodeChanges,
  );
};

/** The change may cause a fault by itself. A boot, a reload or a restart only applies earlier changes. */
export const isLikelyCause = (change: Change): boolean =>
  change.kind === 'sudo'
    ? STOP_COMMAND.test(change.command) || NETWORK_COMMAND.test(change.command)
    : change.kind !== 'boot' && change.kind !== 'failed-reload';
