/** Decides whether the systemd snapshot of a node is still current. */

import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { NodeUnits, SshFailure, SshFailureKind } from '../../model/observation.ts';
import { sshFailureOf } from '../health/first-poll.ts';

/**
 * A slow node may take several seconds for a snapshot. An older one is not current, unless three intervals are longer.
 */
const FRESH_MS = 15_000;
const FRESH_INTERVALS = 3;

const MAY_PASS: readonly SshFailureKind[] = ['timeout', 'closed', 'busy'];

/** True for failures that may be temporary: a busy node or host answers late, and the next attempt may succeed. */
export const mayPass = ({ kind }: SshFailure): boolean => MAY_PASS.includes(kind);

/** The newest systemd snapshot of a node; undefined when it is too old or the connection is lost. */
export const currentSnapshot = ({ facts, options, atMs }: Cluster, node: NodeName): NodeUnits | undefined => {
  const snapshot = facts.units.get(node);
  if (snapshot === undefined || sshFailureOf(facts.links.get(node)) !== undefined) return undefined;
  const { intervalMs, lag } = options;
  const freshMs = Math.max(FRESH_MS, FRESH_INTERVALS * intervalMs) + (lag?.slackMs ?? 0);
  const isFresh = atMs - snapshot.atMs <= freshMs;
  return isFresh ? snapshot : undefined;
};
