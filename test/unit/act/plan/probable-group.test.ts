/** A service whose members talk to each other, beside one whose members do not. No check tells a role. */
import { expect, test } from 'vitest';
import { hasProvedStep } from '../../../../src/act/plan/fix-steps.ts';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { dueFixStep, planRequest } from '../../../../src/act/rollout/fix.ts';
import { actionName } from '../../../../src/model/actions/action-name.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { topologyOf } from '../../diagnose/shop.ts';
import { judged, looked, rounds, seen, silentOn, unit, worldOf } from '../../diagnose/world.ts';

const topology = topologyOf(`
name: site
services:
  - { name: db, unit: db.service, ports: [{ port: 4567, name: peers }], checks: [{ id: port, kind: tcp, port: 3306 }] }
  - { name: web, unit: web.service, ports: [{ port: 80, name: open }], checks: [{ id: port, kind: tcp, port: 80 }] }
`);

const DEAD: Partial<UnitFacts> = { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1 };

type Faults = { readonly dead?: string[]; readonly hung?: string[]; readonly suspended?: string };

const clusterOf = (nodes: number, { dead = [], hung = [], suspended }: Faults = {}): Cluster => {
  const polled = rounds(rounds(worldOf(nodes, undefined, topology), 8), 3, silentOn(...dead, ...hung));
  return judged(
    polled.inventory.nodes.reduce((world, { name: node }) => {
      const units = ['db', 'web'].map((name) =>
        unit(name, { invocation: 'a1', ...(dead.includes(`${name}@${node}`) && DEAD) }),
      );
      const processes =
        node === suspended ? [{ unit: 'db.service', invocation: 'a1', fault: 'suspended' as const }] : [];
      return looked(
        seen(world, [
          { kind: 'connection', node, connection: { state: 'up', sinceMs: 0 } },
          { kind: 'processStats', node, response: { processes, addresses: [], unanswered: [] } },
        ]),
        node,
        units,
      );
    }, polled),
  );
};

const restart = (cluster: Cluster, service: string, node: string) =>
  planAction({ verb: 'restart', target: { kind: 'instance', service, node }, cluster, sudo: false });

const fixOf = (cluster: Cluster) => planRequest({ verb: 'fix', cluster, sudo: false });

test('one of three healthy peers restarts on a plain yes', () => {
  expect(restart(clusterOf(3), 'db', 'node01')).not.toHaveProperty('confirmationText');
});

test.each([
  [2, []],
  [3, ['db@node02']],
  [5, ['db@node02']],
])('of %i peers, with %j down, a further one needs the name', (nodes, dead) => {
  expect(restart(clusterOf(nodes, { dead }), 'db', 'node01')).toMatchObject({
    confirmationText: 'db',
    hazards: [
      'db may stop working without this instance: its instances connect to each other on port 4567, so they may need a quorum or a primary',
    ],
  });
});

test('instances that do not talk to each other, and a peer that is down, have no hazard', () => {
  const cluster = clusterOf(3, { dead: ['db@node02', 'db@node03', 'web@node02'] });
  expect(restart(cluster, 'web', 'node01').hazards).toBeUndefined();
  expect(restart(cluster, 'db', 'node02').hazards).toBeUndefined();
});

test('a batch that takes two peers at once needs the name', () => {
  const targets = ['node01', 'node02', 'node03'].map(
    (node) => ({ kind: 'instance', service: 'db', node }) as const,
  );
  const typed = (batch: number) =>
    planRequest({ verb: 'restart', targets, name: 'db', batch, cluster: clusterOf(3), sudo: false })
      .confirmationText;
  expect([typed(1), typed(2)]).toEqual([undefined, 'db']);
});

test('the guess changes no verdict, but the fix starts the peers together', () => {
  const cluster = clusterOf(3, { dead: ['db@node02', 'db@node03', 'web@node02', 'web@node03'] });
  expect(cluster.services.get('db')?.verdict).toBe(cluster.services.get('web')?.verdict);
  const { steps } = fixOf(cluster);
  expect(steps.map(({ plan, stage }) => `${stage} ${actionName(plan)}`)).toEqual([
    '1 restart db@node02',
    '1 restart db@node03',
    '2 restart web@node02',
    '3 restart web@node03',
  ]);
  const during = (first: number) =>
    dueFixStep(
      cluster,
      steps.slice(first + 1).map((step) => ({ ...step, state: 'waiting' })),
      steps.slice(first, first + 1).map((step) => ({ ...step, state: 'running' })),
    );
  expect(during(0)?.target).toMatchObject({ service: 'db', node: 'node03' });
  expect(during(2)).toBeUndefined();
});

test('the fix leaves out a last resort and says so; without another step it is not offered', () => {
  const cluster = clusterOf(3, { hung: ['db@node02', 'db@node03'] });
  const why = expect.stringContaining('a restart is not certain to help');
  expect(fixOf(cluster)).toMatchObject({
    steps: [],
    leftOut: [{ why }, { why }],
    refusals: ['no step is proved safe'],
  });
  expect(hasProvedStep(cluster)).toBeUndefined();
});

test('the fix resumes a suspended process, and lists the last resort that it does not take', () => {
  const { steps, leftOut } = fixOf(clusterOf(3, { suspended: 'node02', hung: ['web@node03'] }));
  expect(steps.map(({ plan }) => plan.commands)).toEqual([
    [['systemctl', 'kill', '-s', 'CONT', '--', 'db.service']],
  ]);
  expect(leftOut).toMatchObject([
    { target: { service: 'web' }, why: expect.stringContaining('a restart is not certain to help') },
  ]);
});
