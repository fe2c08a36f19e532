/**
 * Tests `planRollout`: the order of the steps, their combined impact, refusals and omitted targets. In the simulated
 * cluster, chainfire and flaredb are Raft groups led by node01, and flaredb requires chainfire.
 */

import { describe, expect, it } from 'vitest';
import { planRollout, type RolloutInput, TARGETS_MAX } from '../../../../src/act/rollout/plan.ts';
import type { ActionTarget } from '../../../../src/model/action.ts';
import { type InstanceId, instanceId } from '../../../../src/model/inventory.ts';
import type { RolloutPlan } from '../../../../src/model/rollout.ts';
import { planEntries } from '../../../../src/views/confirm/confirm-entries.ts';
import { instanceTarget } from '../../../helpers/plan-restart.ts';
import { sampleStore } from '../../../helpers/sample-cluster.ts';
import { splitBrain } from '../../../helpers/split-brain.ts';
import { healthyWorld, inventoryOf, topology, type World } from '../world.ts';

const NOW = 1_800_000_000_000;

/** Plans a restart of these instances, one at a time, unless `overrides` says otherwise. */
const rolloutPlan = (
  world: World,
  instances: readonly InstanceId[],
  overrides: Partial<RolloutInput> = {},
): RolloutPlan =>
  planRollout({
    verb: 'restart',
    targets: instances.map(instanceTarget),
    name: `${instances.length} marked`,
    batch: 1,
    cluster: world.cluster(),
    sudo: true,
    ...overrides,
  });

const nodeOrder = (plan: RolloutPlan): readonly string[] => plan.steps.map((step) => step.plan.target.node);
const instancesOf = (world: World, service: string): readonly InstanceId[] =>
  world.inventory.nodes.map(({ name }) => instanceId(service, name));

describe('the order of a rollout', () => {
  it('a rolling restart takes the followers first and the leader last, and explains that order', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    const plan = rolloutPlan(world, instancesOf(world, 'chainfire'));
    expect(nodeOrder(plan)).toEqual(['node02', 'node03', 'node01']);
    expect(plan.steps.map(({ role }) => role)).toEqual(['follower', 'follower', 'leader']);
    expect(plan.why).toBe('the leader last');
    expect(plan).toMatchObject({ gated: true, refusals: [], leftOut: [], gateMs: 120_000 });
    expect(plan).toMatchObject({ canaryMs: 30_000, expectedMs: 108_000 + 30_000 });
  });

  /** On all nodes but node01, chainfire is stopped or in a crash loop. */
  const withoutChainfire = (size: number): { world: World; down: readonly InstanceId[] } => {
    const inventory = inventoryOf(size);
    const down = inventory.nodes.slice(1).map(({ name }) => instanceId('chainfire', name));
    const world = healthyWorld(inventory, NOW, down);
    const states = [
      { active: 'inactive', sub: 'dead' },
      { active: 'activating', sub: 'auto-restart', result: 'exit-code' },
    ];
    for (const [index, { name }] of inventory.nodes.slice(1).entries()) {
      world.snapshotUnits(NOW, name, { 'chainfire.service': states[index % 2] ?? {} });
    }
    return { world, down };
  };

  it('members that are down are restarted in parallel if no single member can restore the quorum', () => {
    const { world, down } = withoutChainfire(5);
    expect(rolloutPlan(world, down)).toMatchObject({ gated: false });
    expect(rolloutPlan(world, instancesOf(world, 'chainfire'))).toMatchObject({ gated: true });
  });

  it('failed members are restarted one at a time if a single restart restores the quorum', () => {
    const { world, down } = withoutChainfire(3);
    const plan = rolloutPlan(world, down);
    expect(plan).toMatchObject({ gated: true });
    expect(plan.confirmationText).toBeUndefined();
  });

  it('a rolling restart begins with members that are down, because their restart costs no vote', () => {
    const world = healthyWorld(inventoryOf(3), NOW, ['chainfire@node03', 'flaredb@node03']);
    const plan = rolloutPlan(world, instancesOf(world, 'chainfire'));
    expect(nodeOrder(plan)).toEqual(['node03', 'node02', 'node01']);
    expect(plan.why).toBe('what is already down first, the leader last');
  });

  it('a rolling restart begins with an isolated second leader, because the other members are needed for the quorum', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    const cluster = splitBrain(world.cluster());
    const plan = rolloutPlan(world, instancesOf(world, 'chainfire'), { cluster });
    expect(nodeOrder(plan)).toEqual(['node03', 'node02', 'node01']);
    expect(plan.steps.map(({ role }) => role)).toEqual(['alone', 'follower', 'leader']);
    expect(plan.why).toBe('the isolated leader before the others, the leader last');
    const confirmationLines = planEntries(
      { plan },
      { ...sampleStore('healthy').getState(), topology, cluster, facts: world.facts() },
      'full',
    ).map(({ text }) => text);
    expect(confirmationLines.join('\n')).toMatch(
      /^1 node03 \(isolated leader\) .*\n2 node02 \(follower\) .*\n3 node01 \(leader\) /mu,
    );
    expect(confirmationLines).toContain('chainfire has two leaders: these votes are not from one cluster');
  });

  it('a rolling restart keeps the requested order for healthy instances that belong to no quorum group', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    const plan = rolloutPlan(world, ['fiberlb@node03', 'fiberlb@node01']);
    expect(nodeOrder(plan)).toEqual(['node03', 'node01']);
    expect(plan.why).toBe('');
  });

  it('a target that is requested twice gets one rollout step', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    expect(nodeOrder(rolloutPlan(world, ['fiberlb@node02', 'fiberlb@node02']))).toEqual(['node02']);
  });
});

