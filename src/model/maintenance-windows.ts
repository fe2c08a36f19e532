/**
 * Decides which faults a maintenance window covers, and describes the windows. A window silences alerts, but changes no
 * verdict, vote or impact. A run is one start of a unit, identified by systemd's InvocationID.
 */

import { targetName } from './actions/action-name.ts';
import type { Cluster, ClusterHealth } from './cluster.ts';
import { hasSubject, isSameSubject, type Subject } from './finding.ts';
import type { NodeName } from './inventory.ts';
import { subjectUnitName, unitOn } from './lookup.ts';
import type { Maintenance, MaintenanceRequest } from './maintenance-schema.ts';
import type { UnitFacts } from './observation.ts';
import { formatDateTime } from './text/durations.ts';
import { listNames } from './text/name-lists.ts';
import { plural } from './text/phrases.ts';
import type { TimeZone } from './text/time-zone.ts';
import type { UnitName } from './topology.ts';
import { hasFailed, isIdle, isUp, wasStartJobDropped } from './unit-state.ts';

export const DEFAULT_MAINTENANCE_MS = 3_600_000;
export const MAX_MAINTENANCE_MS = 7 * 24 * DEFAULT_MAINTENANCE_MS;

type FactsAtTime = Pick<ClusterHealth, 'facts' | 'atMs'>;

/** Whether the unit has stayed down since this run. systemd forgets the run of a stopped, unreferenced unit. */
const isDownSince = (unit: UnitFacts | undefined, run: string | undefined): boolean =>
  unit !== undefined &&
  run !== undefined &&
  !isUp(unit) &&
  (unit.invocation ? unit.invocation === run : isIdle(unit) && !wasStartJobDropped(unit));

/** The error that is allowed for when a node's time is converted to our clock. */
const SLACK_MS = 1000;

/** Whether the unit is still down as the maintenance left it. After a stop, it must not have started or failed. */
const keepsUnitDown = (
  cluster: FactsAtTime,
  { target, runs, stoppedMs }: Maintenance,
  name: UnitName,
): boolean => {
  const unit = unitOn(cluster, target.node, name);
  if (!isDownSince(unit, runs?.get(name))) return false;
  if (stoppedMs === undefined) return true;
  const { atMs = 0, monotonicMs } = cluster.facts.units.get(target.node) ?? {};
  /**
   * Whether a time on the node's monotonic clock is after the stop. Undefined if that time or the clock is not known.
   */
  const isAfterStop = (eventMs: number | undefined): boolean | undefined =>
    eventMs && monotonicMs ? atMs - (monotonicMs - eventMs) > stoppedMs + SLACK_MS : undefined;
  const hasStartedAgain = isAfterStop(unit?.inactiveExitMs) === true;
  const mayHaveFailedLater = hasFailed(unit) && isAfterStop(unit?.inactiveEnterMs) !== false;
  return !hasStartedAgain && !mayHaveFailedLater;
};

/** The node's windows that have not expired and, if they are tied to runs, still have a unit that is down. */
const maintenanceOnNode = (cluster: FactsAtTime, node: NodeName): readonly Maintenance[] =>
  (cluster.facts.maintenance.get(node) ?? []).filter(
    (maintenance) =>
      maintenance.untilMs > cluster.atMs &&
      (maintenance.runs === undefined ||
        [...maintenance.runs.keys()].some((unit) => keepsUnitDown(cluster, maintenance, unit))),
  );

type WithFindings = ClusterHealth & Partial<Pick<Cluster, 'causes' | 'warnings'>>;

export const causeKind = (
  { causes = [], warnings = [] }: WithFindings,
  subject: Subject,
): string | undefined => [...causes, ...warnings].find((cause) => hasSubject(cause, subject))?.kind;

export const activeMaintenance = (cluster: FactsAtTime): readonly Maintenance[] =>
  [...cluster.facts.maintenance.keys()].flatMap((node) => maintenanceOnNode(cluster, node));

/** Returns the window of the deliberate stop or the acknowledged failure for which this unit is down, if any. */
export const maintenanceOnUnit = (
  cluster: FactsAtTime,
  node: NodeName,
  unit: UnitName,
): Maintenance | undefined =>
  maintenanceOnNode(cluster, node).find((maintenance) => keepsUnitDown(cluster, maintenance, unit));

/** Whether the unit is down because this operator has stopped it with plasmatop, even if that window is over. */
export const isOwnStop = (cluster: FactsAtTime, node: NodeName, unit: UnitName): boolean =>
  (cluster.facts.ownStops.get(node) ?? []).some((stop) => keepsUnitDown(cluster, stop, unit));

/**
 * The maintenance that covers the subject. A fault of a group as a whole is never covered. `kind` is the kind of the
 * finding; by default, that of the subject's cause or warning. `lineKind` is that of a log line, if the fault is one.
 */
export const maintenanceFor = (
  cluster: WithFindings,
  subject: Subject,
  kind?: string,
  lineKind = '',
): Maintenance | undefined => {
  if (subject.kind === 'service') return undefined;
  const coversSubject = ({ target, runs, cause, lineKinds }: Maintenance): boolean => {
    if (runs !== undefined || lineKinds?.includes(lineKind) === false) return false;
    const coversTarget = target.kind === 'node' || isSameSubject(target, subject);
    return coversTarget && (cause === undefined || cause === (kind ?? causeKind(cluster, subject)));
  };
  return (
    maintenanceOnNode(cluster, subject.node).find(coversSubject) ??
    maintenanceOnUnit(cluster, subject.node, subjectUnitName(cluster, subject) ?? '')
  );
};

export const maintenanceNames = (scopes: MaintenanceRequest['scopes']): string =>
  listNames(scopes.map(({ target }) => targetName(target)));

/** "by mara: kernel". */
export const maintenanceOwner = ({ by, reason }: Maintenance): string =>
  `by ${by}${reason ? `: ${reason}` : ''}`;

const DAY_MS = 86_400_000;

/** "14:30", with the date if that is more than a day away. */
export const maintenanceEndText = ({ untilMs }: Maintenance, nowMs: number, zone: TimeZone): string => {
  const dateAndTime = formatDateTime(untilMs, zone).slice(0, 'YYYY-MM-DD hh:mm'.length);
  return untilMs - nowMs < DAY_MS ? dateAndTime.slice('YYYY-MM-DD '.length) : dateAndTime;
};

/** "maintenance until 14:30 by mara: kernel". */
export const maintenanceText = (maintenance: Maintenance, nowMs: number, zone: TimeZone): string => {
  const subject = maintenance.lineKinds
    ? `${plural(maintenance.lineKinds.length, 'log line')} muted`
    : 'maintenance';
  return `${subject} until ${maintenanceEndText(maintenance, nowMs, zone)} ${maintenanceOwner(maintenance)}`;
};

/** "node02 · maintenance until 14:30 by mara: kernel". Targets with the same text share a line. */
export const maintenanceLines = (cluster: FactsAtTime, zone: TimeZone): readonly string[] =>
  [
    ...Map.groupBy(activeMaintenance(cluster), (maintenance) =>
      maintenanceText(maintenance, cluster.atMs, zone),
    ),
  ].map(([text, windows]) => `${maintenanceNames(windows)} · ${text}`);
