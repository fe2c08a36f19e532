/** Tests the console on an overloaded host: it reports its own delay, and does not blame the nodes for it. */
import { expect, it, onTestFinished } from 'vitest';
import { starve } from '../helpers/starve.ts';
import { startDemoCluster } from './demo-cluster.ts';
import { launch } from './driver.ts';

it('a console on a busy host says so first, blames no node, and still reports a stopped service', async () => {
  const cluster = await startDemoCluster();
  onTestFinished(() => cluster.stop());
  const session = launch({ args: ['--config', cluster.configFile], columns: 100, rows: 30 });
  onTestFinished(() => session.dispose());
  await session.until(/All 9 services on 3 nodes are healthy/);
  const feed = starve(session.pid);
  onTestFinished(feed);
  await session.until(
    /too busy: each node is checked every \d+ s\..*\n.*All 9 services on 3 nodes are healthy/,
  );

  await cluster.ssh('node02', 'sudo -n systemctl stop novanet');
  expect(await session.until(/NovaNET is down on node02: stopped/)).toContain('This host is too busy');
  feed();
  session.type('3');
  const events = await session.until(/novanet@node02 .*down/);
  // Any other bad status would come from our own delay.
  const ills = events.split('\n').filter((line) => /→ (?:degraded|down|unknown)/.test(line));
  expect(
    ills.filter((line) => !/novanet@node02|cluster .*(?:NovaNET|state is not known)/.test(line)),
  ).toEqual([]);
  await session.until((text) => !text.includes('too busy'));
}, 200_000);
