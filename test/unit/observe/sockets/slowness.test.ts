/**
 * Tests the evidence for slow services: network flows measured with `ss` (waits for a response, slow or lossy
 * paths), their comparison with a learned baseline, and exhausted cgroup limits.
 */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { addReading, newFlowHistory } from '../../../../src/analyse/flow-history.ts';
import { type FlowReading, measureFlows, measureLookups } from '../../../../src/analyse/flows.ts';
import { limitsBetween } from '../../../../src/analyse/limits.ts';
import type { Suspicion } from '../../../../src/model/focus.ts';
import { parseCgroupFiles, parseProcessGroups } from '../../../../src/observe/processes/limits.ts';
import { parseConnections, parseLookups } from '../../../../src/observe/sockets/connections.ts';

const measure = (lines: readonly string[]) =>
  measureFlows(parseConnections(lines, new Set([80]), (host) => !host.startsWith('10.')));

it('distinguishes waiting connections from idle ones, in the output of ss from Debian 12', () => {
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
])('classifies a connection from %s with the TCP statistics %s as %j', (host, info, kinds) => {
  const lines = [`ESTAB 0 0 10.0.0.1:80 ${host}:40000 cgroup:/system.slice/web.service`, `\t cubic ${info}`];
  expect(measure(lines).map(({ kind }) => kind)).toEqual(kinds);
});

it.each([
  ['a request', 3, ['wait']],
  ['a one-way stream', 900, []],
])('classifies %s with %i sent segments and no response as %j', (_, segments, kinds) => {
  const lines = [
    'ESTAB 0 0 10.0.0.1:40000 10.0.0.2:514 cgroup:/system.slice/web.service',
    `\t cubic data_segs_out:${segments} data_segs_in:2 lastsnd:2000 lastrcv:9000`,
  ];
  expect(measure(lines).map(({ kind }) => kind)).toEqual(kinds);
});

describe('a client whose last data has no answer', () => {
  const client = (info: string, port = 40_000) => [
    `ESTAB 0 0 10.0.0.1:${port} 10.0.0.2:6800 cgroup:/system.slice/web.service`,
    `\t cubic data_segs_out:3 ${info}`,
  ];
  /** The timers of a healthy Ceph gateway that has acknowledged a message of an OSD. */
  const ACKNOWLEDGED = 'data_segs_in:78 lastsnd:4140 lastrcv:4140 lastack:4096';

  it('may be idle if it has sent directly after it received a message', () => {
    expect(measure(client(ACKNOWLEDGED))).toMatchObject([{ kind: 'wait', mayBeIdle: true }]);
  });

  it.each([
    ['it has sent after a pause', client('data_segs_in:78 lastsnd:4140 lastrcv:9000 lastack:4096')],
    ['it has never received anything', client('lastsnd:4140 lastrcv:4144 lastack:4140')],
    [
      'it has received only a TLS handshake, which ended after its request',
      [
        'ESTAB 0 0 10.0.0.1:40000 192.0.2.7:443 cgroup:/system.slice/web.service',
        '\t cubic data_segs_out:3 data_segs_in:4 lastsnd:4140 lastrcv:4128 lastack:4128',
      ],
    ],
    ['a heartbeat is overdue', client('data_segs_in:78 lastsnd:6140 lastrcv:6140 lastack:6096')],
    ['its data is still in flight', client(`${ACKNOWLEDGED} unacked:1`)],
    ['a second connection waits too', [...client(ACKNOWLEDGED), ...client(ACKNOWLEDGED, 40_001)]],
  ])('definitely waits if %s', (_, lines) => {
    expect(measure(lines)).toMatchObject([{ kind: 'wait', mayBeIdle: false }]);
  });

  it.each([
    [8, false],
    [60, true],
  ])('has %i idle connections beside it, and may be idle too: %s', (count, mayBeIdle) => {
    const idle = Array.from({ length: count }, (_, index) =>
      client('data_segs_in:3 lastsnd:21600 lastrcv:21600 lastack:21600', 41_000 + index),
    );
    const lines = [...client('data_segs_in:3 lastsnd:21600 lastrcv:21600 lastack:21596'), ...idle.flat()];
    expect(measure(lines).filter(({ kind }) => kind === 'wait')).toMatchObject([{ mayBeIdle }]);
  });

  it('has a definite wait that excludes the readings in which it may have been idle', () => {
    const history = newFlowHistory();
    const add = (ms: number, mayBeIdle: boolean, nowMs: number) => {
      const flow = { unit: 'app.service', host: '10.0.0.2', port: 6379, samples: [{ id: 'a#1', ms }] };
      return addReading(history, [{ ...flow, kind: 'wait', mayBeIdle }], 'none', nowMs);
    };
    add(350, false, 0);
    expect(add(4140, true, 5000)).toMatchObject([{ ms: 4140, definiteMs: 350 }]);
  });
});

