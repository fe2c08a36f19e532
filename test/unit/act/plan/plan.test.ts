/**
 * Tests the plan of a restart: its commands, affected units, quorum forecast and confirmation. In the simulated
 * cluster, iam requires flaredb, which requires chainfire. Both chainfire and flaredb are Raft groups.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { saferActionText } from '../../../../src/diagnose/steps/alternatives.ts';
import type { Action, Plan } from '../../../../src/model/action.ts';
import { verbCommands, verbs } from '../../../../src/model/actions/verbs.ts';
import type { InstanceId, Inventory } from '../../../../src/model/inventory.ts';
import { expectedStartupMs } from '../../../../src/model/topology/graph.ts';
import { caseCount } from '../../../helpers/cases.ts';
import { instanceTarget, planRestart } from '../../../helpers/plan-restart.ts';
import { CONTROL_PLANE_FAILS, notAffected } from '../../../helpers/screen-text.ts';
import { createWorld, healthyWorld, inventoryOf, topology, type World } from '../world.ts';

const NOW = 1_800_000_000_000;
const restartPlan = (world: World, instance: InstanceId, sudo = true): Plan =>
  planRestart({
    cluster: world.cluster(),
    instance,
    sudo,
  });

describe('the plan of a restart', () => {
  it('restarting one of three members is forecast to break the quorum while a second member is stopping, even if all checks pass', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    world.snapshotUnits(NOW, 'node01', {
      'chainfire.service': { active: 'deactivating', sub: 'stop-sigterm' },
    });
    const plan = restartPlan(world, 'chainfire@node02');
    expect(plan.quorum[0]).toMatchObject({ now: 3, during: 1, breaks: true, away: ['node01'] });
    expect(plan).toMatchObject({ risk: { kind: 'quorum' }, confirmationText: 'chainfire' });
    expect(restartPlan(world, 'fiberlb@node02')).not.toHaveProperty('risk');
  });

  it('restarting a redundant service without dependants affects one unit and no users', () => {
    expect(restartPlan(healthyWorld(inventoryOf(3), NOW), 'fiberlb@node02')).toEqual({
      verb: 'restart',
      target: instanceTarget('fiberlb@node02'),
      unit: 'fiberlb.service',
      units: ['fiberlb.service'],
      changes: [
        {
          kind: 'restart',
          node: 'node02',
          unit: 'fiberlb.service',
          origin: 'named',
          isSafe: true,
          reason: 'a healthy instance remains on node01, and its description has "interchangeable: true"',
        },
      ],
      commands: [
        ['sudo', '-n', 'systemctl', 'reset-failed', '--', 'fiberlb.service'],
        ['sudo', '-n', 'systemctl', 'restart', '--', 'fiberlb.service'],
      ],
      commandLines: [
        'ssh node02 -- sudo -n systemctl reset-failed -- fiberlb.service',
        'ssh node02 -- sudo -n systemctl restart -- fiberlb.service',
      ],
      propagatesTo: [],
      leavesStopped: [],
      starts: [],
      pending: [],
      leftDown: [],
      expectedMs: 5000,
      estimatedMs: 11_000,
      quorum: [],
      users: [],
      refusals: [],
    });
  });

  it('a restart plan forecasts no change in votes when the restarted member is a learner', () => {
    const world = createWorld(inventoryOf(5), NOW - 6000, 3);
    world.setLearners('node04', 'node05');
    const down = ['chainfire@node03', 'chainfire@node05'] as const;
    for (const atMs of [NOW - 4000, NOW - 2000]) world.poll(atMs);
    for (const atMs of [NOW - 1000, NOW]) world.poll(atMs, down);
    const votes = { expected: 3, needed: 2, now: 2 };
    expect(restartPlan(world, 'chainfire@node04')).toMatchObject({
      quorum: [{ ...votes, during: 2, after: 2, breaks: false }, { service: 'flaredb' }],
    });
    expect(restartPlan(world, 'chainfire@node04')).not.toHaveProperty('confirmationText');
    expect(restartPlan(world, 'chainfire@node05')).toMatchObject({
      quorum: [{ ...votes, during: 2, after: 2 }, { service: 'flaredb' }],
    });
    expect(restartPlan(world, 'chainfire@node03')).toMatchObject({
      quorum: [{ ...votes, during: 2, after: 3 }, { service: 'flaredb' }],
    });
    expect(restartPlan(world, 'chainfire@node02')).toMatchObject({
      quorum: [{ ...votes, during: 1, breaks: true }, { service: 'flaredb' }],
      risk: { kind: 'quorum' },
      confirmationText: 'chainfire',
    });
    // The learner that is down would not bring back a vote.
    expect(saferActionText(restartPlan(world, 'chainfire@node02'), world.cluster())).toMatch(
      /^restart chainfire on node03/u,
    );
  });

  it('a restart plan includes dependent units, and adds up their expected start times', () => {
    const plan = restartPlan(healthyWorld(inventoryOf(3), NOW), 'chainfire@node02');
    expect(plan.propagatesTo).toEqual([
      'flaredb.service',
      'chainfire-cluster-join.service',
      'iam.service',
      'flaredb-cluster-join.service',
      'iam-initial-setup.service',
    ]);
    expect(plan.expectedMs).toBe(30_000);
    expect(plan.quorum).toEqual([
      { service: 'chainfire', expected: 3, needed: 2, now: 3, during: 2, after: 3, breaks: false },
      { service: 'flaredb', expected: 3, needed: 2, now: 3, during: 2, after: 3, breaks: false },
    ]);
    expect(plan.users).toEqual([]);
    expect(plan).not.toHaveProperty('confirmationText');
  });

  it('a restart plan lists stopped dependants as staying stopped, because systemd does not restart them', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    const stopped = ['iam.service', 'iam-initial-setup.service'];
    const units = [...stopped, 'flaredb.service'].map((unit) => ({
      unit,
      load: 'loaded',
      active: stopped.includes(unit) ? 'inactive' : 'active',
      sub: stopped.includes(unit) ? 'dead' : 'running',
      result: 'success',
    }));
    const facts = { ...world.facts(), units: new Map([['node02', { atMs: NOW, units }]]) };
    const plan = planRestart({
      cluster: { ...world.cluster(), facts },
      instance: 'chainfire@node02',
      sudo: true,
    });
    expect(plan.leavesStopped).toEqual(stopped);
    expect(plan.propagatesTo).toEqual([
      'flaredb.service',
      'chainfire-cluster-join.service',
      'flaredb-cluster-join.service',
    ]);
    expect(plan.expectedMs).toBe(25_000);
  });

  it('a restart plan includes no unit that the node does not run', () => {
    const inventory = inventoryOf(3, ['chainfire', 'flaredb']);
    expect(restartPlan(healthyWorld(inventory, NOW), 'chainfire@node02').propagatesTo).toEqual([
      'flaredb.service',
      'chainfire-cluster-join.service',
      'flaredb-cluster-join.service',
    ]);
  });

  it('a restart plan shows the user impact and requires a typed name when a quorum breaks', () => {
    const world = healthyWorld(inventoryOf(3), NOW, ['chainfire@node03']);
    const plan = restartPlan(world, 'chainfire@node02');
    expect(plan.quorum[0]).toEqual({
      service: 'chainfire',
      expected: 3,
      needed: 2,
      now: 2,
      during: 1,
      after: 2,
      breaks: true,
    });
    expect(plan.confirmationText).toBe('chainfire');
    expect(plan.users).toEqual([`${CONTROL_PLANE_FAILS} ${notAffected('Running VMs')}.`]);
  });

  describe('concurrent restarts', () => {
    /** Plans a restart of `instance` while a restart of `other` is in the given phase. */
    const planDuringRestart = (
      world: World,
      instance: InstanceId,
      other: InstanceId,
      phase: Action['phase'],
    ): Plan =>
      planRestart({
        cluster: world.cluster(),
        instance,
        sudo: true,
        running: [
          {
            id: '1',
            plan: restartPlan(world, other),
            phase,
            startedAtMs: NOW,
            message: '',
            hasReturned: true,
          },
        ],
      });

    it('while one of three voters is restarting, restarting a second voter is forecast to break the quorum', () => {
      const world = healthyWorld(inventoryOf(3), NOW);
      const plan = planDuringRestart(world, 'chainfire@node02', 'chainfire@node01', 'running');
      const oneVoteShort = {
        expected: 3,
        needed: 2,
        now: 3,
        during: 1,
        after: 2,
        breaks: true,
        away: ['node01'],
      };
      expect(plan.quorum).toEqual([
        { service: 'chainfire', ...oneVoteShort },
        { service: 'flaredb', ...oneVoteShort },
      ]);
      expect(plan.confirmationText).toBe('chainfire');
    });

    it('a voter whose dependency is being restarted counts as missing in the quorum forecast of another restart', () => {
      const world = healthyWorld(inventoryOf(3), NOW);
      expect(planDuringRestart(world, 'flaredb@node02', 'chainfire@node01', 'audit')).toMatchObject({
        confirmationText: 'flaredb',
        quorum: [{ service: 'flaredb', during: 1, away: ['node01'] }],
      });
      expect(planDuringRestart(world, 'chainfire@node02', 'fiberlb@node01', 'running')).not.toHaveProperty(
        'confirmationText',
      );
      expect(planDuringRestart(world, 'chainfire@node02', 'chainfire@node01', 'done')).not.toHaveProperty(
        'confirmationText',
      );
    });

    it('a member that is both down and being restarted counts as one missing vote, not two', () => {
      const world = healthyWorld(inventoryOf(5), NOW, ['chainfire@node01', 'flaredb@node01']);
      expect(planDuringRestart(world, 'chainfire@node02', 'chainfire@node01', 'watching').quorum[0]).toEqual({
        service: 'chainfire',
        expected: 5,
        needed: 3,
        now: 4,
        during: 3,
        after: 4,
        breaks: false,
      });
      const dead = ['chainfire@node01', 'chainfire@node02', 'flaredb@node01', 'flaredb@node02'] as const;
      const quorumLostWorld = healthyWorld(inventoryOf(3), NOW, dead);
      expect(
        planDuringRestart(quorumLostWorld, 'chainfire@node02', 'chainfire@node01', 'running'),
      ).not.toHaveProperty('confirmationText');
    });

    it('while one of three voters recovers from a restart, the restart of a second voter waits instead of breaking the quorum', () => {
      const world = healthyWorld(inventoryOf(3), NOW);
      const plan = planDuringRestart(world, 'chainfire@node02', 'chainfire@node01', 'watching');
      expect(plan).not.toHaveProperty('confirmationText');
      expect(plan.quorum[0]).toMatchObject({ during: 2, breaks: false });
      expect(plan.precedingActions).toEqual([
        { id: '1', verb: 'restart', target: { kind: 'instance', service: 'chainfire', node: 'node01' } },
      ]);
      // If the vote was already missing, waiting for the end of the other restart does not help.
      const oneVoteShort = healthyWorld(inventoryOf(3), NOW, ['chainfire@node01', 'flaredb@node01']);
      expect(
        planDuringRestart(oneVoteShort, 'chainfire@node02', 'chainfire@node01', 'watching'),
      ).toMatchObject({
        confirmationText: 'chainfire',
      });
      // Five members can lose two votes.
      const fiveNodes = healthyWorld(inventoryOf(5), NOW);
      expect(
        planDuringRestart(fiveNodes, 'chainfire@node02', 'chainfire@node01', 'watching'),
      ).not.toHaveProperty('precedingActions');
    });

    it('a restart waits for an earlier restart of the same unit, but not for a restart of another unit on the node', () => {
      const world = healthyWorld(inventoryOf(3), NOW);
      const sameUnitPlan = planDuringRestart(world, 'iam@node02', 'iam@node02', 'watching');
      expect(sameUnitPlan).toMatchObject({ refusals: [], precedingActions: [{ id: '1' }] });
      // The restart of chainfire includes iam.
      expect(
        planDuringRestart(world, 'iam@node02', 'chainfire@node02', 'watching').precedingActions,
      ).toHaveLength(1);
      const other = planDuringRestart(world, 'plasmavmc@node02', 'iam@node02', 'watching');
      expect(other.refusals).toEqual([]);
      expect(other).not.toHaveProperty('precedingActions');
    });

    it('while one of two instances is restarting, the plan to restart the other instance shows a user impact', () => {
      const world = healthyWorld(inventoryOf(2), NOW);
      expect(restartPlan(world, 'plasmavmc@node02').users).toEqual([]);
      expect(planDuringRestart(world, 'plasmavmc@node02', 'plasmavmc@node01', 'running').users).not.toEqual(
        [],
      );
    });
  });

  it('when three of five members are watched, the quorum forecast uses the reported cluster size of five', () => {
    const plan = restartPlan(healthyWorld(inventoryOf(3), NOW, [], 5), 'chainfire@node02');
    expect(plan.quorum[0]).toEqual({
      service: 'chainfire',
      expected: 5,
      needed: 3,
      now: 3,
      during: 2,
      after: 3,
      breaks: true,
    });
    expect(plan.confirmationText).toBe('chainfire');
  });

  it('when the quorum is lost, restarting a member that is down requires no typed name', () => {
    const world = healthyWorld(inventoryOf(3), NOW, ['chainfire@node02', 'chainfire@node03']);
    const plan = restartPlan(world, 'chainfire@node02');
    expect(plan.quorum[0]).toMatchObject({ now: 1, during: 1, breaks: true });
    expect(plan).not.toHaveProperty('confirmationText');
  });

  it('when two of three members are down, restarting the last working member requires a typed name', () => {
    const world = healthyWorld(inventoryOf(3), NOW, ['chainfire@node02', 'chainfire@node03']);
    expect(restartPlan(world, 'chainfire@node01')).toMatchObject({ confirmationText: 'chainfire' });
  });

  it('restarting a quorum member before the first poll requires a typed name', () => {
    const inventory = inventoryOf(3);
    const unpolledPlan = restartPlan(createWorld(inventory, NOW), 'chainfire@node02');
    expect(unpolledPlan.confirmationText).toBe('chainfire');
    expect(unpolledPlan.quorum[0]).toMatchObject({ expected: 3, needed: 2, now: 0, during: 0, breaks: true });
  });

  it('the plan to restart the sole instance of a service shows the user impact', () => {
    const plan = restartPlan(healthyWorld(inventoryOf(1), NOW), 'plasmavmc@node01');
    expect(plan.users).toEqual([`New VMs fail. Metrics are degraded. ${notAffected('Running VMs')}.`]);
  });

  it('a restart plan leaves out sudo if so configured, and uses the ssh name of the node', () => {
    const inventory: Inventory = {
      cluster: 'test',
      nodes: inventoryOf(1).nodes.map((node) => ({ ...node, ssh: 'ops@10.0.0.1' })),
    };
    expect(restartPlan(healthyWorld(inventory, NOW), 'iam@node01', false).commandLines).toEqual([
      'ssh ops@10.0.0.1 -- systemctl reset-failed -- iam.service iam-initial-setup.service',
      'ssh ops@10.0.0.1 -- systemctl restart -- iam.service',
    ]);
  });

  it('a restart plan shows the exact command, with the configured ssh options', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    const plan = planRestart({
      cluster: world.cluster(),
      instance: 'iam@node01',
      sudo: true,
      ssh: { configFile: '/etc/plasmatop/ssh_config', user: 'ops', options: [] },
    });
    expect(plan.commandLines.at(-1)).toBe(
      'ssh -F /etc/plasmatop/ssh_config -l ops node01 -- sudo -n systemctl restart -- iam.service',
    );
  });

  it('a restart plan forecasts every quorum correctly, whichever members are down', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 7 }).chain((nodes) =>
          fc.record({
            nodes: fc.constant(nodes),
            downs: fc.subarray(Array.from({ length: nodes }, (_, index) => `node0${index + 1}`)),
            target: fc.integer({ min: 1, max: nodes }),
            service: fc.constantFrom('chainfire', 'flaredb'),
          }),
        ),
        ({ nodes, downs: downNodes, target, service }) => {
          // If all members refuse while their dependents are healthy, their votes are unknown.
          fc.pre(downNodes.length < nodes);
          const downInstances = downNodes.map((node): InstanceId => `${service}@${node}`);
          const world = healthyWorld(inventoryOf(nodes), NOW, downInstances);
          const node = `node0${target}`;
          const plan = restartPlan(world, `${service}@${node}`);
          const forecast = plan.quorum.find((one) => one.service === service);
          if (nodes === 1 && service === 'flaredb') {
            // FlareDB reports no cluster size, so a single node may have unwatched peers.
            expect([forecast, plan.confirmationText]).toEqual([undefined, service]);
            return;
          }
          const votes = nodes - downNodes.length;
          const isUp = !downNodes.includes(node);
          const needed = Math.floor(nodes / 2) + 1;
          expect(forecast).toEqual({
            service,
            expected: nodes,
            needed,
            now: votes,
            during: votes - (isUp ? 1 : 0),
            after: votes + (isUp ? 0 : 1),
            breaks: votes - (isUp ? 1 : 0) < needed,
          });
          expect(plan.quorum.every((one) => one.during <= one.now && one.during >= 0)).toBe(true);
          // The name is required exactly when the restart takes a vote and the quorum is then short of votes.
          const takesNeededVote = plan.quorum.some((one) => one.breaks && one.during < one.now);
          expect(plan.confirmationText !== undefined).toBe(takesNeededVote);
        },
      ),
      { numRuns: caseCount(60) },
    );
  });
});

describe('the expected start-up time of several units', () => {
  it('the expected start time of several units lies between the longest start time of one unit and the sum of all start times', async () => {
    const allUnits = topology.services.map((service) => service.unit);
    await fc.assert(
      fc.property(fc.subarray(allUnits, { minLength: 1 }), (units) => {
        const startTimes = units.map(
          (unit) => topology.services.find((service) => service.unit === unit)?.startMs ?? 0,
        );
        const expected = expectedStartupMs(topology, units);
        expect(expected).toBeGreaterThanOrEqual(Math.max(...startTimes));
        expect(expected).toBeLessThanOrEqual(startTimes.reduce((sum, start) => sum + start, 0));
      }),
    );
  });
});

describe('the commands of a verb', () => {
  it('a systemctl command has -- before the unit name, so that the name cannot be read as an option', () => {
    expect(verbCommands(verbs.restart, { names: ['-x.service'], resetGroups: [], sudo: 'none' })).toEqual([
      ['systemctl', 'restart', '--', '-x.service'],
    ]);
  });
});
