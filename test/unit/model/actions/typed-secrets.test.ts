/** Tests that a password which is a bare argument stays out of the name and the arguments of a typed command. */

import { expect, it } from 'vitest';
import { adHocCommand } from '../../../../src/model/actions/custom-command.ts';

it.each([
  'redis-cli AUTH hunter2',
  'redis-cli config set masterauth "a;hunter2"',
  'vault operator unseal hunter2',
  'rabbitmqctl change_password bob hunter2',
  'mysqladmin password hunter2',
  'htpasswd -b users bob hunter2',
  'sudo -S ls <<< hunter2',
])('the password is masked in `%s`, and the next command is kept', (line) => {
  const { name, run } = adHocCommand(`${line}; uptime`);
  expect([name, ...run].join(' ')).not.toContain('hunter2');
  expect(run.at(-1)).toMatch(/uptime$/u);
});
