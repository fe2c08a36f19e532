/** Tests the console on a lab cluster that it reads through a real Prometheus with Debian's exporters. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';
import { paletteKeys } from '../../../helpers/keys.ts';
import { pattern, RECOVERED_IN, restartTitle } from '../../../helpers/screen-text.ts';
import {
  addDropIn,
  lab,
  onHost,
  operatorWithConfig,
  pressAndConfirm,
  sh,
  temporaryDirectory,
} from '../../hosts.ts';
import { labScript, workerLabEnv } from '../../script.ts';

const TOPOLOGY = `
name: shop
services:
  - { name: etcd, unit: etcd.service, quorum: {} }
  - { name: nginx, title: NGINX, unit: nginx.service }
  - { name: dnsmasq, unit: dnsmasq.service }
`;
const PROMETHEUS = `
global: { scrape_interval: 1s, scrape_timeout: 900ms }
scrape_configs:
  - job_name: node
    static_configs:
      - { targets: ['node01:9100', 'node02:9100'], labels: { rack: r1 } }
      - { targets: ['node03:9100'], labels: { rack: r2 } }
  - job_name: ssh
    metrics_path: /probe
    params: { module: [ssh] }
    static_configs: [{ targets: ['node01:22', 'node02:22', 'node03:22'] }]
    relabel_configs:
      - { source_labels: [__address__], target_label: __param_target }
      - { source_labels: [__param_target], target_label: instance }
      - { target_label: __address__, replacement: '127.0.0.1:9115' }
`;

const ALL_WORKING = /All 3 services on 3 nodes work/;

/** Starts Prometheus and its prober beside the hosts. They end with the story. */
const startMonitoring = () => {
  const directory = temporaryDirectory();
  const startDaemon = (name: string, config: string, ...flags: readonly string[]) => {
    const file = join(directory, `${name}.yml`);
    writeFileSync(file, config);
    const child = execa(labScript, ['jump', name, `--config.file=${file}`, ...flags], {
      env: workerLabEnv(),
      stdio: 'ignore',
      reject: false,
    });
    const stop = async (): Promise<void> => {
      child.kill();
      await child;
    };
    onTestFinished(stop);
    return stop;
  };
  const start = () =>
    startDaemon(
      'prometheus',
      PROMETHEUS,
      `--storage.tsdb.path=${directory}/data`,
      '--web.listen-address=127.0.0.1:9090',
    );
  startDaemon('prometheus-blackbox-exporter', 'modules: { ssh: { prober: tcp, timeout: 800ms } }');
  const config =
    'cluster: shop\ntopology: topology.yaml\nprometheus: { url: "http://127.0.0.1:9090", group: rack, scrape: 1s }';
  return {
    operator: operatorWithConfig(config, { 'topology.yaml': TOPOLOGY }),
    stopPrometheus: start(),
    startPrometheus: start,
  };
};

describe('a cluster that Prometheus watches', () => {
  it('a console that reads Prometheus distinguishes a stopped unit, a missing unit, a stopped exporter and an unreachable node', async () => {
    const session = await startMonitoring().operator.open();
    await session.until(ALL_WORKING);

    await onHost('node02', 'systemctl', 'stop', 'nginx');
    await session.until(/NGINX is stopped on node02/);
    await onHost('node02', 'systemctl', 'start', 'nginx');
    await session.until(ALL_WORKING);

    // systemd forgets a stopped unit that nothing wants, and the exporter then has no series of it.
    await onHost('node01', 'systemctl', 'disable', '--now', 'dnsmasq');
    await session.until(/dnsmasq is not reported on node01/);
    await onHost('node01', 'systemctl', 'enable', '--now', 'dnsmasq');
    await session.until(ALL_WORKING);

    await onHost('node03', 'systemctl', 'stop', 'prometheus-node-exporter');
    await session.until(/node03 has no exporter that answers/i);
    await onHost('node03', 'systemctl', 'start', 'prometheus-node-exporter');
    await session.until(ALL_WORKING);

    await lab('cut', 'node03');
    await session.until(/node03 does not answer/i);
    await lab('heal', 'node03');
    await session.until(ALL_WORKING);
  });

  it('a cluster that Prometheus watches stays healthy while a unit reloads', async () => {
    const { operator } = startMonitoring();
    await expect.poll(async () => (await operator.run('status')).stdout).toMatch(ALL_WORKING);
    await addDropIn(
      'node01',
      'nginx',
      '[Service]\nExecReload=\nExecReload=sleep infinity\nTimeoutStartSec=infinity',
    );
    await sh('node01', 'systemctl reload --no-block nginx');
    const activeStateQuery =
      'node_systemd_unit_state{name="nginx.service",state="active",instance="node01:9100"}';
    await expect
      .poll(() => lab('jump', 'promtool', 'query', 'instant', 'http://127.0.0.1:9090', activeStateQuery))
      .toMatch(/=> 0 /);
    expect(await operator.run('status')).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(ALL_WORKING) as unknown,
    });
  });

  it('the console keeps the last known state while Prometheus is down, and reports that outage', async () => {
    const { operator, stopPrometheus, startPrometheus } = startMonitoring();
    const session = await operator.open();
    await session.until(ALL_WORKING);
    await stopPrometheus();
    await session.until(/Prometheus does not answer: connect ECONNREFUSED/);
    expect(session.text()).toMatch(/etcd +all 3 work/);
    startPrometheus();
    await session.until((text) => ALL_WORKING.test(text) && !/does not answer/.test(text));
  });

  it('in a console that reads Prometheus, the operator can restart a stopped service from the node page', async () => {
    const { operator } = startMonitoring();
    const session = await operator.open(120, 70);
    await session.until(ALL_WORKING);
    await onHost('node02', 'systemctl', 'stop', 'nginx');
    await session.until(/✖ node02 .*NGINX is stopped/);
    await session.press('enter');
    await session.until(/Node node02[\s\S]*nginx +down +.*stopped/);
    await pressAndConfirm(session, 'r', restartTitle('nginx', 'node02'));
    await session.until(pattern`restart nginx@node02 +succeeded|${RECOVERED_IN}`);
    await session.until(/Node node02[\s\S]*nginx +ok/);
    await session.press(...paletteKeys('blind spots'));
    await session.until(/etcd ●●● 3 of 3 votes/);
    const outcomes = operator.audit().filter(({ phase }) => phase === 'outcome');
    expect(outcomes).toMatchObject([{ verb: 'restart', target: 'nginx@node02', outcome: 'succeeded' }]);
  });
});
