/** Tests when the steps of a rollout begin. Each test ends the steps and polls the cluster by hand. */
import { describe, expect, it } from 'vitest';
import type { AuditRecord } from '../../../../src/act/audit/records.ts';
import { RECOVERING } from '../../../../src/act/plan/rollout-text.ts';
import { createRollouts } from '../../../../src/act/rollout/run.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { ActionOutcome } from '../../../../src/model/action.ts';
import { targetName } from '../../../../src/model/actions/action-name.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { Rollout, RolloutPlan } from '../../../../src/model/rollout.ts';
import {
  endedAction,
  FAILED,
  type Faults,
  requestsFailingUntil,
  STARTING,
  STOPPED,
  type ThreeServices,
  threeServices,
} from './three-services.ts';

const GATE_TIMEOUT_MS = 120_000;
const RECOVERY_TIMEOUT_MS = 15_000;

const WEB_INSTANCES = ['web@node01', 'web@node02', 'web@node03'];
const TWO_FAILED: Faults = { 'web@node02': FAILED, 'web@node03': FAILED };
const ONE_FAILED: Faults = { 'web@node03': FAILED };

const flushPromises = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/**
 * Starts the plan with a fake runner and clock. A step runs until the test calls `end`, and `wait` advances the
 * clock. The runner refuses the target named in `refused`.
 */
const startRollout = async (
  world: ThreeServices,
  plan: RolloutPlan,
  { canAudit = true, refused = '' } = {},
) => {
  const running = new Map<string, (outcome: ActionOutcome) => void>();
  const listeners = new Set<() => void>();
  const reports: Rollout[] = [];
  const records: AuditRecord[] = [];
  const cancelled: string[] = [];
  const uncheckedSteps: string[] = [];
  const polled = new Set<string>();
  let waitedMs = 0;
  const elapsed = (): number => world.now() + waitedMs;
  const rollouts = createRollouts({
    clusterName: 'test',
    cluster: world.cluster,
    subscribe: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    pollNow: (node) => void polled.add(node),
    // A step ends just after the last poll, so the gate needs another one.
    clock: {
      ...systemClock,
      now: () => world.now() + 1,
      monotonic: world.now,
      activeMs: elapsed,
      every: () => () => {},
    },
    audit: {
      write: async (record) => {
        records.push(record);
        return canAudit ? { ok: true } : { ok: false, problem: 'the disk is full', remedy: 'free space' };
      },
    },
    onRollout: (rollout) => reports.push(rollout),
    runner: {
      objections: ({ target }) => (targetName(target) === refused ? ['refused'] : []),
      cancel: (id) => void cancelled.push(id),
      retract: async (action) => action,
      execute: (step, request) => {
        if (request?.uncheckedNodes) uncheckedSteps.push(targetName(step.target));
        return new Promise((resolve) =>
          running.set(targetName(step.target), (outcome) => resolve(endedAction(step, outcome))),
        );
      },
    },
  });
  const wait = (ms: number): Promise<void> => {
    waitedMs += ms;
    for (const listener of [...listeners]) listener();
    return flushPromises();
  };
  void rollouts.execute(plan);
  await flushPromises();
  return {
    rollouts,
    reports,
    records,
    cancelled,
    uncheckedSteps,
    polled,
    wait,
    running: () => [...running.keys()],
    status: () => `${reports.at(-1)?.state}: ${reports.at(-1)?.message}`,
    poll: (faults?: Faults) => {
      world.poll(faults);
      return wait(0);
    },
    end: (target: string, outcome: ActionOutcome = 'succeeded') => {
      expect([...running.keys()]).toContain(target);
      running.get(target)?.(outcome);
      running.delete(target);
      return flushPromises();
    },
    steer: (control: 'pause' | 'resume' | 'abort') => {
      rollouts.steer(reports.at(-1)?.id ?? 'action', control);
      return flushPromises();
    },
  };
};

const startFix = (faults: Faults) => {
  const world = threeServices(faults);
  return startRollout(world, world.fix());
};

const startRestart = (targets = WEB_INSTANCES, batch = 1) => {
  const world = threeServices();
  return startRollout(world, world.plan('restart', targets, batch));
};

