/** Tests the command that shows whether the units of a node have changed, with the real `find`. */

import { spawnSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { FINGERPRINT_PARTS } from '../../../src/discovery/last-result.ts';
import { configuredNode } from '../../helpers/configured-node.ts';

it('lists the unit files of an account whose folder of units is a symbolic link', () => {
  const { root } = configuredNode('', { 'dotfiles/worker.service': '', '.config/systemd/.keep': '' });
  symlinkSync(join(root, 'dotfiles'), join(root, '.config/systemd/user'));
  const [program = '', ...args] = FINGERPRINT_PARTS.files.flat();
  const { stdout } = spawnSync(program, args, { cwd: root, encoding: 'utf8' });
  expect(stdout).toContain('.config/systemd/user/worker.service');
});
