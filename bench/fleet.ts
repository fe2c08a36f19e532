/**
 * `node bench/fleet.ts [NODES]`: measures how long plasmatop needs to read a large cluster from a real Prometheus, with
 * 1 % of the units failed, and compares its count of failed units with a direct query. One process simulates all
 * exporters. The run needs the program `prometheus`, several minutes and several GB.
 */
import { type ChildProcess, fork, spawn } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { DEFAULT_SERIES_NAMES } from '../src/config/credentials.ts';
import { builtinTopology } from '../src/config/topology/builtin.ts';
import { evaluateFleet } from '../src/diagnose/fleet/evaluate-fleet.ts';
import { createPrometheusClient } from '../src/observe/prometheus/client.ts';
import { recordingRules } from '../src/observe/prometheus/queries.ts';
import { median, table } from './statistics.ts';

const NODES = Number(process.argv[2] ?? 10_000);
if (!(NODES > 0)) throw new Error('NODES must be a number above 0');
const RACKS = 100;
const PAGES_PORT = 19_200;
const PORT = 19_201;
const FAILED_SHARE = 0.01;
const POLLS = 9;
const STATES = ['active', 'activating', 'deactivating', 'failed', 'inactive'];
const topology = builtinTopology();

/** A deterministic pseudo-random number in [0, 1) for a service on a node. */
const chance = (node: number, service: number): number =>
  ((Math.imul(node * 31 + service * 7 + 13, 2_654_435_761) >>> 8) & 0xffff) / 0x1_0000;

/** The metrics page of all exporters in one rack. */
const pageOf = (rack: number): string => {
  const lines: string[] = [];
  for (let node = rack; node < NODES; node += RACKS) {
    const labels = `instance="node${node}:9100",job="node",rack="r${rack}"`;
    lines.push(`up{${labels}} 1`);
    for (const [index, { unit }] of topology.services.entries()) {
      const currentState = chance(node, index) < FAILED_SHARE ? 'failed' : 'active';
      for (const state of STATES)
        lines.push(
          `node_systemd_unit_state{${labels},name="${unit}",state="${state}"} ${state === currentState ? 1 : 0}`,
        );
    }
  }
  return `${lines.join('\n')}\n`;
};

const serve = (): void => {
  createServer((request, response) => {
    response.setHeader('content-type', 'text/plain; version=0.0.4');
    response.end(pageOf(Number(request.url?.slice(1))));
  }).listen(PAGES_PORT, '127.0.0.1', () => process.send?.('ready'));
  process.once('disconnect', () => process.exit(0));
};

const measure = async (): Promise<void> => {
  const directory = await mkdtemp(join(tmpdir(), 'plasmatop-fleet-'));
  const exporters: ChildProcess = fork(fileURLToPath(import.meta.url), [String(NODES)]);
  await new Promise((resolve) => exporters.once('message', resolve));
  const names = { ...DEFAULT_SERIES_NAMES, group: 'rack' };
  const watched = { prometheus: names, topology, cluster: 'bench' };
  const rules = join(directory, 'rules.yaml');
  await writeFile(rules, recordingRules(watched));
  const jobs = Array.from(
    { length: RACKS },
    (_, rack) =>
      `  - { job_name: rack${rack}, honor_labels: true, metrics_path: /${rack}, static_configs: [{ targets: ['127.0.0.1:${PAGES_PORT}'] }] }`,
  );
  const config = join(directory, 'prometheus.yml');
  await writeFile(
    config,
    [
      'global: { scrape_interval: 1m, scrape_timeout: 50s }',
      `rule_files: ['${rules}']`,
      'scrape_configs:',
      ...jobs,
      '',
    ].join('\n'),
  );
  const prometheus = spawn(
    'prometheus',
    [
      `--config.file=${config}`,
      `--storage.tsdb.path=${join(directory, 'data')}`,
      `--web.listen-address=127.0.0.1:${PORT}`,
    ],
    { stdio: 'ignore' },
  );
  const client = createPrometheusClient({ ...names, url: `http://127.0.0.1:${PORT}`, headers: {} });
  const numberOf = async (query: string): Promise<number> => {
    const response = await client.runQuery(query);
    return response.ok ? (response.samples[0]?.value ?? 0) : 0;
  };
  const instances = NODES * topology.services.length;
  try {
    while ((await numberOf('sum(plasmatop:units{fleet="bench"})')) < instances) await sleep(5000);
    const ms: number[] = [];
    let down = 0;
    for (let poll = 0; poll < POLLS; poll += 1) {
      const fromMs = performance.now();
      const result = await client.pollFleet(watched);
      if (!result.ok) throw new Error(result.problem);
      const fleet = evaluateFleet({ topology, labels: names, results: result.answers });
      ms.push(performance.now() - fromMs);
      down = fleet.services.reduce((sum, service) => sum + service.down, 0);
    }
    const peak = process.resourceUsage().maxRSS / 1024;
    const dumped = await numberOf('count(node_systemd_unit_state{state="active"} == 0)');
    const rows = [
      {
        what: 'a poll and its evaluation: median and maximum',
        value: `${median(ms).toFixed(0)} ms, ${Math.max(...ms).toFixed(0)} ms`,
      },
      { what: 'most memory of the process', value: `${peak.toFixed(0)} MB` },
      { what: 'units down, by plasmatop and by a full dump', value: `${down}, ${dumped}` },
    ];
    process.stdout.write(
      `${table(`${NODES} nodes from Prometheus, ${100 * FAILED_SHARE} % of the units failed`, rows)}\n`,
    );
    process.exitCode = down === dumped ? 0 : 1;
  } finally {
    await client.close();
    prometheus.kill();
    exporters.kill();
    await new Promise((resolve) => prometheus.once('exit', resolve));
    await rm(directory, { recursive: true, force: true });
  }
};

if (process.send === undefined) await measure();
else serve();
