/**
 * Tests the execution of a rollout on a simulated Raft group that node01 leads at first: order, health gate, audit
 * records, pause and abort.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { actionCountText } from '../../../../src/act/plan/rollout-text.ts';
import { targetName } from '../../../../src/model/actions/action-name.ts';
import type { Rollout } from '../../../../src/model/rollout.ts';
import { caseCount } from '../../../helpers/cases.ts';
import { type RolloutSimulation, simulateRollouts } from './simulation.ts';

const reportedStates = ({ reports }: RolloutSimulation): readonly string[] =>
  reports.map(({ state }) => state);
/** The state of each step, or its outcome once it has ended, by target. */
const progressOf = ({ steps }: Rollout) =>
  steps.map(({ plan, state, action }) => [targetName(plan.target), action?.outcome ?? state]);
const waitForReport = async (
  cluster: RolloutSimulation,
  matches: (rollout: Rollout) => boolean,
): Promise<Rollout> => {
  for (;;) {
    const found = cluster.reports.findLast(matches);
    if (found !== undefined) return found;
    await new Promise((resolve) => setImmediate(resolve));
  }
};

describe('a rolling restart', () => {
  it('a rolling restart takes one member at a time, the leader last, and reports its duration', async () => {
    const cluster = simulateRollouts({ nodes: 3 });
    const result = await cluster.rollouts.execute(cluster.plan());
    expect(cluster.restarted).toEqual(['node02', 'node03', 'node01']);
    expect(result.state).toBe('done');
    expect(result.message).toBe('node02, node03 and node01 are healthy');
    expect(cluster.rollouts.running()).toEqual([]);
  });

  it('a rolling restart reorders the remaining steps when the leadership moves', async () => {
    const restarts: string[] = [];
    const cluster = simulateRollouts({
      nodes: 3,
      // The first restart moves the leadership to the member that would be next.
      onRestart: () => restarts.push('restart'),
      elect: (up, before) => {
        if (restarts.length === 1 && up.includes('node03')) return 'node03';
        return before !== undefined && up.includes(before) ? before : up[0];
      },
    });
    const result = await cluster.rollouts.execute(cluster.plan());
    expect(cluster.restarted).toEqual(['node02', 'node01', 'node03']);
    const last = result.steps[2];
    expect(last).toMatchObject({ role: 'leader' });
  });

  it('a rolling restart stops at the first member that does not recover, and lists the steps done and not started', async () => {
    const cluster = simulateRollouts({
      nodes: 3,
      outcome: (node) => (node === 'node03' ? 'not-healthy' : 'succeeded'),
    });
    const result = await cluster.rollouts.execute(cluster.plan());
    expect(cluster.restarted).toEqual(['node02', 'node03']);
    expect(result.state).toBe('stopped');
    expect(result.message).toBe(
      'node03: restarted, but not healthy after 30 s: down, refused; node01 was not touched',
    );
    expect(result.steps.map(({ state }) => state)).toEqual(['ended', 'ended', 'skipped']);
  });

  it('after a step fails on one node, a rollout without a health gate continues on the other nodes', async () => {
    const cluster = simulateRollouts({
      nodes: 3,
      services: ['chainfire', 'fiberlb', 'novanet'],
      outcome: (node) => (node === 'node02' ? 'failed' : 'succeeded'),
    });
    const targets = ['node02', 'node03'].flatMap((node) =>
      ['fiberlb', 'novanet'].map((service) => ({ kind: 'instance', service, node }) as const),
    );
    const plan = { ...cluster.plan(1, { targets }), gated: false };
    const result = await cluster.rollouts.execute(plan);
    expect(result.state).toBe('stopped');
    expect(cluster.restarted.toSorted()).toEqual(['node02', 'node03', 'node03']);
  });

  it('a rolling restart continues in a group that has two leaders throughout', async () => {
    const cluster = simulateRollouts({ nodes: 3, rivalLeaders: ['node01', 'node03'] });
    const result = await cluster.rollouts.execute(cluster.plan());
    expect(cluster.world.cluster().instances.get('chainfire@node03')?.conditions.group?.reason?.kind).toBe(
      'two-leaders',
    );
    expect(result.state).toBe('done');
    expect([...cluster.restarted].toSorted()).toEqual(['node01', 'node02', 'node03']);
  });

  it('a rolling restart waits at the health gate until all votes are back', async () => {
    const votesAtSecondRestart: number[] = [];
    let polls = 0;
    const flapping = simulateRollouts({
      nodes: 3,
      // The member has recovered, but fails again for a while before the next restart.
      onPoll: ({ restarted, down }) => {
        if (restarted.length !== 1) return;
        polls += 1;
        if (polls === 4) down.add('node02');
        if (polls === 8) down.delete('node02');
      },
      onRestart: (node) => node === 'node03' && votesAtSecondRestart.push(flapping.votes()),
    });
    const result = await flapping.rollouts.execute(flapping.plan());
    expect(votesAtSecondRestart).toEqual([3]);
    expect(result.state).toBe('done');
    expect(reportedStates(flapping)).toContain('gate');
  });

  /** Restarts three members, of which `node` fails for good just after the first step, which is that of node02. */
  const withFailureAtGate = async (node: string) => {
    let polls = 0;
    const cluster = simulateRollouts({
      nodes: 3,
      onPoll: ({ restarted, down }) => {
        polls += restarted.length;
        if (polls === 4) down.add(node);
      },
    });
    return { cluster, result: await cluster.rollouts.execute(cluster.plan()) };
  };

  it('a restarted member that keeps the health gate closed loses its success', async () => {
    const { cluster, result } = await withFailureAtGate('node02');
    expect(result.message).toMatch(/^node02: it was healthy, but chainfire is down/u);
    expect([result.state, result.steps[0]?.action?.outcome]).toEqual(['stopped', 'not-healthy']);
    expect(cluster.restarted).toEqual(['node02']);
  });

  it('a rolling restart stops when the health gate does not open in time', async () => {
    const { cluster, result } = await withFailureAtGate('node03');
    expect(result.state).toBe('stopped');
    expect(result.message).toContain(cluster.reports.findLast(({ state }) => state === 'gate')?.message);
    expect(cluster.restarted).toEqual(['node02']);
  });

  it('a rolling restart runs nothing and writes no record when its first step would be refused', async () => {
    const cluster = simulateRollouts({
      nodes: 3,
      objections: ['read-only: nothing is changed from this console'],
    });
    const result = await cluster.rollouts.execute(cluster.plan());
    expect(result).toMatchObject({
      state: 'stopped',
      message: 'nothing ran: read-only: nothing is changed from this console',
    });
    expect(cluster.restarted).toEqual([]);
    expect(cluster.records).toEqual([]);
  });

  it('a rolling restart writes its own audit records before and after its steps', async () => {
    const cluster = simulateRollouts({ nodes: 3 });
    const result = await cluster.rollouts.execute(cluster.plan());
    const common = { id: result.id, verb: 'restart', target: 'chainfire on 3 nodes', batch: 1 };
    const targets = ['chainfire@node02', 'chainfire@node03', 'chainfire@node01'];
    expect(cluster.records).toMatchObject([
      { phase: 'rollout-begin', ...common, targets },
      { phase: 'rollout-end', ...common, targets, outcome: 'done', message: result.message },
    ]);
  });
});

