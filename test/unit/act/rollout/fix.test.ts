/**
 * Tests the automatic fix: which steps it plans, which step is due next, and when the outage counts as ended. Each
 * of three nodes runs db (a quorum), app (which requires db) and web (independent).
 */

import { describe, expect, it } from 'vitest';
import {
  dueFixStep,
  fixBaseline,
  fixStepObstacle,
  hasOutageEnded,
  isRecovering,
  planRequest,
} from '../../../../src/act/rollout/fix.ts';
import type { Plan } from '../../../../src/model/action.ts';
import { targetName } from '../../../../src/model/actions/action-name.ts';
import type { RolloutPlan } from '../../../../src/model/rollout.ts';
import { failingProbe, START_MS } from '../../diagnose/world.ts';
import {
  FAILED,
  type Faults,
  RETRYING,
  requestsFailingUntil,
  rolloutWithProgress,
  STARTING,
  STOPPED,
  targetOf,
  threeServices,
} from './three-services.ts';

const TWO_WEBS_FAILED: Faults = { 'web@node02': FAILED, 'web@node03': FAILED };
const QUORUM_LOST: Faults = {
  'db@node02': FAILED,
  'db@node03': FAILED,
  'app@node02': STOPPED,
  'app@node03': STOPPED,
};
const QUEUED = { ...STOPPED, job: 4 };

const planLabel = (plan: Plan | undefined) => plan && `${plan.verb} ${targetName(plan.target)}`;
/** Formats each step as "stage verb target". Steps of the same stage may run in parallel. */
const stepLabels = ({ steps }: RolloutPlan) => steps.map(({ stage, plan }) => `${stage} ${planLabel(plan)}`);

describe('the plan of a fix', () => {
  it('a fix starts the members of a quorum together, and then their dependants', () => {
    const fix = threeServices(QUORUM_LOST).fix();
    expect(stepLabels(fix)).toEqual([
      '1 rerun db@node02',
      '1 rerun db@node03',
      '2 bring-up node02',
      '3 bring-up node03',
    ]);
    expect(fix).toMatchObject({
      gated: true,
      targets: ['db@node02', 'db@node03', 'node02', 'node03'].map(targetOf),
      quorum: [{ service: 'db', now: 1, during: 1, after: 3 }],
      leftOut: [],
      refusals: [],
    });
  });

  it('the fix of a service without dependants reruns the failed instances and has no bring-up step', () => {
    const fix = threeServices(TWO_WEBS_FAILED).fix();
    expect([stepLabels(fix), fix.leftOut]).toEqual([['1 rerun web@node02', '2 rerun web@node03'], []]);
  });

  it('a fix adds a step to start a queued dependant, because rerunning the dependency may cancel the queued start', () => {
    const fix = threeServices({ 'db@node02': RETRYING, 'app@node02': QUEUED, 'web@node03': FAILED }).fix();
    const bringUps = fix.steps.map(({ plan }) => plan).filter(({ verb }) => verb === 'bring-up');
    expect(bringUps).toMatchObject([{ target: { node: 'node02' }, starts: ['app.service'] }]);
  });

  it.each([FAILED, STOPPED])(
    'a fix leaves alone an unrelated unit that is $active, and ends without it',
    (state) => {
      const { fix, poll, cluster } = threeServices({ ...QUORUM_LOST, 'web@node02': state });
      const plan = fix();
      expect(stepLabels(plan)).toEqual(stepLabels(threeServices(QUORUM_LOST).fix()));
      expect(plan.steps.flatMap((step) => step.plan.commands.flat())).not.toContain('web.service');
      const hasEnded = () => hasOutageEnded(cluster(), rolloutWithProgress(plan).steps, plan.ignoredSubjects);
      expect(hasEnded()).toBe(false);
      for (const _ of [1, 2]) poll({ 'web@node02': state });
      expect(hasEnded()).toBe(true);
    },
  );

  it('a dropped step leaves the fix together with the steps that need it', () => {
    const dropped = [targetOf('db@node02')];
    const plan = planRequest({
      verb: 'fix',
      dropped,
      cluster: threeServices(QUORUM_LOST).cluster(),
      sudo: false,
    });
    expect(stepLabels(plan)).toEqual(['1 rerun db@node03', '2 bring-up node03']);
    expect(plan.leftOut).toEqual([{ target: dropped[0], why: 'you have dropped this step' }]);
  });

  it('a fix is refused for a healthy cluster', () => {
    expect(threeServices().fix()).toMatchObject({ steps: [], refusals: ['no automatic fix is available'] });
  });

  it('a fix leaves out a restart that is not certain to help', () => {
    expect(threeServices({ 'web@node02': {} }).fix()).toMatchObject({
      leftOut: [{ target: targetOf('web@node02'), why: 'a restart is not certain to help' }],
      refusals: ['no step is proved safe'],
    });
  });

  it('a fix leaves out a step that has a hazard, together with the bring-up that would follow that step', () => {
    const { observe, fix } = threeServices({ 'db@node02': FAILED, 'app@node03': FAILED });
    observe([{ kind: 'unitSettings', node: 'node02', response: [] }]);
    expect(stepLabels(fix())).toEqual(['1 rerun app@node03']);
    expect(fix().leftOut).toEqual([
      { target: targetOf('db@node02'), why: expect.stringContaining('settings') },
    ]);
  });

  it('the health gate of a fix tolerates services that were already failing and units that the fix will start', () => {
    const { cluster, fix } = threeServices(QUORUM_LOST);
    const knownProblems = [...fixBaseline(cluster(), fix()).knownProblems];
    expect(knownProblems).toEqual(expect.arrayContaining(['db', 'db@node02']));
    expect([...fixBaseline(threeServices().cluster(), fix()).knownProblems]).toEqual([
      'app@node02',
      'app@node03',
    ]);
  });
});

