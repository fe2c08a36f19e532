/**
 * Tests discovery, diagnosis and actions on the lab's shop cluster (etcd, Patroni, nginx, HAProxy and Redis). The
 * console is given only the names of the nodes.
 */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { confirmByName } from '../../../e2e/confirm.ts';
import { paletteKeys } from '../../../helpers/keys.ts';
import {
  ARE_HEALTHY,
  CAUSE_LABEL,
  DOWN_ON,
  downOn,
  FIRST_STEP,
  failedWithExit,
  healthyPattern,
  lostQuorum,
  lostQuorumSentence,
  pattern,
} from '../../../helpers/screen-text.ts';
import {
  lab,
  type Node,
  nodes,
  onHost,
  operatorWithoutConfig,
  pressAndConfirm,
  sh,
  temporaryDirectory,
  unitProperty,
  waitForStatusHeadline,
} from '../../hosts.ts';

const healthyHeadline = healthyPattern({ nodes: 3 });
const patronictl = (...args: readonly string[]): Promise<string> =>
  onHost('node01', 'patronictl', '-c', '/etc/patroni/15-shop.yml', ...args);

type Member = { readonly Member: string; readonly Role: string; readonly State: string };
const members = async (): Promise<readonly Member[]> =>
  JSON.parse(await patronictl('list', '--format', 'json')) as Member[];
const roles = async (): Promise<readonly string[]> =>
  (await members()).map(({ Role, State }) => `${Role} ${State}`).toSorted();
const primary = async (): Promise<string | undefined> =>
  (await members()).find(({ Role }) => Role === 'Leader')?.Member;

/** Waits until PostgreSQL has one primary and two replicas, which needs the quorum of etcd. */
const untilReplicated = (): Promise<void> =>
  expect.poll(roles).toEqual(['Leader running', 'Replica running', 'Replica running']);

/** Returns psql's "t" if PostgreSQL on the node is read-only. */
const isReadOnly = (node: string): Promise<string> =>
  onHost('node01', 'psql', '-h', node, '-U', 'postgres', '-Atc', 'select pg_is_in_recovery()');

/** The level of a service in the tree, whose number stands before the level's first service. */
const levelOf = (text: string, service: string): number =>
  Number(new RegExp(`[\\s\\S]*^[ ❯] +(\\d) +(?=▸)[\\s\\S]*?▸ (?:${service})`, 'm').exec(text)?.[1]);

/**
 * Whether the tree has each service on a higher level than its dependencies, which means that discovery has finished.
 */
const showsDependencyOrder = (text: string): boolean => {
  const [etcd, postgresql, nginx, haproxy] = ['etcd', 'postgresql|patroni', 'nginx', 'haproxy'].map((name) =>
    levelOf(text, name),
  ) as [number, number, number, number];
  return etcd < postgresql && postgresql < haproxy && nginx < haproxy;
};

/** Runs `plasmatop discover`, and returns the directory that holds its files. */
const runDiscover = async (): Promise<string> => {
  const directory = temporaryDirectory();
  const args = ['discover', '--nodes', nodes.join(','), '--out', join(directory, 'plasmatop')];
  const session = await operatorWithoutConfig(args, directory).open();
  await session.until(/next: review and correct the files/);
  return directory;
};

/** Edits a topology as an operator would, so that the loss of any service affects the capability "Orders". */
const addCapabilities = (file: string): void => {
  const text = readFileSync(file, 'utf8')
    .replace(/^services:$/m, 'capabilities: [{id: orders, title: Orders}]\nservices:')
    .replace(/(\{severity: lost, text: .*), guess: true\}/g, '$1, capabilities: [orders]}');
  expect(text).toContain('capabilities: [orders]');
  writeFileSync(file, text);
};

