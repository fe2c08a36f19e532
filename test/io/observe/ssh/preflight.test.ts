/**
 * Runs the ssh preflight in a real pty, where ssh can prompt the operator before the console takes over the
 * terminal.
 */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type IPty, spawn } from '@lydell/node-pty';
import { afterEach, expect, it } from 'vitest';
import { startNodeBehindJumpHost } from '../../../helpers/jump-host.ts';
import { type SshServer, startSshServer } from '../../../helpers/ssh-server.ts';
import { waitFor } from '../../../helpers/wait-for.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

type PreflightSession = {
  readonly server: SshServer;
  readonly terminal: IPty;
  readonly screen: () => string;
  readonly ended: Promise<void>;
};

/** Connects to nodes with an unknown host key, and resolves when the first question is on the terminal. */
const startWithUnknownHostKey = async (...names: readonly string[]): Promise<PreflightSession> => {
  const server = await startSshServer({ known: 'nothing' });
  cleanups.push(() => server.close());
  return { server, ...(await startUntilPrompt(server.configFile, names, 'continue connecting (yes/no')) };
};

/**
 * Runs the preflight script in a pty until `prompt` appears. After logging in, the script runs a command and prints
 * "closed".
 */
const startUntilPrompt = async (
  configFile: string,
  names: readonly string[],
  prompt: string,
): Promise<Omit<PreflightSession, 'server'>> => {
  const runtimeDir = mkdtempSync(join(tmpdir(), 'pt-run-'));
  cleanups.push(() => rmSync(runtimeDir, { recursive: true, force: true }));
  const script = fileURLToPath(new URL('../../../fixtures/ssh/ask.ts', import.meta.url));
  const argv = ['--no-warnings', script, configFile, runtimeDir, ...names];
  const terminal = spawn(process.execPath, argv, { cols: 200 });
  let text = '';
  terminal.onData((chunk) => {
    text += chunk;
  });
  const ended = new Promise<void>((resolve) => terminal.onExit(() => resolve()));
  cleanups.push(() => terminal.kill('SIGKILL'));
  await waitFor(() => expect(text).toContain(prompt));
  return { terminal, screen: () => text, ended };
};

it('the preflight asks about an unknown host key, and commands run after a yes', async () => {
  const { server, terminal, screen, ended } = await startWithUnknownHostKey('node01');
  expect(screen()).toContain('says node01: Host key verification failed.');
  terminal.write('yes\r');
  await waitFor(() => expect(screen()).toContain('closed'));
  expect(screen()).toContain('"stdout":"hello\\n"');
  expect(readFileSync(join(server.directory, 'known_hosts'), 'utf8')).toContain('ssh-ed25519');
  await ended;
});

it('the preflight asks once for the code of a jump host, for all nodes behind it', async () => {
  const { configFile, jump, node } = await startNodeBehindJumpHost({ code: '123456' });
  const { terminal, screen, ended } = await startUntilPrompt(
    configFile,
    ['node01', 'node02', 'node03'],
    'Code: ',
  );
  terminal.write('123456\r');
  await ended;
  expect(screen()).toContain('"stdout":"hello\\n"');
  expect(screen().match(/\w+(?=: ssh may prompt you now)/gu)).toEqual(['jump']);
  expect([jump.enteredCodes(), node.connections()]).toEqual([['123456'], 3]);
});

it('the preflight skips the remaining nodes after Ctrl-C at a prompt', async () => {
  const { terminal, screen, ended } = await startWithUnknownHostKey('node01', 'node02');
  terminal.write('\u0003');
  await waitFor(() => expect(screen()).toMatch(/closed|node02: ssh may prompt you now/));
  expect(screen()).not.toContain('node02: ssh may prompt you now');
  await ended;
});

it('the preflight aborts an open prompt on SIGTERM', async () => {
  const { terminal, screen, ended } = await startWithUnknownHostKey('node01', 'node02');
  process.kill(terminal.pid, 'SIGTERM');
  await waitFor(() => expect(screen()).toContain('closed'));
  expect(screen()).not.toContain('node02: ssh may prompt you now');
  await ended;
});
