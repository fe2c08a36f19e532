/** Tests the wording of each kind of risk, and how risks rank against each other. */

import { expect, it } from 'vitest';
import { highestOfRisks, isHigherRisk, riskSentence, riskTexts } from '../../../../src/act/plan/risk.ts';
import type { Risk } from '../../../../src/model/action.ts';

it.each<[Risk, RegExp]>([
  [{ kind: 'split' }, /changes/u],
  [{ kind: 'quorum' }, /break.* quorum/u],
  [{ kind: 'unknown-votes' }, /(risk|may break) .*quorum/u],
  [{ kind: 'capability', titles: ['Orders', 'Search'] }, /interrupts? orders and search/u],
  [{ kind: 'system' }, /system/u],
  [{ kind: 'last-instance', titles: ['web'] }, /last .*instance of web/u],
  [{ kind: 'stays-down' }, /redundancy|will not start/u],
  [{ kind: 'may-stay-down' }, /redundancy|may not start/u],
  [{ kind: 'hazard' }, /hazard|not known to be safe/u],
  [{ kind: 'unproved' }, /not known to be safe/u],
])('the confirmation and the refusal both name the consequence of the risk %j', (risk, consequence) => {
  expect(riskTexts(risk)).toEqual({
    would: expect.stringMatching(consequence),
    sentence: expect.stringMatching(consequence),
  });
});

it.each<[confirmed: Risk, risk: Risk, isCovered: boolean]>([
  [{ kind: 'split' }, { kind: 'quorum' }, false],
  [{ kind: 'quorum' }, { kind: 'split' }, false],
  [{ kind: 'split' }, { kind: 'hazard' }, true],
  [{ kind: 'quorum' }, { kind: 'quorum' }, true],
  [{ kind: 'quorum' }, { kind: 'capability', titles: ['Orders'] }, true],
])(
  'a confirmation covers only the same or a lower risk (confirmed: %j, current: %j, covered: %s)',
  (confirmed, risk, isCovered) => {
    expect(isHigherRisk(risk, confirmed)).toBe(!isCovered);
  },
);

it('highestOfRisks returns the most severe risk, regardless of the order of the list', () => {
  const risks = [{ kind: 'hazard' }, undefined, { kind: 'quorum' }] as const;
  expect([highestOfRisks(risks), highestOfRisks(risks.toReversed())]).toEqual([
    { kind: 'quorum' },
    { kind: 'quorum' },
  ]);
});

it.each<[Risk | undefined, groups: readonly (readonly [votes: number, breaks: boolean])[], RegExp]>([
  [undefined, [], /^$/u],
  [{ kind: 'quorum' }, [[2, true]], /break/u],
  [{ kind: 'quorum' }, [[1, true]], /may not return/u],
  [{ kind: 'quorum' }, [[1, false]], /break/u],
  [
    { kind: 'quorum' },
    [
      [1, true],
      [3, false],
    ],
    /may not return/u,
  ],
  [
    { kind: 'quorum' },
    [
      [1, true],
      [2, true],
    ],
    /break/u,
  ],
  [{ kind: 'split' }, [[1, true]], /changes/u],
])(
  'the sentence about a quorum depends on its votes (risk: %j, votes and breaks: %j)',
  (risk, groups, sentence) => {
    const quorum = groups.map(([now, breaks]) => {
      return { service: 'etcd', expected: 3, needed: 2, now, during: now - 1, after: now, breaks };
    });
    expect(riskSentence({ risk, quorum })).toMatch(sentence);
  },
);
