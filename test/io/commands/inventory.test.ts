/** The jump host of an inventory is used by the real ssh, and what is passed over is said. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { runInside } from '../../e2e/inside.ts';
import { behindJump } from '../../helpers/jump-host.ts';

it('logs in through the jump host of an inventory, and names the program beside it', async () => {
  // ssh_config itself leads nowhere.
  const { configFile } = await behindJump({}, 'ProxyCommand false');
  const cwd = join(dirname(configFile), 'work');
  mkdirSync(join(cwd, 'site'), { recursive: true });
  const files = {
    'site/hosts': `node01 ansible_ssh_common_args='-o ProxyCommand="ssh -W %h:%p jump"'`,
    'site/cloud': '#!/bin/sh',
    'own.yaml': `topology: plasmacloud\nssh: { config: ${configFile} }`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text, { mode: 0o600 });
  const words = ['doctor', '--json', '--config', 'own.yaml', '-i', 'site'];
  const { stdout, stderr } = await runInside(words, { cwd });
  const { here, nodes } = JSON.parse(stdout);
  const why = 'site/cloud: not read, because it is a program';
  expect(stderr).toContain(why);
  expect(here).toContainEqual({
    check: 'blind spot',
    state: 'warning',
    message: expect.stringContaining(why),
    remedy: expect.stringContaining('ansible-inventory'),
  });
  expect(nodes[0].findings).toContainEqual(
    expect.objectContaining({ check: 'ssh', state: 'ok', message: expect.stringMatching(/through jump$/u) }),
  );
});
