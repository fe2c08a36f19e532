/** Tests the console on a cluster of other software, of which it gets only the names of the nodes. */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { palette } from '../../../helpers/keys.ts';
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
  bareDesk,
  confirm,
  lab,
  type Node,
  nodes,
  onHost,
  ownDirectory,
  sh,
  shown,
  statusSays,
} from '../../hosts.ts';

const healthy = healthyPattern({ nodes: 3 });
const patronictl = (...words: readonly string[]): Promise<string> =>
  onHost('node01', 'patronictl', '-c', '/etc/patroni/15-shop.yml', ...words);

type Member = { readonly Member: string; readonly Role: string; readonly State: string };
const members = async (): Promise<readonly Member[]> =>
  JSON.parse(await patronictl('list', '--format', 'json')) as Member[];
const roles = async (): Promise<readonly string[]> =>
  (await members()).map(({ Role, State }) => `${Role} ${State}`).toSorted();
const primary = async (): Promise<string | undefined> =>
  (await members()).find(({ Role }) => Role === 'Leader')?.Member;

/** Waits until PostgreSQL has one primary and two replicas, which needs the quorum of etcd. */
const replicated = (): Promise<void> =>
  expect.poll(roles).toEqual(['Leader running', 'Replica running', 'Replica running']);

/** True where PostgreSQL refuses changes. */
const isReadOnly = (node: string): Promise<string> =>
  onHost('node01', 'psql', '-h', node, '-U', 'postgres', '-Atc', 'select pg_is_in_recovery()');

/** The level of a service in the tree, whose number stands before the level's first service. */
const levelOf = (text: string, service: string): number =>
  Number(new RegExp(`[\\s\\S]*^[ ❯](\\d) [┬─][\\s\\S]*?▸ (?:${service})`, 'm').exec(text)?.[1]);

const isTree = (text: string): boolean => {
  const [etcd, postgresql, nginx, haproxy] = ['etcd', 'postgresql|patroni', 'nginx', 'haproxy'].map((name) =>
    levelOf(text, name),
  ) as [number, number, number, number];
  return etcd < postgresql && postgresql < haproxy && nginx < haproxy;
};

/** A directory with the files that plasmatop discover writes about these hosts. */
const described = async (): Promise<string> => {
  const place = ownDirectory();
  const words = ['discover', '--nodes', nodes.join(','), '--out', join(place, 'plasmatop')];
  const session = await bareDesk(words, place).open();
  await session.until(/next: review and correct the files/);
  return place;
};

/** The operator says what users lose without each service. */
const addCapabilities = (file: string): void => {
  const text = readFileSync(file, 'utf8')
    .replace(/^services:$/m, 'capabilities: [{id: orders, title: Orders}]\nservices:')
    .replace(/(\{severity: lost, text: .*), guess: true\}/g, '$1, capabilities: [orders]}');
  expect(text).toContain('capabilities: [orders]');
  writeFileSync(file, text);
};

