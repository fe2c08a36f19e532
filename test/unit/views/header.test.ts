/** Checks that the reason of a cause can be read in full where the header has a free row. */
import { expect, it } from 'vitest';
import type { AppState } from '../../../src/store/state.ts';
import { headerLines } from '../../../src/views/header.ts';
import { frameFor } from '../../../src/views/layout.ts';
import { paintLines } from '../../../src/views/paint.ts';
import { createTheme } from '../../../src/views/theme.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';

const THEME = createTheme({ ascii: false, color: 'none' });

const header = (why: string, users?: string): readonly string[] => {
  const state = sampleStore('healthy').getState();
  const causeParts = { where: 'plasmavmc on node02', why, age: '42 s', order: undefined, others: 1 };
  const { users: _, ...headline } = state.cluster.headline;
  const cluster: AppState['cluster'] = {
    ...state.cluster,
    verdict: 'degraded',
    headline: {
      ...headline,
      ...{ verdict: 'degraded', sentence: 'PlasmaVMC is down on node02.', cause: why, causeParts },
      ...(users !== undefined && { users }),
    },
  };
  return paintLines(headerLines({ ...state, cluster }, frameFor({ columns: 80, rows: 24 }), THEME), 80, THEME)
    .slice(1)
    .map((line) => line.trimEnd());
};

const LONG = '/srv/storage/volumes/plasmacloud/plasmavmc is full';
const FIRST = ' ◐ PlasmaVMC is down on node02.';

it('gives a long reason the row that is free, and a short one no more than it needs', () => {
  expect(header(LONG)).toEqual([
    FIRST,
    `   cause  plasmavmc on node02 · ${LONG.slice(0, -5)}`,
    '          full · first seen 42 s ago · +1 more',
  ]);
  expect(header('/srv is full')).toEqual([
    FIRST,
    '',
    '   cause  plasmavmc on node02 · /srv is full · first seen 42 s ago · +1 more',
  ]);
});

it('leaves out the age before the reason where users lose something', () => {
  expect(header('/srv/volumes/plasmacloud/plasmavmc is full', 'No new machines.')).toEqual([
    FIRST,
    '   No new machines.',
    '   cause  plasmavmc on node02 · /srv/volumes/plasmacloud/plasmavmc is full',
  ]);
});

it('tells an operator who comes late what was wrong, and how to see it', () => {
  const state = sampleStore('healthy').getState();
  const lines = (earlier: AppState['earlier'], columns = 80): readonly string[] =>
    paintLines(headerLines({ ...state, earlier }, frameFor({ columns, rows: 24 }), THEME), columns, THEME);
  const fromMs = Date.UTC(2026, 10, 23, 3);
  const sentence = 'Chainfire has lost its quorum: 1 of 3 votes, 2 needed.';
  const earlier = { fromMs, toMs: fromMs + 180_000, sentence };
  expect(lines(earlier, 120).at(-1)?.trim()).toBe(`past  03:00:00 for 3 m: ${sentence} b shows it.`);
  expect(lines(earlier).at(-1)?.trimEnd()).toMatch(
    /^ {3}past {2}03:00:00 for 3 m: Chainfire .*… b shows it\.$/u,
  );
  expect(lines(earlier, 40).join()).toContain('   trouble 03:00 for 3 m. b shows it.');
  expect(lines(undefined).at(-1)?.trim()).toBe('');
});
