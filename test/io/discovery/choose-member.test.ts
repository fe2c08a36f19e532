/** Chooses the checks of groups whose members hang, list each other, or keep their data in different ways. */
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
import { known } from '../../helpers/known.ts';
import { shop } from '../../unit/discovery/shop.ts';

const etcd = known('etcd');
const vault = known('vault');

const recorded = (name: string): string =>
  JSON.parse(readFileSync(new URL(`../../fixtures/known/${name}.json`, import.meta.url), 'utf8')).body;

type Pages = Readonly<Record<string, string>>;
const HANGS = undefined;
const { signal } = new AbortController();

/** Starts one member for each entry, and chooses the checks with the first one as the model. */
const choose = async (software: KnownSoftware, ...members: readonly (Pages | typeof HANGS)[]) => {
  const asked = members.map((_, index) => ({ node: `node0${index + 1}`, host: `127.0.0.${index + 1}` }));
  let port = 0;
  for (const [index, pages] of members.entries()) {
    const answer: RequestListener = ({ url = '' }, response) => {
      if (pages !== HANGS) response.writeHead(url in pages ? 200 : 404).end(pages[url]);
    };
    const server = createServer(answer);
    if (pages === HANGS) server.on('clientError', () => {});
    await new Promise<void>((resolve) => server.listen(port, asked[index]?.host, resolve));
    ({ port } = server.address() as AddressInfo);
    onTestFinished(() => {
      server.closeAllConnections();
      server.close();
    });
  }
  const proberWith = (timeoutMs: number): Prober => {
    const made = createProber({ tls: { insecure: false }, timeoutMs, clock: systemClock, random: () => 0.5 });
    onTestFinished(() => made.close());
    return made;
  };
  // Only a question that is never answered gets the short time limit, so the speed of the machine does not matter.
  const patient = proberWith(30_000);
  const hasty = proberWith(50);
  const probe: Prober['probe'] = (target, stopped) => {
    const hangs = members[asked.findIndex(({ node }) => node === target.node)] === HANGS;
    return (hangs && target.spec.kind !== 'tcp' ? hasty : patient).probe(target, stopped);
  };
  const [model] = asked;
  const found = draftOf(shop()).services.find(({ name }) => name === 'etcd');
  if (found === undefined || model === undefined) throw new Error('there is no member');
  const service: DraftService = {
    ...found,
    software: { ...software, checks: software.checks.map((check) => ({ ...check, port })) },
    ports: new Map(asked.map(({ node }) => [node, [port]])),
    localPorts: [],
  };
  const chosen = await chooseChecksAmongMembers(service, model, asked, { ...patient, probe }, signal);
  const checks = new Map([[service.name, chosen]]);
  const text = topologyText({ draft: { services: [service], gaps: [] }, checks, nodes: [], silent: [] }, 'x');
  return { chosen, text, probe, model };
};

const ETCD: Pages = {
  '/metrics': recorded('etcd-follower'),
  '/health': recorded('etcd-health'),
  '/members':
    '[{"id":1,"name":"a"},{"id":2,"name":"b"},{"id":3,"name":""},{"id":4,"name":"d","isLearner":true}]',
};

it('asks another member if the first one hangs', async () => {
  const { chosen } = await choose(etcd, HANGS, HANGS, ETCD);
  expect(chosen.map(({ check, source }) => `${check.id} ${source}`)).toEqual(
    ['metrics', 'health', 'members'].map((id) => `${id} answers on node03`),
  );
});

it('does not take open ports for health if all members hang', async () => {
  const { chosen } = await choose(etcd, HANGS, HANGS, HANGS);
  expect(chosen).toMatchObject([{ check: { id: 'metrics', kind: 'http' }, isProvisional: true }]);
});

it.each(['nginx', 'postgresql', 'mariadb', 'haproxy'])(
  'keeps the usual check of a %s that hangs',
  async (name) => {
    const software = known(name);
    const { chosen } = await choose(software, HANGS);
    expect(chosen).toMatchObject([{ check: { kind: software.checks[0]?.kind }, isProvisional: true }]);
  },
);

it('counts the members that etcd lists, also one that never started, but no learner', async () => {
  const { chosen, probe, model } = await choose(etcd, ETCD);
  const sizes = chosen.map(async ({ check }) => {
    const target = probeTargetOf('etcd', model, check);
    return interpretResponse(target.spec, await probe(target, signal)).clusterSize;
  });
  expect(await Promise.all(sizes)).toEqual([undefined, undefined, 3]);
});

it.each([
  ['raft', 'quorum: {}'],
  [undefined, 'quorum: {}'],
  ['consul', 'quorum: {votes: 1}'],
])('gives a Vault whose storage is %s "%s"', async (storage, quorum) => {
  const pages = {
    '/v1/sys/health': recorded('vault-active'),
    '/v1/sys/seal-status': JSON.stringify({ sealed: false, storage_type: storage }),
  };
  expect((await choose(vault, pages, pages)).text).toContain(quorum);
});

it('keeps members together that list each other, although they have no connections now', () => {
  const services = draftOf(shop()).services.map((service) => ({ ...service, hasUnconnectedMembers: true }));
  const memberships = new Map([['etcd.service', new Map([['node01', { ids: ['1', '2', '3'] }]])]]);
  const together = withMemberships({ services, gaps: [] }, memberships).services.filter(
    ({ hasUnconnectedMembers }) => !hasUnconnectedMembers,
  );
  expect(together.map(({ name }) => name)).toEqual(['etcd']);
});
