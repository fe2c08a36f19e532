/** Tests that one failed check, new error or unusual wait replaces "healthy", and that such signs do not flicker. */
import { describe, expect, it } from 'vitest';
import { addMeasurement, newNodeAnalysis } from '../../../src/analyse/analyse.ts';
import type { ErrorPattern } from '../../../src/model/log.ts';
import type { PeerWait } from '../../../src/model/traffic.ts';
import { reportingRoles, WITH_ROLES } from '../act/plan/situations.ts';
import { smallWorld } from '../act/plan/small-cluster.ts';
import { healthySite, pagesFail, pollSite, sentenceOf } from './site-course.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  type World,
  withObservations,
  withSnapshot,
} from './world.ts';

const HEALTHY = /are healthy/u;

const oneCheckFails: CheckResponder = (target, atMs) =>
  target.node === 'node01' ? pagesFail(target, atMs) : undefined;

/** The pooler on node01 logs an error for the first time. */
const withError = (world: World, overrides: Partial<ErrorPattern> = {}): World => {
  const fields = { isDefinite: true, firstMs: world.nowMs, lastMs: world.nowMs };
  const patterns = [
    { unit: 'pooler.service', text: 'unknown parameter: poolsize', count: 1, ...fields, ...overrides },
  ];
  return withObservations(world, [{ kind: 'logErrors', node: 'node01', response: { errors: [], patterns } }]);
};

describe('a first failed check', () => {
  it('replaces "healthy" without an alarm', () => {
    expect(evaluateWorld(pollSite(healthySite, 2, [], oneCheckFails)).headline).toMatchObject({
      verdict: 'ok',
      sentence: 'A check of web has failed on node01.',
      users: 'It is not known yet whether that lasts.',
    });
  });

  it('is no sign if it is refused, as in every restart', () => {
    const refuses: CheckResponder = ({ instance }, atMs) =>
      instance === 'web@node01' ? failingProbe(atMs, 'refused') : undefined;
    expect(sentenceOf(pollSite(healthySite, 2, [], refuses))).toMatch(HEALTHY);
  });

  it('outlasts one good answer if it was a short hang', () => {
    const answersAgain = pollSite(pollSite(healthySite, 4, [], oneCheckFails), 4, []);
    expect(sentenceOf(answersAgain)).toBe('A check of web has failed on node01.');
    expect(sentenceOf(pollSite(answersAgain, 6, []))).toMatch(HEALTHY);
  });

  it('is ignored once such a failure has ended without a fault, unless it is one of several', () => {
    const dismissed = pollSite(pollSite(healthySite, 2, [], oneCheckFails), 12, []);
    expect(sentenceOf(pollSite(dismissed, 2, [], oneCheckFails))).toMatch(HEALTHY);
    expect(sentenceOf(pollSite(dismissed, 2, [], pagesFail))).toBe('The checks of web have begun to fail.');
    expect(sentenceOf(withError(dismissed))).toBe('pooler logs new errors on node01.');
  });

  it('does not flicker while every other poll times out', () => {
    let world = healthySite;
    for (const responder of [pagesFail, undefined, pagesFail, undefined]) {
      world = pollSite(world, 2, [], responder);
      expect(sentenceOf(world)).toBe('The checks of web have begun to fail.');
    }
  });

  it('counts just after an incident has closed', () => {
    const closed = pollSite(pollSite(healthySite, 60, ['database']), 10, []);
    expect(evaluateWorld(closed).incident?.phase).toBe('closed');
    expect(sentenceOf(pollSite(closed, 2, [], pagesFail))).toBe('The checks of web have begun to fail.');
  });

  it('counts again an hour later', () => {
    const dismissed = pollSite(pollSite(healthySite, 2, [], oneCheckFails), 12, []);
    const later = pollSite({ ...dismissed, nowMs: dismissed.nowMs + 3_600_000 }, 10, []);
    expect(sentenceOf(pollSite(later, 2, [], oneCheckFails))).toBe('A check of web has failed on node01.');
  });
});

