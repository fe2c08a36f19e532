/** Builds the maintenance dialog and its request, and the notice that maintenance has expired. */

import { lineScope, maintenanceScope } from '../diagnose/maintenance-scope.ts';
import { isNodeEvent, lineTargetsOf } from '../history/node-events.ts';
import type { Cluster, ClusterEvent } from '../model/cluster.ts';
import { instanceSubject, isSameSubject } from '../model/finding.ts';
import { membersOf } from '../model/lookup.ts';
import type { MaintenanceRequest, MaintenanceScope } from '../model/maintenance-schema.ts';
import {
  activeMaintenance,
  DEFAULT_MAINTENANCE_MS,
  MAX_MAINTENANCE_MS,
  maintenanceFor,
  maintenanceNames,
} from '../model/maintenance-windows.ts';
import { parseResourceRef } from '../model/resource-ref.ts';
import { parseDuration } from '../model/text/clock-time.ts';
import { selectedEvent, selectedSubject } from './rows.ts';
import type { AppState, MaintenanceDialog } from './state.ts';
import { targetsBelow } from './subjects.ts';

/** Covers the kind of log line that the event is or quotes, wherever it may appear; empty for any other event. */
const lineScopesOf = (cluster: Cluster, event: ClusterEvent): readonly MaintenanceScope[] => {
  if (isNodeEvent(event))
    return event.report.line
      ? lineTargetsOf(cluster, event).map((one) => lineScope(one, [event.reason]))
      : [];
  const { quote, source = '' } = event.evidence ?? {};
  if (quote === undefined) return [];
  return membersOf(cluster, source).map((instance) => lineScope(instanceSubject(instance), [quote]));
};

/** Returns the dialog that mutes the event's kind of log line, or that ends this. */
const lineDialog = (cluster: Cluster, event: ClusterEvent): MaintenanceDialog | string => {
  const scopes = lineScopesOf(cluster, event);
  if (scopes.length === 0) return 'select a log line to mute its kind';
  const mutes = activeMaintenance(cluster).filter((window) =>
    scopes.some(
      ({ target, lineKinds: [kind = ''] = [] }) =>
        isSameSubject(target, window.target) && window.lineKinds?.includes(kind),
    ),
  );
  const ends = mutes.length > 0;
  return { kind: 'maintenance', scopes: ends ? mutes : scopes, ends, why: { text: '', given: false } };
};

/**
 * Returns the dialog that begins or ends maintenance on the selected row, or why the row has none. If some instances of
 * the row have faults, maintenance begins only on those. On a log line among the events, it mutes that kind of line.
 */
export const maintenanceDialog = (state: AppState): MaintenanceDialog | string => {
  const { cluster } = state;
  const event = selectedEvent(state);
  if (event !== undefined) return lineDialog(cluster, event);
  const rowTargets = targetsBelow(state, parseResourceRef(selectedSubject(state)));
  if (rowTargets.length === 0) return 'choose a service or a node first';
  const faultyTargets = [...cluster.causes, ...cluster.warnings]
    .flatMap(({ subjects }) =>
      rowTargets.filter((target) => subjects.some((one) => isSameSubject(one, target))),
    )
    .filter((target) => !maintenanceFor(cluster, target));
  const activeEntries = activeMaintenance(cluster).filter(({ target }) =>
    rowTargets.some((one) => isSameSubject(one, target)),
  );
  const ends = activeEntries.length > 0 && faultyTargets.length === 0;
  const newTargets = faultyTargets.length > 0 ? faultyTargets : rowTargets;
  const scopes = ends ? activeEntries : newTargets.map((target) => maintenanceScope(cluster, target));
  return { kind: 'maintenance', scopes, ends, why: { text: '', given: false } };
};

/** Parses the typed text as the reason, which may begin with a duration, as in "2h kernel". */
export const maintenanceRequest = ({ scopes, ends, why }: MaintenanceDialog): MaintenanceRequest => {
  const tokens = (why?.text ?? '').trim().split(' ');
  const typedMs = ends ? undefined : parseDuration(tokens[0] ?? '');
  const reason =
    tokens
      .slice(typedMs ? 1 : 0)
      .join(' ')
      .trim() || undefined;
  return ends
    ? { scopes, reason }
    : { scopes, reason, forMs: Math.min(typedMs || DEFAULT_MAINTENANCE_MS, MAX_MAINTENANCE_MS) };
};

/** Returns a notice about maintenance that was active in `previous` and has expired by `current`; otherwise undefined. */
export const maintenanceExpiryNotice = (previous: Cluster, current: Cluster): string | undefined => {
  const expired = activeMaintenance(previous).filter(({ untilMs }) => untilMs <= current.atMs);
  return expired.length === 0
    ? undefined
    : `maintenance has run out, faults page again: ${maintenanceNames(expired)}`;
};
