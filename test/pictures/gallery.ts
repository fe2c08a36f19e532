/** Draws every view in three sizes, on a dark and a light terminal: `npm run pictures -- FOLDER`. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'vitest';
import { SCHEMES, screenToSvg } from '../../scripts/svg.ts';
import { MAIN_VIEWS } from '../../src/state/main-views.ts';
import type { ClusterOptions } from '../sim/harness/simulated.ts';
import { openScene } from './scene.ts';

const folder = process.env.PICTURES_GALLERY ?? '';
const SIZES = [
  [200, 60],
  [120, 40],
  [80, 24],
] as const;

const SCENES: Readonly<Record<string, ClusterOptions & { readonly afterMs: number }>> = {
  healthy: { afterMs: 180_000 },
  outage: { scenario: 'quorum-loss', speed: 4, afterMs: 30_000 },
  'first-boot': { scenario: 'first-boot', afterMs: 25_000 },
  'join-failure': { scenario: 'join-failure', speed: 4, afterMs: 50_000 },
  'one-host': { nodes: 1, afterMs: 180_000 },
};

/** The keys that lead to each view. */
const VIEWS: Readonly<Record<string, readonly string[]>> = {
  start: [],
  ...Object.fromEntries(MAIN_VIEWS.map((view, index) => [view, [String(index + 1)]])),
  page: ['1', 'enter'],
  logs: ['1', 'L'],
  impact: ['1', ':', 'impact', 'enter'],
  steps: ['1', ':', 'next steps', 'enter'],
  'blind-spots': ['1', ':', 'blind spots', 'enter'],
  help: ['1', '?'],
  palette: ['1', ':'],
  confirmation: ['1', 'r'],
};

it.each(Object.entries(SCENES))('renders every view of the scene %s', async (scene, options) => {
  const { screen, skip } = await openScene({ ...options, columns: 80, rows: 24 });
  await skip(options.afterMs);
  mkdirSync(folder, { recursive: true });
  for (const [view, keys] of Object.entries(VIEWS)) {
    if (!view.match(process.env.PICTURES_VIEWS ?? '.')) continue;
    await screen.press(...keys);
    await skip(1000);
    let page = '<!doctype html><body style="background:gray;white-space:nowrap">';
    for (const [columns, rows] of SIZES) {
      await screen.resize(columns, rows);
      for (const [schemeName, scheme] of Object.entries(SCHEMES)) {
        const file = `${scene}-${view}-${columns}x${rows}-${schemeName}.svg`;
        writeFileSync(join(folder, file), screenToSvg(screen.terminal, file, scheme));
        page += `<img src="${file}"> `;
      }
      page += '<br>';
    }
    writeFileSync(join(folder, `${scene}-${view}.html`), page);
    await screen.press('esc');
    await skip(500);
  }
});
