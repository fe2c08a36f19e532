/**
 * Tests that discovery remembers rejected requests in a state file and does not repeat them at every start. The
 * tests count the requests that reach local servers.
 */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { knownSoftware } from '../../../src/config/topology/known-software.ts';
import { chooseChecks } from '../../../src/discovery/choose-checks.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { skipRejected } from '../../../src/discovery/rejections.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { createProber, type Prober } from '../../../src/observe/checks/prober.ts';
import { createServers } from '../../helpers/servers.ts';
import { recordedShopNodes } from '../../unit/discovery/shop.ts';
import { serveHttpStatus } from './serve.ts';

const servers = createServers();
afterEach(() => servers.closeAll());

const MINUTE_MS = 60_000;
const { signal } = new AbortController();

/** Each call of `start` is a new start with the same state file. It returns the kinds of the chosen checks. */
const discoveryFor = (name: string, ports: readonly number[], known = knownSoftware(name)) => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-rejections-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'rejected');
  const contacted = new Set<number>();
  const [templateService] = draftOf(recordedShopNodes()).services;
  if (templateService === undefined) throw new Error('the shop has no services');
  const start = async ({ nowMs = 0, readyUs = 1, password = '', timeoutMs = 30_000, isNew = false } = {}) => {
    const prober = createProber({
      tls: { insecure: false },
      timeoutMs,
      clock: systemClock,
      random: Math.random,
    });
    const unit = {
      ...templateService.unit,
      unit: name,
      program: '',
      readyUs,
      hasJustStarted: isNew || undefined,
    };
    const probeUnlessRejected = skipRejected(
      prober.probe,
      file,
      () => nowMs,
      () => new Map([[name, password]]),
    );
    const probe: Prober['probe'] = (target, abortSignal) => {
      contacted.add(target.port);
      return probeUnlessRejected(target, abortSignal, unit);
    };
    const service = {
      ...templateService,
      software: known,
      ports: new Map([['a', ports]]),
      localPorts: [],
      peerPorts: [],
    };
    const chosen = await chooseChecks(
      service,
      { node: 'a', host: '127.0.0.1' },
      { ...prober, probe },
      signal,
    );
    await prober.close();
    return chosen.flatMap(({ check, isOff }) => (isOff ? [] : check.kind));
  };
  return { start, file, contacted };
};

/** Starts a web server. `requestsOf` runs discovery once and returns the number of requests received. */
const startSite = async (statusOf: (path: string) => number) => {
  const paths: string[] = [];
  const port = await serveHttpStatus((path) => {
    paths.push(path);
    return statusOf(path);
  });
  const { start, file } = discoveryFor('site.service', [port]);
  const requestsOf = async (options?: Parameters<typeof start>[0]): Promise<number> => {
    await start(options);
    return paths.splice(0).length;
  };
  return { start, requestsOf, file };
};

/** A server that keeps the first bytes of each connection that sends any. */
const startRecordingServer = async (reply: (socket: Socket) => void) => {
  const requests: string[] = [];
  const { port } = await servers.tcp((socket) =>
    socket.once('data', (data) => {
      requests.push(data.toString('latin1'));
      reply(socket);
    }),
  );
  return { port, requests };
};

const recordedResponse = (name: string): Buffer => {
  const fixture = new URL(`../../fixtures/known/${name}.json`, import.meta.url);
  return Buffer.from(JSON.parse(readFileSync(fixture, 'utf8')).base64, 'base64');
};

it('discovery retries health paths that returned 404 only at increasing intervals', async () => {
  const { requestsOf } = await startSite(() => 404);
  const counts: number[] = [];
  for (const minutes of [0, 1, 14, 16, 60, 81]) counts.push(await requestsOf({ nowMs: minutes * MINUTE_MS }));
  expect(counts).toEqual([20, 0, 0, 19, 0, 19]);
});

it.each([
  ['a restart of the service', { readyUs: 2 }],
  ['a new password', { password: 'other' }],
  ['the backoff has expired', { nowMs: 16 * MINUTE_MS }],
  ['a step back of the clock', { nowMs: -1 }],
])('finds a new health page after %s', async (_, change) => {
  let page = '';
  const { start } = await startSite((path) => (path === page ? 200 : 404));
  await start();
  page = '/healthz';
  expect([await start(), await start(change)]).toEqual([['tcp'], ['http']]);
});

