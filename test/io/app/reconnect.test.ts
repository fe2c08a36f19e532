/**
 * Tests that checks over ssh run right after a reconnect. The poll interval is one hour, so no regular poll
 * interferes.
 */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createApp } from '../../../src/app/app.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { finishCommand, startSshServer } from '../../helpers/ssh-server.ts';

it('repeats a failing check immediately after each ssh reconnect', async () => {
  // This server forwards no ports and fails every command, so the check always fails.
  const server = await startSshServer({ exec: (_, channel) => finishCommand(channel, 1) });
  const directory = mkdtempSync(join(tmpdir(), 'pt-back-'));
  const service = '{ name: store, unit: store.service, checks: [{ id: port, kind: tcp, port: 5432 }] }';
  writeFileSync(join(directory, 'one.yaml'), `name: one\nservices: [${service}]\n`);
  const text = [
    'topology: one.yaml',
    'via: ssh',
    'nodes: [{ name: node01, address: 127.0.0.1, ssh: node01 }]',
    `ssh: { config: ${server.configFile}, follow: false, checkRights: false }`,
    'poll: { interval: 1h, timeout: 5s }',
  ];
  writeFileSync(join(directory, 'plasmatop.yaml'), text.join('\n'));
  const loaded = loadConfig({ env: {}, cwd: directory, home: directory, file: 'plasmatop.yaml' });
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  let polls = 0;
  const app = createApp({
    ...{
      config: loaded.config,
      clock: systemClock,
      random: Math.random,
      source: 'live',
      runtimeDir: directory,
    },
    onObserved: (observations) => {
      polls += observations.filter(({ kind }) => kind === 'probe').length;
    },
  });
  onTestFinished(async () => {
    await app.stop();
    await server.close();
    rmSync(directory, { recursive: true, force: true });
  });
  app.start();
  await expect.poll(() => polls).toBeGreaterThan(0);
  for (let connections = 0; connections < 2; connections += 1) {
    await expect.poll(() => app.connections?.states().get('node01')?.state).toBe('up');
    const pollsBeforeDrop = polls;
    server.drop();
    await expect.poll(() => polls).toBeGreaterThan(pollsBeforeDrop);
  }
});
