/**
 * Tests how slow and failing requests are traced to a waiting connection, a resource limit, a logged error or a
 * change. The site runs the chain proxy → web → app → pooler → database on node01 (10.0.0.1) and node02 (10.0.0.2).
 */

import { describe, expect, it } from 'vitest';
import { statusText } from '../../../src/commands/status/text.ts';
import { evidenceOfHeadline, headlineClues } from '../../../src/diagnose/clues/clues.ts';
import { evidenceChainThrough } from '../../../src/diagnose/clues/evidence.ts';
import { evaluateCluster } from '../../../src/diagnose/evaluate.ts';
import { evidenceName } from '../../../src/diagnose/reasons/cause-text.ts';
import { suspectUnitsOn } from '../../../src/diagnose/signals/waits.ts';
import { sentenceWithCauseNote } from '../../../src/diagnose/summary/headline.ts';
import type { InstanceState } from '../../../src/model/cluster.ts';
import type { Finding } from '../../../src/model/finding.ts';
import type { ErrorPattern } from '../../../src/model/log.ts';
import type { Observation } from '../../../src/model/observation.ts';
import type { Service } from '../../../src/model/topology.ts';
import type { NodeWaits, PeerWait } from '../../../src/model/traffic.ts';
import { smallWorld } from '../act/plan/small-cluster.ts';
import { evaluateSiteWith, requestFailure, siteWorldWith, trafficOn } from './web-site.ts';
import {
  advanceClock,
  afterPolls,
  evaluateWorld,
  makeUnit,
  passingProbe,
  START_MS,
  withObservations,
  withSnapshot,
} from './world.ts';

const slowRequests = trafficOn('node02', {
  failedShare: 0.9,
  failures: [requestFailure({ outcome: 'slow' })],
});
const failedRequests = trafficOn('node02', {
  failedShare: 0.9,
  failures: [requestFailure({ outcome: '500' })],
});

/** An observation of the connections of a node. */
const socketsOn = (node: string, facts: Partial<NodeWaits>): Observation => ({
  kind: 'waits',
  node,
  response: { waits: [], listeners: [], hasBaseline: true, ...facts },
});
/** `count` connections of a service to a host and port; `ms` is their round trip or waiting time. */
const connectionsTo = (service: string, host: string, port: number, count: number, ms = 0) => ({
  ...{ unit: `${service}.service`, host, port, count, ms, sinceMs: START_MS },
});
/** Four connections on which a service has waited 3 s for this host and port. */
const waitingOn = (
  service: string,
  host: string,
  port: number,
  overrides: Partial<PeerWait> = {},
): PeerWait => ({
  ...connectionsTo(service, host, port, 4),
  isConnecting: false,
  waitMs: 3000,
  requests: 9,
  connections: 4,
  lastMs: START_MS + 12_000,
  ...overrides,
});
/** The service is throttled by CPUQuota=5% on node01. */
const cpuThrottled = (service: string): Observation => ({
  kind: 'limits',
  node: 'node01',
  response: [
    { unit: `${service}.service`, kind: 'cpu', owner: `${service}.service`, value: 5, sinceMs: START_MS },
  ],
});
/** The service repeats this new error on node02. */
const logErrorOf = (service: string, text: string, sinceMs = START_MS): Observation => ({
  kind: 'logErrors',
  node: 'node02',
  response: {
    errors: [{ unit: `${service}.service`, text, priority: 6, sinceMs, perMinute: 60, isNew: true }],
  },
});
const causeIds = (...observations: readonly Observation[]) =>
  evaluateSiteWith(observations).causes.map(({ id }) => id);

