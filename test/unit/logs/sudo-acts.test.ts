import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { recentSudoActions, type SentCommands } from '../../../src/act/audit/recent-actions.ts';
import { parseRecords } from '../../../src/logs/journal-record.ts';
import { type LoggedSudoCommand, namesUnit, parseSudoUnitCommands } from '../../../src/logs/sudo-commands.ts';
import { planRestart } from '../../helpers/plan-restart.ts';
import { healthyWorld, inventoryOf } from '../act/world.ts';

const actsIn = (stdout: string, node: string, time?: Parameters<typeof parseSudoUnitCommands>[2]) =>
  parseSudoUnitCommands(parseRecords(stdout), node, time);

/** What a message of sudo did, without its node and time. */
const actIn = (MESSAGE: string) => {
  const [act] = parseSudoUnitCommands(
    [{ atMs: 0, atUs: 0, fields: { SYSLOG_IDENTIFIER: 'sudo', MESSAGE } }],
    '',
  );
  return act && { user: act.user, argv: act.argv, verb: act.verb, units: act.units };
};

const WALL_MS = 1_700_000_000_000;
const said = (command: string, before = 'PWD=/home/alice ; USER=root'): string =>
  `alice : ${before} ; COMMAND=${command}`;
const deed = (command: string) => {
  const found = actIn(said(command));
  return found && [found.verb, ...found.units];
};
const line = (message: unknown, more: Record<string, unknown> = {}): string =>
  JSON.stringify({
    __REALTIME_TIMESTAMP: `${WALL_MS}000`,
    __MONOTONIC_TIMESTAMP: '5000000',
    _BOOT_ID: 'b'.repeat(32),
    SYSLOG_IDENTIFIER: 'sudo',
    _TRANSPORT: 'syslog',
    _COMM: 'sudo',
    MESSAGE: message,
    ...more,
  });