it('a later discovery requests only the cached health page, and searches again if the cache file is damaged', async () => {
  const { requestsOf, file } = await startSite((path) => (path === '/healthz' ? 200 : 404));
  expect([await requestsOf(), await requestsOf()]).toEqual([14, 1]);
  writeFileSync(file, '[["a", {}]]');
  expect(await requestsOf()).toBe(14);
});

it.each([500, 503, 429])(
  'searches again for a health page after a service returned %d for every path',
  async (errorStatus) => {
    let isUnhealthy = true;
    const { start } = await startSite((path) => (isUnhealthy ? errorStatus : path === '/health' ? 200 : 404));
    expect(await start()).toEqual(['tcp']);
    isUnhealthy = false;
    expect(await start()).toEqual(['http']);
  },
);

it.each([
  [403, 404, 'tcp'],
  [404, 404, 'tcp'],
  [404, 200, 'http'],
])(
  'a second discovery does not request / again after it returned %d (status of /health: %d)',
  async (frontStatus, healthStatus, kind) => {
    const paths: string[] = [];
    const port = await serveHttpStatus((path) => {
      paths.push(path);
      return path === '/health' ? healthStatus : frontStatus;
    });
    const { start } = discoveryFor('nginx.service', [port]);
    expect([await start(), await start()]).toEqual([[kind], [kind]]);
    expect(paths.filter((path) => path === '/')).toHaveLength(1);
    expect(paths).toContain('/health');
  },
);

it('sends one line without headers, and no TLS, to a program that answers in another protocol', async () => {
  const { port, requests } = await startRecordingServer((socket) => socket.end('UNKNOWN_COMMAND\r\n'));
  const { start } = discoveryFor('queue.service', [port]);
  expect([await start(), await start({ nowMs: 60 * MINUTE_MS })]).toEqual([['tcp'], ['tcp']]);
  expect(requests).toEqual(['GET /no-such-page-of-plasmatop HTTP/1.0\r\n\r\n']);
});

const WEEK_MS = 7 * 24 * 60 * MINUTE_MS;

it('does not ask a port that has answered in another protocol again, not even after a restart', async () => {
  const { port, requests } = await startRecordingServer((socket) => socket.end('UNKNOWN_COMMAND\r\n'));
  const { start } = discoveryFor('queue.service', [port]);
  await start();
  await start({ nowMs: WEEK_MS, readyUs: 2 });
  expect(requests).toHaveLength(1);
});

it.each([
  ['never again during its run', {}, {}, 0],
  ['again after its restart', {}, { readyUs: 2 }, 2],
  ['again if it had only just started', { isNew: true }, {}, 2],
])('asks a program that has dropped the requests %s', async (_, first, second, count) => {
  const { port, requests } = await startRecordingServer((socket) => socket.end());
  const { start } = discoveryFor('store.service', [port]);
  await start(first);
  requests.length = 0;
  await start({ nowMs: WEEK_MS, ...second });
  expect(requests).toHaveLength(count);
});

it.each([88, 139, 445, 464, 389, 3268, 25, 4190])(
  'sends no request to the well-known port %d',
  async (port) => {
    const kinds = new Set<string>();
    const probe: Prober['probe'] = async ({ spec }) => {
      kinds.add(spec.kind);
      return { ok: true, atMs: 0, phases: { totalMs: 1 }, response: { kind: 'tcp' } };
    };
    const [template] = draftOf(recordedShopNodes()).services;
    if (template === undefined) throw new Error('the shop has no services');
    const service = { ...template, software: undefined, ports: new Map([['a', [port]]]), peerPorts: [] };
    await chooseChecks(service, { node: 'a', host: '127.0.0.1' }, { probe, close: async () => {} }, signal);
    expect([...kinds]).toEqual(['tcp']);
  },
);

