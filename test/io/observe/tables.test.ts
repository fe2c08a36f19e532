/** Tests the tables that several readers share, with the real `ps` and `ss` over ssh. */

import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { shellOn } from '../../../src/observe/collect/shell.ts';
import { readProcesses } from '../../../src/observe/processes/table.ts';
import { readListeners } from '../../../src/observe/sockets/tables.ts';
import { openSshPool } from '../../helpers/ssh-pool.ts';
import { startSshd } from '../../helpers/sshd.ts';
import { missingToolReason } from '../../helpers/tool.ts';

const connect = async () => {
  const sshd = await startSshd();
  onTestFinished(sshd.close);
  const { connection } = openSshPool(sshd.configFile);
  return { connection, runLine: vi.spyOn(connection, 'runLine') };
};

describe.runIf(['sshd', 'ss'].every((name) => missingToolReason(name) === undefined))('a table', () => {
  it('lists the processes oldest first, with their parents and memory', async () => {
    const { connection } = await connect();
    const processes = (await readProcesses(shellOn(connection))) ?? [];
    const own = processes.find(({ pid }) => pid === process.pid);
    expect(own).toMatchObject({ parent: process.ppid });
    expect(own?.bytes).toBeGreaterThan(10 * 1024 ** 2);
    expect(processes.findLastIndex(({ name }) => name === 'ps')).toBeGreaterThan(
      processes.indexOf(own as never),
    );
  });

  it('is read once for the readers of one round, and again for the next round', async () => {
    const { connection, runLine } = await connect();
    await Promise.all([readListeners(shellOn(connection)), readListeners(shellOn(connection))]);
    expect(runLine).toHaveBeenCalledOnce();

    const server = createServer().listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const ports = async () => (await readListeners(shellOn(connection)))?.tcp.map(({ port }) => port);
    await expect.poll(ports).toContain((server.address() as AddressInfo).port);
  });

  it('reaches the other readers when the first one is cancelled', async () => {
    const { connection } = await connect();
    const first = new AbortController();
    const readings = [shellOn(connection, { signal: first.signal }), shellOn(connection)].map((shell) =>
      readListeners(shell),
    );
    first.abort();
    expect(await Promise.all(readings)).toEqual([
      undefined,
      expect.objectContaining({ tcp: expect.any(Array) }),
    ]);
  });
});
