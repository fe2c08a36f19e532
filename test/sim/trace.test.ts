/** Captures the whole program on the simulated demo cluster, and tests that a replay reaches the same findings. */
import { expect, it, onTestFinished } from 'vitest';
import { capture } from '../../bench/traces/capture.ts';
import { decodeTrace, encodeTrace } from '../../bench/traces/codec.ts';
import { replay } from '../../bench/traces/replay.ts';
import { simulate } from './harness/simulated.ts';

const TIMELINE = { attempts: [], load: 0 };

it('a replay derives failing requests and their logged reason from the measurements, at the same moments', async () => {
  const lines: string[] = [];
  onTestFinished(capture((line) => lines.push(line)));
  const screen = await simulate({ scenario: 'failing-requests' }).open();
  await screen.until(/requests.* fail[\s\S]*the pool is exhausted/u);

  const text = encodeTrace(lines, TIMELINE);
  expect(text).not.toMatch(/"kind":"(?:traffic|logErrors)"/u);
  expect([...replay(decodeTrace(text).entries)].at(-1)?.cluster.headline.sentence).toMatch(
    /requests.* fail/u,
  );

  const withoutRequests = lines.filter((line) => !line.includes('"kind":"requests"'));
  expect(() => encodeTrace(withoutRequests, TIMELINE)).toThrow(/the replay has .* instead of/u);
});