describe('a CPU quota', () => {
  it('a CPU quota is the root of the evidence chain that leads from slow requests through the waiting services', () => {
    const cluster = evaluateSiteWith([
      slowRequests,
      socketsOn('node02', { waits: [waitingOn('app', '10.0.0.1', 6432)] }),
      cpuThrottled('pooler'),
    ]);
    expect(cluster.headline.sentence).toBe('pooler on node01 is throttled by CPUQuota=5%.');
    const chain = evidenceChainThrough(cluster, cluster.instances.get('app@node02') as InstanceState);
    expect(chain.map((link) => [evidenceName(link), link.basis])).toEqual([
      ['users', 'dependency'],
      ['web@node02', 'dependency'],
      ['app@node02', 'observed-wait'],
      ['pooler on node01', undefined],
    ]);
  });

  it('a CPU quota is not a cause unless requests are slow and their service depends on the throttled unit', () => {
    expect([
      causeIds(cpuThrottled('pooler')),
      causeIds(slowRequests, cpuThrottled('proxy')),
      causeIds(failedRequests, cpuThrottled('pooler')),
    ]).toEqual([[], [], []]);
  });

  it('resource limits are read for the dependencies of a slow service, and for no unit while nothing is slow', () => {
    const unitsWith = (...observations: Observation[]) =>
      suspectUnitsOn(evaluateSiteWith(observations), 'node01');
    expect(unitsWith()).toEqual([]);
    expect(unitsWith(slowRequests)).toEqual(['app.service', 'pooler.service', 'database.service']);
  });
});

it('blames a slow network path between nodes only while requests are slow', () => {
  const slowPaths = [connectionsTo('app', '10.0.0.1', 6432, 3, 400)];
  expect(evaluateSiteWith([slowRequests, socketsOn('node02', { slowPaths })]).headline.sentence).toBe(
    'The network between node01 and node02 is slow: a round trip takes up to 400 ms.',
  );
  expect(causeIds(socketsOn('node02', { slowPaths }))).toEqual([]);
});

describe('a client that holds most connections of a server', () => {
  const server = socketsOn('node01', {
    mainClients: [{ ...connectionsTo('pooler', '10.0.0.2', 6432, 95), total: 100 }],
  });
  const leak = socketsOn('node02', { pools: [connectionsTo('export', '10.0.0.1', 6432, 90)] });

  it('a client that holds most connections of a server is blamed for failing requests once "too many clients" is logged, but not before', () => {
    expect(
      evaluateSiteWith([failedRequests, server, leak, logErrorOf('web', 'FATAL: too many clients')]).headline
        .sentence,
    ).toBe('export on node02 holds 90 of the 100 connections to pooler on node01.');
    expect(causeIds(failedRequests, server, leak)).toEqual([]);
  });

  it('the limit that the server has logged is quoted with the client', () => {
    const limit = { ...logErrorOf('pooler', 'accept() failed: Too many open files'), node: 'node01' };
    expect(evaluateSiteWith([failedRequests, server, leak, limit]).headline.cause).toMatch(
      /holds 90 .*Too many open files/u,
    );
  });

  it('a client that holds most connections of a server is blamed if other clients abandon their connections, even without a baseline', () => {
    const mainClients = [{ ...connectionsTo('pooler', '10.0.0.2', 6432, 95), total: 100 }];
    const full = socketsOn('node01', {
      mainClients,
      abandoned: [connectionsTo('pooler', '', 6432, 5)],
      hasBaseline: false,
    });
    expect(causeIds(full, leak)).toEqual(['connection-hog:pooler@node01']);
  });

  it('a proxy is not blamed for holding most connections of a struggling server behind it', () => {
    const full = socketsOn('node01', {
      mainClients: [{ ...connectionsTo('pooler', '10.0.0.2', 6432, 95), total: 100 }],
      abandoned: [connectionsTo('pooler', '', 6432, 5)],
    });
    const world = siteWorldWith([
      full,
      socketsOn('node02', { pools: [connectionsTo('proxy', '10.0.0.1', 6432, 90)] }),
    ]);
    const kindsIf = (traits: Partial<Service>) => {
      const services = world.topology.services.map((one) =>
        one.name === 'proxy' ? { ...one, ...traits } : one,
      );
      return evaluateWorld({ ...world, topology: { ...world.topology, services } }).causes.map(
        ({ kind }) => kind,
      );
    };
    expect(kindsIf({})).toContain('connection-hog');
    expect(kindsIf({ proxySyntax: 'haproxy' })).not.toContain('connection-hog');
  });

  it('when the many connections of a client all wait for a reply, slow requests are blamed on the stalled server, not on the client', () => {
    const waitingClient = socketsOn('node02', {
      pools: [connectionsTo('app', '10.0.0.1', 6432, 90)],
      waits: [waitingOn('app', '10.0.0.1', 6432, { count: 90 })],
    });
    expect(causeIds(slowRequests, server, waitingClient)).toEqual(['stalled:pooler@node01']);
  });
});