describe('a fix', () => {
  it('a fix begins a later step beside a start that takes long, because that start may be waiting for it', async () => {
    const fix = await startFix(TWO_FAILED);
    await fix.wait(9000);
    expect(fix.running()).toEqual(['web@node02']);
    await fix.wait(1000);
    expect(fix.running()).toEqual(['web@node02', 'web@node03']);
  });

  it('a fix holds back a later step that needs the service which is still starting', async () => {
    const apps = { 'app@node01': STOPPED, 'app@node02': STOPPED };
    const world = threeServices({ ...apps, 'db@node01': FAILED, 'db@node02': FAILED }, 2);
    const fix = await startRollout(world, world.fix());
    await fix.poll({ ...apps, 'db@node02': STARTING });
    await fix.end('db@node01');
    await fix.wait(60_000);
    expect(fix.running()).toEqual(['db@node02']);
    await fix.poll(apps);
    expect(fix.running()).toEqual(['db@node02', 'node01']);
  });

  it('a fix does not wait between steps that stop no unit, and ends once a poll shows that nothing is down', async () => {
    const fix = await startFix(TWO_FAILED);
    expect(fix.running()).toEqual(['web@node02']);
    await fix.end('web@node02');
    await fix.end('web@node03');
    expect(fix.status()).toBe(`gate: ${RECOVERING}`);
    await fix.poll();
    expect(fix.status()).toBe('done: nothing is down');
    expect(fix.records.at(-1)).toMatchObject({ outcome: 'done', durationMs: 4000 });
    expect(fix.rollouts.running()).toEqual([]);
  });

  it('a fix starts the members of a quorum together', async () => {
    const fix = await startFix({
      'db@node02': FAILED,
      'db@node03': FAILED,
      'app@node02': STOPPED,
      'app@node03': STOPPED,
    });
    expect(fix.running()).toEqual(['db@node02', 'db@node03']);
  });

  it('a fix waits for the vote of a repaired member before a step that stops a running unit', async () => {
    const fix = await startFix({ 'db@node02': FAILED, 'db@node03': FAILED });
    await fix.end('db@node02');
    expect(fix.status()).toMatch(/^gate: waiting for 2 of 3 votes/u);
    await fix.poll({ 'db@node03': FAILED });
    expect(fix.running()).toEqual(['db@node03']);
  });

  it.each<[label: string, faults: Faults, outcome: ActionOutcome, status: RegExp]>([
    ['continues after a failed step that stopped nothing', TWO_FAILED, 'failed', /^running/u],
    ['stops after a cancelled step', TWO_FAILED, 'cancelled', /^stopped: .*: cancelled$/u],
    [
      'stops after a failed step that stopped a unit',
      { 'db@node02': FAILED },
      'failed',
      /^stopped: .*: failed$/u,
    ],
  ])(
    'an unsuccessful step ends a fix if the step stopped a unit or was cancelled (case: the fix %s)',
    async (_, faults, outcome, status) => {
      const fix = await startFix(faults);
      await fix.end(fix.running()[0] ?? '', outcome);
      expect(fix.status()).toMatch(status);
    },
  );

  it('a fix reports a new problem if an instance fails again after its step was skipped as not needed', async () => {
    const world = threeServices(TWO_FAILED);
    const plan = world.fix();
    world.poll(ONE_FAILED);
    const fix = await startRollout(world, plan, { refused: 'web@node02' });
    expect(fix.status()).toMatch(/^running: skipped \w+ web@node02 \(not needed at present\)$/u);
    await fix.poll({ 'web@node02': FAILED });
    await fix.end('web@node03');
    expect(fix.status()).toMatch(/^gate: .*node02.*new problem/u);
  });

  it('a fix gives up 15 s after its last step if nothing recovers', async () => {
    const fix = await startFix(ONE_FAILED);
    await fix.end('web@node03');
    const { length } = fix.reports;
    await fix.wait(RECOVERY_TIMEOUT_MS - 1);
    expect(fix.reports).toHaveLength(length);
    await fix.wait(1);
    expect(fix.status()).toMatch(/^stopped: not fixed: web on node03, /u);
    expect(fix.records.at(-1)).toMatchObject({ outcome: 'stopped' });
  });

  it('a fix waits for a starting unit until the health gate times out', async () => {
    const fix = await startFix(ONE_FAILED);
    await fix.poll({ 'web@node03': STARTING });
    await fix.end('web@node03');
    await fix.wait(GATE_TIMEOUT_MS - 1);
    expect(fix.status()).toBe(`gate: ${RECOVERING}`);
    await fix.wait(1);
    expect(fix.status()).toMatch(/^stopped: not fixed/u);
  });

  it('a fix can be paused after its last step', async () => {
    const fix = await startFix(ONE_FAILED);
    await fix.steer('pause');
    await fix.end('web@node03');
    expect(fix.status()).toBe('paused: paused');
  });
});

