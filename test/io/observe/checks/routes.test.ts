/** Tests which way a check goes to a node behind a jump host, over a real sshd, when no configuration says it. */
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
import { toolOrSkip } from '../../../helpers/tool.ts';
import { shop } from '../../../unit/discovery/shop.ts';
import { jsonSpec, target } from '../../../unit/observe/checks/target.ts';
import { serve } from '../../discovery/serve.ts';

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
const UNKNOWN = 'node01.invalid';
const tcp = { kind: 'tcp', id: 'port', port: 2380 } as const;

type Asked = Partial<CheckTarget> & { readonly timeoutMs?: number };

/** They are not connected yet. */
const linksOf = async (options: readonly string[], ...settings: readonly string[]) => {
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
const probersOf = async (options: readonly string[] = JUMP, ...settings: readonly string[]) => {
  const { connections } = await linksOf(options, ...settings);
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

/** Returns a function that makes one check after the other, with what is known of its way. */
const askWith =
  (prober: Prober) =>
  (port: number, { timeoutMs, ...over }: Asked = {}): Promise<ProbeResult> =>
    prober.probe(
      target(port, { ...tcp, ...(timeoutMs && { timeoutMs }) }, over),
      new AbortController().signal,
    );

const reachNode = async (...how: Parameters<typeof probersOf>) => askWith((await probersOf(...how))());

/** Makes a port drop every new connection, as a firewall does: its queue is full. The kernel then repeats a SYN (02). */
const silence = async (host: string, port: number): Promise<void> => {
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
  const to = `:${port.toString(16).toUpperCase().padStart(4, '0')} 02 `;
  await expect.poll(() => readFileSync('/proc/net/tcp', 'utf8')).toContain(to);
};

/** Lets this host reach a port also at another address. */
const openAt = (host: string, port: number) => servers.tcp((socket) => socket.resume(), host, port);

const open = async (host?: string): Promise<number> =>
  (await servers.tcp((socket) => socket.resume(), host)).port;

describe.skipIf(toolOrSkip('sshd') !== undefined)('a node behind a jump host', () => {
  it('is checked over ssh, from the first time on, if this host does not know its name', async () => {
    const ask = await reachNode();
    const port = await open();
    const carried = { ok: true, fromNode: '127.0.0.1' };
    expect(await ask(port, { host: UNKNOWN })).toMatchObject(carried);
    expect(await ask(port, { host: UNKNOWN })).toMatchObject(carried);
    // From now on, what is down there is down.
    expect(await ask(await servers.closedPort(), { host: UNKNOWN })).toMatchObject({
      fromNode: '127.0.0.1',
      failure: { kind: 'refused' },
    });
  });

  it('is checked over ssh if its ports drop what comes from here', async () => {
    const ask = await reachNode();
    const port = await open();
    await silence('127.0.0.2', port);
    expect(await ask(port, { host: '127.0.0.2', timeoutMs: 1000 })).toMatchObject({
      ok: true,
      fromNode: '127.0.0.1',
    });
  });

  it('is checked at its own address if a service does not listen on loopback', async () => {
    const ask = await reachNode();
    const port = await open('127.0.0.3');
    expect(await ask(port, { host: '127.0.0.3', via: 'ssh' })).toMatchObject({
      ok: true,
      fromNode: '127.0.0.3',
    });
  });

  it('is checked at its own address also if a service has left loopback since', async () => {
    const ask = await reachNode();
    const { port, close } = await servers.tcp((socket) => socket.resume());
    const at = { host: '127.0.0.3', via: 'ssh' } as const;
    expect(await ask(port, at)).toMatchObject({ ok: true, fromNode: '127.0.0.1' });
    await close();
    await servers.tcp((socket) => socket.resume(), at.host, port);
    expect(await ask(port, at)).toMatchObject({ ok: true, fromNode: '127.0.0.3' });
  });

  it('is not checked over ssh if the configuration says direct', async () => {
    const ask = await reachNode();
    const result = await ask(await open(), { host: UNKNOWN, via: 'direct' });
    expect(result).toMatchObject({ failure: { kind: 'dns' } });
    expect(result.fromNode).toBeUndefined();
  });

  it('is checked over ssh if a firewall refuses what comes from here', async () => {
    const ask = await reachNode();
    const carried = { ok: true, fromNode: '127.0.0.1' };
    // Nothing listens at this address, so the kernel refuses as a firewall would.
    expect(await ask(await open(), { host: '127.0.0.2' })).toMatchObject(carried);
  });

  it('is checked over ssh while none of its ports accepts connections from here any more', async () => {
    const ask = await reachNode();
    const host = '127.0.0.2';
    const ports = [await open(), await open()];
    const openAll = () => Promise.all(ports.map((port) => openAt(host, port)));
    /** Where each check got through; undefined: nowhere. */
    const askAll = async () => {
      const found: (string | undefined)[] = [];
      for (const port of ports) {
        const result = await ask(port, { host, id: `svc@node01#${port}` });
        found.push(result.ok ? (result.fromNode ?? 'here') : undefined);
      }
      return found;
    };
    const routes = await openAll();
    expect(await askAll()).toEqual(['here', 'here']);
    await Promise.all(routes.map(({ close }) => close()));
    // A single failure may be a lost packet.
    expect(await askAll()).toEqual([undefined, undefined]);
    expect(await askAll()).toEqual(['127.0.0.1', '127.0.0.1']);
    await openAll();
    expect(await askAll()).toEqual(['here', 'here']);
  });

  it.each(['node01', 'node02'])(
    'has a fault if its port closes while one of %s is still open to this host',
    async (node) => {
      const openProber = await probersOf();
      const host = '127.0.0.2';
      const port = await open();
      const other = await open();
      const route = await openAt(host, port);
      await openAt(host, other);
      let ask = askWith(openProber());
      const askOther = () => ask(other, { host, node, id: `svc@${node}#other` });
      const fault = {
        failure: {
          kind: 'only-local',
          detail: expect.stringMatching(/ECONNREFUSED.*; it answers on node01 itself/u) as unknown,
        },
      };
      expect([await ask(port, { host }), await askOther()]).toMatchObject([{ ok: true }, { ok: true }]);
      await route.close();
      expect(await ask(port, { host })).toMatchObject({ ok: false });
      // The other port is checked less often.
      expect(await ask(port, { host })).toMatchObject(fault);
      expect(await ask(port, { host })).toMatchObject(fault);

      // The fault outlasts a change of the configuration.
      ask = askWith(openProber());
      expect(await ask(port, { host })).toMatchObject({ ok: false });
      expect(await askOther()).toMatchObject({ ok: true });
      expect(await ask(port, { host })).toMatchObject(fault);
    },
  );

  it('is not taken for closed if a service hangs', async () => {
    const ask = await reachNode();
    const { port } = await servers.tcp((socket) => socket.resume());
    const spec = jsonSpec({ kind: 'http', timeoutMs: 300 });
    for (const _ of ['first', 'second']) {
      const result = await ask(port, { spec });
      expect(result).toMatchObject({ failure: { kind: 'timeout' } });
      expect(result.fromNode).toBeUndefined();
    }
  });

  it('is checked over ssh through a ProxyCommand, too, or says why not', async () => {
    const port = await open();
    const ask = await reachNode(PROXY);
    expect(await ask(port, { host: UNKNOWN })).toMatchObject({ ok: true, fromNode: '127.0.0.1' });
    const forbidden = await reachNode(PROXY, 'AllowTcpForwarding no');
    expect(await forbidden(port, { host: UNKNOWN })).toMatchObject({
      failure: {
        kind: 'dns',
        detail: expect.stringMatching(/ENOTFOUND.*; over ssh: .*set AllowTcpForwarding local/u) as unknown,
      },
    });
  });

  it('is searched for services in the same way, so that their checks name no host', async () => {
    const port = await serve((path) => (path === '/health' ? 200 : 404));
    const [some] = draftOf(shop()).services;
    if (some === undefined) throw new Error('the shop has no services');
    const service = { ...some, software: undefined, ports: new Map([['node01', [port]]]) };
    const at = { node: 'node01', host: UNKNOWN };
    const chosen = await chooseChecks(
      { ...service, localPorts: [], peerPorts: [] },
      at,
      (await probersOf())(),
      new AbortController().signal,
    );
    expect(chosen.map(({ check }) => check)).toEqual([{ id: 'health', kind: 'http', port, path: '/health' }]);
  });

  it('is not taken for closed if its port gives no answer on the node either', async () => {
    const ask = await reachNode();
    const result = await ask(await servers.closedPort(), { host: UNKNOWN });
    expect(result).toMatchObject({ failure: { kind: 'dns' } });
    expect(result.fromNode).toBeUndefined();
  });
});

describe.skipIf(toolOrSkip('sshd') !== undefined)('a node that ssh reaches without a jump host', () => {
  it('is known to be behind one once ssh connects with a changed ssh_config', async () => {
    const { connections, configFile } = await linksOf([]);
    const connection = connections.connection('node01');
    expect(await connection?.isIndirect()).toBe(false);
    appendFileSync(configFile, 'Host node01\n  ProxyJump jump\n');
    await connections.preflight({ interactive: false, write: () => {} });
    expect(await connection?.isIndirect()).toBe(true);
  });

  it('has a port that answers only on the node, if the same port of a peer is open', async () => {
    const ask = await reachNode([]);
    const port = await open();
    await silence('127.0.0.2', port);
    const filtered = () => ask(port, { host: '127.0.0.2', timeoutMs: 1000 });
    expect([await filtered(), await filtered()]).toMatchObject(
      Array(2).fill({ failure: { kind: 'timeout' } }),
    );
    await ask(port, { node: 'node02', id: 'svc@node02#port' });
    expect(await filtered()).toMatchObject({ failure: { kind: 'only-local' } });
  });

  it('reports a timeout without waiting for a login that is still in progress', async () => {
    const silentSshd = await open();
    const { connections } = await linksOf([`Port=${silentSshd}`]);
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
      await check(target(2380, tcp, { node, id: `svc@${node}#port` }), probe, new AbortController().signal);

    expect(routes).toEqual([undefined, undefined, undefined]);
  });

  it('gets no check over ssh for a port that only it keeps closed to this host', async () => {
    const prober = (await probersOf([]))();
    const port = await serve((path) => (path === '/health' ? 200 : 404));
    const [some] = draftOf(shop()).services;
    if (some === undefined) throw new Error('the shop has no services');
    const ports = new Map(['node01', 'node02'].map((node) => [node, [port]]));
    const service = { ...some, software: undefined, ports, localPorts: [], peerPorts: [] };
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

  it('is checked from here: what drops the checks is in the way of others, too', async () => {
    const ask = await reachNode([]);
    const result = await ask(await open(), { host: UNKNOWN });
    expect(result).toMatchObject({ failure: { kind: 'dns' } });
    expect(result.fromNode).toBeUndefined();
  });
});