describe('a confirmed step of a fix', () => {
  it.each<[string | undefined, Faults]>([
    [undefined, TWO_WEBS_FAILED],
    ['no longer needed', {}],
    ['not needed at present', { 'web@node03': FAILED }],
    ['not needed at present', { 'app@node02': FAILED }],
    ['web on node02 has not failed: use restart instead', { 'web@node02': STOPPED }],
  ])(
    'a confirmed fix step is checked against the current faults before running (objection: %s, faults: %j)',
    (why, faults) => {
      const { cluster, fix, poll } = threeServices(TWO_WEBS_FAILED);
      const first = fix().steps[0]?.plan as Plan;
      poll(faults);
      expect(fixStepObstacle(cluster(), first)).toBe(why);
    },
  );

  it('a fix step is reported as not needed once its instance has recovered, even if another step is refused for lack of privileges', () => {
    const { cluster, fix, poll, observe } = threeServices(TWO_WEBS_FAILED);
    const { steps } = fix();
    poll({ 'web@node03': FAILED });
    observe([
      { kind: 'rights', node: 'node03', response: { by: 'account', atMs: START_MS, privilege: 'none' } },
    ]);
    expect(steps.map(({ plan }) => fixStepObstacle(cluster(), plan))).toEqual([
      'not needed at present',
      expect.stringContaining('node03'),
    ]);
  });

  it('two fix steps on different nodes run in parallel if both are in the same stage and stop no running unit', () => {
    const { cluster, fix, poll } = threeServices(QUORUM_LOST);
    const { steps } = rolloutWithProgress(fix());
    const dueStepLabel = (waitingIndex: number, ...runningIndexes: number[]) =>
      planLabel(
        dueFixStep(
          cluster(),
          steps.slice(waitingIndex, waitingIndex + 1),
          steps.filter((_, index) => runningIndexes.includes(index)),
        ),
      );
    expect(dueStepLabel(1, 0)).toBe('rerun db@node03');
    expect([dueStepLabel(1, 2), dueStepLabel(1, 1), dueStepLabel(1, 0, 2)]).toEqual([
      undefined,
      undefined,
      undefined,
    ]);

    poll({ 'db@node02': FAILED, 'db@node03': FAILED });
    const sameStageSteps = rolloutWithProgress(fix()).steps.map((step) => ({ ...step, stage: 1 }));
    expect(dueFixStep(cluster(), sameStageSteps.slice(1, 2), sameStageSteps.slice(0, 1))).toBeUndefined();
    expect(planLabel(dueFixStep(cluster(), sameStageSteps.slice(1, 2), []))).toBe('rerun db@node03');
  });

  it.each<[label: string, app: Faults, propagatesTo: string[]]>([
    ['queued', { 'app@node02': QUEUED }, ['app.service']],
    ['stopped', { 'app@node02': STOPPED }, []],
    ['running', {}, []],
  ])(
    'a confirmed rerun of db is extended to its stopped dependant app if app has since been queued to start (app is %s)',
    (_, app, propagatesTo) => {
      const { cluster, fix, poll } = threeServices({ 'db@node02': RETRYING, 'app@node02': STOPPED });
      const { steps } = rolloutWithProgress(fix());
      poll({ 'db@node02': RETRYING, ...app });
      expect(dueFixStep(cluster(), steps, [])).toMatchObject({ verb: 'rerun', propagatesTo });
    },
  );

  it('the bring-up step of a fix skips units that have started since the confirmation', () => {
    const { cluster, fix, poll } = threeServices({
      'db@node02': STOPPED,
      'app@node02': STOPPED,
      'web@node02': STOPPED,
    });
    const steps = rolloutWithProgress(fix()).steps.filter(({ plan }) => plan.verb === 'bring-up');
    poll({ 'app@node03': STOPPED });
    expect(dueFixStep(cluster(), steps, [])).toBeUndefined();
    poll({ 'app@node02': STOPPED });
    expect(dueFixStep(cluster(), steps, [])).toMatchObject({ starts: ['app.service'] });
  });
});

