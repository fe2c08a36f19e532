/** Reruns a failed first-boot step, and brings up a node after a stop, from the keyboard. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sayYes } from './answer.ts';
import { type DemoCluster, startQuickCluster } from './demo-cluster.ts';
import { openConsole, type Session } from './driver.ts';

const STEP = 'flaredb-cluster-join.service';

/** One property of a unit, read on the node with the plain ssh client. */
const shown = async (cluster: DemoCluster, node: string, unit: string, property: string): Promise<string> =>
  (await cluster.ssh(node, `systemctl show -P ${property} -- ${unit}`)).output.trim();

const healthy = /All 9 services on 3 nodes are healthy/;

describe('a first-boot step that fails', () => {
  let cluster: DemoCluster;
  let session: Session;

  beforeAll(async () => {
    cluster = await startQuickCluster('--scenario', 'join-failure', '--speed', '20');
    session = openConsole({ args: ['--config', cluster.configFile], columns: 80, rows: 24 });
  });
  afterAll(async () => {
    session?.dispose();
    await cluster?.stop();
  });

  it('is shown in the first-boot view of its node', async () => {
    await session.until(/3 nodes/);
    session.type('5');
    // Wait until systemd has given up: between its retries, a rerun could meet a step that runs.
    await session.until(/waiting for flaredb-cluster-join on node03: failed, exit 1/);
    session.type('n');
    await session.until(/❯✖ flaredb-cluster-join/);
    expect(await shown(cluster, 'node03', STEP, 'Result')).toBe('exit-code');
  });

  it('has a rerun dialog that shows both commands, and sends nothing after a no', async () => {
    session.type('R');
    const dialog = await session.until(/Rerun flaredb-cluster-join on node03/);
    const plain = dialog.replace(/[│\s]+/g, ' ');
    expect(plain).toMatch(
      /first ssh -F \S+ node03 -- sudo -n systemctl reset-failed -- flaredb-cluster-join/,
    );
    expect(plain).toMatch(
      /runs ssh -F \S+ node03 -- sudo -n systemctl restart --no-block -- flaredb-cluster-j/,
    );
    expect(plain).toContain('also restarts nothing');
    session.type('n');
    await session.until((text) => !text.includes('Rerun flaredb-cluster-join'));
    expect(await cluster.audit()).toEqual([]);
  });

  it('succeeds in a rerun, on the node and in the audit', async () => {
    const before = await shown(cluster, 'node03', STEP, 'InvocationID');
    session.type('R');
    await session.until(/Rerun flaredb-cluster-join on node03/);
    await sayYes(session);
    // Units that waited for the step may follow on a line of their own.
    await session.until(/● rerun flaredb-cluster-join@node03 [\s\S]*done in <?\d+ s, exit 0/);
    expect(await shown(cluster, 'node03', STEP, 'ActiveState')).toBe('active');
    expect(await shown(cluster, 'node03', STEP, 'SubState')).toBe('exited');
    expect(await shown(cluster, 'node03', STEP, 'InvocationID')).not.toBe(before);

    const commands = [
      ['sudo', '-n', 'systemctl', 'reset-failed', '--', STEP],
      ['sudo', '-n', 'systemctl', 'restart', '--no-block', '--', STEP],
    ];
    const about = {
      verb: 'rerun',
      target: 'flaredb-cluster-join@node03',
      node: 'node03',
      unit: STEP,
      commands,
    };
    expect(await cluster.audit()).toMatchObject([
      { phase: 'intent', ...about },
      { phase: 'outcome', ...about, outcome: 'succeeded', exitCode: 0 },
    ]);
    await session.until(healthy);
  });

  it('has its rerun listed in the actions view with both commands', async () => {
    session.type('4');
    const text = await session.until(/outcome +done in/);
    expect(text).toMatch(/ran +ssh -F/);
    expect(text).toMatch(/then +ssh -F/);
  });
});

describe('a node whose services a stop took down', () => {
  let cluster: DemoCluster;
  let session: Session;

  beforeAll(async () => {
    cluster = await startQuickCluster('--speed', '20');
    session = openConsole({ args: ['--config', cluster.configFile], columns: 80, rows: 24 });
  });
  afterAll(async () => {
    session?.dispose();
    await cluster?.stop();
  });

  const row = /❯node02/;

  it('has nothing to bring up while all services are healthy', async () => {
    await session.until(healthy);
    session.type('2', 'j');
    await session.until(row);
    session.type('u');
    await session.until(/nothing is down on node02/);
    expect(session.text()).not.toContain('Bring up node02');
  });

  it('is brought up with one command that starts everything the stop took down', async () => {
    await cluster.ssh('node02', 'sudo systemctl stop chainfire');
    await cluster.ssh('node02', 'sudo systemctl start chainfire');
    expect(await shown(cluster, 'node02', 'iam.service', 'ActiveState')).toBe('inactive');
    await session.until(/u bring up/);
    session.type('u');
    const dialog = await session.until(/Bring up node02/);
    const plain = dialog.replace(/[│\s]+/g, ' ');
    expect(plain).toMatch(
      /runs ssh -F \S+ node02 -- sudo -n systemctl start --no-block -- multi-user\.target/,
    );
    expect(plain).toMatch(/starts flaredb, iam and 3 first-boot steps|starts .*flaredb.*iam-initial-setup/);
    await sayYes(session);
    await session.until(/brought back flaredb, iam and 3 steps in \d+ s/);
    for (const unit of [
      'flaredb',
      'iam',
      'chainfire-cluster-join',
      'flaredb-cluster-join',
      'iam-initial-setup',
    ]) {
      expect(await shown(cluster, 'node02', `${unit}.service`, 'ActiveState')).toBe('active');
    }
    expect(await cluster.audit()).toMatchObject([
      { phase: 'intent', verb: 'bring-up', target: 'node02', unit: 'multi-user.target' },
      { phase: 'outcome', verb: 'bring-up', outcome: 'succeeded', exitCode: 0 },
    ]);
    await session.until(healthy);
  });
});
