/**
 * Tests that an action succeeds only on evidence of its effect. The texts are those of the real programs.
 * Each test plays node02: `server` replies to the runner's ssh commands, and `poller` sets the unit states and failing
 * checks that later polls report. A unit's systemd invocation ID is 'before' until a test changes it to simulate a new
 * run.
 */

import { expect, it } from 'vitest';
import type { LogLine } from '../../../../src/model/observation.ts';
import type { RawInspection } from '../../../../src/observe/processes/inspect.ts';
import { socketsIn } from '../../../../src/observe/sockets/sockets.ts';
import { openSimulated, simulate } from '../../harness/simulated.ts';
import { confirmDialog, untilUnitState } from '../helpers.ts';
import { setUpRunner } from './set-up-runner.ts';

/** Command lines by PID. Process 1 is the unit's main process. */
type Processes = Readonly<Record<number, string>>;

const UNIT = 'fiberlb.service';
const MASTER = 'nginx: master process /usr/sbin/nginx';
const WORKER = 'nginx: worker process';
const HAPROXY = '/usr/sbin/haproxy -Ws -f /etc/haproxy/haproxy.cfg';
const POSTGRES = { 1: '/usr/lib/postgresql/17/bin/postgres -D /data', 2: 'postgres: checkpointer' };

/** The processes and log lines (given oldest first) that the runner reads from a unit. */
const inspection = (processes: Processes, ...texts: readonly string[]): RawInspection => ({
  sockets: [],
  processes: new Map(Object.entries(processes).map(([pid, args]) => [Number(pid), args])),
  lines: texts.map(
    (text, index): LogLine => ({
      unit: UNIT,
      atMs: index + 1,
      priority: 6,
      from: 'unit',
      text,
      invocation: 'after',
    }),
  ),
});

/** Returns a `readUnits` function. The first inspection is read before the command; the last one repeats. */
const inspectInOrder = (inspections: RawInspection[]) => () =>
  (inspections.length > 1 ? inspections.shift() : inspections[0]) as RawInspection;

/** Reloads a unit, and returns the finished action. */
const reload = async (inspections: RawInspection[], statusText = 'Ready.') => {
  const facts = { invocation: 'before', canReload: true, mainPid: 1, statusText: 'Ready.' };
  const { server, runner, planOf, poller } = await setUpRunner({
    units: { [UNIT]: facts },
    readUnits: inspectInOrder(inspections),
  });
  server.handle((_command, reply) => {
    poller.units = { [UNIT]: { ...facts, statusText } };
    reply(0);
  });
  const target = { kind: 'instance', service: 'fiberlb', node: 'node02' } as const;
  return runner.execute(planOf({ verb: 'reload', target }));
};

const reloadOutcome = async (...args: Parameters<typeof reload>) => (await reload(...args)).outcome;

// biome-ignore format: one case in a line
it.each<[string, string, Processes, Processes]>([
  ['all workers are new', 'succeeded', { 1: MASTER, 2: WORKER }, { 1: MASTER, 3: WORKER }],
  ['an old worker drains', 'succeeded', { 1: MASTER, 2: WORKER }, { 1: MASTER, 2: `${WORKER} is shutting down`, 3: WORKER }],
  ['a new worker names the old one', 'succeeded', { 1: HAPROXY, 2: HAPROXY }, { 1: HAPROXY, 2: HAPROXY, 3: `${HAPROXY} -sf 2` }],
  ['the workers stay', 'unverified', { 1: MASTER, 2: WORKER }, { 1: MASTER, 2: WORKER }],
  ['a pool grows', 'unverified', { 1: 'apache2', 2: 'apache2' }, { 1: 'apache2', 2: 'apache2', 3: 'apache2' }],
  ['a pool gets its first worker', 'unverified', { 1: MASTER }, { 1: MASTER, 2: WORKER }],
  ['a script starts another program', 'unverified', { 1: 'sh loop', 2: 'sleep 1' }, { 1: 'sh loop', 3: 'sleep 1' }],
  ['the processes are hidden afterwards', 'unverified', { 1: MASTER, 2: WORKER }, {}],
])("if after a reload %s, the outcome of the reload is %s", async (_, outcome, before, after) => {
  expect(await reloadOutcome([inspection(before), inspection(after)])).toBe(outcome);
});

it('a reload succeeds if new worker processes replace the old ones only at the third inspection', async () => {
  const unchanged = inspection({ 1: MASTER, 2: WORKER });
  expect(await reloadOutcome([unchanged, unchanged, inspection({ 1: MASTER, 3: WORKER })])).toBe('succeeded');
});

it('a reload fails if the status text of the unit reports a failure', async () => {
  expect(await reloadOutcome([inspection({})], 'Reload failed!')).toBe('failed');
});

it.each([
  ['LOG:  configuration file "/data/postgresql.conf" contains errors; no changes were applied', 'failed'],
  ['LOG:  received SIGHUP, reloading configuration files', 'unverified'],
  ['10.0.0.9 - - "GET /config.json HTTP/1.1" 404 Not Found', 'unverified'],
  ['Configuration reloaded, 0 errors', 'unverified'],
  ['ERROR:  relation "orders" does not exist', 'unverified'],
])('a reload after which the unit logs %j has the outcome %s', async (line, outcome) => {
  expect(await reloadOutcome([inspection(POSTGRES, 'ready'), inspection(POSTGRES, 'ready', line)])).toBe(
    outcome,
  );
});

