/** Tests which check discovery chooses for MariaDB. A local server replays recorded responses. */

import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import { draftOf } from '../../../src/discovery/draft.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';
import { createServers } from '../../helpers/servers.ts';
import { chooseChecksOnLocalPort } from '../../unit/discovery/choose-local-checks.ts';
import { recordedShopNodes } from '../../unit/discovery/shop.ts';

const servers = createServers();
afterEach(() => servers.closeAll());

const recordedResponse = (name: string): Buffer =>
  Buffer.from(
    JSON.parse(readFileSync(new URL(`../../fixtures/known/${name}.json`, import.meta.url), 'utf8')).base64,
    'base64',
  );

/** Serves the named fixture, and returns a summary of the chosen check with the number of connections made. */
const chooseCheckFor = async (name: string) => {
  let connections = 0;
  const { port } = await servers.tcp((socket: Socket) => {
    connections += 1;
    socket.once('data', () => socket.end(recordedResponse(name)));
  });
  const chosenChecks = await chooseChecksOnLocalPort('mariadb.service', port);
  const [chosen, ...others] = chosenChecks;
  expect(others).toEqual([]);
  const nodes = recordedShopNodes();
  const found = { draft: draftOf(nodes), checks: new Map([['etcd', chosenChecks]]), nodes, silent: [] };
  const topologyService = toDiscoveredTopology(found).topology.services.find(
    (service) => service.name === 'etcd',
  );
  expect(topologyService?.checks).toHaveLength(chosen?.isOff ? 0 : 1);
  const { check, source, ...rest } = chosen ?? {};
  const fields = check !== undefined && 'fields' in check ? check.fields?.map((field) => field.name) : [];
  return { kind: check?.kind, fields, connections, source, ...rest };
};

it('checks the wsrep status of a Galera member, even an unhealthy one', async () => {
  for (const name of [
    'mariadb-galera',
    'mariadb-galera-no-majority',
    'mariadb-galera-off',
    'mariadb-galera-holds',
  ])
    expect(await chooseCheckFor(name)).toMatchObject({
      kind: 'mariadb',
      fields: expect.arrayContaining(['wsrep_ready', 'wsrep_cluster_status']) as unknown,
      isVoter: true,
    });
});

it('checks the role of a server without Galera, and whether its writes wait for a replica', async () => {
  for (const name of ['mariadb-replica', 'mariadb-no-galera'])
    expect(await chooseCheckFor(name)).toMatchObject({
      kind: 'mariadb',
      fields: ['role', 'rpl_semi_sync_master_enabled'],
    });
});

it('chooses a login-only check for a server that was at its connection limit during discovery', async () => {
  expect(await chooseCheckFor('mariadb-full')).toMatchObject({ kind: 'mariadb', fields: [], connections: 1 });
});

it('disables the check after one refused login, and explains how to create the user', async () => {
  expect(await chooseCheckFor('mariadb-no-user')).toMatchObject({
    connections: 1,
    isOff: true,
    source: expect.stringContaining('create user plasmatop') as unknown,
  });
});
