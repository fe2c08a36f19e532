/** Tests checks that speak for a whole group. The cluster has a store with a quorum, and an API that needs it. */

import { expect, it } from 'vitest';
import { loadTopology } from '../../../src/config/topology/load.ts';
import { nextSteps } from '../../../src/diagnose/next-steps.ts';
import { checkCoverageText } from '../../../src/diagnose/summary/headline.ts';
import type { CheckTarget } from '../../../src/model/inventory.ts';
import type { ProbeResult } from '../../../src/model/observation.ts';
import { withGroupChecks } from '../../../src/observe/checks/group.ts';
import { planRestart } from '../../helpers/plan-restart.ts';
import { topologyFromYaml } from './shop.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  unhealthyResponse,
  withObservations,
  withSnapshot,
  worldWithTopology,
} from './world.ts';

const TOPOLOGY = `name: storage
services:
  - name: store
    unit: store.service
    quorum: {}
    checks:
      - { id: port, kind: tcp, port: 6789 }
      - id: health
        kind: command
        group: true
        run: [storectl, status]
        fields:
          - { name: status, role: status, equals: ok, warning: [warn] }
          - { name: message, role: reason }
  - { name: api, unit: api.service, needs: [store], checks: [{ id: health, kind: http, port: 80 }] }`;

const world = ['node01', 'node02', 'node03'].reduce(
  (one, node) =>
    withSnapshot(
      withObservations(one, [{ kind: 'connection', node, connection: { state: 'up', sinceMs: 0 } }]),
      node,
      [makeUnit('store'), makeUnit('api')],
    ),
  worldWithTopology(topologyFromYaml(TOPOLOGY), { nodes: 3 }),
);

const answer = (status: string, atMs = 0): ProbeResult => ({
  ok: true,
  atMs,
  phases: { totalMs: 1 },
  response: { kind: 'text', body: '', json: { status, message: '2 pools are full' } },
});

const clusterWith = (result: (atMs: number) => ProbeResult, others: CheckResponder = () => undefined) =>
  evaluateWorld(
    afterPolls(afterPolls(world, 2), 3, (target, atMs) =>
      target.members ? result(atMs) : others(target, atMs),
    ),
  );

const hazardsOf = (cluster: ReturnType<typeof evaluateWorld>): string =>
  JSON.stringify(planRestart({ cluster, sudo: true, instance: 'store@node02' }).hazards ?? []);

it('has one target for the whole group', () => {
  expect(world.targets.filter(({ spec }) => spec.kind === 'command')).toMatchObject([
    { members: { length: 3 } },
  ]);
});

it('reports a warning that degrades the service, but none of its members', () => {
  const { headline, causes, services, instances } = clusterWith((atMs) => answer('warn', atMs));
  expect(headline).toMatchObject({
    verdict: 'degraded',
    sentence: 'store reports a warning: 2 pools are full.',
  });
  expect(causes).toEqual([]);
  expect(services.get('store')).toMatchObject({ verdict: 'degraded', quorum: { status: 'held' } });
  expect([...instances.values()].filter(({ verdict }) => verdict !== 'ok')).toEqual([]);
});

it('makes an error the cause of the failures of callers, and proposes no restart', () => {
  const cluster = clusterWith(
    (atMs) => answer('error', atMs),
    ({ service }, atMs) => (service === 'api' ? unhealthyResponse(atMs, {}) : undefined),
  );
  expect(cluster.causes).toMatchObject([
    { kind: 'group-check', why: '2 pools are full', explains: ['api@node01', 'api@node02', 'api@node03'] },
  ]);
  expect(cluster.services.get('store')?.quorum?.status).toBe('held');
  expect(nextSteps(cluster).filter(({ action }) => action)).toEqual([]);
});

it('blames a member that is down, and not the report about it', () => {
  const { causes, warnings } = clusterWith(
    (atMs) => answer('error', atMs),
    ({ instance }, atMs) => (instance === 'store@node03' ? failingProbe(atMs, 'refused') : undefined),
  );
  expect(causes.map(({ where }) => where)).toEqual(['store on node03']);
  expect(warnings).toMatchObject([{ kind: 'group-check' }]);
});

it('counts as a health check of its service', () => {
  expect(checkCoverageText(evaluateWorld(world))).toBeUndefined();
});

it('does not call the group healthy while its check cannot run', () => {
  expect(clusterWith((atMs) => failingProbe(atMs, 'not-run')).headline.verdict).toBe('unknown');
});

it('makes the restart of a member a hazard only while the group reports a problem', () => {
  expect(hazardsOf(clusterWith((atMs) => answer('warn', atMs)))).toContain('the check health');
  expect(hazardsOf(clusterWith((atMs) => answer('ok', atMs)))).not.toContain('the check health');
});

it('asks one member, turns to the next when that cannot answer, and stays there', async () => {
  const asked: string[] = [];
  const brokenNodes = new Set<string>();
  const probe = withGroupChecks(async ({ node }) => {
    asked.push(node);
    return brokenNodes.has(node) ? failingProbe(0, 'status', 'cannot connect') : answer('error');
  });
  const target = world.targets.find(({ members }) => members) as CheckTarget;
  const poll = () => probe(target, new AbortController().signal);
  await poll();
  brokenNodes.add('node01');
  expect([await poll(), await poll()]).toMatchObject([{ ok: true }, { ok: true }]);
  expect(asked).toEqual(['node01', 'node01', 'node02', 'node02']);
  brokenNodes.add('node02').add('node03');
  expect(await poll()).toMatchObject({ failure: { detail: 'cannot connect' } });
});

it('refuses a group check as the source of the roles in a quorum', () => {
  expect(loadTopology({ text: TOPOLOGY.replace('quorum: {}', 'quorum: { check: health }') })).toMatchObject({
    problems: [{ message: 'check health speaks for the whole group' }],
  });
});

it('reports an outage if no member answers, although one of them is down anyway', () => {
  const { causes } = clusterWith(
    (atMs) => failingProbe(atMs, 'refused'),
    ({ instance }, atMs) => (instance === 'store@node03' ? failingProbe(atMs, 'refused') : undefined),
  );
  expect(causes.find(({ kind }) => kind === 'group-check')?.verdict).toBe('down');
});