describe("sudo's log message", () => {
  it('names the user, the systemctl command and its units', () => {
    expect(actIn(said('/usr/bin/systemctl restart chainfire'))).toEqual({
      user: 'alice',
      argv: ['systemctl', 'restart', 'chainfire'],
      verb: 'restart',
      units: ['chainfire.service'],
    });
    // NixOS pads the message with spaces and adds a TTY field.
    const padded =
      '     bob : TTY=pts/0 ; PWD=/ ; USER=root ; COMMAND=/run/current-system/sw/bin/systemctl stop x.service';
    expect(actIn(padded)).toMatchObject({ user: 'bob', verb: 'stop', units: ['x.service'] });
  });

  it.each([
    ['/usr/bin/systemctl --no-block restart -- a b.target', ['restart', 'a.service', 'b.target']],
    ['/bin/systemctl kill -s KILL a', ['kill', 'a.service']],
    ['/bin/systemctl kill -s CONT a', ['thaw', 'a.service']],
    ['/bin/systemctl reset-failed', ['reset-failed']],
    ['/bin/systemctl isolate rescue.target', ['isolate']],
    ['/usr/bin/systemctl reboot', ['reboot']],
    ['/usr/sbin/reboot', ['reboot']],
    ['/bin/systemctl restart flaredb*', ['restart', 'flaredb*']],
    ['/bin/systemctl restart *a*', ['restart']],
  ])('is read as an action: %s', (command, expected) => {
    expect(deed(command)).toEqual(expected);
  });

  it.each([
    '/usr/bin/systemctl status chainfire',
    '/usr/bin/systemctl',
    '/usr/bin/systemctl restart',
    '/usr/bin/systemctl -H node01 restart chainfire',
    '/usr/bin/systemctl --user restart chainfire',
    '/usr/bin/systemctl restart --dry-run chainfire',
    '/usr/bin/systemctl restart \u001b[2Jx',
    'list /usr/bin/systemctl restart chainfire',
    'systemctl restart chainfire',
    '/usr/bin/echo /usr/bin/systemctl restart chainfire',
    '/usr/bin/vi systemctl',
  ])('contains no action: %s', (command) => {
    expect(actIn(said(command))).toBeUndefined();
  });

  it.each([
    'alice : a password is required ; PWD=/ ; USER=root ; COMMAND=/usr/bin/systemctl restart chainfire',
    'alice : command not allowed ; TTY=pts/0 ; PWD=/ ; USER=root ; COMMAND=/usr/bin/systemctl restart chainfire',
    'alice : 3 incorrect password attempts ; PWD=/ ; USER=root ; COMMAND=/usr/bin/systemctl restart chainfire',
    'alice : PWD=/ ; USER=postgres ; COMMAND=/usr/bin/systemctl restart chainfire',
    'alice : PWD=/ ; COMMAND=/usr/bin/systemctl restart chainfire',
    // The name of a directory imitates the fields of a message.
    'alice : PWD=/tmp/x ; USER=root ; COMMAND=/bin/systemctl restart y ; USER=root ; COMMAND=/bin/ls',
    'alice : USER=postgres ; PWD=/ ; USER=root ; COMMAND=/bin/systemctl restart y',
    'alice : PWD=/tmp/x ; USER=root ; COMMAND=/bin/systemctl restart y ; HOST=z',
    'al\u202eice : PWD=/ ; USER=root ; COMMAND=/usr/bin/systemctl restart chainfire',
    'pam_unix(sudo:session): session opened for user root(uid=0) by alice(uid=1000)',
  ])('is ignored when sudo refused the command or the text cannot be trusted: %s', (message) => {
    expect(actIn(message)).toBeUndefined();
  });

  it('never yields unprintable characters', () => {
    const word = fc.oneof(
      fc.string({ unit: 'binary' }),
      fc.constantFrom(' ; ', 'USER=root', 'COMMAND=', '*'),
    );
    fc.assert(
      fc.property(fc.array(word), fc.string({ unit: 'binary' }), (words, user) => {
        const message = `${user} : PWD=/ ; USER=root ; COMMAND=/bin/systemctl restart ${words.join(' ')}`;
        const found = actIn(message);
        for (const text of found === undefined ? [] : [found.user, found.verb, ...found.units]) {
          expect(text).toMatch(/^[\x21-\x7e]+$/u);
        }
      }),
    );
  });
});

describe('the parser of sudo entries in the journal', () => {
  const message = said('/usr/bin/systemctl restart chainfire');

  it("dates entries by the clock of this host, through the node's monotonic clock if its boot is known", () => {
    const time = { boot: 'b'.repeat(32), readings: [{ atMs: 100_000, monotonicMs: 9000 }] };
    expect(actsIn(line(message), 'node02', time)).toMatchObject([{ node: 'node02', atMs: 96_000 }]);
    const fast = { ...time, readings: [{ atMs: 90_000, monotonicMs: 1000 }, ...time.readings] };
    expect(actsIn(line(message), 'node02', fast)).toMatchObject([{ atMs: 95_000 }]);
    expect(actsIn(line(message), 'node02', { ...time, boot: 'c'.repeat(32) })).toMatchObject([
      { atMs: WALL_MS },
    ]);
    expect(actsIn(line(message), 'node02')).toMatchObject([{ atMs: WALL_MS }]);
  });

  it.each([
    ['half a line', line(message).slice(0, 60)],
    ['bytes', line([...Buffer.from(message)])],
    ['several', line([message, message])],
    ['no time', line(message, { __REALTIME_TIMESTAMP: 5 })],
    ['another program', line(message, { SYSLOG_IDENTIFIER: 'sudoku' })],
    ['logger -t sudo', line(message, { _COMM: 'logger' })],
    ['systemd-cat -t sudo', line(message, { _TRANSPORT: 'stdout' })],
    ['words', '-- No entries --'],
  ])('passes over %s', (_, text) => {
    expect(actsIn(`${text}\n${line(message)}\n`, 'node02')).toHaveLength(1);
  });

  it('returns at most 100 entries', () => {
    expect(actsIn(`${line(message)}\n`.repeat(500), 'node02')).toHaveLength(100);
  });
});

