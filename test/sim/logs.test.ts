/**
 * Tests the log on the page of an instance, the logs view, and `plasmatop logs`. In the logs view (key L), `p` pauses,
 * `v` changes the minimum level, and `&` hides lines that do not match. The whole program runs against the simulated
 * demo cluster in virtual time.
 */

import { describe, expect, it } from 'vitest';
import { paletteKeys } from '../helpers/keys.ts';
import { downOn, HEALTHY } from '../helpers/screen-text.ts';
import { EXIT } from './harness/exit-codes.ts';
import { openSimulated, type Simulation, simulate } from './harness/simulated.ts';

const TERMINAL_SIZE = { columns: 100, rows: 30 };
const NEW_SSH_SETTINGS = { ssh: { sudo: true, options: ['ConnectTimeout=6'] } };

/** Opens the console, and waits until the cluster is healthy. */
const openHealthy = async ({ open }: Simulation) => {
  const screen = await open([], TERMINAL_SIZE);
  await screen.until(HEALTHY);
  return screen;
};

describe('the console', () => {
  it('after new ssh settings cause a reconnection, the instance page keeps following the log without duplicate lines', async () => {
    const { screen, onNode, configure } = await openSimulated({ columns: 100, rows: 60 });
    await screen.press('/', 'fiberlb', 'enter', 'g', 'right', 'down', 'down', 'enter');
    await screen.until(/fiberlb on node02.*Log\n.*listening on :9092/su);
    configure(NEW_SSH_SETTINGS);
    await screen.until('the new configuration is now in effect');
    await onNode('node02', 'sudo systemctl kill -s SEGV fiberlb');
    const page = await screen.until(/ \d\d:\d\d:\d\d {2}(?:\w+ )?Main process exited/u);
    expect(page.match(/listening on :9092/gu)).toHaveLength(1);
  });

  it('the console follows, pauses, filters and searches the log of an instance', async () => {
    const { screen, onNode } = await openSimulated(TERMINAL_SIZE);
    await screen.press('l', 'j', 'j', 'L');
    await screen.until(/LOG chainfire on node02 .*following.*listening on :2379/su);
    await screen.press('p');
    await onNode('node02', 'sudo systemctl kill -s SEGV chainfire');
    expect(await screen.until(/paused, [1-9]\d* new/u)).not.toContain('Failed with result');
    expect(await screen.press('G')).toMatch(/following.*warning Failed with result/su);
    await screen.press('v', 'v', 'v', 'v');
    expect(await screen.until('error+ (v) · following')).not.toContain('listening on');
    await screen.press('v', ...paletteKeys('previous boot'));
    await screen.until(/node02 +no journal of the boot before is kept/u);
    await screen.press(...paletteKeys('latest lines'), ...paletteKeys('this run'));
    await screen.until('current run · following');
    await screen.press(...paletteKeys('whole log'));
    await screen.until('listening on :2379');
    expect(await screen.press('/', 'listening', 'enter')).toMatch(
      /\/listening: \d+.*❯[\d:.]+ listening on/su,
    );
    expect(await screen.press('&')).not.toContain('Failed with result');
    expect(await screen.press('q')).toMatch(/❯\W+node02/u);
  });

  it('the console merges the logs of all nodes, and marks a reboot', async () => {
    const simulation = simulate();
    const screen = await openHealthy(simulation);
    await screen.press('j', 'L');
    await screen.until(/LOG \S+ {2}3 nodes .*following.*node01.*node02.*node03/su);
    simulation.world.reboot('node02');
    await screen.until('-- node02 rebooted --');
  });

  it('with ssh.follow off, the console does not follow the journal until the logs view is opened', async () => {
    const { screen, fakeSsh, onNode } = await openSimulated({
      columns: 100,
      rows: 50,
      config: { ssh: { follow: false } },
    });
    const followCommands = () =>
      fakeSsh.sent.filter(({ line }) => /--follow|systemd-stdio-bridge/u.test(line));
    expect(await screen.press('2', 'enter')).toMatch(
      /errors in the logs: not followed, as the configuration says/u,
    );
    await onNode('node01', 'sudo systemctl stop fiberlb');
    await screen.until(downOn('FiberLB', 'node01', 'stopped'));
    expect(followCommands()).toEqual([]);
    await screen.press('1', 'g', 'L');
    await screen.until(/LOG chainfire .*following.*listening on :2379/su);
    expect(followCommands()).toHaveLength(3);
  });

  it('the console strips escape sequences from log lines, and counts an oversized line as dropped', async () => {
    const attack =
      '\u001b]52;c;RVZJTA==\u0007\u001b[2J\u009b31m\u001b]0;EVIL\u0007\u001b[?1049l\u202eEVIL\u2066\u200b';
    const simulation = simulate({ nodes: 1 });
    const screen = await openHealthy(simulation);
    const entry = {
      __REALTIME_TIMESTAMP: `${Date.now()}000`,
      _SYSTEMD_UNIT: 'chainfire.service',
      PRIORITY: '3',
    };
    const out = [`before ${attack} after`, 'x'.repeat(70_000), 'harmless']
      .map((MESSAGE, index) => `${JSON.stringify({ ...entry, __CURSOR: `i=${index}`, MESSAGE })}\n`)
      .join('');
    simulation.fakeSsh.intercept = ({ line }) => (line.includes('--follow') ? { out, err: '' } : undefined);
    await screen.press('L');
    await screen.until(/1 dropped.*error before .* after.*harmless/su);
    await screen.press('w');
    expect(screen.output()).not.toMatch(
      /RVZJTA==|\u001b\]0;|\?1049l|[\u0007\u0080-\u009f\u202e\u2066\u200b]/u,
    );
  });

  it('the console searches all journals from the palette, and from the search of a log', async () => {
    const { screen, world } = await openSimulated(TERMINAL_SIZE);
    for (const { name } of world.nodes()) world.request(name, 'stop', 'fiberlb.service');
    await screen.press(':', 'grep', 'enter', 'STOPPING fiberlb', 'enter');
    await screen.until(/last 24 h · 3 lines.*node03 fiberlb +Stopping fiberlb/su);
    await screen.press('q', 'L', '/', '(.*', 'tab');
    await screen.until('No line matches.');
  });
});

