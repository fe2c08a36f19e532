/** Types text that was meant for an input, or for another program, while the console reads keys. */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { palette } from '../../helpers/keys.ts';
import { openSimulated } from '../harness/simulated.ts';
import { expectUntouched, sayYes, selectOnNode02 } from './helpers.ts';

const open = async () => {
  const cluster = await openSimulated({ columns: 80, rows: 24 });
  await selectOnNode02(cluster.screen, 'fiberlb');
  return cluster;
};

it.each([
  ['at once', undefined],
  ['quickly', 10],
  ['slowly', 450],
])('starts no action when it is typed %s', async (_how, gapMs) => {
  const cluster = await open();
  for (const text of ['ry\r', 'Sry\r', 'xy\r', 'RySy\r', 'uy\r', 'recovery\r', 'restart yes\r']) {
    for (const piece of gapMs === undefined ? [text] : text) {
      await cluster.screen.press(piece);
      await cluster.clock.advance(gapMs ?? 0);
    }
  }
  await cluster.clock.advance(2000);
  expectUntouched(cluster);
});

it('goes into the filter when the / arrives together with an Esc before it', async () => {
  const cluster = await open();
  expect(await cluster.screen.press('r', '\u001b/recovery')).toMatch(/^ \/ fiberlbrecovery/mu);
  expectUntouched(cluster);
});

it('is ignored after a shell that could not be opened, until there is a pause', async () => {
  const { screen, directory, clock } = await open();
  mkdirSync(join(directory, 'audit.jsonl'));
  await screen.press(...palette('shell'));
  await sayYes(screen);
  await screen.until(/^ Keys are ignored until you stop typing. +no shell: /mu);
  expect(await screen.press('?')).not.toContain('HELP');
  await clock.advance(3000);
  expect(await screen.press('?')).toContain('HELP');
});