describe('the impact of a rollout', () => {
  it('a rolling restart of three healthy voters forecasts a minimum of two votes, and requires no typed name', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    const plan = rolloutPlan(world, instancesOf(world, 'chainfire'));
    expect(plan.quorum.map(({ service, now, during, breaks }) => ({ service, now, during, breaks }))).toEqual(
      [
        { service: 'chainfire', now: 3, during: 2, breaks: false },
        { service: 'flaredb', now: 3, during: 2, breaks: false },
      ],
    );
    expect(plan).not.toHaveProperty('confirmationText');
  });

  it('the quorum forecast of a rollout counts all members of a batch as unavailable at the same time', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    const plan = rolloutPlan(world, instancesOf(world, 'chainfire'), { batch: 2 });
    expect(plan.quorum[0]).toMatchObject({ during: 1, breaks: true });
    expect(plan.confirmationText).toBe('chainfire');
    const fiveNodes = healthyWorld(inventoryOf(5), NOW);
    expect(rolloutPlan(fiveNodes, instancesOf(fiveNodes, 'chainfire'), { batch: 2 })).not.toHaveProperty(
      'confirmationText',
    );
  });

  it('a rollout that stops all three members forecasts 0 votes, and every step requires a typed name', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    for (const { name } of world.inventory.nodes) world.snapshotUnits(NOW, name);
    const plan = rolloutPlan(world, instancesOf(world, 'chainfire'), { verb: 'stop' });
    expect(plan).toMatchObject({
      gated: false,
      confirmationText: 'chainfire',
      risk: { kind: 'quorum' },
      refusals: [],
    });
    expect(plan.quorum[0]).toMatchObject({ now: 3, during: 0, after: 0 });
    expect(plan.steps.map((step) => step.plan.confirmationText)).toEqual([
      'chainfire',
      'chainfire',
      'chainfire',
    ]);
    // Each step is checked against this risk when it runs: it was confirmed with the others stopped.
    expect(plan.steps.map((step) => step.plan.risk?.kind)).toEqual(['quorum', 'quorum', 'quorum']);
    expect(nodeOrder(plan).at(-1)).toBe('node01');
  });

  it('the user impact of a rollout covers all its stops together, even when two stops share a node', () => {
    const world = healthyWorld(inventoryOf(2), NOW);
    for (const { name } of world.inventory.nodes) world.snapshotUnits(NOW, name);
    const both = ['novanet@node01', 'novanet@node02'] as const;
    const { users } = rolloutPlan(world, both, { verb: 'stop' });
    expect(users).toHaveLength(1);
    // The steps keep the requested order, so the last one shares its node with the first.
    const widerPlan = rolloutPlan(world, [...both, 'fiberlb@node01'], { verb: 'stop' });
    expect(nodeOrder(widerPlan)).toEqual(['node01', 'node02', 'node01']);
    expect(users.join()).toContain('new networks');
    expect(widerPlan.users.join().toLowerCase()).toContain('new networks');
    expect(widerPlan.risk).toMatchObject({ kind: 'capability' });
  });

  it('the risk of a rollout names every capability that any of its steps takes away', () => {
    const world = healthyWorld(inventoryOf(1), NOW);
    world.snapshotUnits(NOW, 'node01');
    const lostCapabilities = (...instances: readonly InstanceId[]) => {
      const { risk } = rolloutPlan(world, instances, { verb: 'stop' });
      return risk?.kind === 'capability' ? risk.titles : [];
    };
    const networkLosses = lostCapabilities('novanet@node01');
    const storageLosses = lostCapabilities('lightningstor@node01');
    expect(networkLosses).not.toEqual([]);
    expect(storageLosses.filter((title) => !networkLosses.includes(title))).not.toEqual([]);
    expect(lostCapabilities('novanet@node01', 'lightningstor@node01')).toEqual(
      expect.arrayContaining([...networkLosses, ...storageLosses]),
    );
  });

  it('the quorum forecast of a rollout step counts the vote of a member that an earlier step restores', () => {
    const world = healthyWorld(inventoryOf(3), NOW, ['chainfire@node03', 'flaredb@node03']);
    const plan = rolloutPlan(world, ['chainfire@node02', 'chainfire@node03']);
    expect(nodeOrder(plan)).toEqual(['node03', 'node02']);
    expect(plan.steps[1]?.plan.quorum[0]).toMatchObject({ now: 3, during: 2, breaks: false });
    expect(rolloutPlan(world, ['chainfire@node02']).confirmationText).toBe('chainfire');
  });

  it('a rollout that restarts or starts both failed members of a group of three forecasts 3 votes at the end', () => {
    const down = ['chainfire@node02', 'chainfire@node03', 'flaredb@node02', 'flaredb@node03'] as const;
    const world = healthyWorld(inventoryOf(3), NOW, down);
    for (const { name } of world.inventory.nodes) world.snapshotUnits(NOW, name);
    const both = ['chainfire@node02', 'chainfire@node03'] as const;
    expect(rolloutPlan(world, both).quorum[0]).toMatchObject({ now: 1, during: 1, after: 3 });
    expect(rolloutPlan(world, both, { batch: 2 }).quorum[0]).toMatchObject({ now: 1, during: 1, after: 3 });
    const startPlan = rolloutPlan(world, both, { verb: 'start' });
    expect(startPlan.gated).toBe(false);
    expect(startPlan.quorum[0]).toMatchObject({ now: 1, after: 3, breaks: false });
  });

  it('a rolling restart is forecast to end with all votes back, whatever the batch size', () => {
    const world = healthyWorld(inventoryOf(5), NOW);
    for (const batch of [1, 2]) {
      const [chainfire] = rolloutPlan(world, instancesOf(world, 'chainfire'), { batch }).quorum;
      expect(chainfire).toMatchObject({ now: 5, during: 5 - batch, after: 5 });
    }
  });

  it('a rollout that stops two of five members forecasts 3 votes both during and after the rollout', () => {
    const world = healthyWorld(inventoryOf(5), NOW);
    for (const { name } of world.inventory.nodes) world.snapshotUnits(NOW, name);
    const plan = rolloutPlan(world, ['chainfire@node02', 'chainfire@node03'], { verb: 'stop' });
    expect(plan.quorum[0]).toMatchObject({ now: 5, during: 3, after: 3 });
  });

  it('a rollout that restarts two healthy members while the third stays down requires a typed name', () => {
    const world = healthyWorld(inventoryOf(3), NOW, ['chainfire@node03', 'flaredb@node03']);
    const plan = rolloutPlan(world, ['chainfire@node01', 'chainfire@node02']);
    expect(plan.confirmationText).toBe('chainfire');
    expect(plan.users).not.toEqual([]);
  });
});

