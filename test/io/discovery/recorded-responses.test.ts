/** Tests which checks discovery chooses for Patroni and DNS servers. Local servers replay recorded responses. */

import { createSocket } from 'node:dgram';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { loadRecordedResponse } from '../../helpers/known-software.ts';
import { createServers } from '../../helpers/servers.ts';
import { chooseChecksOnLocalPort } from '../../unit/discovery/choose-local-checks.ts';

const servers = createServers();
afterEach(() => servers.closeAll());

it.each([
  ['patroni-config-strict', true],
  ['patroni-config', false],
])(
  'marks Patroni members as quorum voters only in strict synchronous mode (fixture: %s, voter: %s)',
  async (name, isStrict) => {
    const responses = ['patroni-three-primary', name].map(loadRecordedResponse);
    const { port } = await servers.tcp((socket) =>
      socket.once('data', (head) => {
        const path = /^GET (\S+)/u.exec(String(head))?.[1];
        const response = responses.find(({ request }) => request.endsWith(`${path}`));
        socket.end(
          `HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n${response && 'body' in response ? response.body : ''}`,
        );
      }),
    );
    const [roleCheck] = await chooseChecksOnLocalPort('patroni.service', port);
    expect(roleCheck?.check.id).toBe('role');
    expect(roleCheck?.isVoter === true).toBe(isStrict);
  },
);

it.each(['unbound', 'knot', 'dnsmasq'])(
  'chooses a DNS check of localhost for %s, and adds a disabled check for a real domain name',
  async (name) => {
    const { port } = await servers.tcp((socket) => socket.end());
    const udp = createSocket('udp4', (query, from) => {
      const recorded = loadRecordedResponse(
        `${name}-${query.includes('localhost') ? 'localhost-as-ever' : 'name-fails'}`,
      );
      const response = Buffer.from('base64' in recorded ? recorded.base64 : '', 'base64');
      // The response must repeat the two-byte id of the query.
      query.copy(response, 0, 0, 2);
      udp.send(response, from.port, from.address);
    });
    onTestFinished(() => new Promise<void>((resolve) => udp.close(resolve)));
    await new Promise<void>((resolve) => udp.bind(port, '127.0.0.1', resolve));
    expect(await chooseChecksOnLocalPort(`${name}.service`, port)).toMatchObject([
      { check: { kind: 'dns', query: 'localhost' } },
      { check: { id: 'name' }, isOff: true, source: expect.stringMatching(/^no real name is asked/u) },
    ]);
  },
);
