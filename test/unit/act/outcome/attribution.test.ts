/** Tests to which node failing requests are attributed. web runs on two nodes behind proxy. */

import { describe, expect, it } from 'vitest';
import { laterFailures } from '../../../../src/act/outcome/attribution.ts';
import { succeeded } from '../../../../src/act/outcome/goal.ts';
import {
  accessLogWait,
  blamedRequestsText,
  peerRequestsVerifier,
} from '../../../../src/act/outcome/requests.ts';
import { runVerifier } from '../../../../src/act/outcome/verifier.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { UnitTraffic } from '../../../../src/model/traffic.ts';
import { verificationOf } from '../../../helpers/verification.ts';
import { evaluateSiteWith, requestFailure, trafficOn } from '../../diagnose/web-site.ts';
import { START_MS } from '../../diagnose/world.ts';
import { planOn } from '../plan/small-cluster.ts';

type Traffic = Partial<UnitTraffic>;

const WORKS: Traffic = { workingPaths: ['/checkout'] };
const FAILS: Traffic = { failedShare: 1, failures: [requestFailure()] };
const SUSPECTED: Traffic = { failedShare: 1, failures: [requestFailure({ novelty: 'suspected' })] };
const SLOW: Traffic = { failedShare: 1, failures: [requestFailure({ outcome: 'slow' })] };
const PROXY_FAILS: Traffic = { ...FAILS, unit: 'proxy.service', failedShare: 0.5 };
const SINCE_MS = START_MS - 1;

const site = (first: Traffic, second: Traffic, ...others: readonly Traffic[]): Cluster =>
  evaluateSiteWith([trafficOn('node01', first, ...others), trafficOn('node02', second)]);

describe('a restart on node02', () => {
  const isBlamed = (cluster: Cluster, before = site(WORKS, WORKS)): boolean =>
    blamedRequestsText({ before, plan: planOn(before, 'restart', 'web@node02') }, cluster, SINCE_MS) !==
    undefined;

  it.each<[string, boolean, Parameters<typeof site>]>([
    ['its own node', true, [WORKS, FAILS]],
    ['both nodes', true, [FAILS, FAILS]],
    ['the other node', false, [FAILS, WORKS]],
    ['the other node, if its own log is incomplete', true, [FAILS, { isIncomplete: true }]],
    ['the proxy alone', true, [WORKS, WORKS, PROXY_FAILS]],
    ['the proxy, which the other node has begun to show too', false, [SUSPECTED, WORKS, PROXY_FAILS]],
  ])('is blamed for failures on %s: %s', (_, expected, traffic) => {
    expect(isBlamed(site(...traffic))).toBe(expected);
  });

  it('waits for its own log, but not for that of a node that keeps failing', () => {
    const waits = (own: Traffic): boolean => {
      const cluster = site(FAILS, own);
      const turn = verificationOf({ cluster: () => cluster }, planOn(cluster, 'restart', 'web@node02'));
      const look = { cluster, nowMs: cluster.atMs, sinceMs: cluster.atMs, waitedMs: 0 };
      return accessLogWait(turn, look, SINCE_MS) !== undefined;
    };
    expect([waits(WORKS), waits({ ...WORKS, atMs: START_MS + 10_000 })]).toEqual([true, false]);
  });

  it('is blamed for its own failures although the other node had the same ones before', () => {
    expect(isBlamed(site(FAILS, FAILS), site(FAILS, WORKS))).toBe(true);
    expect(isBlamed(site(FAILS, FAILS), site(FAILS, FAILS))).toBe(false);
  });

  it.each([
    [true, 'succeeded'],
    [false, 'unverified'],
  ])('names the node that fails, and is a step: %s', async (isStep, outcome) => {
    const [before, cluster] = [site(WORKS, WORKS), site(FAILS, WORKS)];
    const verification = verificationOf({ cluster: () => cluster }, planOn(before, 'restart', 'web@node02'));
    const end = { ...succeeded('recovered'), servesSinceMs: START_MS - 60_000 };
    expect(await runVerifier({ ...verification, before }, end, peerRequestsVerifier(isStep))).toMatchObject({
      outcome,
      message: expect.stringMatching(/no request fails on node02, but .*\(web on node01\)$/u),
    });
  });
});

describe('a finished step on node01', () => {
  const hasRelapsed = (cluster: Cluster, touched: readonly string[], before = site(WORKS, WORKS)): boolean =>
    laterFailures(before, cluster, planOn(before, 'restart', 'web@node01'), {
      sinceMs: SINCE_MS,
      touchedNodes: new Set(touched),
    }) !== undefined;

  it.each<[string, boolean, Parameters<typeof site>, readonly string[]]>([
    ['it alone fails', true, [FAILS, WORKS], ['node01']],
    ['only the other node fails', false, [WORKS, FAILS], ['node01', 'node02']],
    ['a node with the old version fails too', false, [FAILS, SUSPECTED], ['node01']],
    ['a node with the new version fails too', true, [FAILS, FAILS], ['node01', 'node02']],
    ['it is only slow', false, [SLOW, WORKS], ['node01', 'node02']],
  ])('loses its success if %s: %s', (_, expected, traffic, touched) => {
    expect(hasRelapsed(site(...traffic), touched)).toBe(expected);
  });

  it('keeps its success if the path failed before the rollout', () => {
    expect(hasRelapsed(site(FAILS, WORKS), ['node01'], site(FAILS, WORKS))).toBe(false);
  });
});