describe('a first error', () => {
  it('is quoted for 15 seconds', () => {
    const world = withError(healthySite);
    expect(evaluateWorld(world).headline).toMatchObject({
      verdict: 'ok',
      cause: 'unknown parameter: poolsize',
    });
    expect(sentenceOf(pollSite(world, 14, []))).toBe('pooler logs new errors on node01.');
    expect(sentenceOf(pollSite(world, 16, []))).toMatch(HEALTHY);
  });

  it('stays while it comes back in bursts that are too few to be confirmed', () => {
    const analysis = newNodeAnalysis();
    const context = { focus: undefined, snapshot: undefined };
    const unit = 'pooler.service';
    let world = healthySite;
    const sentences = Array.from({ length: 20 }, (_, poll) => {
      const atMs = world.nowMs;
      const line = { unit, atMs, text: 'disk error', priority: 3, from: 'unit' as const };
      const lines = poll === 0 || poll === 6 ? [line] : [];
      addMeasurement(analysis, { kind: 'journal-lines', lines, logs: new Map([[unit, unit]]) }, context);
      const { logErrors } = addMeasurement(analysis, { kind: 'logs-read', atMs, skewMs: 0 }, context);
      world = withError(world, logErrors?.patterns?.[0]);
      const sentence = sentenceOf(world);
      world = pollSite(world, 2, []);
      return sentence;
    });
    expect(new Set(sentences.slice(0, 14))).toEqual(new Set(['pooler logs new errors on node01.']));
    expect(sentences.at(-1)).toMatch(HEALTHY);
  });

  it('is not quoted if it records a request, and is no sign if a client may have caused it', () => {
    const { headline } = evaluateWorld(withError(healthySite, { text: '"GET /chosen HTTP/1.1" 502 17' }));
    expect(headline).toMatchObject({ sentence: 'pooler logs failed requests on node01.', cause: undefined });
    expect(sentenceOf(withError(healthySite, { text: 'login failed for user ada' }))).toMatch(HEALTHY);
  });

  it("is no sign if it is a web server's reason for rejecting a request", () => {
    // Python logs the request in the next line, which may arrive with a later batch.
    const text = '<address> - - [09/Jan/2027 09:14:41] code 404, message File not found';
    expect(sentenceOf(withError(healthySite, { text }))).toMatch(HEALTHY);
  });

  it('is no sign if it has ended with a restart', () => {
    const units = ['database', 'pooler', 'app', 'web', 'proxy'].map((name) =>
      makeUnit(name, name === 'app' ? { inactiveExitMs: 500_000 - 5000 } : {}),
    );
    const restarted = withSnapshot(healthySite, 'node02', units, 500_000);
    const firstMs = restarted.nowMs - 5000;
    expect(sentenceOf(withError(restarted, { firstMs, lastMs: firstMs + 1000 }))).toMatch(HEALTHY);
    expect(sentenceOf(withError(restarted, { firstMs }))).toBe('pooler logs new errors on node01.');
  });

  it('is no sign if it is an ordinary line with a suspicious word', () => {
    const unit = 'pooler.service';
    const sentenceAfter = (text: string): string => {
      const analysis = newNodeAnalysis();
      const context = { focus: undefined, snapshot: undefined };
      const atMs = healthySite.nowMs;
      const lines = [{ unit, atMs, text, priority: 6, from: 'unit' as const }];
      addMeasurement(analysis, { kind: 'journal-lines', lines, logs: new Map([[unit, unit]]) }, context);
      const { logErrors } = addMeasurement(analysis, { kind: 'logs-read', atMs, skewMs: 0 }, context);
      return sentenceOf(withError(healthySite, { isDefinite: undefined, ...logErrors?.patterns?.[0] }));
    };
    expect(sentenceAfter('LOG closing because: server idle timeout (age=600s)')).toMatch(HEALTHY);
    expect(sentenceAfter('ERROR config file loading failed')).toBe('pooler logs new errors on node01.');
  });

  it('adds nothing to a known fault', () => {
    const { findings } = evaluateWorld(withError(pollSite(healthySite, 10, ['app'])));
    expect(findings.map(({ kind }) => kind)).not.toContain('first-sign');
  });

  it('reaches the facts at once, but only once a minute ahead of their schedule', () => {
    const analysis = newNodeAnalysis();
    const context = { focus: undefined, snapshot: undefined };
    const patternsAfter = (atMs: number, text: string) => {
      const unit = 'app.service';
      const lines = [{ unit, atMs, text, priority: 3, from: 'unit' as const }];
      addMeasurement(analysis, { kind: 'journal-lines', lines, logs: new Map([[unit, unit]]) }, context);
      return addMeasurement(analysis, { kind: 'logs-read', atMs, skewMs: 0 }, context).logErrors?.patterns
        ?.length;
    };
    const texts = ['disk error', 'socket error', 'parser error'];
    expect(texts.map((text, index) => patternsAfter(100_000 + 2000 * index, text))).toEqual([1, 2, 2]);
  });

  it('is counted at once when it returns after a pause, and then by the schedule', () => {
    const analysis = newNodeAnalysis();
    const context = { focus: undefined, snapshot: undefined };
    const unit = 'app.service';
    const patternAt = (atMs: number, hasError = true) => {
      const lines = hasError ? [{ unit, atMs, text: 'disk error', priority: 3, from: 'unit' as const }] : [];
      addMeasurement(analysis, { kind: 'journal-lines', lines, logs: new Map([[unit, unit]]) }, context);
      const { logErrors } = addMeasurement(analysis, { kind: 'logs-read', atMs, skewMs: 0 }, context);
      return logErrors?.patterns?.[0];
    };
    const patterns = [patternAt(100_000), patternAt(160_000, false), patternAt(162_000), patternAt(164_000)];
    expect(patterns.map((pattern) => pattern?.count)).toEqual([1, 1, 2, 2]);
    expect(patternAt(172_000)?.resumed).toEqual({ atMs: 162_000, count: 3 });
  });
});

