/**
 * Tests the hazards of a reboot on a healthy cluster of three nodes: work that the shutdown would kill, and nodes
 * that the console needs, namely the host that it runs on and its ssh jump host.
 */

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

const shutdownFacts = (node: string, facts: Partial<ShutdownFacts> = {}): Observation => ({
  kind: 'shutdown',
  node,
  response: { ...IDLE_NODE, ...facts },
});

/** Reports the addresses of a node, and the address from which the console's ssh session arrives there. */
const networkFacts = (node: string, addresses: readonly string[], sshClient?: string): Observation => ({
  kind: 'processStats',
  node,
  response: { processes: [], unanswered: [], addresses, sshClient },
});

const clusterWith = (...observations: readonly Observation[]): Cluster => {
  const world = healthyWorld(inventory, NOW);
  for (const { name } of inventory.nodes) world.snapshotUnits(NOW, name);
  world.observe([...inventory.nodes.map(({ name }) => shutdownFacts(name)), ...observations], NOW);
  return world.cluster();
};

const planReboot = (facts: Partial<ShutdownFacts>) =>
  planAction({
    verb: 'run',
    customCommand: REBOOT,
    target: { kind: 'node', node: 'node02' },
    cluster: clusterWith(shutdownFacts('node02', facts)),
    sudo: true,
  });

describe('the check for running work before a reboot', () => {
  it('rebooting an idle node requires no typed name', () => {
    expect(planReboot({}).refusals).toEqual([]);
    expect(planReboot({}).confirmationText).toBeUndefined();
  });

  it.each<[Partial<ShutdownFacts>, string]>([
    [{ jobs: ['backup.service'] }, 'the job backup is running on node02, and would be killed'],
    [{ packageManagers: ['dpkg'] }, 'dpkg is at work on node02, and may leave packages half installed'],
    [{ inhibitors: [{ who: 'borg', why: 'copies' }] }, '"borg" inhibits the shutdown of node02 (copies)'],
    [{ inhibitors: [{ who: 'borg', why: '' }] }, '"borg" inhibits the shutdown of node02'],
    [{ memoryFolders: ['/srv/in'] }, 'the files in /srv/in on node02 do not outlast a reboot'],
    [
      { unwatched: { running: ['billing.service'], stopped: [] } },
      'billing runs on node02 and is not watched, so its purpose is not known',
    ],
    [
      { unwatched: { running: [], stopped: ['billing.service'] } },
      'billing on node02 was stopped, and the boot would start it',
    ],
    [{ unwatched: undefined }, 'the other services of node02 could not be read'],
    [{ jobs: undefined }, 'the running jobs of node02 could not be read'],
    [{ inhibitors: undefined }, 'the shutdown inhibitors of node02 could not be read'],
    [{ packageManagers: undefined }, 'the package locks of node02 could not be read'],
  ])(
    'a reboot requires a new confirmation with a typed name if work on the node may be lost (node reports: %o)',
    (facts, hazard) => {
      expect(planReboot(facts)).toMatchObject({ confirmationText: 'node02', hazards: [hazard] });
      expect(objectionsSinceConfirmation(planReboot({}), planReboot(facts), NOW)).toEqual([
        expect.stringContaining(hazard),
      ]);
      expect(shutdownHazards(clusterWith(shutdownFacts('node02', facts)), 'node03')).toEqual([]);
    },
  );

  it('rebooting a node that has not been checked for running work is a hazard', () => {
    expect(shutdownHazards(healthyWorld(inventory, NOW).cluster(), 'node02')).toEqual([
      'node02 has not been checked for running work yet',
    ]);
  });

  it('a confirmed reboot is refused if a job has since started on the node, but not if a job has ended', () => {
    const oneJobPlan = planReboot({ jobs: ['a.service'] });
    const twoJobsPlan = planReboot({ jobs: ['a.service', 'b.service'] });
    expect(objectionsSinceConfirmation(twoJobsPlan, oneJobPlan, NOW)).toEqual([]);
    expect(objectionsSinceConfirmation(oneJobPlan, twoJobsPlan, NOW)).toHaveLength(1);
  });
});

describe('the hosts that the console depends on', () => {
  it.each([
    ['its configured address', [networkFacts('node03', [], '10.0.0.2')], 'jump-host'],
    [
      'another of its addresses',
      [networkFacts('node02', ['fd00::2']), networkFacts('node03', [], 'fd00::2')],
      'jump-host',
    ],
    ['another host', [networkFacts('node03', [], '10.0.0.9')], undefined],
    ['an unknown address', [networkFacts('node03', [])], undefined],
    ['its address to itself', [networkFacts('node02', [], '10.0.0.2')], undefined],
    [
      'an address that both have',
      [networkFacts('node02', ['172.17.0.1']), networkFacts('node03', ['172.17.0.1'], '172.17.0.1')],
      undefined,
    ],
    [
      'the console on it',
      [shutdownFacts('node02', { isConsoleHost: true }), networkFacts('node03', [], '10.0.0.2')],
      'console-host',
    ],
  ])(
    'a node counts as a jump host if ssh to another node comes from its address, unless the console runs there (connection from %s)',
    (_, observations, role) => {
      expect(hostRoleOf(clusterWith(...observations), 'node02')).toBe(role);
    },
  );

  it('a node that is accessed without ssh counts as the console host', () => {
    const nodes = inventory.nodes.map((node) => ({ ...node, ssh: THIS_HOST }));
    expect(hostRoleOf(healthyWorld({ ...inventory, nodes }, NOW).cluster(), 'node02')).toBe('console-host');
  });

  /** Plans a custom command on all nodes. The console runs on node02, and node03 is the jump host. */
  const planOnAllNodes = (reboots: boolean) =>
    planRollout({
      verb: 'run',
      customCommand: { ...REBOOT, reboots },
      name: '3 nodes',
      batch: 1,
      sudo: true,
      targets: inventory.nodes.map(({ name }) => ({ kind: 'node', node: name })),
      cluster: clusterWith(
        shutdownFacts('node02', { isConsoleHost: true }),
        networkFacts('node01', [], '10.0.0.3'),
      ),
    });

  it('a rolling reboot takes the leader, then the jump host, then the console host, and requires a typed name', () => {
    const { steps, confirmationText, why } = planOnAllNodes(true);
    expect(steps.map(({ plan, role }) => [plan.target.node, role, plan.hazards])).toEqual([
      ['node01', 'leader', undefined],
      ['node03', 'jump-host', [expect.stringContaining('node03 is the jump host')]],
      ['node02', 'console-host', [expect.stringContaining('the console runs on node02')]],
    ]);
    expect(confirmationText).toBeDefined();
    expect(why).toBe('the leader, the jump host and this host last');
  });

  it('the jump host and the console host get no special order or hazard in a command that does not reboot', () => {
    const { steps } = planOnAllNodes(false);
    expect(steps.map(({ role }) => role)).toEqual(['plain', 'plain', 'leader']);
    expect(steps.flatMap(({ plan }) => plan.hazards ?? []).join()).not.toMatch(/console|jump host/u);
  });
});
