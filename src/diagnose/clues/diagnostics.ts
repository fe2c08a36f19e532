/**
 * Formats the diagnostics of a failing instance for its page: which process listens on its ports, how near it is to its
 * limits, and whether connections to it succeed. Pure.
 */

import { hostPort } from '../../model/checks/kinds.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { Connection, LimitUse, Socket, UnitDiagnostics } from '../../model/diagnostics.ts';
import { formatLatency } from '../../model/text/durations.ts';
import { isUp } from '../../model/unit.ts';
import { hostNameOf, needsDiagnostics, unitDiagnosticsOf } from '../health/diagnostics.ts';

const NO_ANSWER = 'could not ask';

const END: Readonly<Record<Connection, string>> = {
  accepted: 'connects',
  refused: 'refuses',
  silent: 'does not answer',
  'no-route': 'has no route',
};

const socketText = ({ address = '*', port, waiting }: Socket): string =>
  `${hostPort(address, port)}${waiting > 0 ? ` (${waiting} waiting)` : ''}`;

const holdersText = (sockets: readonly Socket[]): string =>
  [...Map.groupBy(sockets, ({ unit, uid }) => unit ?? `uid ${uid}`)]
    .map(([holder, own]) => `${holder} holds ${[...new Set(own.map(socketText))].join(', ')}`)
    .join('; ') || 'nothing listens';

const amountText = (use: LimitUse | undefined): string =>
  use === undefined ? NO_ANSWER : `${use.used} of ${use.limit}`;

const triesText = (tries: UnitDiagnostics['tries']): string =>
  tries.map(({ node, port, end }) => `${node}:${port} ${END[end]}`).join(', ') || 'not asked';

/** Returns rows of a label and a value; none for an instance that is healthy, or that was stopped. */
export const diagnosticsRows = (
  instance: InstanceState,
  cluster: Cluster,
): readonly (readonly [string, string])[] => {
  const { node, unit } = instance;
  const unitDiagnostics = unitDiagnosticsOf(instance, cluster);
  if (unitDiagnostics === undefined) return needsDiagnostics(instance) ? [['its ports', 'not asked']] : [];
  const { sockets, tries } = unitDiagnostics;
  const holders = sockets === undefined ? NO_ANSWER : holdersText(sockets);
  const processStats = cluster.facts.processStats.get(node);
  if (!isUp(unit)) return [['its ports', holders]];
  const isSuspended = processStats?.processes.some(
    (one) => one.invocation === unit?.invocation && one.fault === 'suspended',
  );
  const state = unit?.isFrozen ? 'frozen' : isSuspended ? 'suspended' : 'not frozen, not suspended';
  const names = (cluster.facts.diagnostics.get(node)?.names ?? []).map(
    (one) => `${hostNameOf(cluster, one.node)} ${one.resolves ? 'resolves' : 'does not resolve'}`,
  );
  const { roundTripMs } = processStats ?? {};
  const trip = roundTripMs === undefined ? 'not seen to be slow' : `${formatLatency(roundTripMs)} or more`;
  return [
    ['its ports', holders],
    ['to itself', triesText(tries.filter((one) => one.node === node))],
    ['to others', triesText(tries.filter((one) => one.node !== node))],
    ['names', names.join(', ') || 'not asked'],
    ['process', processStats === undefined ? NO_ANSWER : state],
    ['open files', amountText(unitDiagnostics.files)],
    ['tasks', amountText(unitDiagnostics.tasks)],
    ['round trip', processStats === undefined ? NO_ANSWER : trip],
  ];
};
