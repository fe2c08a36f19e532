import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { saferActionText } from '../../../../src/diagnose/steps/alternatives.ts';
import type { Action, Plan } from '../../../../src/model/action.ts';
import { verbCommands, verbs } from '../../../../src/model/actions/verbs.ts';
import type { InstanceId, Inventory } from '../../../../src/model/inventory.ts';
import { expectedStartupMs } from '../../../../src/model/topology/graph.ts';
import { cases } from '../../../helpers/cases.ts';
import { instanceTarget, planRestart } from '../../../helpers/plan-restart.ts';
import { CONTROL_PLANE_FAILS, notAffected } from '../../../helpers/screen-text.ts';
import { createWorld, healthyWorld, inventoryOf, topology, type World } from '../world.ts';

const NOW = 1_800_000_000_000;
const plan = (world: World, instance: InstanceId, sudo = true): Plan =>
  planRestart({
    cluster: world.cluster(),
    instance,
    sudo,
  });

describe('the plan of a restart', () => {
  it('does not count a member that is stopping, although its last check passed', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    world.look(NOW, 'node01', { 'chainfire.service': { active: 'deactivating', sub: 'stop-sigterm' } });
    const planned = plan(world, 'chainfire@node02');
    expect(planned.quorum[0]).toMatchObject({ now: 3, during: 1, breaks: true, away: ['node01'] });
    expect(planned).toMatchObject({ risk: { kind: 'quorum' }, confirmationText: 'chainfire' });
    expect(plan(world, 'fiberlb@node02')).not.toHaveProperty('risk');
  });

  it('has one unit and no user impact for a service that no other service requires', () => {
    expect(plan(healthyWorld(inventoryOf(3), NOW), 'fiberlb@node02')).toEqual({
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
          reason: 'a healthy instance remains on node01',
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
      quorum: [],
      users: [],
      refusals: [],
    });
  });

  it('counts no vote for a learner, neither lost nor regained', () => {
    const world = createWorld(inventoryOf(5), NOW - 6000, 3);
    world.learn('node04', 'node05');
    const down = ['chainfire@node03', 'chainfire@node05'] as const;
    for (const atMs of [NOW - 4000, NOW - 2000]) world.poll(atMs);
    for (const atMs of [NOW - 1000, NOW]) world.poll(atMs, down);
    const votes = { expected: 3, needed: 2, now: 2 };
    expect(plan(world, 'chainfire@node04')).toMatchObject({
      quorum: [{ ...votes, during: 2, after: 2, breaks: false }, { service: 'flaredb' }],
    });
    expect(plan(world, 'chainfire@node04')).not.toHaveProperty('confirmationText');
    expect(plan(world, 'chainfire@node05')).toMatchObject({
      quorum: [{ ...votes, during: 2, after: 2 }, { service: 'flaredb' }],
    });
    expect(plan(world, 'chainfire@node03')).toMatchObject({
      quorum: [{ ...votes, during: 2, after: 3 }, { service: 'flaredb' }],
    });
    expect(plan(world, 'chainfire@node02')).toMatchObject({
      quorum: [{ ...votes, during: 1, breaks: true }, { service: 'flaredb' }],
      risk: { kind: 'quorum' },
      confirmationText: 'chainfire',
    });
    // The learner that is down would not bring back a vote.
    expect(saferActionText(plan(world, 'chainfire@node02'), world.cluster())).toMatch(
      /^restart chainfire on node03/u,
    );
  });

  it('includes the units that require it, and adds up the expected start times', () => {
    const planned = plan(healthyWorld(inventoryOf(3), NOW), 'chainfire@node02');
    expect(planned.propagatesTo).toEqual([
      'flaredb.service',
      'chainfire-cluster-join.service',
      'iam.service',
      'flaredb-cluster-join.service',
      'iam-initial-setup.service',
    ]);
    expect(planned.expectedMs).toBe(30_000);
    expect(planned.quorum).toEqual([
      { service: 'chainfire', expected: 3, needed: 2, now: 3, during: 2, after: 3, breaks: false },
      { service: 'flaredb', expected: 3, needed: 2, now: 3, during: 2, after: 3, breaks: false },
    ]);
    expect(planned.users).toEqual([]);
    expect(planned).not.toHaveProperty('confirmationText');
  });

  it('lists stopped dependents as staying stopped, because systemd restarts only running ones', () => {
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
    const planned = planRestart({
      cluster: { ...world.cluster(), facts },
      instance: 'chainfire@node02',
      sudo: true,
    });
    expect(planned.leavesStopped).toEqual(stopped);
    expect(planned.propagatesTo).toEqual([
      'flaredb.service',
      'chainfire-cluster-join.service',
      'flaredb-cluster-join.service',
    ]);
    expect(planned.expectedMs).toBe(25_000);
  });

  it('includes no unit that the node does not run', () => {
    const inventory = inventoryOf(3, ['chainfire', 'flaredb']);
    expect(plan(healthyWorld(inventory, NOW), 'chainfire@node02').propagatesTo).toEqual([
      'flaredb.service',
      'chainfire-cluster-join.service',
      'flaredb-cluster-join.service',
    ]);
  });

  it('shows the user impact and requires a typed name when a quorum breaks', () => {
    const world = healthyWorld(inventoryOf(3), NOW, ['chainfire@node03']);
    const planned = plan(world, 'chainfire@node02');
    expect(planned.quorum[0]).toEqual({
      service: 'chainfire',
      expected: 3,
      needed: 2,
      now: 2,
      during: 1,
      after: 2,
      breaks: true,
    });
    expect(planned.confirmationText).toBe('chainfire');
    expect(planned.users).toEqual([`${CONTROL_PLANE_FAILS} ${notAffected('Running VMs')}.`]);
  });

  describe('while another restart has not ended', () => {
    const beside = (world: World, instance: InstanceId, other: InstanceId, phase: Action['phase']): Plan =>
      planRestart({
        cluster: world.cluster(),
        instance,
        sudo: true,
        running: [
          { id: '1', plan: plan(world, other), phase, startedAtMs: NOW, message: '', hasReturned: true },
        ],
      });

    it('does not count the vote that the other restart takes away', () => {
      const world = healthyWorld(inventoryOf(3), NOW);
      const planned = beside(world, 'chainfire@node02', 'chainfire@node01', 'running');
      const short = { expected: 3, needed: 2, now: 3, during: 1, after: 2, breaks: true, away: ['node01'] };
      expect(planned.quorum).toEqual([
        { service: 'chainfire', ...short },
        { service: 'flaredb', ...short },
      ]);
      expect(planned.confirmationText).toBe('chainfire');
    });

    it('does not count votes that the other restart takes away through dependent services', () => {
      const world = healthyWorld(inventoryOf(3), NOW);
      expect(beside(world, 'flaredb@node02', 'chainfire@node01', 'audit')).toMatchObject({
        confirmationText: 'flaredb',
        quorum: [{ service: 'flaredb', during: 1, away: ['node01'] }],
      });
      expect(beside(world, 'chainfire@node02', 'fiberlb@node01', 'running')).not.toHaveProperty(
        'confirmationText',
      );
      expect(beside(world, 'chainfire@node02', 'chainfire@node01', 'done')).not.toHaveProperty(
        'confirmationText',
      );
    });

    it('counts a missing vote only once, and allows members that are down to restart together', () => {
      const world = healthyWorld(inventoryOf(5), NOW, ['chainfire@node01', 'flaredb@node01']);
      expect(beside(world, 'chainfire@node02', 'chainfire@node01', 'watching').quorum[0]).toEqual({
        service: 'chainfire',
        expected: 5,
        needed: 3,
        now: 4,
        during: 3,
        after: 4,
        breaks: false,
      });
      const dead = ['chainfire@node01', 'chainfire@node02', 'flaredb@node01', 'flaredb@node02'] as const;
      const lost = healthyWorld(inventoryOf(3), NOW, dead);
      expect(beside(lost, 'chainfire@node02', 'chainfire@node01', 'running')).not.toHaveProperty(
        'confirmationText',
      );
    });

    it('queues behind a restart that is only watched, instead of breaking the quorum', () => {
      const world = healthyWorld(inventoryOf(3), NOW);
      const planned = beside(world, 'chainfire@node02', 'chainfire@node01', 'watching');
      expect(planned).not.toHaveProperty('confirmationText');
      expect(planned.quorum[0]).toMatchObject({ during: 2, breaks: false });
      expect(planned.precedingActions).toEqual([
        { id: '1', verb: 'restart', target: { kind: 'instance', service: 'chainfire', node: 'node01' } },
      ]);
      // If the vote was already missing, waiting for the end of the other restart does not help.
      const short = healthyWorld(inventoryOf(3), NOW, ['chainfire@node01', 'flaredb@node01']);
      expect(beside(short, 'chainfire@node02', 'chainfire@node01', 'watching')).toMatchObject({
        confirmationText: 'chainfire',
      });
      // Five members can lose two votes.
      const five = healthyWorld(inventoryOf(5), NOW);
      expect(beside(five, 'chainfire@node02', 'chainfire@node01', 'watching')).not.toHaveProperty(
        'precedingActions',
      );
    });

    it('queues behind a restart of the same units on the node, and runs beside any other', () => {
      const world = healthyWorld(inventoryOf(3), NOW);
      const again = beside(world, 'iam@node02', 'iam@node02', 'watching');
      expect(again).toMatchObject({ refusals: [], precedingActions: [{ id: '1' }] });
      // The restart of chainfire includes iam.
      expect(beside(world, 'iam@node02', 'chainfire@node02', 'watching').precedingActions).toHaveLength(1);
      const other = beside(world, 'plasmavmc@node02', 'iam@node02', 'watching');
      expect(other.refusals).toEqual([]);
      expect(other).not.toHaveProperty('precedingActions');
    });

    it('does not count the other instance as available to users', () => {
      const world = healthyWorld(inventoryOf(2), NOW);
      expect(plan(world, 'plasmavmc@node02').users).toEqual([]);
      expect(beside(world, 'plasmavmc@node02', 'plasmavmc@node01', 'running').users).not.toEqual([]);
    });
  });

  it('uses the cluster size that the members report when only some of them are watched', () => {
    const planned = plan(healthyWorld(inventoryOf(3), NOW, [], 5), 'chainfire@node02');
    expect(planned.quorum[0]).toEqual({
      service: 'chainfire',
      expected: 5,
      needed: 3,
      now: 3,
      during: 2,
      after: 3,
      breaks: true,
    });
    expect(planned.confirmationText).toBe('chainfire');
  });

  it('requires no typed name for a member that is down, because its restart can restore the quorum', () => {
    const world = healthyWorld(inventoryOf(3), NOW, ['chainfire@node02', 'chainfire@node03']);
    const planned = plan(world, 'chainfire@node02');
    expect(planned.quorum[0]).toMatchObject({ now: 1, during: 1, breaks: true });
    expect(planned).not.toHaveProperty('confirmationText');
  });

  it('requires a typed name when it takes the last vote of a lost quorum', () => {
    const world = healthyWorld(inventoryOf(3), NOW, ['chainfire@node02', 'chainfire@node03']);
    expect(plan(world, 'chainfire@node01')).toMatchObject({ confirmationText: 'chainfire' });
  });

  it('requires a typed name before the first poll', () => {
    const inventory = inventoryOf(3);
    const blind = plan(createWorld(inventory, NOW), 'chainfire@node02');
    expect(blind.confirmationText).toBe('chainfire');
    expect(blind.quorum[0]).toMatchObject({ expected: 3, needed: 2, now: 0, during: 0, breaks: true });
  });

  it('shows the user impact when the only instance restarts', () => {
    const planned = plan(healthyWorld(inventoryOf(1), NOW), 'plasmavmc@node01');
    expect(planned.users).toEqual([`New VMs fail. Metrics are degraded. ${notAffected('Running VMs')}.`]);
  });

  it('leaves out sudo if so configured, and uses the ssh name of the node', () => {
    const inventory: Inventory = {
      cluster: 'test',
      nodes: inventoryOf(1).nodes.map((node) => ({ ...node, ssh: 'ops@10.0.0.1' })),
    };
    expect(plan(healthyWorld(inventory, NOW), 'iam@node01', false).commandLines).toEqual([
      'ssh ops@10.0.0.1 -- systemctl reset-failed -- iam.service iam-initial-setup.service',
      'ssh ops@10.0.0.1 -- systemctl restart -- iam.service',
    ]);
  });

  it('shows the exact command, with the configured ssh options', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    const planned = planRestart({
      cluster: world.cluster(),
      instance: 'iam@node01',
      sudo: true,
      ssh: { configFile: '/etc/plasmatop/ssh_config', user: 'ops', options: [] },
    });
    expect(planned.commandLines.at(-1)).toBe(
      'ssh -F /etc/plasmatop/ssh_config -l ops node01 -- sudo -n systemctl restart -- iam.service',
    );
  });

  it('forecasts every quorum correctly, whichever members are down', () => {
    fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 7 }).chain((nodes) =>
          fc.record({
            nodes: fc.constant(nodes),
            downs: fc.subarray(Array.from({ length: nodes }, (_, index) => `node0${index + 1}`)),
            target: fc.integer({ min: 1, max: nodes }),
            service: fc.constantFrom('chainfire', 'flaredb'),
          }),
        ),
        ({ nodes, downs, target, service }) => {
          // If all members refuse while their dependents are healthy, their votes are unknown.
          fc.pre(downs.length < nodes);
          const downInstances = downs.map((node): InstanceId => `${service}@${node}`);
          const world = healthyWorld(inventoryOf(nodes), NOW, downInstances);
          const node = `node0${target}`;
          const planned = plan(world, `${service}@${node}`);
          const forecast = planned.quorum.find((one) => one.service === service);
          if (nodes === 1 && service === 'flaredb') {
            // It reports no size, so one host cannot tell whether it has other members.
            expect([forecast, planned.confirmationText]).toEqual([undefined, service]);
            return;
          }
          const votes = nodes - downs.length;
          const isUp = !downs.includes(node);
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
          expect(planned.quorum.every((one) => one.during <= one.now && one.during >= 0)).toBe(true);
          // The name is required exactly when the restart takes a vote and the quorum is then short of votes.
          const takes = planned.quorum.some((one) => one.breaks && one.during < one.now);
          expect(planned.confirmationText !== undefined).toBe(takes);
        },
      ),
      { numRuns: cases(60) },
    );
  });
});

describe('the expected duration', () => {
  it('is at least the longest start time and at most the sum of all', () => {
    const all = topology.services.map((service) => service.unit);
    fc.assert(
      fc.property(fc.subarray(all, { minLength: 1 }), (units) => {
        const starts = units.map(
          (unit) => topology.services.find((service) => service.unit === unit)?.startMs ?? 0,
        );
        const expected = expectedStartupMs(topology, units);
        expect(expected).toBeGreaterThanOrEqual(Math.max(...starts));
        expect(expected).toBeLessThanOrEqual(starts.reduce((sum, start) => sum + start, 0));
      }),
    );
  });
});

describe('the commands of a verb', () => {
  it('end the options with -- before the unit', () => {
    expect(verbCommands(verbs.restart, { names: ['-x.service'], resetGroups: [], sudo: 'none' })).toEqual([
      ['systemctl', 'restart', '--', '-x.service'],
    ]);
  });
});
