/** Tests what ssh can refuse, ask or lose. The console continues, shows what it does not know, and names the remedy. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { newKeyPair } from '../helpers/ssh-server.ts';
import { sayYes } from './answer.ts';
import { type DemoCluster, startQuickCluster } from './demo-cluster.ts';
import { launch, type ProcessSession } from './driver.ts';
import { journalOf } from './journal.ts';
import { selectInstance } from './select.ts';
import { type Variant, variantOf, type Wire, wireTo } from './variant.ts';

const HEALTHY = /All 9 services on 3 nodes are healthy/;

describe('ssh trouble', () => {
  let cluster: DemoCluster;
  beforeAll(async () => {
    cluster = await startQuickCluster();
  });
  afterAll(() => cluster?.stop());

  const cleanups: (() => unknown)[] = [];
  afterEach(async () => {
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  });
  const variant = (edits: Parameters<typeof variantOf>[1]): Variant => {
    const made = variantOf(cluster, edits);
    cleanups.push(made.remove);
    return made;
  };
  const wire = async (node: string): Promise<Wire> => {
    const made = await wireTo(cluster, node);
    cleanups.push(made.close);
    return made;
  };
  const open = (configFile: string, columns = 100): ProcessSession => {
    const session = launch({ args: ['--config', configFile], columns, rows: 40 });
    cleanups.push(session.dispose);
    return session;
  };

  it('a rejected key leaves the endpoint checks, and the pages show what is missing', async () => {
    const { configFile, directory } = variant({
      ssh: (text, to) => text.replace(/IdentityFile .*/, `IdentityFile "${join(to, 'other_key')}"`),
    });
    writeFileSync(join(directory, 'other_key'), newKeyPair().private, { mode: 0o600 });
    const session = open(configFile);
    await session.until(HEALTHY);
    expect(session.alternate()).toBe(true);
    session.type('2');
    // Failing connections are tried again and again, so one may be connecting at this moment.
    await session.until((text) =>
      ['node01', 'node02', 'node03'].every((node) => new RegExp(`${node} .*ssh fails`).test(text)),
    );
    session.type('enter');
    const page = await session.until((text) => /ssh fails: /.test(text) && !/NODE +STATE +SSH/.test(text));
    expect(page).toContain('Permission denied (publickey)');
    expect(page).toContain('check user and key');
    session.type('1');
    await selectInstance(session, 'chainfire', 'node01');
    session.type('r');
    const refused = await session.until(/Restart chainfire on node01/);
    expect(refused).toMatch(/no ssh to node01: .*Permission denied/);
  });

  it('a changed host key is shown at once, with the remedy', async () => {
    const way = await wire('node02');
    const { configFile } = variant({ ssh: way.edit });
    const session = open(configFile);
    await session.until(HEALTHY);
    session.type('2', 'down');
    await session.until(/❯node02.*ssh up/);
    way.cut('node03');
    await session.until(/❯node02.*ssh fails/);
    const changed = /ssh fails: .*(?:IDENTIFICATION HAS CHANGED|has changed)/i;
    // The rest of the data about the node is still there.
    const page = await session.until((text) => changed.test(text) && HEALTHY.test(text));
    expect(page).toContain('ssh-keygen -R');
    way.cut('node02');
    await session.until(/❯node02.*ssh up/);
  });

  it('a connection lost during a restart does not lose the result of the restart', async () => {
    const way = await wire('node02');
    const { configFile, auditFile } = variant({ ssh: way.edit });
    const session = open(configFile);
    await session.until(HEALTHY);
    await selectInstance(session, 'fiberlb', 'node02');
    session.type('r');
    await session.until(/Restart fiberlb on node02/);
    const journal = await journalOf(cluster, 'node02');
    await sayYes(session);
    // Cut only after the node has received the command: before that, nothing would be lost.
    await journal.says(/Stopping fiberlb/);
    way.cut();
    await session.until((text) => !text.includes('Restart fiberlb on node02'));
    session.type('4');
    await session.until(/connection lost/);
    // The connection returns, and with it the data that shows the restart of the unit.
    way.cut('node02');
    const text = await session.until(/recovered in|no sign that/, 90_000);
    expect(text).toContain('although the ssh connection was lost');
    const lines = readFileSync(auditFile, 'utf8').trim().split('\n');
    expect(lines.map((line) => (JSON.parse(line) as { phase: string }).phase)).toEqual(['intent', 'outcome']);
    expect(JSON.parse(lines[1] ?? '')).toMatchObject({ outcome: 'succeeded' });
  });

  describe('an unknown host key', () => {
    const unknown = () =>
      variant({
        ssh: (text) => text.replace('StrictHostKeyChecking yes', 'StrictHostKeyChecking ask'),
        knownHosts: (text) => text.replace(/^node02 .*\n/m, ''),
      });

    it('is asked about before the screen opens, and yes connects to the node', async () => {
      const { configFile, knownHostsFile } = unknown();
      const session = open(configFile);
      await session.until(/continue connecting \(yes\/no/);
      expect(session.alternate()).toBe(false);
      session.type('yes\r');
      await session.until(HEALTHY);
      expect(session.alternate()).toBe(true);
      expect(readFileSync(knownHostsFile, 'utf8')).toMatch(/^node02 ssh-ed25519/m);
      session.type('2');
      await session.until(/node02.*ssh up/);
    });

    it('is asked about before the screen opens, and no continues without the node', async () => {
      const { configFile, knownHostsFile } = unknown();
      const session = open(configFile);
      await session.until(/continue connecting \(yes\/no/);
      session.type('no\r');
      await session.until(HEALTHY);
      session.type('2', 'down');
      // The first message may be that of the interrupted try.
      await session.until((text) =>
        [/❯node02.*ssh fails/, /node01.*ssh up/, /Host key verification failed/].every((what) =>
          what.test(text),
        ),
      );
      expect(readFileSync(knownHostsFile, 'utf8')).not.toContain('node02');
    });

    it('is asked about, and a signal ends the console without an answer', async () => {
      const { configFile } = unknown();
      const session = open(configFile);
      await session.until(/continue connecting \(yes\/no/);
      session.kill('SIGTERM');
      expect((await session.exited).code).toBe(143);
      expect(session.alternate()).toBe(false);
      expect(existsSync(`/proc/${session.pid}`)).toBe(false);
    });
  });
});
