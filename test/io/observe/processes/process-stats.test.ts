/**
 * Tests the process statistics collector over a real sshd, against a real child process that is suspended or out of
 * file descriptors.
 */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { connect } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { BlindSpotReason } from '../../../../src/observe/collect/blind-spots.ts';
import { partsLine } from '../../../../src/observe/collect/parts.ts';
import { shellOn } from '../../../../src/observe/collect/shell.ts';
import { processStatsCollector } from '../../../../src/observe/processes/process-stats.ts';
import { CONNECTIONS_PARTS } from '../../../../src/observe/sockets/tables.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { openSshPool } from '../../../helpers/ssh-pool.ts';
import { startSshd } from '../../../helpers/sshd.ts';
import { missingToolReason } from '../../../helpers/tool.ts';
import { topologyFromYaml } from '../../../unit/diagnose/shop.ts';
import { makeUnit } from '../../../unit/diagnose/world.ts';

const SERVER_SCRIPT = `const server = require('net').createServer((socket) => socket.on('error', () => {}))
  .listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => console.log(String(server.address().port)))`;

/** Starts a TCP server process as api.service. `listsSockets` returns whether the last collection listed sockets. */
const watchServer = async () => {
  const child = spawn(process.execPath, ['-e', SERVER_SCRIPT], { stdio: ['ignore', 'pipe', 'ignore'] });
  const ended = once(child, 'exit');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await ended;
  });
  const port = Number(String(await once(child.stdout, 'data')));
  const sshd = await startSshd();
  onTestFinished(sshd.close);
  const { connection } = openSshPool(sshd.configFile);
  const runLineSpy = vi.spyOn(connection, 'runLine');
  const topology = topologyFromYaml(
    `{ name: c, services: [{ name: api, unit: api.service, checks: [{ id: up, kind: tcp, port: ${port} }] }] }`,
  );
  const runCollector = collectorOn(processStatsCollector, connection, {
    topology,
    addresses: new Set(['127.0.0.1']),
  });
  const units = [makeUnit('api', { mainPid: child.pid, invocation: 'a1' })];
  const listsSockets = () => runLineSpy.mock.lastCall?.[0].includes('syn-sent');
  return { child, port, listsSockets, processStats: () => runCollector({ snapshot: { atMs: 0, units } }) };
};

const canRun = ['sshd', 'ss', 'prlimit'].every((name) => missingToolReason(name) === undefined);

it.runIf(canRun)(
  'reports a suspended process and its unanswered port until the process resumes',
  async () => {
    const { child, port, processStats, listsSockets } = await watchServer();
    await expect.poll(processStats).toMatchObject({ processes: [], unanswered: [] });
    // From here on, sockets are listed only when the kernel's retransmission counter rises.
    await expect.poll(() => processStats().then(listsSockets)).toBe(false);

    child.kill('SIGSTOP');
    // Once its queue is full, the kernel drops first packets as a firewall does.
    const clients = Array.from({ length: 4 }, () => connect(port, '127.0.0.1').on('error', () => {}));
    onTestFinished(() => {
      for (const client of clients) client.destroy();
    });
    const stuck = {
      processes: [{ unit: 'api.service', invocation: 'a1', fault: 'suspended' }],
      unanswered: [{ host: '127.0.0.1', port }],
    };
    await expect.poll(processStats).toMatchObject(stuck);
    // The port is still reported after the clients have given up.
    for (const client of clients) client.destroy();
    expect(await processStats()).toMatchObject(stuck);

    child.kill('SIGCONT');
    await expect.poll(processStats).toMatchObject({ processes: [], unanswered: [] });
  },
);

it.runIf(canRun && statSync('/proc/self/fd').size > 0)(
  'finds a process that can open no more files',
  async () => {
    const { child, processStats } = await watchServer();
    execFileSync('prlimit', ['--pid', String(child.pid), '--nofile=8:']);
    await expect
      .poll(processStats)
      .toMatchObject({ processes: [{ unit: 'api.service', fault: 'no-files', limit: 8 }] });
  },
);

it.runIf(canRun)('uses the short listing of sockets when the table of all connections fails', async () => {
  const sshd = await startSshd();
  onTestFinished(sshd.close);
  const { connection } = openSshPool(sshd.configFile);
  const runLine = connection.runLine.bind(connection);
  vi.spyOn(connection, 'runLine').mockImplementation((line, options) =>
    runLine(line === partsLine(CONNECTIONS_PARTS) ? 'false' : line, options),
  );
  const runCollector = collectorOn(processStatsCollector, connection);
  await expect.poll(() => runCollector()).toMatchObject({ unanswered: [] });
});

it.runIf(canRun)('reports a blind spot when a forced command on the node refuses the query', async () => {
  const sshd = await startSshd('ForceCommand exit 126');
  onTestFinished(sshd.close);
  const { connection } = openSshPool(sshd.configFile);
  const blindSpots = async () => {
    const reported: BlindSpotReason[] = [];
    await collectorOn(
      processStatsCollector,
      connection,
    )({ shell: shellOn(connection, {}, (reasons) => reported.push(...reasons)) });
    return [...new Set(reported)];
  };
  await expect.poll(blindSpots).toMatchObject([{ why: 'the node refuses the command' }]);
});
