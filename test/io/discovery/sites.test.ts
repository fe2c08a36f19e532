/** Chooses the checks of web servers that answer differently under the name of a site, or whose pages hang. */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeAll, expect, it, onTestFinished } from 'vitest';
import { chooseChecks } from '../../../src/discovery/choose-checks.ts';
import { chooseSites } from '../../../src/discovery/choose-sites.ts';
import { probeTargetOf } from '../../../src/discovery/chosen-check.ts';
import { type DraftService, draftOf } from '../../../src/discovery/draft.ts';
import { withMemory } from '../../../src/discovery/memory.ts';
import { skipRejected } from '../../../src/discovery/rejections.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { checksOn } from '../../../src/model/topology/graph.ts';
import { createProber, type Prober } from '../../../src/observe/checks/prober.ts';
import { knownSoftwareNamed } from '../../helpers/known-software.ts';
import { createServers } from '../../helpers/servers.ts';
import { createTestCa, type IssuedCertificate, type TestCa } from '../../helpers/tls.ts';
import { recordedShopNodes } from '../../unit/discovery/shop.ts';
import { serveHttpStatus } from './serve.ts';

const SITE = 'shop.example';
const names = [SITE];
const EXPIRED = { names, notBefore: new Date(0), notAfter: new Date(1000) };
const endpoint = { node: 'node01', host: '127.0.0.1' };
const { signal } = new AbortController();
const servers = createServers();
let trustedCa: TestCa;
let privateCa: TestCa;

beforeAll(async () => {
  [trustedCa, privateCa] = await Promise.all([createTestCa(), createTestCa('Private CA')]);
});
afterEach(() => servers.closeAll());

const proberWith = (timeoutMs = 30_000): Prober => {
  const credentials = new Map([['nginx', { headers: { authorization: 'secret', 'user-agent': 'other' } }]]);
  const tls = { ca: trustedCa.cert, insecure: false };
  const prober = createProber({ tls, credentials, timeoutMs, clock: systemClock, random: () => 0.5 });
  onTestFinished(() => prober.close());
  return prober;
};

const nginxOn = (...ports: readonly number[]): DraftService => ({
  ...(draftOf(recordedShopNodes()).services.find(({ name }) => name === 'nginx') as DraftService),
  ports: new Map([
    ['node01', ports],
    ['node02', ports],
  ]),
});

/** Serves a site on node01 only, chooses its check, and polls it once. `configured`: the names in the configuration. */
const chooseAndPollSite = async (certificate: IssuedCertificate, status = 200, configured = names) => {
  const requests: Parameters<RequestListener>[0]['headers'][] = [];
  const { port } = await servers.https(certificate, ({ headers }, response) => {
    requests.push(headers);
    response.writeHead(headers.host?.startsWith(`${SITE}:`) ? status : 200).end('page');
  });
  const configuration = { sites: [{ names: configured, port, isTls: true }], upstreams: [], problems: [] };
  const nodes = recordedShopNodes().map((one) =>
    one.node === 'node01' ? { ...one, units: one.units.map((unit) => ({ ...unit, configuration })) } : one,
  );
  const service = nginxOn(port);
  const prober = proberWith();
  const chosen = await chooseSites(
    service,
    [endpoint, { ...endpoint, node: 'node02' }],
    nodes,
    (member, check) => prober.probe(probeTargetOf('nginx', member, check), signal),
  );
  const check = chosen[0]?.check;
  const result = check && (await prober.probe(probeTargetOf('nginx', endpoint, check), signal));
  const found = {
    draft: { services: [service], gaps: [] },
    checks: new Map([['nginx', chosen]]),
    nodes,
    silent: [],
  };
  return { check, found, requests, outcome: result?.ok ? 'ok' : result?.failure.kind };
};

it.each([
  ['a trusted certificate', () => trustedCa.issue({ names }), 'ok'],
  ['a private authority', () => privateCa.issue({ names }), 'ok'],
  ['a self-issued certificate', () => privateCa.issue({ names, commonName: 'Private CA' }), 'ok'],
  ['an expired certificate', () => trustedCa.issue(EXPIRED), 'tls-expired'],
  ['an expired certificate of a private authority', () => privateCa.issue(EXPIRED), 'tls-expired'],
  ['the certificate of another site', () => trustedCa.issue(), 'tls-name'],
  ['the private certificate of another site', () => privateCa.issue(), 'tls-name'],
])('classifies the TLS check result of a site with %s', async (_, issue, expected) => {
  expect((await chooseAndPollSite(await issue())).outcome).toBe(expected);
});

it('detects a site that fails only for its Host header, and sends it no credentials', async () => {
  const { outcome, requests } = await chooseAndPollSite(await trustedCa.issue({ names }), 502);
  expect(outcome).toBe('status');
  expect(requests.map((one) => [one['user-agent'], one.authorization])).toEqual(
    requests.map(() => ['plasmatop', undefined]),
  );
});