describe('a rolling restart', () => {
  it('a rolling restart holds back the next batch until the previous batch has ended and the cluster has been polled again', async () => {
    const rollout = await startRestart(WEB_INSTANCES, 2);
    await rollout.end('web@node01');
    await rollout.poll();
    expect(rollout.running()).toEqual(['web@node02']);
    await rollout.end('web@node02');
    expect(rollout.running()).toEqual([]);
    await rollout.poll();
    expect(rollout.running()).toEqual(['web@node03']);
  });

  it('a rolling restart polls all voters at the health gate, including nodes that are not targets', async () => {
    const rollout = await startRestart(WEB_INSTANCES.slice(0, 2));
    await rollout.end('web@node01');
    expect([...rollout.polled]).toEqual(['node01', 'node02', 'node03']);
  });

  it('a rolling restart waits for a starting unit on a node of an earlier step, but not on other nodes', async () => {
    const rollout = await startRestart();
    await rollout.end('web@node01');
    await rollout.poll({ 'app@node01': STARTING });
    expect(rollout.status()).toMatch(/^gate: waiting for app on node01: starting/u);
    await rollout.poll({ 'app@node03': STARTING });
    expect(rollout.running()).toEqual(['web@node02']);
  });

  it('a rolling restart holds back the last healthy instance while requests to the restarted instance keep failing', async () => {
    const world = threeServices({ 'web@node03': FAILED });
    world.readLog({ ...requestsFailingUntil(world.now() + 9000), atMs: world.now() + 9000 });
    const rollout = await startRollout(world, world.plan('restart', WEB_INSTANCES.slice(0, 2)));
    await rollout.end('web@node01');
    await rollout.poll({ 'web@node03': FAILED });
    expect(rollout.status()).toMatch(/^gate: waiting for web on node01: /u);
  });

  it('a rolling restart stops when the health gate stays closed for two minutes', async () => {
    const rollout = await startRestart();
    await rollout.end('web@node01');
    await rollout.wait(GATE_TIMEOUT_MS - 1);
    expect(rollout.status()).toMatch(/^gate/u);
    await rollout.wait(1);
    expect(rollout.status()).toMatch(/^stopped: stopped after 2 min/u);
  });

  it('a rolling restart ends at a failed step, even if that step stopped no running unit', async () => {
    const world = threeServices(ONE_FAILED);
    const rollout = await startRollout(world, world.plan('restart', WEB_INSTANCES));
    await rollout.end('web@node03', 'failed');
    expect(rollout.status()).toBe('stopped: node03: failed; node01 and node02 were not touched');
  });

  it('the summary of a rollout names the steps that were skipped after a failure on their node', async () => {
    const world = threeServices();
    const rollout = await startRollout(world, world.plan('stop', ['web@node01', 'app@node01', 'web@node02']));
    await rollout.end('web@node01', 'failed');
    await rollout.end('web@node02');
    expect(rollout.status()).toBe('stopped: web@node01: failed; app@node01 was not touched');
  });

  it('a rolling restart cannot be paused or resumed after an abort', async () => {
    const rollout = await startRestart();
    for (const control of ['abort', 'pause', 'resume'] as const) await rollout.steer(control);
    await rollout.end('web@node01');
    expect(rollout.status()).toMatch(/^stopped: aborted/u);
    expect(rollout.cancelled).toEqual([]);
  });

  it('a rolling restart ignores a resume without a pause', async () => {
    const rollout = await startRestart();
    await rollout.end('web@node01');
    const { length } = rollout.reports;
    await rollout.steer('resume');
    expect(rollout.reports).toHaveLength(length);
  });
});

describe('a rollout without gates', () => {
  const startStop = () => {
    const world = threeServices();
    return startRollout(world, world.plan('stop', ['app@node01', 'web@node01', 'app@node02', 'web@node02']));
  };

  it.each<[ActionOutcome, string[]]>([
    ['succeeded', ['web@node01', 'web@node02']],
    ['failed', ['web@node02']],
    ['cancelled', []],
  ])(
    'in an ungated rollout, a failure skips the remaining steps of that node, and a cancellation skips all (outcome: %s, next: %j)',
    async (outcome, next) => {
      const rollout = await startStop();
      await rollout.end('app@node01', outcome);
      await rollout.end('app@node02');
      expect(rollout.running()).toEqual(next);
      for (const target of next) await rollout.end(target);
      expect(rollout.status()).toMatch(
        outcome === 'succeeded' ? /^done: 4 targets are stopped/u : /^stopped/u,
      );
    },
  );
});

describe('a confirmed plan', () => {
  it('a confirmed rollout runs nothing if its audit record cannot be written', async () => {
    const world = threeServices();
    const rollout = await startRollout(
      world,
      { ...world.plan('restart', WEB_INSTANCES), customCommand: REBOOT },
      { canAudit: false },
    );
    expect(rollout.records).toMatchObject([{ phase: 'rollout-begin', customCommand: 'reboot' }]);
    expect([rollout.status(), rollout.running()]).toEqual([
      'stopped: nothing ran: the disk is full – free space',
      [],
    ]);
  });

  it('a confirmed rollout without steps ends with "nothing ran: no targets"', async () => {
    const world = threeServices();
    expect((await startRollout(world, { ...world.fix(), refusals: [] })).status()).toBe(
      'stopped: nothing ran: no targets',
    );
  });

  it('a rollout with a single step is cancelled by an abort, but not by a pause', async () => {
    const rollout = await startRestart(['web@node01']);
    await rollout.steer('pause');
    expect(rollout.cancelled).toEqual([]);
    await rollout.steer('abort');
    expect(rollout.cancelled).toEqual(['action']);
  });
});

it('readings that were missing at the confirmation are waived only for the first restart of a rollout', async () => {
  const world = threeServices();
  const rollout = await startRollout(world, {
    ...world.plan('restart', WEB_INSTANCES, 1),
    uncheckedNodes: ['node03'],
  });
  await rollout.end('web@node01');
  await rollout.poll();
  expect([rollout.running(), rollout.uncheckedSteps]).toEqual([['web@node02'], ['web@node01']]);
});
