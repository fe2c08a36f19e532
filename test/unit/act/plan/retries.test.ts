/** Tests what becomes of the next steps and the confirmation after an action has failed. */

import { describe, expect, it } from 'vitest';
import { retryWarning, withFailedSteps } from '../../../../src/act/plan/retries.ts';
import { plannedSteps } from '../../../../src/act/plan/steps.ts';
import { RETRY_AFTER_MS } from '../../../../src/diagnose/clues/failed-attempts.ts';
import type { NextStep } from '../../../../src/diagnose/steps/proposal.ts';
import type { ActionRequest } from '../../../../src/model/action.ts';
import { evaluateWorld, withObservations } from '../../diagnose/world.ts';
import { targetOf } from '../rollout/three-services.ts';
import { FAILED, planOn, smallWorld } from './small-cluster.ts';

/** `app` has failed on both nodes, and so have the attempts on these targets, `agoMs` ago. */
const afterAttempts = (targets: readonly string[], agoMs = 20_000) => {
  const world = smallWorld({ units: { 'app@node01': FAILED, 'app@node02': FAILED } });
  const endedMs = world.nowMs - agoMs;
  const attempts = targets.map(targetOf).map((target) => ({
    target,
    beganMs: endedMs - 1000,
    endedMs,
    result: 'failed, exit 1',
    before: new Map([['app.service', 'first']]),
  }));
  return evaluateWorld(
    withObservations(
      world,
      [...Map.groupBy(attempts, ({ target }) => target.node)].map(([node, response]) => ({
        kind: 'failedAttempts',
        node,
        response,
      })),
    ),
  );
};

/** The restart of a failed unit is a `rerun`, which also clears its start limit. */
const restartOf = (name: string): ActionRequest => ({ verb: 'rerun', target: targetOf(name) });

describe('the next steps', () => {
  it('point to the error of a restart that has just failed, and still recommend the other one', () => {
    const [first, second, ...others] = plannedSteps(afterAttempts(['app@node01']));
    expect(first).toMatchObject({
      message: 'restart app on node01 failed 20 s ago; correct this first',
      why: 'failed, exit 1',
      retry: restartOf('app@node01'),
      manualTarget: targetOf('app@node01'),
      nodes: ['node01'],
    });
    expect([first?.action, second?.action, others]).toEqual([undefined, restartOf('app@node02'), []]);
  });

  it('recommend the restart again after a while', () => {
    const steps = plannedSteps(afterAttempts(['app@node01'], RETRY_AFTER_MS));
    expect(steps.map(({ action }) => action)).toEqual([restartOf('app@node01'), restartOf('app@node02')]);
  });
});

describe('a single step', () => {
  const stepWith = (fields: Partial<NextStep>): NextStep => ({
    id: 'step',
    cause: 'cause',
    message: 'unchanged',
    why: '',
    lastResort: false,
    nodes: ['node01'],
    regains: [],
    ...fields,
  });
  const RESTART = stepWith({ action: restartOf('app@node01') });
  const BRING_UP = stepWith({ action: { verb: 'bring-up', target: targetOf('node01') } });
  const readLogOn = (...nodes: string[]) =>
    stepWith({ isVague: true, manualTarget: targetOf('app@node01'), nodes });
  const FAILED_RESTART = 'restart app on node01 failed 20 s ago; correct this first';

  const messagesAfter = (
    attempts: readonly string[],
    steps: readonly NextStep[],
    actionsOf = ({ action }: NextStep): readonly ActionRequest[] => (action ? [action] : []),
  ) => withFailedSteps(afterAttempts(attempts), steps, actionsOf).map(({ message }) => message);

  it('names the node if a bring-up has failed', () => {
    expect(messagesAfter(['node01'], [BRING_UP])).toEqual([
      'the start of the units on node01 failed 20 s ago; correct this first',
    ]);
  });

  it('keeps a bring-up that failed together with a unit on its node, but not with one elsewhere', () => {
    expect(messagesAfter(['app@node01', 'node01'], [stepWith({}), RESTART, BRING_UP])).toEqual([
      'unchanged',
      FAILED_RESTART,
      'unchanged',
    ]);
    const elsewhere = stepWith({ action: restartOf('app@node02'), nodes: ['node02'] });
    expect(messagesAfter(['app@node02', 'node01'], [elsewhere, BRING_UP])).not.toContain('unchanged');
  });

  it('replaces the advice to read the log only once all actions of the fix have failed', () => {
    const steps = [readLogOn('node01', 'node02')];
    const bothRestarts = () => [restartOf('app@node01'), restartOf('app@node02')];
    expect(messagesAfter(['app@node01'], steps, bothRestarts)).toEqual(['unchanged']);
    expect(messagesAfter(['app@node01', 'app@node02'], steps, bothRestarts)).toEqual([
      FAILED_RESTART,
      FAILED_RESTART.replace('node01', 'node02'),
    ]);
  });

  it('drops the advice to read the log if other steps quote the error of each of its nodes', () => {
    expect(messagesAfter(['app@node01'], [RESTART, readLogOn('node01')])).toEqual([FAILED_RESTART]);
    expect(messagesAfter(['app@node01'], [RESTART, readLogOn('node01', 'node02')])).toHaveLength(2);
    expect(messagesAfter(['app@node01'], [RESTART, stepWith({ isVague: true })])).toHaveLength(2);
  });

  it('keeps a specific manual step', () => {
    const steps = [RESTART, stepWith({ manualTarget: targetOf('app@node01') })];
    expect(messagesAfter(['app@node01'], steps, () => [restartOf('app@node01')])).toEqual([
      FAILED_RESTART,
      'unchanged',
    ]);
  });
});

describe('a confirmation', () => {
  const warningAfter = (attempts: readonly string[], verb: 'restart' | 'stop' = 'restart') => {
    const cluster = afterAttempts(attempts);
    const plans = ['app@node01', 'app@node02'].map((target) => planOn(cluster, verb, target));
    return retryWarning(cluster, plans);
  };

  it('warns of the attempts that it repeats', () => {
    expect([warningAfter(['app@node02']), warningAfter(['app@node01', 'app@node02'])]).toEqual([
      'restart app on node02 failed 20 s ago, and no change has been seen since: failed, exit 1',
      'restart app on node01 failed 20 s ago, as did 1 other step, and no change has been seen since: failed, exit 1',
    ]);
  });

  it('has no warning without an attempt, or for a stop', () => {
    expect([warningAfter([]), warningAfter(['app@node01'], 'stop')]).toEqual([undefined, undefined]);
  });
});