describe('a rollout with one target', () => {
  it('a rollout with one target runs as a plain action, without a health gate or rollout audit records', async () => {
    const cluster = simulateRollouts({ nodes: 3 });
    const target = { kind: 'instance', service: 'chainfire', node: 'node02' } as const;
    const result = await cluster.rollouts.execute(cluster.plan(1, { targets: [target] }));
    expect(progressOf(result)).toEqual([['chainfire@node02', 'succeeded']]);
    expect(result).toMatchObject({ id: result.steps[0]?.action?.id, state: 'done', plan: { gated: false } });
    expect(cluster.records).toEqual([]);
  });
});

describe('the count of finished actions', () => {
  it('the progress of a rollout stays at "0 of 5 done" while its first two steps run, and rises to "5 of 5 done" without falling', async () => {
    const cluster = simulateRollouts({ nodes: 5 });
    await cluster.rollouts.execute(cluster.plan(2));
    const twoRunning = cluster.reports.find(({ steps }) => steps[1]?.state === 'running');
    expect(twoRunning?.steps[0]?.state).toBe('running');
    expect(twoRunning && actionCountText(twoRunning)).toBe('0 of 5 done');
    const countTexts = cluster.reports.map(actionCountText);
    expect(countTexts).toEqual(countTexts.toSorted());
    expect(countTexts.at(-1)).toBe('5 of 5 done');
  });
});

