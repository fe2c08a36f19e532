/**
 * Tests that discovery counts NATS servers as quorum voters only with JetStream. A local server replays recorded
 * responses.
 */

import { afterEach, expect, it } from 'vitest';
import { loadRecordedResponse } from '../../helpers/known-software.ts';
import { createServers } from '../../helpers/servers.ts';
import { chooseChecksOnLocalPort } from '../../unit/discovery/choose-local-checks.ts';

const servers = createServers();
afterEach(() => servers.closeAll());

it.each([
  ['nats-jetstream', true],
  ['nats-no-jetstream', false],
])(
  'marks NATS members as quorum voters only if JetStream is enabled (fixture: %s, voter: %s)',
  async (name, expectsVoter) => {
    const responses = ['nats-2.15', 'nats-clients', name].map(loadRecordedResponse);
    const { port } = await servers.tcp((socket) =>
      socket.once('data', (head) => {
        const path = /^GET (\S+)/u.exec(String(head))?.[1];
        const response = responses.find(({ request }) => request.endsWith(`${path}`));
        socket.end(
          `HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n${response && 'body' in response ? response.body : ''}`,
        );
      }),
    );
    const chosen = await chooseChecksOnLocalPort('nats-server.service', port);
    expect(chosen.map(({ check }) => check.id)).toEqual(['health', 'clients']);
    expect(chosen.some(({ isVoter }) => isVoter)).toBe(expectsVoter);
  },
);
