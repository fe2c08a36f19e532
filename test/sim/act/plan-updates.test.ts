/**
 * Tests confirmations whose plan can still change, because a node responds late or the cluster changes. The whole
 * program runs against the simulated demo cluster in virtual time.
 */
import { expect, it } from 'vitest';
import { paletteKeys } from '../../helpers/keys.ts';
import { READY_FOR_YES, restartTitle } from '../../helpers/screen-text.ts';
import { HANGING_COMMAND } from '../harness/fake-ssh.ts';
import { openSimulated } from '../harness/simulated.ts';
import {
  confirmDialog,
  expectNoActionRan,
  readUnitProperty,
  selectOnNode02,
  untilUnitState,
} from './helpers.ts';

it('a yes runs no restart while one of the queries to the node hangs, and after the timeout only with the name', async () => {
  const cluster = await openSimulated({ columns: 80, rows: 24 });
  const { screen, fakeSsh, clock } = cluster;
  await selectOnNode02(screen, 'fiberlb');
  // This is one of the queries that are sent to the node when a confirmation opens.
  fakeSsh.intercept = ({ line }) => (line.includes('ls /etc') ? HANGING_COMMAND : undefined);
  expect(await screen.press('r')).toContain(restartTitle('fiberlb', 'node02'));
  await clock.advance(1500);
  expect(await screen.press('ctrl-y')).toContain('Confirmed. It runs as soon as');
  await screen.until('not read in time', 3000);
  await screen.until('Nothing was run', 3000);
  expectNoActionRan(cluster);
  await screen.press('enter', 'fiberlb');
  await screen.until(READY_FOR_YES, 5000);
});

it('a fix that gains a step while its confirmation is open runs only after the operator acknowledges the change', async () => {
  const cluster = await openSimulated({ columns: 130, rows: 40 });
  const { screen, clock, crash } = cluster;
  crash('node02', 'fiberlb');
  await screen.until('F fix');
  await screen.press('F');
  await screen.until(READY_FOR_YES);
  crash('node03', 'chainfire');
  await screen.until('The plan has changed');
  for (const waitMs of [1000, 1000, 20_000]) {
    await clock.advance(waitMs);
    await screen.press('ctrl-y');
  }
  await clock.advance(5000);
  expectNoActionRan(cluster);
  await screen.press('enter');
  await confirmDialog(screen);
  await untilUnitState(cluster, 'node03', 'chainfire', 'active');
});

it('a step that the operator drops from a fix does not run, and the fix ends without it', async () => {
  const cluster = await openSimulated({ columns: 80, rows: 24 });
  const { screen, clock, crash } = cluster;
  for (const node of ['node02', 'node03']) crash(node, 'fiberlb');
  await clock.advance(10_000);
  await screen.until('F fix');
  expect(await screen.press('F')).toContain('drop a step');
  expect(await screen.press('right')).toMatch(/Selected: restart fiberlb on node02/u);
  await screen.press('ctrl-x');
  await screen.until('you have dropped this step');
  await confirmDialog(screen);
  await screen.until('left alone');
  expect(await readUnitProperty(cluster, 'node02', 'fiberlb', 'ActiveState')).not.toBe('active');
  expect(await readUnitProperty(cluster, 'node03', 'fiberlb', 'ActiveState')).toBe('active');
});

it('a cancelled fix ends without waiting for a start that hangs', async () => {
  const { screen, clock, crash, fakeSsh, audit } = await openSimulated({ columns: 130, rows: 40 });
  crash('node02', 'fiberlb');
  await screen.until('F fix');
  fakeSsh.intercept = ({ line }) =>
    line.includes('sudo -n systemctl restart') ? HANGING_COMMAND : undefined;
  await screen.press('F');
  await confirmDialog(screen);
  await clock.advance(5000);
  await screen.press(...paletteKeys('cancel'));
  await confirmDialog(screen);
  await screen.until('aborted', 5000);
  expect(audit()).toContainEqual(expect.objectContaining({ outcome: 'cancelled' }));
});
