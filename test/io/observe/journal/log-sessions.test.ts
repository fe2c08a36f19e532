/** Tests the sessions that stream a journal to the log view, with the real ssh client and scripted SSH servers. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ServerChannel } from 'ssh2';
import { expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { LogBatches, LogPart, LogRequest, LogSource } from '../../../../src/logs/log-types.ts';
import { createLogSessions, type LogSessions } from '../../../../src/observe/journal/log-sessions.ts';
import { createSshPool, type SshPool } from '../../../../src/observe/ssh/pool.ts';
import { finishCommand, type SshServer, startSshServer } from '../../../helpers/ssh-server.ts';
import { waitFor } from '../../../helpers/wait-for.ts';

type SessionOutput = {
  readonly delivered: LogBatches[];
  readonly texts: () => readonly string[];
  readonly source: () => LogSource | undefined;
  readonly droppedCount: () => number;
};

const startServer = async (exec: (command: string, channel: ServerChannel) => void): Promise<SshServer> => {
  const server = await startSshServer({ exec });
  onTestFinished(() => server.close());
  return server;
};

/** Opens log session 7 for a.service on this server, and collects what it delivers. */
const openLogSession = async (
  server: SshServer,
  mode: LogRequest['mode'],
  change: Partial<LogPart> = {},
  sudo = false,
): Promise<{
  readonly received: SessionOutput;
  readonly sessions: LogSessions;
  /**
   * Closes the connections and opens those to another server, or none, as a changed configuration does, but only after
   * `meanwhile` has ended.
   */
  readonly reconnect: (to: SshServer | undefined, meanwhile?: () => Promise<unknown>) => Promise<void>;
  readonly allowSudo: () => void;
}> => {
  const runtimeDir = mkdtempSync(join(tmpdir(), 'pt-run-'));
  let sessions: LogSessions | undefined;
  let maySudo = sudo;
  const poolFor = ({ configFile }: SshServer): SshPool =>
    createSshPool({
      nodes: [{ name: 'node01', target: 'node01' }],
      ssh: { configFile, options: [], connectTimeoutMs: 3000, maxChannels: 2 },
      runtimeDir,
      clock: systemClock,
      onState: (node, state) => sessions?.onConnectionState(node, state),
    });
  let connections: SshPool | undefined = poolFor(server);
  const connect = async (): Promise<unknown> =>
    connections?.preflight({ interactive: false, write: () => {} });
  const delivered: LogBatches[] = [];
  sessions = createLogSessions({
    connection: (node) => connections?.connection(node),
    sudo: () => maySudo,
    clock: systemClock,
    deliver: (batch) => delivered.push(batch),
  });
  const opened = sessions;
  onTestFinished(async () => {
    opened.close();
    await connections?.close();
    rmSync(runtimeDir, { recursive: true, force: true });
  });
  opened.open({ session: 7, mode, parts: [{ node: 'node01', units: ['a.service'], ...change }] });
  await connect();
  const received: SessionOutput = {
    delivered,
    texts: () =>
      delivered.flatMap(({ batches }) =>
        batches.flatMap(({ entries }) => entries.map(({ line }) => line.text)),
      ),
    source: () => delivered.flatMap(({ sources }) => sources.get('node01') ?? []).at(-1),
    droppedCount: () =>
      delivered.reduce(
        (sum, { batches }) => sum + batches.reduce((total, batch) => total + batch.shed, 0),
        0,
      ),
  };
  return {
    received,
    sessions: opened,
    reconnect: async (to, meanwhile) => {
      const closed = connections?.close();
      connections = to && poolFor(to);
      opened.rebind();
      await meanwhile?.();
      await Promise.all([closed, connect()]);
    },
    allowSudo: () => {
      maySudo = true;
      opened.rebind();
    },
  };
};

const line = (index: number, message: unknown = `line ${index}`): string =>
  `${JSON.stringify({
    __CURSOR: `i=${index}`,
    __REALTIME_TIMESTAMP: String(1_700_000_000_000_000 + index),
    __MONOTONIC_TIMESTAMP: String(index),
    _BOOT_ID: 'a'.repeat(32),
    _SYSTEMD_UNIT: 'a.service',
    MESSAGE: message,
  })}\n`;
