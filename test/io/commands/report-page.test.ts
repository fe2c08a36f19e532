/** Opens the report of a simulated incident in a real browser. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { toHtml } from '../../../src/views/report/document.ts';
import { lostQuorum, noQuorum } from '../../helpers/screen-text.ts';
import { missingToolReason } from '../../helpers/tool.ts';
import { openSimulated } from '../../sim/harness/simulated.ts';
import { openInBrowser } from './browser.ts';

/** The name and the reason contain markup, which would become elements if the report did not escape it. */
const NAME = '<b>demo</b>';
const REASON = 'ticket <i>4711</i>';

describe.skipIf(missingToolReason('chromium'))('the HTML report', () => {
  it('the HTML report is readable and searchable at phone and desktop widths, and escapes markup in names and reasons', async () => {
    const { screen, run, clock, directory } = await openSimulated({
      scenario: 'quorum-loss',
      config: { cluster: NAME },
      columns: 80,
      rows: 24,
    });
    await screen.until(lostQuorum('Chainfire'));
    await clock.advance(30_000);
    await run('restart', 'chainfire@node02', '--yes', '--reason', REASON);
    await screen.stop();
    await run('report', '--out', 'incident.html');
    const page = readFileSync(join(directory, 'incident.html'), 'utf8');
    expect(page).not.toMatch(/<script|src=|href=|url\(/u);
    for (const width of [360, 1000]) {
      const { overflowPx, isTextFound, pictures, tags, text } = await openInBrowser(
        page,
        width,
        noQuorum(1, 3),
      );
      expect({ overflowPx, isTextFound }).toEqual({ overflowPx: 0, isTextFound: true });
      for (const expected of ['Why did it happen?', NAME, REASON]) expect(text).toContain(expected);
      for (const tag of ['b', 'i', 'script', 'link', 'img', 'a']) expect(tags).not.toContain(tag);
      expect(pictures.map(({ label }) => label)).toContainEqual(
        expect.stringContaining(lostQuorum('Chainfire')),
      );
      expect(pictures.filter((picture) => picture.font <= 11 || picture.width <= 0.8 * width)).toEqual([]);
    }
  });

  it('the HTML report does not overflow a phone screen when a table contains a very long name', async () => {
    const rows = [['03:09:58', 'longname'.repeat(8)]];
    const page = toHtml('incident', [{ kind: 'table', head: ['when', 'where'], rows }]);
    expect(await openInBrowser(page, 360, '03:09:58')).toMatchObject({ overflowPx: 0, isTextFound: true });
  });
});
