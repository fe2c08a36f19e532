/**
 * Discovers a cluster that has no topology file. It first reads the units of each node. Several rounds then probe the
 * ports for health checks, and sample the connections for dependencies. In watch mode (`watchMs`), it keeps looking for
 * changes afterwards. A node's findings are the units and sockets that were read from it. The draft lists the services
 * and boot steps that are derived from them.
 */

import { isDeepStrictEqual } from 'node:util';
import { pause } from '../lib/pause.ts';
import type { UnitName } from '../model/topology.ts';
import { isLoaded } from '../model/unit-state.ts';
import { waitAtMost, waitWhileAnswersCome } from '../observe/ssh/wait.ts';
import type { DiscoveryResult } from './discovery-result.ts';
import type { DiscoverOptions, DiscoveryState } from './discovery-state.ts';
import {
  createDiscoveryState,
  currentDiscoveryResult,
  currentFindings,
  discoveryResultFrom,
  nodesMissingFrom,
} from './discovery-state.ts';
import type { DraftService } from './draft.ts';
import { discoveredEntryPoints } from './entry-points.ts';
import { connectionRouteKeys, withoutExternalConnections } from './merge-results.ts';
import type { NodeFindings } from './node-findings.ts';
import { forgetFailedGroupQueries, probeServices, retryProvisionalChecks } from './probe-services.ts';
import { ROUNDS_PER_REFRESH, readMissingNodes, retryMissingNodes, sampleConnections } from './read-nodes.ts';
import { isBooting, isSettled } from './settling.ts';
import { pollNodeForChanges, restartDiscovery, waitForNodeChanges } from './watch-changes.ts';

const BETWEEN_ROUNDS_MS = 500;
/** How long the first result waits for the next node once one has answered, and for all of them. */
const OTHER_NODES_MS = { next: 2000, all: 8000 };

/** Selects the parts of a result that change the topology. The number of connections does not. */
const topologyParts = ({
  draft: { services, steps = [], minor = [] },
  checks,
  silent,
  nodes,
}: DiscoveryResult) => [
  nodes.some(isBooting),
  steps.map(({ name, nodes, service }) => [name, nodes, service]),
  minor.map(({ name, nodes }) => [name, nodes]),
  silent,
  [...checks],
  services.map(({ name, unit, ports, needs, sameNodeNeeds, mayCall, hasUnconnectedMembers }) => [
    name,
    unit.active,
    unit.after,
    [...ports],
    [...needs.keys()].toSorted(),
    sameNodeNeeds?.toSorted(),
    mayCall,
    hasUnconnectedMembers,
  ]),
];

const haveSameTopology = (a: DiscoveryResult, b: DiscoveryResult): boolean =>
  isDeepStrictEqual(
    [topologyParts(a), discoveredEntryPoints(a)],
    [topologyParts(b), discoveredEntryPoints(b)],
  );

/** Resolves with the first node that answers, or with undefined if none does. */
const firstFindings = (
  reads: readonly Promise<NodeFindings | undefined>[],
): Promise<NodeFindings | undefined> =>
  // A node without an answer is turned into a rejection, which `Promise.any` skips.
  Promise.any(reads.map(async (read) => (await read) ?? Promise.reject(new Error('no answer')))).catch(
    () => undefined,
  );

/**
 * Yields the result so far whenever it changes the topology. The first result comes as soon as one node has answered,
 * and has no services. Nodes that do not answer are retried. Yields nothing if no node answers at first.
 */
export async function* discover(options: DiscoverOptions): AsyncGenerator<DiscoveryResult> {
  const state = createDiscoveryState(options);
  const reads = readMissingNodes(state);
  if ((await firstFindings(reads)) === undefined) return;
  const nodes = currentFindings(state);
  // The draft is built from no nodes, so this result has only the raw findings.
  yield { ...discoveryResultFrom(state, []), nodes, silent: nodesMissingFrom(state, nodes) };
  // The operator may have typed a password meanwhile.
  retryMissingNodes(state);
  // A dead node must not hold up the others.
  const answers = waitWhileAnswersCome(
    [...reads, Promise.resolve(state.pendingReads)],
    OTHER_NODES_MS.next,
    options.signal,
  );
  await waitAtMost(answers, OTHER_NODES_MS.all, options.signal);
  const firstResult = currentDiscoveryResult(state);
  // The units give most of the topology; probing the ports takes a few seconds more.
  yield firstResult;
  yield* runRounds(state, firstResult);
}

