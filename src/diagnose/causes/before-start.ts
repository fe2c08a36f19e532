/**
 * Tells when something broke before anybody watched. Our own polls only show that it was so from the start on, but
 * systemd notes when a unit stopped, and a certificate says when it ends.
 */

import type { Changed } from '../../model/cause.ts';
import type { ClusterFacts, InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { isUp } from '../../model/unit.ts';
import { ourTimeAt } from '../facts/node-clock.ts';
import type { Fault } from './kind.ts';

/** How well our clock and that of a node can be compared, ms. */
const UNCERTAIN_MS = 1000;

export const around = (atMs: number): Changed => ({
  fromMs: atMs - UNCERTAIN_MS,
  toMs: atMs + UNCERTAIN_MS,
});

/** When this unit, which is not up, stopped; undefined if that was after our start, or if nobody knows. */
export const stoppedBeforeStart = (
  unit: UnitFacts | undefined,
  node: NodeName,
  { clocks, startedAtMs }: ClusterFacts,
): number | undefined => {
  if (unit === undefined || isUp(unit)) return undefined;
  // A start that fails never was active.
  const onNodeMs = unit.activeExitMs || unit.inactiveEnterMs;
  const atMs = onNodeMs ? ourTimeAt(clocks.get(node) ?? [], onNodeMs) : undefined;
  return atMs !== undefined && atMs < startedAtMs ? atMs : undefined;
};

/** When this instance broke, if that was before our start. */
export const brokeBeforeStart = (
  { verdict, unit, node, certificateNotAfterMs: endMs }: InstanceState,
  { tls }: Pick<Fault, 'tls'>,
  facts: ClusterFacts,
): number | undefined => {
  if (tls === 'tls-expired') return endMs !== undefined && endMs < facts.startedAtMs ? endMs : undefined;
  return verdict === 'down' ? stoppedBeforeStart(unit, node, facts) : undefined;
};