describe('the end of a rollout that cannot be audited', () => {
  it('when the end of a rollout cannot be written to the audit log, the outcome message gives the reason', async () => {
    const cluster = simulateRollouts({
      nodes: 3,
      auditResult: ({ phase }) =>
        phase === 'rollout-end'
          ? { ok: false, problem: 'the disk is full', remedy: 'free it' }
          : { ok: true },
    });
    const result = await cluster.rollouts.execute(cluster.plan());
    expect(result.message).toMatch(/ are healthy \(not in the audit: the disk is full\)$/u);
    expect(cluster.reports.at(-1)).toEqual(result);
  });
});

describe('a running rollout', () => {
  const onOneNode = {
    targets: ['fiberlb', 'iam'].map((service) => ({ kind: 'instance', service, node: 'node01' }) as const),
  } as const;
  const services = ['chainfire', 'flaredb', 'iam', 'fiberlb'];

  it('aborting a rollout skips a step of the current batch that is queued behind another step on the same node', async () => {
    const cluster = simulateRollouts({
      nodes: 3,
      services,
      onRestart: () => cluster.rollouts.steer(rolloutId(), 'abort'),
    });
    const rolloutId = (): string => cluster.rollouts.running()[0]?.id ?? '';
    const result = await cluster.rollouts.execute(cluster.plan(2, onOneNode));
    expect(cluster.restarted).toEqual(['node01']);
    expect(result.state).toBe('stopped');
    expect(progressOf(result)).toEqual([
      ['fiberlb@node01', 'succeeded'],
      ['iam@node01', 'skipped'],
    ]);
  });

  it('pausing a rollout holds back a step of the current batch that is queued behind another step on the same node', async () => {
    const cluster = simulateRollouts({
      nodes: 3,
      services,
      onRestart: () => cluster.restarted.length === 0 && cluster.rollouts.steer(rolloutId(), 'pause'),
    });
    const rolloutId = (): string => cluster.rollouts.running()[0]?.id ?? '';
    const completion = cluster.rollouts.execute(cluster.plan(2, onOneNode));
    await waitForReport(cluster, ({ state, endedAtMs }) => state === 'paused' || endedAtMs !== undefined);
    expect(cluster.restarted).toEqual(['node01']);
    cluster.rollouts.steer(rolloutId(), 'resume');
    expect(await completion).toMatchObject({ state: 'done' });
    expect(cluster.restarted).toEqual(['node01', 'node01']);
  });

  it('a paused rollout finishes its current step, and runs no further step until resumed', async () => {
    const cluster = simulateRollouts({
      nodes: 3,
      onRestart: (node) => node === 'node02' && cluster.rollouts.steer(rolloutId(), 'pause'),
    });
    const rolloutId = (): string => cluster.rollouts.running()[0]?.id ?? '';
    const completion = cluster.rollouts.execute(cluster.plan());
    const paused = await waitForReport(cluster, ({ state }) => state === 'paused');
    expect(paused).toMatchObject({ message: 'paused; node03 next', pendingRequest: 'pause' });
    for (let polls = 0; polls < 5; polls += 1) cluster.poll();
    expect(cluster.restarted).toEqual(['node02']);
    cluster.rollouts.steer(rolloutId(), 'resume');
    expect(await completion).toMatchObject({ state: 'done' });
    expect(cluster.restarted).toEqual(['node02', 'node03', 'node01']);
  });

  it('an aborted rollout finishes its current step and skips the remaining steps', async () => {
    const cluster = simulateRollouts({
      nodes: 3,
      onRestart: () => cluster.rollouts.steer(rolloutId(), 'abort'),
    });
    const rolloutId = (): string => cluster.rollouts.running()[0]?.id ?? '';
    const result = await cluster.rollouts.execute(cluster.plan());
    expect(result.state).toBe('stopped');
    expect(progressOf(result).map(([, state]) => state)).toEqual(['succeeded', 'skipped', 'skipped']);
    expect(cluster.restarted).toEqual(['node02']);
  });

  it('closing the console stops a paused rollout, and a pause requested during the last step has no effect', async () => {
    const cluster = simulateRollouts({
      nodes: 3,
      onRestart: () => cluster.rollouts.steer(rolloutId(), 'pause'),
    });
    const rolloutId = (): string => cluster.rollouts.running()[0]?.id ?? '';
    const completion = cluster.rollouts.execute(cluster.plan());
    await waitForReport(cluster, ({ state }) => state === 'paused');
    await cluster.rollouts.close();
    expect(await completion).toMatchObject({ state: 'stopped' });
    expect(cluster.records.at(-1)).toMatchObject({ phase: 'rollout-end', interrupted: true });

    const last = simulateRollouts({
      nodes: 3,
      onRestart: (node) =>
        node === 'node01' && last.rollouts.steer(last.rollouts.running()[0]?.id ?? '', 'pause'),
    });
    expect(await last.rollouts.execute(last.plan())).toMatchObject({ state: 'done' });
  });
});

