/**
 * Evaluates a load balancer by the state of its backends, as its log gives it. A backend without a server becomes a
 * failing check with a `clientFailure`, like one that reads the balancer's stats page, so that both sources lead to the
 * same findings. This file also drops the dependencies that concern only backends which still work. Pure.
 */
import type { Backend, BalancerReading } from '../../model/backends.ts';
import { isBackendTable } from '../../model/checks/kinds.ts';
import type { CheckState, ClusterFacts, InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { shortList } from '../../model/text/phrases.ts';
import type { DependencyOrder } from '../../model/topology/dependency-order.ts';
import type { ServiceName } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import type { EvaluatedCheck } from './check-verdict.ts';
import type { InstanceInput } from './evaluation-input.ts';

const CHECK_NAME = 'backends';
const MAX_NAMED_BACKENDS = 3;

/** The reading for the unit's present run; undefined if its log has not been read. */
export const readingOfRun = (readings: readonly BalancerReading[] | undefined, unit: UnitFacts | undefined) =>
  readings?.find(
    (reading) => isUp(unit) && reading.unit === unit?.unit && reading.invocation === unit.invocation,
  );

/** The backends of the unit's present run that have an unusable server; undefined if its log has not been read. */
export const backendsOf = (readings: readonly BalancerReading[] | undefined, unit: UnitFacts | undefined) =>
  readingOfRun(readings, unit)?.backends;

/** Whether an operator has put all unusable servers into maintenance. Only such a state has no logged reason. */
export const isDrained = ({ unusable }: Backend): boolean =>
  unusable.length > 0 &&
  unusable.every(({ state, reason }) => state === 'maintenance' && reason === undefined);

/** The readings of a node, reduced to the backends without a server. `startedAtMs` is when plasmatop started. */
export const lostBackendsOn = ({ backends, connections, startedAtMs }: ClusterFacts, node: NodeName) => ({
  // Without ssh, the line that ends the state would be missed.
  readings: ((connections.get(node)?.state === 'up' && backends.get(node)) || []).map((reading) => ({
    ...reading,
    backends: reading.backends.filter(({ lostMs }) => lostMs !== undefined),
  })),
  startedAtMs,
});

/** "web (Layer7 wrong status, code: 503)". The reason is that of the server that went down last. */
const backendText = (backend: Backend): string => {
  const reasonText = isDrained(backend)
    ? 'all in maintenance'
    : backend.unusable.find(({ reason }) => reason)?.reason;
  return reasonText === undefined ? backend.name : `${backend.name} (${reasonText})`;
};

/**
 * Adds the backends without a server to the results of an instance's checks. If a check reads the stats page, that page
 * decides whether a backend is lost, and the log only supplies the reason.
 */
export const withLostBackends = (
  { id, service, nodeContext }: InstanceInput,
  unit: UnitFacts | undefined,
  results: readonly EvaluatedCheck[],
): readonly EvaluatedCheck[] => {
  const { readings, startedAtMs } = nodeContext.lostBackends;
  const lost = (backendsOf(readings, unit) ?? []).toSorted(
    (a, b) => Number(isDrained(a)) - Number(isDrained(b)),
  );
  if (lost.length === 0) return results;
  const statsCheckName = service.checks.find(isBackendTable)?.id;
  const statsCheck = results.find(({ state }) => state.name === statsCheckName);
  if (statsCheck?.status === 'passing') return results;
  const sinceMs = Math.min(...lost.map(({ lostMs = startedAtMs }) => lostMs));
  // As on the stats page, a backend in maintenance that was never seen to serve was drained on purpose.
  const isDrainedOnPurpose = lost.every((one) => isDrained(one) && (one.lostMs ?? 0) < startedAtMs);
  const replacedCheck = statsCheck?.state.clientFailure ? statsCheck : undefined;
  const state: CheckState = {
    id: `${id}#${CHECK_NAME}-log`,
    name: CHECK_NAME,
    verdict: 'degraded',
    clientFailure: isDrainedOnPurpose ? 'drained' : 'no-server',
    ...replacedCheck?.state,
    reason: {
      kind: 'response',
      defects: [],
      detail: `no server for ${shortList(lost.map(backendText), MAX_NAMED_BACKENDS)}`,
    },
    lost: { backends: lost.map(({ name }) => name), sinceMs },
  };
  const check: EvaluatedCheck = {
    status: 'degraded',
    mayBeSymptom: true,
    disconnectedServices: [],
    ...replacedCheck,
    state,
  };
  return [check, ...results.filter((one) => one !== replacedCheck)];
};

type Member = Pick<InstanceState, 'verdict' | 'checks'>;

const lostBackendsOf = ({ checks }: Member): readonly string[] =>
  checks.flatMap(({ lost }) => lost?.backends ?? []);

/**
 * Removes the dependencies that concern only backends which still have servers. A service behind such a backend does
 * not explain why the balancer has lost another one, and the balancer does not fail for the clients of such a backend.
 * `members` are the service's own instances, and `membersOf` gives those of a service that has been evaluated.
 */
export const withoutWorkingBackends = (
  order: DependencyOrder,
  members: readonly Member[],
  membersOf: (name: ServiceName) => readonly Member[],
): DependencyOrder => {
  const { backendNeeds, logsBackends } = order.service;
  if (backendNeeds === undefined) return order;
  // With `logsBackends`, this service is the balancer and needs its servers. Otherwise it is a client of the balancer.
  const unaffected = backendNeeds.flatMap(({ service, backends }) => {
    const failingBalancers = (logsBackends ? members : membersOf(service)).filter(
      ({ verdict }) => verdict !== 'ok',
    );
    // A failure that names no backend, such as a stopped unit, may concern all of them.
    const lostOnlyOtherBackends = (member: Member) =>
      lostBackendsOf(member).length > 0 && !lostBackendsOf(member).some((name) => backends.includes(name));
    // A balancer that works still needs its servers, whose loss it may not have noticed yet.
    return failingBalancers.every(lostOnlyOtherBackends) && (failingBalancers.length > 0 || !logsBackends)
      ? service
      : [];
  });
  const withoutUnaffected = (names: readonly ServiceName[]) =>
    names.filter((name) => !unaffected.includes(name));
  return {
    ...order,
    needs: withoutUnaffected(order.needs),
    guessedNeeds: withoutUnaffected(order.guessedNeeds),
    optionalNeeds: withoutUnaffected(order.optionalNeeds),
  };
};
