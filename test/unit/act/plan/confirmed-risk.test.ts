/** Tests that a risk counts as higher than the confirmed risk if users would lose a further capability. */

import { expect, it } from 'vitest';
import { isHigherRisk } from '../../../../src/act/plan/risk.ts';

it.each([
  [['Orders'], false],
  [['Orders', 'Search'], false],
  [['Orders', 'Login'], true],
])(
  'after the loss of orders and search was confirmed, losing %j is a higher risk: %s',
  (titles, isHigher) => {
    expect(
      isHigherRisk({ kind: 'capability', titles }, { kind: 'capability', titles: ['Orders', 'Search'] }),
    ).toBe(isHigher);
  },
);
