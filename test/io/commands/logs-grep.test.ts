/** Searches over ssh the journals of nodes that answer as real ones did. */
import { expect, it, onTestFinished } from 'vitest';
import type { LogBatch, LogSource } from '../../../src/logs/log-types.ts';
import { searchJournals } from '../../../src/observe/journal/journal-search.ts';
import { linksTo } from '../../helpers/open-links.ts';
import { answer, startSshServer } from '../../helpers/ssh-server.ts';

const entry = (fields: object): string =>
  `${JSON.stringify({ __REALTIME_TIMESTAMP: '1798290000000000', MESSAGE: 'Out of memory', ...fields })}\n`;
const HINT = 'Hint: You are currently not seeing messages from other users and the system.\n';

it.each([
  ['the kernel', entry({ _TRANSPORT: 'kernel' }), '', 0, ['kernel'], /"read","isCut":false/u],
  ['a false kernel', entry({ SYSLOG_IDENTIFIER: 'kernel' }), '', 0, ['(kernel)'], /"read"/u],
  [
    'too much',
    entry({ _SYSTEMD_UNIT: 'a\u001b[2J' }).repeat(2),
    '',
    0,
    [expect.not.stringContaining('\u001b')],
    /"isCut":true/u,
  ],
  ['its own lines only', entry({ _SYSTEMD_UNIT: 'a.scope' }), HINT, 0, ['a.scope'], /whole journal/u],
  ['no PCRE2', '', 'Compiled without pattern matching support\n', 1, [], /cannot search/u],
  ['no end', entry({ _SYSTEMD_UNIT: 'a.scope' }), '', 124, ['a.scope'], /ended after 20 s/u],
  ['a filter', '', 'only read-only commands are allowed\n', 126, [], /command filter/u],
])('a node that answers with %s', async (_, stdout, stderr, code, units, said) => {
  const server = await startSshServer({
    exec: (command, channel) =>
      command.includes('sudo -n')
        ? answer(channel, 1, '', 'sudo: a password is required\n')
        : answer(channel, code, stdout, stderr === HINT && command.includes('json') ? '' : stderr),
  });
  onTestFinished(() => server.close());
  const { connection } = linksTo(server.configFile);
  const heard: [LogBatch, LogSource][] = [];
  await searchJournals(
    [{ node: 'node01', units: [] }],
    { pattern: 'memory', withinMs: 1000, lines: 1 },
    {
      connection: () => connection,
      sudo: true,
      signal: new AbortController().signal,
      onResult: (...one) => heard.push(one),
    },
  );
  expect(heard[0]?.[0].entries.map(({ line }) => line.unit)).toEqual(units);
  expect(JSON.stringify(heard[0]?.[1])).toMatch(said);
});

it.each([
  ['of memory', 'read'],
  ['Échec', 'failed'],
])(
  'searches for %j as it is written where a filter refuses more, and calls that %s',
  async (pattern, state) => {
    const server = await startSshServer({
      exec: (command, channel) =>
        /[(|]|\P{ASCII}/u.test(command)
          ? answer(channel, 126)
          : answer(channel, 0, entry({ _TRANSPORT: 'kernel' })),
    });
    onTestFinished(() => server.close());
    const { connection } = linksTo(server.configFile);
    const heard: unknown[] = [];
    await searchJournals(
      [{ node: 'node01', units: [] }],
      { pattern, withinMs: 1000, lines: 1 },
      {
        connection: () => connection,
        sudo: false,
        signal: new AbortController().signal,
        onResult: ({ entries }, source) => heard.push(entries.length, source.state),
      },
    );
    expect(heard).toEqual([1, state]);
  },
);
