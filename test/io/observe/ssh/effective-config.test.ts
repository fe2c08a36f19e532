/** Tests reading the effective ssh configuration of a host from the real `ssh -G`. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { effectiveArgv, effectiveSsh, parseEffective } from '../../../../src/observe/ssh/effective-config.ts';

const directory = mkdtempSync(join(tmpdir(), 'plasmatop-effective-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

describe('the effective ssh configuration', () => {
  it('effectiveSsh returns the host name, port, jump host and key files that the ssh client resolves for a target', async () => {
    const configFile = join(directory, 'ssh_config');
    writeFileSync(
      configFile,
      'Host far\n HostName 10.9.0.1\n Port 2222\n ProxyJump ops@bastion:22\n HostKeyAlias far-key\n UserKnownHostsFile /a /b\n GlobalKnownHostsFile none\n IdentityFile /keys/ops\n CertificateFile ~/ops.pub\n',
    );
    expect(await effectiveSsh({ target: 'far', configFile, user: 'admin' }, systemClock)).toEqual({
      ok: true,
      ssh: {
        hostName: '10.9.0.1',
        user: 'admin',
        port: 2222,
        proxied: false,
        jump: 'ops@bastion:22',
        hostKeyAlias: 'far-key',
        environment: {},
        certificateFiles: ['/keys/ops-cert.pub', join(homedir(), 'ops.pub')],
        knownHosts: ['/a', '/b'],
      },
    });
    const withoutJump = await effectiveSsh(
      { target: 'far', configFile, options: ['ProxyJump=none'] },
      systemClock,
    );
    expect(withoutJump).toMatchObject({ ok: true, ssh: { hostName: '10.9.0.1' } });
    expect(withoutJump.ok && withoutJump.ssh.jump).toBeUndefined();
  });

  it.each([
    ['/usr/bin/ssh -W %h:%p bastion', true],
    ['/usr/bin/sss_ssh_knownhostsproxy -p %p %h', false],
  ])(
    'a ProxyCommand through another host marks the target as proxied, but a local wrapper does not (%s)',
    async (command, proxied) => {
      const options = [`ProxyCommand=${command}`];
      const result = await effectiveSsh({ target: 'far', configFile: '/dev/null', options }, systemClock);
      expect(result).toMatchObject({ ok: true, ssh: { proxied } });
    },
  );

  it('effectiveSsh fails with the error message of ssh if ssh_config is invalid', async () => {
    const configFile = join(directory, 'wrong');
    writeFileSync(configFile, 'NoSuchOption yes\n');
    const result = await effectiveSsh({ target: 'far', configFile }, systemClock);
    expect(result).toMatchObject({ ok: false, reason: expect.stringContaining('wrong') as unknown });
  });

  it('a host name that looks like an option is passed to ssh after "--"', () => {
    expect(effectiveArgv({ target: '-oProxyCommand=x' }).slice(-2)).toEqual(['--', '-oProxyCommand=x']);
  });

  it('parseEffective returns undefined if the output of ssh is incomplete', () => {
    expect(parseEffective('hostname a\n')).toBeUndefined();
    expect(parseEffective('')).toBeUndefined();
  });
});

it('returns the matching result for each of 40 concurrent queries, even if one fails', async () => {
  const ports = Array.from({ length: 40 }, (_, index) => (index === 7 ? "it's wrong" : 2000 + index));
  const results = await Promise.all(
    ports.map((port) =>
      effectiveSsh({ target: 'far', configFile: '/dev/null', options: [`Port=${port}`] }, systemClock),
    ),
  );
  expect(results.map((result) => (result.ok ? result.ssh.port : "it's wrong"))).toEqual(ports);
});
