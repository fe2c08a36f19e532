/**
 * Tests the detection of new errors in the journal while every unit runs and every check passes. The whole program
 * runs against the simulated demo cluster in virtual time.
 */

import { expect, it, onTestFinished } from 'vitest';
import { paletteKeys } from '../helpers/keys.ts';
import { HEALTHY } from '../helpers/screen-text.ts';
import { openSimulated, type Simulation, simulate } from './harness/simulated.ts';

const TOO_MANY_CLIENTS = 'FATAL: sorry, too many clients already';
const SMALL_TERMINAL = { columns: 80, rows: 24 };

/** Lets a service on node02 log so many lines each second. Returns the function that ends this. */
const logEverySecond = (
  { world, clock, fakeSsh }: Simulation,
  service: string,
  message: string,
  linesPerSecond = 1,
) => {
  const entry = {
    unit: `${service}.service`,
    identifier: service,
    pid: 7,
    priority: 6,
    invocation: 'a',
    message,
  };
  const stop = clock.every(1000, () => {
    fakeSsh.runner.sync();
    for (let index = 0; index < linesPerSecond; index += 1)
      world.node('node02')?.manager?.journal.append({ ...entry, from: 'process', atMs: world.nowMs });
    // The feeds look at the journal only after a change of the world.
    world.clearFaults();
    fakeSsh.runner.sync();
  });
  onTestFinished(stop);
  return stop;
};

it('the headline shows a repeating new log error instead of "healthy", but no notification is sent', async () => {
  const simulation = await openSimulated({ ...SMALL_TERMINAL, config: { notify: { terminal: true } } });
  const { screen, clock } = simulation;
  const stop = logEverySecond(simulation, 'flaredb', TOO_MANY_CLIENTS);
  const text = await screen.until('? FlareDB logs new errors on node02.');
  expect(text).toMatch(/log +flaredb on node02, 60\/min for \d+ s: sorry, too many clients already/u);
  expect(text).not.toMatch(/◐|healthy/u);
  expect((await simulation.run('status')).exitCode).toBe(3);
  await clock.advance(40_000);
  stop();
  await screen.until(HEALTHY);
  expect(screen.output()).not.toContain('\u001b]9;');
});

it('marks a service as degraded when it stops logging its routine message and starts logging a new error every second', async () => {
  const simulation = await openSimulated(SMALL_TERMINAL);
  const { screen, clock, run } = simulation;
  const stop = logEverySecond(simulation, 'flaredb', 'compacted one range');
  await clock.advance(40_000);
  stop();
  logEverySecond(simulation, 'flaredb', TOO_MANY_CLIENTS);
  const text = await screen.until('◐ FlareDB logs failures in place of its work on node02.');
  expect(text).toMatch(/❯.* flaredb .*◐ .* errors/u);
  expect(await screen.press('enter')).toMatch(/FlareDB +◐ degraded.*◐ node02/su);
  expect(await screen.press(...paletteKeys('impact'))).toMatch(
    /flaredb on node02: its work fails\. Below, "works" means only/u,
  );
  expect((await run('status')).exitCode).toBe(1);
});

it('marks a service with new log errors as degraded while another service is down', async () => {
  const simulation = simulate();
  const { run, clock, onNode } = simulation;
  await clock.advance(60_000);
  logEverySecond(simulation, 'flaredb', TOO_MANY_CLIENTS);
  await onNode('node03', 'sudo systemctl stop fiberlb');
  await clock.advance(30_000);
  expect((await run('status')).stdout).toMatch(/flaredb +degraded +new errors/u);
});

it('reports log errors that began before plasmatop started, lists a failing server before its client, and omits instances in maintenance', async () => {
  const simulation = simulate();
  const { run, clock, onNode } = simulation;
  await clock.advance(60_000);
  await onNode('node03', 'sudo systemctl restart fiberlb');
  logEverySecond(simulation, 'chainfire', 'cannot reach iam: connection refused');
  logEverySecond(simulation, 'iam', TOO_MANY_CLIENTS);
  await clock.advance(120_000);
  const { exitCode, stdout } = await run('status');
  expect(stdout).toMatch(
    /log +iam on node02, 60\/min for \d m.*What is new\n.*node03 +fiberlb +unit started.*node02 +chainfire /su,
  );
  expect(exitCode).toBe(3);
  const lateConsole = await simulation.open([], SMALL_TERMINAL);
  await lateConsole.until('log new errors');
  expect(lateConsole.output()).not.toContain('healthy');
  await lateConsole.stop();
  await run('maintenance', 'add', 'iam@node02', 'chainfire@node02');
  expect((await run('status')).stdout).not.toContain('new errors');
});

