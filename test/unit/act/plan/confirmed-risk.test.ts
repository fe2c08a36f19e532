/** Tests that a risk counts as higher than the confirmed risk if users would lose a further capability. */

import { expect, it } from 'vitest';
import { isHigherRisk } from '../../../../src/act/plan/risk.ts';

it.each([
  [['Orders'], false],
  [['Orders', 'Search'], false],
  [['Orders', 'Login'], true],
])(
  'after the operator accepts the loss of Orders and Search, a plan that loses %j is riskier only if it loses something else (riskier: %s)',
  (titles, isHigher) => {
    expect(
      isHigherRisk({ kind: 'capability', titles }, { kind: 'capability', titles: ['Orders', 'Search'] }),
    ).toBe(isHigher);
  },
);