/** Returns the journal entries with the numbers `from` up to, but excluding, `to`. */
const journalLines = (from: number, to: number): string =>
  Array.from({ length: to - from }, (_, index) => line(from + index)).join('');

it('a log session follows a journal, and closes its command when it is closed', async () => {
  let channel: ServerChannel | undefined;
  let closed = false;
  const server = await startServer((_command, opened) => {
    channel = opened;
    // The client closes both pipes. This server notices the end of stdin.
    opened.on('end', () => {
      closed = true;
    });
    opened.resume();
    opened.write(journalLines(0, 3));
  });
  const { received, sessions } = await openLogSession(server, 'latest');
  await waitFor(() => expect(received.texts()).toEqual(['line 0', 'line 1', 'line 2']));
  expect(received.source()).toEqual({ state: 'live' });
  channel?.write(line(3));
  await waitFor(() => expect(received.texts()).toHaveLength(4));
  expect(received.delivered.every(({ session }) => session === 7)).toBe(true);
  expect(server.commands().filter((command) => command.startsWith('journalctl'))).toEqual([
    expect.stringMatching(
      /^journalctl --follow --output=json --no-pager .* --boot=all --lines=500 .*--unit=a\.service$/,
    ),
  ]);
  sessions.close();
  await waitFor(() => expect(closed).toBe(true));
});

it('a log session repeats no line after a broken connection, and marks where lines may be missing', async () => {
  let round = 0;
  const server = await startServer((_command, channel) => {
    round += 1;
    channel.write(
      round === 1 ? journalLines(0, 3) : round === 2 ? journalLines(1, 5) : journalLines(900, 902),
    );
  });
  const { received } = await openLogSession(server, 'latest');
  await waitFor(() => expect(received.texts()).toHaveLength(3));
  server.drop();
  await waitFor(() => expect(received.texts()).toHaveLength(5));
  const gapCount = (): number =>
    received.delivered.flatMap(({ batches }) => batches).filter(({ gap }) => gap).length;
  expect(gapCount()).toBe(0);
  server.drop();
  await waitFor(() => expect(received.texts()).toHaveLength(7));
  expect(gapCount()).toBe(1);
  expect(received.texts().slice(-4)).toEqual(['line 3', 'line 4', 'line 900', 'line 901']);
}, 60_000);

it('a log session continues over another connection, and neither loses nor repeats a line', async () => {
  const first = await startServer((_command, channel) => void channel.write(journalLines(0, 3)));
  const second = await startServer((_command, channel) => void channel.write(journalLines(0, 5)));
  const unrelatedServer = await startServer(
    (_command, channel) => void channel.write(journalLines(900, 902)),
  );
  const { received, reconnect } = await openLogSession(first, 'latest');
  await waitFor(() => expect(received.texts()).toHaveLength(3));
  await waitFor(() => expect(received.source()).toEqual({ state: 'live' }));
  await reconnect(second, () => waitFor(() => expect(received.source()).toEqual({ state: 'opening' })));
  await waitFor(() => expect(received.texts()).toHaveLength(5));
  await waitFor(() => expect(received.source()).toEqual({ state: 'live' }));
  expect(received.texts()).toEqual([0, 1, 2, 3, 4].map((index) => `line ${index}`));
  const gapCount = (): number =>
    received.delivered.flatMap(({ batches }) => batches).filter(({ gap }) => gap).length;
  expect(gapCount()).toBe(0);
  await waitFor(() => expect(first.open()).toBe(0));

  await reconnect(undefined);
  await waitFor(() =>
    expect(received.source()).toMatchObject({ detail: 'the configuration has no ssh to it' }),
  );
  await reconnect(unrelatedServer);
  await waitFor(() => expect(received.source()).toEqual({ state: 'live' }));
  await waitFor(() => expect(received.texts().slice(5)).toEqual(['line 900', 'line 901']));
  expect(gapCount()).toBe(1);
}, 60_000);

