/** Tests a worker with `Restart=always` that exits after each batch of jobs, from the observations to the findings. */
import { describe, expect, test } from 'vitest';
import type { LogLine, Observation, UnitFacts } from '../../../src/model/observation.ts';
import { problemsOf } from '../diagnose/problems.ts';
import {
  advanceClock,
  afterPolls,
  evaluateWorld,
  makeUnit,
  NODE_CLOCK_MS,
  refuseConnections,
  START_MS,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
  worldWithTopology,
} from '../diagnose/world.ts';

const NODE = 'node01';
const UNIT = 'chainfire.service';
const RESTART_MS = 100;
const SUCCESS = 'Deactivated successfully.';
const FAILURE = "Failed with result 'exit-code'.";

const withCheck = worldWithNodes(1, ['chainfire']);
const { topology } = withCheck;
const withoutChecks = worldWithTopology(
  {
    ...topology,
    services: topology.services
      .filter(({ unit }) => unit === UNIT)
      .map(({ quorum: _, ...service }) => ({ ...service, checks: [] })),
  },
  { nodes: 1 },
);

/** The states and log lines of a worker whose runs last `runMs`, and of which those in `failedRuns` fail. */
const workerWith = (runMs: number, failedRuns: readonly number[] = [], lastWords?: string) => {
  const startMs = (run: number) => NODE_CLOCK_MS + run * (runMs + RESTART_MS);
  const endMs = (run: number) => startMs(run) + runMs;
  const running = (run: number): UnitFacts =>
    makeUnit(UNIT, {
      type: 'simple',
      restartMs: RESTART_MS,
      restarts: run,
      invocation: `run${run}`,
      inactiveExitMs: startMs(run),
      activeEnterMs: startMs(run),
      stateChangeMs: startMs(run),
      ...(run > 0 && { activeExitMs: endMs(run - 1) }),
    });
  const waiting = (run: number): UnitFacts => ({
    ...running(run),
    active: 'activating',
    sub: 'auto-restart',
    activeExitMs: endMs(run),
    stateChangeMs: endMs(run),
    execMainCode: 1,
    ...(failedRuns.includes(run) ? { result: 'exit-code', exitCode: 1 } : { exitCode: 0 }),
  });
  const line = (monotonicMs: number, text: string): LogLine => ({
    unit: UNIT,
    atMs: START_MS + monotonicMs - NODE_CLOCK_MS,
    priority: 6,
    from: 'systemd',
    monotonicMs,
    text,
  });
  const lastWordsOf = (run: number): readonly LogLine[] =>
    lastWords === undefined ? [] : [{ ...line(endMs(run) - 50, lastWords), from: 'unit' }];
  const log = (...runs: readonly number[]): Observation => ({
    kind: 'log',
    node: NODE,
    dropped: 0,
    lines: runs.flatMap((run) => [
      line(startMs(run), `Started ${UNIT}.`),
      ...lastWordsOf(run),
      line(endMs(run), `${UNIT}: ${failedRuns.includes(run) ? FAILURE : SUCCESS}`),
    ]),
  });
  return { running, waiting, log };
};

const withState = (world: World, unit: UnitFacts): World => {
  const monotonicMs = (unit.stateChangeMs ?? 0) + 10;
  const later = advanceClock(world, Math.max(0, START_MS + monotonicMs - NODE_CLOCK_MS - world.nowMs));
  const next = withSnapshot(later, NODE, [unit], monotonicMs);
  return { ...next, previous: evaluateWorld(next) };
};

const RUNS = [0, 1, 2, 3, 4, 5, 6, 7];
type Worker = ReturnType<typeof workerWith>;

const OBSERVERS = {
  'sees every state': (worker: Worker, world: World) =>
    RUNS.flatMap((run) => [worker.waiting(run), worker.running(run + 1)]).reduce(
      withState,
      withState(world, worker.running(0)),
    ),
  'polls and reads the journal': (worker: Worker, world: World) =>
    RUNS.reduce(
      (before, run) => withObservations(withState(before, worker.running(run + 1)), [worker.log(run)]),
      withState(world, worker.running(0)),
    ),
  'opens later': (worker: Worker, world: World) =>
    withObservations(withState(world, worker.running(RUNS.length)), [worker.log(...RUNS)]),
};

