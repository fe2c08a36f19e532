/** Tests the journal search against a test SSH server that replays the output of real journalctl versions. */

import { expect, it, onTestFinished } from 'vitest';
import type { LogBatch, LogSource } from '../../../src/logs/log-types.ts';
import { searchJournals } from '../../../src/observe/journal/journal-search.ts';
import { openSshPool } from '../../helpers/ssh-pool.ts';
import { finishCommand, startSshServer } from '../../helpers/ssh-server.ts';

const journalEntry = (fields: object): string =>
  `${JSON.stringify({ __REALTIME_TIMESTAMP: '1798290000000000', MESSAGE: 'Out of memory', ...fields })}\n`;
const PERMISSION_HINT = 'Hint: You are currently not seeing messages from other users and the system.\n';

it.each([
  [
    'a kernel message',
    journalEntry({ _TRANSPORT: 'kernel' }),
    '',
    0,
    ['kernel'],
    /"read","isTruncated":false/u,
  ],
  [
    'a message that only claims to be from the kernel',
    journalEntry({ SYSLOG_IDENTIFIER: 'kernel' }),
    '',
    0,
    ['(kernel)'],
    /"read"/u,
  ],
  [
    'more lines than the limit',
    journalEntry({ _SYSTEMD_UNIT: 'a\u001b[2J' }).repeat(2),
    '',
    0,
    [expect.not.stringContaining('\u001b')],
    /"isTruncated":true/u,
  ],
  [
    'only the messages of the login user',
    journalEntry({ _SYSTEMD_UNIT: 'a.scope' }),
    PERMISSION_HINT,
    0,
    ['a.scope'],
    /whole journal/u,
  ],
  [
    'more lines than the limit, and only those of the login user',
    journalEntry({ _SYSTEMD_UNIT: 'a.scope' }).repeat(2),
    PERMISSION_HINT,
    0,
    ['a.scope'],
    /whole journal.*"isTruncated":true/u,
  ],
  [
    'an error about missing PCRE2 support',
    '',
    'Compiled without pattern matching support\n',
    1,
    [],
    /cannot search/u,
  ],
  [
    'partial output and a timeout',
    journalEntry({ _SYSTEMD_UNIT: 'a.scope' }),
    '',
    124,
    ['a.scope'],
    /ended after 20 s/u,
  ],
  ['a refusal by a command filter', '', 'only read-only commands are allowed\n', 126, [], /command filter/u],
])(
  'a journal search reports its matches and whether it is complete when a node returns %s',
  async (_, stdout, stderr, exitCode, expectedUnits, expectedSource) => {
    const server = await startSshServer({
      exec: (command, channel) =>
        command.includes('sudo -n')
          ? finishCommand(channel, 1, '', 'sudo: a password is required\n')
          : finishCommand(
              channel,
              exitCode,
              stdout,
              stderr === PERMISSION_HINT && command.includes('json') ? '' : stderr,
            ),
    });
    onTestFinished(() => server.close());
    const { connection } = openSshPool(server.configFile);
    const results: [LogBatch, LogSource][] = [];
    await searchJournals(
      [{ node: 'node01', units: [] }],
      { pattern: 'memory', withinMs: 1000, lines: 1 },
      {
        connection: () => connection,
        sudo: true,
        signal: new AbortController().signal,
        onResult: (...result) => results.push(result),
      },
    );
    expect(results[0]?.[0].entries.map(({ line }) => line.unit)).toEqual(expectedUnits);
    expect(JSON.stringify(results[0]?.[1])).toMatch(expectedSource);
  },
);

it.each([
  ['of memory', 'read'],
  ['Échec', 'failed'],
])(
  'a search for %j that a command filter refuses is retried with a simpler pattern, and ends in the state %s',
  async (pattern, state) => {
    const server = await startSshServer({
      exec: (command, channel) =>
        /[(|]|\P{ASCII}/u.test(command)
          ? finishCommand(channel, 126)
          : finishCommand(channel, 0, journalEntry({ _TRANSPORT: 'kernel' })),
    });
    onTestFinished(() => server.close());
    const { connection } = openSshPool(server.configFile);
    const results: unknown[] = [];
    await searchJournals(
      [{ node: 'node01', units: [] }],
      { pattern, withinMs: 1000, lines: 1 },
      {
        connection: () => connection,
        sudo: false,
        signal: new AbortController().signal,
        onResult: ({ entries }, source) => results.push(entries.length, source.state),
      },
    );
    expect(results).toEqual([1, state]);
  },
);
