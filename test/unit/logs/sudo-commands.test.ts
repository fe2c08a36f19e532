/**
 * Tests how systemctl commands are parsed from the journal entries of sudo, and which of them are listed as recent
 * actions of other operators before a restart.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { recentSudoActions, type SentCommands } from '../../../src/act/audit/recent-actions.ts';
import { parseRecords } from '../../../src/logs/journal-record.ts';
import { type LoggedSudoCommand, namesUnit, parseSudoUnitCommands } from '../../../src/logs/sudo-commands.ts';
import { planRestart } from '../../helpers/plan-restart.ts';
import { healthyWorld, inventoryOf } from '../act/world.ts';

const parseJournalOutput = (
  stdout: string,
  node: string,
  time?: Parameters<typeof parseSudoUnitCommands>[2],
) => parseSudoUnitCommands(parseRecords(stdout), node, time);

/** The command in a log message of sudo, without its node and time. */
const parseMessage = (MESSAGE: string) => {
  const [parsed] = parseSudoUnitCommands(
    [{ atMs: 0, atUs: 0, fields: { SYSLOG_IDENTIFIER: 'sudo', MESSAGE } }],
    '',
  );
  return parsed && { user: parsed.user, argv: parsed.argv, verb: parsed.verb, units: parsed.units };
};

const WALL_MS = 1_700_000_000_000;
const sudoMessage = (command: string, fields = 'PWD=/home/alice ; USER=root'): string =>
  `alice : ${fields} ; COMMAND=${command}`;
const verbAndUnitsOf = (command: string) => {
  const found = parseMessage(sudoMessage(command));
  return found && [found.verb, ...found.units];
};
const journalLine = (message: unknown, more: Record<string, unknown> = {}): string =>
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
  it('a sudo log message is parsed into the user, the systemctl command and the units', () => {
    expect(parseMessage(sudoMessage('/usr/bin/systemctl restart chainfire'))).toEqual({
      user: 'alice',
      argv: ['systemctl', 'restart', 'chainfire'],
      verb: 'restart',
      units: ['chainfire.service'],
    });
    // NixOS pads the message with spaces and adds a TTY field.
    const padded =
      '     bob : TTY=pts/0 ; PWD=/ ; USER=root ; COMMAND=/run/current-system/sw/bin/systemctl stop x.service';
    expect(parseMessage(padded)).toMatchObject({ user: 'bob', verb: 'stop', units: ['x.service'] });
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
  ])('a state-changing command in the sudo log is parsed into a verb and units: %s', (command, expected) => {
    expect(verbAndUnitsOf(command)).toEqual(expected);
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
  ])("a sudo log entry that is not a valid action on the node's system units is ignored: %s", (command) => {
    expect(parseMessage(sudoMessage(command))).toBeUndefined();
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
  ])(
    'a sudo log message is ignored when sudo refused the command or the text cannot be trusted: %s',
    (message) => {
      expect(parseMessage(message)).toBeUndefined();
    },
  );

  it('the user, verb and units parsed from a sudo log message never contain unprintable characters', async () => {
    const token = fc.oneof(
      fc.string({ unit: 'binary' }),
      fc.constantFrom(' ; ', 'USER=root', 'COMMAND=', '*'),
    );
    await fc.assert(
      fc.property(fc.array(token), fc.string({ unit: 'binary' }), (words, user) => {
        const message = `${user} : PWD=/ ; USER=root ; COMMAND=/bin/systemctl restart ${words.join(' ')}`;
        const found = parseMessage(message);
        for (const text of found === undefined ? [] : [found.user, found.verb, ...found.units]) {
          expect(text).toMatch(/^[\x21-\x7e]+$/u);
        }
      }),
    );
  });
});

describe('the parser of sudo entries in the journal', () => {
  const message = sudoMessage('/usr/bin/systemctl restart chainfire');

  it('the sudo log parser converts entry times to the local clock if the boot ID is known, and otherwise keeps the time of the node', () => {
    const time = { boot: 'b'.repeat(32), readings: [{ atMs: 100_000, monotonicMs: 9000 }] };
    expect(parseJournalOutput(journalLine(message), 'node02', time)).toMatchObject([
      { node: 'node02', atMs: 96_000 },
    ]);
    const fastNodeClock = { ...time, readings: [{ atMs: 90_000, monotonicMs: 1000 }, ...time.readings] };
    expect(parseJournalOutput(journalLine(message), 'node02', fastNodeClock)).toMatchObject([
      { atMs: 95_000 },
    ]);
    expect(
      parseJournalOutput(journalLine(message), 'node02', { ...time, boot: 'c'.repeat(32) }),
    ).toMatchObject([{ atMs: WALL_MS }]);
    expect(parseJournalOutput(journalLine(message), 'node02')).toMatchObject([{ atMs: WALL_MS }]);
  });

  it.each([
    ['half a line', journalLine(message).slice(0, 60)],
    ['a message as a byte array', journalLine([...Buffer.from(message)])],
    ['several messages', journalLine([message, message])],
    ['no time', journalLine(message, { __REALTIME_TIMESTAMP: 5 })],
    ['another program', journalLine(message, { SYSLOG_IDENTIFIER: 'sudoku' })],
    ['logger -t sudo', journalLine(message, { _COMM: 'logger' })],
    ['systemd-cat -t sudo', journalLine(message, { _TRANSPORT: 'stdout' })],
    ['plain text', '-- No entries --'],
  ])('the sudo log parser skips an invalid entry: %s', (_, text) => {
    expect(parseJournalOutput(`${text}\n${journalLine(message)}\n`, 'node02')).toHaveLength(1);
  });

  it('the sudo log parser returns at most 100 entries', () => {
    expect(parseJournalOutput(`${journalLine(message)}\n`.repeat(500), 'node02')).toHaveLength(100);
  });
});

