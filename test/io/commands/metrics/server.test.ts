/** Tests the server of `plasmatop metrics` with wrong and hostile requests. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Server } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { exporterHealth } from '../../../../src/commands/metrics/health.ts';
import { serveMetrics } from '../../../../src/commands/metrics/server.ts';
import { systemClock } from '../../../../src/lib/clock.ts';

const startMetricsServer = async (dataAgeMs?: number) => {
  const listening = await serveMetrics({
    address: { host: '127.0.0.1', port: 0 },
    clock: systemClock,
    contentType: 'text/plain',
    health: () => exporterHealth(dataAgeMs),
    text: () => Promise.resolve('metrics\n'),
  });
  if (!listening.ok) throw new Error(`not listening: ${listening.code}`);
  onTestFinished(listening.close);
  const { port } = listening.address;
  const url = `http://127.0.0.1:${port}`;
  return {
    url,
    open: () => connect(port, '127.0.0.1'),
    scrape: async () => (await fetch(`${url}/metrics`)).text(),
  };
};

it('serves no other path than the documented ones, and no method that writes', async () => {
  const { url } = await startMetricsServer();
  for (const path of ['/', '/metrics/', '/metricsx', '//metrics', '/..%2fmetrics'])
    expect((await fetch(`${url}${path}`)).status, path).toBe(404);
  for (const method of ['POST', 'PUT', 'DELETE', 'OPTIONS']) {
    const { status, headers } = await fetch(`${url}/metrics`, { method });
    expect([status, headers.get('allow')], method).toEqual([405, 'GET, HEAD']);
  }
  expect((await fetch(`${url}/metrics?x=1`, { method: 'HEAD' })).status).toBe(200);
});

it.each([
  [400, 'nonsense\r\n\r\n'],
  [431, `GET /metrics HTTP/1.1\r\nhost: x\r\nx: ${'y'.repeat(10_000)}\r\n\r\n`],
  [408, 'GET /metrics HTTP/1.1\r\nhost: x\r\n'],
])('refuses a malformed, large or slow request with %d, and serves the next one', async (status, request) => {
  const { open, scrape } = await startMetricsServer();
  const socket = open();
  socket.write(request);
  expect(await text(socket)).toContain(`HTTP/1.1 ${status} `);
  expect(await scrape()).toBe('metrics\n');
});

it('accepts at most 32 connections, and serves again when they are closed', async () => {
  const { open, scrape } = await startMetricsServer();
  const sockets = Array.from({ length: 40 }, () => open().on('error', () => {}));
  await expect.poll(() => sockets.filter((socket) => !socket.destroyed).length).toBe(32);
  for (const socket of sockets) socket.destroy();
  await expect.poll(scrape).toBe('metrics\n');
});

it('keeps serving after accept errors such as running out of file descriptors', async () => {
  const { scrape } = await startMetricsServer();
  let server: Server | undefined;
  const onRequest = (message: unknown): void => {
    ({ server } = message as { readonly server: Server });
  };
  subscribe('http.server.request.start', onRequest);
  await scrape().finally(() => unsubscribe('http.server.request.start', onRequest));
  for (const code of ['ENFILE', 'EMFILE'])
    expect(server?.emit('error', Object.assign(new Error(`accept ${code}`), { code }))).toBe(true);
  expect(await scrape()).toBe('metrics\n');
});

it.each([
  [undefined, 503, 'no data yet\n'],
  [60_000, 200, 'ok\n'],
  [60_001, 503, 'no data for a minute\n'],
])('when the newest data is %s ms old, /healthz responds with status %d', async (dataAgeMs, status, body) => {
  const { url } = await startMetricsServer(dataAgeMs);
  const response = await fetch(`${url}/healthz`);
  expect([response.status, await response.text()]).toEqual([status, body]);
});
