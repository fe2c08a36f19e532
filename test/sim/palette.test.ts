/**
 * Tests the command palette (key `:`), whose fuzzy search finds actions and rows: "rest chain n2" matches "restart
 * chainfire on node02". The whole program runs against the simulated demo cluster in virtual time.
 */
import { expect, it } from 'vitest';
import { patternWith, READY_FOR_YES, restartTitle } from '../helpers/screen-text.ts';
import { openSimulated } from './harness/simulated.ts';

const SMALL_TERMINAL = { columns: 80, rows: 24 };

/** The lines of the dialog, without the view behind it. */
const dialogOf = (text: string): string => (text.match(/[│╭╰║╔╚].*/gu) ?? []).join('\n');

it('the palette opens the same confirmation as the restart key, and Enter does not confirm', async () => {
  const { screen, audit } = await openSimulated(SMALL_TERMINAL);
  await screen.press('right', 'down', 'down', 'r');
  const dialogFromKey = dialogOf(await screen.until(READY_FOR_YES));
  expect(dialogFromKey).toMatch(
    patternWith('su')`${restartTitle('chainfire', 'node02')}.*sudo -n\W+systemctl\W+restart`,
  );
  expect(await screen.press('esc', ':', 'rest chain n2')).toMatch(/^❯\[rest\]art \[chain\]fire on .* r$/mu);
  await screen.press('enter');
  expect(dialogOf(await screen.until(READY_FOR_YES))).toBe(dialogFromKey);
  expect(await screen.press('enter')).not.toContain('Restart chainfire');
  expect(audit()).toEqual([]);
});

it('in read-only mode, the palette explains why an action is disabled, and still jumps to services, instances and steps', async () => {
  const { screen } = await openSimulated({ ...SMALL_TERMINAL, args: ['--read-only'] });
  expect(await screen.press(':', 'rest chain n2')).toMatch(/❯.* off: read-only/u);
  expect(await screen.press('enter')).toMatch(/^ read-only: nothing can be changed from here$/mu);
  expect(await screen.press('esc', ':', 'fiberlb', 'enter')).toMatch(/❯... fiberlb/u);
  expect(await screen.press(':', 'fiberlb n3', 'enter')).toMatch(/❯\W+node03 +● ok/u);
  expect(await screen.press(':', '2 flare join', 'enter')).toMatch(/▾ node02.*❯● flaredb-cluster-join/su);
});

it('pasted text with confirmation keys runs no action, with or without bracketed paste', async () => {
  const { screen, audit } = await openSimulated(SMALL_TERMINAL);
  const paste = '\u001b[200~restart chainfire node02\r\ny\r\u001b]52;c;eA==\u0007\u001b[201~';
  expect(await screen.press(':', paste)).toMatch(/^─ : restart chainfire node02▏/mu);
  // The first Enter opens the confirmation, and the y, Enter and Ctrl-Y in the same input must not confirm it.
  await screen.press('esc', ':rest chain n2\ry\r\u0019');
  await screen.until(/Restart chainfire on node02\?.*Ctrl-Y yes/su);
  expect(audit()).toEqual([]);
});
