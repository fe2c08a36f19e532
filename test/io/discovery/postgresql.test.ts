/**
 * Tests whether discovery chooses a login check or a TCP check for PostgreSQL. A local server replays recorded
 * responses.
 */

import { readFileSync } from 'node:fs';
import { afterEach, expect, it } from 'vitest';
import { createServers } from '../../helpers/servers.ts';
import { chooseChecksOnLocalPort } from '../../unit/discovery/choose-local-checks.ts';

const servers = createServers();
afterEach(() => servers.closeAll());

it.each([
  ['requests a password', 'postgresql', 'postgresql'],
  ['is at its connection limit', 'postgresql-full', 'postgresql'],
  ['does not accept connections yet', 'postgresql-no-reads', 'postgresql'],
  ['refuses only the console, and would log each refusal', 'postgresql-no-password', 'tcp'],
])('for a PostgreSQL that %s (fixture %s), chooses a %s check', async (_, fixtureName, kind) => {
  const fixture = new URL(`../../fixtures/known/${fixtureName}.json`, import.meta.url);
  const response = Buffer.from(JSON.parse(readFileSync(fixture, 'utf8')).base64, 'base64');
  const { port } = await servers.tcp((socket) => socket.on('data', () => socket.end(response)));
  expect(
    (await chooseChecksOnLocalPort('postgresql.service', port)).map(({ check, isOff }) =>
      isOff ? 'disabled' : check.kind,
    ),
  ).toEqual(kind === 'tcp' ? [kind, 'disabled'] : [kind]);
});