it('sends nothing to a server that sends a greeting first', async () => {
  const received: Buffer[] = [];
  const { port } = await servers.tcp((socket) => {
    socket.on('data', (data: Buffer) => received.push(data)).write('220 mail.example ESMTP\r\n');
  });
  expect([await discoveryFor('mail.service', [port]).start(), received]).toEqual([['tcp'], []]);
});

it.each([
  ['closes the connection', Buffer.of()],
  ['answers with a TLS alert', Buffer.of(0x15, 3, 3, 0, 2, 2, 0x50)],
])(
  'sends only one HTTP request and one TLS handshake in two discoveries if a program %s',
  async (_, reply) => {
    const { port, requests } = await startRecordingServer((socket) => socket.end(reply));
    const { start } = discoveryFor('store.service', [port]);
    expect([await start(), await start()]).toEqual([['tcp'], ['tcp']]);
    expect(requests.map((request) => request.slice(0, 2))).toEqual(['GE', '\x16\x03']);
  },
);

it.each([
  ['postgresql-no-password', 'tcp', 0],
  ['postgresql-full', 'postgresql', 1],
])(
  'after the PostgreSQL response %s, the next discovery chooses a %s check and attempts %d logins',
  async (name, kind, logins) => {
    const { port, requests } = await startRecordingServer((socket) => socket.end(recordedResponse(name)));
    const { start } = discoveryFor('postgresql.service', [port]);
    await start();
    requests.length = 0;
    expect([await start(), requests.length]).toEqual([[kind], logins]);
  },
);

it('repeats a rejected login only once a day', async () => {
  const { port, requests } = await startRecordingServer((socket) =>
    socket.end(recordedResponse('postgresql-no-password')),
  );
  const { start } = discoveryFor('postgresql.service', [port]);
  const logins: number[] = [];
  for (const hours of [0, 1, 23, 25]) {
    await start({ nowMs: hours * 60 * MINUTE_MS });
    logins.push(requests.splice(0).filter((request) => request.includes('user\0plasmatop')).length);
  }
  expect(logins).toEqual([1, 0, 0, 1]);
});

it('sends no HTTP or TLS to the PostgreSQL of a Patroni whose API does not answer', async () => {
  const api = await startRecordingServer((socket) => socket.destroy());
  const database = await startRecordingServer((socket) =>
    socket.end(recordedResponse('postgresql-no-password')),
  );
  const patroni = knownSoftware('patroni.service');
  const checks = patroni?.checks.map((check) => ({
    ...check,
    port: check.kind === 'http' ? api.port : database.port,
  }));
  await discoveryFor(
    'patroni.service',
    [api.port, database.port],
    patroni && checks && { ...patroni, checks },
  ).start();
  expect(database.requests).toEqual([expect.stringContaining('user\0plasmatop')]);
  expect(api.requests.join()).not.toContain('user\0plasmatop');
});

it('does not send HTTP or TLS again to a program that ignores them', async () => {
  const { port, requests } = await startRecordingServer(() => {});
  const { start } = discoveryFor('policy.service', [port]);
  await start({ timeoutMs: 1000 });
  requests.length = 0;
  expect([await start({ timeoutMs: 1000 }), requests]).toEqual([['tcp'], []]);
});

it('searches again for a health page after all pages of a web server hung', async () => {
  let isUnhealthy = true;
  const server = createServer(({ url }, response) => {
    if (!isUnhealthy) response.writeHead(url === '/health' ? 200 : 404).end();
  });
  const { port } = await servers.tcp((socket) => server.emit('connection', socket));
  const { start } = discoveryFor('site.service', [port]);
  expect(await start({ timeoutMs: 1000 })).toEqual(['tcp']);
  isUnhealthy = false;
  expect(await start()).toEqual(['http']);
});

it('discovery probes only the default port of a known program, and not its control port', async () => {
  const clients = await startRecordingServer(() => {});
  const control = await startRecordingServer(() => {});
  const known = { units: ['store'], checks: [{ id: 'clients', kind: 'tcp', port: clients.port }] } as const;
  const { start, contacted } = discoveryFor('store.service', [control.port, clients.port], {
    ...known,
    units: ['store'],
  });
  await start();
  expect([...contacted]).toEqual([clients.port]);
});
