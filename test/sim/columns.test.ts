/** Tests that the columns of every view depend only on the terminal's size, and that their cells stay apart. */

import { expect, it } from 'vitest';
import { HEALTHY } from '../helpers/screen-text.ts';
import { openSimulated, type Screen } from './harness/simulated.ts';

const WIDTHS = Array.from({ length: 121 }, (_, at) => 80 + at);

/** Each view or tab with a table: the keys that open it, and a pattern for its row of headings. */
const TABLES = [
  ['the tree', ['1'], /^ SERVICE /u],
  ['the nodes', ['2'], /^ NODE +STATE/u],
  ['the units', ['3'], /^ +UNIT /u],
  ['the events', ['4'], /^ TIME /u],
  ['the boot', ['5'], /^[ │]+chainfire[ │]+join/u],
  ['requests', [':', 'fiberlb', 'enter'], /^ PATH /u],
  ['checks', [':', 'fiberlb', 'enter'], /^ NODE +CHECK/u],
  ['processes', [':', 'fiberlb', 'enter'], /^ NODE +PID/u],
] as const;

/** A figure, a mark or a curve that directly follows another cell, or that another cell directly follows. */
const TOUCHING = /(?:%|[KMG]iB)[\w■⣀-⣿●✖◐⊘]|[\w…][●✖◐⊘■⣀-⣿]|[●✖◐⊘■⣀-⣿][\w<]|…\w|[a-z][\d.]+ (?:%|MiB)/u;
/** The first half of a unit's name that is clipped in the middle. */
const CLIPPED_UNIT = /^[ ❯]\S [\w-]+…/u;
/** The nodes view replaces the heading SERVICES by the names of the services. A graph's time axis grows. */
const HEADING = /\b(?!SERVICES\b)[A-Z][A-Z/\d]+\b/gu;

/** The headings at each width. Fails if any cells of the table touch. */
const headingsByWidth = async (
  screen: Screen,
  headingRow: RegExp,
): Promise<readonly (readonly string[])[]> => {
  const all: string[][] = [];
  for (const width of WIDTHS) {
    await screen.resize(width, 34);
    const lines = screen.text().split('\n');
    const top = lines.findIndex((line) => headingRow.test(line));
    const table = lines.slice(
      top,
      lines.findIndex((line, at) => at > top && line.startsWith('─')),
    );
    expect(top, screen.text()).toBeGreaterThan(0);
    // From 180 columns on, a second tab stands to the right of the pane.
    const own = table.map((line) => (top > 12 && width >= 180 ? line.slice(0, width - 71) : line));
    expect(
      own.filter((line) => TOUCHING.test(line.replace(CLIPPED_UNIT, ''))),
      `at ${width} columns`,
    ).toEqual([]);
    // The headings of the boot are the names of its steps.
    all.push(own[0]?.match(HEADING) ?? own[0]?.match(/\w+/gu) ?? []);
  }
  return all;
};

it.each(TABLES)(
  'keeps the columns of %s as the width grows, and in an outage',
  async (name, keys, headingRow) => {
    const { screen, onNode, clock } = await openSimulated({ hasRoutine: true });
    await screen.until(/ REQ\/S .* CPU/u);
    await clock.advance(12_000);
    await screen.press(...keys);
    for (let turn = 0; !name.startsWith('the') && !screen.text().includes(`[${name}]`) && turn < 8; turn++)
      await screen.press('tab');
    await screen.until(new RegExp(headingRow, 'mu'));
    const healthy = await headingsByWidth(screen, headingRow);
    expect(screen.text()).toMatch(HEALTHY);
    for (const [at, headings] of healthy.entries())
      expect(headings, `at ${WIDTHS[at]} columns`).toEqual(
        expect.arrayContaining([...(healthy[at - 1] ?? [])]),
      );

    for (const node of ['node02', 'node03']) await onNode(node, 'sudo systemctl stop chainfire');
    await screen.until('lost its quorum');
    await clock.advance(20_000);
    expect(await headingsByWidth(screen, headingRow)).toEqual(healthy);
  },
);

it.each([
  ['the next steps', [':', 'next steps', 'enter'], undefined, /^ +STEP /u],
  ['the impact', [':', 'impact', 'enter'], undefined, /^ +[A-Z]{4,} .* [A-Z]{3,}/u],
  ['the errors', ['1'], 'errors', /^ COUNT /u],
  ['the versions', ['2'], 'versions', /^ SERVICE +NODES +PACKAGE/u],
] as const)('keeps the columns of %s in an outage as the width grows', async (_, keys, tab, headingRow) => {
  const { screen, clock } = await openSimulated({ scenario: 'quorum-loss' });
  await clock.advance(30_000);
  await screen.press(...keys);
  for (let turn = 0; tab && !screen.text().includes(`[${tab}]`) && turn < 8; turn++)
    await screen.press('tab');
  const all = await headingsByWidth(screen, headingRow);
  expect(all.filter((headings, at) => all[at - 1]?.some((one) => !headings.includes(one)))).toEqual([]);
});
