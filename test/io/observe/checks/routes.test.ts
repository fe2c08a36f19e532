/**
 * Tests the automatic choice between a direct check and a check over ssh, with a real sshd. A result with `fromNode`
 * was obtained over ssh. Other loopback addresses stand in for the node's external address.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect as connectTo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { chooseChecks, chooseChecksAmongMembers } from '../../../../src/discovery/choose-checks.ts';
import { draftOf } from '../../../../src/discovery/draft.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { CheckTarget } from '../../../../src/model/inventory.ts';
import type { ProbeResult } from '../../../../src/model/observation.ts';
import { createProber, type Prober } from '../../../../src/observe/checks/prober.ts';
import type { KnownRoutes } from '../../../../src/observe/checks/routes.ts';
import { createRoutes } from '../../../../src/observe/checks/routes.ts';
import { createSshPool } from '../../../../src/observe/ssh/pool.ts';
import { createServers } from '../../../helpers/servers.ts';
import { startSshd } from '../../../helpers/sshd.ts';
import { missingToolReason } from '../../../helpers/tool.ts';
import { recordedShopNodes } from '../../../unit/discovery/shop.ts';
import { jsonSpec, loopbackTarget } from '../../../unit/observe/checks/target.ts';
import { serveHttpStatus } from '../../discovery/serve.ts';

const servers = createServers();
const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  await servers.closeAll();
});

const JUMP = ['ProxyJump=jump'];
const CONNECT =
  'const s = require("net").connect(process.argv[2], process.argv[1]); process.stdin.pipe(s).pipe(process.stdout)';
const PROXY = [`ProxyCommand=${process.execPath} -e '${CONNECT}' %h %p`];
/** A name that only the jump host knows. */
const UNRESOLVABLE_HOST = 'node01.invalid';
const tcp = { kind: 'tcp', id: 'port', port: 2380 } as const;

type TargetOverrides = Partial<CheckTarget> & { readonly timeoutMs?: number };

/** Starts an sshd with these settings, and creates an unconnected pool with these ssh options. */
const createPool = async (options: readonly string[], ...settings: readonly string[]) => {
  const { configFile, close } = await startSshd(...settings);
  const runtimeDir = mkdtempSync(join(tmpdir(), 'pt-routes-'));
  const connections = createSshPool({
    nodes: ['node01', 'node02'].map((name) => ({ name, target: 'node01' })),
    ssh: { configFile, options, connectTimeoutMs: 5000, maxChannels: 4 },
    runtimeDir,
    clock: systemClock,
    onState: () => {},
  });
  cleanups.push(async () => {
    await connections.close();
    await close();
    rmSync(runtimeDir, { recursive: true, force: true });
  });
  return { connections, configFile };
};

/** Returns a function that opens a prober, as a console does at its start and whenever its configuration changes. */
const proberFactory = async (options: readonly string[] = JUMP, ...settings: readonly string[]) => {
  const { connections } = await createPool(options, ...settings);
  await connections.preflight({ interactive: false, write: () => {} });
  const knownRoutes: KnownRoutes = new WeakMap();
  return (): Prober => {
    const prober = createProber({
      tls: { insecure: true },
      timeoutMs: 8000,
      clock: systemClock,
      random: () => 0.5,
      connection: connections.connection,
      knownRoutes,
    });
    cleanups.push(() => prober.close());
    return prober;
  };
};

/** Returns a function that runs a TCP check of a port with this prober, which remembers the route. */
const portCheckerFor =
  (prober: Prober) =>
  (port: number, { timeoutMs, ...overrides }: TargetOverrides = {}): Promise<ProbeResult> =>
    prober.probe(
      loopbackTarget(port, { ...tcp, ...(timeoutMs && { timeoutMs }) }, overrides),
      new AbortController().signal,
    );

const setUpPortChecker = async (...setup: Parameters<typeof proberFactory>) =>
  portCheckerFor((await proberFactory(...setup))());

