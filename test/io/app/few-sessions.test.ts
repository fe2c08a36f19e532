/** Runs a console against a node whose sshd allows only two sessions, which the console reserves for commands. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createApp } from '../../../src/app/app.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { realShell, startSshServer } from '../../helpers/ssh-server.ts';
import { waitFor } from '../../helpers/wait-for.ts';

it('marks the journal feed as failed, with a MaxSessions remedy, when sshd allows only two sessions', async () => {
  const server = await startSshServer({
    maxSessions: 2,
    exec: (command, channel) => {
      if (!/journalctl|systemd-stdio-bridge/u.test(command)) realShell(command, channel);
    },
  });
  const directory = mkdtempSync(join(tmpdir(), 'pt-few-'));
  const file = join(directory, 'plasmatop.yaml');
  const node = '{ name: node01, address: 127.0.0.1, ssh: node01 }';
  writeFileSync(file, `nodes: [${node}]\nssh: { config: ${server.configFile} }\n`);
  const loaded = loadConfig({ env: {}, cwd: directory, home: directory, file });
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  const runtime = { clock: systemClock, random: Math.random, source: 'live', runtimeDir: directory } as const;
  const app = createApp({ config: loaded.config, ...runtime });
  onTestFinished(async () => {
    await app.stop();
    await server.close();
    rmSync(directory, { recursive: true, force: true });
  });
  app.start();
  await waitFor(() =>
    expect(app.store.getState().facts.pushed.get('node01')?.feeds.journal).toMatchObject({
      state: 'failed',
      detail: 'its sshd allows too few sessions at once',
      remedy: expect.stringContaining('MaxSessions') as unknown,
    }),
  );
});