describe('the console on a cluster without a topology file', () => {
  it('without a topology file, the console orders the discovered services by their dependencies', async () => {
    const operator = operatorWithoutConfig();
    const session = await operator.open();
    await session.until(showsDependencyOrder);
    await session.until(/▸ etcd .*● ok, leader node0[123]/);
    await session.until(healthyHeadline);
    expect(operator.audit()).toEqual([]);
  });

  it('when the configuration lists nothing but nodes, the console, status, wait and restart all discover the services', async () => {
    const directory = temporaryDirectory();
    mkdirSync(join(directory, 'plasmatop'));
    writeFileSync(join(directory, 'plasmatop', 'plasmatop.yaml'), `nodes: [${nodes.join(', ')}]\n`);
    const operator = operatorWithoutConfig([], directory);
    const session = await operator.open();
    await session.until((text) => healthyHeadline.test(text) && showsDependencyOrder(text));
    const { headline, services } = await operator.status();
    expect(headline.summary).toMatch(healthyHeadline);
    expect(services.map(({ name }) => name)).toContain('etcd');
    expect((await operator.run('wait', '--for', 'etcd')).exitCode).toBe(0);
    expect((await operator.run('restart', 'etcd@node01', '--dry-run')).stdout).toMatch(/etcd/);
  });

  it('the fix key resumes a suspended nginx process without restarting the unit', async () => {
    const session = await operatorWithoutConfig().open();
    await session.until((text) => healthyHeadline.test(text) && showsDependencyOrder(text));
    const invocationId = await unitProperty('node02', 'nginx', 'InvocationID');
    await onHost('node02', 'systemctl', 'kill', '-s', 'STOP', 'nginx');
    await session.until(pattern`${FIRST_STEP}thaw nginx on node02`);
    await pressAndConfirm(session, 'F', 'Fix: ');
    await session.until(/fix the cluster +nothing is down/);
    expect(await unitProperty('node02', 'nginx', 'InvocationID')).toBe(invocationId);
  });

  it('the console detects a stopped service on a node whose D-Bus feed hangs', async () => {
    const session = await operatorWithoutConfig().open();
    await session.until(healthyHeadline);
    // Once discovery has finished, it starts no new D-Bus feed.
    await session.until(showsDependencyOrder);
    // pkill fails until the process runs.
    await expect.poll(() => lab('exec', 'node03', 'pkill', '-STOP', '-f', '^systemd-stdio-bridge')).toBe('');
    await onHost('node03', 'systemctl', 'stop', 'redis-server@cart');
    await session.until(/(?:Redis|redis-server) is down on node03: stopped/);
  });

  it('the console reports that no node can be read when the ssh user is wrong, and sends no alert', async () => {
    const directory = temporaryDirectory();
    const file = join(directory, 'plasmatop.yaml');
    const alertMarker = join(directory, 'paged');
    writeFileSync(file, `ssh: { user: nobody }\nnotify: { command: [touch, ${alertMarker}] }\n`);
    const operator = operatorWithoutConfig(['--config', file, '--nodes', nodes.join(',')], directory);
    const session = await operator.open(80, 24);
    await session.until(/No node can be read over ssh: login refused[\s\S]*nobody@.*Permission denied/);
    expect(await operator.run('status')).toMatchObject({
      exitCode: 3,
      stdout: expect.stringMatching(/^cluster: No node can be read/),
    });
    expect(session.output()).not.toMatch(/chainfire/i);
    expect(existsSync(alertMarker)).toBe(false);
  });

  it('a packaged unit that failed or a node that was lost before plasmatop started is reported as a fault', async () => {
    const file = '/lib/systemd/system/batchd.service';
    const unit = '[Service]\\nExecStart=/bin/false\\n';
    await sh('node02', `printf '${unit}' >${file}; systemctl start batchd`);
    const operator = operatorWithoutConfig();
    const session = await operator.open();
    await session.until(pattern`${downOn('batchd', 'node02', 'failed')}`);
    expect(session.output()).not.toMatch(pattern`${ARE_HEALTHY}`);
    expect(
      (await waitForStatusHeadline(operator, pattern`${downOn('batchd', 'node02', 'failed')}`)).verdict,
    ).toBe('degraded');
    await lab('cut', 'node03');
    // The cluster is remembered, so it is known what ran there.
    await waitForStatusHeadline(operator, /^node03 is unreachable/u);
  });

  it('a service installed while the console runs is added to the tree, and is reported as down after a stop', async () => {
    const file = '/etc/systemd/system/late-pages.service';
    const session = await operatorWithoutConfig().open();
    await session.until((text) => healthyHeadline.test(text) && showsDependencyOrder(text));
    const unit = '[Service]\\nExecStart=/usr/bin/python3 -m http.server 9777\\n';
    await sh('node02', `printf '${unit}' >${file}; systemctl start late-pages`);
    await session.until(/▸ late-pages .*● ok/);
    await onHost('node02', 'systemctl', 'stop', 'late-pages');
    await session.until(/late-pages is down/);
  });

  it('status reports a healthy cluster with the unedited files of plasmatop discover', async () => {
    const directory = await runDiscover();
    const { headline, services } = await operatorWithoutConfig([], directory).status();
    expect(headline.summary).toMatch(healthyHeadline);
    expect(services.map(({ name }) => name)).toContain('patroni');
  });

  it('when etcd loses its quorum, the console reports PostgreSQL as read-only, and the r key starts the stopped members', async () => {
    const operator = operatorWithoutConfig();
    const session = await operator.open();
    await session.until((text) => healthyHeadline.test(text) && showsDependencyOrder(text));
    for (const node of ['node02', 'node03'] as const) await onHost(node, 'systemctl', 'stop', 'etcd');
    await session.until(pattern`${lostQuorumSentence('etcd', 1, 3, 2)}`);
    await session.until(/PostgreSQL is read-only/);
    const readOnlyFlags = () => Promise.all(['10.77.0.11', '10.77.0.12', '10.77.0.13'].map(isReadOnly));
    await expect.poll(readOnlyFlags).toEqual(['t', 't', 't']);
    expect(await waitForStatusHeadline(operator, pattern`${lostQuorum('etcd')}`)).toMatchObject({
      verdict: 'down',
      headline: { userImpact: expect.stringContaining('PostgreSQL is read-only') as unknown },
    });

    await session.press('/', 'etcd', 'enter', 'g');
    await session.press('r');
    await session.until(/Start etcd on 2 nodes/u);
    await confirmByName(session, 'etcd');
    await session.until(/start etcd on 2 nodes[\s\S]*node0\d and node0\d are healthy/);
    await session.until(healthyHeadline);
    await untilReplicated();
    // Both start together, so either may be ready first.
    const outcomes = operator.audit().filter(({ phase }) => phase === 'outcome');
    expect(outcomes.toSorted((a, b) => String(a.target).localeCompare(String(b.target)))).toMatchObject([
      { verb: 'start', target: 'etcd@node02', outcome: 'succeeded' },
      { verb: 'start', target: 'etcd@node03', outcome: 'succeeded' },
    ]);
  });

  it("the console keeps etcd's lost quorum as the headline while dependent services fail", async () => {
    const directory = await runDiscover();
    addCapabilities(join(directory, 'plasmatop', 'topology.yaml'));
    const session = await operatorWithoutConfig([], directory).open();
    await session.until(healthyHeadline);
    for (const node of ['node02', 'node03'] as const) await onHost(node, 'systemctl', 'stop', 'etcd');
    const quorumLostHeader = pattern`${lostQuorum('etcd')}[\s\S]*${CAUSE_LABEL} +etcd on node02, node03`;
    await session.until(quorumLostHeader);
    const unexpectedFrames = new Set<string>();
    await session.until((text) => {
      if (!quorumLostHeader.test(text)) unexpectedFrames.add(text);
      return /haproxy .*blocked/.test(text);
    });
    expect([...unexpectedFrames]).toEqual([]);
    expect(
      (await waitForStatusHeadline(operatorWithoutConfig([], directory), pattern`^${lostQuorum('etcd')}`))
        .verdict,
    ).toBe('down');
  });

  it('a planned switchover of the PostgreSQL primary raises no alarm', async () => {
    const session = await operatorWithoutConfig().open();
    await session.until((text) => healthyHeadline.test(text) && showsDependencyOrder(text));
    const before = await primary();
    const alarms = new Set<string>();
    let hasEnded = false;
    const frameWatcher = session.until((text) => {
      // The old primary does fail its check for a moment. The header says so, as a sign that is not yet an alarm.
      for (const alarm of text.match(/(?<!A check of )(?:PostgreSQL|Patroni|HAProxy) (?:is|has) .*/gi) ?? [])
        alarms.add(alarm);
      return hasEnded;
    });
    await patronictl('switchover', '--force');
    await untilReplicated();
    expect(await primary()).not.toBe(before);
    hasEnded = true;
    await frameWatcher;
    expect([...alarms]).toEqual([]);
  });

  it('the console reports that writes fail when the primary is stopped while Patroni is paused', async () => {
    const session = await operatorWithoutConfig().open();
    await session.until((text) => healthyHeadline.test(text) && showsDependencyOrder(text));
    const node = (await primary()) as Node;
    await patronictl('pause', '--wait');
    const stop = '/usr/lib/postgresql/15/bin/pg_ctl -D /var/lib/postgresql/15/shop stop -m fast';
    await onHost(node, 'su', 'postgres', '-c', stop);
    // For the first seconds, the replicas still see the lock of the old primary, and do not know why nobody leads.
    const text = await session.until(/Patroni has no leader: is paused, so no replica takes over/);
    expect(text).toContain('Programs cannot write to their database.');
    expect(text).toMatch(new RegExp(`(?:cause|seen) +patroni on ${node}`));
    await patronictl('resume', '--wait');
    await session.until(healthyHeadline);
  });

  it('a failed backup is shown with its error and can be rerun with the r key, and a stopped backup timer is reported', async () => {
    const dump = '/var/lib/postgresql/shop.sql';
    const session = await operatorWithoutConfig().open();
    await session.until((text) => healthyHeadline.test(text) && /▸ shop-backup .*● ok/.test(text));
    await sh('node03', `rm -f ${dump}; mkdir ${dump}; systemctl start shop-backup || true`);
    await session.until(
      pattern`${downOn('shop-backup', 'node03', failedWithExit(1))}[\s\S]*could not open output file`,
    );
    await onHost('node03', 'rmdir', dump);
    await session.press('/', 'shop-b', 'enter');
    await session.press('r');
    await session.until(/Type "shop-backup".*after the name/su);
    await pressAndConfirm(session, 'shop-backup', 'Run shop-backup on node03 now');
    await session.until(/rerun shop-backup@node03 +done in/);
    await session.until(healthyHeadline);
    await onHost('node03', 'systemctl', 'stop', 'shop-backup.timer');
    await session.until(/shop-backup\.timer is stopped/);
    await session.until(pattern`${FIRST_STEP}start shop-backup\.timer on node03`);
    await onHost('node03', 'systemctl', 'start', 'shop-backup.timer');
    await session.until(healthyHeadline);
  });

  it("the console keeps reporting the permission error of a timer's job across its repeated runs", async () => {
    const dump = '/var/lib/postgresql/shop.sql';
    const settings = '/run/systemd/system/shop-backup.timer.d';
    const reloadTimer = 'systemctl daemon-reload; systemctl restart shop-backup.timer';
    await sh(
      'node03',
      `rm -rf ${dump}; install -m 600 /dev/null ${dump}; mkdir -p ${settings}
      printf '[Timer]\\nOnCalendar=*:*:0/3\\nAccuracySec=100ms\\n' >${settings}/often.conf; ${reloadTimer}`,
    );
    const session = await operatorWithoutConfig().open(80, 24);
    // The first headline has only the job's error. This one follows once the file's mode has been read.
    const permissionError = pattern`${downOn('shop-backup', 'node03', 'postgres may not read or write')}`;
    await session.until(permissionError);
    const runs = new Set<string>();
    const unexpectedFrames = new Set<string>();
    const frameWatcher = session.until((text) => {
      if (!permissionError.test(text)) unexpectedFrames.add(text);
      return runs.size >= 3;
    });
    const countRuns = async (): Promise<number> =>
      runs.add(await onHost('node03', 'systemctl', 'show', '-P', 'InvocationID', 'shop-backup')).size;
    await expect.poll(countRuns).toBeGreaterThanOrEqual(3);
    await frameWatcher;
    expect([...unexpectedFrames]).toEqual([]);
    await session.press(...paletteKeys('next steps'));
    await session.until(/^ give postgres the access it needs to \S+shop\.sql\b/m);
    await onHost('node03', 'chown', 'postgres', dump);
    await session.until(healthyHeadline);
  });

  it('the console names the backend for which HAProxy has no server, although all servers run', async () => {
    const settings = '/etc/haproxy/haproxy.cfg';
    const reload = async (change: string): Promise<void> => {
      for (const node of ['node01', 'node02'] as const)
        await sh(node, `sed -i '${change}' ${settings}; systemctl reload haproxy`);
    };
    const session = await operatorWithoutConfig().open();
    await session.until((text) => healthyHeadline.test(text) && showsDependencyOrder(text));
    await reload('s/port 8008/port 8009/');
    await session.until(/HAProxy fails on both nodes: no server for postgresql.*haproxy\.cfg changed/su);
    expect(session.text()).toMatch(/▸ patroni .*● ok, primary/);
    await reload('s/port 8009/port 8008/');
    await session.until(healthyHeadline);
  });

  it('the console ranks an outage of the entry point HAProxy above an outage of Redis', async () => {
    const operator = operatorWithoutConfig();
    const session = await operator.open();
    await session.until((text) => healthyHeadline.test(text) && showsDependencyOrder(text));
    await onHost('node03', 'systemctl', 'stop', 'redis-server@cart');
    await session.until(/Redis is down/);
    for (const node of ['node01', 'node02'] as const) await onHost(node, 'systemctl', 'stop', 'haproxy');
    await session.until(pattern`HAProxy is ${DOWN_ON} (?:all 2|both) nodes`);
    expect((await waitForStatusHeadline(operator, /^HAProxy is down/)).verdict).toBe('down');
  });
});
