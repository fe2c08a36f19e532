/** Tests the diagnosis of a service that has never worked on its node, because it was provisioned with a mistake. */

import { expect, it } from 'vitest';
import { newLogHistory } from '../../../../src/analyse/log-history/history.ts';
import { analyseExcerpts } from '../../../../src/analyse/log-samples.ts';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import type { Observation, UnitFacts } from '../../../../src/model/observation.ts';
import { topologyFromYaml } from '../shop.ts';
import {
  afterPolls,
  evaluateWorld,
  makeUnit,
  NODE_CLOCK_MS,
  refuseConnections,
  START_MS,
  withObservations,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const node = 'node01';
const unit = 'web.service';
const topology = topologyFromYaml(`
name: site
services: [{ name: web, unit: ${unit}, start: 5s, checks: [{ id: page, kind: http, port: 80 }] }]
`);

const clusterWith = (
  facts: Partial<UnitFacts>,
  answers: boolean,
  observations: readonly Observation[] = [],
) => {
  const responder = answers ? undefined : refuseConnections('web@node01');
  const polled = afterPolls(worldWithTopology(topology, { nodes: 1 }), 8, responder);
  const world = withSnapshot(polled, node, [makeUnit('web', { invocation: 'a', ...facts })]);
  const connection = { state: 'up', sinceMs: START_MS } as const;
  return evaluateWorld(withObservations(world, [{ kind: 'connection', node, connection }, ...observations]));
};

const startingFor = (ms: number) => ({
  ...{ active: 'activating', sub: 'start', type: 'notify' },
  inactiveExitMs: NODE_CLOCK_MS - ms,
});

it.each([
  ['in its first seconds', startingFor(2000), 'starting'],
  ['after twice its usual time', startingFor(20_000), 'late'],
  ['at once in a second attempt', { ...startingFor(2000), restarts: 1 }, 'late'],
  ['if it has been ready before', { ...startingFor(20_000), activeEnterMs: 1 }, 'ok'],
])('rates a program that answers, but has not reported that it is ready, %s', (_, facts, verdict) => {
  expect(clusterWith(facts, true).instances.get('web@node01')?.verdict).toBe(verdict);
});

it('names the newest process of a late start that logs nothing', () => {
  const running = { command: 'systemd-ask-password …', starts: [] };
  const response = { jobs: [{ unit, after: [], running }], unpluggedLinks: [] };
  const jobs = [{ id: 1, unit, type: 'start', state: 'running' }] as const;
  const units = [makeUnit('web', startingFor(20_000))];
  const { headline } = clusterWith({}, false, [
    { kind: 'units', node, snapshot: { atMs: START_MS + 16_000, monotonicMs: NODE_CLOCK_MS, units, jobs } },
    { kind: 'jobQueue', node, response },
  ]);
  expect(headline.cause).toContain('its newest process is systemd-ask-password');
});

it.each([
  ['offers', START_MS - 3_600_000, 1],
  ['does not offer', undefined, 0],
])(
  '%s to undo the file that an error names, depending on whether the unit has worked',
  (_, workedAtMs, count) => {
    const path = '/etc/web/site.conf';
    const error = {
      unit,
      atMs: 0,
      priority: 3,
      from: 'unit',
      invocation: 'a',
      text: `no upstream in ${path}`,
    } as const;
    const changes = [{ kind: 'file', path, atMs: START_MS - 5000 }] as const;
    const failed = { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1 };
    const cluster = clusterWith({ ...failed, inactiveExitMs: NODE_CLOCK_MS - 15_000 }, false, [
      { kind: 'changes', node, response: { atMs: START_MS, hasJournal: true, changes } },
      { kind: 'logSamples', node, response: [{ unit, atMs: START_MS, lines: [error], workedAtMs }] },
    ]);
    expect(nextSteps(cluster).filter(({ message }) => message.startsWith('undo'))).toHaveLength(count);
  },
);

it('dates the work of a unit in an earlier boot by the wall clock', () => {
  const line = { unit, atMs: 1_000_000, priority: 6, from: 'unit', invocation: 'a', text: 'ready' } as const;
  const [sample] = analyseExcerpts(
    newLogHistory(),
    {
      kind: 'log-excerpts',
      atMs: START_MS,
      snapshot: { atMs: START_MS, uptimeMs: 10_000, wallMs: 1_600_000 },
      excerpts: [{ unit, journal: [{ line }], fileLines: [] }],
    },
    { snapshot: undefined },
  );
  expect(sample?.workedAtMs).toBe(START_MS - 600_000);
});
