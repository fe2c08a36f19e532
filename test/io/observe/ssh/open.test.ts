/**
 * Tests long-running commands with open streams (`connection.open`), with the real ssh client and an in-process SSH
 * server.
 */

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { afterEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { createSshPool } from '../../../../src/observe/ssh/pool.ts';
import type { OpenCommand, SshConnection } from '../../../../src/observe/ssh/types.ts';
import { type Exec, finishCommand, type SshServer, startSshServer } from '../../../helpers/ssh-server.ts';
import { waitFor } from '../../../helpers/wait-for.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

/** Sends every byte back. */
const echo: Exec = (_command, channel) => {
  channel.pipe(channel);
};

const connect = async (
  exec: Exec,
): Promise<{ readonly server: SshServer; readonly connection: SshConnection }> => {
  const server = await startSshServer({ exec });
  cleanups.push(() => server.close());
  const runtimeDir = mkdtempSync(join(tmpdir(), 'pt-run-'));
  cleanups.push(() => rmSync(runtimeDir, { recursive: true, force: true }));
  const connections = createSshPool({
    nodes: [{ name: 'node01', target: 'node01' }],
    ssh: { configFile: server.configFile, options: [], connectTimeoutMs: 3000, maxChannels: 1 },
    runtimeDir,
    clock: systemClock,
    onState: () => {},
  });
  cleanups.push(() => connections.close());
  await connections.preflight({ interactive: false, write: () => {} });
  const connection = connections.connection('node01');
  if (connection === undefined) throw new Error('no connection');
  return { server, connection };
};

const openCommand = async (connection: SshConnection): Promise<OpenCommand> => {
  const result = await connection.open(['cat', "it's"]);
  if (!result.ok) throw new Error(result.failure.detail);
  return result.command;
};

const collectText = (stdout: Readable): (() => string) => {
  let text = '';
  stdout.on('data', (chunk: Buffer) => {
    text += chunk.toString();
  });
  return () => text;
};

describe('a streaming command', () => {
  it('a streaming command has its arguments quoted, and exchanges data while other commands run', async () => {
    const { server, connection } = await connect((command, channel) =>
      command === 'true' ? finishCommand(channel, 0) : echo(command, channel),
    );
    const command = await openCommand(connection);
    const output = collectText(command.stdout);
    command.stdin.write('one');
    await waitFor(() => expect(output()).toBe('one'));
    // maxChannels is 1, but a command that is left open does not count.
    expect(await connection.run(['true'], { timeoutMs: 5000 })).toMatchObject({ ok: true, exitCode: 0 });
    command.stdin.write('two');
    await waitFor(() => expect(output()).toBe('onetwo'));
    expect(server.commands()[0]).toBe(String.raw`cat 'it'\''s'`);
  });

  it('closing a streaming command ends its session on the server, and leaves the connection up', async () => {
    let isClosedOnServer = false;
    const { connection } = await connect((_command, channel) => {
      channel.resume().write('up');
      channel.on('close', () => {
        isClosedOnServer = true;
      });
    });
    const command = await openCommand(connection);
    await once(command.stdout, 'data');
    command.close();
    await waitFor(() => expect(isClosedOnServer).toBe(true));
    expect(await command.ended).toMatchObject({ kind: 'failed', failure: { kind: 'cancelled' } });
    expect(connection.state()).toMatchObject({ state: 'up' });
  });

  it('a streaming command returns its exit code and its stderr without escape codes', async () => {
    const { connection } = await connect((_command, channel) =>
      finishCommand(channel, 127, '', 'not\u001b[31m found'),
    );
    const { ended } = await openCommand(connection);
    const end = await ended;
    expect(end).toMatchObject({ kind: 'exited', exitCode: 127 });
    expect(JSON.stringify(end)).toContain('not');
    expect(JSON.stringify(end)).not.toContain('\\u001b');
  });

  it('when the connection drops, a streaming command fails as closed', async () => {
    const { server, connection } = await connect(echo);
    const { ended } = await openCommand(connection);
    server.drop();
    expect(await ended).toMatchObject({ kind: 'failed', failure: { kind: 'closed' } });
  });

  it('a streaming command is reported as busy if sshd allows no further session', async () => {
    const { server, connection } = await connect(echo);
    server.refuseSessions(true);
    const { ended } = await openCommand(connection);
    expect(await ended).toMatchObject({ kind: 'failed', failure: { kind: 'busy' } });
  });

  it('a streaming command does not start without a connection', async () => {
    const { server, connection } = await connect(echo);
    server.drop();
    await waitFor(() => expect(connection.state().state).not.toBe('up'));
    expect(await connection.open(['cat'])).toMatchObject({ ok: false, failure: { kind: 'closed' } });
  });
});
