/** Finds what begins to run on a node after the first search. */
import { readFileSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { discover } from '../../../src/discovery/discover.ts';
import type { DiscoveryResult } from '../../../src/discovery/discovery-result.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { createProber, type Prober } from '../../../src/observe/checks/prober.ts';
import type { SshConnection } from '../../../src/observe/ssh/types.ts';
import { createServers } from '../../helpers/servers.ts';
import { createTestCa } from '../../helpers/tls.ts';
import { chooseFor } from '../../unit/discovery/choose-for.ts';
import { serve } from './serve.ts';

/** `properties` are further lines of `systemctl show`. */
type Unit = {
  readonly name: string;
  readonly active: string;
  readonly port?: number;
  readonly properties?: readonly string[];
};

/** The port of a service with a health page. */
const serveHealth = (): Promise<number> => serve((path) => (path === '/health' ? 200 : 404));

/** A node whose units are those of `units()` at the time of each question. */
const nodeWith = (units: (question: string) => readonly Unit[]): SshConnection => {
  const answer = (question: string): string => {
    if (question.includes('--user')) return '';
    const now = units(question);
    const open = now.flatMap(({ port }) => (port === undefined ? [] : [`LISTEN 0 9 127.0.0.1:${port} *:*`]));
    if (question.includes('list-units')) {
      const running = now.filter(({ active }) => active !== 'inactive');
      const lines = running.map(({ name, active }) => `${name}.service loaded ${active} running ${name}`);
      return ['plasmatop:units', ...lines, 'plasmatop:open', ...open, 'plasmatop:end'].join('\n');
    }
    if (question.includes('plasmatop:units')) {
      const shown = now.map(({ name, active, properties = [] }) =>
        [
          ...[`Id=${name}.service`, 'LoadState=loaded', `ActiveState=${active}`, 'Type=notify'],
          ...['UnitFileState=enabled', `FragmentPath=/etc/systemd/system/${name}.service`, ...properties, ''],
        ].join('\n'),
      );
      return ['plasmatop:units', ...shown, 'plasmatop:end'].join('\n');
    }
    if (!question.includes('plasmatop:open')) return 'plasmatop:connections\nplasmatop:end';
    const listeners = now.flatMap(({ name, port }) =>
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
    runLine: async (question: string) => ({ ok: true, truncated: false, stdout: answer(question) }),
  } as unknown as SshConnection;
};

it('finds what starts, appears or moves later, and removes nothing that is down', async () => {
  const first = await serveHealth();
  const second = await serveHealth();
  const other = await serveHealth();
  const web: Unit = { name: 'web', active: 'active', port: other };
  let units: readonly Unit[] = [web, { name: 'shop', active: 'inactive' }];
  let samples = 0;
  const connection = nodeWith((question) => {
    samples += question.includes('list-units') ? 1 : 0;
    // After the first search, a job runs at each question, but never the same one at two.
    return samples === 0 ? units : [...units, { name: `job${samples}`, active: 'active' }];
  });
  const end = new AbortController();
  const prober = createProber({
    ...{ tls: { insecure: false }, timeoutMs: 1000, clock: systemClock, random: Math.random },
    connection: () => connection,
  });
  onTestFinished(async () => {
    end.abort();
    await prober.close();
  });
  const search = discover({
    nodes: () => [{ name: 'a', address: '127.0.0.1' }],
    ...{ connection: () => connection, prober, signal: end.signal, rounds: 1, watchMs: 5 },
  });
  /** The checked ports of each service, once they are these. */
  const until = async (wanted: Readonly<Record<string, readonly number[]>>): Promise<void> => {
    for (;;) {
      const { value, done } = (await search.next()) as IteratorResult<DiscoveryResult, undefined>;
      if (done === true || value === undefined) throw new Error('the search has ended');
      const ports = value.draft.services.map(({ name }) => [
        name,
        (value.checks.get(name) ?? []).map(({ check }) => check.port),
      ]);
      if (JSON.stringify(Object.fromEntries(ports)) === JSON.stringify(wanted)) return;
    }
  };
  await until({ shop: [], web: [other] });
  units = [web, { name: 'shop', active: 'active', port: first }];
  await until({ shop: [first], web: [other] });
  units = [web, { name: 'shop', active: 'active', port: second }];
  await until({ shop: [second], web: [other] });
  // Both others are down, and systemd has forgotten one of them.
  const third = await serveHealth();
  units = [
    { name: 'shop', active: 'failed' },
    { name: 'cart', active: 'active', port: third },
  ];
  await until({ cart: [third], shop: [second], web: [other] });
}, 30_000);

it('asks for the health again with other TLS settings, and shows what it had until then', async () => {
  const ca = await createTestCa();
  const servers = createServers();
  const { port } = await servers.https(await ca.issue({ names: ['127.0.0.1'] }), (request, response) => {
    response.statusCode = request.url === '/health' ? 200 : 404;
    response.end();
  });
  const connection = nodeWith(() => [{ name: 'web', active: 'active', port }]);
  const common = { timeoutMs: 5000, clock: systemClock, random: Math.random };
  const stranger = createProber({ ...common, tls: { insecure: false } });
  const friend = createProber({ ...common, tls: { insecure: false, ca: ca.cert } });
  const end = new AbortController();
  onTestFinished(async () => {
    end.abort();
    await Promise.all([stranger.close(), friend.close(), servers.closeAll()]);
  });
  let settings = 'without a CA';
  const probe: Prober['probe'] = (target, signal) =>
    (settings === 'without a CA' ? stranger : friend).probe(target, signal);
  const kinds: (readonly string[])[] = [];
  for await (const { checks } of discover({
    nodes: () => [{ name: 'a', address: '127.0.0.1' }],
    ...{ connection: () => connection, prober: { probe, close: async () => {} }, settings: () => settings },
    ...{ signal: end.signal, rounds: 1, watchMs: 5 },
  })) {
    const now = (checks.get('web') ?? []).map(({ check }) => check.kind);
    kinds.push(now);
    if (now.includes('tcp')) settings = 'with the CA';
    if (now.includes('https')) end.abort();
  }
  expect(kinds).toEqual([[], [], ['tcp'], ['https']]);
});

it('asks a MariaDB again that did not let it log in', async () => {
  const servers = createServers();
  let answer = 'mariadb-no-user';
  const { port } = await servers.tcp((socket) => {
    const file = new URL(`../../fixtures/known/${answer}.json`, import.meta.url);
    const { base64 } = JSON.parse(readFileSync(file, 'utf8'));
    socket.once('data', () => socket.end(Buffer.from(base64, 'base64')));
  });
  const connection = nodeWith(() => [{ name: 'mariadb', active: 'active', port }]);
  const common = { timeoutMs: 1000, clock: systemClock, random: Math.random };
  const prober = createProber({ ...common, tls: { insecure: false } });
  const end = new AbortController();
  onTestFinished(async () => {
    await prober.close();
    await servers.closeAll();
  });
  const signal = AbortSignal.any([end.signal, AbortSignal.timeout(4000)]);
  const isOff: unknown[] = [];
  for await (const { checks } of discover({
    nodes: () => [{ name: 'a', address: '127.0.0.1' }],
    ...{ connection: () => connection, prober, signal, rounds: 1, watchMs: 5 },
  })) {
    const [check] = checks.get('mariadb') ?? [];
    if (check === undefined) continue;
    isOff.push(check.isOff);
    if (check.isOff) answer = 'mariadb-replica';
    else end.abort();
  }
  expect(isOff).toEqual([true, undefined]);
});

it('asks a node that comes back at another address there', async () => {
  const units: Unit[] = [{ name: 'web', active: 'active', port: await serveHealth() }];
  const connection = nodeWith(() => units);
  const common = { timeoutMs: 1000, clock: systemClock, random: Math.random };
  const prober = createProber({ ...common, tls: { insecure: false } });
  const end = new AbortController();
  onTestFinished(async () => {
    end.abort();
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
    ...{ signal: end.signal, rounds: 1, watchMs: 5 },
  })) {
    if (checks.has('shop')) end.abort();
    else if (checks.has('web')) {
      address = 'localhost';
      units.push({ name: 'shop', active: 'active', port: await serveHealth() });
    }
  }
  expect(Object.fromEntries(hosts)).toEqual({ web: new Set(['127.0.0.1']), shop: new Set(['localhost']) });
});

it('asks a node that does not answer once at a time', async () => {
  const end = new AbortController();
  const giveUp = Promise.withResolvers<void>();
  let looks = 0;
  const good = nodeWith((question) => {
    looks += question.includes('list-units') ? 1 : 0;
    if (looks === 5) giveUp.resolve();
    if (looks === 10) end.abort();
    return [{ name: 'web', active: 'active' }];
  });
  let asked = 0;
  let now = 0;
  let most = 0;
  const dead = {
    runLine: async (question: string) => {
      if (!question.includes('plasmatop:owners')) return { ok: false };
      [asked, now] = [asked + 1, now + 1];
      most = Math.max(most, now);
      if (asked > 1) await giveUp.promise;
      await setImmediate();
      now -= 1;
      return { ok: false };
    },
  } as unknown as SshConnection;
  const connection = (node: string): SshConnection => (node === 'a' ? good : dead);
  const prober = createProber({
    ...{ tls: { insecure: false }, timeoutMs: 1000, clock: systemClock, random: Math.random, connection },
  });
  onTestFinished(() => prober.close());
  const nodes = ['a', 'b'].map((name) => ({ name, address: '127.0.0.1' }));
  const search = discover({
    ...{ nodes: () => nodes, connection, prober, signal: end.signal, rounds: 1, watchMs: 5 },
  });
  for await (const { silent } of search) expect(silent).toHaveLength(1);
  expect(asked).toBeGreaterThan(2);
  expect(most).toBe(1);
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
  const end = new AbortController();
  onTestFinished(async () => {
    end.abort();
    await prober.close();
  });
  const search = discover({
    nodes: () => [{ name: 'a', address: '127.0.0.1' }],
    ...{ connection: () => connection, prober, signal: end.signal, rounds: 1, watchMs: 5 },
  });
  return async (isWanted: (found: DiscoveryResult) => unknown): Promise<DiscoveryResult> => {
    for (;;) {
      const { value } = await search.next();
      if (value === undefined) throw new Error('the search has ended');
      if (isWanted(value)) return value;
    }
  };
};

it('chooses a check again if it was chosen from a failing response', async () => {
  let isReady = false;
  const paths: string[] = [];
  const port = await serve((path) => {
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

it('accepts any front page below 500 from a load balancer, and never chooses one that answers 400', async () => {
  const checkOf = async (status: number) => {
    const [chosen] = await chooseFor('haproxy.service', await serve(() => status));
    return [chosen?.check.kind, chosen?.isProvisional];
  };
  expect(await checkOf(300)).toEqual(['http', undefined]);
  expect(await checkOf(418)).toEqual(['http', undefined]);
  expect(await checkOf(503)).toEqual(['http', true]);
  expect(await checkOf(400)).toEqual(['tcp', undefined]);
});

it('forgets what existed only during the boot', async () => {
  const properties = ['WantedBy=multi-user.target'];
  let hasHealthPage = false;
  const port = await serve((path) => (hasHealthPage && path === '/health' ? 200 : 404));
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
