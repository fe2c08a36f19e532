/** Watches and restarts a service that consists of all instances of a template, over a real ssh. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { loadTopology } from '../../src/config/topology/load.ts';
import { systemClock } from '../../src/lib/clock.ts';
import { ssh, startTestDemo } from '../io/demo/demos.ts';
import { sayYes } from './answer.ts';
import { clusterAt } from './demo-cluster.ts';
import { openConsole } from './driver.ts';

/** What runs on the node: three workers, each with a unit of its own. systemd takes its time to restart one. */
const workers = [1, 2, 3].map(
  (id) => `{ name: worker-${id}, unit: worker@${id}.service, start: 1s, restartAfter: 1h }`,
);
const node = loadTopology({ text: `name: node\nservices: [${workers.join(', ')}]` });
/** What the operator has described. */
const TOPOLOGY = "name: pool\nservices: [{ name: worker, unit: 'worker@*.service' }]\n";

it('shows a pool of workers as one service, and restarts only those that have failed', async () => {
  if (!node.ok) throw new Error(JSON.stringify(node.problems));
  const demo = await startTestDemo({ topology: node.topology, nodes: 1, clock: systemClock, speed: 5 });
  const configFile = join(demo.directory, 'pool.yaml');
  writeFileSync(join(demo.directory, 'topology.yaml'), TOPOLOGY);
  writeFileSync(
    configFile,
    [
      'topology: topology.yaml',
      'nodes: [{ name: node01, address: 127.0.0.1, ssh: node01 }]',
      `ssh: { config: ${demo.sshConfigFile}, sudo: true }`,
      `audit: { file: ${join(demo.directory, 'audit.jsonl')} }`,
    ].join('\n'),
  );
  const runs = async (): Promise<readonly string[]> => {
    const names = [1, 2, 3].map((id) => `worker@${id}.service`);
    const { out } = await ssh(demo, ['node01', 'systemctl', 'show', '-P', 'InvocationID', ...names]);
    return out.split('\n').filter(Boolean);
  };

  const session = openConsole({ args: ['--config', configFile], columns: 100, rows: 36 });
  try {
    await session.until(/healthy/);
    const before = await runs();
    await ssh(demo, ['node01', 'sudo', 'systemctl', 'kill', '--signal=KILL', 'worker@2.service']);
    await session.until(/1 of 3 units: worker@2/);
    session.type('r');
    await session.until(/worker@2, not the other 2/);
    await sayYes(session);
    await session.until(/recovered in/);
    const after = await runs();
    expect(after.map((run, index) => run === before[index])).toEqual([true, false, true]);
    expect(await clusterAt(configFile).audit()).toMatchObject([
      { phase: 'intent', units: ['worker@2.service'] },
      { phase: 'outcome', outcome: 'succeeded' },
    ]);
    expect((await clusterAt(configFile).run('logs', 'worker')).stdout).toMatch(/worker@3[\s\S]*worker@2/u);
  } finally {
    session.dispose();
  }
});
