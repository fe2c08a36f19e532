/**
 * Tests the backend states derived from real HAProxy journals, each replayed up to the line that contains a given
 * text.
 */
import { describe, expect, test } from 'vitest';
import {
  addBalancerEntry,
  type BalancerEntry,
  drainsIn,
  isAboutBackend,
  newBalancerLog,
} from '../../../src/logs/backend-events.ts';
import { backendsAfter, entriesUntil, HAPROXY_VERSIONS } from '../../helpers/haproxy-journal.ts';

/** The number of usable servers and the list of unusable ones; undefined if the backend has no problem. */
const backendSummary = (entries: readonly BalancerEntry[], backend = 'web') => {
  const found = backendsAfter(entries).find(({ name }) => name === backend);
  const servers = found?.unusable.map(({ name, state }) => `${name} ${state}`).toSorted();
  return found && `${found.usable} usable: ${servers?.join(', ')}`;
};

describe.each(HAPROXY_VERSIONS)('HAProxy %s', (version) => {
  const entriesUpTo = (lastLine: string) => entriesUntil(lastLine, version);

  test.each([
    ['web/web1 is DOWN', '2 usable: web1 down'],
    ['web/web2 is DOWN', '1 usable: web1 down, web2 down'],
    ['web/spare is DOWN', '0 usable: spare down, web1 down, web2 down'],
    ['web/spare is UP', '1 usable: web1 down, web2 down'],
    ['web/web2 is UP', undefined],
    ['web/spare enters drain', '0 usable: spare maintenance, web1 maintenance, web2 maintenance'],
    ['web/web1 is UP (leaving', '1 usable: spare maintenance, web2 maintenance'],
    ['web/spare is UP/READY', undefined],
    ['was DOWN and now enters', '2 usable: web1 maintenance'],
    ['is DOWN (leaving', '2 usable: web1 down'],
  ])(
    'a backend\'s usable and unusable servers are derived from the HAProxy log: after "%s"',
    (lastLine, expected) => {
      expect(backendSummary(entriesUpTo(lastLine))).toBe(expected);
    },
  );

  test.each([
    ['web/spare enters drain', ['web1', 'spare']],
    ['web/spare is going DOWN for maintenance', ['web1']],
    ['web/web1 is UP (leaving', []],
    ['is DOWN (leaving', []],
  ])('after "%s", the drained servers are %j', (lastLine, expected) => {
    const log = newBalancerLog();
    for (const entry of entriesUpTo(lastLine)) addBalancerEntry(log, entry);
    expect(drainsIn(log).map(({ name }) => name)).toEqual(expected);
  });

  test('a server that is down has the logged failure reason', () => {
    const reasons = backendsAfter(entriesUpTo('web/web1 is DOWN')).map(({ unusable }) => unusable[0]?.reason);
    expect(reasons).toEqual([
      'Layer4 connection problem: Connection refused',
      'Layer7 wrong status, code: 503',
      'Layer7 wrong status, code: 503',
    ]);
  });

  test('a failed HAProxy reload keeps the server states, and a successful reload resets the states', () => {
    const all = entriesUpTo('');
    const end = all.findLastIndex(({ text }) => text.includes('web/web2 is DOWN'));
    const beforeLastReload = all.slice(0, end + 1);
    expect(backendSummary(beforeLastReload)).toBe('1 usable: web1 down, web2 down');
    expect(backendSummary(all)).toBeUndefined();
    expect(backendSummary(all, 'mail')).toBe('0 usable: mx1 down');
  });

  test.each([true, false])(
    'either the syslog lines or the stdout lines of HAProxy suffice to derive the server states (syslog: %s)',
    (isSyslog) => {
      const entries = entriesUpTo('web/spare is UP')
        .slice(0, -1)
        .filter((entry) => entry.isSyslog === isSyslog);
      expect(backendSummary(entries)).toBe('0 usable: spare down, web1 down, web2 down');
    },
  );

  test('log lines about server states are recognised as backend events, and other lines are not', () => {
    for (const { text } of entriesUpTo(''))
      expect(isAboutBackend(text), text).toBe(/Server \w+\/|no server/iu.test(text));
  });
});

// Since version 3.1, a worker is announced before it has loaded its configuration.
test.each([
  ['web/spare is DOWN', '0 usable: spare down, web1 down, web2 down'],
  ['web/spare enters drain', '0 usable: spare maintenance, web1 maintenance, web2 maintenance'],
  ['Failed to load worker', '2 usable: web1 down'],
  ['Former worker', undefined],
])('derives the server states of HAProxy 3.5 after the log line "%s"', (lastLine, expected) => {
  expect(backendSummary(entriesUntil(lastLine, '3.5-dev5'))).toBe(expected);
});