it('after a reconnect, a log session rereads the journal of the previous boot only if the earlier read was interrupted', async () => {
  const first = await startServer((_command, channel) => void channel.write(line(4)));
  const newestFirst = [4, 3, 2, 1, 0].map((index) => line(index)).join('');
  const second = await startServer((_command, channel) => finishCommand(channel, 0, newestFirst));
  const { received, reconnect } = await openLogSession(first, 'previous');
  await waitFor(() => expect(first.commands()).toHaveLength(1));
  await reconnect(second);
  await waitFor(() => expect(received.source()).toEqual({ state: 'read' }));
  expect(received.texts()).toEqual([0, 1, 2, 3, 4].map((index) => `line ${index}`));
  await reconnect(first);
  await reconnect(undefined);
  expect(received.source()).toEqual({ state: 'read' });
  expect(first.commands()).toHaveLength(1);
}, 60_000);

it('a log session that lacks permission to read the journal retries with sudo as soon as sudo is enabled', async () => {
  const hint = 'Hint: You are currently not seeing messages from other users and the system.\n';
  const server = await startServer((command, channel) => {
    if (command.startsWith('sudo -n ')) channel.write(journalLines(0, 2));
    else finishCommand(channel, 0, '-- No entries --\n', hint);
  });
  const { received, allowSudo } = await openLogSession(server, 'latest');
  await waitFor(() => expect(received.source()).toMatchObject({ state: 'failed' }));
  allowSudo();
  await waitFor(() => expect(received.source()).toEqual({ state: 'live' }));
  await waitFor(() => expect(received.texts()).toHaveLength(2));
});

it('a log session limits a flood, counts the dropped lines and delivers small batches', async () => {
  const count = 60_000;
  const server = await startServer((_command, channel) => {
    channel.write(journalLines(0, count));
    channel.write(line(count, 'the last'));
  });
  const { received } = await openLogSession(server, 'latest');
  await waitFor(() => expect(received.texts().at(-1)).toBe('the last'));
  // The first 500 lines are older than the session, so those left out of them are not counted.
  const accountedLines = received.texts().length + received.droppedCount();
  expect(accountedLines).toBeLessThanOrEqual(count + 1);
  expect(accountedLines).toBeGreaterThanOrEqual(count + 1 - 500);
  for (const { batches } of received.delivered) {
    for (const { entries } of batches) expect(entries.length).toBeLessThanOrEqual(500);
  }
}, 60_000);

it('a log session reads the previous boot once, to its end', async () => {
  const server = await startServer((_command, channel) => finishCommand(channel, 0, journalLines(0, 400)));
  const { received } = await openLogSession(server, 'previous');
  await waitFor(() => expect(received.source()).toEqual({ state: 'read' }));
  expect(received.texts()).toHaveLength(400);
  const [command] = server.commands();
  expect(command).toContain('--boot=-1');
  expect(command).not.toContain('--follow');
});

it('a log session reports when the journal of the previous boot is missing, or unreadable without sudo', async () => {
  const serverWithoutJournal = await startServer((_command, channel) =>
    finishCommand(
      channel,
      1,
      '',
      'Data from the specified boot (-1) is not available: No such boot ID in journal\n',
    ),
  );
  const { received } = await openLogSession(serverWithoutJournal, 'previous');
  await waitFor(() =>
    expect(received.source()).toMatchObject({ detail: 'no journal of the boot before is kept' }),
  );
  const hint = 'Hint: You are currently not seeing messages from other users and the system.\n';
  const closed = await startServer((command, channel) =>
    command.startsWith('sudo -n ')
      ? finishCommand(channel, 0, journalLines(0, 2))
      : finishCommand(channel, 0, '-- No entries --\n', hint),
  );
  const refused = await openLogSession(closed, 'previous');
  await waitFor(() =>
    expect(refused.received.source()).toMatchObject({ detail: 'no permission to read the journal' }),
  );
  const allowed = await openLogSession(closed, 'previous', {}, true);
  await waitFor(() => expect(allowed.received.source()).toEqual({ state: 'read' }));
  expect(allowed.received.texts()).toHaveLength(2);
});

it('a log session for one run of a unit passes the invocation id of that run to journalctl as a filter', async () => {
  const run = 'ab'.repeat(16);
  const server = await startServer((_command, channel) => void channel.write(journalLines(0, 1)));
  const { received } = await openLogSession(server, 'run', { runs: [run] });
  await waitFor(() => expect(received.texts()).toHaveLength(1));
  expect(server.commands().join('\n')).toContain(` '_SYSTEMD_INVOCATION_ID=${run}' + 'INVOCATION_ID=${run}'`);
});
