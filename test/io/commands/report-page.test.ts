/** Opens the report of a simulated incident in a real browser. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { toHtml } from '../../../src/views/report/document.ts';
import { lostQuorum, noQuorum } from '../../helpers/screen-text.ts';
import { toolOrSkip } from '../../helpers/tool.ts';
import { openSimulated } from '../../sim/harness/simulated.ts';
import { openInBrowser } from './browser.ts';

/** Harmless, but a page that took it for markup would have these elements. */
const NAME = '<b>demo</b>';
const REASON = 'ticket <i>4711</i>';

describe.skipIf(toolOrSkip('chromium'))('the page of a report', () => {
  it('can be read and searched on a phone and a desk, and shows markup in names and reasons as text', async () => {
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
      const { beyond, isDiscovered, pictures, tags, text } = await openInBrowser(page, width, noQuorum(1, 3));
      expect({ beyond, isDiscovered }).toEqual({ beyond: 0, isDiscovered: true });
      for (const words of ['Why did it happen?', NAME, REASON]) expect(text).toContain(words);
      for (const tag of ['b', 'i', 'script', 'link', 'img', 'a']) expect(tags).not.toContain(tag);
      expect(pictures.map(({ label }) => label)).toContainEqual(
        expect.stringContaining(lostQuorum('Chainfire')),
      );
      expect(pictures.filter((picture) => picture.font <= 11 || picture.width <= 0.8 * width)).toEqual([]);
    }
  });

  it('stays as wide as a phone, however long a name in a table is', async () => {
    const rows = [['03:09:58', 'longname'.repeat(8)]];
    const page = toHtml('incident', [{ kind: 'table', head: ['when', 'where'], rows }]);
    expect(await openInBrowser(page, 360, '03:09:58')).toMatchObject({ beyond: 0, isDiscovered: true });
  });
});
