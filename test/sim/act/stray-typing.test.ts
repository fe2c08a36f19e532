/**
 * Tests that stray typing, meant for a text input or another program, starts no action. The texts contain action keys
 * such as `r`, followed by `y` and Enter. The whole program runs against the simulated demo cluster in virtual time.
 */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { paletteKeys } from '../../helpers/keys.ts';
import { openSimulated } from '../harness/simulated.ts';
import { confirmDialog, expectNoActionRan, selectOnNode02 } from './helpers.ts';

const openWithInstanceSelected = async () => {
  const cluster = await openSimulated({ columns: 80, rows: 24 });
  await selectOnNode02(cluster.screen, 'fiberlb');
  return cluster;
};

it.each([
  ['at once', undefined],
  ['quickly', 10],
  ['slowly', 450],
])('stray text starts no action when it is typed %s', async (_how, gapMs) => {
  const cluster = await openWithInstanceSelected();
  for (const text of ['ry\r', 'Sry\r', 'xy\r', 'RySy\r', 'uy\r', 'recovery\r', 'restart yes\r']) {
    for (const piece of gapMs === undefined ? [text] : text) {
      await cluster.screen.press(piece);
      await cluster.clock.advance(gapMs ?? 0);
    }
  }
  await cluster.clock.advance(2000);
  expectNoActionRan(cluster);
});

it('text goes into the filter when Esc and / arrive in the same read', async () => {
  const cluster = await openWithInstanceSelected();
  expect(await cluster.screen.press('r', '\u001b/recovery')).toMatch(/^ \/ recovery▏/mu);
  expectNoActionRan(cluster);
});

it('keys are ignored after a shell fails to open, until the typing pauses', async () => {
  const { screen, directory, clock } = await openWithInstanceSelected();
  // An audit log that cannot be written keeps the shell from opening.
  mkdirSync(join(directory, 'audit.jsonl'));
  await screen.press(...paletteKeys('shell'));
  await confirmDialog(screen);
  await screen.until(/^ Keys are ignored until you stop typing. +no shell: /mu);
  expect(await screen.press('?')).not.toContain('HELP');
  await clock.advance(3000);
  expect(await screen.press('?')).toContain('HELP');
});
