/**
 * Formats the diagnostics of a failing instance for its page: which process listens on its ports, how near it is to its
 * limits, and whether connections to it succeed. Pure.
 */

import { hostPort } from '../../model/checks/kinds.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { ConnectResult, LimitUse, ListeningSocket, UnitDiagnostics } from '../../model/diagnostics.ts';
import { formatLatency } from '../../model/text/durations.ts';
import { isUp } from '../../model/unit-state.ts';
import { needsDiagnostics, unitDiagnosticsOf } from '../health/diagnostics.ts';

const QUERY_FAILED = 'could not ask';

const CONNECTION_TEXTS: Readonly<Record<ConnectResult, string>> = {
  accepted: 'connects',
  refused: 'refuses',
  silent: 'does not answer',
  'no-route': 'has no route',
};

const socketText = ({ address = '*', port, waiting }: ListeningSocket): string =>
  `${hostPort(address, port)}${waiting > 0 ? ` (${waiting} waiting)` : ''}`;

const holdersText = (sockets: readonly ListeningSocket[]): string =>
  [...Map.groupBy(sockets, ({ unit, uid }) => unit ?? `uid ${uid}`)]
    .map(([holder, heldSockets]) => `${holder} holds ${[...new Set(heldSockets.map(socketText))].join(', ')}`)
    .join('; ') || 'nothing listens';

const usageText = (use: LimitUse | undefined): string =>
  use === undefined ? QUERY_FAILED : `${use.used} of ${use.limit}`;

const connectionAttemptsText = (tries: UnitDiagnostics['tries']): string =>
  tries.map(({ node, port, end }) => `${node}:${port} ${CONNECTION_TEXTS[end]}`).join(', ') || 'not asked';

const processStateText = ({ node, unit }: InstanceState, { facts }: Cluster): string => {
  const processStats = facts.processStats.get(node);
  if (processStats === undefined) return QUERY_FAILED;
  if (unit?.isFrozen) return 'frozen';
  const isSuspended = processStats.processes.some(
    ({ invocation, fault }) => invocation === unit?.invocation && fault === 'suspended',
  );
  return isSuspended ? 'suspended' : 'not frozen, not suspended';
};

/** Returns rows of a label and a value; none for an instance that is healthy, or that was stopped. */
export const diagnosticsRows = (
  instance: InstanceState,
  cluster: Cluster,
): readonly (readonly [string, string])[] => {
  const { node, unit } = instance;
  const unitDiagnostics = unitDiagnosticsOf(instance, cluster);
  if (unitDiagnostics === undefined) return needsDiagnostics(instance) ? [['its ports', 'not asked']] : [];
  const { sockets, tries } = unitDiagnostics;
  const holders = sockets === undefined ? QUERY_FAILED : holdersText(sockets);
  const processStats = cluster.facts.processStats.get(node);
  if (!isUp(unit)) return [['its ports', holders]];

  const lookupTexts = (cluster.facts.names.get(node)?.lookups ?? []).map(
    ({ name, outcome }) => `${name} ${outcome === 'found' ? 'resolves' : 'does not resolve'}`,
  );
  const { roundTripMs } = processStats ?? {};
  const roundTripText =
    roundTripMs === undefined ? 'not seen to be slow' : `${formatLatency(roundTripMs)} or more`;
  return [
    ['its ports', holders],
    ['to itself', connectionAttemptsText(tries.filter((one) => one.node === node))],
    ['to others', connectionAttemptsText(tries.filter((one) => one.node !== node))],
    ['names', lookupTexts.join(', ') || 'not asked'],
    ['process', processStateText(instance, cluster)],
    ['open files', usageText(unitDiagnostics.files)],
    ['tasks', usageText(unitDiagnostics.tasks)],
    ['round trip', processStats === undefined ? QUERY_FAILED : roundTripText],
  ];
};