it('detects an infrequent error while another unit floods the journal and another instance is in maintenance', async () => {
  const simulation = simulate();
  const { run, clock, onNode } = simulation;
  await onNode('node03', 'sudo systemctl stop fiberlb');
  await run('maintenance', 'add', 'fiberlb@node03');
  await clock.advance(60_000);
  logEverySecond(simulation, 'flaredb', TOO_MANY_CLIENTS);
  logEverySecond(simulation, 'iam', 'served a request', 300);
  await clock.advance(20_000);
  expect(await run('status')).toMatchObject({
    exitCode: 3,
    stdout: expect.stringContaining('too many clients'),
  });
});

it('reports a log flood as a blind spot, and sends no extra journal queries', async () => {
  const simulation = await openSimulated(SMALL_TERMINAL);
  const { screen, clock, fakeSsh } = simulation;
  logEverySecond(simulation, 'iam', 'served a request', 300);
  await screen.press(...paletteKeys('blind spots'));
  await screen.until('errors in the logs on node02: lines come too fast');
  const before = fakeSsh.sent.length;
  await clock.advance(10_000);
  const sent = fakeSsh.sent.slice(before);
  expect(sent.filter(({ node, line }) => node === 'node02' && line.includes('journalctl'))).toEqual([]);
});

it('reports a summary of the journal that fails, and tries it only once a minute', async () => {
  const simulation = simulate();
  const { clock, fakeSsh } = simulation;
  const isSummary = ({ node, line }: { node: string; line: string }): boolean =>
    node === 'node02' && line.includes('-v pause=');
  fakeSsh.intercept = (request) => (isSummary(request) ? { out: '', err: '', code: 1 } : undefined);
  const screen = await simulation.open([], SMALL_TERMINAL);
  await clock.advance(50_000);
  expect(fakeSsh.sent.filter(isSummary)).toHaveLength(1);
  await screen.press(...paletteKeys('blind spots'));
  await screen.until('errors in the logs on node02: the search for new kinds');
});

it('reads a long stack trace in full, and does not call it a flood', async () => {
  const simulation = await openSimulated(SMALL_TERMINAL);
  // The first 200 lines of a feed may be old ones, and never count as dropped.
  for (let traces = 0; traces < 4; traces += 1) {
    const stop = logEverySecond(simulation, 'iam', '  at org.example.Frame', 80);
    await simulation.clock.advance(1500);
    stop();
    await simulation.clock.advance(5000);
  }
  expect(simulation.screen.text()).toMatch(HEALTHY);
  expect(simulation.screen.text()).not.toContain('Not seen');
});

it('shows the last lines of a stopped unit that a noisy one has pushed out of the backlog', async () => {
  const simulation = simulate();
  const { world, clock, onNode } = simulation;
  world.inject({ kind: 'log', node: 'node02', unit: 'novanet.service', line: 'handing over the last lease' });
  await onNode('node02', 'sudo systemctl stop novanet');
  const stop = logEverySecond(simulation, 'iam', 'served a request', 20);
  await clock.advance(15_000);
  stop();
  const screen = await simulation.open(['--view', 'tree']);
  await screen.until('handing over the last lease', 30_000);
});

