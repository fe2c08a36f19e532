/** `plasmatop metrics`: serves what the console sees in Prometheus' text format, until stopped. */
import { tmpdir } from 'node:os';
import { type App, createApp } from '../../app/app.ts';
import { type CommandContext, type CommandRun, exitCode, stringFlag } from '../context.ts';
import { loadConfigFor } from '../load-config.ts';
import { createExposition } from './exposition.ts';
import { authority, DEFAULT_LISTEN, isLoopback, listenTrouble, parseListen } from './listen.ts';
import { type Health, serveMetrics } from './server.ts';

declare const PLASMATOP_VERSION: string;

/** Longer than any pause between two polls: without new data for this long, polling itself has stopped. */
const STALE_MS = 60_000;

const healthOf = (app: App): Health => {
  const { dataAgeMs } = app.store.getState().cluster;
  if (dataAgeMs === undefined) return { ok: false, words: 'no data yet' };
  if (dataAgeMs > STALE_MS) return { ok: false, words: 'no data for a minute' };
  return { ok: true, words: 'ok' };
};

export const metrics: CommandRun = async (context) => {
  const { clock, random, stdout, stderr } = context;
  const refuse = (code: number, message: string, remedy: string): number => {
    stderr.write(`plasmatop: ${message}\n  ${remedy}\n`);
    return code;
  };
  const listen = stringFlag(context, 'listen') ?? DEFAULT_LISTEN;
  const address = parseListen(listen);
  if (address === undefined) {
    return refuse(
      exitCode.usage,
      '--listen is not an address and port',
      `Write it like ${DEFAULT_LISTEN} or [::1]:9808; 0.0.0.0:9808 is open to every host that reaches this one.`,
    );
  }
  // It may be started during an outage, and then waits for the nodes.
  const loaded = await loadConfigFor(context, context.stopped);
  if (!loaded) return exitCode.config;
  // This command runs no action and shows no logs, so it neither asks for rights nor follows a journal.
  const config = { ...loaded, readOnly: true, ssh: { ...loaded.ssh, follow: false } };
  const { topology, inventory } = config;
  const exposition = createExposition({ version: PLASMATOP_VERSION, topology, inventory });
  const app = createApp({
    config,
    clock,
    random,
    source: 'live',
    runtimeDir: tmpdir(),
    onObserved: exposition.count,
  });
  try {
    const listening = await serveMetrics({
      address,
      clock,
      contentType: exposition.contentType,
      text: () => exposition.text(app.store.getState()),
      health: () => healthOf(app),
    });
    if (!listening.ok) {
      const { message, remedy } = listenTrouble(address, listening.code);
      return refuse(exitCode.unavailable, message, remedy);
    }
    if (!isLoopback(address.host)) {
      stderr.write('plasmatop: anyone who can reach this address can read the metrics\n');
    }
    stdout.write(`Serving http://${authority(listening.address)}/metrics until stopped (Ctrl-C).\n`);
    app.start();
    await untilStopped(context);
    await listening.close();
    return exitCode.ok;
  } finally {
    await app.stop();
  }
};

const untilStopped = ({ stopped }: CommandContext): Promise<void> =>
  new Promise((resolve) => {
    if (stopped.aborted) resolve();
    else stopped.addEventListener('abort', () => resolve(), { once: true });
  });
