/** Tests that the sshd of the tests does not depend on the account that runs them. */

import { dirname } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openSshPool } from '../helpers/ssh-pool.ts';
import { startSshd } from '../helpers/sshd.ts';

it.each([
  [[], ''],
  [['SetEnv SITE=tokyo'], 'tokyo'],
])("runs commands without the developer's start-up files, with the settings %j", async (settings, site) => {
  const sshd = await startSshd(...settings);
  onTestFinished(sshd.close);
  const { connection } = openSshPool(sshd.configFile);
  expect(await connection.run(['sh', '-c', 'echo "$HOME:$SITE"'], { timeoutMs: 30_000 })).toMatchObject({
    stdout: `${dirname(sshd.configFile)}:${site}\n`,
    stderr: '',
  });
});