describe('plasmatop logs', () => {
  it.each([
    ['chainfire --since 90d12h', 6],
    ['--since 999d --grep LISTENING.on.:(2379|8080)', 6],
  ])('plasmatop logs prints the lines of all nodes in chronological order: %s', async (args, minLines) => {
    const { stdout, ...result } = await simulate().run('logs', ...args.split(' '));
    expect(result).toEqual({ exitCode: 0, stderr: '' });
    const lines = stdout.split('\n').map((line) => line.split(' '));
    expect(lines.length).toBeGreaterThanOrEqual(minLines);
    expect(lines.map(([time]) => time)).toEqual(lines.map(([time]) => time).toSorted());
    expect(new Set(lines.map(([, node]) => node))).toEqual(new Set(['node01', 'node02', 'node03']));
  });

  it.each([
    [['node01', '-b', '-1'], 3, /^[^\n]*node01: no journal of the boot before is kept/u],
    [['iam', '--since', '-999d', '--until', '900 days ago'], 0, /^$/u],
    [['iam', '-f', '--until', 'now'], EXIT.usage, /--until does not go with -f/u],
    [[], EXIT.usage, /needs a target/u],
    [['-p', 'err', '-f'], EXIT.usage, /needs a target/u],
    [['-p', 'info', '--since', '999d', '-n', '1'], 0, /node0\d.*older matches are left out/u],
    [['chainfir'], EXIT.usage, /did you mean chainfire\?/u],
    [
      ['iam', '--node', 'node02', '-n', '1', '--json'],
      0,
      /^\{"schema":1,"node":"node02","kind":"line",.*\}$/u,
    ],
    [
      ['iam', '--since', '999d', '--grep', 'listening', '-n', '1'],
      0,
      /^[^\n]*:8080[^\n]*older matches are left out/u,
    ],
    [['node02', '--grep', "'; reboot; '"], 0, /no line/u],
    [['node02', '--grep', '('], 3, /Bad pattern/u],
    [['--grep', 'a\nb'], EXIT.usage, /--grep/u],
  ])(
    'plasmatop logs prints the matching lines or explains why there are none (arguments: %j, exit code: %d)',
    async (args, code, text) => {
      const { stdout, stderr, exitCode } = await simulate().run('logs', ...args);
      expect([exitCode, stdout + stderr]).toEqual([code, expect.stringMatching(text)]);
    },
  );

  it('plasmatop logs -f keeps printing new log lines', async () => {
    const { start, onNode, clock } = simulate();
    const { stdout } = start('logs', 'fiberlb', '-f');
    await clock.until(() => expect(stdout()).toContain('node01 fiberlb.service listening on :9092'));
    await onNode('node03', 'sudo systemctl restart fiberlb');
    await clock.until(() =>
      expect(stdout()).toMatch(/node03 fiberlb\.service systemd: Stopping.*listening on/su),
    );
  });
});
