/** Tests the console on a cluster whose nodes only a real Prometheus knows, with the exporters of Debian. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';
import { palette } from '../../../helpers/keys.ts';
import { pattern, RECOVERED_IN, restartTitle } from '../../../helpers/screen-text.ts';
import { configDesk, confirm, dropIn, lab, onHost, ownDirectory, sh } from '../../hosts.ts';
import { labScript, ownLab } from '../../script.ts';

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

const wellKnown = /All 3 services on 3 nodes work/;

/** Starts Prometheus and its prober beside the hosts. They end with the story. */
const watchedCluster = () => {
  const directory = ownDirectory();
  const run = (name: string, config: string, ...flags: readonly string[]) => {
    const file = join(directory, `${name}.yml`);
    writeFileSync(file, config);
    const child = execa(labScript, ['jump', name, `--config.file=${file}`, ...flags], {
      env: ownLab(),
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
    run(
      'prometheus',
      PROMETHEUS,
      `--storage.tsdb.path=${directory}/data`,
      '--web.listen-address=127.0.0.1:9090',
    );
  run('prometheus-blackbox-exporter', 'modules: { ssh: { prober: tcp, timeout: 800ms } }');
  const config =
    'cluster: shop\ntopology: topology.yaml\nprometheus: { url: "http://127.0.0.1:9090", group: rack, scrape: 1s }';
  return {
    at: configDesk(config, { 'topology.yaml': TOPOLOGY }),
    stopPrometheus: start(),
    startPrometheus: start,
  };
};

describe('a cluster that Prometheus watches', () => {
  it('tells what is wrong with units, exporters and nodes, each in its own words', async () => {
    const session = await watchedCluster().at.open();
    await session.until(wellKnown);

    await onHost('node02', 'systemctl', 'stop', 'nginx');
    await session.until(/NGINX is stopped on node02/);
    await onHost('node02', 'systemctl', 'start', 'nginx');
    await session.until(wellKnown);

    // systemd forgets a stopped unit that nothing wants, and the exporter then has no series of it.
    await onHost('node01', 'systemctl', 'disable', '--now', 'dnsmasq');
    await session.until(/dnsmasq is not reported on node01/);
    await onHost('node01', 'systemctl', 'enable', '--now', 'dnsmasq');
    await session.until(wellKnown);

    await onHost('node03', 'systemctl', 'stop', 'prometheus-node-exporter');
    await session.until(/node03 has no exporter that answers/i);
    await onHost('node03', 'systemctl', 'start', 'prometheus-node-exporter');
    await session.until(wellKnown);

    await lab('cut', 'node03');
    await session.until(/node03 does not answer/i);
    await lab('heal', 'node03');
    await session.until(wellKnown);
  });

  it('does not call a unit that reloads an outage', async () => {
    const { at } = watchedCluster();
    await expect.poll(async () => (await at.run('status')).stdout).toMatch(wellKnown);
    await dropIn(
      'node01',
      'nginx',
      '[Service]\nExecReload=\nExecReload=sleep infinity\nTimeoutStartSec=infinity',
    );
    await sh('node01', 'systemctl reload --no-block nginx');
    const active = 'node_systemd_unit_state{name="nginx.service",state="active",instance="node01:9100"}';
    await expect
      .poll(() => lab('jump', 'promtool', 'query', 'instant', 'http://127.0.0.1:9090', active))
      .toMatch(/=> 0 /);
    expect(await at.run('status')).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(wellKnown) as unknown,
    });
  });

  it('keeps what it knows while Prometheus is away, and says so', async () => {
    const { at, stopPrometheus, startPrometheus } = watchedCluster();
    const session = await at.open();
    await session.until(wellKnown);
    await stopPrometheus();
    await session.until(/Prometheus does not answer: connect ECONNREFUSED/);
    expect(session.text()).toMatch(/etcd +all 3 work/);
    startPrometheus();
    await session.until((text) => wellKnown.test(text) && !/does not answer/.test(text));
  });

  it('watches an opened node directly, and acts on that alone', async () => {
    const { at } = watchedCluster();
    const session = await at.open(120, 70);
    await session.until(wellKnown);
    await onHost('node02', 'systemctl', 'stop', 'nginx');
    await session.until(/✖ node02 .*NGINX is stopped/);
    await session.press('enter');
    await session.until(/Node node02[\s\S]*nginx +down +.*stopped/);
    await confirm(session, 'r', restartTitle('nginx', 'node02'));
    await session.until(pattern`restart nginx@node02 +succeeded|${RECOVERED_IN}`);
    await session.until(/Node node02[\s\S]*nginx +ok/);
    await session.press(...palette('blind spots'));
    await session.until(/etcd ●●● 3 of 3 votes/);
    const outcomes = at.audit().filter(({ phase }) => phase === 'outcome');
    expect(outcomes).toMatchObject([{ verb: 'restart', target: 'nginx@node02', outcome: 'succeeded' }]);
  });
});
