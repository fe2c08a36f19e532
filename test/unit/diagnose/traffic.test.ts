/**
 * Tests the findings from access logs, accept queues and waiting connections. The site runs the chain proxy → web →
 * app → pooler → database on node01 (10.0.0.1) and node02 (10.0.0.2). The `novelty` of a request failure says how it
 * compares with the earlier log, for example "new" or "always".
 */

import { describe, expect, it } from 'vitest';
import {
  awaitsRequests,
  blamedRequestsText,
  hasOwnFailingRequests,
  nodesWithUnreadRequests,
  requestFailuresByService,
  requestVerifier,
  worsenedRequestsText,
} from '../../../src/act/outcome/requests.ts';
import { runVerifier } from '../../../src/act/outcome/verifier.ts';
import { hasOutageEnded } from '../../../src/act/rollout/fix.ts';
import { baselineOf, whyGateIsClosed } from '../../../src/act/rollout/health-gate.ts';
import { whatIf } from '../../../src/diagnose/what-if/what-if.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import type { Plan } from '../../../src/model/action.ts';
import type { Observation } from '../../../src/model/observation.ts';
import type { RolloutStep } from '../../../src/model/rollout.ts';
import type { PeerWait, RequestFailure, UnitTraffic } from '../../../src/model/traffic.ts';
import { verificationOf } from '../../helpers/verification.ts';
import { planOn } from '../act/plan/small-cluster.ts';
import { topologyFromYaml } from './shop.ts';
import { evaluateSiteWith, requestFailure, siteCausesWith, siteWorldWith, trafficOn } from './web-site.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  refuseConnections,
  START_MS,
  unhealthyResponse,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from './world.ts';

describe('failing requests', () => {
  it('the cluster is down when 48 percent of requests across all nodes fail, although every check passes', () => {
    const failing = { failedShare: 0.96, failures: [requestFailure()] };
    const cluster = evaluateSiteWith([trafficOn('node01', {}), trafficOn('node02', failing)]);
    expect(cluster.headline).toMatchObject({
      verdict: 'down',
      sentence: '48 % of requests fail since 20:53.',
      users: '/checkout returns 502 (web on node02).',
    });
    expect(cluster.instances.get('web@node02')?.verdict).toBe('degraded');
    expect(cluster.headline.remedy).toContain('web on node02');
  });

  const failuresOnNode02 = [
    trafficOn('node01', {}),
    trafficOn('node02', { failedShare: 0.6, failures: [requestFailure()] }),
  ];

  it('when requests fail on one of two instances, stopping the working instance is rated harmful and stopping the failing instance safe', () => {
    const stopOn = (node: string) =>
      whatIf(evaluateSiteWith(failuresOnNode02), { kind: 'instance', service: 'web', node });
    expect(stopOn('node01')).toMatchObject({
      severity: 'harm',
      isHarmless: false,
      sentence: expect.stringContaining('web would be left only on node02, where it fails.'),
    });
    expect(stopOn('node02').severity).toBe('safe');
  });

  it('a rollout waits for an instance that goes down, even if requests to that instance were already failing before the rollout', () => {
    const after = evaluateSiteWith(failuresOnNode02, refuseConnections('web@node02'));
    expect(
      whyGateIsClosed(baselineOf(evaluateSiteWith(failuresOnNode02)), after, 0, new Set(['node02']), []),
    ).toMatch(/^waiting for web on node02: down/u);
  });

  it('request failures that may predate the sampled part of the log are dated "or earlier"', () => {
    const failing = { failedShare: 0.5, failures: [requestFailure({ mayBeOlder: true })] };
    expect(evaluateSiteWith([trafficOn('node02', failing)]).headline.sentence).toContain(
      'since 20:53 or earlier.',
    );
  });

  it.each([
    ['many have just failed', {}, 0.2, ['early-request-errors']],
    [
      'a few have failed on a path that has never worked',
      { isSurprising: false, hasNeverWorked: true },
      0.2,
      [],
    ],
    ['the path succeeds again', { spared: 2 }, 0.2, []],
    ['the path is a small part of the traffic', {}, 0.01, ['early-request-errors']],
  ])(
    'suspected request failures get an early notice exactly when unusual and ongoing: %s',
    (_, overrides, failedShare, kinds) => {
      const failures = [requestFailure({ novelty: 'suspected', isSurprising: true, ...overrides })];
      const { verdict, findings } = evaluateSiteWith([trafficOn('node02', { failedShare, failures })]);
      expect([verdict, findings.map(({ kind }) => kind)]).toEqual(['ok', kinds]);
    },
  );

  it.each([
    [{ novelty: 'extra' }, 0.8, 'anomaly'],
    [{ novelty: 'extra' }, 0.21, 'anomaly'],
    [{ novelty: 'extra' }, 0.05, 'notice'],
    [{ novelty: 'always', outcome: 'abandoned' }, 0.4, 'notice'],
  ] as const)(
    'request failures that are long-standing or come on top of the usual successes are a notice or an anomaly (%j, share %d: %s)',
    (overrides, failedShare, role) => {
      const { findings } = evaluateSiteWith([
        trafficOn('node02', { failedShare, failures: [requestFailure(overrides)] }),
      ]);
      expect(findings).toMatchObject([{ kind: 'server-errors', role }]);
    },
  );

  it('failing requests are reported for the web server, and not again for the proxy in front', () => {
    const failing = { failedShare: 0.1, failures: [requestFailure()] };
    const { findings } = evaluateSiteWith([
      trafficOn('node01', { ...failing, unit: 'proxy.service' }, failing),
    ]);
    expect(findings).toMatchObject([{ kind: 'failing-requests', verdict: 'degraded', services: ['web'] }]);
  });

  it.each([
    ['untried', [], 0.5, 'ok'],
    ['untried', ['/checkout'], 0.1, 'degraded'],
    ['always', [], 0.1, 'ok'],
    ['always', [], 0.9, 'down'],
    ['extra', ['/checkout'], 0.9, 'ok'],
    ['suspected', ['/checkout'], 0.9, 'ok'],
  ] as const)(
    'failures not known to be new are a fault if an untried path works elsewhere or most requests always failed (%s, %j, share %d: %s)',
    (novelty, workingPaths, failedShare, verdict) => {
      const failing = { failedShare, failures: [requestFailure({ novelty })] };
      expect(
        evaluateSiteWith([trafficOn('node01', { workingPaths }), trafficOn('node02', failing)]).verdict,
      ).toBe(verdict);
    },
  );
});

