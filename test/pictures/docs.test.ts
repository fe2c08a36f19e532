/** Takes the pictures of docs/, and compares them with those on disk. `npm run pictures` writes them first. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { animate, type Still, screenToSvg } from '../../scripts/svg.ts';
import { ARE_HEALTHY, HEALTHY, LOST_QUORUM, patternWith, READY_FOR_YES } from '../helpers/screen-text.ts';
import type { Screen } from '../sim/harness/simulated.ts';
import { openScene } from './scene.ts';

const FOLDER = 'docs/pictures';
const TITLES = {
  'web-site': 'plasmatop names a database lock as the reason why requests fail',
  healthy: 'The console on a healthy cluster',
  confirmation: 'The confirmation before a restart',
  outage: 'The console during a lost quorum',
  fix: 'A quorum is lost, the console names the cause, and one key fixes it',
  'real-boot': 'A real cluster of three nodes boots for the first time',
  'real-failed-step': 'The database migration has failed on a real cluster',
  'first-boot': 'Three nodes boot for the first time',
  'join-failure': 'A join step has failed on one node',
  'one-host': 'The units of one host',
};
type Name = keyof typeof TITLES;

const wordsOf = (svg: string): string => svg.replace(/(?:<[^<>]*>)+/gu, ' ');

const compare = (name: Name, svg: string): void => {
  const file = `${FOLDER}/${name}.svg`;
  if (process.env.PICTURES_RETAKE) writeFileSync(file, svg);
  const kept = existsSync(file) ? readFileSync(file, 'utf8') : '';
  const remedy = `${file} is stale: run "npm run pictures", look at the result, and commit it`;
  // The words make a diff that one can read.
  expect(wordsOf(svg), remedy).toBe(wordsOf(kept));
  expect(svg === kept, remedy).toBe(true);
};

const take = (name: Name, { terminal }: Screen): void => compare(name, screenToSvg(terminal, TITLES[name]));

it('shows a calm cluster, and a confirmation', async () => {
  // The curves need minutes, which pass faster with few checks.
  const config = { poll: { interval: '20s' } };
  const { screen, skip } = await openScene({ columns: 120, rows: 37, config });
  await skip(610_000);
  await screen.press(':', 'fiberlb', 'enter', 'tab');
  await screen.until(patternWith('su')`${ARE_HEALTHY}.*PATH`);
  take('healthy', screen);
  await screen.resize(80, 24);
  await screen.press('g', 'l', 'j', 'j', 'r');
  await screen.until(READY_FOR_YES);
  take('confirmation', screen);
});

it('shows an outage, and its fix as a film', async () => {
  const { screen, skip } = await openScene({ scenario: 'quorum-loss', speed: 2, columns: 100, rows: 28 });
  const stills: Still[] = [];
  const hold = (ms: number) => stills.push({ svg: screenToSvg(screen.terminal, TITLES.fix), ms });
  await skip(40_000);
  await screen.until(LOST_QUORUM);
  await screen.resize(120, 36);
  take('outage', screen);
  await screen.resize(100, 28);
  hold(5000);
  await screen.press('F');
  await screen.until(READY_FOR_YES);
  hold(5000);
  await screen.press('ctrl-y');
  while (!HEALTHY.test(screen.text())) {
    await skip(2000);
    expect(hold(600), screen.text()).toBeLessThan(60);
  }
  await skip(10_000);
  hold(4000);
  compare('fix', animate(stills));
});

it('shows a first boot, and its join step that fails', async () => {
  const { screen, skip } = await openScene({ scenario: 'join-failure', columns: 100, rows: 24 });
  await skip(25_000);
  await screen.until(/flaredb +█{3}/u);
  take('first-boot', screen);
  await screen.press('1');
  await skip(90_000);
  await screen.press('n');
  await screen.until(/join refused/u);
  take('join-failure', screen);
});

it('shows a recorded fault of a real web site', async () => {
  const recording = resolve('test/fixtures/corpus/forgotten-transaction-blocks-the-orders');
  const { screen, skip } = await openScene({ args: ['replay', recording], columns: 132, rows: 34 });
  await skip(115_000);
  await screen.until(/requests fail.*waits for a lock/su);
  take('web-site', screen);
});

it('shows the recorded first boot of a real cluster, whose migration fails', async () => {
  const recording = resolve('test/fixtures/first-boot');
  const { screen, skip } = await openScene({ args: ['replay', recording], columns: 110, rows: 30 });
  await skip(13_000);
  await screen.press('5');
  await screen.until(/Booting 3 nodes.*the slowest node/su);
  take('real-boot', screen);
  await screen.press('1');
  await skip(30_000);
  await screen.until(/keystone-db-sync failed.*Access denied/su);
  take('real-failed-step', screen);
});

it('shows one host', async () => {
  const { screen, skip } = await openScene({ nodes: 1, columns: 100, rows: 30 });
  await skip(60_000);
  take('one-host', screen);
});

it('keeps no other picture', () => {
  const taken = Object.keys(TITLES).map((name) => `${name}.svg`);
  expect(readdirSync(FOLDER).sort(), 'delete what nothing takes').toEqual(taken.sort());
});