it.each([
  ['refuses', () => ({ err: 'No journal files were opened due to insufficient permissions.', code: 1 })],
  [
    'shows nothing',
    (line: string) => ({
      err: line.includes('json') ? '' : 'You are currently not seeing messages from other users',
      code: 0,
    }),
  ],
])('reports missing journal permission, without trying sudo, if journalctl %s', async (_, respond) => {
  const { run, fakeSsh } = simulate();
  fakeSsh.intercept = ({ node, line }) =>
    node === 'node03' && line.includes('journalctl') ? { ...respond(line), out: '' } : undefined;
  expect((await run('status')).stdout).toContain(
    'Cannot read on node03: errors in the logs (no permission to read the journal)',
  );
  expect(fakeSsh.sent.filter(({ line }) => /\bsudo -/u.test(line))).toEqual([]);
});

it('status quotes a repeating log error but exits with 0 if the journal is too short to show whether the error is new', async () => {
  const simulation = simulate();
  simulation.fakeSsh.rewrite = (out, { line }) => (line.includes('--until') ? '' : out);
  // The demo keeps 300 lines of a unit.
  logEverySecond(simulation, 'iam', TOO_MANY_CLIENTS, 10);
  await simulation.clock.advance(60_000);
  expect(await simulation.run('status')).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('iam@node02, too short a log to compare · sorry'),
  });
});

/** Restarts `server` on a node, and calls `during` just after the command. Resolves with the audited result. */
const restartWith = async (simulation: Simulation, server: string, during: () => void, node = 'node01') => {
  const { clock, fakeSsh, run, audit } = simulation;
  const stop = clock.every(200, () => {
    if (!fakeSsh.sent.some(({ line }) => line.startsWith(`sudo -n systemctl restart -- ${server}`))) return;
    stop();
    during();
  });
  await run('restart', `${server}@${node}`, '--confirm', server);
  return audit().at(-1);
};

it.each([
  ['node02', 600, 'not-healthy', /^restarted, but flaredb on node02 keeps logging a new error: sorry/u],
  ['node01', 600, 'succeeded', /^recovered/u],
  ['node02', 25, 'succeeded', /^recovered/u],
])(
  'if a restart on %s is followed by log errors of another service on node02 for %i s, its outcome is %s',
  async (node, seconds, outcome, expectedMessage) => {
    const simulation = simulate();
    const outcomeRecord = await restartWith(
      simulation,
      'fiberlb',
      () =>
        onTestFinished(
          simulation.clock.after(seconds * 1000, logEverySecond(simulation, 'flaredb', TOO_MANY_CLIENTS)),
        ),
      node,
    );
    expect(outcomeRecord).toMatchObject({ outcome, message: expect.stringMatching(expectedMessage) });
  },
);

it('does not blame a restart for errors that began before it', async () => {
  const simulation = simulate();
  logEverySecond(simulation, 'flaredb', TOO_MANY_CLIENTS);
  await simulation.clock.advance(5000);
  expect(await restartWith(simulation, 'fiberlb', () => {})).toMatchObject({ outcome: 'succeeded' });
});

it.each([
  // plasmavmc depends on iam, but not on flashdns.
  ['iam', 'not-healthy'],
  ['flashdns', 'succeeded'],
])('if plasmavmc hangs after a restart of %s, the outcome of the restart is %s', async (server, outcome) => {
  const simulation = simulate();
  const outcomeRecord = await restartWith(simulation, server, () =>
    simulation.world.inject({ kind: 'slow', node: 'node02', service: 'plasmavmc', delayMs: 60_000 }),
  );
  expect(outcomeRecord).toMatchObject({ outcome });
});

it('maintenance on a log line mutes its kind, but not the next error of the same service', async () => {
  const simulation = await openSimulated();
  const { screen, run } = simulation;
  logEverySecond(simulation, 'flaredb', TOO_MANY_CLIENTS);
  await screen.until('? FlareDB logs new errors on node02.');
  await screen.press('4', '/', 'too many clients', 'enter', ...paletteKeys('maintenance'), 'enter');
  await screen.until(HEALTHY);
  expect((await run('status')).exitCode).toBe(0);

  logEverySecond(simulation, 'flaredb', 'ERROR: could not write block 7: Input/output error');
  await screen.until(/FlareDB logs new errors on node02.*could not write block/su);

  await screen.press(...paletteKeys('maintenance'), 'enter');
  await screen.until(/log +flaredb on node02.*too many clients/u);
  expect((await run('maintenance', 'list')).stdout).toBe('');
});
