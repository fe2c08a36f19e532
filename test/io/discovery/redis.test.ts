/**
 * Tests which check discovery chooses for Redis, with and without a password. A local server replays recorded
 * responses.
 */

import { readFileSync } from 'node:fs';
import { afterEach, expect, it } from 'vitest';
import { createServers } from '../../helpers/servers.ts';
import { chooseChecksOnLocalPort } from '../../unit/discovery/choose-local-checks.ts';

const servers = createServers();
afterEach(() => servers.closeAll());

type RecordedExchange = { readonly request: string; readonly body: string };

/** Serves the named fixtures. Returns the chosen checks and the requests that the server received. */
const choose = async (...names: readonly string[]) => {
  const exchanges = names.map(
    (name): RecordedExchange =>
      JSON.parse(readFileSync(new URL(`../../fixtures/known/${name}.json`, import.meta.url), 'utf8')),
  );
  const requests: string[] = [];
  const { port } = await servers.tcp((socket) => {
    let received = '';
    socket.on('data', (chunk) => {
      received += chunk;
    });
    socket.on('end', () => {
      const request = received.trim().split('\r\n').join(', ');
      if (request !== '') requests.push(request);
      socket.end(exchanges.find((exchange) => request.startsWith(exchange.request))?.body ?? '');
    });
  });
  const chosen = await chooseChecksOnLocalPort('redis-server.service', port);
  return { chosen, requests };
};

const BASIC_COMMANDS = 'PING, INFO, INFO commandstats';

it('chooses a PING and INFO check, adding CLUSTER INFO in cluster mode and AUTH if a login is required', async () => {
  const withoutPassword = await choose('redis');
  expect(withoutPassword.requests).toEqual([`CLUSTER INFO, ${BASIC_COMMANDS}`, BASIC_COMMANDS]);
  expect(withoutPassword.chosen).toMatchObject([{ check: { id: 'state', kind: 'line' } }]);
  expect((await choose('valkey-cluster-down', 'redis')).chosen).toMatchObject([
    { check: { send: ['CLUSTER INFO', 'PING', 'INFO', 'INFO commandstats'] } },
  ]);
  expect((await choose('redis-password', 'redis-watcher')).chosen).toMatchObject([
    { check: { id: 'state', send: ['AUTH plasmatop -', 'PING', 'INFO', 'INFO commandstats'] } },
  ]);
});

it('chooses a TCP check if Redis requires a password, and suggests an ACL user for monitoring', async () => {
  const { chosen, requests } = await choose('redis-password');
  // No HTTP request is sent, because Redis would log it as an attack.
  expect(requests).toEqual([
    `CLUSTER INFO, ${BASIC_COMMANDS}`,
    BASIC_COMMANDS,
    `AUTH plasmatop -, ${BASIC_COMMANDS}`,
  ]);
  expect(chosen).toMatchObject([
    { check: { kind: 'tcp' } },
    {
      check: { id: 'state' },
      isOff: true,
      source: expect.stringContaining('user plasmatop on nopass +ping +info'),
    },
  ]);
});