describe('the outage that a fix repairs', () => {
  it.each<[faults: Faults, hasEnded: boolean, recovers: boolean]>([
    [{}, true, false],
    [{ 'web@node02': FAILED }, false, false],
    [{ 'web@node02': STARTING }, false, true],
  ])(
    'an outage has ended once all units run, and is recovering while a unit is starting (faults: %j, ended: %s, recovering: %s)',
    (faults, hasEnded, recovers) => {
      const cluster = threeServices(faults).cluster();
      expect([hasOutageEnded(cluster, []), isRecovering(cluster)]).toEqual([hasEnded, recovers]);
    },
  );

  it('an outage has not ended while the check results are outdated or the cluster verdict is down', () => {
    const cluster = threeServices().cluster();
    expect(hasOutageEnded({ ...cluster, oldestOutdatedAgeMs: 30_000 }, [])).toBe(false);
    expect(hasOutageEnded({ ...cluster, verdict: 'down' }, [])).toBe(false);
  });

  it('an outage has not ended while requests fail', () => {
    const { cluster, readLog, now } = threeServices();
    readLog(requestsFailingUntil(now()));
    expect(hasOutageEnded(cluster(), [])).toBe(false);
  });

  it('an outage has not ended while a node is unreachable', () => {
    const { cluster, losePower } = threeServices();
    losePower('node03');
    expect(hasOutageEnded(cluster(), [])).toBe(false);
  });

  it.each([
    [['app@node02'], false],
    [['db@node02', 'web@node02'], false],
    [['node02'], false],
    [['web@node02'], true],
  ])(
    'an outage has not ended while a service affected by the fix receives no requests (restarted targets: %j, ended: %s)',
    (targets, hasEnded) => {
      const { cluster, readLog, plan } = threeServices();
      readLog({ unit: 'app.service', perSecond: 0, silence: { sinceMs: START_MS, perSecond: 5 } });
      expect(hasOutageEnded(cluster(), rolloutWithProgress(plan('restart', targets)).steps)).toBe(hasEnded);
    },
  );

  it('an outage has not ended while an instance is degraded, unless the fix was to leave it alone', () => {
    const { cluster, poll } = threeServices();
    poll({}, ({ instance }, atMs) => (instance === 'web@node02' ? failingProbe(atMs, 'body') : undefined));
    expect([hasOutageEnded(cluster(), [], ['web@node02']), hasOutageEnded(cluster(), [])]).toEqual([
      true,
      false,
    ]);
  });
});
