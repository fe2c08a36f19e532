/** `plasmatop record`: records like an open console, without a screen, until stopped. */
import { tmpdir } from 'node:os';
import { type App, createApp } from '../app/app.ts';
import { recordConsole } from './console/record.ts';
import { type CommandRun, exitCode } from './context.ts';
import { loadConfigFor } from './load-config.ts';

export const record: CommandRun = async (context) => {
  const { clock, random, stdout, stderr, stopped } = context;
  // It may be started during an outage, and then waits for the nodes.
  const loaded = await loadConfigFor(context, context.stopped);
  if (!loaded) return exitCode.config;
  // Whoever names this command wants a recording, also where consoles write none.
  const config = { ...loaded, readOnly: true, record: { ...loaded.record, enabled: true } };
  const failed = new AbortController();
  const recording = recordConsole(
    clock,
    () => app,
    (reason) => {
      stderr.write(`plasmatop: recording has stopped: ${reason}\n`);
      failed.abort();
    },
    (text) => stderr.write(`plasmatop: ${text}\n`),
  );
  const app: App = createApp({
    ...{ config, clock, random, source: 'live', runtimeDir: tmpdir() },
    onMoment: recording.onMoment,
  });
  stdout.write(`Recording into ${config.record.directory} until stopped (Ctrl-C).\n`);
  app.start();
  const ended = AbortSignal.any([stopped, failed.signal]);
  if (!ended.aborted) {
    await new Promise<void>((done) => ended.addEventListener('abort', () => done(), { once: true }));
  }
  await app.stop();
  await recording.close();
  return failed.signal.aborted ? exitCode.cannotCreate : exitCode.ok;
};
