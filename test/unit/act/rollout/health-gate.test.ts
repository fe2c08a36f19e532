/**
 * Tests the health gate of a rollout, which holds back the next batch until the cluster is as healthy as its
 * baseline, the state recorded before the batch.
 */

import { describe, expect, it } from 'vitest';
import { type Baseline, baselineOf, whyGateIsClosed } from '../../../../src/act/rollout/health-gate.ts';
import { subjectName } from '../../../../src/model/finding.ts';
import type { InstanceId } from '../../../../src/model/inventory.ts';
import type { Observation, UnitFacts } from '../../../../src/model/observation.ts';
import { passingProbe } from '../../diagnose/world.ts';
import { healthyWorld, inventoryOf, topology, type World } from '../world.ts';
import {
  FAILED,
  requestsFailingUntil,
  type ThreeServices,
  targetOf,
  threeServices,
} from './three-services.ts';

const NOW = 1_800_000_000_000;
const NODES = ['node01', 'node02', 'node03'] as const;

/** Returns why the gate is closed, or undefined if it is open. `sinceMs` is the end of the last batch. */
const gateObjection = (
  world: World,
  baseline: Baseline,
  sinceMs = NOW,
  nextNodes: readonly string[] = [],
  touchedNodes: readonly string[] = [],
) => whyGateIsClosed(baseline, world.cluster(), sinceMs, new Set(touchedNodes), nextNodes);