describe('a first unusual wait', () => {
  type Flow = Pick<PeerWait, 'unit' | 'port' | 'definiteWaitMs'>;
  const withWaits = (hasBaseline: boolean, ...flows: readonly Flow[]): World => {
    const { nowMs } = healthySite;
    const measured = { count: 1, isConnecting: false, waitMs: 1500, sinceMs: nowMs, lastMs: nowMs };
    const waits = flows.map((flow) => ({ ...flow, ...measured, host: '127.0.0.1' }));
    return withObservations(healthySite, [
      { kind: 'waits', node: 'node01', response: { waits, listeners: [], hasBaseline } },
    ]);
  };
  const chain = [
    { unit: 'proxy.service', port: 8080 },
    { unit: 'app.service', port: 6432 },
  ];

  it('names the end of a chain of waits', () => {
    expect(sentenceOf(withWaits(true, ...chain))).toBe('app is waiting for pooler on node01.');
  });

  it.each([
    ['app', /app is waiting for 172\.18\.0\.19:8000/u],
    ['docker', HEALTHY],
  ])("for a container's address counts unless it is Docker's own proxy that waits: %s", (name, sentence) => {
    const world = smallWorld({ services: { app: {}, docker: {} } });
    const times = { waitMs: 1500, sinceMs: world.nowMs, lastMs: world.nowMs };
    const wait = {
      unit: `${name}.service`,
      host: '172.18.0.19',
      port: 8000,
      count: 1,
      isConnecting: true,
      ...times,
    };
    const response = { waits: [wait], listeners: [], hasBaseline: true };
    expect(sentenceOf(withObservations(world, [{ kind: 'waits', node: 'node01', response }]))).toMatch(
      sentence,
    );
  });

  describe('on a connection that may be idle', () => {
    const ambiguous = { unit: 'app.service', port: 6432, definiteWaitMs: 350 };

    it('is no sign by itself', () => {
      expect(sentenceOf(withWaits(true, ambiguous))).toMatch(HEALTHY);
    });

    it('is named if a definite wait leads to it', () => {
      const world = withWaits(true, ambiguous, { unit: 'proxy.service', port: 8080 });
      expect(sentenceOf(world)).toBe('app is waiting for pooler on node01.');
    });

    it('counts if its instance definitely waits on another connection', () => {
      const world = withWaits(true, ambiguous, { unit: 'app.service', port: 9999 });
      expect(sentenceOf(world)).toBe('app is waiting for pooler on node01.');
    });

    it('does not displace an unrelated wait', () => {
      const world = withWaits(true, ambiguous, { unit: 'proxy.service', port: 9999 });
      expect(sentenceOf(world)).toBe('proxy is waiting for 127.0.0.1:9999.');
    });
  });

  it('is no sign while the usual waits are not known', () => {
    expect(sentenceOf(withWaits(false, ...chain))).toMatch(HEALTHY);
  });
});

it('a second leader replaces "healthy" until the next answer of the first one decides', () => {
  const services = { app: { ...WITH_ROLES, quorum: {} } };
  const settled = smallWorld({
    services,
    nodes: 3,
    responses: reportingRoles('leader', 'follower', 'follower'),
  });
  const twoLeaders = reportingRoles('leader', 'leader', 'follower');
  const elected = afterPolls(settled, 1, twoLeaders);
  expect(sentenceOf(elected)).toBe('More than one member of app has claimed to lead.');
  expect(sentenceOf(afterPolls(elected, 1, reportingRoles('follower', 'leader', 'follower')))).toMatch(
    /healthy/u,
  );
  expect(sentenceOf(afterPolls(elected, 1, twoLeaders))).toContain('two leaders');
});

it('a harmless election does not hide the next second leader', () => {
  const services = { app: { ...WITH_ROLES, quorum: {} } };
  const settled = smallWorld({ services, responses: reportingRoles('leader', 'follower') });
  const twoLeaders = reportingRoles('leader', 'leader');
  const elected = afterPolls(afterPolls(settled, 1, twoLeaders), 20, reportingRoles('follower', 'leader'));
  expect(sentenceOf(afterPolls(elected, 1, twoLeaders))).toContain('has claimed to lead');
});
