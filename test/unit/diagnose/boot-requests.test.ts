/** Tests when the requests that fail during a boot raise an alarm. The app behind the web server is the one that starts. */

import { expect, it } from 'vitest';
import type { Observation, UnitFacts } from '../../../src/model/observation.ts';
import type { RequestFailure } from '../../../src/model/traffic.ts';
import { requestFailure, siteWorldWith, trafficOn } from './web-site.ts';
import { activeFor, evaluateWorld, makeUnit, NODE_CLOCK_MS, withObservations } from './world.ts';

type Boot = {
  readonly uptimeMs?: number;
  readonly app?: Partial<UnitFacts>;
  readonly novelty?: RequestFailure['novelty'];
  readonly lastFailureAgoMs?: number;
  readonly hasRebooted?: true;
};

const startingFor = (ms: number) => ({
  active: 'activating',
  sub: 'start',
  job: 7,
  inactiveExitMs: NODE_CLOCK_MS - ms,
});

const reportsRequests = (boot: Boot): boolean => {
  const {
    uptimeMs = 300_000,
    app = startingFor(50_000),
    novelty = 'always',
    lastFailureAgoMs = 0,
    hasRebooted,
  } = boot;
  const world = siteWorldWith([]);
  const { nowMs: atMs } = world;
  const units = world.topology.services.map(({ name }) =>
    makeUnit(name, name === 'app' ? app : activeFor(200_000)),
  );
  const snapshot = { atMs, monotonicMs: NODE_CLOCK_MS, bootStartedMs: NODE_CLOCK_MS - uptimeMs, units };
  const failures = [requestFailure({ novelty, lastMs: atMs - lastFailureAgoMs })];
  const observations = ['node01', 'node02'].flatMap((node): Observation[] => [
    { kind: 'units', node, snapshot },
    { kind: 'restarts', node, response: { series: new Map(), hasRebooted } },
    trafficOn(node, { atMs, failedShare: 1, failures }),
  ]);
  // A console that has just opened has no memory of the start.
  const opened = { ...world, previous: undefined, facts: { ...world.facts, startedAtMs: atMs } };
  return evaluateWorld(withObservations(opened, observations)).findings.some(
    ({ kind }) => kind === 'failing-requests',
  );
};

it.each<[string, Boot]>([
  ['a service starts for the first time', {}],
  ['the last start has just ended', { app: activeFor(4000) }],
  ['the boot has ended, and they have ended with it', { app: activeFor(20_000), lastFailureAgoMs: 18_000 }],
])('failing requests belong to the boot if %s', (_, boot) => {
  expect(reportsRequests(boot)).toBe(false);
});

it.each<[string, Boot]>([
  ['they go on after the boot', { app: activeFor(20_000) }],
  ['a start is overdue', { app: startingFor(150_000) }],
  ['a start has failed', { app: { active: 'failed', sub: 'failed', result: 'exit-code' } }],
  ['the node has been up for long', { uptimeMs: 950_000 }],
  ['the log shows earlier successes', { novelty: 'new' }],
  ['the node has booted before', { hasRebooted: true }],
])('failing requests count if %s', (_, boot) => {
  expect(reportsRequests(boot)).toBe(true);
});
