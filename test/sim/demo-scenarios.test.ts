/**
 * Tests that the scenarios of the demo keep the promises of the README and of their hints. The whole program runs
 * against the simulated demo cluster in virtual time.
 */
import { expect, it } from 'vitest';
import { paletteKeys } from '../helpers/keys.ts';
import { HEALTHY, LOST_QUORUM } from '../helpers/screen-text.ts';
import { confirmDialog, withoutLayout } from './act/helpers.ts';
import { openSimulated } from './harness/simulated.ts';

const SMALL_TERMINAL = { columns: 80, rows: 24 };

it('quorum-loss shows a transient error with no automatic restart pending, and the key F fixes the cluster', async () => {
  const { screen, clock } = await openSimulated({ ...SMALL_TERMINAL, scenario: 'quorum-loss' });
  await screen.until(LOST_QUORUM);
  await clock.advance(2000);
  expect(withoutLayout(screen.text())).toContain('retry in 2 s');
  expect(screen.text()).not.toContain('next try');
  await screen.press('F');
  await confirmDialog(screen);
  await screen.until(HEALTHY, 180_000);
});

it.each([
  ['no-sudo', /may not run anything with sudo on node02/u],
  ['stuck-restart', /Restart chainfire on node03/u],
  ['missing-file', /ConditionPathExists/u],
] as const)(
  'the command in the hint of the scenario %s opens the expected confirmation or refusal',
  async (scenario, expected) => {
    const { screen, world, clock } = await openSimulated({ ...SMALL_TERMINAL, scenario });
    await screen.until(HEALTHY);
    // The account's rights are read after the first verdict, while a person reads the hint.
    await clock.advance(3000);
    // The hint quotes a palette command, as in ":restart …".
    await screen.press(...paletteKeys(/":(.*)"/u.exec(world.scenario.hint ?? '')?.[1] ?? ''));
    await screen.until(expected, 5000);
  },
);
