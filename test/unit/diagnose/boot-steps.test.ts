/** A cluster whose services wait for boot steps and for each other during their first boot. */
import { describe, expect, it } from 'vitest';
import { planAction } from '../../../src/act/plan/plan.ts';
import { planRequest } from '../../../src/act/rollout/fix.ts';
import { METRICS } from '../../../src/commands/metrics/table.ts';
import { loadTopology } from '../../../src/config/topology/load.ts';
import { bootProgress } from '../../../src/diagnose/first-boot/progress.ts';
import { hasNoUserImpact } from '../../../src/diagnose/impact/evidence.ts';
import type { UnitFacts } from '../../../src/model/observation.ts';
import { treeRows } from '../../../src/state/tree/rows.ts';
import {
  type Answers,
  activeFor,
  fail,
  instanceIn,
  judged,
  looked,
  round,
  seen,
  sick,
  unit,
  type World,
  worldOf,
} from './world.ts';

const loaded = loadTopology({
  text: `
name: shop
services:
  - name: api
    unit: api.service
    requires: [migrate.service]
    after: [migrate.service]
    checks: [{ id: health, kind: http, port: 8000 }]
  - { name: balancer, unit: balancer.service, start: 2s, checks: [{ id: web, kind: http, port: 80 }] }
  - { name: db, unit: db.service, checks: [{ id: port, kind: tcp, port: 5432 }] }
firstBoot:
  ready: { unit: multi-user.target, title: Ready }
  steps:
    - { name: migrate, title: Migration, unit: migrate.service, service: api, nodes: [node01], requires: [db.service], after: [db.service] }
    - { name: db-join, title: Join, unit: db-join.service, service: db, requires: [db.service], after: [db.service] }
`,
});
if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
const { topology } = loaded;

const NOW_MS = 1_000_000;
const UP = activeFor(120_000);
const DONE = { type: 'oneshot', sub: 'exited', ...UP };
const IDLE = { active: 'inactive', sub: 'dead', job: 0 };
const QUEUED = { ...IDLE, job: 7 };
const FAILED = {
  type: 'oneshot',
  active: 'failed',
  sub: 'failed',
  result: 'exit-code',
  exitCode: 1,
  exitHow: 1,
};
const runningFor = (ms: number) =>
  ({ type: 'oneshot', active: 'activating', sub: 'start', job: 6, inactiveExitMs: NOW_MS - ms }) as const;

type States = Readonly<Record<string, Partial<UnitFacts>>>;

/** Polls a single node a few times, while its units are in these states and all others are up. */
const watched = (
  states: States,
  answers?: Answers,
  before: World = worldOf(1, undefined, topology),
): World => {
  const usual: States = { api: UP, balancer: UP, db: UP, migrate: DONE, 'db-join': DONE };
  const units = Object.entries({ ...usual, ...states }).map(([name, facts]) => unit(name, facts));
  const connected = seen(before, [
    { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: before.nowMs } },
  ]);
  return [1, 2, 3].reduce((world) => round(looked(world, 'node01', units), answers), connected);
};

const withoutApi: Answers = ({ service }, atMs) => {
  if (service === 'api') return fail(atMs, 'refused');
  return service === 'balancer' ? sick(atMs, {}) : undefined;
};
const withoutBackend: Answers = ({ service }, atMs) => (service === 'balancer' ? sick(atMs, {}) : undefined);
const causesIn = (world: World) => judged(world).causes.map(({ kind, where }) => `${kind}: ${where}`);

describe('a load balancer without backends', () => {
  const BOOTING = { migrate: runningFor(20_000), api: QUEUED };

  it('waits while other units start for the first time', () => {
    const world = watched(BOOTING, withoutApi);
    expect(instanceIn(world, 'balancer@node01')).toMatchObject({ verdict: 'starting', label: 'waiting' });
    expect(judged(world).headline.verdict).toBe('starting');
  });

  it('is down if nothing is starting', () => {
    expect(judged(watched({}, withoutBackend)).headline.verdict).toBe('down');
  });

  it('is down if it has worked before, even while something else starts', () => {
    const world = watched(BOOTING, withoutApi, watched({}));
    expect(judged(world).services.get('balancer')?.verdict).toBe('down');
  });

  it('is down if it has been running for longer than a boot takes', () => {
    const world = watched({ ...BOOTING, balancer: activeFor(950_000) }, withoutApi);
    expect(judged(world).services.get('balancer')?.verdict).toBe('down');
  });

  it('is down if it was restarted, because that is no boot', () => {
    const world = watched({ ...BOOTING, balancer: { ...UP, activeExitMs: NOW_MS - 121_000 } }, withoutApi);
    expect(judged(world).services.get('balancer')?.verdict).toBe('down');
  });

  it('gets half a minute to notice the last unit that came up', () => {
    const verdictAfter = (upMs: number) => {
      const booting = [1, 2, 3, 4, 5, 6].reduce(
        (world) => watched(BOOTING, withoutApi, world),
        watched(BOOTING, withoutApi),
      );
      return judged(watched({ api: activeFor(upMs) }, withoutBackend, booting)).services.get('balancer')
        ?.verdict;
    };
    expect([verdictAfter(10_000), verdictAfter(31_000)]).toEqual(['starting', 'down']);
  });
});

