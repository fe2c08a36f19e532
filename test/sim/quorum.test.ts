/**
 * Tests the console through the loss of a quorum and its fix. chainfire needs two of its three members. The whole
 * program runs against the simulated demo cluster in virtual time.
 */
import { expect, it } from 'vitest';
import { HEALTHY, LOST_QUORUM, pattern, READY_FOR_YES } from '../helpers/screen-text.ts';
import { openSimulated, simulate } from './harness/simulated.ts';

it('names a lost quorum, and fixes it with one key and one confirmation', async () => {
  const { screen, crash, audit } = await openSimulated();
  for (const node of ['node02', 'node03']) crash(node, 'chainfire');
  await screen.until(LOST_QUORUM);
  await screen.press('F');
  await screen.until(READY_FOR_YES);
  await screen.press('ctrl-y');
  await screen.until(HEALTHY);
  expect(audit()).toContainEqual(expect.objectContaining({ phase: 'intent', node: 'node02' }));
});

it('leaves a quorum that somebody has stopped to the operator, and says why', async () => {
  const { screen, onNode, audit } = await openSimulated();
  for (const node of ['node02', 'node03']) await onNode(node, 'sudo systemctl stop chainfire');
  await screen.until(LOST_QUORUM);
  await screen.press('F');
  await screen.until(/needs your decision: chainfire on node02 was stopped/u);
  expect(audit()).toEqual([]);
});

it('plasmatop status reports a lost quorum, and exits with 2', async () => {
  const { run, onNode } = simulate();
  expect(await run('status')).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(HEALTHY) });
  for (const node of ['node02', 'node03']) await onNode(node, 'sudo systemctl stop chainfire');
  expect(await run('status')).toMatchObject({
    exitCode: 2,
    stdout: expect.stringMatching(pattern`${LOST_QUORUM}`),
  });
});
