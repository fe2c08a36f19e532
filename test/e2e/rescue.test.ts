/** A node in rescue mode: its services, its bus and its sshd are stopped, and only the console's connection is left. */
import { expect, it } from 'vitest';
import { sayYes } from './answer.ts';
import { startQuickCluster } from './demo-cluster.ts';
import { openConsole } from './driver.ts';

it('is recognised, offers a shell and a bring-up, and comes back over the standing connection', async () => {
  const cluster = await startQuickCluster('--speed', '5');
  const session = openConsole({ args: ['--config', cluster.configFile], columns: 120, rows: 40 });
  try {
    await session.until(/All 9 services on 3 nodes are healthy/);
    session.type('2', 'down');
    await session.until(/❯node02.*ssh up/);
    await cluster.ssh('node02', 'sudo -n systemctl isolate rescue.target');
    await session.until(/❯node02.*no data/);
    expect((await cluster.ssh('node02', 'true')).exitCode).toBe(255);

    // No restart helps here, so none is proposed.
    session.type('N');
    const steps = await session.until(/bring up node02.*the node is in rescue mode/);
    expect(steps).not.toMatch(/restart|fix ssh/);
    session.type('esc', '2');
    await session.until(/❯node02.*no data/);
    session.type('S');
    await session.until(/Shell on node02/);
    session.type('n');
    await session.until((text) => !text.includes('Shell on node02'));

    session.type('u');
    await session.until(/Bring up node02/);
    await sayYes(session);
    await session.until(/brought back chainfire[\s\S]* in\s+\d+ s/);
    await session.until(/❯node02.*ssh up/);
    await session.until(/All 9 services on 3 nodes are healthy/);
    expect(await cluster.audit()).toMatchObject([
      { phase: 'intent', verb: 'bring-up', target: 'node02' },
      { phase: 'outcome', verb: 'bring-up', outcome: 'succeeded', exitCode: 0 },
    ]);
  } finally {
    session.dispose();
    await cluster.stop();
  }
});
