/** Tests when the sudo password is verified, and when the operator is asked for it again. */

import { expect, it } from 'vitest';
import { createSudoPassword } from '../../../../src/act/run/sudo-password.ts';
import type { RunResult } from '../../../../src/observe/ssh/types.ts';
import { exited, scriptedConnection, sshFailed } from './scripted-connection.ts';

const WRONG_PASSWORD = exited(1, { stderr: 'sudo: 1 incorrect password attempt' });

/** Returns a function that requests sudo's input on a node. The operator types the `passwords` in order. */
const withTypedPasswords = (...passwords: string[]) => {
  const { inputFor } = createSudoPassword(async () => passwords.shift());
  return (node: string, verification: RunResult) =>
    inputFor(scriptedConnection(node, verification), new AbortController().signal);
};

it('verifies a newly typed password even on a node that accepted the previous one', async () => {
  const inputOn = withTypedPasswords('first', 'mistyped');
  await inputOn('node01', exited(0));
  await inputOn('node02', WRONG_PASSWORD);
  expect(await inputOn('node01', WRONG_PASSWORD)).toMatchObject({ ok: false });
});

it.each([
  ['ssh error', sshFailed('timeout', { sent: true })],
  ['may not run sudo', exited(1, { stderr: 'Sorry, user alice may not run sudo on node01.\n' })],
])(
  'reports "%s" if the sudo password cannot be verified on one node, and still uses that password on the next node',
  async (reason, result) => {
    const inputOn = withTypedPasswords('secret');
    expect(await inputOn('node01', result)).toEqual({ ok: false, message: expect.stringContaining(reason) });
    expect(await inputOn('node02', exited(0))).toEqual({ ok: true, input: 'secret\n' });
  },
);