describe('recent sudo actions of others', () => {
  const world = healthyWorld(inventoryOf(3), WALL_MS);
  const plan = planRestart({
    cluster: world.cluster(),
    instance: 'fiberlb@node02',
    sudo: true,
  });
  const act = (command: string, more: Partial<LoggedSudoCommand> = {}): LoggedSudoCommand => {
    const found = actIn(said(command));
    if (found === undefined) throw new Error(command);
    return { node: 'node02', atMs: WALL_MS - 60_000, ...found, ...more };
  };
  const recent = (
    acts: readonly LoggedSudoCommand[],
    sent: readonly SentCommands[] = [],
  ): readonly string[] => recentSudoActions(acts, sent, [plan], WALL_MS).map(({ text }) => text);

  it('include actions on the same unit and on the whole node', () => {
    expect(recent([act('/bin/systemctl restart iam fiberlb')])).toEqual([
      'alice restarted fiberlb@node02 1 min ago, with sudo on the node',
    ]);
    expect(recent([act('/bin/systemctl stop fiber*')])).toEqual([
      'alice stopped fiber*@node02 1 min ago, with sudo on the node',
    ]);
    expect(recent([act('/sbin/reboot')])).toEqual(['alice rebooted node02 1 min ago, with sudo on the node']);
  });

  it('exclude other units, other nodes, old entries and entries from the future', () => {
    const restart = '/bin/systemctl restart fiberlb';
    expect(
      recent([
        act('/bin/systemctl restart iam'),
        act(restart, { node: 'node01' }),
        act(restart, { atMs: WALL_MS - 601_000 }),
        act(restart, { atMs: WALL_MS + 120_000 }),
      ]),
    ).toEqual([]);
  });

  it('exclude a reset-failed that only prepared a restart', () => {
    const reset = act('/bin/systemctl reset-failed -- fiberlb.service');
    const restart = act('/bin/systemctl restart -- fiberlb.service', { atMs: reset.atMs + 200 });
    expect(recent([reset, restart])).toEqual([
      expect.stringMatching(/^alice restarted fiberlb@node02/u) as unknown,
    ]);
    expect(recent([reset, { ...restart, user: 'bob' }])).toHaveLength(2);
  });

  it('are listed newest first', () => {
    const acts = [3, 1, 2].map((minutes) =>
      act('/bin/systemctl stop fiberlb', { atMs: WALL_MS - minutes * 60_000 }),
    );
    expect(recent(acts).map((words) => words.match(/\d min ago/u)?.[0])).toEqual([
      '1 min ago',
      '2 min ago',
      '3 min ago',
    ]);
  });

  it('exclude a command that a console sent at the same time', () => {
    const ours = act('/usr/bin/systemctl restart -- fiberlb.service');
    const sent: SentCommands = { node: 'node02', atMs: ours.atMs - 2000, commands: plan.commands };
    expect(recent([ours], [sent])).toEqual([]);
    expect(recent([ours], [{ ...sent, node: 'node01' }])).toHaveLength(1);
    expect(recent([ours], [{ ...sent, atMs: ours.atMs - 60_000 }])).toHaveLength(1);
    expect(recent([act('/usr/bin/systemctl restart fiberlb')], [sent])).toHaveLength(1);
  });
});

it('a star in a unit name matches any text', () => {
  expect(namesUnit('fiber*.service', ['fiberlb.service'])).toBe(true);
  expect(namesUnit('fiberlb.service', ['fiberlb.service'])).toBe(true);
  expect(namesUnit('fiber.service', ['fiberlb.service'])).toBe(false);
  expect(namesUnit('a*a', ['a'])).toBe(false);
});
