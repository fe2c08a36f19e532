/** An ssh connection whose commands end with prepared results. */

import type { RunResult, SshConnection } from '../../../../src/observe/ssh/types.ts';

type Exit = Extract<RunResult, { ok: true }>;
type FailureKind = Extract<RunResult, { ok: false }>['failure']['kind'];

export const exited = (exitCode: number, fields: Partial<Exit> = {}): RunResult => ({
  ok: true,
  exitCode,
  stdout: '',
  stderr: '',
  truncated: false,
  durationMs: 1,
  ...fields,
});

export const sshFailed = (kind: FailureKind, { sent }: { sent: boolean }): RunResult => ({
  ok: false,
  failure: { kind, detail: 'ssh error', remedy: '' },
  sent,
  durationMs: 1,
});

/** Returns the `results` in order, and throws if a further command is sent. */
export const scriptedConnection = (node: string, ...results: RunResult[]): SshConnection => {
  const run: SshConnection['run'] = async (command) => {
    const result = results.shift();
    if (result === undefined) throw new Error(`unexpected command: ${command.join(' ')}`);
    return result;
  };
  return { node, run } as SshConnection;
};