describe('recent sudo actions of others', () => {
  const world = healthyWorld(inventoryOf(3), WALL_MS);
  const plan = planRestart({
    cluster: world.cluster(),
    instance: 'fiberlb@node02',
    sudo: true,
  });
  const loggedCommand = (command: string, more: Partial<LoggedSudoCommand> = {}): LoggedSudoCommand => {
    const found = parseMessage(sudoMessage(command));
    if (found === undefined) throw new Error(command);
    return { node: 'node02', atMs: WALL_MS - 60_000, ...found, ...more };
  };
  const recentActionTexts = (
    commands: readonly LoggedSudoCommand[],
    sent: readonly SentCommands[] = [],
  ): readonly string[] => recentSudoActions(commands, sent, [plan], WALL_MS).map(({ text }) => text);

  it('the recent sudo actions shown before a restart include actions on the same unit and on the whole node', () => {
    expect(recentActionTexts([loggedCommand('/bin/systemctl restart iam fiberlb')])).toEqual([
      'alice restarted fiberlb@node02 1 min ago, with sudo on the node',
    ]);
    expect(recentActionTexts([loggedCommand('/bin/systemctl stop fiber*')])).toEqual([
      'alice stopped fiber*@node02 1 min ago, with sudo on the node',
    ]);
    expect(recentActionTexts([loggedCommand('/sbin/reboot')])).toEqual([
      'alice rebooted node02 1 min ago, with sudo on the node',
    ]);
  });

  it('the recent sudo actions shown before a restart exclude other units, other nodes, old entries and entries from the future', () => {
    const restart = '/bin/systemctl restart fiberlb';
    expect(
      recentActionTexts([
        loggedCommand('/bin/systemctl restart iam'),
        loggedCommand(restart, { node: 'node01' }),
        loggedCommand(restart, { atMs: WALL_MS - 601_000 }),
        loggedCommand(restart, { atMs: WALL_MS + 120_000 }),
      ]),
    ).toEqual([]);
  });

  it('the recent sudo actions shown before a restart exclude a reset-failed that only prepared a restart', () => {
    const reset = loggedCommand('/bin/systemctl reset-failed -- fiberlb.service');
    const restart = loggedCommand('/bin/systemctl restart -- fiberlb.service', { atMs: reset.atMs + 200 });
    expect(recentActionTexts([reset, restart])).toEqual([
      expect.stringMatching(/^alice restarted fiberlb@node02/u) as unknown,
    ]);
    expect(recentActionTexts([reset, { ...restart, user: 'bob' }])).toHaveLength(2);
  });

  it('the recent sudo actions shown before a restart are listed newest first', () => {
    const commands = [3, 1, 2].map((minutes) =>
      loggedCommand('/bin/systemctl stop fiberlb', { atMs: WALL_MS - minutes * 60_000 }),
    );
    expect(recentActionTexts(commands).map((words) => words.match(/\d min ago/u)?.[0])).toEqual([
      '1 min ago',
      '2 min ago',
      '3 min ago',
    ]);
  });

  it('the recent sudo actions shown before a restart exclude a logged command that plasmatop itself had just sent to that node', () => {
    const consoleCommand = loggedCommand('/usr/bin/systemctl restart -- fiberlb.service');
    const sent: SentCommands = { node: 'node02', atMs: consoleCommand.atMs - 2000, commands: plan.commands };
    expect(recentActionTexts([consoleCommand], [sent])).toEqual([]);
    expect(recentActionTexts([consoleCommand], [{ ...sent, node: 'node01' }])).toHaveLength(1);
    expect(
      recentActionTexts([consoleCommand], [{ ...sent, atMs: consoleCommand.atMs - 60_000 }]),
    ).toHaveLength(1);
    expect(recentActionTexts([loggedCommand('/usr/bin/systemctl restart fiberlb')], [sent])).toHaveLength(1);
  });
});

it('a star in a unit name matches any text', () => {
  expect(namesUnit('fiber*.service', ['fiberlb.service'])).toBe(true);
  expect(namesUnit('fiberlb.service', ['fiberlb.service'])).toBe(true);
  expect(namesUnit('fiber.service', ['fiberlb.service'])).toBe(false);
  expect(namesUnit('a*a', ['a'])).toBe(false);
});