describe('without any log or failing check', () => {
  const rolesWith = (facts: Partial<NodeWaits>) =>
    evaluateSiteWith([socketsOn('node02', facts)]).findings.map(({ role }) => role);

  it('abandoned connections are a cause if a baseline shows that they are new, and otherwise an anomaly', () => {
    const abandoned = [connectionsTo('database', '', 5432, 3, 5000)];
    expect([rolesWith({ abandoned }), rolesWith({ abandoned, hasBaseline: false })]).toEqual([
      ['cause'],
      ['anomaly'],
    ]);
  });

  it.each([
    ['keep waiting', {}, ['anomaly']],
    ['wait while others are answered', { hasProgress: true, waitMs: 2900 }, []],
    ['are those of one idle worker', { connections: 1 }, []],
    ['have only just begun to wait', { lastMs: START_MS, waitMs: 2900 }, []],
    ['have waited for three seconds', { lastMs: START_MS }, ['anomaly']],
  ])(
    'stalled outgoing calls are an anomaly, but ordinary waits are not: calls that %s',
    (_, overrides, roles) => {
      expect(rolesWith({ waits: [waitingOn('app', '192.0.2.7', 443, overrides)] })).toEqual(roles);
    },
  );

  it('a URL path that is much slower than on the other node is an anomaly', () => {
    const requestsTaking = (node: string, ms: number) =>
      trafficOn(node, { durations: [{ path: '/cart', count: 50, ms }] });
    expect(
      evaluateSiteWith([requestsTaking('node01', 50), requestsTaking('node02', 3000)]).headline,
    ).toMatchObject({
      verdict: 'ok',
      sentence: 'web on node02 is slower than usual.',
      cause: '/cart takes 3.0 s, compared with 50 ms on other nodes',
    });
    expect(
      evaluateSiteWith([requestsTaking('node01', 2000), requestsTaking('node02', 3000)]).findings,
    ).toEqual([]);
  });

  it('a passing check that is much slower than on other nodes is an anomaly, unless all checks are slow', () => {
    const causeWithSlowChecks = (pattern: RegExp) =>
      evaluateSiteWith([], (target, atMs) =>
        pattern.test(target.instance) ? passingProbe(target, atMs, {}, 400) : undefined,
      ).headline.cause;
    expect([causeWithSlowChecks(/web@node02/u), causeWithSlowChecks(/./u)]).toEqual([
      'its check takes 400 ms, compared with 4 ms on other nodes',
      undefined,
    ]);
  });
});

it.each([
  ['web', 'ERROR: password authentication failed', START_MS, true],
  ['database', 'ERROR: column "price" does not exist', START_MS, true],
  ['proxy', 'ERROR: password authentication failed', START_MS, false],
  ['web', 'ERROR: password authentication failed', START_MS + 600_000, false],
  ['web', '[error] PHP Warning: Undefined variable', START_MS, false],
])(
  'a log error explains failing requests only if it began with them in their service or a dependency (%s, %j, since %d: %s)',
  (service, text, sinceMs, explains) => {
    const { headline } = evaluateSiteWith([failedRequests, logErrorOf(service, text, sinceMs)]);
    // A logged error is never more than a suspect.
    expect(sentenceWithCauseNote(headline)).toMatch(
      /requests fail since [\d:]+\. The cause is not known\.$/u,
    );
    expect(headline.causes?.map(({ label }) => label)).toEqual(explains ? ['suspect'] : undefined);
  },
);

