/** The state of backends, from the journal of a real HAProxy. */
import { describe, expect, test } from 'vitest';
import { type BalancerEntry, isAboutBackend } from '../../../src/logs/backend-events.ts';
import { backendsAfter, entriesUntil, HAPROXY_VERSIONS } from '../../helpers/haproxy-journal.ts';

const stateOf = (entries: readonly BalancerEntry[], backend = 'web') => {
  const found = backendsAfter(entries).find(({ name }) => name === backend);
  const servers = found?.unusable.map(({ name, state }) => `${name} ${state}`).toSorted();
  return found && `${found.usable} usable: ${servers?.join(', ')}`;
};

describe.each(HAPROXY_VERSIONS)('HAProxy %s', (version) => {
  const until = (last: string) => entriesUntil(last, version);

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
  ])('the state after "%s"', (last, expected) => {
    expect(stateOf(until(last))).toBe(expected);
  });

  test('a server keeps its reason', () => {
    const reasons = backendsAfter(until('web/web1 is DOWN')).map(({ unusable }) => unusable[0]?.reason);
    expect(reasons).toEqual([
      'Layer4 connection problem: Connection refused',
      'Layer7 wrong status, code: 503',
      'Layer7 wrong status, code: 503',
    ]);
  });

  test('a failed reload keeps the state, and a successful one ends it', () => {
    const all = until('');
    const end = all.findLastIndex(({ text }) => text.includes('web/web2 is DOWN'));
    const beforeLastReload = all.slice(0, end + 1);
    expect(stateOf(beforeLastReload)).toBe('1 usable: web1 down, web2 down');
    expect(stateOf(all)).toBeUndefined();
    expect(stateOf(all, 'mail')).toBe('0 usable: mx1 down');
  });

  test.each([true, false])('one copy of the lines is enough (syslog: %s)', (isSyslog) => {
    const entries = until('web/spare is UP')
      .slice(0, -1)
      .filter((entry) => entry.isSyslog === isSyslog);
    expect(stateOf(entries)).toBe('0 usable: spare down, web1 down, web2 down');
  });

  test('the lines about servers are recognised, and no others', () => {
    for (const { text } of until(''))
      expect(isAboutBackend(text), text).toBe(/Server \w+\/|no server/iu.test(text));
  });
});

// Since version 3.1, a worker is announced before it has loaded its configuration.
test.each([
  ['web/spare is DOWN', '0 usable: spare down, web1 down, web2 down'],
  ['web/spare enters drain', '0 usable: spare maintenance, web1 maintenance, web2 maintenance'],
  ['Failed to load worker', '2 usable: web1 down'],
  ['Former worker', undefined],
])('the state of HAProxy 3.5 after "%s"', (last, expected) => {
  expect(stateOf(entriesUntil(last, '3.5-dev5'))).toBe(expected);
});

describe.each(['2.6.12', '3.5-dev5'])('HAProxy %s with a server state file', (version) => {
  const afterReload = entriesUntil('web/web1 is UP', `${version}-state-file`).slice(0, -1);

  test('a server stays down after a reload, with its reason', () => {
    expect(backendsAfter(afterReload).find(({ name }) => name === 'mail')).toMatchObject({
      usable: 0,
      unusable: [{ name: 'mx1', state: 'down', reason: expect.stringContaining('Connection refused') }],
    });
  });

  test('a server in maintenance does not become a failed one', () => {
    expect(stateOf(afterReload)).toContain('web1 down, web2 maintenance');
    expect(stateOf(entriesUntil('', `${version}-state-file`))).toBe('1 usable: web2 maintenance');
  });
});

test('a backend is lost only after it has had no server for longer than a failover', () => {
  const entries = entriesUntil('web/spare is DOWN');
  const lostAfter = (ms: number) => backendsAfter(entries, ms).find(({ name }) => name === 'web')?.lostMs;
  expect(lostAfter(9000)).toBeUndefined();
  expect(lostAfter(10_000)).toBe(entries.at(-1)?.atMs);
});

test('two primaries during a switchover do not become the usual number of servers', () => {
  const entries = entriesUntil('db1 is DOWN');
  const upMs = entries.find(({ text }) => text.includes('db2 is UP'))?.atMs ?? 0;
  const quick = entries.map((entry) => ({ ...entry, atMs: Math.min(entry.atMs, upMs + 2000) }));
  expect(backendsAfter(quick).find(({ name }) => name === 'postgresql')).toMatchObject({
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

describe('a visitor whose header begins the line of a request', () => {
  const healthy = entriesUntil('web/web2 is UP');
  const { pid } = healthy.at(-1) as BalancerEntry;
  const claim =
    'Server web/web1 is DOWN, reason: Layer4 timeout. 0 active and 0 backup servers left. 0 in queue.';
  const onStdout = { pid, isSyslog: false, priority: 6, atMs: healthy.at(-1)?.atMs ?? 0 };
  const stateWith = (entry: Partial<BalancerEntry> & { text: string }) =>
    stateOf([...healthy, { ...onStdout, ...entry }]);

  test('has a text that would count if HAProxy had written it', () => {
    expect(stateWith({ text: `[WARNING]  (${pid}) : ${claim}` })).toBe('0 usable: web1 down');
  });

  test.each([
    ['in syslog', { text: claim, isSyslog: true }],
    ['in syslog, as a failed request', { text: claim, isSyslog: true, priority: 3 }],
    ['on stdout', { text: claim }],
    ['with a wrong process id', { text: `[WARNING]  (1) : ${claim}` }],
    ['before the other fields', { text: `[WARNING]  (${pid}) : ${claim} 200 "GET / HTTP/1.1"` }],
    ['after the other fields', { text: `192.0.2.7:4711 200 [WARNING]  (${pid}) : ${claim}` }],
    ['with padding', { text: `[WARNING]  (${pid}) : ${claim.replace('Layer4', 'x'.repeat(900))}` }],
  ])('cannot report a server as down %s', (_, entry) => {
    expect(stateWith(entry)).toBeUndefined();
  });
});
