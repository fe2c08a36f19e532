/**
 * Tests fleet evaluation against a real Prometheus loaded with recorded series in four labelling schemes. In each,
 * the service api fails on node n2.
 */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { evaluateFleet } from '../../../../src/diagnose/fleet/evaluate-fleet.ts';
import { createPrometheusClient } from '../../../../src/observe/prometheus/client.ts';
import { missingToolReason } from '../../../helpers/tool.ts';
import { topologyFromYaml } from '../../../unit/diagnose/shop.ts';

const topology = topologyFromYaml(
  '{name: shop, services: [{name: api, unit: api.service, checks: [{id: h, kind: https, port: 443, path: /health}]}]}',
);

const startPrometheus = async (): Promise<string> => {
  const cwd = mkdtempSync(join(tmpdir(), 'plasmatop-series-'));
  const series = readFileSync(new URL('../../../fixtures/prometheus-labels.txt', import.meta.url), 'utf8');
  writeFileSync(
    join(cwd, 'series'),
    `${series.replaceAll('\n', ` ${Math.floor(Date.now() / 1000)}\n`)}# EOF\n`,
  );
  execFileSync('promtool', ['tsdb', 'create-blocks-from', 'openmetrics', 'series', 'data'], { cwd });
  const flags = ['--config.file=/dev/null', '--web.listen-address=127.0.0.1:0', '--storage.tsdb.path=data'];
  const server = spawn('prometheus', flags, { cwd });
  const closed = once(server, 'close');
  onTestFinished(async () => {
    server.kill('SIGKILL');
    await closed;
    rmSync(cwd, { recursive: true });
  });
  let log = '';
  server.stderr.on('data', (chunk) => {
    log += chunk;
  });
  await expect.poll(() => log, { timeout: 30_000 }).toContain('ready to receive web requests');
  return `http://${/"Listening on".* address=(\S+)/u.exec(log)?.[1]}`;
};

it.skipIf(missingToolReason('prometheus'))(
  'reports the failed service under each of four labelling schemes',
  async () => {
    const url = await startPrometheus();
    for (const [cluster, node, sentence] of [
      // The probe takes longer than the scrape timeout.
      ['slow', 'instance', 'api has no probe result on n2.'],
      // Two replicas write each series.
      ['pair', 'instance', 'api failed on n2.'],
      // Exporters are known by address, probes by name.
      ['named', 'node', 'api does not answer on n2.'],
      // The URL of the probe has no port.
      ['plain', 'instance', 'api does not answer on n2.'],
    ] as const) {
      const prometheus = { select: `cluster="${cluster}"`, job: 'node', node, scrapeMs: 60_000 };
      const client = createPrometheusClient({ ...prometheus, url, headers: {} });
      const pollResult = await client.pollFleet({ prometheus, topology, cluster });
      await client.close();
      const fleet = pollResult.ok
        ? evaluateFleet({ topology, labels: { node }, results: pollResult.answers })
        : pollResult;
      expect(fleet, cluster).toMatchObject({
        sentence,
        nodes: 3,
        services: [{ total: 3 }],
        faults: [{ node: 'n2' }],
      });
    }
  },
);
