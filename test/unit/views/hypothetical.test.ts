/** Checks that hypothetical failures are shown in text only: the failure colours are for current failures. */
import { describe, expect, it } from 'vitest';
import type { Command } from '../../../src/store/events.ts';
import type { AppStore } from '../../../src/store/store.ts';
import { impactSection } from '../../../src/views/old-detail/service-sections.ts';
import type { Line } from '../../../src/views/paint.ts';
import { createTheme, type Tone } from '../../../src/views/theme.ts';
import { whatIfLines } from '../../../src/views/what-if/what-if-lines.ts';
import { withPlanner } from '../../helpers/planner.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';

const THEME = createTheme({ ascii: false, color: 'truecolor' });
const VIEWPORT = { columns: 100, rows: 60, compact: false };
const OF_FAILURES: readonly Tone[] = ['degraded', 'late', 'down', 'blocked', 'alarm'];

const inFailureTone = (lines: readonly Line[]): readonly string[] =>
  lines.flatMap((line) => line.filter(({ tone }) => OF_FAILURES.includes(tone)).map(({ text }) => text));

const textOf = (lines: readonly Line[]): string =>
  lines.map((line) => line.map(({ text }) => text).join('')).join('\n');

const healthyAfter = (...commands: readonly Command[]): AppStore => {
  const store = sampleStore('healthy');
  withPlanner(store);
  for (const command of commands) store.dispatch({ kind: 'command', command });
  return store;
};

describe('a hypothetical failure in a healthy cluster', () => {
  it('has no failure colour in the impact of a service', () => {
    const { topology } = healthyAfter().getState();
    const lines = topology.services.flatMap((service) => impactSection(service, 100));
    expect(textOf(lines)).toMatch(/When Chainfire fails everywhere\n {2}lost {6}Total cluster failure/u);
    expect(inFailureTone(lines)).toEqual([]);
  });

  it('has no failure colour in the what-if view', () => {
    const { title, lines } = whatIfLines(healthyAfter('what-if').getState(), VIEWPORT, THEME);
    expect(textOf([title])).toContain('What if chainfire stopped everywhere?  harm');
    expect(textOf(lines)).toMatch(/New VMs +works → lost/u);
    expect(inFailureTone([title, ...lines])).toEqual([]);
  });
});