const crashCountIn = (world: World) => world.facts.units.get(NODE)?.units[0]?.crashes?.count ?? 0;
const verdictIn = (world: World) => evaluateWorld(world).instances.get(`chainfire@${NODE}`)?.verdict;

describe.each(Object.entries(OBSERVERS))('a console that %s', (_, observe) => {
  test('calls a worker that exits with success healthy, also between its runs', () => {
    const worker = workerWith(4900);
    const world = observe(worker, withoutChecks);
    const waiting = worker.waiting(RUNS.length);
    const states = [
      worker.running(RUNS.length),
      { ...waiting, active: 'deactivating', sub: 'stop-post' },
      waiting,
      { ...worker.running(RUNS.length + 1), active: 'activating', sub: 'start' },
      worker.running(RUNS.length + 1),
    ];
    states.reduce((before, unit) => {
      const next = withState(before, unit);
      expect([crashCountIn(next), verdictIn(next), problemsOf(evaluateWorld(next))]).toEqual([0, 'ok', []]);
      return next;
    }, world);
  });

  test.each([
    ['exits with success at once', workerWith(200)],
    ['fails each time', workerWith(4900, RUNS)],
  ])('calls a program that %s down', (_name, worker) => {
    const world = observe(worker, withoutChecks);
    expect([crashCountIn(world), verdictIn(world)]).toEqual([RUNS.length, 'down']);
  });

  test('counts only the failures among clean exits', () => {
    expect(crashCountIn(observe(workerWith(4900, [4, 6]), withoutChecks))).toBe(2);
  });

  test('calls a worker whose checks keep failing down', () => {
    const world = observe(workerWith(4900), withCheck);
    expect(verdictIn(afterPolls(world, 3, refuseConnections(`chainfire@${NODE}`)))).toBe('down');
  });

  test('calls a worker that has been stopped down', () => {
    const worker = workerWith(4900);
    const stopped = { ...worker.waiting(RUNS.length), active: 'inactive', sub: 'dead' };
    expect(verdictIn(withState(observe(worker, withoutChecks), stopped))).toBe('down');
  });
});

test('counts the ends by SIGTERM as crashes, although systemd and its journal call them a success', () => {
  const worker = workerWith(20_000);
  const world = RUNS.reduce(
    (before, run) => {
      const killed = withState(before, { ...worker.waiting(run), execMainCode: 2, exitCode: 15 });
      return withObservations(withState(killed, worker.running(run + 1)), [worker.log(run)]);
    },
    withState(withoutChecks, worker.running(0)),
  );
  expect(crashCountIn(world)).toBe(RUNS.length);
  expect(verdictIn(world)).not.toBe('ok');
});

test('a console that opens later counts the ends of a server as crashes, because SIGTERM looks the same', () => {
  const world = afterPolls(OBSERVERS['opens later'](workerWith(4900), withCheck), 3);
  expect([crashCountIn(world), verdictIn(world)]).toEqual([RUNS.length, 'down']);
});

test('a server that is seen to exit with 0 does not crash', () => {
  expect(crashCountIn(OBSERVERS['sees every state'](workerWith(4900), withCheck))).toBe(0);
});

test.each([
  ['Received SIGTERM scheduling shutdown...', RUNS.length],
  ['[INFO] Handling signal: term', RUNS.length],
  ['job 20 done: sent a Signal message', 0],
])('if the last line of each run is "%s", there are %i crashes', (lastWords, count) => {
  for (const observer of ['polls and reads the journal', 'opens later'] as const)
    expect(crashCountIn(OBSERVERS[observer](workerWith(4900, [], lastWords), withoutChecks))).toBe(count);
});
