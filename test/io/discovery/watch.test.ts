/**
 * Tests continuous discovery, which picks up changes on a node after the first pass. The nodes are fakes, and their
 * ports are real local servers.
 */

import { readFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { discover } from '../../../src/discovery/discover.ts';
import type { DiscoveryResult } from '../../../src/discovery/discovery-result.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { createProber, type Prober } from '../../../src/observe/checks/prober.ts';
import type { SshConnection } from '../../../src/observe/ssh/types.ts';
import { createServers } from '../../helpers/servers.ts';
import { createTestCa } from '../../helpers/tls.ts';
import { chooseChecksOnLocalPort } from '../../unit/discovery/choose-local-checks.ts';
import { serveHttpStatus } from './serve.ts';

/** `properties` are further lines of `systemctl show`. */
type Unit = {
  readonly name: string;
  readonly active: string;
  readonly port?: number;
  readonly properties?: readonly string[];
};

/** The port of a service with a health page. */
const serveHealth = (): Promise<number> => serveHttpStatus((path) => (path === '/health' ? 200 : 404));

/** A node whose units are those of `units()` at the time of each command. */
const nodeWith = (units: (command: string) => readonly Unit[]): SshConnection => {
  const outputFor = (command: string): string => {
    if (command.includes('--user')) return '';
    const current = units(command);
    const open = current.flatMap(({ port }) =>
      port === undefined ? [] : [`LISTEN 0 9 127.0.0.1:${port} *:*`],
    );
    if (command.includes('list-units')) {
      const running = current.filter(({ active }) => active !== 'inactive');
      const lines = running.map(({ name, active }) => `${name}.service loaded ${active} running ${name}`);
      return ['plasmatop:units', ...lines, 'plasmatop:open', ...open, 'plasmatop:end'].join('\n');
    }
    if (command.includes('plasmatop:units')) {
      const showOutput = current.map(({ name, active, properties = [] }) =>
        [
          ...[`Id=${name}.service`, 'LoadState=loaded', `ActiveState=${active}`, 'Type=notify'],
          ...['UnitFileState=enabled', `FragmentPath=/etc/systemd/system/${name}.service`, ...properties, ''],
        ].join('\n'),
      );
      return ['plasmatop:units', ...showOutput, 'plasmatop:end'].join('\n');
    }
    if (!command.includes('plasmatop:open')) return 'plasmatop:connections\nplasmatop:end';
    const listeners = current.flatMap(({ name, port }) =>
      port === undefined
        ? []
        : [`tcp LISTEN 0 9 0.0.0.0:${port} 0.0.0.0:* cgroup:/system.slice/${name}.service`],
    );
    return [
      ...['plasmatop:addresses', 'plasmatop:open', ...open, 'plasmatop:listeners', ...listeners],
      ...['plasmatop:connections', 'plasmatop:closed', 'plasmatop:end'],
    ].join('\n');
  };
  return {
    state: () => ({ state: 'up' }),
    runLine: async (command: string) => ({ ok: true, truncated: false, stdout: outputFor(command) }),
  } as unknown as SshConnection;
};

it('detects services that start, appear or change port later, and keeps services that are down', async () => {
  const firstPort = await serveHealth();
  const secondPort = await serveHealth();
  const webPort = await serveHealth();
  const web: Unit = { name: 'web', active: 'active', port: webPort };
  let units: readonly Unit[] = [web, { name: 'shop', active: 'inactive' }];
  let samples = 0;
  const connection = nodeWith((command) => {
    samples += command.includes('list-units') ? 1 : 0;
    // After the first pass, each listing shows a different short-lived unit, which must be ignored.
    return samples === 0 ? units : [...units, { name: `job${samples}`, active: 'active' }];
  });
  const controller = new AbortController();
  const prober = createProber({
    ...{ tls: { insecure: false }, timeoutMs: 1000, clock: systemClock, random: Math.random },
    connection: () => connection,
  });
  onTestFinished(async () => {
    controller.abort();
    await prober.close();
  });
  const discovery = discover({
    nodes: () => [{ name: 'a', address: '127.0.0.1' }],
    ...{ connection: () => connection, prober, signal: controller.signal, rounds: 1, watchMs: 5 },
  });
  /** Waits until discovery reports exactly these checked ports for each service. */
  const until = async (wanted: Readonly<Record<string, readonly number[]>>): Promise<void> => {
    for (;;) {
      const { value, done } = (await discovery.next()) as IteratorResult<DiscoveryResult, undefined>;
      if (done === true || value === undefined) throw new Error('the search has ended');
      const ports = value.draft.services.map(({ name }) => [
        name,
        (value.checks.get(name) ?? []).map(({ check }) => check.port),
      ]);
      if (JSON.stringify(Object.fromEntries(ports)) === JSON.stringify(wanted)) return;
    }
  };
  await until({ shop: [], web: [webPort] });
  units = [web, { name: 'shop', active: 'active', port: firstPort }];
  await until({ shop: [firstPort], web: [webPort] });
  units = [web, { name: 'shop', active: 'active', port: secondPort }];
  await until({ shop: [secondPort], web: [webPort] });
  // Both others are down, and systemd has forgotten one of them.
  const cartPort = await serveHealth();
  units = [
    { name: 'shop', active: 'failed' },
    { name: 'cart', active: 'active', port: cartPort },
  ];
  await until({ cart: [cartPort], shop: [secondPort], web: [webPort] });
}, 30_000);

it('chooses checks again when the TLS settings change, and keeps the old check meanwhile', async () => {
  const ca = await createTestCa();
  const servers = createServers();
  const { port } = await servers.https(await ca.issue({ names: ['127.0.0.1'] }), (request, response) => {
    response.statusCode = request.url === '/health' ? 200 : 404;
    response.end();
  });
  const connection = nodeWith(() => [{ name: 'web', active: 'active', port }]);
  const common = { timeoutMs: 5000, clock: systemClock, random: Math.random };
  const proberWithoutCa = createProber({ ...common, tls: { insecure: false } });
  const proberWithCa = createProber({ ...common, tls: { insecure: false, ca: ca.cert } });
  const controller = new AbortController();
  onTestFinished(async () => {
    controller.abort();
    await Promise.all([proberWithoutCa.close(), proberWithCa.close(), servers.closeAll()]);
  });
  let settings = 'without a CA';
  const probe: Prober['probe'] = (target, signal) =>
    (settings === 'without a CA' ? proberWithoutCa : proberWithCa).probe(target, signal);
  const kinds: (readonly string[])[] = [];
  for await (const { checks } of discover({
    nodes: () => [{ name: 'a', address: '127.0.0.1' }],
    ...{ connection: () => connection, prober: { probe, close: async () => {} }, settings: () => settings },
    ...{ signal: controller.signal, rounds: 1, watchMs: 5 },
  })) {
    const current = (checks.get('web') ?? []).map(({ check }) => check.kind);
    kinds.push(current);
    if (current.includes('tcp')) settings = 'with the CA';
    if (current.includes('https')) controller.abort();
  }
  expect(kinds).toEqual([[], [], ['tcp'], ['https']]);
});

it('retries a MariaDB that refused the login, and enables its check on success', async () => {
  const servers = createServers();
  let fixtureName = 'mariadb-no-user';
  const { port } = await servers.tcp((socket) => {
    const file = new URL(`../../fixtures/known/${fixtureName}.json`, import.meta.url);
    const { base64 } = JSON.parse(readFileSync(file, 'utf8'));
    socket.once('data', () => socket.end(Buffer.from(base64, 'base64')));
  });
  const connection = nodeWith(() => [{ name: 'mariadb', active: 'active', port }]);
  const common = { timeoutMs: 1000, clock: systemClock, random: Math.random };
  const prober = createProber({ ...common, tls: { insecure: false } });
  const controller = new AbortController();
  onTestFinished(async () => {
    await prober.close();
    await servers.closeAll();
  });
  const signal = AbortSignal.any([controller.signal, AbortSignal.timeout(4000)]);
  const isOff: unknown[] = [];
  for await (const { checks } of discover({
    nodes: () => [{ name: 'a', address: '127.0.0.1' }],
    ...{ connection: () => connection, prober, signal, rounds: 1, watchMs: 5 },
  })) {
    const [check] = checks.get('mariadb') ?? [];
    if (check === undefined) continue;
    isOff.push(check.isOff);
    if (check.isOff) fixtureName = 'mariadb-replica';
    else controller.abort();
  }
  expect(isOff).toEqual([true, undefined]);
});

it('probes a port with only a TCP check again, unless its connections cause errors', async () => {
  const requests = { plain: 0, sensitive: 0 };
  const unitNamed = async (name: keyof typeof requests): Promise<Unit> => {
    const port = await serveHttpStatus(() => {
      requests[name] += 1;
      return 404;
    });
    return { name, active: 'active', port };
  };
  const units = [await unitNamed('plain'), await unitNamed('sensitive')];
  const connection = nodeWith(() => units);
  const controller = new AbortController();
  const prober = createProber({
    tls: { insecure: false },
    timeoutMs: 1000,
    clock: systemClock,
    random: Math.random,
  });
  const discovery = discover({
    nodes: () => [{ name: 'a', address: '127.0.0.1' }],
    ...{ connection: () => connection, prober, signal: controller.signal, rounds: 1, watchMs: 1 },
    isSensitive: (_, unit) => unit === 'sensitive.service',
  });
  const ended = Readable.from(discovery).toArray();
  onTestFinished(async () => {
    controller.abort();
    await ended;
    await prober.close();
  });
  await expect
    .poll(() => requests.sensitive > 0 && requests.plain > 3 * requests.sensitive, { timeout: 20_000 })
    .toBe(true);
});

it('probes a node at its new address after the address changes', async () => {
  const units: Unit[] = [{ name: 'web', active: 'active', port: await serveHealth() }];
  const connection = nodeWith(() => units);
  const common = { timeoutMs: 1000, clock: systemClock, random: Math.random };
  const prober = createProber({ ...common, tls: { insecure: false } });
  const controller = new AbortController();
  onTestFinished(async () => {
    controller.abort();
    await prober.close();
  });
  let address = '127.0.0.1';
  const hosts = new Map<string, Set<string>>();
  const probe: Prober['probe'] = (target, signal) => {
    hosts.set(target.service, (hosts.get(target.service) ?? new Set()).add(target.serverName));
    return prober.probe(target, signal);
  };
  for await (const { checks } of discover({
    nodes: () => [{ name: 'a', address }],
    ...{ connection: () => connection, prober: { probe, close: async () => {} } },
    ...{ signal: controller.signal, rounds: 1, watchMs: 5 },
  })) {
    if (checks.has('shop')) controller.abort();
    else if (checks.has('web')) {
      address = 'localhost';
      units.push({ name: 'shop', active: 'active', port: await serveHealth() });
    }
  }
  expect(Object.fromEntries(hosts)).toEqual({ web: new Set(['127.0.0.1']), shop: new Set(['localhost']) });
});

it('sends at most one query at a time to an unresponsive node', async () => {
  const controller = new AbortController();
  const giveUp = Promise.withResolvers<void>();
  let listings = 0;
  const healthyNode = nodeWith((command) => {
    listings += command.includes('list-units') ? 1 : 0;
    if (listings === 5) giveUp.resolve();
    if (listings === 10) controller.abort();
    return [{ name: 'web', active: 'active' }];
  });
  let queryCount = 0;
  let inFlight = 0;
  let maxInFlight = 0;
  const unresponsiveNode = {
    runLine: async (command: string) => {
      if (!command.includes('plasmatop:owners')) return { ok: false };
      queryCount += 1;
      inFlight += 1;
      maxInFlight = Math.max(maxInFlight, inFlight);
      if (queryCount > 1) await giveUp.promise;
      await setImmediate();
      inFlight -= 1;
      return { ok: false };
    },
  } as unknown as SshConnection;
  const connection = (node: string): SshConnection => (node === 'a' ? healthyNode : unresponsiveNode);
  const prober = createProber({
    ...{ tls: { insecure: false }, timeoutMs: 1000, clock: systemClock, random: Math.random, connection },
  });
  onTestFinished(() => prober.close());
  const nodes = ['a', 'b'].map((name) => ({ name, address: '127.0.0.1' }));
  const discovery = discover({
    ...{ nodes: () => nodes, connection, prober, signal: controller.signal, rounds: 1, watchMs: 5 },
  });
  for await (const { silent } of discovery) expect(silent).toHaveLength(1);
  expect(queryCount).toBeGreaterThan(2);
  expect(maxInFlight).toBe(1);
});

/** Watches a node until the test ends. The returned function resolves with the first result that `isWanted` accepts. */
const watch = (units: () => readonly Unit[]) => {
  const connection = nodeWith(units);
  const prober = createProber({
    tls: { insecure: false },
    timeoutMs: 5000,
    clock: systemClock,
    random: Math.random,
  });
  const controller = new AbortController();
  onTestFinished(async () => {
    controller.abort();
    await prober.close();
  });
  const discovery = discover({
    nodes: () => [{ name: 'a', address: '127.0.0.1' }],
    ...{ connection: () => connection, prober, signal: controller.signal, rounds: 1, watchMs: 5 },
  });
  return async (isWanted: (found: DiscoveryResult) => unknown): Promise<DiscoveryResult> => {
    for (;;) {
      const { value } = await discovery.next();
      if (value === undefined) throw new Error('the search has ended');
      if (isWanted(value)) return value;
    }
  };
};

it('replaces a provisional check, chosen from a 503 response, once the service is ready', async () => {
  let isReady = false;
  const paths: string[] = [];
  const port = await serveHttpStatus((path) => {
    paths.push(path);
    if (path === '/health') return isReady ? 404 : 503;
    return isReady && path === '/healthz' ? 200 : 404;
  });
  const until = watch(() => [{ name: 'api', active: 'active', port }]);
  const early = await until(({ checks }) => checks.has('api'));
  expect(early.checks.get('api')).toMatchObject([{ check: { path: '/health' }, isProvisional: true }]);
  paths.length = 0;
  const settled = until(({ checks }) => !checks.get('api')?.[0]?.isProvisional);
  // While the response stays the same, no other page is requested.
  await expect.poll(() => paths.length).toBeGreaterThan(2);
  expect(paths.slice(0, 3)).toEqual(['/health', '/health', '/health']);
  isReady = true;
  const late = await settled;
  expect(late.checks.get('api')).toMatchObject([{ check: { path: '/healthz' } }]);
});

it('chooses an HTTP check for the front page of a load balancer, provisionally on status 503, but a TCP check on 400', async () => {
  const checkOf = async (status: number) => {
    const [chosen] = await chooseChecksOnLocalPort('haproxy.service', await serveHttpStatus(() => status));
    return [chosen?.check.kind, chosen?.isProvisional];
  };
  expect(await checkOf(300)).toEqual(['http', undefined]);
  expect(await checkOf(418)).toEqual(['http', undefined]);
  expect(await checkOf(503)).toEqual(['http', true]);
  expect(await checkOf(400)).toEqual(['tcp', undefined]);
});

it('drops units and ports that existed only during boot', async () => {
  const properties = ['WantedBy=multi-user.target'];
  let hasHealthPage = false;
  const port = await serveHttpStatus((path) => (hasHealthPage && path === '/health' ? 200 : 404));
  const api: Unit = { name: 'api', active: 'active', port, properties };
  let units: readonly Unit[] = [
    api,
    { name: 'installer', active: 'active', port: await serveHealth(), properties },
    { name: 'migrate', active: 'activating', properties: [...properties, 'Type=oneshot', 'Job=7'] },
  ];
  const until = watch(() => units);
  await until(({ checks }) => checks.get('api')?.[0]?.check.kind === 'tcp');
  hasHealthPage = true;
  units = [api, { name: 'migrate', active: 'active', properties: [...properties, 'Type=oneshot'] }];
  const { draft, ports = [] } = await until(({ checks }) => checks.get('api')?.[0]?.check.kind === 'http');
  expect(draft.services.map(({ name }) => name)).toEqual(['api']);
  expect(ports.filter(({ unit }) => unit !== 'api.service')).toEqual([]);
});