describe('the gate between two batches', () => {
  it('the health gate opens when the cluster is as healthy as before the batch', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    expect(gateObjection(world, baselineOf(world.cluster()))).toBeUndefined();
  });

  it('the health gate stays closed while the poll results are outdated, even if all results are healthy', () => {
    const cluster = threeServices().cluster();
    const outdated = { ...cluster, oldestOutdatedAgeMs: 60_000 };
    expect(whyGateIsClosed(baselineOf(cluster), outdated, 0, new Set(), [])).toMatch(/^waiting for new/u);
  });

  it('the health gate waits for a vote lost during the rollout, but not for a vote that was missing beforehand', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    const baseline = baselineOf(world.cluster());
    world.poll(NOW + 2000, ['chainfire@node02']);
    world.poll(NOW + 4000, ['chainfire@node02']);
    expect(gateObjection(world, baseline)).toEqual('waiting for 3 of 3 votes: chainfire has 2');
    world.poll(NOW + 6000);
    expect(gateObjection(world, baseline)).toBeUndefined();

    const oneVoteShort = healthyWorld(inventoryOf(3), NOW, ['chainfire@node03']);
    expect(gateObjection(oneVoteShort, baselineOf(oneVoteShort.cluster()))).toBeUndefined();
  });

  it('the health gate waits for the vote of a failed member once an earlier batch has restarted that member', () => {
    const world = healthyWorld(inventoryOf(3), NOW, ['chainfire@node03']);
    const before = baselineOf(world.cluster());
    const afterRepair = baselineOf(world.cluster(), before, [
      { kind: 'instance', service: 'chainfire', node: 'node03' },
    ]);
    expect(gateObjection(world, before)).toBeUndefined();
    expect(gateObjection(world, afterRepair)).toEqual('waiting for 3 of 3 votes: chainfire has 2');
  });

  it('the health gate does not wait for the vote of a blocked member whose node is in the next batch', () => {
    const world = healthyWorld(inventoryOf(3), NOW, ['chainfire@node03']);
    const baseline = baselineOf(world.cluster());
    for (const afterMs of [2000, 4000]) world.poll(NOW + afterMs, ['chainfire@node03', 'flaredb@node03']);
    expect(world.cluster().instances.get('flaredb@node03')?.verdict).toBe('blocked');
    expect(gateObjection(world, baseline, NOW, ['node01'])).toEqual(
      'waiting for 3 of 3 votes: flaredb has 2',
    );
    expect(gateObjection(world, baseline, NOW, ['node03'])).toBeUndefined();
  });

  it('the health gate does not wait for the vote of a learner', () => {
    const world = healthyWorld(inventoryOf(4), NOW, [], 3);
    world.setLearners('node04');
    world.poll(NOW + 1000);
    const target = { kind: 'instance', service: 'chainfire', node: 'node04' } as const;
    const baseline = baselineOf(world.cluster(), baselineOf(world.cluster()), [target]);
    expect(baseline.quorums.get('chainfire')?.voters).toEqual(new Set(NODES));
    world.poll(NOW + 2000);
    expect(gateObjection(world, baseline)).toBeUndefined();
  });

  it('the health gate ignores polls from before the end of the batch', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    const baseline = baselineOf(world.cluster());
    expect(gateObjection(world, baseline, NOW + 1)).toEqual(
      'waiting for 3 of 3 votes: chainfire on node01 has not answered yet',
    );
    world.poll(NOW + 1, [], ['chainfire@node01', 'chainfire@node02', 'chainfire@node03']);
    expect(gateObjection(world, baseline, NOW + 1)).toEqual(
      'waiting for 3 of 3 votes: flaredb on node01 has not answered yet',
    );
    world.poll(NOW + 2);
    expect(gateObjection(world, baseline, NOW + 1)).toBeUndefined();
  });

  it('the health gate closes after one failed poll of a voter, even before the verdict of the service changes', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    const baseline = baselineOf(world.cluster());
    world.poll(NOW + 2000, ['chainfire@node03']);
    expect(world.cluster().services.get('chainfire')?.verdict).toBe('ok');
    expect(gateObjection(world, baseline)).toBeDefined();
  });

  /** Makes the members that are up answer 503, as members without a leader do. */
  const pollWithoutLeader = (world: World, atMs: number, down: readonly InstanceId[]): void => {
    world.setLeaders();
    world.poll(atMs, down);
    const checks = [...world.facts().checks.values()].filter(
      ({ target }) => target.spec.kind === 'https' && target.spec.json && !down.includes(target.instance),
    );
    const failedProbes = checks.flatMap(({ target, last }): Observation[] => {
      if (last?.response?.kind !== 'http' || last.response.json?.raft === undefined) return [];
      const failure = { kind: 'status', detail: '503 Service Unavailable' } as const;
      const result = { ...last, ok: false, failure, response: { ...last.response, status: 503 } } as const;
      return [{ kind: 'probe', check: target.id, result }];
    });
    expect(failedProbes.length).toBeGreaterThan(0);
    world.observe(failedProbes, atMs);
  };

  it('the health gate accepts 503 responses from leaderless members if their group already had no leader before the batch', () => {
    const down = ['node02', 'node03'].flatMap((node): InstanceId[] => [
      `chainfire@${node}`,
      `flaredb@${node}`,
    ]);
    const world = healthyWorld(inventoryOf(3), NOW, down);
    pollWithoutLeader(world, NOW + 2000, down);
    const baseline = baselineOf(world.cluster());
    expect(gateObjection(world, baseline, NOW + 3000)).toMatch(/has not answered yet$/u);
    pollWithoutLeader(world, NOW + 4000, down);
    expect(gateObjection(world, baseline, NOW + 3000)).toBeUndefined();

    // If the group had a leader before, the gate waits until it has one again.
    const worldWithLeader = healthyWorld(inventoryOf(3), NOW);
    const before = baselineOf(worldWithLeader.cluster());
    pollWithoutLeader(worldWithLeader, NOW + 4000, []);
    expect(gateObjection(worldWithLeader, before, NOW + 3000)).toEqual(
      'waiting for 3 of 3 votes: chainfire has no leader',
    );
  });

  it('the health gate does not wait for a boot step that was already blocked before the rollout', () => {
    const world = healthyWorld(inventoryOf(3), NOW, ['chainfire@node02']);
    const steps = topology.firstBoot.steps.map(({ unit }) => unit);
    const dead = { active: 'inactive', sub: 'dead', inactiveEnterMs: 1 };
    const snapshotWithChainfire = (chainfire: Partial<UnitFacts>): void =>
      world.snapshotUnits(NOW, 'node02', {
        ...Object.fromEntries(steps.map((unit) => [unit, dead])),
        'chainfire.service': chainfire,
      });
    snapshotWithChainfire({ active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 3 });
    const baseline = baselineOf(world.cluster());
    world.poll(NOW + 2000);
    snapshotWithChainfire({ activeEnterMs: 5000 });
    const stoppedWithDependency = world
      .cluster()
      .causes.filter(({ kind }) => kind === 'stopped-with-dependency');
    expect(stoppedWithDependency.flatMap(({ subjects }) => subjects.map(subjectName))).toContain(
      'chainfire-cluster-join@node02',
    );
    expect(gateObjection(world, baseline)).toBeUndefined();
  });

  it('the health gate waits for an instance that broke since the rollout began, and ignores older failures', () => {
    const world = healthyWorld(inventoryOf(3), NOW, ['fiberlb@node03']);
    const baseline = baselineOf(world.cluster());
    expect(world.cluster().causes).toHaveLength(1);
    expect(gateObjection(world, baseline)).toBeUndefined();
    for (const atMs of [NOW + 2000, NOW + 4000]) world.poll(atMs, ['fiberlb@node03', 'novanet@node01']);
    const reason = gateObjection(world, baseline);
    expect(reason).toMatch(/^waiting for novanet on node01: .+, which is a new problem$/u);
  });

  it('the health gate does not wait for the second of two failed instances after the first was repaired', () => {
    const world = healthyWorld(inventoryOf(3), NOW, ['fiberlb@node02', 'fiberlb@node03']);
    const baseline = baselineOf(world.cluster());
    world.poll(NOW + 2000, ['fiberlb@node03']);
    world.poll(NOW + 4000, ['fiberlb@node03']);
    expect(world.cluster().causes.map(({ where }) => where)).toEqual(['fiberlb on node03']);
    expect(gateObjection(world, baseline)).toBeUndefined();
  });

  it('the health gate waits for a starting unit on a node of the batch, but not for a known starting unit elsewhere', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    for (const { name } of world.inventory.nodes) world.snapshotUnits(NOW, name);
    const baseline = baselineOf(world.cluster());
    const starting = { active: 'activating', sub: 'start', job: 7 };
    for (const atMs of [NOW + 2000, NOW + 4000]) {
      world.poll(atMs, ['iam@node02']);
      world.snapshotUnits(atMs, 'node02', { 'iam.service': starting });
    }
    const reason = gateObjection(world, baseline, NOW, [], ['node02']);
    expect(reason).toMatch(/^waiting for iam on node02: starting/u);
    const baselineWithKnownProblem = { ...baseline, knownProblems: new Set(['iam@node02']) };
    expect(gateObjection(world, baselineWithKnownProblem, NOW, [], ['node01'])).toBeUndefined();
  });

  it('the health gate waits for ssh to the nodes of the next batch, and ignores ssh to other nodes', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    const baseline = baselineOf(world.cluster());
    world.setConnection(NOW, 'node03', { state: 'connecting', sinceMs: NOW });
    expect(gateObjection(world, baseline, NOW, NODES)).toEqual('waiting for ssh to node03');
    expect(gateObjection(world, baseline, NOW, ['node02'])).toBeUndefined();
  });
});

