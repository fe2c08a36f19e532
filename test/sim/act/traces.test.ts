/** Replays the verification of actions that were run on real programs. bench/traces/README.md describes the traces. */

import { expect, it } from 'vitest';
import { actionTrials, outcomesOf, readActionTrace } from '../../../bench/traces/action-trials.ts';
import { liveResults, replayedResults } from '../../../bench/traces/replay-actions.ts';

it.each(actionTrials())('the replay of $name has the live results: $outcomes', async ({ name, outcomes }) => {
  const entries = readActionTrace(name);
  const results = await replayedResults(entries);
  expect(results).toEqual(liveResults(entries));
  expect(outcomesOf(results)).toEqual(outcomes);
});
