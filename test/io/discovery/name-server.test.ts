/** Tests which checks discovery chooses for a DNS server, depending on its response to a query for localhost. */

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { type Answer, decode, encode } from 'dns-packet';
import { afterEach, expect, it } from 'vitest';
import { createServers } from '../../helpers/servers.ts';
import { chooseChecksOnLocalPort } from '../../unit/discovery/choose-local-checks.ts';

const servers = createServers();
afterEach(() => servers.closeAll());

/** Starts a DNS server that returns these records and flags. Returns the kind of each chosen check, or 'disabled'. */
const checksWith = async (answers: readonly Answer[], unit = 'unbound.service', flags = 0) => {
  const { port } = await servers.tcp((socket) => socket.resume());
  const socket = createSocket('udp4', (message, { port: from, address }) => {
    const { id, questions } = decode(message);
    socket.send(encode({ type: 'response', id, flags, questions, answers: [...answers] }), from, address);
  });
  socket.bind(port, '127.0.0.1');
  await once(socket, 'listening');
  const chosen = await chooseChecksOnLocalPort(unit, port);
  socket.close();
  return chosen.map(({ check, isOff }) => (isOff ? 'disabled' : check.kind));
};

it('chooses a DNS check if the server resolves localhost, and a TCP check otherwise', async () => {
  expect(await checksWith([{ type: 'A', name: 'localhost', data: '127.0.0.1' }])).toEqual([
    'dns',
    'disabled',
  ]);
  expect(await checksWith([])).toEqual(['tcp', 'disabled', 'disabled']);
});

it('chooses a DNS check for an authoritative server that responds with REFUSED', async () => {
  const REFUSED = 5;
  expect(await checksWith([], 'knot.service', REFUSED)).toEqual(['dns', 'disabled']);
  expect(await checksWith([], 'knot.service')).toEqual(['tcp', 'disabled', 'disabled']);
});