it.each([
  ['the certificate', []],
  ['an alias that the certificate covers', ['old.example', SITE]],
])('takes the site name from %s', async (_, configured) => {
  expect(await chooseAndPollSite(await trustedCa.issue({ names }), 200, configured)).toMatchObject({
    check: { site: SITE },
    outcome: 'ok',
  });
});

it('finishes the handshake although it refuses the certificate, so that the server logs no error', async () => {
  const finished = Promise.withResolvers<boolean>();
  const { port } = await servers.tls(await privateCa.issue({ names }), (socket) => {
    socket.resume().on('end', () => finished.resolve(true));
  });
  const target = probeTargetOf('nginx', endpoint, { id: 'web', kind: 'https', port, site: SITE });
  expect(await proberWith().probe(target, signal)).toMatchObject({ failure: { kind: 'tls-untrusted' } });
  expect(await finished.promise).toBe(true);
});

it('sends no plain HTTP to a port that the configuration uses for TLS', async () => {
  const { port, accepted } = await servers.tcp((socket) => socket.destroy());
  const probe = skipRejected(proberWith().probe, '/dev/null/rejected', Date.now, () => undefined);
  const configuration = { sites: [{ names, port, isTls: true }], upstreams: [], problems: [] };
  await probe(probeTargetOf('nginx', endpoint, { id: 'web', kind: 'http', port }), signal, {
    ...nginxOn().unit,
    configuration,
  });
  expect(accepted()).toBe(0);
});

it('watches only the certificate of a site whose front page is forbidden', async () => {
  const { check, requests } = await chooseAndPollSite(await trustedCa.issue({ names }), 403);
  expect(check).toMatchObject({ kind: 'tcp', tls: true, site: SITE });
  expect(requests).toHaveLength(1);
});

it('checks a site only on the nodes that serve it, and reports that no trusted CA signed its certificate', async () => {
  const { topology } = toDiscoveredTopology(
    (await chooseAndPollSite(await privateCa.issue({ names }))).found,
  );
  const counts = topology.services.flatMap((one) =>
    ['node01', 'node02'].map((node) => checksOn(one, node).length),
  );
  expect(counts).toEqual([1, 0]);
  expect(topology.missing).toContain(`a trusted CA for the certificate of ${SITE}. If your own CA`);
});

it('a later discovery does not add allowUnknownCa to the check of a site whose certificate was trusted before', async () => {
  const { found, check } = await chooseAndPollSite(await trustedCa.issue({ names }));
  const { memory } = withMemory(found, undefined, 0);
  const relaxedChecks = found.checks
    .get('nginx')
    ?.map((one) => ({ ...one, check: { ...one.check, allowUnknownCa: true } }));
  const { checks } = withMemory(
    { ...found, checks: new Map([['nginx', relaxedChecks ?? []]]) },
    memory,
    1,
  ).found;
  expect(checks.get('nginx')?.map((one) => one.check)).toEqual([check]);
});

/** A web server that never answers the paths for which `hangs` is true, and has no other page. */
const hangingServer = async (hangs: (path: string) => boolean): Promise<number> => {
  const server = createServer(({ url = '' }, response) => hangs(url) || response.writeHead(404).end());
  await once(server.listen(0, endpoint.host), 'listening');
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return (server.address() as AddressInfo).port;
};

/** Only the requests that are never answered get a short time limit. */
const chooseDuringHang = (service: DraftService, hangs: (port: number, id: string) => boolean) => {
  const longTimeoutProber = proberWith();
  const shortTimeoutProber = proberWith(300);
  const probe: Prober['probe'] = (target, abortSignal) =>
    (hangs(target.port, target.id) ? shortTimeoutProber : longTimeoutProber).probe(target, abortSignal);
  return chooseChecks(service, endpoint, { ...longTimeoutProber, probe }, signal);
};

it('chooses a provisional HTTP check on the hanging site port of HAProxy instead of on its responding stats port', async () => {
  const sitePort = await hangingServer(() => true);
  const statsPort = await serveHttpStatus(() => 503);
  const service = { ...nginxOn(sitePort, statsPort), software: knownSoftwareNamed('haproxy') };
  const [web] = await chooseDuringHang(service, (port, id) => port === sitePort && id.includes('#http'));
  expect(web).toMatchObject({ check: { id: 'web', kind: 'http', port: sitePort }, isProvisional: true });
});

it('does not mistake a non-HTTP port for a hanging site', async () => {
  const { port: silent } = await servers.tcp((socket) => socket.resume());
  const sitePort = await serveHttpStatus(() => 502);
  const chosen = await chooseDuringHang(
    nginxOn(silent, sitePort),
    (port, id) => port === silent && !id.endsWith('#tcp'),
  );
  expect(chosen.map(({ check }) => check.port)).toEqual([sitePort]);
});

it('provisionally chooses /health as the check of an unknown program if that page hangs', async () => {
  const service = { ...nginxOn(await hangingServer((path) => path === '/health')), software: undefined };
  const chosen = await chooseDuringHang(service, (_, id) => id.endsWith('/health'));
  expect(chosen).toMatchObject([{ check: { path: '/health' }, isProvisional: true }]);
});