describe('after an action', () => {
  const failing = (failedShare: number, overrides: Partial<RequestFailure> = {}) =>
    evaluateSiteWith([trafficOn('node02', { failedShare, failures: [requestFailure(overrides)] })]);

  it.each([
    ['web.service', true],
    ['proxy.service', false],
  ])('the failing requests of web count against a restart of %s: %s', (unit, expected) => {
    const changes = [{ kind: 'restart', node: 'node01', unit, origin: 'named' }];
    const plan = { target: { node: 'node01' }, changes } as unknown as Plan;
    expect(hasOwnFailingRequests(failing(0.5), plan)).toBe(expected);
  });

  it('after an action, requests count as worse if failures appear or the failed share rises sharply', () => {
    const before = requestFailuresByService(failing(0.05));
    expect(worsenedRequestsText(failing(0.05))).toContain('/checkout');
    expect(worsenedRequestsText(failing(0.1), before)).toBeUndefined();
    expect(worsenedRequestsText(failing(0.5), before)).toContain('50 %');
  });

  it('after an action, errors count as worse than slow requests, even at a smaller share', () => {
    const before = requestFailuresByService(failing(0.9, { outcome: 'slow' }));
    expect(worsenedRequestsText(failing(0.9, { outcome: 'slow' }), before)).toBeUndefined();
    expect(worsenedRequestsText(failing(0.5), before)).toContain('50 %');
  });

  const noRequests = { perSecond: 0.1, silence: { sinceMs: START_MS, perSecond: 1 } };

  it("the outage has not ended while a service that depends on the action's target receives no requests", () => {
    const hasEnded = (service: string, overrides: Partial<UnitTraffic>) => {
      const target = { kind: 'instance', service, node: 'node02' };
      const step = { plan: { target, changes: [] } } as unknown as RolloutStep;
      return hasOutageEnded(evaluateSiteWith([trafficOn('node02', overrides)]), [step]);
    };
    expect([hasEnded('app', {}), hasEnded('app', noRequests), hasEnded('proxy', noRequests)]).toEqual([
      true,
      false,
      true,
    ]);
  });

  it.each([
    ['web.service', 'restarted; but no request has been logged since'],
    ['proxy.service', 'restarted; requests no longer fail'],
  ])(
    'requests count as recovered unless the failing service has logged no request since the action (idle: %s, result: "%s")',
    async (silentUnit, message) => {
      let cluster = failing(0.5);
      const clock = { ...systemClock, now: () => 0 };
      const verification = verificationOf(
        { cluster: () => cluster, clock },
        planOn(cluster, 'restart', 'web@node02'),
      );
      cluster = evaluateSiteWith([trafficOn('node02', { ...noRequests, unit: silentUnit })]);
      expect(
        await runVerifier(verification, { outcome: 'succeeded', message: 'restarted' }, requestVerifier),
      ).toMatchObject({
        message,
      });
    },
  );

  it('a plan waits for the access logs that have not been read yet', () => {
    const cluster = evaluateSiteWith([trafficOn('node02', {})]);
    expect([...nodesWithUnreadRequests(cluster)]).toEqual([]);
    const services = cluster.topology.services.map((one) => ({ ...one, proxySyntax: 'nginx' as const }));
    const withWebServers = { ...cluster, topology: { ...cluster.topology, services } };
    expect([...nodesWithUnreadRequests(withWebServers)]).toEqual(['node01']);
  });

  it('the requests while a unit proves that it stays healthy count for its result', async () => {
    const cluster = evaluateSiteWith([trafficOn('node02', { atMs: evaluateSiteWith([]).atMs })]);
    const clock = { ...systemClock, now: () => cluster.atMs };
    const waitsIfServingFor = async (ms: number): Promise<boolean> => {
      const controller = new AbortController();
      const onProgress = () => controller.abort();
      const end = { outcome: 'succeeded', message: '', servesSinceMs: cluster.atMs - ms } as const;
      const plan = planOn(cluster, 'restart', 'web@node02');
      const verification = verificationOf({ cluster: () => cluster, clock }, plan, {
        signal: controller.signal,
        onProgress,
      });
      await runVerifier(verification, end, requestVerifier);
      return controller.signal.aborted;
    };
    expect([await waitsIfServingFor(1000), await waitsIfServingFor(4000)]).toEqual([true, false]);
  });

  it('request failures that ended before the action finished do not count as a worsening', () => {
    const before = evaluateSiteWith([]);
    const turn = { before, plan: planOn(before, 'restart', 'web@node02') };
    expect(blamedRequestsText(turn, failing(0.5), START_MS)).toBeUndefined();
  });

  it('the result of an action waits for a newer traffic reading, and for suspected failures to be confirmed or to end', () => {
    const { atMs } = evaluateSiteWith([]);
    const isWaiting = (overrides: Partial<UnitTraffic>, endedMs = atMs - 10_000) =>
      awaitsRequests(evaluateSiteWith([trafficOn('node02', { atMs, ...overrides })]), endedMs);
    expect(isWaiting({})).toBe(false);
    expect(isWaiting({}, atMs)).toBe(true);
    expect(isWaiting({ perSecond: 0 }, atMs)).toBe(false);
    const beginning = { failures: [requestFailure({ novelty: 'suspected', lastMs: atMs })] };
    expect(isWaiting(beginning)).toBe(true);
    expect(isWaiting(beginning, atMs - 60_000)).toBe(false);
    expect(isWaiting({ failures: [requestFailure({ lastMs: atMs - 5000 })] })).toBe(true);
    // These failures may be those of the restart itself, or those of a broken release.
    expect(isWaiting({ failures: [requestFailure({ lastMs: atMs })] }, atMs - 4000)).toBe(true);
    expect(isWaiting({ failures: [requestFailure({ lastMs: atMs })] }, atMs - 9000)).toBe(false);
  });
});

