/**
 * Tests when a check asks its node before it connects to a real server. The answers are those of systemd 252. The lab's
 * story socket-units.test.ts uses the real systemd.
 */

import { afterEach, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { createProber } from '../../../../src/observe/checks/prober.ts';
import { createLocalConnection } from '../../../../src/observe/ssh/local-connection.ts';
import { NO_MASTER } from '../../../../src/observe/ssh/master-connection.ts';
import type { RunResult } from '../../../../src/observe/ssh/types.ts';
import { parseSocketUnits } from '../../../../src/observe/systemd/socket-units.ts';
import { createServers } from '../../../helpers/servers.ts';
import { loopbackTarget } from '../../../unit/observe/checks/target.ts';

const servers = createServers();
afterEach(() => servers.closeAll());

const { signal } = new AbortController();

/** A web server behind ledger.socket. A test changes `node`, as an operator would change the real one. */
const startLedger = async (listenHost = '[::]') => {
  const server = await servers.tcp((socket) =>
    socket.on('data', () => socket.write('HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok')),
  );
  const node = { socket: 'active', service: 'active', isAnswering: true, questions: 0 };
  const answer = async (line: string): Promise<RunResult> => {
    if (!node.isAnswering) return { ok: false, failure: NO_MASTER, sent: false, durationMs: 0 };
    const isList = line.includes('Listen');
    node.questions += Number(!isList);
    const stdout = isList
      ? `Listen=${listenHost}:${server.port} (Stream)\nId=ledger.socket\nTriggers=ledger.service\n`
      : `Id=ledger.socket\nActiveState=${node.socket}\n\nId=ledger.service\nActiveState=${node.service}\n`;
    return { ok: true, exitCode: 0, stdout, stderr: '', truncated: false, durationMs: 0 };
  };
  const connection = {
    ...createLocalConnection('node01', 1, systemClock),
    run: (command: readonly string[]) => answer(command.join(' ')),
    runLine: answer,
  };
  const prober = createProber({
    tls: { insecure: false },
    timeoutMs: 30_000,
    clock: systemClock,
    random: Math.random,
    connection: () => connection,
  });
  onTestFinished(prober.close);
  const spec = {
    id: 'health',
    kind: 'http',
    port: server.port,
    path: '/',
    status: [200],
    fields: [],
  } as const;
  const probe = (via?: 'ssh') => prober.probe(loopbackTarget(server.port, spec, { via }), signal);
  return { server, node, probe };
};

const WITHHELD = { failure: { kind: 'not-run', isWithheld: true } };

it.each(['inactive', 'deactivating', 'activating', 'failed'])(
  'makes no connection, directly or from the node, to a service that is %s',
  async (state) => {
    const { server, node, probe } = await startLedger();
    node.service = state;
    expect([await probe(), await probe('ssh')]).toMatchObject([WITHHELD, WITHHELD]);
    expect(server.accepted()).toBe(0);
  },
);

it('asks only before a new connection, also if the service has just closed the old one', async () => {
  const { server, node, probe } = await startLedger();
  expect([await probe(), await probe()]).toMatchObject([{ ok: true }, { ok: true }]);
  expect(node.questions).toBe(1);
  node.service = 'deactivating';
  server.dropConnections();
  expect(await probe()).toMatchObject(WITHHELD);
  expect(server.accepted()).toBe(1);
});

it('makes no connection while the node cannot be asked', async () => {
  const { server, node, probe } = await startLedger();
  node.service = 'inactive';
  await probe();
  node.isAnswering = false;
  expect(await probe()).toMatchObject({ failure: { kind: 'not-sent' } });
  expect(server.accepted()).toBe(0);
});

it.each([
  ['is stopped too', '[::]', 'inactive'],
  ['listens on another address', '192.0.2.1', 'active'],
])('checks the port if the socket unit %s', async (_, listenHost, socketState) => {
  const { node, probe } = await startLedger(listenHost);
  Object.assign(node, { socket: socketState, service: 'inactive' });
  expect(await probe()).toMatchObject({ ok: true });
});

it('lists the addresses of socket units, except those that start a process for each connection', () => {
  const output = [
    'Listen=127.0.0.1:53 (Datagram)\nListen=[::]:53 (Stream)\nListen=/run/dns (Stream)\nId=dns.socket\nTriggers=dns.service',
    'Listen=[::]:6556 (Stream)\nId=agent.socket\nTriggers=',
  ];
  const addresses = [
    { host: '127.0.0.1', port: 53, protocol: 'udp' },
    { port: 53, protocol: 'tcp' },
  ];
  expect(parseSocketUnits(output.join('\n\n'))).toEqual([
    { socket: 'dns.socket', service: 'dns.service', addresses },
  ]);
});
