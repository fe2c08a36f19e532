/** Scrapes `plasmatop metrics` over a real HTTP socket, while it watches the simulated demo cluster. */
import { once } from 'node:events';
import { get } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished, vi } from 'vitest';
import { readPrometheus, seriesValue } from '../helpers/prometheus-text.ts';
import { EXIT } from './harness/exit-codes.ts';
import { simulate } from './harness/simulated.ts';

it('the metrics reflect a lost quorum, and a second exporter on the same address fails', async () => {
  // The build defines it.
  vi.stubGlobal('PLASMATOP_VERSION', '1.0.0');
  onTestFinished(() => void vi.unstubAllGlobals());
  const { start, run, clock, world } = simulate();
  const exporter = start('metrics', '--listen', '127.0.0.1:0');
  await clock.advance(5000);
  const [, address = ''] = /^Serving http:\/\/(\S+)\/metrics/u.exec(exporter.stdout()) ?? [];
  /** Fetches the metrics, and returns a function that gives the value of one series. */
  const scrape = async () => {
    const [response] = await once(get(`http://${address}/metrics`), 'response');
    expect(response.headers['content-type']).toBe('text/plain; version=0.0.4; charset=utf-8');
    const families = readPrometheus(await text(response));
    return (name: string, labels: Record<string, string>) =>
      seriesValue(families, `plasmatop_${name}`, labels);
  };
  const service = 'chainfire';
  const node = 'node02';
  const metricWhileHealthy = await scrape();
  expect(metricWhileHealthy('cluster_verdict', { verdict: 'ok' })).toBe(1);
  expect(metricWhileHealthy('ssh_state', { node, state: 'up' })).toBe(1);
  expect(metricWhileHealthy('probes_total', { service, node })).toBeGreaterThan(0);
  expect(metricWhileHealthy('unit_polls_total', { node })).toBeGreaterThan(0);

  for (const stopped of [node, 'node03']) world.request(stopped, 'stop', 'chainfire.service');
  await clock.advance(20_000);
  const metricAfterLoss = await scrape();
  expect(metricAfterLoss('quorum_state', { service, state: 'lost' })).toBe(1);
  expect(metricAfterLoss('quorum_votes', { service })).toBe(1);
  expect(metricAfterLoss('capability_state', { capability: 'create-vms', state: 'lost' })).toBe(1);
  expect(exporter.stderr()).toBe('');
  expect(await run('metrics', '--listen', address)).toMatchObject({
    exitCode: EXIT.unavailable,
    stderr: expect.stringContaining(`${address} is already in use`),
  });
});
