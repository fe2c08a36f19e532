/**
 * Tests how discovery chooses the checks of a clustered service. Each member is a local HTTP server that replays
 * recorded pages or hangs.
 */

import { readFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import type { KnownSoftware } from '../../../src/config/topology/known-software.ts';
import { chooseChecksAmongMembers } from '../../../src/discovery/choose-checks.ts';
import { probeTargetOf } from '../../../src/discovery/chosen-check.ts';
import { type DraftService, draftOf } from '../../../src/discovery/draft.ts';
import { withMemberships } from '../../../src/discovery/groups.ts';
import { topologyText } from '../../../src/discovery/render-yaml.ts';
import { interpretResponse } from '../../../src/facts/health-response.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { createProber, type Prober } from '../../../src/observe/checks/prober.ts';
import { knownSoftwareNamed } from '../../helpers/known-software.ts';
import { recordedShopNodes } from '../../unit/discovery/shop.ts';

const etcd = knownSoftwareNamed('etcd');
const vault = knownSoftwareNamed('vault');

const recordedBody = (name: string): string =>
  JSON.parse(readFileSync(new URL(`../../fixtures/known/${name}.json`, import.meta.url), 'utf8')).body;

/** Response bodies by path. */
type Pages = Readonly<Record<string, string>>;
const HANGS = undefined;
const { signal } = new AbortController();

/** Starts one server per member, and chooses the checks, beginning with the first member. */
const chooseAmong = async (software: KnownSoftware, ...members: readonly (Pages | typeof HANGS)[]) => {
  const endpoints = members.map((_, index) => ({ node: `node0${index + 1}`, host: `127.0.0.${index + 1}` }));
  let port = 0;
  for (const [index, pages] of members.entries()) {
    const handleRequest: RequestListener = ({ url = '' }, response) => {
      if (pages !== HANGS) response.writeHead(url in pages ? 200 : 404).end(pages[url]);
    };
    const server = createServer(handleRequest);
    if (pages === HANGS) server.on('clientError', () => {});
    await new Promise<void>((resolve) => server.listen(port, endpoints[index]?.host, resolve));
    ({ port } = server.address() as AddressInfo);
    onTestFinished(() => {
      server.closeAllConnections();
      server.close();
    });
  }
  const proberWith = (timeoutMs: number): Prober => {
    const prober = createProber({
      tls: { insecure: false },
      timeoutMs,
      clock: systemClock,
      random: () => 0.5,
    });
    onTestFinished(() => prober.close());
    return prober;
  };
  // Only requests to hanging members get the short timeout, so the speed of the machine does not matter.
  const longTimeoutProber = proberWith(30_000);
  const shortTimeoutProber = proberWith(50);
  const probe: Prober['probe'] = (target, abortSignal) => {
    const hangs = members[endpoints.findIndex(({ node }) => node === target.node)] === HANGS;
    return (hangs && target.spec.kind !== 'tcp' ? shortTimeoutProber : longTimeoutProber).probe(
      target,
      abortSignal,
    );
  };
  const [firstMember] = endpoints;
  const etcdDraft = draftOf(recordedShopNodes()).services.find(({ name }) => name === 'etcd');
  if (etcdDraft === undefined || firstMember === undefined) throw new Error('there is no member');
  const service: DraftService = {
    ...etcdDraft,
    software: { ...software, checks: software.checks.map((check) => ({ ...check, port })) },
    ports: new Map(endpoints.map(({ node }) => [node, [port]])),
    localPorts: [],
  };
  const chosen = await chooseChecksAmongMembers(
    service,
    firstMember,
    endpoints,
    { ...longTimeoutProber, probe },
    signal,
  );
  const checks = new Map([[service.name, chosen]]);
  const text = topologyText({ draft: { services: [service], gaps: [] }, checks, nodes: [], silent: [] }, 'x');
  return { chosen, text, probe, firstMember };
};

const ETCD: Pages = {
  '/metrics': recordedBody('etcd-follower'),
  '/health': recordedBody('etcd-health'),
  '/members':
    '[{"id":1,"name":"a"},{"id":2,"name":"b"},{"id":3,"name":""},{"id":4,"name":"d","isLearner":true}]',
};

it('chooses the checks from the responses of the third member if the first two members hang', async () => {
  const { chosen } = await chooseAmong(etcd, HANGS, HANGS, ETCD);
  expect(chosen.map(({ check, source }) => `${check.id} ${source}`)).toEqual(
    ['metrics', 'health', 'members'].map((id) => `${id} answers on node03`),
  );
});

it('keeps a provisional HTTP check instead of a TCP check if all members hang', async () => {
  const { chosen } = await chooseAmong(etcd, HANGS, HANGS, HANGS);
  expect(chosen).toMatchObject([{ check: { id: 'metrics', kind: 'http' }, isProvisional: true }]);
});

it.each(['nginx', 'postgresql', 'mariadb', 'haproxy'])(
  'provisionally chooses the default check for %s if it hangs during discovery',
  async (name) => {
    const software = knownSoftwareNamed(name);
    const { chosen } = await chooseAmong(software, HANGS);
    expect(chosen).toMatchObject([{ check: { kind: software.checks[0]?.kind }, isProvisional: true }]);
  },
);

it('counts the members that etcd lists, also one that never started, but no learner', async () => {
  const { chosen, probe, firstMember } = await chooseAmong(etcd, ETCD);
  const sizes = chosen.map(async ({ check }) => {
    const target = probeTargetOf('etcd', firstMember, check);
    return interpretResponse(target.spec, await probe(target, signal)).clusterSize;
  });
  expect(await Promise.all(sizes)).toEqual([undefined, undefined, 3]);
});

it.each([
  ['raft', 'quorum: {}'],
  [undefined, 'quorum: {}'],
  ['consul', 'quorum: {votes: 1}'],
])('for a Vault with storage type %s, writes "%s" into the topology', async (storage, quorum) => {
  const pages = {
    '/v1/sys/health': recordedBody('vault-active'),
    '/v1/sys/seal-status': JSON.stringify({ sealed: false, storage_type: storage }),
  };
  expect((await chooseAmong(vault, pages, pages)).text).toContain(quorum);
});

it('treats members that list each other as one cluster even without open connections between them', () => {
  const services = draftOf(recordedShopNodes()).services.map((service) => ({
    ...service,
    hasUnconnectedMembers: true,
  }));
  const memberships = new Map([['etcd.service', new Map([['node01', { ids: ['1', '2', '3'] }]])]]);
  const connectedServices = withMemberships({ services, gaps: [] }, memberships).services.filter(
    ({ hasUnconnectedMembers }) => !hasUnconnectedMembers,
  );
  expect(connectedServices.map(({ name }) => name)).toEqual(['etcd']);
});
