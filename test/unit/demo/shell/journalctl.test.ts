/** Tests the `journalctl` of the demo's simulated nodes against the output format of the real one. */

import { expect, test } from 'vitest';
import { runScriptOn, startScriptOn, WALL_MS } from '../shells.ts';
import { simulatedWorld } from '../worlds.ts';

const NODE = 'node01';

test('the last lines of a unit are printed in the default format', () => {
  expect(runScriptOn(simulatedWorld('steady'), NODE, 'journalctl -u iam -n 1 --no-pager').out).toMatch(
    /^Nov 20 06:00:3\d node01 iam\[\d+\]: listening on :8080\n$/u,
  );
});

test('JSON lines have the real fields: UNIT and the job from systemd, _SYSTEMD_UNIT from a process', () => {
  const world = simulatedWorld('steady');
  runScriptOn(world, NODE, 'systemctl restart fiberlb');
  const lines = runScriptOn(world, NODE, 'journalctl -u fiberlb -n 3 -o json').out.trim().split('\n');
  const [starting, listening, started] = lines.map((line) => JSON.parse(line) as Record<string, string>);
  const invocation = world.node(NODE)?.manager?.unit('fiberlb.service')?.invocation;
  expect(starting).toMatchObject({
    UNIT: 'fiberlb.service',
    JOB_TYPE: 'start',
    SYSLOG_IDENTIFIER: 'systemd',
    _PID: '1',
  });
  expect(starting).not.toHaveProperty('JOB_RESULT');
  expect(listening).toMatchObject({
    _SYSTEMD_UNIT: 'fiberlb.service',
    MESSAGE: 'listening on :9092',
    PRIORITY: '6',
    _HOSTNAME: NODE,
    _SYSTEMD_INVOCATION_ID: invocation,
    _BOOT_ID: world.node(NODE)?.manager?.bootId.replaceAll('-', ''),
  });
  expect(Number(listening?.__REALTIME_TIMESTAMP)).toBeGreaterThan(WALL_MS * 1000);
  expect(started).toMatchObject({ JOB_TYPE: 'start', JOB_RESULT: 'done', INVOCATION_ID: invocation });
  const selectedFields = runScriptOn(
    world,
    NODE,
    'journalctl -u fiberlb -n 1 -o json --output-fields=MESSAGE',
  ).out;
  expect(JSON.parse(selectedFields)).toMatchObject({ MESSAGE: expect.stringContaining('Started fiberlb') });
  expect(JSON.parse(selectedFields)).not.toHaveProperty('PRIORITY');
});

test('-f prints later lines, but only those of the given units', () => {
  const world = simulatedWorld('steady');
  const follower = startScriptOn(world, NODE, 'journalctl -f -n 0 -u fiberlb');
  expect(follower.poll()).toEqual({ out: '', err: '' });
  runScriptOn(world, NODE, 'systemctl restart fiberlb; systemctl restart novanet');
  const output = follower.poll();
  expect(output.code).toBeUndefined();
  expect(output.out).toContain('Stopping fiberlb.service');
  expect(output.out).toContain('listening on :9092');
  expect(output.out).not.toContain('novanet');
  expect(follower.poll().out).toBe('');
});

test('the simulated journalctl prints "No entries" for an unknown unit, and exits with 1 for an invalid option', () => {
  const world = simulatedWorld('steady');
  expect(runScriptOn(world, NODE, 'journalctl -u nosuch')).toEqual({
    out: '-- No entries --\n',
    err: '',
    code: 0,
  });
  expect(runScriptOn(world, NODE, 'journalctl -n x').code).toBe(1);
});

