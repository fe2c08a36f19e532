/**
 * Tests commands with `isShared`, which reuse one long-lived remote shell instead of opening an ssh session each.
 * Uses the real ssh client and a real shell.
 */

import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { createSshPool } from '../../../../src/observe/ssh/pool.ts';
import { type Exec, finishCommand, realShell, startSshServer } from '../../../helpers/ssh-server.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

const connect = async (exec: Exec = realShell, maxSessions?: number) => {
  const server = await startSshServer({ exec, maxSessions });
  cleanups.push(() => server.close());
  const directory = mkdtempSync(join(tmpdir(), 'pt-run-'));
  cleanups.push(() => rmSync(directory, { recursive: true, force: true }));
  const connections = createSshPool({
    nodes: [{ name: 'node01', target: 'node01' }],
    ssh: { configFile: server.configFile, options: [], connectTimeoutMs: 3000, maxChannels: 2 },
    runtimeDir: directory,
    clock: systemClock,
    onState: () => {},
  });
  cleanups.push(() => connections.close());
  const connection = connections.connection('node01');
  if (connection === undefined) throw new Error('no connection');
  const run = (line: string, options: { readonly timeoutMs?: number; readonly maxBytes?: number } = {}) =>
    connection.runLine(line, { timeoutMs: 20_000, isShared: true, ...options });
  return { server, connections, connection, directory, run };
};

it('repeated commands reuse one session, and each gets its own output', async () => {
  const { server, directory, run } = await connect();
  for (const text of ['one\n', 'two\n', 'no line feed', '']) {
    writeFileSync(join(directory, 'text'), text);
    expect(await run(`cat ${directory}/text; echo "it's" >&2`)).toMatchObject({ ok: true, exitCode: 0 });
    const result = await run(`cat ${directory}/text; echo "it's" >&2`);
    expect(result.ok && result.stdout).toBe(text);
  }
  expect(server.commands()).toHaveLength(1);
});

it('a command in the shared shell has an empty stdin', async () => {
  const { run } = await connect();
  expect(await run('cat; echo end')).toMatchObject({ ok: true, stdout: 'end\n' });
  expect(await run('cat; echo end')).toMatchObject({ ok: true, stdout: 'end\n' });
});

it('the shared shell is replaced after a command times out', async () => {
  const { server, directory, run } = await connect();
  const line = `[ -e ${directory}/hangs ] && sleep 5; echo answered`;
  expect(await run(line)).toMatchObject({ ok: true, stdout: 'answered\n' });
  writeFileSync(join(directory, 'hangs'), '');
  expect(await run(line, { timeoutMs: 300 })).toMatchObject({
    ok: false,
    failure: { kind: 'timeout', detail: 'no answer in 0.3 s' },
  });
  rmSync(join(directory, 'hangs'));
  expect(await run(line)).toMatchObject({ ok: true, stdout: 'answered\n' });
  expect(server.commands()).toHaveLength(2);
});

it('the shared shell truncates output at maxBytes and stays usable', async () => {
  const { server, run } = await connect();
  const line = 'head -c 300000 /dev/zero | tr "\\\\0" x; echo';
  for (let attempt = 0; attempt < 2; attempt += 1) {
    const result = await run(line, { maxBytes: 1000 });
    expect(result).toMatchObject({ ok: true, truncated: true });
    expect(result.ok && result.stdout).toHaveLength(1000);
  }
  expect(server.commands()).toHaveLength(1);
});

it('falls back to one session per command after the node refuses the shared shell once', async () => {
  const { server, run } = await connect((command, channel) => {
    if (command.startsWith('sh ')) finishCommand(channel, 126, '', 'only read-only commands are allowed\n');
    else realShell(command, channel);
  });
  for (let attempt = 0; attempt < 3; attempt += 1)
    expect(await run('echo 1')).toMatchObject({ ok: true, stdout: '1\n' });
  expect(server.commands().map((command) => command.split(' ')[0])).toEqual(['sh', 'echo', 'echo', 'echo']);
});

it('different commands share one session, and each gets its own exit code', async () => {
  const { server, run } = await connect();
  await run('true');
  const line = (code: number) => `printf '%s' 'a\\b  ${code}'; sh -c 'exit ${code}'`;
  expect(await run(line(0))).toMatchObject({ exitCode: 0, stdout: 'a\\b  0' });
  expect(await run(line(127))).toMatchObject({ exitCode: 127, stdout: 'a\\b  127' });
  expect(server.commands()).toHaveLength(1);
  expect(await Promise.all([run(line(1)), run(line(2))])).toMatchObject([{ exitCode: 1 }, { exitCode: 2 }]);
});

it('sends commands without waiting for earlier answers, and gives each its own output and errors', async () => {
  const { server, run } = await connect((command, channel) => {
    // The shell starts only when the separators and all five lines have arrived.
    realShell(`head -n 6 | tac | tac | ${command}`, channel);
  });
  const numbers = [1, 2, 3, 4, 5];
  const results = await Promise.all(
    numbers.map((n) => run(`echo out ${n}; echo error ${n} >&2; (exit ${n})`)),
  );
  expect(results).toMatchObject(
    numbers.map((n) => ({ stdout: `out ${n}\n`, stderr: `error ${n}\n`, exitCode: n })),
  );
  expect(server.commands()).toHaveLength(1);
});

it('the late answer to a cancelled command is not taken for that of the next one', async () => {
  const { connection, directory, run } = await connect();
  const cancellation = new AbortController();
  const line = `touch ${directory}/began; until [ -e ${directory}/go ]; do sleep 0.01; done; echo late`;
  const cancelled = connection.runLine(line, {
    timeoutMs: 20_000,
    isShared: true,
    signal: cancellation.signal,
  });
  await expect.poll(() => existsSync(join(directory, 'began'))).toBe(true);
  cancellation.abort();
  expect(await cancelled).toMatchObject({ failure: { kind: 'cancelled' } });
  const next = run('echo next');
  writeFileSync(join(directory, 'go'), '');
  expect(await next).toMatchObject({ stdout: 'next\n' });
});

it('keeps output that looks like the beginning of the separator', async () => {
  const { run } = await connect();
  expect(await run("printf 'a~'; sleep 0.05; printf '~b~'")).toMatchObject({ stdout: 'a~~b~' });
});

it.each(['2>/dev/null', '2>&1'])(
  'answers every command if a login script has `exec %s`',
  async (redirection) => {
    const { run } = await connect((command, channel) =>
      realShell(`exec ${redirection}; ${command}`, channel),
    );
    const results = await Promise.all([1, 2, 3].map((n) => run(`echo out ${n}; (exit ${n})`)));
    expect(results).toMatchObject([1, 2, 3].map((n) => ({ stdout: `out ${n}\n`, exitCode: n })));
  },
);

it('a hanging command does not block other commands', async () => {
  const { directory, run } = await connect();
  const waiting = run(`until [ -e ${directory}/go ]; do sleep 0.05; done; echo first`);
  expect(await run(`touch ${directory}/go`)).toMatchObject({ exitCode: 0 });
  expect(await waiting).toMatchObject({ stdout: 'first\n' });
});

it('an argument that contains a newline stays one argument', async () => {
  const { run } = await connect();
  expect(await run("printf %s 'a\necho b'")).toMatchObject({ stdout: 'a\necho b' });
});

it('the shell ends with the connection', async () => {
  const { connections, run } = await connect();
  const { stdout: pid } = (await run('echo $$')) as { readonly stdout: string };
  await connections.close();
  await expect.poll(() => existsSync(`/proc/${pid.trim()}`)).toBe(false);
});
