/** Tests the first line and the table of a confirmation, on a site with one balancer and two web servers. */

import { expect, it } from 'vitest';
import { planRequest } from '../../../src/act/rollout/fix.ts';
import { REBOOT } from '../../../src/model/actions/custom-command.ts';
import { rolloutOfOne } from '../../../src/model/actions/rollouts.ts';
import type { Cluster } from '../../../src/model/cluster.ts';
import type { RolloutPlan } from '../../../src/model/rollout.ts';
import { consequenceEntries } from '../../../src/views/confirm/consequence.ts';
import { stepTableEntries } from '../../../src/views/confirm/step-table.ts';
import { FAILED, planOn, smallCluster } from '../act/plan/small-cluster.ts';

const OUTAGE = [{ severity: 'lost', text: 'Nobody can order' }];

const firstLine = (cluster: Cluster, plan: RolloutPlan): string | undefined =>
  consequenceEntries(plan, cluster)[0]?.text;

it.each([
  ['restart', { impact: OUTAGE }, /^Users will have an outage for about \d+ s: nobody can order\.$/u],
  ['stop', { impact: OUTAGE }, /^Users will have an outage until you start it again: nobody can order\.$/u],
  ['stop', { impact: [{ ...OUTAGE[0], guess: true }] }, /^Users will probably have an outage /u],
  ['stop', {}, /^The impact on users is not known: app will be down until you start it again\.$/u],
] as const)(
  'a %s of the only instance with %j says what users lose, and for how long',
  (verb, app, expected) => {
    const cluster = smallCluster({ nodes: 1, services: { app } });
    expect(firstLine(cluster, rolloutOfOne(planOn(cluster, verb)))).toMatch(expected);
  },
);

it('the restart of a failed service says why users lose nothing', () => {
  const cluster = smallCluster({ units: { 'app@node01': FAILED } });
  expect(firstLine(cluster, rolloutOfOne(planOn(cluster, 'restart')))).toBe(
    'Users lose nothing, because nothing that runs is stopped.',
  );
});

const rebootOfAll = (nodes: number) => {
  const cluster = smallCluster({
    nodes,
    services: { app: {}, lb: { impact: OUTAGE } },
    placements: { lb: ['node01'] },
  });
  const targets = cluster.inventory.nodes.map(({ name: node }) => ({ kind: 'node', node }) as const);
  const plan = planRequest({
    verb: 'run',
    customCommand: REBOOT,
    targets,
    name: 'reboot',
    batch: 1,
    cluster,
    sudo: false,
  });
  return { cluster, plan };
};

it('a rolling reboot does not begin with the only balancer, and its table says which step is the outage', () => {
  const { cluster, plan } = rebootOfAll(3);
  expect(firstLine(cluster, plan)).toBe('Users will have an outage during the reboot: nobody can order.');
  expect(stepTableEntries(plan, cluster, { columns: 72 })).toMatchObject([
    { marker: 'none', text: expect.stringMatching(/^1 node02 /u) },
    { marker: 'none', text: expect.stringMatching(/^2 node03 /u) },
    {
      marker: 'danger',
      text: expect.stringMatching(/^3 node01 +nobody can order: lb is down +until booted$/u),
    },
  ]);
});

it('a long table keeps the step with the outage, and counts the steps that it leaves out', () => {
  const { cluster, plan } = rebootOfAll(9);
  const texts = stepTableEntries(plan, cluster, { columns: 72, maxRows: 4 }).map(({ text }) => text);
  expect(texts.join('\n')).toMatch(
    /^1 node02 .*\n2 node03 .*\n9 node01 +nobody can order.*\nand 6 more steps$/u,
  );
});