it('blames a failed service for HTTP errors without a declared dependency only if the logged error points to it', () => {
  const unlinked = topologyFromYaml(`
name: site
services:
  - { name: web, unit: web.service, checks: [{ id: page, kind: http, port: 8080, path: /, status: [200, 404] }] }
  - { name: pooler, unit: pooler.service }
`);
  const responder: CheckResponder = ({ service }, atMs) =>
    service === 'web' ? unhealthyResponse(atMs, {}, 500) : undefined;
  let world = afterPolls(afterPolls(worldWithNodes(1, ['web', 'pooler'], unlinked), 2), 6, responder);
  world = withObservations(world, [
    { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: START_MS } },
  ]);
  world = withSnapshot(world, 'node01', [
    makeUnit('web'),
    makeUnit('pooler', { active: 'failed', sub: 'failed', result: 'exit-code' }),
  ]);
  const labelsWith = (text: string) => {
    const errors = [
      { unit: 'web.service', text, priority: 3, sinceMs: START_MS, perMinute: 60, isNew: true },
    ];
    const { headline } = evaluateWorld(
      withObservations(world, [{ kind: 'logErrors', node: 'node01', response: { errors } }]),
    );
    return headline.causes?.map(({ label, where }) => `${label} ${where}`);
  };
  expect(labelsWith('connection to 10.0.0.1, port 6432 failed: Connection refused')).toEqual([
    'cause pooler on node01',
  ]);
  expect(labelsWith('connection to 192.0.2.7, port 443 failed: Connection refused')).toEqual([
    'symptom logged by web on node01',
    'also pooler on node01',
  ]);
});