describe('a step that fails before its service starts', () => {
  const world = watched({ migrate: FAILED, api: IDLE }, withoutApi);

  it('is the only cause', () => {
    expect(causesIn(world)).toEqual(['step: migrate on node01']);
    expect(instanceIn(world, 'api@node01')).toMatchObject({ verdict: 'down', unmet: 'migrate.service' });
  });

  it('is rerun by the fix, which then starts the service by name', () => {
    const { steps } = planRequest({ verb: 'fix', cluster: judged(world), sudo: false });
    expect(steps.map(({ plan }) => plan.commands.at(-1)?.join(' '))).toEqual([
      'systemctl restart --no-block -- migrate.service',
      'systemctl start --no-block -- multi-user.target api.service',
    ]);
  });

  it('does not explain a service that has worked and was stopped later', () => {
    const stopped = { ...IDLE, ...UP, activeExitMs: NOW_MS - 9000, inactiveEnterMs: NOW_MS - 9000 };
    const later = watched({ migrate: FAILED, api: stopped }, withoutApi);
    expect(instanceIn(later, 'api@node01').unmet).toBeUndefined();
  });

  it('leaves its service behind after a rerun, even if it does not remain active', () => {
    const ran = { ...IDLE, type: 'oneshot', exitCode: 0, exitHow: 1, inactiveEnterMs: NOW_MS - 5000 };
    expect(instanceIn(watched({ migrate: ran, api: IDLE }, withoutApi), 'api@node01').left).toBeDefined();
  });
});

it('blames the service that a step requires, and not the step or what waits for it', () => {
  const down: Answers = (target, atMs) =>
    target.service === 'db' ? fail(atMs, 'refused') : withoutApi(target, atMs);
  const world = watched(
    { db: { ...FAILED, type: 'notify' }, migrate: IDLE, 'db-join': IDLE, api: IDLE },
    down,
  );
  expect(causesIn(world)).toEqual(['failed: db on node01']);
});

it('does not blame a failed step for ports that closed later', () => {
  const states = {
    db: { ...UP, type: 'notify' },
    'db-join': { ...FAILED, inactiveEnterMs: NOW_MS - 100_000 },
  };
  const closed: Answers = ({ service }, atMs) => (service === 'db' ? fail(atMs, 'refused') : undefined);
  expect(causesIn(watched(states, closed, watched(states)))).toEqual(['unhealthy: db on node01']);
});

it('reports a step that has never run although its service is up', () => {
  expect(causesIn(watched({ 'db-join': { ...IDLE, unitFile: 'enabled' } }))).toEqual([
    'left-behind: db-join on node01',
  ]);
});

describe('a step that keeps running', () => {
  const rerunOf = (world: World) =>
    planAction({
      cluster: judged(world),
      sudo: false,
      verb: 'rerun',
      target: { kind: 'step', step: 'migrate', node: 'node01' },
    });

  it('is no cause and cannot be rerun within its first minute', () => {
    const world = watched({ migrate: runningFor(50_000), api: QUEUED }, withoutApi);
    expect(causesIn(world)).toEqual([]);
    expect(rerunOf(world).refusals).toEqual(['migrate on node01 is running']);
  });

  it('is a cause after that, and its rerun needs the name', () => {
    const world = watched({ migrate: runningFor(70_000), api: QUEUED }, withoutApi);
    expect(causesIn(world)).toEqual(['late-step: migrate on node01']);
    expect(judged(world).headline.verdict).toBe('late');
    expect(rerunOf(world)).toMatchObject({ refusals: [], confirmationText: 'migrate' });
    expect(planRequest({ verb: 'fix', cluster: judged(world), sudo: false }).steps).toEqual([]);
  });

  it('is not exported as a failed step', () => {
    const failedSteps = (migrate: Partial<UnitFacts>) => {
      const world = watched({ migrate, api: QUEUED }, withoutApi);
      const scrape = { ...world, cluster: judged(world), buildLabels: {} };
      return METRICS.plasmatop_node_failed_steps.collect?.(scrape).map(([, value]) => value);
    };
    expect([failedSteps(runningFor(70_000)), failedSteps(FAILED)]).toEqual([[0], [1]]);
  });

  it('leaves the end of the boot unknown once it is late', () => {
    const etaAfter = (ms: number) =>
      bootProgress(judged(watched({ migrate: runningFor(ms), api: QUEUED }, withoutApi))).etaMs;
    expect([etaAfter(50_000), etaAfter(70_000)]).toEqual([expect.any(Number), undefined]);
  });

  it('is no cause while another step has failed, for which it may be waiting', () => {
    const world = watched({ migrate: runningFor(70_000), api: QUEUED, 'db-join': FAILED }, withoutApi);
    expect(causesIn(world)).toEqual(['step: db-join on node01']);
  });

  it('no longer hides the failing checks of its service once it is late', () => {
    const silent: Answers = ({ service }, atMs) => (service === 'db' ? fail(atMs, 'timeout') : undefined);
    const world = watched({ 'db-join': runningFor(70_000) }, silent, watched({}));
    expect(instanceIn(world, 'db@node01').verdict).toBe('down');
  });

  it('may close the ports of its service', () => {
    const closed: Answers = ({ service }, atMs) => (service === 'db' ? fail(atMs, 'refused') : undefined);
    expect(instanceIn(watched({ 'db-join': runningFor(5000) }, closed), 'db@node01').verdict).toBe(
      'starting',
    );
    expect(causesIn(watched({ db: { ...UP, type: 'notify' }, 'db-join': FAILED }, closed))).toEqual([
      'step: db-join on node01',
    ]);
  });
});

