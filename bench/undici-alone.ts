/** The least that HTTPS checks cost: a process that only makes the requests, on one kept connection for each. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { createSecureContext } from 'node:tls';
import { Client } from 'undici';

export type Order = { readonly urls: readonly string[]; readonly ca: string; readonly serverName: string };

const TICK_MS = 20;
const HANDSHAKES_AT_ONCE = 50;

process.once('disconnect', () => process.exit(0));
process.once('message', async ({ urls, ca, serverName }: Order) => {
  // Handshakes are not measured, so they may be cheap.
  const secureContext = createSecureContext({ ca: readFileSync(ca), ecdhCurve: 'X25519' });
  const requests = urls.map((url) => {
    const { origin, pathname: path } = new URL(url);
    const client = new Client(origin, { connect: { secureContext, servername: serverName } });
    return async () => (await client.request({ method: 'GET', path })).body.text();
  });
  for (let at = 0; at < requests.length; at += HANDSHAKES_AT_ONCE)
    await Promise.all(requests.slice(at, at + HANDSHAKES_AT_ONCE).map((request) => request()));
  let perMinute = 0;
  // Each further message sets the rate.
  process.on('message', (rate: number) => {
    perMinute = rate;
  });
  process.send?.('ready');
  for (let [sent, due, lastMs] = [0, 0, performance.now()]; ; await sleep(TICK_MS)) {
    const nowMs = performance.now();
    due += ((nowMs - lastMs) * perMinute) / 60_000;
    lastMs = nowMs;
    for (; sent < due; sent += 1) void requests[sent % requests.length]?.();
  }
});
