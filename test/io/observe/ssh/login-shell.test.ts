/** Runs commands through a login shell that is no POSIX shell, with the real ssh, sshd and fish. */
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { openSshPool } from '../../../helpers/ssh-pool.ts';
import { startSshd } from '../../../helpers/sshd.ts';
import { missingToolReason } from '../../../helpers/tool.ts';

const RUN_OPTIONS = { timeoutMs: 30_000 };
/** Between single quotes, fish reads two backslashes as one. */
const TRICKY_ARGUMENT = "it's a\\\\b!";

const canRun = ['sshd', 'fish'].every((name) => missingToolReason(name) === undefined);

it.runIf(canRun)('passes arguments and stdin unchanged when the login shell is fish', async () => {
  const sshd = await startSshd('ForceCommand SHELL=/usr/bin/fish exec fish -N -c "$SSH_ORIGINAL_COMMAND"');
  onTestFinished(sshd.close);
  const { connection } = openSshPool(sshd.configFile);
  const command = ['sh', '-c', 'printf %s "$0"; cat; exit 3', TRICKY_ARGUMENT];
  expect(await connection.run(command, { ...RUN_OPTIONS, input: ' input' })).toMatchObject({
    stdout: `${TRICKY_ARGUMENT} input`,
    exitCode: 3,
  });
  const opened = await connection.open(command);
  if (!opened.ok) throw new Error(opened.failure.detail);
  opened.command.stdin.end(' stream');
  expect(await text(opened.command.stdout)).toBe(`${TRICKY_ARGUMENT} stream`);
});
