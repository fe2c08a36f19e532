/** Tests the texts that describe a rollout while it runs and when it has ended. */
import { describe, expect, it } from 'vitest';
import {
  actionCountText,
  RECOVERING,
  rolloutName,
  rolloutText,
  rolloutTitle,
  stepLabel,
} from '../../../../src/act/plan/rollout-text.ts';
import {
  doneSummary,
  failedSummary,
  notFixedText,
  skippedStepsText,
  stoppedSummary,
} from '../../../../src/act/rollout/summary.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { Rollout, RolloutPlan } from '../../../../src/model/rollout.ts';
import { FAILED, rolloutWithProgress, targetOf, threeServices } from './three-services.ts';

const WEB_INSTANCES = [1, 2, 3, 4, 5, 6].map((number) => `web@node0${number}`);
const TWO_FAILED = { 'web@node02': FAILED, 'web@node03': FAILED };

const sixNodes = threeServices({}, 6);
const restartPlan = sixNodes.plan('restart', WEB_INSTANCES);

describe('the name of a rollout', () => {
  const asTimerJobs = (plan: RolloutPlan): RolloutPlan => ({
    ...plan,
    steps: plan.steps.map((step) => ({ ...step, plan: { ...step.plan, isJob: true } })),
  });

  it('the name of a rollout begins with its verb', () => {
    expect(rolloutName(restartPlan)).toBe('restart the marked');
    expect(rolloutName(asTimerJobs(restartPlan))).toBe('run the marked');
    expect(rolloutName(asTimerJobs(threeServices(TWO_FAILED).fix()))).toBe('fix the cluster');
    expect(rolloutName({ ...restartPlan, verb: 'run', customCommand: REBOOT, name: 'reboot all' })).toBe(
      'reboot all',
    );
  });

  it('the title of a rollout says "2 of 3 targets" when one of three targets is left out', () => {
    expect(rolloutTitle(restartPlan)).toBe('Restart the marked');
    expect(rolloutTitle({ ...restartPlan, steps: [] })).toBe('Restart the marked');
    const resetPlan = threeServices(TWO_FAILED).plan('reset-failed', ['node01', 'node02', 'node03']);
    expect(rolloutTitle(resetPlan)).toMatch(/ 2 of 3 targets$/u);
  });

  it('a step label is the node name in a rollout of one service, and service@node in a rollout of several services', () => {
    const web = targetOf('web@node01');
    const join = { kind: 'step', step: 'join', node: 'node01' } as const;
    expect(stepLabel(restartPlan, web)).toBe('node01');
    expect(stepLabel({ ...restartPlan, targets: [web, targetOf('db@node01')] }, web)).toBe('web@node01');
    expect(stepLabel({ ...restartPlan, targets: [join] }, join)).toBe('join@node01');
  });
});

describe('the progress of a rollout', () => {
  it.each<[text: string, progress: Parameters<typeof rolloutWithProgress>[1][], overrides: Partial<Rollout>]>(
    [
      ['starting', [], {}],
      ['working on node02', ['failed', 'running'], {}],
      ['working on node01, node02, node03', ['running', 'running', 'running'], {}],
      ['working on 4 steps', ['running', 'running', 'running', 'running'], {}],
      ['working on node01, then pausing', ['running'], { pendingRequest: 'pause' }],
      [
        'working on node01, then stopping; a note',
        ['running'],
        { pendingRequest: 'abort', message: 'a note' },
      ],
      ['node03 is next, waiting', ['succeeded', 'succeeded'], { state: 'gate', message: 'waiting' }],
      [RECOVERING, ['succeeded'], { state: 'gate', message: RECOVERING }],
      ['paused', ['succeeded'], { state: 'paused', message: 'paused' }],
    ],
  )(
    'the progress text of a rollout describes its current activity (text: "%s")',
    (text, progress, overrides) => {
      const rollout = { ...rolloutWithProgress(restartPlan, ...progress), ...overrides };
      expect(rolloutText(rollout)).toBe(text);
    },
  );

  it('the progress count of a rollout treats successful actions as done, but not failed or running actions', () => {
    expect(actionCountText(rolloutWithProgress(restartPlan, 'running', 'running'))).toBe('0 of 6 done');
    expect(actionCountText(rolloutWithProgress(restartPlan, 'succeeded', 'failed', 'running'))).toBe(
      '1 of 6 done, 1 unsuccessful',
    );
  });

  it('the progress text of a fix says that a failed step "did not help"', () => {
    const fix = threeServices({ 'web@node02': FAILED, 'web@node03': { isFrozen: true } }).fix();
    expect(rolloutText(rolloutWithProgress(fix, 'failed', 'running'))).toBe(
      'thaw web@node03 did not help; working on restart web@node02',
    );
    expect(rolloutText(rolloutWithProgress(fix, 'succeeded', 'running'))).toBe(
      'working on restart web@node02',
    );
  });

  it('a rollout with a single step uses the message of its action as the progress text', () => {
    const plan = sixNodes.plan('restart', ['web@node01']);
    expect(rolloutText({ ...rolloutWithProgress(plan, 'refused'), message: 'no ssh' })).toBe(
      'refused: no ssh',
    );
    expect(rolloutText({ ...rolloutWithProgress(plan, 'failed'), message: 'exit 1' })).toBe('exit 1');
  });
});