it('lists a dependency that fails ten minutes after the requests as a suspect, not as their cause', () => {
  const units = ['database', 'pooler', 'web', 'proxy'].map((name) => makeUnit(name));
  const failedAfter = (ms: number) => {
    const world = afterPolls(advanceClock(siteWorldWith([failedRequests]), ms), 1);
    const { findings } = evaluateWorld(
      withSnapshot(world, 'node02', [
        ...units,
        makeUnit('app', { active: 'failed', sub: 'failed', result: 'exit-code' }),
      ]),
    );
    const { causedBy, suspects } = findings.find((one) => one.kind === 'failing-requests') as Finding;
    return [causedBy.map(({ id }) => id), suspects];
  };
  expect(failedAfter(0)).toEqual([['failed:app@node02'], undefined]);
  expect(failedAfter(600_000)).toEqual([[], ['failed:app@node02']]);
});

it.each([
  [['/etc/shop/config.ini'], 'config.ini changed 4 s before', true],
  [[], 'site.conf changed 1 s before, but also on a healthy node', false],
  [['/etc/shop/config.ini', '/etc/motd'], 'config.ini changed 4 s before', false],
])(
  'the header names a changed file only if no other change is unique to the failing node (files: %j, clue: %j, named: %s)',
  (paths, text, isNamed) => {
    const sinceMs = START_MS + 14_000;
    const changed = (node: string, only: readonly string[]): Observation => {
      const files = [
        ...only.map((path) => ({ path, atMs: sinceMs - 4000 })),
        { path: '/etc/web/site.conf', atMs: sinceMs - 1000 },
      ];
      return {
        kind: 'changes',
        node,
        response: {
          atMs: sinceMs,
          hasJournal: true,
          changes: files.map((file) => ({ kind: 'file', ...file })),
        },
      };
    };
    const requests = trafficOn('node02', { failedShare: 0.9, failures: [requestFailure({ sinceMs })] });
    const cluster = evaluateWorld(
      withObservations(siteWorldWith([requests]), [changed('node01', []), changed('node02', paths)]),
    );
    const clues = headlineClues(cluster);
    expect([clues[0]?.text, evidenceOfHeadline(cluster)[0]?.text]).toEqual([
      text,
      isNamed ? text : undefined,
    ]);
    expect(statusText(cluster)).toMatch(/The cause is not known\..*What is new.*\/etc\/web\/site\.conf/su);
  },
);

it.each([
  ['000000010000000000000004', '000000010000000000000005', 'ok'],
  ['0000000100000000000000FF', '000000010000000100000000', 'ok'],
  ['000000010000000000000009', '000000010000000000000005', 'degraded'],
  [undefined, '000000010000000000000005', 'degraded'],
])(
  'a standby that does not stream is healthy only if it awaits the next WAL segment (archived: %s, awaited: %s, verdict: %s)',
  (writtenSegment, awaitedSegment, verdict) => {
    const fault = { kind: 'no-wal', message: 'it does not stream', remedy: 'read its log' };
    const cluster = evaluateSiteWith([
      { kind: 'titles', node: 'node01', response: [{ unit: 'database.service', writtenSegment }] },
      { kind: 'titles', node: 'node02', response: [{ unit: 'database.service', awaitedSegment, fault }] },
    ]);
    expect(cluster.verdict).toBe(verdict);
  },
);

it('still blames a CPU quota despite a short wait for an outside host and packet loss to clients', () => {
  const unrelatedDelays = {
    waits: [waitingOn('app', '192.0.2.7', 443, { waitMs: 350 })],
    slowPaths: [connectionsTo('web', '', 8080, 3)],
  };
  expect(causeIds(slowRequests, socketsOn('node02', unrelatedDelays), cpuThrottled('database'))).toEqual([
    'cpu-limit:database@node01',
  ]);
});

