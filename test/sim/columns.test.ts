/**
 * Tests that the columns of every view depend only on the terminal's size, and that their cells stay apart. The whole
 * program runs against the simulated demo cluster in virtual time.
 */

import { expect, it } from 'vitest';
import { expectNoLostColumn, headingsOf, WIDTHS } from '../helpers/columns.ts';
import { HEALTHY } from '../helpers/screen-text.ts';
import { openSimulated, type Screen } from './harness/simulated.ts';

/**
 * Each table: its name, the keys that open it, and a pattern for its headings. Names without "the" are tabs of the
 * lower pane, which are selected with Tab.
 */
const TABLES = [
  ['the tree', ['1'], /^ SERVICE /u],
  ['the nodes', ['2'], /^ NODE +STATE/u],
  ['the units', ['3'], /^ +UNIT /u],
  ['the events', ['4'], /^ TIME /u],
  ['the boot', ['5'], /^[ │]+chainfire[ │]+(?:flaredb|chainfire-cluster-join)/u],
  ['versions', ['2'], /^ SERVICE +NODES +PACKAGE/u],
  ['requests', [':', 'fiberlb', 'enter'], /^ PATH /u],
  ['checks', [':', 'fiberlb', 'enter'], /^ NODE +CHECK/u],
  ['processes', [':', 'fiberlb', 'enter'], /^ NODE +PID/u],
] as const;

/** The headings at each width. Fails if any cells of the table touch. */
const headingsByWidth = async (
  screen: Screen,
  headingRow: RegExp,
): Promise<readonly (readonly string[])[]> => {
  const headings: (readonly string[])[] = [];
  for (const width of WIDTHS) {
    await screen.resize(width, 34);
    const allLines = screen.text().split('\n');
    // A wide pane has two columns, and the table is in the one that has the bar of tabs.
    const barIndex = allLines.findIndex((line) => / \[\w+\] /u.test(line));
    const [, before = '', own = ''] =
      /^(.*─ )?(─ [^─]*\[\w+\][^─]*─+ tab ─)/u.exec(allLines[barIndex] ?? '') ?? [];
    const lines = allLines.map((line, index) =>
      barIndex >= 0 && index > barIndex ? line.slice(before.length, before.length + own.length) : line,
    );
    const top = lines.findIndex((line) => headingRow.test(line));
    const table = lines.slice(
      top,
      lines.findIndex((line, index) => index > top && line.startsWith('─')),
    );
    expect(top, screen.text()).toBeGreaterThan(0);
    headings.push(headingsOf(table, width));
  }
  return headings;
};

it.each(TABLES)(
  'the table of %s loses no column as the terminal widens, and has the same columns in an outage',
  async (name, keys, headingRow) => {
    const { screen, onNode, clock } = await openSimulated({ hasRoutine: true });
    await screen.until(/ REQ\/S .* CPU/u);
    await clock.advance(12_000);
    await screen.press(...keys);
    for (let turn = 0; !name.startsWith('the') && !screen.text().includes(`[${name}]`) && turn < 8; turn++)
      await screen.press('tab');
    await screen.until(new RegExp(headingRow, 'mu'));
    const healthyHeadings = await headingsByWidth(screen, headingRow);
    expect(screen.text()).toMatch(HEALTHY);
    expectNoLostColumn(healthyHeadings);

    for (const node of ['node02', 'node03']) await onNode(node, 'sudo systemctl stop chainfire');
    await screen.until('lost its quorum');
    await clock.advance(20_000);
    // The outage has moved the cursor to its cause.
    if (keys[0] === ':') await screen.press(...keys);
    expect(await headingsByWidth(screen, headingRow)).toEqual(healthyHeadings);
  },
);

it('the cells of the impact table do not touch at any width on a healthy cluster', async () => {
  const { screen } = await openSimulated();
  await screen.press(':', 'impact', 'enter');
  expectNoLostColumn(await headingsByWidth(screen, /^ ● Cluster operations +works/u));
});

// These tables have headings only in an outage.
it.each([
  ['the impact', [':', 'impact', 'enter'], undefined, /^ +CAPABILITY /u],
  ['the next steps', [':', 'next steps', 'enter'], undefined, /^ +STEP /u],
  ['the errors', ['1'], 'errors', /^ COUNT /u],
] as const)(
  'the table of %s loses no column as the terminal widens during an outage',
  async (_, keys, tab, headingRow) => {
    const { screen, clock } = await openSimulated({ scenario: 'quorum-loss' });
    await clock.advance(30_000);
    await screen.press(...keys);
    for (let turn = 0; tab && !screen.text().includes(`[${tab}]`) && turn < 8; turn++)
      await screen.press('tab');
    expectNoLostColumn(await headingsByWidth(screen, headingRow));
  },
);
