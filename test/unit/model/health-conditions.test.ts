/** Tests how the conditions of an instance are combined, and that a hidden condition still answers other questions. */

import { expect, it } from 'vitest';
import { canTakeOver } from '../../../src/diagnose/health/serving.ts';
import { withCondition } from '../../../src/diagnose/health/with-condition.ts';
import type { Verdict } from '../../../src/model/cluster.ts';
import {
  type Aspect,
  type Condition,
  type Conditions,
  hasNoFault,
  observedCondition,
  ownCondition,
  passesChecks,
  serves,
  shownCondition,
} from '../../../src/model/health-conditions.ts';
import { note } from '../../../src/model/reason.ts';
import { afterPolls, instanceStateIn, worldWithNodes } from '../diagnose/world.ts';

const condition = (verdict: Verdict, text: string, flags: Partial<Condition> = {}): Condition => ({
  verdict,
  reason: note(text),
  ...flags,
});

const PASSING = condition('ok', 'checks');
const SILENT = condition('down', 'checks', { mayBeSymptom: true });
const FULL_DISK = condition('degraded', 'disk', { mayExplain: true });

it.each<[string, Conditions, Verdict, string]>([
  [
    'a full disk degrades an instance that passes its checks',
    { checks: PASSING, disk: FULL_DISK },
    'degraded',
    'disk',
  ],
  ['a full disk explains silence', { checks: SILENT, disk: FULL_DISK }, 'down', 'disk'],
  [
    'a full disk does not explain a bad certificate',
    { checks: condition('down', 'checks'), disk: FULL_DISK },
    'down',
    'checks',
  ],
  [
    'unanswered peers explain any failure',
    { checks: condition('down', 'checks'), peers: condition('degraded', 'peers') },
    'down',
    'peers',
  ],
  [
    'a standby is healthy although it is silent',
    { checks: SILENT, placement: condition('ok', 'standby') },
    'ok',
    'standby',
  ],
  [
    'a warning does not hide a failure',
    { checks: SILENT, warning: condition('degraded', 'warning') },
    'down',
    'checks',
  ],
])('%s', (_, conditions, verdict, text) => {
  expect(shownCondition({ conditions })).toMatchObject({ verdict, reason: { text } });
});

it.each<[Aspect, readonly string[]]>([
  ['disk', []],
  ['group', ['own', 'serves']],
  ['work', ['own', 'passes']],
  ['needs', ['own', 'passes', 'serves', 'no fault', 'observed']],
  ['warning', ['own', 'passes', 'serves', 'no fault']],
])('an instance that only the aspect %s degrades is still good by these queries: %j', (aspect, expected) => {
  const instance = { conditions: { checks: PASSING, [aspect]: condition('degraded', aspect) } };
  const answers = {
    own: ownCondition(instance).verdict === 'ok',
    passes: passesChecks(instance),
    serves: serves(instance),
    'no fault': hasNoFault(instance),
    observed: observedCondition(instance).verdict === 'ok',
  };
  expect(Object.entries(answers).flatMap(([name, isGood]) => (isGood ? name : []))).toEqual(expected);
});

it('a slow instance can take over, unless its requests fail too', () => {
  const healthy = instanceStateIn(afterPolls(worldWithNodes(3), 3), 'fiberlb@node01');
  const slow = withCondition(healthy, 'checks', { verdict: 'degraded', reason: { kind: 'slow', ms: 900 } });
  const failing = withCondition(slow, 'work', condition('degraded', 'request errors'));
  expect(failing.reason).toEqual(slow.reason);
  expect([slow, failing].map(canTakeOver)).toEqual([true, false]);
});