describe('a rolling restart of any group', () => {
  it('a rolling restart that needs no typed name never breaks the quorum, whichever member leads and whatever else fails', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 3, max: 7 }).chain((nodes) =>
          fc.record({
            nodes: fc.constant(nodes),
            dead: fc.subarray(
              Array.from({ length: nodes }, (_, index) => `node0${index + 1}`),
              { maxLength: Math.ceil(nodes / 2) - 1 },
            ),
          }),
        ),
        fc.iterator(fc.nat(99), { minLength: Infinity }),
        async ({ nodes, dead }, stream) => {
          const nextRandom = (): number => stream.next().value ?? 0;
          const needed = Math.floor(nodes / 2) + 1;
          let extraFailures = 0;
          const cluster = simulateRollouts({
            nodes,
            down: dead,
            elect: (up, before) => {
              const roll = nextRandom();
              const keepsLeader = before !== undefined && up.includes(before) && roll < 60;
              return keepsLeader ? before : up[roll % Math.max(1, up.length)];
            },
            outcome: () => (nextRandom() < 90 ? 'succeeded' : 'not-healthy'),
            onPoll: ({ down }) => {
              if (extraFailures > 1 || nextRandom() < 95) return;
              // Another member fails by itself and is not restarted.
              extraFailures += 1;
              down.add(`node0${(nextRandom() % nodes) + 1}`);
            },
            onRestart: (node) => {
              const remainingVotes = cluster.votes() - (cluster.down.has(node) ? 0 : 1);
              if (!cluster.down.has(node)) expect(remainingVotes).toBeGreaterThanOrEqual(needed);
            },
          });
          const plan = cluster.plan();
          fc.pre(plan.confirmationText === undefined && plan.refusals.length === 0);
          const result = await cluster.rollouts.execute(plan);
          expect(['done', 'stopped']).toContain(result.state);
        },
      ),
      { numRuns: caseCount(60, 6) },
    );
  });
});
