/** A node's late answer makes a new plan, for which a yes that is on its way would not count. */
import { expect, it } from 'vitest';
import { READY_FOR_YES, restartTitle } from '../../helpers/screen-text.ts';
import { openSimulated } from '../harness/simulated.ts';
import { expectUntouched, sayYes, selectOnNode02, untilUnit } from './helpers.ts';

it('offers no yes while the node is asked about the plan, but does not wait for ever', async () => {
  const { screen, wires, clock } = await openSimulated({ columns: 80, rows: 24 });
  await selectOnNode02(screen, 'fiberlb');
  wires.intercept = ({ line }) => (line.includes('ls /etc') ? { out: '', err: '' } : undefined);
  expect(await screen.press('r')).toContain(restartTitle('fiberlb', 'node02'));
  await clock.advance(1500);
  expect(screen.text()).not.toContain(READY_FOR_YES);
  await screen.until(READY_FOR_YES, 5000);
});

it('runs a fix that has gained a step only after the change is acknowledged', async () => {
  const cluster = await openSimulated({ columns: 130, rows: 40 });
  const { screen, clock, onNode } = cluster;
  await onNode('node02', 'sudo systemctl stop fiberlb');
  await screen.until('F fix');
  await screen.press('F');
  await screen.until(READY_FOR_YES);
  await onNode('node03', 'sudo systemctl stop chainfire');
  await screen.until('updated');
  for (const waitMs of [1000, 1000, 20_000]) {
    await clock.advance(waitMs);
    await screen.press('ctrl-y');
  }
  await clock.advance(5000);
  expectUntouched(cluster);
  await screen.press('enter');
  await sayYes(screen);
  await untilUnit(cluster, 'node03', 'chainfire', 'active');
});