it('a rejected reload quotes the error that gives the reason, and not the summary after it', async () => {
  const reason = 'invalid value "1" for parameter bogus in configuration (/etc/pgbouncer/pgbouncer.ini:9)';
  const after = inspection({}, 'ready', `ERROR ${reason}`, 'WARNING config file loading failed');
  expect((await reload([inspection({}, 'ready'), after])).message).toContain(reason);
});

it.each([
  [['nc: /run/cloud-init/share/final.sock: Connection refused'], 'unverified'],
  [['attempt 1 failed: Connection refused', 'joined the cluster'], 'succeeded'],
  [['12 files copied, 0 errors'], 'succeeded'],
  [[], 'succeeded'],
])('the rerun of a boot step that logs %j and exits with 0 has the outcome %s', async (lines, outcome) => {
  const step = 'flaredb-cluster-join';
  const { server, runner, planOf, poller } = await setUpRunner({
    units: { [`${step}.service`]: { type: 'oneshot', active: 'failed', sub: 'failed', result: 'exit-code' } },
    readUnits: () => inspection({}, ...lines),
  });
  server.handle((_command, reply) => {
    poller.units = { [`${step}.service`]: { type: 'oneshot', sub: 'exited', invocation: 'after' } };
    reply(0);
  });
  const plan = planOf({ verb: 'rerun', target: { kind: 'step', step, node: 'node02' } });
  expect(await runner.execute(plan)).toMatchObject({ outcome });
});

it('a rolling reload whose effect cannot be verified still runs on all three nodes, and exits with 3 and the outcome unverified', async () => {
  const cluster = simulate();
  const { exitCode, stdout } = await cluster.run('systemctl', 'reload', 'fiberlb', '--yes', '--json');
  const unverified = { outcome: 'unverified' };
  expect(exitCode).toBe(3);
  expect(JSON.parse(stdout.split('\n').at(-1) ?? '')).toMatchObject({
    ...unverified,
    actions: [unverified, unverified, unverified],
  });
  expect(cluster.audit().filter(({ phase }) => phase === 'outcome')).toMatchObject(Array(3).fill(unverified));
});

// journald omits the invocation of a process that exits at once.
it.each(['_SYSTEMD_INVOCATION_ID', 'OTHER'])(
  'the result of a fix names a step that exited with 0 but logged an error (journal field %s)',
  async (field) => {
    const simulation = await openSimulated({ scenario: 'join-failure', speed: 10 });
    const { screen, fakeSsh, clock, audit } = simulation;
    await untilUnitState(simulation, 'node03', 'flaredb-cluster-join', 'failed');
    await screen.until(/F fix/u);
    fakeSsh.rewrite = (out, { line }) =>
      /journalctl.*flaredb-cluster-join/u.test(line)
        ? out
            .replace(/"MESSAGE":"[^"]*"/gu, '"MESSAGE":"ERROR: the request failed"')
            .replaceAll('_SYSTEMD_INVOCATION_ID', field)
        : out;
    await screen.press('F');
    await confirmDialog(screen);
    await clock.until(() => expect(audit().at(-1)).toMatchObject({ phase: 'rollout-end' }), 300_000);
    expect(audit().at(-1)?.message).toMatch(/node03: exited with 0, but its last log line is an error/u);
  },
);

it.each([
  [{ active: 'inactive', sub: 'dead', result: 'success' }, 'succeeded', /^done in /u],
  [{ active: 'active', sub: 'running' }, 'succeeded', /^started; still running/u],
  [{ active: 'failed', sub: 'failed', result: 'exit-code' }, 'failed', /^failed/u],
])(
  'a timer-triggered Type=simple service in the state %j after a rerun has the outcome %s',
  async (after, outcome, expectedMessage) => {
    const job = { type: 'simple', triggers: [{ unit: 'fiberlb.timer', active: 'active', sub: 'waiting' }] };
    const { server, runner, planOf, poller } = await setUpRunner({
      units: { [UNIT]: { ...job, active: 'inactive', sub: 'dead' } },
      minCommandMs: 5000,
    });
    server.handle((_command, reply) => {
      poller.units = { [UNIT]: { ...job, ...after, invocation: 'after' } };
      reply(0);
    });
    const plan = planOf({ verb: 'rerun', target: { kind: 'instance', service: 'fiberlb', node: 'node02' } });
    expect(await runner.execute(plan)).toMatchObject({
      outcome,
      message: expect.stringMatching(expectedMessage),
    });
  },
);

const NO_PORT = inspection({});
const LISTENING = { ...NO_PORT, sockets: socketsIn(['tcp LISTEN 0 128 0.0.0.0:5000 *:* ino:1']) };
const UNREADABLE = { sockets: undefined, lines: undefined, processes: new Map() };

it.each<[string, string, RawInspection[], string]>([
  ['a port stays closed', 'not-healthy', [NO_PORT], 'no longer listens on port 5000'],
  ['a port opens late', 'succeeded', [NO_PORT, LISTENING], 'recovered'],
  ['the unit cannot be inspected', 'succeeded', [UNREADABLE], 'ports and log not compared'],
])('if the health checks pass after a restart but %s, the outcome is %s', async (_, outcome, after, text) => {
  const { server, runner, plan, poller } = await setUpRunner({
    readUnits: inspectInOrder([LISTENING, ...after]),
  });
  server.handle((_command, reply) => {
    poller.invocation = 'after';
    reply(0);
  });
  const action = await runner.execute(plan());
  expect(action.outcome).toBe(outcome);
  expect([action.message, ...(action.notes ?? [])]).toContainEqual(expect.stringContaining(text));
});
