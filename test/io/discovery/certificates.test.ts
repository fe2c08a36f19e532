/** Chooses the checks of services with expired certificates, several TLS ports or several sites on one port. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { afterEach, beforeAll, expect, it, onTestFinished } from 'vitest';
import { withCertificateChecks } from '../../../src/discovery/choose-certificates.ts';
import { chooseChecks } from '../../../src/discovery/choose-checks.ts';
import { probeTargetOf } from '../../../src/discovery/chosen-check.ts';
import { type DraftService, draftOf } from '../../../src/discovery/draft.ts';
import { PortProtocols } from '../../../src/discovery/port-protocols.ts';
import { skipRejected } from '../../../src/discovery/rejections.ts';
import { withRequestableNames } from '../../../src/discovery/server-configuration.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { createProber, type Prober } from '../../../src/observe/checks/prober.ts';
import type { Site } from '../../../src/observe/servers/types.ts';
import { createServers } from '../../helpers/servers.ts';
import { createTestCa, type IssuedCertificate, type TestCa } from '../../helpers/tls.ts';
import { recordedShopNodes } from '../../unit/discovery/shop.ts';
import { serveHttpStatus } from './serve.ts';

const EXPIRED = { notBefore: new Date(0), notAfter: new Date(Date.now() - 60_000) };
const member = { node: 'node01', host: '127.0.0.1' };
const { signal } = new AbortController();
const servers = createServers();
let ca: TestCa;

beforeAll(async () => {
  ca = await createTestCa('Private CA');
});
afterEach(() => servers.closeAll());

const servePages = async (certificate: IssuedCertificate): Promise<number> =>
  (await servers.https(certificate, (_, response) => response.end('page'))).port;

/** Chooses the checks of nginx with these `sites`, or else of an unknown program, and polls each once. */
const chooseAndPoll = async (ports: readonly number[], sites?: readonly Site[]) => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-certificates-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const configuration = sites && { sites, upstreams: [], problems: [] };
  const nodes = recordedShopNodes().map((one) => ({
    ...one,
    units: one.units.map((unit) => ({ ...unit, configuration })),
  }));
  const nginx = draftOf(nodes).services.find(({ name }) => name === 'nginx') as DraftService;
  const unknown = { software: undefined, unit: { ...nginx.unit, unit: 'app.service', program: 'app' } };
  const service = { ...nginx, ports: new Map([['node01', ports]]), ...(!sites && unknown) };
  const prober = createProber({
    tls: { insecure: false },
    timeoutMs: 30_000,
    clock: systemClock,
    random: () => 0.5,
  });
  onTestFinished(() => prober.close());
  const send = skipRejected(prober.probe, join(directory, 'rejected'), Date.now, () => '');
  const probe: Prober['probe'] = (target) => send(target, signal, service.unit);
  const protocols = new PortProtocols(service, nodes);
  const choices = await withCertificateChecks({
    ...{ service, nodes, protocols, members: [member] },
    choices: await chooseChecks(service, member, protocols.watch({ ...prober, probe }), signal),
    probe: (_, check) => probe(probeTargetOf('nginx', member, check), signal),
  });
  const polls = choices.map(async ({ check }) => {
    const result = await prober.probe(probeTargetOf('nginx', member, check), signal);
    const kind = 'onlyDates' in check ? 'dates' : check.kind;
    return [kind, check.site ?? check.port, result.ok ? 'ok' : result.failure.kind];
  });
  return Promise.all(polls);
};

it('keeps the check of a web server whose certificate has expired', async () => {
  const port = await servePages(await ca.issue(EXPIRED));
  expect(await chooseAndPoll([port], [{ names: [], port, isTls: true }])).toEqual([
    ['https', port, 'tls-expired'],
  ]);
});

it('reads the certificate of each further port, and sends no handshake to a port without TLS', async () => {
  const health = await serveHttpStatus((path) => (path === '/health' ? 200 : 404));
  const [valid, expired] = [await servePages(await ca.issue()), await servePages(await ca.issue(EXPIRED))];
  const firstBytes: number[] = [];
  const plain = await servers.tcp((socket) =>
    socket.once('data', (data) => {
      firstBytes.push(Buffer.from(data)[0] ?? 0);
      socket.end('HTTP/1.0 404 Not Found\r\n\r\n');
    }),
  );
  expect(await chooseAndPoll([health, valid, expired, plain.port])).toEqual([
    ['http', health, 'ok'],
    ['dates', valid, 'ok'],
    ['dates', expired, 'tls-expired'],
  ]);
  expect(String.fromCodePoint(...firstBytes)).toBe('G');
});

it('checks a port with an unknown CA by a handshake, which passes', async () => {
  const port = await servePages(await ca.issue());
  expect(await chooseAndPoll([port])).toEqual([['dates', port, 'ok']]);
});

it('reads the certificate of each site on a port, but not a stale default one', async () => {
  const contexts = new Map([
    ['a.example', createSecureContext(await ca.issue({ names: ['a.example'] }))],
    ['b.example', createSecureContext(await ca.issue({ names: ['b.example'], ...EXPIRED }))],
  ]);
  const stale = await ca.issue({ names: ['old.example'], notBefore: new Date(0), notAfter: new Date(1000) });
  const { port } = await servers.tls(
    { ...stale, SNICallback: (name, done) => done(null, contexts.get(name)) },
    (socket) => socket.resume(),
  );
  const sites = [...contexts.keys()].map((name) => ({ names: [name], port, isTls: true }));
  expect(await chooseAndPoll([port], sites)).toEqual([
    ['tcp', port, 'ok'],
    ['dates', 'a.example', 'ok'],
    ['dates', 'b.example', 'tls-expired'],
  ]);
});

it.each(['*.shop.example', '.shop.example'])(
  'reads the certificate of a site that is named only %s',
  async (name) => {
    const wildcard = createSecureContext(await ca.issue({ names: ['*.shop.example'], ...EXPIRED }));
    const { port } = await servers.tls(
      {
        ...(await ca.issue()),
        SNICallback: (requested, done) =>
          done(null, requested.endsWith('.shop.example') ? wildcard : undefined),
      },
      (socket) => socket.resume(),
    );
    const site = withRequestableNames({ names: [name], port, isTls: true });
    expect(await chooseAndPoll([port], [site])).toContainEqual([
      'dates',
      'plasmatop.shop.example',
      'tls-expired',
    ]);
  },
);
