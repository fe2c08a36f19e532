/** Tests the Prometheus client against a local server that imitates an authenticating proxy. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { DEFAULT_SERIES_NAMES } from '../../../../src/config/credentials.ts';
import { createPrometheusClient } from '../../../../src/observe/prometheus/client.ts';

it('masks the bearer token when a 401 response echoes it', async () => {
  const server = createServer(({ headers }, response) => {
    const error = `bad token ${encodeURIComponent(headers.authorization?.replace('Bearer ', '') ?? '')}`;
    response.writeHead(401).end(JSON.stringify({ error }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = createPrometheusClient({
    ...DEFAULT_SERIES_NAMES,
    url,
    headers: { authorization: 'Bearer s3cr3t/t0k3n' },
  });
  onTestFinished(async () => {
    await client.close();
    await once(server.close(), 'close');
  });
  expect(await client.runQuery('up')).toMatchObject({ problem: 'Prometheus answers 401: bad token ***' });
});
