/**
 * Renders the SVG screenshots in docs/pictures from a simulated console, and compares them with the committed files.
 * `npm run pictures` updates the files. `skip(ms)` advances virtual time.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { animate, type Still, screenToSvg } from '../../scripts/svg.ts';
import { ARE_HEALTHY, HEALTHY, LOST_QUORUM, patternWith, READY_FOR_YES } from '../helpers/screen-text.ts';
import type { Screen } from '../sim/harness/simulated.ts';
import { openScene } from './scene.ts';

const FOLDER = 'docs/pictures';
const TITLES = {
  story: 'Three nodes boot, a join fails, and one key reruns it',
  'web-site': 'plasmatop names a database lock as the reason why requests fail',
  healthy: 'The console on a healthy cluster',
  confirmation: 'The confirmation before a restart',
  outage: 'The console during a lost quorum',
  fix: 'A quorum is lost, the console names the cause, and one key fixes it',
  'real-boot': 'A real cluster of three nodes boots for the first time',
  'real-failed-step': 'The database migration has failed on a real cluster',
  'one-host': 'The units of one host',
};
type Name = keyof typeof TITLES;

const textOfSvg = (svg: string): string => svg.replace(/(?:<[^<>]*>)+/gu, ' ');

const expectMatchesFile = (name: Name, svg: string): void => {
  const file = `${FOLDER}/${name}.svg`;
  if (process.env.PICTURES_RETAKE) writeFileSync(file, svg);
  const committed = existsSync(file) ? readFileSync(file, 'utf8') : '';
  const remedy = `${file} is stale: run "npm run pictures", look at the result, and commit it`;
  // The text is compared first, because its diff is readable.
  expect(textOfSvg(svg), remedy).toBe(textOfSvg(committed));
  expect(svg === committed, remedy).toBe(true);
};

const expectScreenshot = (name: Name, { terminal }: Screen): void =>
  expectMatchesFile(name, screenToSvg(terminal, TITLES[name]));

it('the screenshots of a healthy cluster and of a confirmation are up to date', async () => {
  // The curves need minutes, which pass faster with few checks.
  const config = { poll: { interval: '20s' } };
  const { screen, skip } = await openScene({ columns: 132, rows: 42, config });
  await skip(610_000);
  await screen.until(patternWith('su')`${ARE_HEALTHY}.*what is new.*CPU, peak`);
  expectScreenshot('healthy', screen);
  await screen.resize(80, 24);
  await screen.press('g', 'l', 'j', 'j', 'r');
  await screen.until(READY_FOR_YES);
  expectScreenshot('confirmation', screen);
});

it('the screenshot of an outage and the animation of its fix are up to date', async () => {
  const { screen, skip } = await openScene({ scenario: 'quorum-loss', speed: 2, columns: 100, rows: 28 });
  const stills: Still[] = [];
  /** Adds the current screen to the animation for `ms`, and returns the number of frames. */
  const addFrame = (ms: number) => stills.push({ svg: screenToSvg(screen.terminal, TITLES.fix), ms });
  await skip(40_000);
  await screen.until(LOST_QUORUM);
  await screen.resize(120, 36);
  expectScreenshot('outage', screen);
  await screen.resize(100, 28);
  addFrame(5000);
  await screen.press('F');
  await screen.until(READY_FOR_YES);
  addFrame(5000);
  await screen.press('ctrl-y');
  while (!HEALTHY.test(screen.text())) {
    await skip(2000);
    expect(addFrame(600), screen.text()).toBeLessThan(60);
  }
  await skip(10_000);
  addFrame(4000);
  expectMatchesFile('fix', animate(stills));
});

it('the animation of the story with which the demo opens is up to date', async () => {
  const { screen, skip } = await openScene({ scenario: 'join-failure', columns: 104, rows: 30 });
  const stills: Still[] = [];
  const addFrame = (ms: number) => stills.push({ svg: screenToSvg(screen.terminal, TITLES.story), ms });
  const playUntil = async (end: RegExp): Promise<void> => {
    while (!end.test(screen.text())) {
      await skip(4000);
      expect(addFrame(700), screen.text()).toBeLessThan(40);
    }
  };
  await playUntil(/join refused.*F fix/su);
  addFrame(4000);
  await screen.press('F');
  await screen.until(READY_FOR_YES);
  addFrame(3500);
  await screen.press('ctrl-y');
  await playUntil(HEALTHY);
  await screen.press('1');
  await skip(10_000);
  addFrame(5000);
  expectMatchesFile('story', animate(stills));
});

it('the screenshot of the recorded web site fault is up to date', async () => {
  const recording = resolve('src/demo/web-site');
  const { screen, skip } = await openScene({ args: ['replay', recording], columns: 132, rows: 34 });
  await skip(115_000);
  await screen.until(/waits for a lock.*requests fail/su);
  // The details of the cause say more than the list of what is new.
  await screen.press('tab');
  expectScreenshot('web-site', screen);
});

it('the screenshots of a recorded first boot with a failed migration are up to date', async () => {
  const recording = resolve('test/fixtures/first-boot');
  const { screen, skip } = await openScene({ args: ['replay', recording], columns: 110, rows: 30 });
  await skip(13_000);
  await screen.press('5');
  await screen.until(/Booting 3 nodes.*the slowest node/su);
  expectScreenshot('real-boot', screen);
  await screen.press('1');
  await skip(30_000);
  await screen.until(/keystone-db-sync failed.*Access denied/su);
  expectScreenshot('real-failed-step', screen);
});

it('the screenshot of a single host is up to date', async () => {
  const { screen, skip } = await openScene({ nodes: 1, columns: 100, rows: 30 });
  await skip(60_000);
  expectScreenshot('one-host', screen);
});

it('docs/pictures contains only the screenshots that these tests render', () => {
  const expectedFiles = Object.keys(TITLES).map((name) => `${name}.svg`);
  expect(readdirSync(FOLDER).sort(), 'delete the files that no test renders').toEqual(expectedFiles.sort());
});
