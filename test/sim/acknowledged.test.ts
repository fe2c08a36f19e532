/** Tests that a fault in maintenance leaves the header to the next one. The whole program runs in virtual time. */

import { expect, it } from 'vitest';
import { openSimulated, simulate } from './harness/simulated.ts';

it('the header counts an acknowledged fault, its row has the reason and the end, and the next fault is loud', async () => {
  const { screen, run, onNode } = await openSimulated({ columns: 140 });
  await onNode('node02', 'sudo systemctl stop fiberlb');
  await screen.until(/FiberLB is down on node02/u);
  await run('maintenance', 'add', 'fiberlb@node02', '--for', '2h', '--reason', 'new disk');

  const quiet = await screen.until(/● Everything else is healthy\..*1 acknowledged fault/u);
  expect(quiet).toMatch(/○ .*until 05:0\d: new disk/u);

  await onNode('node03', 'sudo systemctl stop flashdns');
  const [header] = (await screen.until(/^ ◐ FlashDNS is down on node03: stopped\.$/mu)).split('1 tree');
  expect(header).toMatch(/1 acknowledged fault.*note +fiberlb.*new disk/su);
});

it('a row is not silent if maintenance does not cover the cause of its failure', async () => {
  const { screen, run, onNode } = await openSimulated({ columns: 140 });
  await run('maintenance', 'add', 'node02', '--reason', 'new disk');
  for (const node of ['node01', 'node02', 'node03']) await onNode(node, 'sudo systemctl stop fiberlb');
  expect(await screen.until(/^ ✖ FiberLB is down on all 3 nodes/mu)).toMatch(/▸ fiberlb .*✖ down/u);
});

it('the loss of a whole service can be acknowledged, but planned work does not cover it', async () => {
  const { run, onNode } = simulate();
  const isInMaintenance = async (): Promise<boolean | undefined> =>
    JSON.parse((await run('status', '--json')).stdout).causes[0].inMaintenance;
  await run('maintenance', 'add', 'fiberlb');
  for (const node of ['node01', 'node02', 'node03']) await onNode(node, 'sudo systemctl stop fiberlb');
  expect(await isInMaintenance()).toBeUndefined();
  await run('maintenance', 'add', 'fiberlb', '--for', '1w');
  expect(await isInMaintenance()).toBe(true);
});

it('an acknowledged fault is not the first cause of a new outage', async () => {
  const { run, onNode, clock, crash } = simulate();
  await onNode('node01', 'sudo systemctl stop chainfire');
  await run('maintenance', 'add', 'chainfire@node01');
  await clock.advance(120_000);
  crash('node02', 'chainfire');
  await clock.advance(60_000);
  const { exitCode, stdout } = await run('status', '--json');
  expect(JSON.parse(stdout).causes.map(({ nodes }: { nodes: string[] }) => `${nodes}`)).toEqual([
    'node02',
    'node01',
  ]);
  expect(exitCode).toBe(2);
});
