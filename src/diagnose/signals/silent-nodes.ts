/**
 * Recognises the seconds in which a node may have been lost, but does not count as unreachable yet. Its peers notice
 * the loss at the same time, and must not blame the network or a single service for it. Pure.
 */

import { isUnreachable } from '../../model/checks/failures.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { oncePerCluster } from '../../model/lookup.ts';

/** The loss of a node is recognised within about this time of its last answer, ms. */
const NODE_LOSS_MS = 15_000;

/** The checks that have just begun to fail, by their node. */
export const newFailuresByNode = oncePerCluster(({ facts, atMs }) =>
  Map.groupBy(
    facts.checks
      .values()
      .filter(({ failuresInRow, lastOk }) => failuresInRow > 0 && atMs - (lastOk?.atMs ?? 0) < NODE_LOSS_MS),
    ({ target }) => target.node,
  ),
);

/** When each node last answered systemd's snapshot or a check, ms. */
const lastAnswers = oncePerCluster(({ facts: { checks, units } }) => {
  const answers = new Map([...units].map(([node, { atMs }]) => [node, atMs]));
  for (const { target, lastResponse } of checks.values())
    answers.set(target.node, Math.max(answers.get(target.node) ?? 0, lastResponse?.atMs ?? 0));
  return answers;
});

/** Whether a check of the node has just got no response, and neither systemd nor another check has answered since. */
export const isFallingSilent = (node: NodeName, cluster: ClusterHealth): boolean =>
  (newFailuresByNode(cluster).get(node) ?? []).some(
    ({ last, firstFailure }) =>
      last?.ok === false &&
      isUnreachable(last.failure.kind) &&
      (lastAnswers(cluster).get(node) ?? 0) < (firstFailure?.atMs ?? 0),
  );
