/** Tests a console that watches a node behind a jump host while the direct route or the ssh route fails. */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { createApp } from '../../../src/app/app.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { checkRouteOf } from '../../../src/model/lookup.ts';
import { createServers } from '../../helpers/servers.ts';
import { startSshd } from '../../helpers/sshd.ts';
import { missingToolReason } from '../../helpers/tool.ts';

const servers = createServers();
afterEach(() => servers.closeAll());

/** Ends the ssh connections that have their sockets in this directory. They ignore SIGTERM, to survive a logout. */
const killSshMasters = (directory: string): void => {
  for (const line of execFileSync('ps', ['-eo', 'pid=,args='], { encoding: 'utf8' }).split('\n'))
    if (line.includes(directory) && / -N /u.test(line)) process.kill(Number.parseInt(line, 10), 'SIGKILL');
};

/** Starts a console that watches the service `store` on a node with this address, and waits for the ssh login. */
const openConsole = async (address: string, port: number, poll: string) => {
  const sshd = await startSshd();
  const directory = mkdtempSync(join(tmpdir(), 'pt-closed-'));
  const service = `{ name: store, unit: store.service, checks: [{ id: port, kind: tcp, port: ${port} }] }`;
  writeFileSync(join(directory, 'one.yaml'), `name: one\nservices: [${service}]\n`);
  const text = [
    'topology: one.yaml',
    `nodes: [{ name: node01, address: ${address}, ssh: node01 }]`,
    `ssh: { config: ${sshd.configFile}, options: [ProxyJump=jump], follow: false, checkRights: false }`,
    `poll: ${poll}`,
  ];
  writeFileSync(join(directory, 'plasmatop.yaml'), text.join('\n'));
  const loaded = loadConfig({ env: {}, cwd: directory, home: directory, file: 'plasmatop.yaml' });
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  const app = createApp({
    ...{ config: loaded.config, clock: systemClock, random: Math.random, source: 'live' },
    runtimeDir: directory,
  });
  onTestFinished(async () => {
    await app.stop();
    await sshd.close();
    rmSync(directory, { recursive: true, force: true });
  });
  const instance = () => app.store.getState().cluster.instances.get('store@node01');
  const observedVerdicts = new Set<string | undefined>();
  app.store.subscribe(() => observedVerdicts.add(instance()?.verdict));
  await app.connections?.preflight({ interactive: false, write: () => {} });
  app.start();
  return { app, sshd, directory, instance, observedVerdicts };
};

describe.skipIf(missingToolReason('sshd') !== undefined)(
  'a console that watches a node behind a jump host',
  () => {
    it('a healthy service behind a jump host is ok or unknown, never down, at start-up and after the jump host fails', async () => {
      const { port } = await servers.tcp((socket) => socket.resume());
      const poll = '{ interval: 300ms, timeout: 200ms }';
      const { sshd, directory, instance, observedVerdicts } = await openConsole('node01.invalid', port, poll);
      await expect.poll(() => instance()?.verdict).toBe('ok');
      await sshd.close();
      killSshMasters(directory);
      await expect.poll(() => instance()?.reason).toMatchObject({ kind: 'local-fault', fault: 'ssh' });
      expect([...observedVerdicts].toSorted()).toEqual(['ok', 'unknown']);
    });

    it('when the direct route to a node behind a jump host fails, the console switches to checks over ssh', async () => {
      const { port } = await servers.tcp((socket) => socket.resume());
      const direct = await servers.tcp((socket) => socket.resume(), '127.0.0.2', port);
      const { app, instance } = await openConsole('127.0.0.2', port, '{ interval: 1s }');
      const verdictAndRoute = () => [instance()?.verdict, checkRouteOf('node01', app.store.getState().facts)];
      await expect.poll(verdictAndRoute).toEqual(['ok', 'direct']);
      await direct.close();
      await expect.poll(verdictAndRoute).toEqual(['ok', 'ssh']);
    });
  },
);
