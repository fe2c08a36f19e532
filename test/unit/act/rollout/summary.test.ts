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
  it('the summary of a stopped rollout lists at most four names and four failures', () => {
    const summary = (rollout: Rollout): string => stoppedSummary('aborted', rollout, sixNodes.cluster());
    expect(summary(rolloutWithProgress(restartPlan, 'succeeded', 'unverified'))).toBe(
      'aborted; done node01, node02; node02: unverified; not started node03, node04, node05, node06',
    );
    expect(summary(rolloutWithProgress(restartPlan))).toMatch(
      /^aborted; none done; not started node01, .* and \d \w+$/u,
    );
    expect(
      summary(rolloutWithProgress(restartPlan, ...WEB_INSTANCES.map(() => 'failed' as const))).match(
        /failed/gu,
      ),
    ).toHaveLength(4);
  });

  it('the summary of a rollout names a failed step that follows four unverified steps, and counts the omitted results', () => {
    const rollout = rolloutWithProgress(
      restartPlan,
      'unverified',
      'unverified',
      'unverified',
      'unverified',
      'failed',
    );
    const summary = stoppedSummary('stopped after a failure', rollout, sixNodes.cluster());
    expect(summary).toContain('node05: failed');
    expect(summary).toContain('1 more result not shown');
  });

  it('the summary of an aborted fix gives a reason, such as "no ssh", for each target that was skipped or left out', () => {
    const { cluster, fix, poll } = threeServices(TWO_FAILED);
    const leftOut = [{ target: targetOf('app@node01'), why: 'no ssh' }];
    const rollout = rolloutWithProgress({ ...fix(), leftOut }, 'succeeded');
    expect(skippedStepsText(rollout, rollout.steps, cluster())).toBe('');
    poll();
    expect(stoppedSummary('aborted', rollout, cluster())).toBe(
      'aborted; done restart web@node02; not started restart web@node03 (no longer needed); left out app@node01 (no ssh)',
    );
    expect(
      doneSummary(rolloutWithProgress({ ...restartPlan, leftOut }), sixNodes.cluster(), 1000),
    ).not.toContain('left out');
  });

  it('an unsuccessful fix reports "something is still down" if no cause is known', () => {
    expect(notFixedText(sixNodes.cluster())).toBe('not fixed: something is still down');
  });
});
