/**
 * Tests the ssh arguments for each kind of connection. Overrides of ssh_config are verified with the real `ssh -G`.
 */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type SshEndpoint, type SshRole, sshArgv } from '../../../../src/observe/ssh/argv.ts';

const endpoint: SshEndpoint = {
  target: 'node02',
  options: [],
  connectTimeoutMs: 5000,
  controlPath: '/run/user/1000/plasmatop-7-aB/0',
};

describe('sshArgv', () => {
  it('opens a master connection', () => {
    expect(sshArgv(endpoint, { kind: 'master', batch: true })).toEqual([
      '-S',
      '/run/user/1000/plasmatop-7-aB/0',
      '-T',
      '-a',
      '-x',
      '-o',
      'BatchMode=yes',
      '-o',
      'ControlMaster=yes',
      '-o',
      'ControlPersist=no',
      '-o',
      'ConnectTimeout=5',
      '-o',
      'ConnectionAttempts=1',
      '-o',
      'ClearAllForwardings=yes',
      '-o',
      'PermitLocalCommand=no',
      '-o',
      'RemoteCommand=none',
      '-o',
      'LogLevel=INFO',
      '-o',
      'LogVerbose=*:compat_banner():*',
      '-o',
      'ForkAfterAuthentication=no',
      '-o',
      'StdinNull=no',
      '-o',
      'LogVerbose=none',
      '-o',
      'ServerAliveInterval=5',
      '-o',
      'ServerAliveCountMax=2',
      '-N',
      '--',
      'node02',
    ]);
  });

  it('opens a shell over the master connection, with a terminal and without a command', () => {
    const argv = sshArgv(endpoint, { kind: 'shell' });
    expect(argv).toEqual(expect.arrayContaining(['-tt', 'BatchMode=yes', 'ControlMaster=no']));
    expect(argv).not.toContain('-T');
    expect(argv.some((argument) => argument.startsWith('ProxyCommand='))).toBe(true);
    expect(argv.slice(-2)).toEqual(['--', 'node02']);
  });

  it('connects to a port of the node over the master connection and over no other', () => {
    const argv = sshArgv(endpoint, { kind: 'forward', to: '[::1]:80' });
    expect(argv.slice(-4)).toEqual(['-W', '[::1]:80', '--', 'node02']);
    expect(argv).toEqual(expect.arrayContaining(['ControlMaster=no', 'LogVerbose=none']));
    expect(argv.some((argument) => argument.startsWith('ProxyCommand='))).toBe(true);
  });

  it('sets BatchMode=no when prompts are allowed', () => {
    expect(sshArgv(endpoint, { kind: 'master', batch: false })).toContain('BatchMode=no');
  });

  it('sets a timeout of at least one second, and escapes percent signs in paths', () => {
    const argv = sshArgv(
      { ...endpoint, connectTimeoutMs: 200, controlPath: '/tmp/100%h/0' },
      { kind: 'master', batch: true },
    );
    expect(argv).toContain('ConnectTimeout=1');
    expect(argv).toContain('/tmp/100%%h/0');
  });

  it.each<SshRole>([{ kind: 'master', batch: true }, { kind: 'login-test' }, { kind: 'shell' }])(
    'overrides ssh_config settings that would interfere with the console ($kind)',
    (role) => {
      const directory = mkdtempSync(join(tmpdir(), 'pt-argv-'));
      onTestFinished(() => rmSync(directory, { recursive: true }));
      const settingsWith = (...lines: readonly string[]): readonly string[] => {
        const configFile = join(directory, 'ssh_config');
        writeFileSync(configFile, ['Host *', 'HostName 127.0.0.1', ...lines].join('\n'));
        const argv = ['-G', ...sshArgv({ ...endpoint, configFile }, role)];
        return execFileSync('ssh', argv, { encoding: 'utf8', stdio: 'pipe' }).split('\n');
      };
      const interferingSettings = [
        'ForkAfterAuthentication yes',
        'StdinNull yes',
        'SessionType none',
        'RequestTTY force',
        'RemoteCommand tmux attach',
        'LocalForward 9000 localhost:9000',
        'RemoteForward 9001 localhost:9000',
        'DynamicForward 9002',
        'Tunnel yes',
        'PermitLocalCommand yes',
        'ControlMaster auto',
        'ControlPath ~/.ssh/%C',
        'ControlPersist yes',
        'LogLevel DEBUG3',
        'LogVerbose *:1000',
        'ForwardX11 yes',
        'ForwardAgent yes',
        'BatchMode no',
        'ConnectTimeout 99',
        'ConnectionAttempts 20',
        'ServerAliveInterval 300',
        'ServerAliveCountMax 9',
      ];
      expect(settingsWith(...interferingSettings)).toEqual(settingsWith());
    },
  );

  it('omits options that an older ssh client rejects', () => {
    const argv = sshArgv({ ...endpoint, isOldClient: true }, { kind: 'shell' }).join(' ');
    expect(argv).not.toMatch(/ForkAfterAuthentication|StdinNull|LogVerbose|SessionType/u);
  });
});
