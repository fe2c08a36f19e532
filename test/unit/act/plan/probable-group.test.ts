/**
 * Tests plans for a service that probably needs a quorum, although no check reports a role. The instances of db
 * connect to each other on a peer port. The instances of web are independent.
 */

import { expect, test } from 'vitest';
import { hasProvedStep } from '../../../../src/act/plan/fix-steps.ts';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { dueFixStep, planRequest } from '../../../../src/act/rollout/fix.ts';
import { actionName } from '../../../../src/model/actions/action-name.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { topologyFromYaml } from '../../diagnose/shop.ts';
import {
  afterPolls,
  evaluateWorld,
  makeUnit,
  refuseConnections,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../../diagnose/world.ts';

const topology = topologyFromYaml(`
name: site
services:
  - { name: db, unit: db.service, interchangeable: true, ports: [{ port: 4567, name: peers }], checks: [{ id: port, kind: tcp, port: 3306 }] }
  - { name: web, unit: web.service, interchangeable: true, needs: [db], ports: [{ port: 80, name: open }], checks: [{ id: port, kind: tcp, port: 80 }] }
`);

const FAILED: Partial<UnitFacts> = { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1 };

/** `dead` instances have failed, `hung` ones run without responding, and db is suspended on the node `suspended`. */
type Faults = { readonly dead?: string[]; readonly hung?: string[]; readonly suspended?: string };

const clusterOf = (nodes: number, { dead = [], hung = [], suspended }: Faults = {}): Cluster => {
  const polledWorld = afterPolls(
    afterPolls(worldWithNodes(nodes, undefined, topology), 8),
    3,
    refuseConnections(...dead, ...hung),
  );
  return evaluateWorld(
    polledWorld.inventory.nodes.reduce((world, { name: node }) => {
      const units = ['db', 'web'].map((name) =>
        makeUnit(name, { invocation: 'a1', ...(dead.includes(`${name}@${node}`) && FAILED) }),
      );
      const processes =
        node === suspended ? [{ unit: 'db.service', invocation: 'a1', fault: 'suspended' as const }] : [];
      return withSnapshot(
        withObservations(world, [
          { kind: 'connection', node, connection: { state: 'up', sinceMs: 0 } },
          { kind: 'processStats', node, response: { processes, addresses: [], unanswered: [] } },
        ]),
        node,
        units,
      );
    }, polledWorld),
  );
};

const restartPlan = (cluster: Cluster, service: string, node: string) =>
  planAction({ verb: 'restart', target: { kind: 'instance', service, node }, cluster, sudo: false });

const fixPlan = (cluster: Cluster) => planRequest({ verb: 'fix', cluster, sudo: false });

test('restarting one of three healthy peers requires no typed name', () => {
  expect(restartPlan(clusterOf(3), 'db', 'node01')).not.toHaveProperty('confirmationText');
});

test.each([
  [2, []],
  [3, ['db@node02']],
  [5, ['db@node02']],
])('with %i peers and %j down, restarting a running peer requires a typed name', (nodes, dead) => {
  expect(restartPlan(clusterOf(nodes, { dead }), 'db', 'node01')).toMatchObject({
    confirmationText: 'db',
    hazards: [
      'db may stop working without this instance: its instances connect to each other on port 4567, so they may need a quorum or a primary',
    ],
  });
});

test('restarting an independent instance, or a peer that is already down, has no hazard', () => {
  const cluster = clusterOf(3, { dead: ['db@node02', 'db@node03', 'web@node02'] });
  expect(restartPlan(cluster, 'web', 'node01').hazards).toBeUndefined();
  expect(restartPlan(cluster, 'db', 'node02').hazards).toBeUndefined();
});

test('restarting two peers in one batch requires a typed name', () => {
  const targets = ['node01', 'node02', 'node03'].map(
    (node) => ({ kind: 'instance', service: 'db', node }) as const,
  );
  const typedNameForBatch = (batch: number) =>
    planRequest({ verb: 'restart', targets, name: 'db', batch, cluster: clusterOf(3), sudo: false })
      .confirmationText;
  expect([typedNameForBatch(1), typedNameForBatch(2)]).toEqual([undefined, 'db']);
});

test('a suspected quorum does not change the verdict of a service, but makes the fix start its failed peers in parallel', () => {
  const cluster = clusterOf(3, { dead: ['db@node02', 'db@node03', 'web@node02', 'web@node03'] });
  expect(cluster.services.get('db')?.verdict).toBe(cluster.services.get('web')?.verdict);
  const { steps } = fixPlan(cluster);
  expect(steps.map(({ plan, stage }) => `${stage} ${actionName(plan)}`)).toEqual([
    '1 restart db@node02',
    '1 restart db@node03',
    '2 restart web@node02',
    '3 restart web@node03',
  ]);
  const nextStepWhileRunning = (runningIndex: number) =>
    dueFixStep(
      cluster,
      steps.slice(runningIndex + 1).map((step) => ({ ...step, state: 'waiting' })),
      steps.slice(runningIndex, runningIndex + 1).map((step) => ({ ...step, state: 'running' })),
    );
  expect(nextStepWhileRunning(0)?.target).toMatchObject({ service: 'db', node: 'node03' });
  expect(nextStepWhileRunning(2)).toBeUndefined();
});

test('no fix is offered if its only steps are restarts of hung instances, which may not help', () => {
  const cluster = clusterOf(3, { hung: ['db@node02', 'db@node03'] });
  const why = expect.stringContaining('a restart is not certain to help');
  expect(fixPlan(cluster)).toMatchObject({
    steps: [],
    leftOut: [{ why }, { why }],
    refusals: ['no step is proved safe'],
  });
  expect(hasProvedStep(cluster)).toBeUndefined();
});

test('the fix resumes a suspended process, and lists the restart of a hung instance as left out', () => {
  const { steps, leftOut } = fixPlan(clusterOf(3, { suspended: 'node02', hung: ['web@node03'] }));
  expect(steps.map(({ plan }) => plan.commands)).toEqual([
    [['systemctl', 'kill', '-s', 'CONT', '--', 'db.service']],
  ]);
  expect(leftOut).toMatchObject([
    { target: { service: 'web' }, why: expect.stringContaining('a restart is not certain to help') },
  ]);
});
