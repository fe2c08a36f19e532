/** Tests checks that run through ssh port forwarding or as remote commands, with a real ssh client and sshd. */

import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Answer, streamDecode, streamEncode } from 'dns-packet';
import { afterEach, describe, expect, it } from 'vitest';
import type { KnownSoftware } from '../../../../src/config/topology/known-software.ts';
import { chooseCommands } from '../../../../src/discovery/choose-commands.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { CheckTarget } from '../../../../src/model/inventory.ts';
import type { CheckSpec } from '../../../../src/model/topology.ts';
import { createProber, type Prober } from '../../../../src/observe/checks/prober.ts';
import { createSshPool, type SshPool } from '../../../../src/observe/ssh/pool.ts';
import { createServers } from '../../../helpers/servers.ts';
import { startSshd } from '../../../helpers/sshd.ts';
import { createTestCa } from '../../../helpers/tls.ts';
import { missingToolReason } from '../../../helpers/tool.ts';
import { waitFor } from '../../../helpers/wait-for.ts';
import { dnsSpec, jsonSpec, loopbackTarget } from '../../../unit/observe/checks/target.ts';

const servers = createServers();
const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  await servers.closeAll();
});

const signal = new AbortController().signal;
const tcp = { kind: 'tcp', id: 'raft', port: 2380 } as const;
const sshTarget = (port: number, spec: CheckSpec, host = '127.0.0.1'): CheckTarget =>
  loopbackTarget(port, spec, { host, via: 'ssh' });

type Bench = {
  readonly connections: SshPool;
  readonly prober: Prober;
  /** The ssh processes of this bench. */
  readonly sshProcesses: () => readonly { readonly pid: number; readonly args: string }[];
};

const connect = (configFile: string, ca?: string): Bench => {
  const runtimeDir = mkdtempSync(join(tmpdir(), 'pt-way-'));
  const connections = createSshPool({
    nodes: [{ name: 'node01', target: 'node01' }],
    ssh: { configFile, options: [], connectTimeoutMs: 5000, maxChannels: 4 },
    runtimeDir,
    clock: systemClock,
    onState: () => {},
  });
  const prober = createProber({
    tls: { ...(ca !== undefined && { ca }), insecure: false },
    timeoutMs: 8000,
    clock: systemClock,
    random: () => 0.5,
    connection: connections.connection,
  });
  cleanups.push(async () => {
    await prober.close();
    await connections.close();
    rmSync(runtimeDir, { recursive: true, force: true });
  });
  const sshProcesses: Bench['sshProcesses'] = () =>
    execFileSync('ps', ['-eo', 'pid=,args='], { encoding: 'utf8' })
      .split('\n')
      .filter((line) => line.includes(runtimeDir) && /^\s*\d+ ssh /u.test(line))
      .map((line) => ({ pid: Number.parseInt(line, 10), args: line }));
  return { connections, prober, sshProcesses };
};

const startSshdConfig = async (...settings: readonly string[]): Promise<string> => {
  const sshd = await startSshd(...settings);
  cleanups.push(sshd.close);
  return sshd.configFile;
};

