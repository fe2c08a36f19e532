/** Starts a real OpenSSH sshd on loopback, for tests of the settings that restrict forwarded connections. */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { toolPath } from './tool.ts';

export type Sshd = {
  /** An ssh_config in which the host is called `node01` and, for a way through itself, `jump`. */
  readonly configFile: string;
  /** What sshd has logged so far. */
  readonly log: () => string;
  /** Refuses new connections; sshd itself ends an open one when its client does. */
  readonly close: () => Promise<void>;
};

/** A port on which nothing listens at this moment. */
export const freePort = async (): Promise<number> => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  server.close();
  await once(server, 'close');
  return typeof address === 'object' && address !== null ? address.port : 0;
};

/**
 * Returns the lines of sshd_config with `HOME` set to this folder. Otherwise bash would run the developer's .bashrc
 * for each command, and whatever that prints would be part of the output. sshd uses only the first `SetEnv` line.
 */
const withHome = (settings: readonly string[], home: string): readonly string[] => {
  const environment = settings.find((line) => line.startsWith('SetEnv ')) ?? 'SetEnv';
  return [`${environment} HOME=${home}`, 'PermitUserRC no', ...settings];
};

/** `settings`: further lines of sshd_config. */
export const startSshd = async (...settings: readonly string[]): Promise<Sshd> => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-sshd-'));
  const path = (name: string): string => join(directory, name);
  const port = await freePort();
  for (const name of ['host', 'id'])
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', path(name)]);
  const sshdConfig = [
    `Port ${port}`,
    'ListenAddress 127.0.0.1',
    `HostKey ${path('host')}`,
    `AuthorizedKeysFile ${path('id.pub')}`,
    'PidFile none',
    'StrictModes no',
    // Without PAM, sshd lets nobody into an account whose password is locked.
    `UsePAM ${process.getuid?.() === 0 ? 'yes' : 'no'}`,
    ...withHome(settings, directory),
  ];
  writeFileSync(path('sshd_config'), `${sshdConfig.join('\n')}\n`);
  const sshConfig = [
    'Host node01 jump',
    'HostName 127.0.0.1',
    `Port ${port}`,
    `User ${userInfo().username}`,
    `IdentityFile ${path('id')}`,
    'IdentitiesOnly yes',
    'StrictHostKeyChecking accept-new',
    `UserKnownHostsFile ${path('known_hosts')}`,
  ];
  writeFileSync(path('ssh_config'), `${sshConfig.join('\n  ')}\n`);
  // Where systemd does not start sshd, nothing has made the directory that it needs as root.
  if (process.getuid?.() === 0) mkdirSync('/run/sshd', { recursive: true, mode: 0o755 });

  const daemon = spawn(toolPath('sshd') ?? 'sshd', ['-D', '-e', '-f', path('sshd_config')], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const ended = once(daemon, 'exit');
  let output = '';
  await new Promise<void>((resolve, reject) => {
    daemon.stderr.on('data', (chunk: Buffer) => {
      output += String(chunk);
      if (output.includes('Server listening')) resolve();
    });
    ended.then(() => reject(new Error(`sshd ended: ${output}`)), reject);
  });
  return {
    configFile: path('ssh_config'),
    log: () => output,
    close: async () => {
      daemon.kill();
      await ended;
      rmSync(directory, { recursive: true, force: true });
    },
  };
};