describe.each(['2.6.12', '3.5-dev5'])('HAProxy %s with a server state file', (version) => {
  const afterReload = entriesUntil('web/web1 is UP', `${version}-state-file`).slice(0, -1);

  test('with a server state file, a down server keeps its state and failure reason across an HAProxy reload', () => {
    expect(backendsAfter(afterReload).find(({ name }) => name === 'mail')).toMatchObject({
      usable: 0,
      unusable: [{ name: 'mx1', state: 'down', reason: expect.stringContaining('Connection refused') }],
    });
  });

  test('with a server state file, a server in maintenance is listed as in maintenance, not down, after an HAProxy reload', () => {
    expect(backendSummary(afterReload)).toContain('web1 down, web2 maintenance');
    // Only the older version logs, after the reload, that the spare server is still drained.
    const spare = version === '2.6.12' ? 'spare maintenance, ' : '';
    expect(backendSummary(entriesUntil('', `${version}-state-file`))).toBe(
      `1 usable: ${spare}web2 maintenance`,
    );
  });
});

test('a backend is lost only after it has had no server for longer than a failover', () => {
  const entries = entriesUntil('web/spare is DOWN');
  const lostAfter = (ms: number) => backendsAfter(entries, ms).find(({ name }) => name === 'web')?.lostMs;
  expect(lostAfter(9000)).toBeUndefined();
  expect(lostAfter(10_000)).toBe(entries.at(-1)?.atMs);
});

test('a brief second primary during a switchover does not raise the expected server count', () => {
  const entries = entriesUntil('db1 is DOWN');
  const upMs = entries.find(({ text }) => text.includes('db2 is UP'))?.atMs ?? 0;
  const quickSwitchover = entries.map((entry) => ({ ...entry, atMs: Math.min(entry.atMs, upMs + 2000) }));
  expect(backendsAfter(quickSwitchover).find(({ name }) => name === 'postgresql')).toMatchObject({
    usable: 1,
    usual: 1,
  });
});

test('a server that keeps going down is flapping, also while it is up', () => {
  const entries = entriesUntil('web/web2 is UP');
  const cycle = entries.filter(({ text }) => text.startsWith('Server web/web1'));
  const repeated = [...entries, ...cycle, ...cycle, ...cycle].map((entry) => ({ ...entry, atMs: 0 }));
  const flappingAfter = (ms: number) =>
    backendsAfter(repeated, ms).find(({ name }) => name === 'web')?.flapping;
  expect(flappingAfter(1000)).toMatchObject({ name: 'web1', reason: 'Layer7 wrong status, code: 503' });
  expect(flappingAfter(200_000)).toBeUndefined();
});

describe('a "server is DOWN" message forged through a request header', () => {
  const healthy = entriesUntil('web/web2 is UP');
  const { pid } = healthy.at(-1) as BalancerEntry;
  const forgedMessage =
    'Server web/web1 is DOWN, reason: Layer4 timeout. 0 active and 0 backup servers left. 0 in queue.';
  const onStdout = { pid, isSyslog: false, priority: 6, atMs: healthy.at(-1)?.atMs ?? 0 };
  const stateWith = (entry: Partial<BalancerEntry> & { text: string }) =>
    backendSummary([...healthy, { ...onStdout, ...entry }]);

  test('a "server is DOWN" message with HAProxy\'s genuine prefix and process id marks the server as down', () => {
    expect(stateWith({ text: `[WARNING]  (${pid}) : ${forgedMessage}` })).toBe('0 usable: web1 down');
  });

  test.each([
    ['in syslog', { text: forgedMessage, isSyslog: true }],
    ['in syslog, as a failed request', { text: forgedMessage, isSyslog: true, priority: 3 }],
    ['on stdout', { text: forgedMessage }],
    ['with a wrong process id', { text: `[WARNING]  (1) : ${forgedMessage}` }],
    ['before the other fields', { text: `[WARNING]  (${pid}) : ${forgedMessage} 200 "GET / HTTP/1.1"` }],
    ['after the other fields', { text: `192.0.2.7:4711 200 [WARNING]  (${pid}) : ${forgedMessage}` }],
    ['with padding', { text: `[WARNING]  (${pid}) : ${forgedMessage.replace('Layer4', 'x'.repeat(900))}` }],
  ])('a "server is DOWN" message forged by a client is ignored: %s', (_, entry) => {
    expect(stateWith(entry)).toBeUndefined();
  });
});

test('a drain that a state file carries over a reload keeps its time', () => {
  const entries = entriesUntil('', '2.6.12-state-file');
  const log = newBalancerLog();
  for (const [atMs, entry] of entries.entries()) addBalancerEntry(log, { ...entry, atMs });
  const sinceMs = entries.findIndex(({ text }) => text.includes('web/spare enters drain'));
  expect(drainsIn(log)).toEqual([{ backend: 'web', name: 'spare', sinceMs }]);
});