/** Makes a port drop every new connection, as a firewall does: its queue is full. The kernel then repeats a SYN (02). */
const dropConnections = async (host: string, port: number): Promise<void> => {
  const program = `require('net').createServer().listen({ port: ${port}, host: '${host}', backlog: 1 }, () => console.log('ready'))`;
  const listener = spawn(process.execPath, ['-e', program], { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(listener, 'exit');
  await once(listener.stdout, 'data');
  listener.kill('SIGSTOP');
  const waiting = Array.from({ length: 8 }, () => connectTo(port, host).on('error', () => {}));
  cleanups.push(async () => {
    for (const socket of waiting) socket.destroy();
    listener.kill('SIGKILL');
    await ended;
  });
  const synSentEntry = `:${port.toString(16).toUpperCase().padStart(4, '0')} 02 `;
  await expect.poll(() => readFileSync('/proc/net/tcp', 'utf8')).toContain(synSentEntry);
};

/** Lets this host reach a port also at another address. */
const listenAt = (host: string, port: number) => servers.tcp((socket) => socket.resume(), host, port);

const listenOnFreePort = async (host?: string): Promise<number> =>
  (await servers.tcp((socket) => socket.resume(), host)).port;

describe.skipIf(missingToolReason('sshd') !== undefined)('a node behind a jump host', () => {
  it("a node behind a jump host is checked over ssh from the first probe if the console's host cannot resolve its name", async () => {
    const checkPort = await setUpPortChecker();
    const port = await listenOnFreePort();
    const passedOverSsh = { ok: true, fromNode: '127.0.0.1' };
    expect(await checkPort(port, { host: UNRESOLVABLE_HOST })).toMatchObject(passedOverSsh);
    expect(await checkPort(port, { host: UNRESOLVABLE_HOST })).toMatchObject(passedOverSsh);
    // Once the ssh route is chosen, a failure on the node counts as a real failure.
    expect(await checkPort(await servers.closedPort(), { host: UNRESOLVABLE_HOST })).toMatchObject({
      fromNode: '127.0.0.1',
      failure: { kind: 'refused' },
    });
  });

  it('a node behind a jump host is checked over ssh if direct connections are dropped', async () => {
    const checkPort = await setUpPortChecker();
    const port = await listenOnFreePort();
    await dropConnections('127.0.0.2', port);
    expect(await checkPort(port, { host: '127.0.0.2', timeoutMs: 1000 })).toMatchObject({
      ok: true,
      fromNode: '127.0.0.1',
    });
  });

  it('when a service does not listen on loopback, a check over ssh connects to the address of the node', async () => {
    const checkPort = await setUpPortChecker();
    const port = await listenOnFreePort('127.0.0.3');
    expect(await checkPort(port, { host: '127.0.0.3', via: 'ssh' })).toMatchObject({
      ok: true,
      fromNode: '127.0.0.3',
    });
  });

  it('when a service moves from loopback to the address of its node, the next check over ssh passes at the new address', async () => {
    const checkPort = await setUpPortChecker();
    const { port, close } = await servers.tcp((socket) => socket.resume());
    const endpoint = { host: '127.0.0.3', via: 'ssh' } as const;
    expect(await checkPort(port, endpoint)).toMatchObject({ ok: true, fromNode: '127.0.0.1' });
    await close();
    await servers.tcp((socket) => socket.resume(), endpoint.host, port);
    expect(await checkPort(port, endpoint)).toMatchObject({ ok: true, fromNode: '127.0.0.3' });
  });

  it('a failing check with via: direct does not fall back to ssh, even behind a jump host', async () => {
    const checkPort = await setUpPortChecker();
    const result = await checkPort(await listenOnFreePort(), { host: UNRESOLVABLE_HOST, via: 'direct' });
    expect(result).toMatchObject({ failure: { kind: 'dns' } });
    expect(result.fromNode).toBeUndefined();
  });

  it('a node behind a jump host is checked over ssh if direct connections are refused', async () => {
    const checkPort = await setUpPortChecker();
    const passedOverSsh = { ok: true, fromNode: '127.0.0.1' };
    // Nothing listens at this address, so the kernel refuses as a firewall would.
    expect(await checkPort(await listenOnFreePort(), { host: '127.0.0.2' })).toMatchObject(passedOverSsh);
  });

  it('a node behind a jump host is checked over ssh while all its ports refuse direct connections, and directly once they reopen', async () => {
    const checkPort = await setUpPortChecker();
    const host = '127.0.0.2';
    const ports = [await listenOnFreePort(), await listenOnFreePort()];
    const openAll = () => Promise.all(ports.map((port) => listenAt(host, port)));
    /** Checks every port, and returns the origin of each successful check, or undefined for a failure. */
    const checkAllPorts = async () => {
      const origins: (string | undefined)[] = [];
      for (const port of ports) {
        const result = await checkPort(port, { host, id: `svc@node01#${port}` });
        origins.push(result.ok ? (result.fromNode ?? 'here') : undefined);
      }
      return origins;
    };
    const routes = await openAll();
    expect(await checkAllPorts()).toEqual(['here', 'here']);
    await Promise.all(routes.map(({ close }) => close()));
    // A single failure may be a lost packet.
    expect(await checkAllPorts()).toEqual([undefined, undefined]);
    expect(await checkAllPorts()).toEqual(['127.0.0.1', '127.0.0.1']);
    await openAll();
    expect(await checkAllPorts()).toEqual(['here', 'here']);
  });

  it.each(['node01', 'node02'])(
    'a port that responds over ssh but not directly is reported as remote-connections-fail while another port (on %s) responds directly',
    async (node) => {
      const openProber = await proberFactory();
      const host = '127.0.0.2';
      const port = await listenOnFreePort();
      const otherPort = await listenOnFreePort();
      const route = await listenAt(host, port);
      await listenAt(host, otherPort);
      let checkPort = portCheckerFor(openProber());
      const checkOtherPort = () => checkPort(otherPort, { host, node, id: `svc@${node}#other` });
      const fault = {
        failure: {
          kind: 'remote-connections-fail',
          detail: expect.stringMatching(/ECONNREFUSED.*; it answers on node01 itself/u) as unknown,
        },
      };
      expect([await checkPort(port, { host }), await checkOtherPort()]).toMatchObject([
        { ok: true },
        { ok: true },
      ]);
      await route.close();
      expect(await checkPort(port, { host })).toMatchObject({ ok: false });
      // The other port is checked less often.
      expect(await checkPort(port, { host })).toMatchObject(fault);
      expect(await checkPort(port, { host })).toMatchObject(fault);

      // The fault outlasts a change of the configuration.
      checkPort = portCheckerFor(openProber());
      expect(await checkPort(port, { host })).toMatchObject({ ok: false });
      expect(await checkOtherPort()).toMatchObject({ ok: true });
      expect(await checkPort(port, { host })).toMatchObject(fault);
    },
  );

  it('a direct check does not switch to ssh when a service accepts the connection but hangs', async () => {
    const checkPort = await setUpPortChecker();
    const { port } = await servers.tcp((socket) => socket.resume());
    const spec = jsonSpec({ kind: 'http', timeoutMs: 300 });
    for (const _ of ['first', 'second']) {
      const result = await checkPort(port, { spec });
      expect(result).toMatchObject({ failure: { kind: 'timeout' } });
      expect(result.fromNode).toBeUndefined();
    }
  });

  it('a node behind a ProxyCommand is checked over ssh, and the failure suggests AllowTcpForwarding if sshd forbids forwarding', async () => {
    const port = await listenOnFreePort();
    const checkPort = await setUpPortChecker(PROXY);
    expect(await checkPort(port, { host: UNRESOLVABLE_HOST })).toMatchObject({
      ok: true,
      fromNode: '127.0.0.1',
    });
    const checkWithoutForwarding = await setUpPortChecker(PROXY, 'AllowTcpForwarding no');
    expect(await checkWithoutForwarding(port, { host: UNRESOLVABLE_HOST })).toMatchObject({
      failure: {
        kind: 'dns',
        detail: expect.stringMatching(/ENOTFOUND.*; over ssh: .*set AllowTcpForwarding local/u) as unknown,
      },
    });
  });

  it('when a node name does not resolve locally, discovery finds /health over ssh and chooses a check without a host setting', async () => {
    const port = await serveHttpStatus((path) => (path === '/health' ? 200 : 404));
    const [templateService] = draftOf(recordedShopNodes()).services;
    if (templateService === undefined) throw new Error('the shop has no services');
    const service = { ...templateService, software: undefined, ports: new Map([['node01', [port]]]) };
    const endpoint = { node: 'node01', host: UNRESOLVABLE_HOST };
    const chosen = await chooseChecks(
      { ...service, localPorts: [], peerPorts: [] },
      endpoint,
      (await proberFactory())(),
      new AbortController().signal,
    );
    expect(chosen.map(({ check }) => check)).toEqual([{ id: 'health', kind: 'http', port, path: '/health' }]);
  });

  it('a direct check does not switch to ssh when the port is closed on the node too', async () => {
    const checkPort = await setUpPortChecker();
    const result = await checkPort(await servers.closedPort(), { host: UNRESOLVABLE_HOST });
    expect(result).toMatchObject({ failure: { kind: 'dns' } });
    expect(result.fromNode).toBeUndefined();
  });
});

describe.skipIf(missingToolReason('sshd') !== undefined)(
  'a node that ssh reaches without a jump host',
  () => {
    it('the connection to a node is detected as indirect after ProxyJump is added to ssh_config', async () => {
      const { connections, configFile } = await createPool([]);
      const connection = connections.connection('node01');
      expect(await connection?.isIndirect()).toBe(false);
      appendFileSync(configFile, 'Host node01\n  ProxyJump jump\n');
      await connections.preflight({ interactive: false, write: () => {} });
      expect(await connection?.isIndirect()).toBe(true);
    });

    it('a firewalled port is reported as remote-connections-fail instead of a timeout once the same port responds on another node', async () => {
      const checkPort = await setUpPortChecker([]);
      const port = await listenOnFreePort();
      await dropConnections('127.0.0.2', port);
      const checkFilteredPort = () => checkPort(port, { host: '127.0.0.2', timeoutMs: 1000 });
      expect([await checkFilteredPort(), await checkFilteredPort()]).toMatchObject(
        Array(2).fill({ failure: { kind: 'timeout' } }),
      );
      await checkPort(port, { node: 'node02', id: 'svc@node02#port' });
      expect(await checkFilteredPort()).toMatchObject({ failure: { kind: 'remote-connections-fail' } });
    });

    it('a direct check that times out is not retried over ssh while the ssh login is in progress', async () => {
      const silentSshd = await listenOnFreePort();
      const { connections } = await createPool([`Port=${silentSshd}`]);
      void connections.connection('node01')?.run(['true'], { timeoutMs: 5000 });
      await expect.poll(() => connections.connection('node01')?.state().state).toBe('connecting');
      const check = createRoutes(new WeakMap(), connections.connection, systemClock);
      const routes: CheckTarget['via'][] = [];
      const probe = async ({ node, via }: CheckTarget): Promise<ProbeResult> => {
        routes.push(via);
        const timing = { atMs: 0, phases: { totalMs: 0 } };
        return node === 'node02'
          ? { ...timing, ok: true, response: { kind: 'tcp' } }
          : { ...timing, ok: false, failure: { kind: 'timeout', detail: '' } };
      };

      for (const node of ['node02', 'node01', 'node01'])
        await check(
          loopbackTarget(2380, tcp, { node, id: `svc@${node}#port` }),
          probe,
          new AbortController().signal,
        );

      expect(routes).toEqual([undefined, undefined, undefined]);
    });

    it('discovery sets host: 127.0.0.1 for a port that refuses direct connections, unless the same port is reachable on another node', async () => {
      const prober = (await proberFactory([]))();
      const port = await serveHttpStatus((path) => (path === '/health' ? 200 : 404));
      const [templateService] = draftOf(recordedShopNodes()).services;
      if (templateService === undefined) throw new Error('the shop has no services');
      const ports = new Map(['node01', 'node02'].map((node) => [node, [port]]));
      const service = { ...templateService, software: undefined, ports, localPorts: [], peerPorts: [] };
      const closed = { node: 'node01', host: '127.0.0.2' };
      const hostsWith = async (host: string) =>
        (
          await chooseChecksAmongMembers(
            service,
            closed,
            [closed, { node: 'node02', host }],
            prober,
            new AbortController().signal,
          )
        ).map(({ check }) => check.host);
      expect(await hostsWith('127.0.0.1')).toEqual([undefined]);
      expect(await hostsWith('127.0.0.3')).toEqual(['127.0.0.1']);
    });

    it('without a jump host, a direct check that cannot resolve the node name does not fall back to ssh', async () => {
      const checkPort = await setUpPortChecker([]);
      const result = await checkPort(await listenOnFreePort(), { host: UNRESOLVABLE_HOST });
      expect(result).toMatchObject({ failure: { kind: 'dns' } });
      expect(result.fromNode).toBeUndefined();
    });
  },
);
