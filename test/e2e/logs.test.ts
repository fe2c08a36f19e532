/** Tests that the console shows the log of a unit: on the page of its instance and in the first-boot view. */
import { expect, it } from 'vitest';
import { startDemoCluster } from './demo-cluster.ts';
import { launch, openConsole } from './driver.ts';
import { sshClientsOf } from './processes.ts';
import { variantOf } from './variant.ts';

it('the page of an instance shows the log line about the crash of its unit', async () => {
  const cluster = await startDemoCluster('--scenario', 'steady');
  const session = openConsole({ args: ['--config', cluster.configFile], columns: 100, rows: 50 });
  try {
    await session.until(/All 9 services on 3 nodes are healthy/);
    session.type('/', 'fiberlb', 'enter');
    await session.until(/filter fiberlb/);
    session.type('g', 'right', 'down', 'down');
    await session.until(/❯\W+node02/);
    session.type('enter');
    await session.until(/fiberlb on node02.*Log\n.*listening on :9092/s);
    await cluster.ssh('node02', 'systemctl kill -s SEGV fiberlb');
    const text = await session.until(/Main process exited, code=(?:killed|dumped), status=11/);
    expect(text).toMatch(/ \d\d:\d\d:\d\d {2}fiberlb.service: Main process exited/);
    session.type('q', 'q');
  } finally {
    session.dispose();
    await cluster.stop();
  }
});

it('the console follows no journal when the configuration says so, and the node page shows that', async () => {
  const cluster = await startDemoCluster('--scenario', 'steady');
  const variant = variantOf(cluster, {
    config: (text) => text.replace('sudo: true }', 'sudo: true, follow: false }'),
  });
  const session = launch({ args: ['--config', variant.configFile], columns: 100, rows: 50 });
  try {
    await session.until(/All 9 services on 3 nodes are healthy/);
    session.type('2', 'enter');
    await session.until(/journal +not followed, as the configuration says/);
    // Polling still finds the stopped service.
    await cluster.ssh('node01', 'systemctl stop fiberlb');
    await session.until(/FiberLB is down on node01: stopped/);
    const clients = await sshClientsOf(session.pid);
    expect(clients.length).toBeGreaterThanOrEqual(3);
    expect(clients.join('\n')).not.toMatch(/--follow|systemd-stdio-bridge/);
  } finally {
    session.dispose();
    variant.remove();
    await cluster.stop();
  }
});
