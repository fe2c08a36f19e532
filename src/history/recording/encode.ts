/**
 * Encodes a console's observations as lines of JSON. Most results in a healthy cluster repeat the previous one, and are
 * stored as just two numbers. Pure.
 */

import { isDeepStrictEqual } from 'node:util';
import { DEFAULT_SLOW_MS } from '../../diagnose/health/check-verdict.ts';
import { SLOWER_CHECK } from '../../diagnose/signals/delays.ts';
import { readAnswer } from '../../facts/answer.ts';
import { isRestartMessage } from '../../facts/crash-series.ts';
import { mayExplain } from '../../logs/error-line.ts';
import { filterRecords } from '../../logs/records.ts';
import type { Action } from '../../model/action.ts';
import { actionsOf, singlePlanOf } from '../../model/actions/rollouts.ts';
import { serversOf } from '../../model/checks/kinds.ts';
import type {
  CheckFacts,
  Cluster,
  ClusterFacts,
  ClusterHealth,
  InstanceState,
  NodeState,
  PushedEvents,
  ServiceState,
} from '../../model/cluster.ts';
import type { CheckTarget } from '../../model/inventory.ts';
import { assessmentOf } from '../../model/lookup.ts';
import type { LogLine, NodeUnits, Observation, ProbeResult } from '../../model/observation.ts';
import { pick } from '../../model/pick.ts';
import type { Rollout } from '../../model/rollout.ts';
import { share } from '../../model/share.ts';
import { deltaOf } from './delta.ts';
import { FORMAT, VERSION } from './format.ts';
import type { Recorded } from './moment.ts';
import { expectedMonotonicMs, knownSubjects, RESULTS, subjectOf, writtenRollout } from './moment.ts';
import type { Memory, WrittenCheck } from './schema/facts.ts';
import { writtenZone } from './zone.ts';

const INSTANCE_FIELDS = [
  'id',
  'service',
  'node',
  'verdict',
  'sinceMs',
  'downSinceMs',
  'raft',
  'raftSinceMs',
  'clusterSize',
  'replica',
  'provenMs',
  'wasNeverEnabled',
] as const;
type InstanceMemory = Pick<InstanceState, (typeof INSTANCE_FIELDS)[number]>;

/** Returns `before` if nothing has changed, which `deltaOf` then skips. */
const ofInstance = (state: InstanceState, before: InstanceMemory | undefined): InstanceMemory =>
  before && INSTANCE_FIELDS.every((name) => before[name] === state[name])
    ? before
    : pick(state, ...INSTANCE_FIELDS);

const ofService = (state: ServiceState) => ({
  ...pick(state, 'name', 'verdict', 'sinceMs', 'quorum', 'lastLeader'),
  ...pick(state, 'primaries', 'lastRuns', 'placed', 'lacks', 'blockedBy', 'recovers'),
});

const ofNode = (state: NodeState) => ({
  ...pick(state, 'name', 'verdict', 'sinceMs', 'reachable', 'power', 'wokeMs', 'refusingSinceMs'),
  steps: state.steps.map((step) => pick(step, 'name', 'unit', 'state', 'sinceMs')),
});

/** Picks the fields of a judgement that the next judgement reads. */
const memoryOf = (
  { instances, services, nodes }: ClusterHealth,
  series: Cluster['series'],
  before: readonly InstanceMemory[] = [],
) =>
  ({
    instances: [...instances.values()].map((state, at) => ofInstance(state, before[at])),
    services: [...services.values()].map(ofService),
    nodes: [...nodes.values()].map(ofNode),
    series,
  }) satisfies Record<keyof Memory, unknown>;

const EVENTS_KEPT = 100;
const ACTIONS_KEPT = 20;
const ROLLOUTS_KEPT = 5;
/** Only this many results are kept for a check that has always passed in time. Other checks keep their history. */
const PASSES_KEPT = 4;

const json = (value: unknown): string =>
  JSON.stringify(value, (_, inner: unknown) => (inner instanceof Map ? [...inner] : inner));

const checkOf = ({ target, history, ...facts }: CheckFacts) => {
  const results: ProbeResult[] = [];
  const indexes: Partial<Record<(typeof RESULTS)[number], number>> = {};
  for (const name of RESULTS) {
    const result = facts[name];
    if (result === undefined) continue;
    const index = results.indexOf(result);
    indexes[name] = index === -1 ? results.push(result) - 1 : index;
  }
  const { failuresInRow, passesInRow } = facts;
  const limitMs = Math.min(SLOWER_CHECK.leastMs, target.spec.slowMs ?? DEFAULT_SLOW_MS);
  const isGood = history.every(({ ok, totalMs }) => ok && totalMs <= limitMs);
  return {
    results,
    ...indexes,
    failuresInRow,
    passesInRow,
    history: isGood ? history.slice(-PASSES_KEPT) : history,
  } satisfies Omit<WrittenCheck, 'results' | 'history'> & Record<string, unknown>;
};

