/** Tests the palette: it opens the same confirmation as a key, refuses the same actions, and leads to every place. */
import { expect, it } from 'vitest';
import { patternWith, READY_FOR_YES, restartTitle } from '../helpers/screen-text.ts';
import { openSimulated } from './harness/simulated.ts';

const SMALL = { columns: 80, rows: 24 };

/** The lines of the dialog, without the view behind it. */
const dialogOf = (text: string): string => (text.match(/[│╭╰].*/gu) ?? []).join('\n');

it('opens the same confirmation as the key, and Enter is no yes', async () => {
  const { screen, audit } = await openSimulated(SMALL);
  await screen.press('right', 'down', 'down', 'r');
  const byKey = dialogOf(await screen.until(READY_FOR_YES));
  expect(byKey).toMatch(
    patternWith('su')`${restartTitle('chainfire', 'node02')}.*sudo -n\W+systemctl\W+restart`,
  );
  expect(await screen.press('esc', ':', 'rest chain n2')).toMatch(/^❯\[rest\]art \[chain\]fire on .* r$/mu);
  await screen.press('enter');
  expect(dialogOf(await screen.until(READY_FOR_YES))).toBe(byKey);
  expect(await screen.press('enter')).not.toContain('Restart chainfire');
  expect(audit()).toEqual([]);
});

it('says why a read-only console refuses an action, and leads to a service, an instance and a step', async () => {
  const { screen } = await openSimulated({ ...SMALL, args: ['--read-only'] });
  expect(await screen.press(':', 'rest chain n2')).toMatch(/❯.* off: read-only/u);
  expect(await screen.press('enter')).toMatch(/^ read-only: nothing can be changed from here$/mu);
  expect(await screen.press('esc', ':', 'fiberlb', 'enter')).toMatch(/❯... fiberlb/u);
  expect(await screen.press(':', 'fiberlb n3', 'enter')).toMatch(/❯\W+node03 +● ok/u);
  expect(await screen.press(':', '2 flare join', 'enter')).toMatch(/▾ node02.*❯● flaredb-cluster-join/su);
});

it('takes a hostile paste as search text, with or without its brackets', async () => {
  const { screen, audit } = await openSimulated(SMALL);
  const paste = '\u001b[200~restart chainfire node02\r\ny\r\u001b]52;c;eA==\u0007\u001b[201~';
  expect(await screen.press(':', paste)).toMatch(/^─ : restart chainfire node02▏/mu);
  // The first Enter opens the confirmation, and nothing that came with it is an answer.
  await screen.press('esc', ':rest chain n2\ry\r\u0019');
  await screen.until(/Restart chainfire on node02\?.*Ctrl-Y yes/su);
  expect(audit()).toEqual([]);
});
