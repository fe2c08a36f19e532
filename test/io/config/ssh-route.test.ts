/** Compares the reading of ssh_config with that of the real client. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { sshRoutes } from '../../../src/config/ssh-route.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { effectiveSsh } from '../../../src/observe/ssh/effective-config.ts';

it('resolves the same host, port and proxy from ssh_config as the real ssh client', async () => {
  const home = mkdtempSync(join(tmpdir(), 'pt-route-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const configFile = join(home, 'config');
  mkdirSync(join(home, 'more'));
  writeFileSync(join(home, 'more', 'db'), 'Port 2200\nHost db2\n  HostName 10.0.0.9\n');
  writeFileSync(
    configFile,
    `Host db?\n  Include ${home}/more/*\n  HostName=%h.Example.org
Host gate\n  hostname "192.0.2.1"\n  Port 443
Host web* !web3\n  ProxyJump ops@gate\n  Port 2022
Host mail\n  ProxyCommand nc %h %p
Host *\n  Port 23\n  User ops\n`,
  );
  /** Returns the route that `ssh -G` resolves, as "proxy > host:port". */
  const routeFromRealSsh = async (target: string, options: readonly string[]): Promise<string> => {
    const effective = await effectiveSsh({ target, configFile, options }, systemClock);
    if (!effective.ok) throw new Error(effective.reason);
    const { hostName, port, jump, proxyCommand } = effective.ssh;
    const proxy = jump === undefined ? proxyCommand : await routeFromRealSsh(jump, []);
    return [proxy, `${hostName}:${port}`].filter(Boolean).join(' > ');
  };
  for (const options of [[], ['Port=7', 'ProxyJump=gate2']]) {
    const routeTo = sshRoutes({ configFile, options }, home);
    for (const target of ['db1', 'db2', 'db10', 'eve@web1', 'web3', 'mail', 'fe80::1'])
      expect(routeTo(target)).toBe(await routeFromRealSsh(target, options));
  }
  const target = 'ssh://eve@web1:99';
  expect(sshRoutes({ configFile, options: [] }, home)(target)).toBe(await routeFromRealSsh(target, []));
});
