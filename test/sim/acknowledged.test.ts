/** Tests that a fault in maintenance leaves the header to the next one. The whole program runs in virtual time. */

import { expect, it } from 'vitest';
import { openSimulated } from './harness/simulated.ts';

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