/** Drops ordinary log lines: they are numerous, do not explain failures, and may contain private data. */
const relevant = (lines: readonly LogLine[]): readonly LogLine[] =>
  filterRecords(lines, (record) => record.isTrace || mayExplain(record) || isRestartMessage(record));

const pushedOf = (events: PushedEvents) => ({
  ...events,
  logs: new Map(
    [...events.logs].flatMap(([unit, lines]) => {
      const kept = relevant(lines);
      return kept.length === 0 ? [] : [[unit, kept]];
    }),
  ),
});

const factsOf = (facts: ClusterFacts) => ({
  ...facts,
  checks: [...facts.checks.values()].map(checkOf),
  pushed: new Map([...facts.pushed].map(([node, events]) => [node, pushedOf(events)])),
});

/**
 * A latency below the check's slow limit is recorded again only if it has doubled or halved, and changed by at least
 * `LATENCY_MS`. The time in which this process could not run is ignored, because it always varies on a busy host.
 */
const LATENCY_FACTOR = 2;
const LATENCY_MS = 20;

const isLikeLatency = (before: ProbeResult, result: ProbeResult, { spec }: CheckTarget): boolean => {
  const [old, now] = [before.phases.totalMs, result.phases.totalMs];
  const limitMs = spec.slowMs ?? DEFAULT_SLOW_MS;
  if (old > limitMs || now > limitMs) return false;
  return Math.abs(old - now) < LATENCY_MS || Math.max(old, now) < LATENCY_FACTOR * Math.min(old, now);
};

/** The results are equal, apart from their time, their latency and their answer. */
const isAlike = (before: ProbeResult, result: ProbeResult): boolean =>
  (before.ok &&
    result.ok &&
    before.certificate === result.certificate &&
    before.fromNode === result.fromNode &&
    before.insecure === result.insecure) ||
  deltaOf(before, { ...result, atMs: before.atMs, phases: before.phases, answer: before.answer }) ===
    undefined;

/** True if the result repeats the previous one. The answer's text may differ if it parses to the same values. */
const isRepeat = (before: ProbeResult, result: ProbeResult, target: CheckTarget): boolean => {
  if (!isAlike(before, result) || !isLikeLatency(before, result, target)) return false;
  if (share(before.answer, result.answer) === before.answer) return true;
  if (!result.ok || !before.ok || !isDeepStrictEqual(serversOf(before.answer), serversOf(result.answer)))
    return false;
  const reading = readAnswer(target.spec, before);
  return share(reading, readAnswer(target.spec, result)) === reading;
};

/** Returns the drift of the node's clock in µs if the snapshot repeats the previous one, and otherwise undefined. */
const repeatedUnits = (before: NodeUnits, snapshot: NodeUnits): number | undefined => {
  const { atMs, monotonicMs } = snapshot;
  if (before.monotonicMs === undefined || monotonicMs === undefined) return undefined;
  const known = { atMs: before.atMs, monotonicMs: before.monotonicMs };
  const aheadUs = Math.round((monotonicMs - expectedMonotonicMs(known, atMs, 0)) * 1000);
  if (expectedMonotonicMs(known, atMs, aheadUs) !== monotonicMs) return undefined;
  // Equal units are found faster as a whole than field by field.
  const units = share(before.units, snapshot.units);
  return deltaOf(before, { ...snapshot, ...known, units }) === undefined ? aheadUs : undefined;
};

const withoutOutput = ({ wordsToKeep, ...action }: Action): Action => ({
  ...action,
  words: wordsToKeep ?? action.words,
});

/** True if the action has changed in more than the seconds in its text. */
const isNews = (action: Action, written: Action | undefined): boolean =>
  written === undefined ||
  (action !== written &&
    (action.stage === undefined ||
      action.stage !== written.stage ||
      action.phase !== written.phase ||
      action.outcome !== written.outcome));

/** True if a rollout of several steps has changed in more than its actions, which are written separately. */
const hasProgressed = (rollout: Rollout, written: Rollout | undefined): boolean =>
  rollout !== written &&
  !singlePlanOf(rollout.plan) &&
  !isDeepStrictEqual(writtenRollout(rollout, true), written && writtenRollout(written, true));

/** True if the clock was set back: the order of all observations then matters. */
const wasSetBack = ({ checks, units }: ClusterFacts, observations: readonly Observation[]): boolean =>
  observations.some((one) => {
    if (one.kind === 'probe') return one.result.atMs < (checks.get(one.check)?.last?.atMs ?? 0);
    return one.kind === 'units' && one.snapshot.atMs < (units.get(one.node)?.atMs ?? 0);
  });

export type Encoder = ReturnType<typeof beginFile>['encoder'];