describe('the summary of a rollout', () => {
  it('the summary of a stopped rollout names or counts the targets that were not touched', () => {
    const summary = (...progress: 'succeeded'[]): string =>
      stoppedSummary('aborted', rolloutWithProgress(restartPlan, ...progress));
    expect(summary('succeeded')).toBe('aborted; 5 targets were not touched');
    expect(summary('succeeded', 'succeeded', 'succeeded', 'succeeded')).toBe(
      'aborted; node05 and node06 were not touched',
    );
  });

  it('the summary of a failed rollout has the first failure, and counts the others', () => {
    const unverified = ['unverified', 'unverified', 'unverified', 'unverified'] as const;
    expect(failedSummary(rolloutWithProgress(restartPlan, ...unverified, 'failed'))).toBe(
      'node05: failed; node06 was not touched',
    );
    expect(failedSummary(rolloutWithProgress(restartPlan, 'failed', 'timeout', 'failed'))).toBe(
      'node01: failed; 2 other steps did not succeed either',
    );
  });

  it.each([
    // Only the port of web is checked.
    ['restart', 'succeeded', 'node01 and node02 are running'],
    ['stop', 'succeeded', 'node01 and node02 are stopped'],
    ['reload', 'unverified', 'node02 is done, but nothing shows the effect'],
  ] as const)('the summary of a complete %s whose last step is %s says "%s"', (verb, outcome, text) => {
    const plan = sixNodes.plan(verb, WEB_INSTANCES.slice(0, 2));
    expect(doneSummary(rolloutWithProgress(plan, 'succeeded', outcome), sixNodes.cluster())).toBe(text);
  });

  it('the summary of a fix lists no steps, and its progress names the skipped ones with the reason', () => {
    const { cluster, fix, poll } = threeServices(TWO_FAILED);
    const leftOut = [{ target: targetOf('app@node01'), why: 'no ssh' }];
    const rollout = rolloutWithProgress({ ...fix(), leftOut }, 'succeeded');
    expect(skippedStepsText(rollout, rollout.steps, cluster())).toBe('');
    poll();
    expect(skippedStepsText(rollout, rollout.steps.slice(1), cluster())).toBe(
      'skipped restart web@node03 (no longer needed)',
    );
    expect([stoppedSummary('aborted', rollout), doneSummary(rollout, cluster())]).toEqual([
      'aborted',
      'nothing is down',
    ]);
  });

  it('the summary of a fix says why a step is not verified, but not which units were stopped then', () => {
    const { cluster, fix, poll } = threeServices(TWO_FAILED);
    const rollout = rolloutWithProgress(fix(), 'unverified');
    const message = 'done in 3 s; still stopped: web and worker; the members were not compared';
    const steps = rollout.steps.map((step) => ({
      ...step,
      action: step.action && { ...step.action, message },
    }));
    poll();
    expect(doneSummary({ ...rollout, steps }, cluster())).toMatch(
      /^nothing is down, but a step is not verified \(restart \S+: done in 3 s; the members were not compared\)$/u,
    );
  });

  it('an unsuccessful fix reports "something is still down" if no cause is known', () => {
    const rollout = rolloutWithProgress(threeServices(TWO_FAILED).fix(), 'succeeded');
    expect(notFixedText(rollout, sixNodes.cluster())).toBe('not fixed: something is still down');
  });
});
