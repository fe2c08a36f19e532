/** Tests the measurement of flows, their comparison with the past, and the limits of control groups. */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { Suspicion } from '../../../../src/diagnose/signals/waits.ts';
import {
  limitsBetween,
  parseCgroupFiles,
  parseProcessGroups,
} from '../../../../src/observe/processes/limits.ts';
import {
  type Measurement,
  measureFlows,
  measureLookups,
  parseConnections,
} from '../../../../src/observe/sockets/connections.ts';
import { addReading, newFlowHistory } from '../../../../src/observe/sockets/flow-history.ts';

const measure = (lines: readonly string[]) =>
  measureFlows(parseConnections(lines, new Set([80]), (host) => !host.startsWith('10.')));

it('tells waiting connections from idle ones, in the output of ss from Debian 12', () => {
  // Two PHP workers wait for a provider over TLS 1.3, while they hold idle connections to PgBouncer and Redis.
  const text = readFileSync(new URL('../../../fixtures/traffic/ss-outgoing.out', import.meta.url), 'utf8');
  expect(
    measure(text.split('\n')).map(({ kind, host, samples }) => [kind, host, samples.map(({ ms }) => ms)]),
  ).toEqual([
    ['wait', '203.0.113.10', [2340, 2012]],
    ['wait', '10.77.0.11', [30_020]],
    ['wait', '10.77.0.12', [2456, 11_828]],
  ]);
});

it.each([
  ['10.0.0.2', 'rtt:41.2/20', []],
  ['10.0.0.2', 'rtt:240.5/3', ['slow-path']],
  ['192.0.2.9', 'rtt:2400.5/3', []],
  ['10.0.0.2', 'bytes_sent:1000 bytes_retrans:300', ['lossy-path']],
  ['10.0.0.2', 'bytes_sent:1000 bytes_retrans:300 dsack_dups:1', []],
  ['10.0.0.2', 'backoff:4 notsent:90000', []],
])('a connection from %s with %s gives %j', (host, info, kinds) => {
  const lines = [`ESTAB 0 0 10.0.0.1:80 ${host}:40000 cgroup:/system.slice/web.service`, `\t cubic ${info}`];
  expect(measure(lines).map(({ kind }) => kind)).toEqual(kinds);
});

it.each([
  ['a request', 3, ['wait']],
  ['a one-way stream', 900, []],
])('measures %s without an answer, with %i sent segments, as %j', (_, segments, kinds) => {
  const lines = [
    'ESTAB 0 0 10.0.0.1:40000 10.0.0.2:514 cgroup:/system.slice/web.service',
    `\t cubic data_segs_out:${segments} data_segs_in:2 lastsnd:2000 lastrcv:9000`,
  ];
  expect(measure(lines).map(({ kind }) => kind)).toEqual(kinds);
});

it('drops the addresses of outside clients from a slow path', () => {
  const lines = [7, 8, 9].flatMap((host) => [
    `ESTAB 0 0 10.0.0.1:80 192.0.2.${host}:40000 cgroup:/system.slice/web.service`,
    '\t cubic rtt:2400.5/3',
  ]);
  expect(measure(lines)).toMatchObject([{ kind: 'slow-path', host: '' }]);
});

it('counts an open DNS query as a wait', () => {
  expect(
    measureLookups(['0 0 10.0.0.1:41234 10.0.0.53:53 uid:33 cgroup:/system.slice/app.service <->']),
  ).toMatchObject([{ kind: 'wait', unit: 'app.service', host: '10.0.0.53', port: 53 }]);
});

