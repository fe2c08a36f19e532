import { describe, expect, it } from 'vitest';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { hostRoleOf, shutdownHazards } from '../../../../src/act/plan/shutdown.ts';
import { planRollout } from '../../../../src/act/rollout/plan.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { THIS_HOST } from '../../../../src/model/inventory.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import type { ShutdownFacts } from '../../../../src/model/shutdown.ts';
import { healthyWorld, IDLE_NODE, inventoryOf } from '../world.ts';

const NOW = 1_000_000;
const inventory = inventoryOf(3);

const work = (node: string, facts: Partial<ShutdownFacts> = {}): Observation => ({
  kind: 'shutdown',
  node,
  response: { ...IDLE_NODE, ...facts },
});

const network = (node: string, addresses: readonly string[], sshClient?: string): Observation => ({
  kind: 'processStats',
  node,
  response: { processes: [], unanswered: [], addresses, sshClient },
});

const clusterWith = (...observations: readonly Observation[]): Cluster => {
  const world = healthyWorld(inventory, NOW);
  for (const { name } of inventory.nodes) world.look(NOW, name);
  world.observe([...inventory.nodes.map(({ name }) => work(name)), ...observations], NOW);
  return world.cluster();
};

const reboot = (facts: Partial<ShutdownFacts>) =>
  planAction({
    verb: 'run',
    customCommand: REBOOT,
    target: { kind: 'node', node: 'node02' },
    cluster: clusterWith(work('node02', facts)),
    sudo: true,
  });

describe('running work', () => {
  it('leaves an idle node with a plain yes', () => {
    expect(reboot({}).refusals).toEqual([]);
    expect(reboot({}).confirmationText).toBeUndefined();
  });

  it.each<[Partial<ShutdownFacts>, string]>([
    [{ jobs: ['backup.service'] }, 'the job backup is running on node02, and would be killed'],
    [{ packageManagers: ['dpkg'] }, 'dpkg is at work on node02, and may leave packages half installed'],
    [{ inhibitors: [{ who: 'borg', why: 'copies' }] }, '"borg" inhibits the shutdown of node02 (copies)'],
    [{ inhibitors: [{ who: 'borg', why: '' }] }, '"borg" inhibits the shutdown of node02'],
    [
      { memoryFolders: ['/srv/in'] },
      'the files in /srv/in on node02 are only in memory, and would be erased',
    ],
    [{ jobs: undefined }, 'the running jobs of node02 could not be read'],
    [{ inhibitors: undefined }, 'the shutdown inhibitors of node02 could not be read'],
    [{ packageManagers: undefined }, 'the package locks of node02 could not be read'],
  ])('%o needs the name, and refuses a reboot that was confirmed without it', (facts, hazard) => {
    expect(reboot(facts)).toMatchObject({ confirmationText: 'node02', hazards: [hazard] });
    expect(objectionsSinceConfirmation(reboot({}), reboot(facts), NOW)).toEqual([
      expect.stringContaining(hazard),
    ]);
    expect(shutdownHazards(clusterWith(work('node02', facts)), 'node03')).toEqual([]);
  });

  it('does not take a node that was never read for an idle one', () => {
    expect(shutdownHazards(healthyWorld(inventory, NOW).cluster(), 'node02')).toEqual([
      'node02 has not been checked for running work yet',
    ]);
  });

  it('keeps a confirmation when one of two jobs ends, but not when a second one begins', () => {
    const one = reboot({ jobs: ['a.service'] });
    const two = reboot({ jobs: ['a.service', 'b.service'] });
    expect(objectionsSinceConfirmation(two, one, NOW)).toEqual([]);
    expect(objectionsSinceConfirmation(one, two, NOW)).toHaveLength(1);
  });
});

describe('the hosts that the console depends on', () => {
  it.each([
    ['its configured address', [network('node03', [], '10.0.0.2')], 'jump-host'],
    [
      'another of its addresses',
      [network('node02', ['fd00::2']), network('node03', [], 'fd00::2')],
      'jump-host',
    ],
    ['another host', [network('node03', [], '10.0.0.9')], undefined],
    ['an unknown address', [network('node03', [])], undefined],
    ['its address to itself', [network('node02', [], '10.0.0.2')], undefined],
    [
      'an address that both have',
      [network('node02', ['172.17.0.1']), network('node03', ['172.17.0.1'], '172.17.0.1')],
      undefined,
    ],
    [
      'the console on it',
      [work('node02', { isConsoleHost: true }), network('node03', [], '10.0.0.2')],
      'own-host',
    ],
  ])('judges a node by a connection from %s', (_, observations, role) => {
    expect(hostRoleOf(clusterWith(...observations), 'node02')).toBe(role);
  });

  it('knows the own host without an answer if no ssh leads to it', () => {
    const nodes = inventory.nodes.map((node) => ({ ...node, ssh: THIS_HOST }));
    expect(hostRoleOf(healthyWorld({ ...inventory, nodes }, NOW).cluster(), 'node02')).toBe('own-host');
  });

  const rollout = (reboots: boolean) =>
    planRollout({
      verb: 'run',
      customCommand: { ...REBOOT, reboots },
      name: '3 nodes',
      batch: 1,
      sudo: true,
      targets: inventory.nodes.map(({ name }) => ({ kind: 'node', node: name })),
      cluster: clusterWith(work('node02', { isConsoleHost: true }), network('node01', [], '10.0.0.3')),
    });

  it('reboots the jump host after the leader and the own host last, and needs the name', () => {
    const { steps, confirmationText, why } = rollout(true);
    expect(steps.map(({ plan, role }) => [plan.target.node, role, plan.hazards])).toEqual([
      ['node01', 'leader', undefined],
      ['node03', 'jump-host', [expect.stringContaining('node03 is the jump host')]],
      ['node02', 'own-host', [expect.stringContaining('the console runs on node02')]],
    ]);
    expect(confirmationText).toBeDefined();
    expect(why).toBe('the leader, the jump host and this host last');
  });

  it('treats them like other nodes in a command that does not reboot', () => {
    const { steps } = rollout(false);
    expect(steps.map(({ role }) => role)).toEqual(['plain', 'plain', 'leader']);
    expect(steps.flatMap(({ plan }) => plan.hazards ?? []).join()).not.toMatch(/console|jump host/u);
  });
});