test('lines can be selected by priority, invocation and time', () => {
  const world = simulatedWorld('steady');
  const messages = (options: string): readonly string[] =>
    runScriptOn(world, NODE, `journalctl -u fiberlb ${options}`)
      .out.split('\n')
      .filter(Boolean)
      .map((line) => line.replace(/^.*?\]: /u, ''));
  const firstInvocation = world.node(NODE)?.manager?.unit('fiberlb.service')?.invocation;
  runScriptOn(world, NODE, 'systemctl restart fiberlb; systemctl kill -s SEGV fiberlb');
  expect(messages('--priority=4')).toEqual(["fiberlb.service: Failed with result 'signal'."]);
  expect(messages('--priority=3')).toEqual(['-- No entries --']);
  const invocationMessages = messages(
    `_SYSTEMD_INVOCATION_ID=${firstInvocation} + INVOCATION_ID=${firstInvocation}`,
  );
  expect(invocationMessages).toContain('listening on :9092');
  expect(invocationMessages.join('\n')).not.toContain('status=11');
  expect(messages('--since=-60s').length).toBeLessThan(messages('--since=-345600s').length);
  expect(runScriptOn(world, NODE, 'journalctl --since=soon').code).toBe(1);
});

test('the previous boot can be read after a reboot, but not before', () => {
  const world = simulatedWorld('steady');
  expect(runScriptOn(world, NODE, 'journalctl --boot=-1')).toMatchObject({
    code: 1,
    err: 'Data from the specified boot (-1) is not available: No such boot ID in journal\n',
  });
  runScriptOn(world, NODE, 'reboot');
  world.advance(world.nowMs + 60_000);
  const bootIds = (options: string): ReadonlySet<string> =>
    new Set(
      runScriptOn(world, NODE, `journalctl -u iam -o json ${options}`)
        .out.trim()
        .split('\n')
        .map((line) => (JSON.parse(line) as Record<string, string>)._BOOT_ID ?? ''),
    );
  const [currentBoot = ''] = bootIds('--boot');
  const [previousBoot = ''] = bootIds('--boot=-1');
  expect(currentBoot).not.toBe(previousBoot);
  expect(bootIds('--boot=-1')).toEqual(new Set([previousBoot]));
  expect([...bootIds('')]).toEqual([previousBoot, currentBoot]);
});

test('the simulated journalctl prints the "no quorum" line of the quorum-loss scenario with the simulated date and hour', () => {
  const world = simulatedWorld('quorum-loss');
  world.advance(world.nowMs + 30_000);
  const output = runScriptOn(world, NODE, 'journalctl -u chainfire').out.split('\n');
  const quorumLostLine = output.findLast((line) => line.includes('no quorum')) ?? '';
  expect(quorumLostLine.slice(0, 9)).toBe('Nov 23 10');
});

test('sudo logs who ran which command, and what it refused', () => {
  const world = simulatedWorld('steady');
  const recentRecords = (options: string): readonly Record<string, string>[] =>
    runScriptOn(world, NODE, `journalctl --since=-600s -o json ${options}`)
      .out.trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, string>);
  runScriptOn(
    world,
    NODE,
    'sudo -n systemctl restart iam; sudo -n -l -- systemctl stop -- iam.service; systemctl stop iam',
  );
  const lines = recentRecords('SYSLOG_IDENTIFIER=sudo --reverse');
  expect(lines.map(({ MESSAGE }) => MESSAGE)).toEqual([
    '     ops : PWD=/home/ops ; USER=root ; COMMAND=list /usr/bin/systemctl stop -- iam.service',
    '     ops : PWD=/home/ops ; USER=root ; COMMAND=/usr/bin/systemctl restart iam',
  ]);
  expect(lines[0]).toMatchObject({ _COMM: 'sudo', _TRANSPORT: 'syslog', SYSLOG_IDENTIFIER: 'sudo' });

  const noSudoWorld = simulatedWorld('no-sudo');
  const node = noSudoWorld.nodes().find(({ name }) => noSudoWorld.scenario.sudoers?.has(name))?.name ?? '';
  runScriptOn(noSudoWorld, node, 'sudo -n whoami');
  expect(runScriptOn(noSudoWorld, node, 'journalctl SYSLOG_IDENTIFIER=sudo').out).toContain(
    ']:      ops : a password is required ; PWD=/home/ops ; USER=root ; COMMAND=/usr/bin/whoami\n',
  );
});