describe('the history of a flow', () => {
  /** Returns a function that lets seconds pass with so many waiting requests, and returns the number of episodes. */
  const watch = () => {
    const history = newFlowHistory();
    let nowMs = 0;
    return (seconds: number, count: number, suspicion: Suspicion = 'none'): number => {
      let episodes = 0;
      for (const endMs = nowMs + seconds * 1000; nowMs < endMs; nowMs += 5000) {
        const samples = Array.from({ length: count }, (_, at) => ({ id: `${nowMs} ${at}`, ms: 4000 }));
        const wait: Measurement = {
          kind: 'wait',
          unit: 'app.service',
          host: '10.0.0.2',
          port: 6379,
          samples,
        };
        episodes = addReading(history, count > 0 ? [wait] : [], suspicion, nowMs).length;
      }
      return episodes;
    };
  };

  it('ignores a long poll that was always there, also during an incident', () => {
    const during = watch();
    expect([during(60, 2), during(60, 2, 'harmful'), during(5, 6, 'harmful')]).toEqual([0, 0, 1]);
  });

  it('does not learn a hang that is already there when the console opens', () => {
    const during = watch();
    during(15, 5);
    expect(during(900, 5, 'harmful')).toBe(1);
  });

  it('bridges a gap in a wait, and ends the wait afterwards', () => {
    const during = watch();
    expect([during(60, 0), during(5, 3), during(10, 0), during(10, 0)]).toEqual([0, 1, 1, 0]);
  });

  it('keeps a wait that few readings catch for as long as clients suffer', () => {
    const during = watch();
    expect([during(60, 0), during(5, 1), during(60, 0, 'harmful'), during(5, 0)]).toEqual([0, 1, 1, 0]);
  });

  it('gets used to a new wait that harms nobody, and forgets it after its end', () => {
    const during = watch();
    expect([during(60, 0), during(60, 2, 'unusual'), during(3600, 2, 'unusual')]).toEqual([0, 1, 0]);
    expect([during(700, 0), during(5, 2)]).toEqual([0, 1]);
  });
});

describe('the limits of a control group', () => {
  /** In `lines`, `#` is a counter that rises by 10 between the two readings. */
  const limitsOf = (lines: readonly string[], state = 'Ssl') => {
    const reading = (count: number) => ({
      processes: parseProcessGroups([`  812 ${state} 0::/shop.slice/app.service`]),
      locks: [],
      files: parseCgroupFiles(
        lines.map((line) => `/sys/fs/cgroup/shop.slice/${line.replace('#', `${count}`)}`),
      ),
    });
    return limitsBetween(['app.service'], reading(10), reading(20)).map(
      ({ kind, owner, value }) => `${kind} ${owner} ${value}`,
    );
  };
  const quota = ['cpu.max:2000 100000', 'cpu.stat:nr_periods #'];
  const high = ['app.service/memory.high:33554432', 'app.service/memory.events:high #'];

  it.each([
    ['the quota of a slice', [...quota, 'cpu.stat:nr_throttled #'], ['cpu shop.slice 2']],
    ['no quota that was reached only earlier', [...quota, 'cpu.stat:nr_throttled 9'], []],
    [
      'MemoryHigh',
      [...high, 'app.service/memory.pressure:some avg10=91.20 avg60=40.00'],
      ['memory app.service 33554432'],
    ],
    [
      'no MemoryHigh that costs little time',
      [...high, 'app.service/memory.pressure:some avg10=2.70 avg60=1.00'],
      [],
    ],
    ['TasksMax', ['app.service/pids.max:8', 'app.service/pids.events:max #'], ['tasks app.service 8']],
    ['a slow disk', ['app.service/io.pressure:some avg10=93.00 avg60=50.00'], ['disk app.service undefined']],
    ['nothing without the files', [], []],
  ])('include %s', (_, lines, expected) => expect(limitsOf(lines)).toEqual(expected));

  it('give way to a suspended process', () =>
    expect(limitsOf([], 'T')).toEqual(['suspended app.service 812']));

  it('are not read from a path that leaves the hierarchy', () => {
    expect(parseProcessGroups(['1 S 0::/../other.service', '2 S 0::/a$b.service'])).toEqual([]);
  });
});
