/**
 * Tests that the header's height and headline rarely change during each demo scenario and its fix (the key F). The lag
 * simulates a busy host. The whole program runs against the simulated demo cluster in virtual time.
 */
import { describe, expect, it } from 'vitest';
import { scenarios } from '../../src/demo/sim/scenarios.ts';
import { ARE_HEALTHY } from '../helpers/screen-text.ts';
import { confirmDialog } from '../sim/act/helpers.ts';
import { watchHeader } from '../sim/harness/headers.ts';
import { openSimulated } from '../sim/harness/simulated.ts';

const MAX_HEADLINE_CHANGES = 3;

describe.each([0, 1500])('with a lag of %d ms', (lagMs) => {
  it.each(scenarios.map(({ name }) => name))(
    'the header does not flicker in the scenario %s',
    async (scenario) => {
      const simulation = await openSimulated({ columns: 80, rows: 24, scenario });
      const isFixable = scenario === 'quorum-loss' || scenario === 'join-failure';
      const seconds = isFixable || scenario === 'first-boot' ? 95 : 25;
      const { heights, sentences } = await watchHeader(simulation, { seconds, lagMs });
      // The header has 2 rows when healthy and 6 otherwise.
      // It grows at most once, and shrinks only when a boot is over.
      expect(heights.join(' ')).toMatch(scenario === 'first-boot' ? /^(?:2 )?6(?: 2)?$/u : /^(?:2|6|2 6)$/u);
      if (scenario === 'first-boot')
        expect(sentences.length - 1, sentences.join('\n')).toBeLessThanOrEqual(MAX_HEADLINE_CHANGES);
      if (!isFixable) return;
      await simulation.screen.press('F');
      await confirmDialog(simulation.screen);
      const duringFix = await watchHeader(simulation, { seconds: 120, lagMs });
      expect(duringFix.heights).toEqual([6, 2]);
      // The first sentence of the fix is a change, too.
      expect(duringFix.sentences.length, duringFix.sentences.join('\n')).toBeLessThanOrEqual(
        MAX_HEADLINE_CHANGES,
      );
      expect(duringFix.sentences.at(-1)).toContain(ARE_HEALTHY);
    },
  );
});