describe.skipIf(missingToolReason('sshd') !== undefined)('a check over ssh', () => {
  it('a line check over ssh gets the reply of a server that waits for the client to half-close the connection', async () => {
    const { prober } = connect(await startSshdConfig());
    const { port } = await servers.tcp((socket) => {
      socket.resume().on('end', () => socket.end('role:master\r\n'));
    });
    const fields = [{ name: 'role', role: 'info' }] as const;
    const info = { kind: 'line', id: 'state', port: 6379, send: ['INFO'], fields } as const;
    expect(await prober.probe(sshTarget(port, info), signal)).toMatchObject({
      ok: true,
      response: { json: { role: 'master' } },
    });
  });

  it('a check over ssh passes for an open port, reports a closed port as refused, and leaves no extra ssh process', async () => {
    const { prober, sshProcesses } = connect(await startSshdConfig());
    const { port, accepted } = await servers.tcp((socket) => socket.resume());
    expect(await prober.probe(sshTarget(port, tcp), signal)).toMatchObject({
      ok: true,
      response: { kind: 'tcp' },
    });
    // The server's accept event may come after the client has connected.
    await expect.poll(accepted).toBe(1);
    const closedPort = await servers.closedPort();
    expect(await prober.probe(sshTarget(closedPort, tcp), signal)).toMatchObject({
      failure: {
        kind: 'refused',
        detail: `connect from the node to 127.0.0.1:${closedPort}: Connection refused`,
      },
    });
    await waitFor(() => expect(sshProcesses()).toHaveLength(1));
  });

  it('a check over ssh keeps one HTTPS connection open for all polls, and verifies the certificate', async () => {
    const ca = await createTestCa();
    const { prober, connections, sshProcesses } = connect(await startSshdConfig('MaxSessions 2'), ca.cert);
    const certificate = await ca.issue({ names: ['127.0.0.1'] });
    const { port, accepted, dropConnections } = await servers.https(certificate, (_, response) => {
      response.end('{"status":"healthy"}');
    });
    const checkTarget = sshTarget(port, jsonSpec());
    for (let polls = 0; polls < 3; polls += 1)
      expect(await prober.probe(checkTarget, signal)).toMatchObject({ ok: true });
    expect(accepted()).toBe(1);
    expect(await prober.probe({ ...checkTarget, serverName: 'node02' }, signal)).toMatchObject({
      failure: { kind: 'tls-name' },
    });
    // The forwarded connection uses none of the sessions that sshd allows.
    const running = ['a', 'b'].map((argument) =>
      connections.connection('node01')?.run(['echo', argument], { timeoutMs: 8000 }),
    );
    for (const result of await Promise.all(running)) expect(result).toMatchObject({ ok: true });
    dropConnections();
    expect(await prober.probe(checkTarget, signal)).toMatchObject({ ok: true });
    await prober.close();
    await waitFor(() => expect(sshProcesses()).toHaveLength(1));
  });

  it('a check over ssh queries a DNS server over TCP', async () => {
    const { prober } = connect(await startSshdConfig());
    const answer: Answer = { type: 'A', name: 'health.local', ttl: 1, data: '127.0.0.1' };
    const { port } = await servers.tcp((socket) =>
      socket.on('data', (question: Buffer) => {
        const { id = 0, questions = [] } = streamDecode(question);
        const message = streamEncode({ type: 'response', id, questions, answers: [answer] });
        // TCP may deliver a message in parts.
        socket.write(message.subarray(0, 1));
        setImmediate(() => socket.write(message.subarray(1)));
      }),
    );
    expect(await prober.probe(sshTarget(port, dnsSpec()), signal)).toMatchObject({
      ok: true,
      response: { rcode: 'NOERROR', addresses: ['127.0.0.1'] },
    });
    const silent = await servers.tcp((socket) => socket.end());
    expect(await prober.probe(sshTarget(silent.port, dnsSpec()), signal)).toMatchObject({
      failure: { kind: 'protocol', detail: 'connection reset or closed without an answer' },
    });
  });

  it('a check over ssh queries a gRPC server over HTTP/2', async () => {
    const { prober } = connect(await startSshdConfig());
    const server = createServer((_, response) => {
      response.writeHead(200, { 'content-type': 'application/grpc' });
      response.addTrailers({ 'grpc-status': '0' });
      response.end(Buffer.from('00000000020801', 'hex'));
    }).listen(0, '127.0.0.1');
    cleanups.push(() => server.close());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const spec = { kind: 'grpc', id: 'health', port, service: '', tls: false } as const;
    for (const _ of ['a new connection', 'the same']) {
      expect(await prober.probe(sshTarget(port, spec), signal)).toMatchObject({
        response: { state: 'SERVING' },
      });
    }
  });

  it('a check over ssh suggests AllowTcpForwarding when sshd forbids port forwarding', async () => {
    const { prober } = connect(await startSshdConfig('AllowTcpForwarding no'));
    const { port, accepted } = await servers.tcp((socket) => socket.resume());
    expect(await prober.probe(sshTarget(port, tcp), signal)).toMatchObject({
      failure: {
        kind: 'ssh',
        detail: expect.stringMatching(
          /^its sshd forbids port forwarding – set AllowTcpForwarding/u,
        ) as unknown,
      },
    });
    expect(accepted()).toBe(0);
  });

  it('a check over ssh reports a host name that the node cannot resolve as an ssh failure, not as a refusal', async () => {
    const { prober } = connect(await startSshdConfig());
    const host = 'no-such-host.invalid';
    expect(await prober.probe(sshTarget(80, { ...tcp, host }, host), signal)).toMatchObject({
      failure: {
        kind: 'ssh',
        detail: expect.stringContaining('does not know the name no-such-host.invalid') as unknown,
      },
    });
  });

  it('after the ssh master is killed, a check over ssh fails until the connection is reopened, and then passes', async () => {
    const { prober, connections, sshProcesses } = connect(await startSshdConfig());
    const { port } = await servers.tcp((socket) => socket.resume());
    expect(await prober.probe(sshTarget(port, tcp), signal)).toMatchObject({ ok: true });
    const [master] = sshProcesses();
    if (master === undefined) throw new Error('no master');
    process.kill(master.pid, 'SIGKILL');
    await waitFor(() => expect(connections.states().get('node01')?.state).toBe('failed'));
    expect(await prober.probe(sshTarget(port, tcp), signal)).toMatchObject({ failure: { kind: 'ssh' } });
    await waitFor(() => expect(connections.states().get('node01')?.state).toBe('up'));
    expect(await prober.probe(sshTarget(port, tcp), signal)).toMatchObject({ ok: true });
  });
});

