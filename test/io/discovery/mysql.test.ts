/** Chooses the check of MariaDB and MySQL by their real answers. */
import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import { draftOf } from '../../../src/discovery/draft.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';
import { createServers } from '../../helpers/servers.ts';
import { chooseFor } from '../../unit/discovery/choose-for.ts';
import { shop } from '../../unit/discovery/shop.ts';

const servers = createServers();
afterEach(() => servers.closeAll());

const recorded = (name: string): Buffer =>
  Buffer.from(
    JSON.parse(readFileSync(new URL(`../../fixtures/known/${name}.json`, import.meta.url), 'utf8')).base64,
    'base64',
  );

const choose = async (name: string) => {
  let connections = 0;
  const { port } = await servers.tcp((socket: Socket) => {
    connections += 1;
    socket.once('data', () => socket.end(recorded(name)));
  });
  const all = await chooseFor('mariadb.service', port);
  const [chosen, ...others] = all;
  expect(others).toEqual([]);
  const nodes = shop();
  const found = { draft: draftOf(nodes), checks: new Map([['etcd', all]]), nodes, silent: [] };
  const described = toDiscoveredTopology(found).topology.services.find((service) => service.name === 'etcd');
  expect(described?.checks).toHaveLength(chosen?.isOff ? 0 : 1);
  const { check, source, ...rest } = chosen ?? {};
  const fields = check !== undefined && 'fields' in check ? check.fields?.map((field) => field.name) : [];
  return { kind: check?.kind, fields, connections, source, ...rest };
};

it('asks a member of a Galera cluster for its cluster, also if it is not well', async () => {
  for (const name of [
    'mariadb-galera',
    'mariadb-galera-no-majority',
    'mariadb-galera-off',
    'mariadb-galera-holds',
  ])
    expect(await choose(name)).toMatchObject({
      kind: 'mariadb',
      fields: expect.arrayContaining(['wsrep_ready', 'wsrep_cluster_status']) as unknown,
      isVoter: true,
    });
});

it('asks others for their role', async () => {
  for (const name of ['mariadb-replica', 'mariadb-no-galera'])
    expect(await choose(name)).toMatchObject({ kind: 'mariadb', fields: ['role'] });
});

it('only logs in to a server that refused everybody when it was found', async () => {
  expect(await choose('mariadb-full')).toMatchObject({ kind: 'mariadb', fields: [], connections: 1 });
});

it('connects once to a server that does not let it log in, and says how it would', async () => {
  expect(await choose('mariadb-no-user')).toMatchObject({
    connections: 1,
    isOff: true,
    source: expect.stringContaining('create user plasmatop') as unknown,
  });
});