it('lists the steps below their unfolded service, on the nodes that run them', () => {
  const cluster = judged(looked(worldOf(2, undefined, topology), 'node01', [unit('migrate', DONE)]));
  const rows = treeRows({ cluster, mode: 'levels', unfolded: new Set(['service:api']), filter: '' });
  expect(rows.map(({ id }) => id)).toEqual([
    ...['service:api', 'instance:api@node01', 'instance:api@node02', 'step:migrate@node01'],
    ...['service:balancer', 'service:db'],
  ]);
});

it('gives the time of a step that is inactive after its only run, and does not call it restarted', () => {
  const ran = { type: 'oneshot', ...IDLE, exitHow: 1, exitCode: 0 };
  const world = watched({ migrate: { ...ran, inactiveExitMs: 885_000, inactiveEnterMs: 889_000 } });
  const entries = bootProgress(judged(world)).nodes[0]?.entries;
  expect(entries?.find(({ name }) => name === 'migrate')?.message).toBe('took 0:04');
});

describe('a service that is stopped while a step runs', () => {
  const refused: Answers = ({ service }, atMs) => (service === 'db' ? fail(atMs, 'refused') : undefined);
  const stoppedAt = (ms: number) => ({ ...UP, ...IDLE, activeExitMs: ms, inactiveEnterMs: ms });
  const verdictOf = (db: Partial<UnitFacts>, step: Partial<UnitFacts>) =>
    instanceIn(watched({ db, 'db-join': step }, refused, watched({})), 'db@node01').verdict;

  it('waits, because the step may have stopped it to copy data', () => {
    expect(verdictOf(stoppedAt(NOW_MS - 15_000), runningFor(20_000))).toBe('starting');
  });

  it.each<[string, Partial<UnitFacts>, Partial<UnitFacts>]>([
    ['it was stopped before the step began', stoppedAt(NOW_MS - 25_000), runningFor(20_000)],
    ['it has failed', { ...stoppedAt(NOW_MS - 15_000), ...FAILED, type: 'simple' }, runningFor(20_000)],
    ['the step is being rerun', stoppedAt(NOW_MS - 15_000), { ...runningFor(20_000), inactiveEnterMs: 1 }],
    ['the step has finished', stoppedAt(NOW_MS - 15_000), DONE],
  ])('is down if %s', (_, db, step) => {
    expect(verdictOf(db, step)).toBe('down');
  });
});

describe('before any service has been discovered', () => {
  const world = worldOf(1, undefined, {
    ...topology,
    services: [],
    firstBoot: { ...topology.firstBoot, steps: [] },
  });
  const empty = seen(world, [
    { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: world.nowMs } },
  ]);

  it('does not claim that users are unaffected', () => {
    expect(hasNoUserImpact(judged(looked(empty, 'node01', [])))).toBe(false);
  });

  it('does not claim that the services work when a unit has failed', () => {
    const host = { atMs: world.nowMs, fileSystems: [], failedUnits: ['seed.service'] };
    const { headline } = judged(seen(looked(empty, 'node01', []), [{ kind: 'host', node: 'node01', host }]));
    expect([headline.sentence, headline.users]).toEqual([
      'seed has failed on node01.',
      'The impact on users is not known.',
    ]);
  });
});