describe('a check over ssh of a node without ssh', () => {
  it('a check over ssh of a node without an ssh connection reports that ssh is off, not that the service has failed', async () => {
    const { prober } = connect('/dev/null');
    const result = await prober.probe(loopbackTarget(1, tcp, { via: 'ssh', node: 'node02' }), signal);
    expect(result).toMatchObject({
      failure: { kind: 'ssh', detail: expect.stringContaining('ssh, which is off') as unknown },
    });
  });
});

describe('a command as a check', () => {
  const runCommandCheck = (prober: Prober, argv: readonly string[], timeoutMs = 8000) =>
    prober.probe(
      sshTarget(0, { kind: 'command', id: 'ask', port: 0, run: argv, exit: [0], fields: [], timeoutMs }),
      signal,
    );

  it('a check command receives its arguments unchanged, waits for a free ssh session, and is killed after its timeout', async () => {
    const { prober } = connect(await startSshdConfig('MaxSessions 2'));
    const argv = ['a; b', '$(c)', '*', "'"];
    const results = await Promise.all(argv.map((argument) => runCommandCheck(prober, ['echo', argument])));
    expect(results).toMatchObject(argv.map((body) => ({ ok: true, response: { body } })));
    expect(await runCommandCheck(prober, ['sh', '-c', 'echo no leader >&2; exit 3'])).toMatchObject({
      failure: { kind: 'status', detail: 'no leader' },
    });
    expect(await runCommandCheck(prober, ['sh', '-c', 'trap "" TERM; sleep 61.25 | cat'], 300)).toMatchObject(
      {
        failure: { kind: 'hung' },
      },
    );
    expect(execFileSync('ps', ['-eo', 'args='], { encoding: 'utf8' })).not.toMatch(/^sleep 61\.25/mu);
  });

  it('discovery enables a command check whether the command passes or fails, but disables the check if the program is not installed', async () => {
    const { prober } = connect(await startSshdConfig());
    const commands = ['true', 'false', 'no-such-program'].map(
      (id) => ({ id, kind: 'command', port: 0, run: [id] }) as const,
    );
    const known: KnownSoftware = { units: ['mine'], checks: [], commands };
    const chosen = await chooseCommands(
      { name: 'mine', software: known },
      { node: 'node01', host: 'node01' },
      [],
      prober,
      signal,
    );
    expect(chosen.map(({ isOff }) => isOff)).toEqual([undefined, undefined, true]);
  });

  it('a command check is reported as not-run when ForceCommand in sshd replaces the command', async () => {
    const { prober } = connect(await startSshdConfig('ForceCommand true'));
    expect(await runCommandCheck(prober, ['true'])).toMatchObject({ failure: { kind: 'not-run' } });
  });
});
