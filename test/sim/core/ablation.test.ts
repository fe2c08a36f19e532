/** Tests `npm run score -- --ablate`, and that needs.tsv accounts for every detector and link rule. */
import { expect, test } from 'vitest';
import { ablate, PART_NAMES } from '../../../bench/traces/ablate.ts';
import { isSentence, readNeeds, readTrace, traceNames } from '../../../bench/traces/files.ts';

test('the ablation tells the parts that a trace needs from those that it does not use', () => {
  const results = ablate(
    ['service-impaired', 'unreachable'],
    ['network-service-is-stopped-everywhere'],
    readTrace,
  );
  expect([...results]).toEqual([
    {
      part: 'service-impaired',
      isNeeded: true,
      text: expect.stringMatching(/is needed by .*"too mild" has risen/u),
    },
    { part: 'unreachable', isNeeded: false, text: 'unreachable is active in no trace.' },
  ]);
});

test('each detector and link rule has a trace that needs it, or a sentence on why none does', () => {
  const needs = readNeeds();
  expect([...needs.keys()].toSorted()).toEqual(PART_NAMES.toSorted());
  expect([...needs.values()].filter((need) => !isSentence(need) && !traceNames().includes(need))).toEqual([]);
});