describe('the refusal of a rollout', () => {
  it('a rolling restart with one refused step is refused as a whole, with the reason of that step', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    world.setConnection(NOW, 'node03', { state: 'none' });
    expect(rolloutPlan(world, instancesOf(world, 'fiberlb')).refusals).toEqual([
      'there is no ssh connection to node03 yet',
    ]);
  });

  it('a rollout is refused while another rollout runs on one of its nodes, and the refusal names the other rollout', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    const plan = rolloutPlan(world, ['fiberlb@node02', 'iam@node02']);
    const running = { id: '1', plan, state: 'gate', steps: [], startedAtMs: NOW, message: '' } as const;
    expect(
      rolloutPlan(world, ['chainfire@node01', 'chainfire@node02'], { rollouts: [running] }).refusals,
    ).toEqual([expect.stringContaining(plan.name)]);
    expect(
      rolloutPlan(world, ['chainfire@node01', 'chainfire@node03'], { rollouts: [running] }).refusals,
    ).toEqual([]);
    const ended = { ...running, state: 'done' } as const;
    expect(
      rolloutPlan(world, ['chainfire@node01', 'chainfire@node02'], { rollouts: [ended] }).refusals,
    ).toEqual([]);
  });

  it('a rollout with no targets, or with more than 100 targets, is refused', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    expect(rolloutPlan(world, []).refusals).toEqual(['no targets']);
    const targets = Array.from(
      { length: TARGETS_MAX + 1 },
      (_, index): ActionTarget => ({ kind: 'node', node: `n${index}` }),
    );
    expect(rolloutPlan(world, [], { targets }).refusals).toEqual(['101 targets are too many: 100 at most']);
  });
});

describe('omitted rollout targets', () => {
  it('a rollout leaves out a target that is already restarted as a dependant of another target', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    const plan = rolloutPlan(world, ['flaredb@node02', 'chainfire@node02', 'fiberlb@node02']);
    expect(plan.steps.map(({ plan: { unit } }) => unit)).toEqual(['chainfire.service', 'fiberlb.service']);
    expect(plan.leftOut).toEqual([
      { target: instanceTarget('flaredb@node02'), why: 'already included with chainfire' },
    ]);
  });

  it('a rollout without a health gate leaves out a refused target and keeps the other targets', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    world.setConnection(NOW, 'node03', { state: 'none' });
    world.snapshotUnits(NOW, 'node01', { 'fiberlb.service': { active: 'inactive', sub: 'dead' } });
    const plan = rolloutPlan(world, [], {
      verb: 'bring-up',
      targets: [
        { kind: 'node', node: 'node01' },
        { kind: 'node', node: 'node03' },
      ],
    });
    expect(plan).toMatchObject({ gated: false, refusals: [] });
    expect(nodeOrder(plan)).toEqual(['node01']);
    expect(plan.leftOut.map(({ why }) => why)).toEqual(['there is no ssh connection to node03 yet']);
  });
});
