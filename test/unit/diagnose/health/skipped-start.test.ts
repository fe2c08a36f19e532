/**
 * Tests how `skippedBy` reads from `systemctl show` whether a Condition or an Assert prevented the start of a unit.
 */

import { describe, expect, it } from 'vitest';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { skippedBy } from '../../../../src/model/unit-state.ts';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';

const parseUnit = (properties: string): UnitFacts => {
  const text = `Id=step.service\nLoadState=loaded\nSubState=dead\nResult=success\n${properties}\n\n`;
  return parseShow(text)[0] as UnitFacts;
};

describe('skippedBy', () => {
  it.each([
    ['a skipped start', 'ConditionResult=no\nConditionTimestampMonotonic=772464446', 'condition'],
    [
      'an unmet Assert…=',
      'ConditionResult=yes\nConditionTimestampMonotonic=772464446\nAssertResult=no',
      'assertion',
    ],
    ['a unit that was never started', 'ConditionResult=no\nConditionTimestampMonotonic=0', undefined],
    [
      'a unit that ran and was stopped',
      'ConditionResult=yes\nConditionTimestampMonotonic=772464446',
      undefined,
    ],
    [
      'a start that waits in the queue',
      'ConditionResult=no\nConditionTimestampMonotonic=772464446\nJob=4',
      undefined,
    ],
  ])('returns the kind of unmet precondition, if any, for %s', (_, properties, expected) => {
    expect(skippedBy(parseUnit(`ActiveState=inactive\n${properties}`))).toBe(expected);
  });
});