it('reports missing traffic only if no instance receives requests, and raises no alarm', () => {
  const noRequests = { perSecond: 0, silence: { sinceMs: START_MS, perSecond: 4 } };
  expect(evaluateSiteWith([trafficOn('node01', noRequests), trafficOn('node02', {})]).findings).toEqual([]);
  expect(evaluateSiteWith([trafficOn('node01', noRequests), trafficOn('node02', noRequests)])).toMatchObject({
    verdict: 'ok',
    findings: [{ kind: 'no-requests' }],
  });
});

describe('the diagnosis of a stalled service', () => {
  const queue: Observation = {
    kind: 'queues',
    node: 'node02',
    response: [{ unit: 'app.service', socket: '/run/app.sock', length: 11, sinceMs: START_MS }],
  };
  /** Connections that wait on this node, by default five from app to an outside host. */
  const waitsOn = (node: string, ...all: readonly Partial<PeerWait>[]): Observation => ({
    kind: 'waits',
    node,
    response: {
      waits: all.map((overrides) => ({
        unit: 'app.service',
        host: '192.0.2.7',
        port: 443,
        count: 5,
        isConnecting: false,
        ...overrides,
      })),
      listeners: [],
    },
  });
  const webHangs: CheckResponder = ({ instance }, atMs) =>
    instance === 'web@node02' ? failingProbe(atMs, 'timeout') : undefined;

  it('when app workers wait for an outside host, the diagnosis names that host and treats the hanging web check as a symptom', () => {
    expect(siteCausesWith([queue, waitsOn('node02', {})], webHangs)).toEqual([
      {
        kind: 'stalled',
        subjects: ['app@node02'],
        explains: ['web@node02'],
        advice: expect.stringContaining('192.0.2.7:443, which is outside'),
      },
    ]);
  });

  it('an accept queue backlog is an anomaly, not a cause, while requests succeed', () => {
    const cluster = evaluateSiteWith([queue, trafficOn('node02', {})]);
    expect(cluster).toMatchObject({
      verdict: 'ok',
      causes: [],
      findings: [{ kind: 'stalled', role: 'anomaly' }],
    });
  });

  it('a stall counts as recovering for a while after the accept queue has emptied', () => {
    const stalled = siteWorldWith([queue]);
    const emptied = withObservations({ ...stalled, previous: evaluateWorld(stalled) }, [
      { ...queue, response: [] },
    ]);
    const kindsAfter = (count: number) =>
      evaluateWorld(afterPolls(emptied, count)).findings.map(({ kind, role }) => `${kind} ${role}`);
    expect([kindsAfter(0), kindsAfter(5)]).toEqual([['recovering anomaly'], ['recovering anomaly']]);
    expect(kindsAfter(20)).not.toContain('recovering anomaly');
  });

  it('a stalled service remains the cause after its accept queue has emptied, while requests keep waiting and failing', () => {
    const errors = trafficOn('node02', { failedShare: 0.5, failures: [requestFailure({ outcome: '500' })] });
    const stalled = siteWorldWith([queue, errors, waitsOn('node02', { waitMs: 9000 })]);
    const emptied = withObservations({ ...stalled, previous: evaluateWorld(stalled) }, [
      { ...queue, response: [] },
    ]);
    expect(evaluateWorld(emptied).causes).toMatchObject([{ kind: 'stalled' }]);
  });

  it('an instance with both an accept queue backlog and failing requests shows the same warning as its service', () => {
    const errors = trafficOn('node02', {
      unit: 'app.service',
      failedShare: 0.1,
      failures: [requestFailure()],
    });
    const cluster = evaluateSiteWith([queue, errors, waitsOn('node02', {})]);
    expect(cluster.instances.get('app@node02')?.reason).toMatchObject({ kind: 'warning' });
    expect(cluster.instances.get('app@node02')?.reason).toEqual(cluster.services.get('app')?.reason);
  });

  it('the diagnosis follows waiting connections across nodes and blames the last service in the chain', () => {
    const toPooler = waitsOn('node02', { host: '10.0.0.1', port: 6432 });
    const toDatabase = waitsOn('node01', { unit: 'pooler.service', host: '127.0.0.1', port: 5432 });
    expect(siteCausesWith([queue, toPooler, toDatabase])).toMatchObject([
      {
        subjects: ['database@node01'],
        advice: expect.stringContaining('database on node01'),
      },
    ]);
  });

  it('when the app waits for a failing pooler, the pooler is the cause and the hanging web check is a symptom', () => {
    const toPooler = waitsOn('node02', { host: '10.0.0.1', port: 6432 });
    const responder: CheckResponder = (target, atMs) =>
      target.instance === 'pooler@node01' ? failingProbe(atMs, 'refused') : webHangs(target, atMs);
    expect(siteCausesWith([queue, toPooler], responder)).toMatchObject([
      { subjects: ['pooler@node01'], explains: ['web@node02'] },
    ]);
  });

  it('an app with an accept queue backlog is itself the cause when the waiting connections belong to the proxy', () => {
    expect(siteCausesWith([queue, waitsOn('node02', { unit: 'proxy.service' })])).toMatchObject([
      { subjects: ['app@node02'], advice: undefined },
    ]);
  });

  it('hanging pages are attributed to a database lock, even without an accept queue backlog', () => {
    const fault = { kind: 'lock-wait', message: 'a query waits', remedy: 'end it', sinceMs: START_MS };
    const lock: Observation = {
      kind: 'titles',
      node: 'node01',
      response: [{ unit: 'database.service', fault }],
    };
    const allHang: CheckResponder = ({ service }, atMs) =>
      service === 'web' ? failingProbe(atMs, 'timeout') : undefined;
    expect(siteCausesWith([lock], allHang)).toMatchObject([
      { kind: 'internal-fault', explains: ['web@node01', 'web@node02'] },
    ]);
    expect(evaluateSiteWith([lock], allHang).headline.sentence).toBe(
      'database is degraded on node01: a query waits.',
    );
  });

  it('a stall is diagnosed without an accept queue backlog if pages hang, or if requests fail while connection attempts hang', () => {
    expect(siteCausesWith([waitsOn('node02', {})], webHangs)).toMatchObject([
      { kind: 'stalled', explains: ['web@node02'] },
    ]);
    const errors = trafficOn('node02', { failedShare: 0.5, failures: [requestFailure({ outcome: '500' })] });
    const toPooler = waitsOn('node02', { host: '10.0.0.1', port: 6432, isConnecting: true });
    expect(siteCausesWith([errors, toPooler])).toMatchObject([{ subjects: ['pooler@node01'] }]);
    expect(siteCausesWith([errors, waitsOn('node02', {})])).toEqual([]);
  });

  it('waiting connections are a cause when requests time out, but not on their own', () => {
    const timeouts = trafficOn('node02', {
      failedShare: 0.5,
      failures: [requestFailure({ outcome: '504' })],
    });
    expect(siteCausesWith([timeouts, waitsOn('node02', {})])).toMatchObject([{ subjects: ['app@node02'] }]);
    expect(siteCausesWith([waitsOn('node02', {})])).toEqual([]);
  });
});
