/**
 * Runs `doctor` with an Ansible inventory directory and real ssh. The directory has a static inventory with a jump
 * host, and a script, which must not be run.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { runInProcess } from '../../e2e/in-process.ts';
import { startNodeBehindJumpHost } from '../../helpers/jump-host.ts';

it('logs in through the jump host of an Ansible inventory, and warns that an inventory script was skipped', async () => {
  // The proxy in ssh_config always fails, so only the proxy of the inventory can work.
  const { configFile } = await startNodeBehindJumpHost({}, 'ProxyCommand false');
  const cwd = join(dirname(configFile), 'work');
  mkdirSync(join(cwd, 'site'), { recursive: true });
  const files = {
    'site/hosts': `node01 ansible_ssh_common_args='-o ProxyCommand="ssh -W %h:%p jump"'`,
    'site/cloud': '#!/bin/sh',
    'custom.yaml': `topology: plasmacloud\nssh: { config: ${configFile} }`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text, { mode: 0o600 });
  const argv = ['doctor', '--json', '--config', 'custom.yaml', '-i', 'site'];
  const { stdout, stderr } = await runInProcess(argv, { cwd });
  const { local, nodes } = JSON.parse(stdout);
  const skipReason = 'site/cloud: not read, because it is a program';
  expect(stderr).toContain(skipReason);
  expect(local).toContainEqual({
    check: 'blind spot',
    state: 'warning',
    message: expect.stringContaining(skipReason),
    remedy: expect.stringContaining('ansible-inventory'),
  });
  expect(nodes[0].findings).toContainEqual(
    expect.objectContaining({ check: 'ssh', state: 'ok', message: expect.stringMatching(/through jump$/u) }),
  );
});