/**
 * Returns the services to probe. `lastResult` is still current in the first round, unless a node has responded late.
 */
const servicesToProbe = (
  state: DiscoveryState,
  lastResult: DiscoveryResult,
  round: number,
): readonly DraftService[] => {
  const isCurrent = round === 1 && lastResult.nodes.length === state.findingsByNode.size;
  return (isCurrent ? lastResult : currentDiscoveryResult(state)).draft.services;
};

/** Collects more connections for the next round. In watch mode, it also looks for changes every few rounds. */
const prepareNextRound = async (
  state: DiscoveryState,
  { draft }: DiscoveryResult,
  round: number,
): Promise<void> => {
  const { signal, watchMs } = state.options;
  if (round > 1) await pause(BETWEEN_ROUNDS_MS, signal);
  retryMissingNodes(state);
  await Promise.all(currentFindings(state).map((findings) => sampleConnections(state, findings, round)));
  if (watchMs === undefined || round % ROUNDS_PER_REFRESH !== 0) return;
  await Promise.all([
    ...currentFindings(state).map((findings) => pollNodeForChanges(state, findings)),
    ...draft.services.map((service) => retryProvisionalChecks(state, service)),
  ]);
};

/** Pins the names of the services, and limits the stored connections, because watching may go on for months. */
const prepareToWatch = (state: DiscoveryState, { nodes, draft }: DiscoveryResult): void => {
  const { findingsByNode } = state;
  if (!nodes.some(isBooting)) state.serviceNames = new Map(draft.services.map(({ id, name }) => [id, name]));
  for (const findings of withoutExternalConnections([...findingsByNode.values()]))
    findingsByNode.set(findings.node, findings);
  state.countedRoutes = connectionRouteKeys(findingsByNode.values());
};

/**
 * Runs the rounds of probing, and yields each result that changes the topology. In watch mode, it waits for a change
 * on the nodes after the last round, and then continues.
 */
async function* runRounds(
  state: DiscoveryState,
  firstResult: DiscoveryResult,
): AsyncGenerator<DiscoveryResult> {
  const { signal, rounds, watchMs } = state.options;
  let lastResult = firstResult;
  let lastRound = rounds;
  /** False if the search began during a boot or an outage, until it has been repeated on the recovered cluster. */
  let hasSettled: boolean | undefined;
  for (let round = 1; !signal.aborted; round += 1) {
    // A member that missed one request may belong to another group, so it is queried again.
    if (round % ROUNDS_PER_REFRESH === 0) forgetFailedGroupQueries(state, state.findingsByNode.keys());
    const draftedNodes = new Set(state.findingsByNode.keys());
    const result = await probeServices(state, servicesToProbe(state, lastResult, round));
    if (!haveSameTopology(lastResult, result)) {
      lastResult = result;
      yield result;
      // A new service may have dependencies or dependants, so more rounds are needed.
      if (state.hasChanges) lastRound = round + rounds;
    }
    state.hasChanges = false;
    hasSettled ??= isSettled(result);
    if (round < lastRound) {
      await prepareNextRound(state, result, round);
      continue;
    }
    if (watchMs === undefined) return;
    if (!hasSettled && isSettled(result)) {
      hasSettled = true;
      await restartDiscovery(state);
      lastRound = round + rounds;
      continue;
    }
    prepareToWatch(state, result);
    await waitForNodeChanges(state, watchMs, draftedNodes, lastResult.draft.services);
  }
}

/**
 * Returns true if most nodes have several of the `expectedUnits`. One node is not enough, and a single unit may be
 * another program of the same name. With `isComplete`, the remaining nodes have had time to answer and may be dead, so
 * it is also enough that every node that answered has most of the units.
 */
export const hasUnits = (
  { nodes, silent }: DiscoveryResult,
  expectedUnits: ReadonlySet<UnitName>,
  isComplete: boolean,
): boolean => {
  const counts = nodes.map(
    ({ units }) => units.filter((unit) => isLoaded(unit) && expectedUnits.has(unit.unit)).length,
  );
  if (2 * counts.filter((count) => count > 1).length > nodes.length + silent.length) return true;
  return isComplete && counts.length > 0 && counts.every((count) => 2 * count > expectedUnits.size);
};
