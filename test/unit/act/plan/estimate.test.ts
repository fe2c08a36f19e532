/** Tests the duration that a confirmation announces. `app` is expected to start in 2 s, and must then stay healthy. */

import { expect, it } from 'vitest';
import type { Verb } from '../../../../src/model/action.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { START_MS } from '../../diagnose/world.ts';
import { planOn, type Setup, STOPPED, smallCluster } from './small-cluster.ts';

const CHECKED = { start: '2s', checks: [{ id: 'port', kind: 'tcp', port: 80 }] };

const estimateOf = (verb: Verb, app: object, setup: Setup = {}) =>
  planOn(smallCluster({ services: { app }, ...setup }), verb).estimatedMs;

const startedIn = (startMs: number) => ({ inactiveExitMs: 1, activeEnterMs: 1 + startMs });

it('an estimate includes the verification, and the duration of the last start if that was longer than expected', () => {
  const estimateAfter = (startMs: number) =>
    estimateOf('restart', CHECKED, { units: { 'app@node01': startedIn(startMs) } });
  expect([estimateAfter(100), estimateAfter(40_000)]).toEqual([8000, 46_000]);
});

it('without a health check, only the last start of a running unit counts', () => {
  const estimateWith = (unit: object) =>
    estimateOf('restart', { start: '20s' }, { units: { 'app@node01': { ...startedIn(3000), ...unit } } });
  expect([estimateWith({}), estimateWith(STOPPED)]).toEqual([9000, 26_000]);
});

it('a reload takes only its verification', () => {
  expect(estimateOf('reload', CHECKED, { units: { 'app@node01': startedIn(40_000) } })).toBe(6000);
});

it('a stop needs no time to prove its health, and a reboot has no estimate', () => {
  const cluster = smallCluster({ services: { app: CHECKED } });
  const stop = planOn(cluster, 'stop');
  expect(stop.estimatedMs).toBe(stop.expectedMs);
  expect(planOn(cluster, 'run', 'node01', { customCommand: REBOOT }).estimatedMs).toBe(0);
});

it('a drained server that had requests is watched for one more reading of the access logs', () => {
  const drained = { ...CHECKED, interchangeable: true, drain: { run: ['out'], undo: ['in'] } };
  const requests = (node: string, perSecond: number): Observation => ({
    kind: 'traffic',
    node,
    response: [
      { unit: 'app.service', atMs: START_MS, perSecond, failedShare: 0, failures: [], workingPaths: [] },
    ],
  });
  const estimateAt = (app: object, perSecond: number) =>
    estimateOf('restart', app, { observations: [requests('node01', perSecond), requests('node02', 0)] });
  expect([estimateAt(drained, 5), estimateAt(drained, 0), estimateAt(CHECKED, 5)]).toEqual([
    13_000, 8000, 8000,
  ]);
});