describe('a shop that no file describes', () => {
  it('has a tree of who needs whom', async () => {
    const at = bareDesk();
    const session = await at.open();
    await session.until(isTree);
    await session.until(/▸ etcd +● ok, leader node0[123]/);
    await session.until(healthy);
    expect(at.audit()).toEqual([]);
  });

  it('is found, too, by the console and by commands, if a configuration names the nodes and nothing else', async () => {
    const place = ownDirectory();
    mkdirSync(join(place, 'plasmatop'));
    writeFileSync(join(place, 'plasmatop', 'plasmatop.yaml'), `nodes: [${nodes.join(', ')}]\n`);
    const at = bareDesk([], place);
    const session = await at.open();
    await session.until((text) => healthy.test(text) && isTree(text));
    const { headline, services } = await at.status();
    expect(headline.sentence).toMatch(healthy);
    expect(services.map(({ name }) => name)).toContain('etcd');
    expect((await at.run('wait', '--for', 'etcd')).exitCode).toBe(0);
    expect((await at.run('restart', 'etcd@node01', '--dry-run')).stdout).toMatch(/etcd/);
  });

  it('resumes a suspended process with F, and does not restart it', async () => {
    const session = await bareDesk().open();
    await session.until((text) => healthy.test(text) && isTree(text));
    const run = await shown('node02', 'nginx', 'InvocationID');
    await onHost('node02', 'systemctl', 'kill', '-s', 'STOP', 'nginx');
    await session.until(pattern`${FIRST_STEP}thaw nginx on node02`);
    await confirm(session, 'F', 'Fix the cluster');
    await session.until(/1 step done in .*nothing is down/);
    expect(await shown('node02', 'nginx', 'InvocationID')).toBe(run);
  });

  it('shows a stop on a node whose signals have died without a word', async () => {
    const session = await bareDesk().open();
    await session.until(healthy);
    // The search is over, and starts no new feed.
    await session.until(isTree);
    // pkill fails until the process runs.
    await expect.poll(() => lab('exec', 'node03', 'pkill', '-STOP', '-f', '^systemd-stdio-bridge')).toBe('');
    await onHost('node03', 'systemctl', 'stop', 'redis-server@cart');
    await session.until(/redis-server on node03 · stopped/);
  });

  it('says that no node can be read when the user is wrong, and pages nobody', async () => {
    const place = ownDirectory();
    const file = join(place, 'plasmatop.yaml');
    const paged = join(place, 'paged');
    writeFileSync(file, `ssh: { user: nobody }\nnotify: { command: [touch, ${paged}] }\n`);
    const at = bareDesk(['--config', file, '--nodes', nodes.join(',')], place);
    const session = await at.open(80, 24);
    await session.until(/No node can be read over ssh: login refused[\s\S]*nobody@.*Permission denied/);
    expect(await at.run('status')).toMatchObject({
      exitCode: 3,
      stdout: expect.stringMatching(/^cluster: No node can be read/),
    });
    expect(session.output()).not.toMatch(/chainfire/i);
    expect(existsSync(paged)).toBe(false);
  });

  it('is not green when it is opened after a unit of a package has failed, or a node has died', async () => {
    const file = '/lib/systemd/system/batchd.service';
    const unit = '[Service]\\nExecStart=/bin/false\\n';
    await sh('node02', `printf '${unit}' >${file}; systemctl start batchd`);
    const at = bareDesk();
    const session = await at.open();
    await session.until(pattern`${downOn('batchd', 'node02', 'failed')}`);
    expect(session.output()).not.toMatch(pattern`${ARE_HEALTHY}`);
    expect((await statusSays(at, pattern`${downOn('batchd', 'node02', 'failed')}`)).verdict).toBe('degraded');
    await lab('cut', 'node03');
    // The cluster is remembered, so it is known what ran there.
    await statusSays(at, pattern`${downOn('Redis', 'node03', 'node unreachable')}`);
  });

  it('gets a service that is installed while the console is open, and keeps it when it stops', async () => {
    const file = '/etc/systemd/system/late-pages.service';
    const session = await bareDesk().open();
    await session.until((text) => healthy.test(text) && isTree(text));
    const unit = '[Service]\\nExecStart=/usr/bin/python3 -m http.server 9777\\n';
    await sh('node02', `printf '${unit}' >${file}; systemctl start late-pages`);
    await session.until(/▸ late-pages +● ok/);
    await onHost('node02', 'systemctl', 'stop', 'late-pages');
    await session.until(/late-pages is down/);
  });

  it('is described by plasmatop discover, which needs no correction before the first look', async () => {
    const place = await described();
    const { headline, services } = await bareDesk([], place).status();
    expect(headline.sentence).toMatch(healthy);
    expect(services.map(({ name }) => name)).toContain('patroni');
  });

  it('is read-only without the quorum of etcd, until the console restarts the stopped members', async () => {
    const at = bareDesk();
    const session = await at.open();
    await session.until((text) => healthy.test(text) && isTree(text));
    for (const node of ['node02', 'node03'] as const) await onHost(node, 'systemctl', 'stop', 'etcd');
    await session.until(pattern`${lostQuorumSentence('etcd', 1, 3, 2)}`);
    await session.until(/PostgreSQL is read-only/);
    const changes = () => Promise.all(['10.77.0.11', '10.77.0.12', '10.77.0.13'].map(isReadOnly));
    await expect.poll(changes).toEqual(['t', 't', 't']);
    expect(await statusSays(at, pattern`${lostQuorum('etcd')}`)).toMatchObject({
      verdict: 'down',
      headline: { users: expect.stringContaining('PostgreSQL is read-only') as unknown },
    });

    await session.press('/', 'etcd', 'enter', 'g');
    await confirm(session, 'r', 'Start etcd on 2 nodes');
    await session.until(/start etcd on 2 nodes[\s\S]*2 of 2 done in/);
    await session.until(healthy);
    await replicated();
    // Both start together, so either may be ready first.
    const outcomes = at.audit().filter(({ phase }) => phase === 'outcome');
    expect(outcomes.toSorted((a, b) => String(a.target).localeCompare(String(b.target)))).toMatchObject([
      { verb: 'start', target: 'etcd@node02', outcome: 'succeeded' },
      { verb: 'start', target: 'etcd@node03', outcome: 'succeeded' },
    ]);
  });

  it('keeps naming the quorum of etcd, whatever fails because of it and whatever users lose', async () => {
    const place = await described();
    addCapabilities(join(place, 'plasmatop', 'topology.yaml'));
    const session = await bareDesk([], place).open();
    await session.until(healthy);
    for (const node of ['node02', 'node03'] as const) await onHost(node, 'systemctl', 'stop', 'etcd');
    const lost = pattern`${lostQuorum('etcd')}[\s\S]*${CAUSE_LABEL} +etcd on node02, node03`;
    await session.until(lost);
    const others = new Set<string>();
    await session.until((text) => {
      if (!lost.test(text)) others.add(text);
      return /haproxy .*blocked/.test(text);
    });
    expect([...others]).toEqual([]);
    expect((await statusSays(bareDesk([], place), pattern`^${lostQuorum('etcd')}`)).verdict).toBe('down');
  });

  it('raises no alarm when another PostgreSQL becomes the primary as planned', async () => {
    const session = await bareDesk().open();
    await session.until((text) => healthy.test(text) && isTree(text));
    const before = await primary();
    const alarms = new Set<string>();
    let hasEnded = false;
    const watched = session.until((text) => {
      for (const alarm of text.match(/(?:PostgreSQL|Patroni|HAProxy) (?:is|has) .*/gi) ?? [])
        alarms.add(alarm);
      return hasEnded;
    });
    await patronictl('switchover', '--force');
    await replicated();
    expect(await primary()).not.toBe(before);
    hasEnded = true;
    await watched;
    expect([...alarms]).toEqual([]);
  });

  it('says that nobody can write when somebody has stopped the primary while Patroni is paused', async () => {
    const session = await bareDesk().open();
    await session.until((text) => healthy.test(text) && isTree(text));
    const node = (await primary()) as Node;
    await patronictl('pause', '--wait');
    const stop = '/usr/lib/postgresql/15/bin/pg_ctl -D /var/lib/postgresql/15/shop stop -m fast';
    await onHost(node, 'su', 'postgres', '-c', stop);
    const text = await session.until(/Patroni has no leader: 2 of 3 members answer/);
    expect(text).toContain('Programs cannot write to their database.');
    expect(text).toMatch(new RegExp(`(?:cause|seen) +patroni on ${node}`));
    await patronictl('resume', '--wait');
    await session.until(healthy);
  });

  it('names the nightly backup that failed and why, does it again by key, and misses its timer', async () => {
    const dump = '/var/lib/postgresql/shop.sql';
    const session = await bareDesk().open();
    await session.until((text) => healthy.test(text) && /▸ shop-backup +● ok/.test(text));
    await sh('node03', `rm -f ${dump}; mkdir ${dump}; systemctl start shop-backup || true`);
    await session.until(
      pattern`${downOn('shop-backup', 'node03', failedWithExit(1))}[\s\S]*could not open output file`,
    );
    await onHost('node03', 'rmdir', dump);
    await session.press('/', 'shop-b', 'enter');
    await confirm(session, 'r', 'Run shop-backup on node03 now');
    await session.until(/rerun shop-backup@node03 +done in/);
    await session.until(healthy);
    await onHost('node03', 'systemctl', 'stop', 'shop-backup.timer');
    await session.until(/shop-backup\.timer is stopped/);
    await session.until(pattern`${FIRST_STEP}start shop-backup\.timer on node03`);
    await onHost('node03', 'systemctl', 'start', 'shop-backup.timer');
    await session.until(healthy);
  });

  it('names what a job lacks that fails each time its timer runs it, also while it runs', async () => {
    const dump = '/var/lib/postgresql/shop.sql';
    const settings = '/run/systemd/system/shop-backup.timer.d';
    const settle = 'systemctl daemon-reload; systemctl restart shop-backup.timer';
    await sh(
      'node03',
      `rm -rf ${dump}; install -m 600 /dev/null ${dump}; mkdir -p ${settings}
      printf '[Timer]\\nOnCalendar=*:*:0/3\\nAccuracySec=100ms\\n' >${settings}/often.conf; ${settle}`,
    );
    const session = await bareDesk().open(80, 24);
    const why = pattern`${downOn('shop-backup', 'node03', 'it has no permission for a file')}`;
    await session.until(why);
    const runs = new Set<string>();
    const others = new Set<string>();
    const watched = session.until((text) => {
      if (!why.test(text)) others.add(text);
      return runs.size >= 3;
    });
    const run = async (): Promise<number> =>
      runs.add(await onHost('node03', 'systemctl', 'show', '-P', 'InvocationID', 'shop-backup')).size;
    await expect.poll(run).toBeGreaterThanOrEqual(3);
    await watched;
    expect([...others]).toEqual([]);
    await session.press(...palette('next steps'));
    await session.until(/^ check its access to \S+shop\.sql: shop-backup on node03 *\n +why /m);
    await onHost('node03', 'chown', 'postgres', dump);
    await session.until(healthy);
  });

  it('names the backend for which HAProxy has no server, although all servers run', async () => {
    const settings = '/etc/haproxy/haproxy.cfg';
    const reload = async (change: string): Promise<void> => {
      for (const node of ['node01', 'node02'] as const)
        await sh(node, `sed -i '${change}' ${settings}; systemctl reload haproxy`);
    };
    const session = await bareDesk().open();
    await session.until((text) => healthy.test(text) && isTree(text));
    await reload('s/port 8008/port 8009/');
    await session.until(
      pattern`HAProxy fails on (?:all 2|both) nodes: no server for postgresql[\s\S]*${CAUSE_LABEL} +haproxy`,
    );
    expect(session.text()).toMatch(/▸ patroni +● primary on/);
    await reload('s/port 8009/port 8008/');
    await session.until(healthy);
  });

  it('names HAProxy, without which nobody reaches the shop, before Redis', async () => {
    const at = bareDesk();
    const session = await at.open();
    await session.until((text) => healthy.test(text) && isTree(text));
    await onHost('node03', 'systemctl', 'stop', 'redis-server@cart');
    await session.until(/Redis is down/);
    for (const node of ['node01', 'node02'] as const) await onHost(node, 'systemctl', 'stop', 'haproxy');
    await session.until(pattern`HAProxy is ${DOWN_ON} (?:all 2|both) nodes`);
    expect((await statusSays(at, /^HAProxy is down/)).verdict).toBe('down');
  });
});
