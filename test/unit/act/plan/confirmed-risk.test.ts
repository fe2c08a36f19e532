/** Tests that a risk counts as higher than the confirmed risk if users would lose a further capability. */

import { expect, it } from 'vitest';
import { isHigherRisk } from '../../../../src/act/plan/risk.ts';

it.each([
  [['Orders'], false],
  [['Orders', 'Search'], false],
  [['Orders', 'Login'], true],
])(
  'a risk exceeds the confirmed loss of Orders and Search only if it adds a capability (lost: %j, exceeds: %s)',
  (titles, isHigher) => {
    expect(
      isHigherRisk({ kind: 'capability', titles }, { kind: 'capability', titles: ['Orders', 'Search'] }),
    ).toBe(isHigher);
  },
);
