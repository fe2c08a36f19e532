/** Finds and reads the health pages of programs that nobody has described. They answer as the real ones do. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import type { KnownSoftware } from '../../../src/config/topology/known-software.ts';
import { reasonText } from '../../../src/diagnose/reasons/text.ts';
import { chooseChecks } from '../../../src/discovery/choose-checks.ts';
import { probeTargetOf } from '../../../src/discovery/chosen-check.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { interpretResponse } from '../../../src/facts/health-response.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { createProber } from '../../../src/observe/checks/prober.ts';
import { known } from '../../helpers/known.ts';
import { shop } from '../../unit/discovery/shop.ts';

/** With a status of 3xx, the text is the location. */
type Page = readonly [status: number, body: string | object];

const at = { node: 'node01', host: '127.0.0.1' };
const { signal } = new AbortController();

const program = async (pageAt: (path: string) => Page, software?: KnownSoftware) => {
  const server = createServer(({ url = '' }, response) => {
    const [status, body] = pageAt(url);
    const text = typeof body === 'string' ? body : JSON.stringify(body);
    if (status >= 300 && status < 400) response.writeHead(status, { location: text }).end();
    else response.writeHead(status, { 'content-encoding': 'gzip' }).end(gzipSync(text));
  }).listen(0, at.host);
  await once(server, 'listening');
  const prober = createProber({
    tls: { insecure: false },
    timeoutMs: 30_000,
    clock: systemClock,
    random: Math.random,
  });
  onTestFinished(async () => {
    await prober.close();
    server.closeAllConnections();
    server.close();
  });
  const [some] = draftOf(shop()).services;
  if (some === undefined) throw new Error('the shop has no services');
  const ports = new Map([[at.node, [(server.address() as AddressInfo).port]]]);
  const service = { ...some, software, ports, localPorts: [], peerPorts: [] };
  /** Chooses the check. `says` gives its reason at the time of the call. */
  return async () => {
    const [chosen] = await chooseChecks(service, at, prober, signal);
    if (chosen === undefined) throw new Error('no check was chosen');
    const target = probeTargetOf('svc', at, chosen.check);
    const says = async () =>
      reasonText(interpretResponse(target.spec, await prober.probe(target, signal)).reason);
    return { kind: chosen.check.kind, says };
  };
};

const rails = (colour: string) =>
  `<!DOCTYPE html><html><body style="background-color: ${colour}"></body></html>`;
const only =
  (pages: Readonly<Record<string, Page>>) =>
  (path: string): Page =>
    pages[path] ?? [404, ''];

const db = { status: 'DOWN', details: { error: 'Connection to db1:5432 refused' } };

it.each<[string, Page, Page, string]>([
  [
    '/actuator/health',
    [200, { status: 'UP' }],
    [503, { status: 'DOWN', components: { db, diskSpace: { status: 'UP' } } }],
    '503 db is DOWN: Connection to db1:5432 refused',
  ],
  [
    '/api/health',
    [200, { database: 'ok', level: 'warn' }],
    [503, { database: 'failing' }],
    '503 database: failing',
  ],
  ['/api/healthz', [200, { status: 'pass' }], [503, ''], '503 Service Unavailable'],
  ['/api/healthz', [200, { status: 'pass' }], [424, ''], '424 Failed Dependency'],
  [
    '/readyz',
    [200, 'ok'],
    [500, '[+]ping ok\n[-]etcd failed: reason withheld\nreadyz check failed\n'],
    '500 [-]etcd failed: reason withheld',
  ],
  ['/_cluster/health', [200, { status: 'yellow' }], [200, { status: 'red' }], 'status red'],
  ['/health', [200, { status: 'UP', cache: 'down' }], [200, { status: 'DOWN' }], 'status DOWN'],
  ['/health', [200, 'Healthy'], [200, 'Degraded'], 'status Degraded'],
  ['/health', [200, { status: 'pass' }], [200, { status: 'warn' }], 'status warn'],
  [
    '/healthz',
    [200, { ok: true }],
    [200, { ok: false, checks: [{ name: 'queue', healthy: false }] }],
    'queue is not healthy',
  ],
  [
    '/q/health',
    [200, { status: 'UP', checks: [] }],
    [503, { status: 'DOWN', checks: [{ name: 'db', status: 'DOWN' }] }],
    '503 db is DOWN',
  ],
  ...['/healthcheck', '/_health', '/health/ready', '/-/ready', '/livez', '/ping'].map(
    (path): [string, Page, Page, string] => [path, [200, 'OK'], [503, ''], '503 Service Unavailable'],
  ),
  [
    '/status',
    [200, { status: 'ok' }],
    [503, { status: 'down', db }],
    '503 db is DOWN: Connection to db1:5432 refused',
  ],
  ['/up', [200, rails('green')], [500, rails('red')], '500 Internal Server Error'],
  ['/health/', [200, 'working'], [500, 'working'], '500 Internal Server Error'],
])('reads %s with %j, and with %j also if that is its first answer', async (page, well, sick, words) => {
  let now = well;
  const choose = await program((path) => {
    if (path === page) return now;
    if (`${path}/` === page) return [301, page];
    return path === '/login' ? [200, 'Who are you?'] : [302, '/login'];
  });
  const before = await choose();
  now = sick;
  const during = await choose();
  expect([await before.says(), await during.says()]).toEqual([words, words]);
  now = well;
  expect([await before.says(), await during.says()]).toEqual(['', '']);
});

it.each<[string, (path: string) => Page, KnownSoftware?]>([
  ['has the same page at each path', () => [200, { status: 'error' }]],
  ['redirects in a circle', (path) => [302, path]],
  ['has a page for people at /status', only({ '/status': [200, '<h1>Your order is ok</h1>'] })],
  [
    'tells of others at /status',
    only({ '/status': [200, { printers: [{ status: 'ok' }, { status: 'down' }] }] }),
  ],
  ['wants a parameter at /ping', only({ '/ping': [500, 'KeyError: host'] })],
  ['asks for fewer requests', only({ '/api/health': [429, ''], '/ping': [200, 'pong'] })],
  ['is a Caddy without a site at its address', () => [200, ''], known('caddy')],
])('has only the port of a program that %s', async (_, pageAt, software = undefined) => {
  const choose = await program(pageAt, software);
  expect((await choose()).kind).toBe('tcp');
});

it('prefers the page that says "ready" to those that only say "alive", and asks no further', async () => {
  const asked: string[] = [];
  const pages = only({ '/-/healthy': [200, 'OK'], '/-/ready': [503, ''], '/ping': [200, 'pong'] });
  const choose = await program((path) => {
    asked.push(path);
    return pages(path);
  });
  expect(await (await choose()).says()).toBe('503 Service Unavailable');
  expect(asked).not.toContain('/up');
});