it("when requests fail for no known reason, the headline says that the reason may be in a dependency's log that plasmatop cannot read", () => {
  const response = ['proxy', 'app'].map((name) => ({
    subject: `${name}/error.log`,
    why: 'no rights',
    remedy: 'add them',
  }));
  const clues = headlineClues(
    evaluateSiteWith([failedRequests, { kind: 'blindSpots', node: 'node02', response }]),
  );
  expect(clues.map(({ text }) => text)).toEqual([
    'the reason may be in app/error.log on node02, which plasmatop cannot read',
  ]);
});

it('blames slow requests on an application that waits for an outside host, not on the web servers in front of it', () => {
  const requests = trafficOn('node01', {
    unit: 'proxy.service',
    failedShare: 0.1,
    failures: [requestFailure({ outcome: 'slow' })],
  });
  const atProxy = socketsOn('node01', {
    waits: [waitingOn('proxy', '10.0.0.1', 8080), waitingOn('proxy', '10.0.0.2', 8080)],
  });
  const atApp = socketsOn('node02', {
    waits: [waitingOn('app', '192.0.2.7', 443, { count: 1, requests: 1 })],
  });
  expect(causeIds(requests, atProxy, atApp)).toEqual(['stalled:app@node02']);
  expect(evaluateSiteWith([requests, atProxy]).headline.isUnexplained).toBe(true);
});

describe('a single error in the log of a dependency', () => {
  const text = 'table orders is missing';
  const waitsForPooler = socketsOn('node02', { waits: [waitingOn('app', '127.0.0.1', 6432)] });
  const causeWith = (pattern: Partial<ErrorPattern>, watchedMs = 600_000) => {
    const patterns = [
      { unit: 'database.service', text, count: 1, firstMs: START_MS, lastMs: START_MS, ...pattern },
    ];
    const logged: Observation = { kind: 'logErrors', node: 'node02', response: { errors: [], patterns } };
    const world = siteWorldWith([failedRequests, waitsForPooler, logged]);
    const { topology, inventory, facts, options, atMs } = evaluateWorld(world);
    return evaluateCluster({
      topology,
      inventory,
      options,
      nowMs: atMs,
      facts: { ...facts, startedAtMs: START_MS - watchedMs },
    }).causes[0];
  };

  it('outranks a waiting connection if it was logged as the requests began to fail', () => {
    expect(causeWith({})).toMatchObject({ kind: 'logged-error', services: ['database'], log: text });
  });

  it('is no cause if the log was not watched before, because the error may be usual', () => {
    expect(causeWith({}, 0)?.kind).toBe('stalled');
  });

  it.each([
    ['minutes of good service have followed it', { firstMs: START_MS - 180_000 }],
    ['it came after the failures', { firstMs: START_MS + 10_000 }],
    ['it only blames a peer', { text: 'connection refused' }],
    ['a client has caused it', { text: 'password authentication failed for user "admin"' }],
  ])('is no cause if %s', (_, pattern) => {
    expect(causeWith(pattern)).toMatchObject({ kind: 'stalled', services: ['pooler'] });
  });
});

it.each([
  ['short waits of a session that has reconnected are no anomaly', { count: 1, waitMs: 1100 }, []],
  ['short waits on two connections at once are an anomaly', { count: 2, waitMs: 1100 }, ['anomaly']],
  ['a long wait is an anomaly', { count: 1, waitMs: 3000 }, ['anomaly']],
])('at a healthy member of a quorum, %s', (_, overrides, roles) => {
  const services = { app: {}, store: { quorum: {} } };
  const observation = socketsOn('node01', {
    waits: [waitingOn('app', '127.0.0.1', 3300, overrides)],
    listeners: [{ unit: 'store.service', port: 3300 }],
  });
  const { findings } = evaluateWorld(withObservations(smallWorld({ services, nodes: 3 }), [observation]));
  expect(findings.map(({ role }) => role)).toEqual(roles);
});