it('omits the addresses of external clients when it reports a slow network path', () => {
  const lines = [7, 8, 9].flatMap((host) => [
    `ESTAB 0 0 10.0.0.1:80 192.0.2.${host}:40000 cgroup:/system.slice/web.service`,
    '\t cubic rtt:2400.5/3',
  ]);
  expect(measure(lines)).toMatchObject([{ kind: 'slow-path', host: '' }]);
});

it('an open socket to a DNS server shows that its unit is waiting for that server', () => {
  expect(
    measureLookups(
      parseLookups(['0 0 10.0.0.1:41234 10.0.0.53:53 uid:33 cgroup:/system.slice/app.service <->']),
    ),
  ).toMatchObject([{ kind: 'wait', unit: 'app.service', host: '10.0.0.53', port: 53 }]);
});

describe('a wait for a network peer', () => {
  /**
   * Returns a function that simulates `seconds` with `count` waiting requests, and returns the number of anomalies.
   * The suspicion 'harmful' means that clients are affected.
   */
  const createSimulation = () => {
    const history = newFlowHistory();
    let nowMs = 0;
    return (seconds: number, count: number, suspicion: Suspicion = 'none'): number => {
      let episodes = 0;
      for (const endMs = nowMs + seconds * 1000; nowMs < endMs; nowMs += 5000) {
        const samples = Array.from({ length: count }, (_, index) => ({ id: `${nowMs} ${index}`, ms: 4000 }));
        const wait: FlowReading = {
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

  it('waits for a peer that have always been present, such as long polls, are not reported in an incident unless their number grows', () => {
    const simulate = createSimulation();
    expect([simulate(60, 2), simulate(60, 2, 'harmful'), simulate(5, 6, 'harmful')]).toEqual([0, 0, 1]);
  });

  it('a wait for a network peer that affects clients stays reported after 15 minutes, even if the wait predates monitoring', () => {
    const simulate = createSimulation();
    simulate(15, 5);
    expect(simulate(900, 5, 'harmful')).toBe(1);
  });

  it('a new wait for a network peer stays reported for 10 s after its last observation', () => {
    const simulate = createSimulation();
    expect([simulate(60, 0), simulate(5, 3), simulate(10, 0), simulate(10, 0)]).toEqual([0, 1, 1, 0]);
  });

  it('a wait for a network peer that was observed once stays reported until the affected clients recover', () => {
    const simulate = createSimulation();
    expect([simulate(60, 0), simulate(5, 1), simulate(60, 0, 'harmful'), simulate(5, 0)]).toEqual([
      0, 1, 1, 0,
    ]);
  });

  it('a harmless wait for a network peer stops being reported within an hour, but is reported again on returning after a long gap', () => {
    const simulate = createSimulation();
    expect([simulate(60, 0), simulate(60, 2, 'unusual'), simulate(3600, 2, 'unusual')]).toEqual([0, 1, 0]);
    expect([simulate(700, 0), simulate(5, 2)]).toEqual([0, 1]);
  });
});

describe('the search for resource limits that slow a unit down', () => {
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
  ])('two cgroup readings reveal which resource limit, if any, slows a unit down: %s', (_, lines, expected) =>
    expect(limitsOf(lines)).toEqual(expected),
  );

  it('a unit whose process is in state T is reported as suspended', () =>
    expect(limitsOf([], 'T')).toEqual(['suspended app.service 812']));

  it('parseProcessGroups ignores a cgroup path that contains ".." or a shell metacharacter', () => {
    expect(parseProcessGroups(['1 S 0::/../other.service', '2 S 0::/a$b.service'])).toEqual([]);
  });
});