describe('the health gate with passing checks', () => {
  const objection = ({ cluster }: ThreeServices, baseline: Baseline, sinceMs = 0) =>
    whyGateIsClosed(baseline, cluster(), sinceMs, new Set(), []);

  it('the health gate stays closed if the share of failing requests rises from some to all during the rollout', () => {
    const world = threeServices();
    world.readLog(requestsFailingUntil(world.now()));
    const baseline = baselineOf(world.cluster());
    expect(objection(world, baseline)).toBeUndefined();
    world.readLog({ ...requestsFailingUntil(world.now()), failedShare: 1 });
    expect(objection(world, baselineOf(world.cluster(), baseline))).toMatch(
      /^waiting for requests to succeed/u,
    );
  });

  it('the health gate waits until the access logs have been read after the batch', () => {
    const world = threeServices();
    world.readLog({});
    expect(objection(world, baselineOf(world.cluster()), world.now())).toMatch(
      /^waiting for the access logs/u,
    );
  });

  it('the health gate stays closed if a group has lost its leader during the rollout', () => {
    const world = threeServices();
    const baseline = baselineOf(world.cluster());
    world.poll({}, (target, atMs) => passingProbe(target, atMs, { role: 'candidate' }));
    expect(objection(world, baselineOf(world.cluster(), baseline))).toMatch(/db has no (?:leader|quorum)$/u);
  });
});

describe('the health that the gate expects after a batch', () => {
  it('the baseline of the health gate is not lowered when two quorum members fail during a batch', () => {
    const { cluster, poll } = threeServices();
    const before = baselineOf(cluster());
    poll({ 'db@node02': FAILED, 'db@node03': FAILED });
    expect(baselineOf(cluster(), before)).toEqual(before);
  });

  it('the health gate does not expect the vote of a failed member after a batch repaired a different service on the same node', () => {
    const { cluster } = threeServices({ 'db@node02': FAILED, 'db@node03': FAILED });
    const { quorums } = baselineOf(cluster(), baselineOf(cluster()), [targetOf('web@node02')]);
    expect([...quorums]).toEqual([['db', { voters: new Set(['node01']), held: false }]]);
  });
});