/** Starts a file with the complete state, so that it can be read alone. Returns the first two lines and an encoder. */
export const beginFile = (state: Recorded) => {
  const { topology, inventory, options, facts, cluster, events, nowMs, timeZone } = state;
  const actions = actionsOf(state.rollouts);
  const rollouts = state.rollouts.filter(({ plan }) => !singlePlanOf(plan)).slice(0, ROLLOUTS_KEPT);
  /** For each check: its index, the result that was last written in full, and the number of that moment. */
  const checks = new Map(
    [...facts.checks.values()].map(({ target, last }, index) => [
      target.id,
      { index, target, last, writtenIn: 0 },
    ]),
  );
  let moment = 0;
  const nodes = new Map(inventory.nodes.map(({ name }, index) => [name, index]));
  const known = knownSubjects({
    checks: [...facts.checks].map(([id, { last }]) => ({ id, last })),
    units: facts.units,
  });
  const written = new Map(actions.map((action) => [action.id, action]));
  const writtenRollouts = new Map(rollouts.map((one) => [one.id, one]));
  let memory = memoryOf(assessmentOf(cluster), cluster.series);
  let { lag } = options;

  const pack = (observations: readonly Observation[], atMs: number, isInOrder: boolean) => {
    const results: number[] = [];
    const snapshots: number[] = [];
    const others: unknown[] = [];
    /** The subjects that this moment has already written in full. Their order must be kept. */
    const touched = new Set<string>();
    moment += 1;
    for (const observation of observations) {
      const check = observation.kind === 'probe' ? checks.get(observation.check) : undefined;
      if (observation.kind === 'probe' && check?.last !== undefined && !isInOrder) {
        if (check.writtenIn !== moment && isRepeat(check.last, observation.result, check.target)) {
          results.push(check.index, atMs - observation.result.atMs);
          continue;
        }
      }
      const subject = subjectOf(observation);
      if (subject === undefined) {
        // A pushed unit may be older or newer than a snapshot in the same moment.
        if (observation.kind === 'unit') touched.add(`units ${observation.node}`);
        const kept =
          observation.kind === 'log' ? { ...observation, lines: relevant(observation.lines) } : observation;
        if (kept.kind !== 'log' || kept.lines.length > 0) others.push(kept);
        continue;
      }
      const before = known.get(subject);
      if (observation.kind === 'units' && !isInOrder && !touched.has(subject) && before !== undefined) {
        const index = nodes.get(observation.node);
        const { snapshot: old } = before as typeof observation;
        const aheadUs = repeatedUnits(old, observation.snapshot);
        if (index !== undefined && aheadUs !== undefined) {
          snapshots.push(index, atMs - observation.snapshot.atMs, aheadUs);
          continue;
        }
      }
      touched.add(subject);
      others.push([subject, deltaOf(before, observation) ?? {}]);
      known.set(subject, observation);
      if (check !== undefined && observation.kind === 'probe') {
        Object.assign(check, { last: observation.result, writtenIn: moment });
      }
    }
    return { results, snapshots, others };
  };

  const header = { format: FORMAT, version: VERSION, topology, inventory, options };
  const start = {
    atMs: nowMs,
    facts: factsOf(facts),
    memory,
    events: events.slice(0, EVENTS_KEPT),
    actions: actions
      .filter(({ part }, index) => index < ACTIONS_KEPT || writtenRollouts.has(part?.rollout ?? ''))
      .map(withoutOutput),
    rollouts: rollouts.map((one) => writtenRollout(one, false)),
  };
  return {
    lines: `${json({ ...header, ...writtenZone(timeZone, nowMs) })}\n${json(start)}\n`,
    encoder: {
      /** Returns the line for one moment. `before` is the state to which these observations were added. */
      moment: (observations: readonly Observation[], before: Recorded, after: Recorded): string => {
        const lastSeq = before.events[0]?.seq ?? 0;
        const fresh = after.events === before.events ? [] : after.events.filter(({ seq }) => seq > lastSeq);
        const news = actionsOf(after.rollouts).filter((action) => isNews(action, written.get(action.id)));
        for (const action of news) written.set(action.id, action);
        const rollouts = after.rollouts.filter((one) => hasProgressed(one, writtenRollouts.get(one.id)));
        const progress = rollouts.map((one) => writtenRollout(one, writtenRollouts.has(one.id)));
        for (const one of rollouts) writtenRollouts.set(one.id, one);
        const hasLag = after.options.lag !== lag;
        lag = after.options.lag;
        const previousMemory = memory;
        memory = memoryOf(assessmentOf(after.cluster), after.cluster.series, memory.instances);
        const memoryDelta = deltaOf(previousMemory, memory);
        const isInOrder = wasSetBack(before.facts, observations);
        const { results, snapshots, others } = pack(observations, after.nowMs, isInOrder);
        const line = json({
          // The reader finds the time without parsing the line, so it comes first.
          t: after.nowMs,
          ...(results.length > 0 && { r: results }),
          ...(snapshots.length > 0 && { u: snapshots }),
          ...(others.length > 0 && { o: others }),
          ...(memoryDelta && { m: memoryDelta }),
          ...(hasLag && { l: lag ?? null }),
          ...(fresh.length > 0 && { e: fresh }),
          ...(news.length > 0 && { j: news.map(withoutOutput) }),
          ...(progress.length > 0 && { p: progress.toReversed() }),
        });
        return `${line}\n`;
      },
    },
  };
};
