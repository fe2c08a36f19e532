/** From what real programs answer when they are not well, through their files in known/, to what the console says. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { planAction } from '../../../src/act/plan/plan.ts';
import { nextSteps } from '../../../src/diagnose/next-steps.ts';
import { sampleOf } from '../../../src/logs/new-lines.ts';
import type { ProbeResult } from '../../../src/model/observation.ts';
import { known, recordedResult } from '../../helpers/known.ts';
import {
  degradedSentence,
  downSentence,
  lostQuorumSentence,
  readLogStep,
  restartStep,
} from '../../helpers/screen-text.ts';
import { topologyOf } from './shop.ts';
import { fail, judged, looked, rounds, seen, unit, type World, worldOf } from './world.ts';

/** The service as discovery writes it, with the first check of each of these ids. */
const serviceOf = (name: string, ids: readonly string[], more: object = {}) => {
  const { title, impact, checks, quorum } = known(name);
  const chosen = ids.map((id) => checks.find((check) => check.id === id));
  return { name, title, unit: `${name}.service`, impact, quorum, checks: chosen, ...more };
};

const clusterOf = (nodes: number, ...services: readonly object[]): World =>
  worldOf(nodes, undefined, topologyOf(JSON.stringify({ name: 'x', services })));

/** By `service#check` or `service`, what each node answers: a recorded answer, `refused` or `timeout`. Others pass. */
type Said = Readonly<Record<string, readonly (string | undefined)[]>>;

const polled = async (world: World, said: Said, polls = 20): Promise<World> => {
  const results = new Map<string, ProbeResult>();
  for (const { id, service, node, spec } of world.targets) {
    const name = (said[`${service}#${spec.id}`] ?? said[service])?.[Number(node.slice(-1)) - 1];
    if (name === 'refused' || name === 'timeout') results.set(id, fail(0, name));
    else if (name !== undefined) results.set(id, await recordedResult(spec, name));
  }
  return rounds(world, polls, ({ id }, atMs) => {
    const result = results.get(id);
    return result && { ...result, atMs };
  });
};

const STOPPED = { active: 'inactive', sub: 'dead', inactiveEnterMs: 900_000 };

/** systemd tells on each node that these instances are stopped, and that the others run. */
const withStopped = (world: World, ...ids: readonly string[]): World =>
  world.inventory.nodes.reduce(
    (now, { name: node }) =>
      looked(
        now,
        node,
        world.topology.services.map(({ name }) => unit(name, ids.includes(`${name}@${node}`) ? STOPPED : {})),
      ),
    world,
  );

/** The verdict with its reason, what users notice, and the next steps. */
const told = (world: World): readonly (string | undefined)[] => {
  const cluster = judged(world);
  const { verdict, sentence, users } = cluster.headline;
  return [`${verdict}: ${sentence}`, users, ...nextSteps(cluster).map(({ message }) => message)];
};

const hazardsOfRestart = (world: World, service: string, node: string) =>
  planAction({
    cluster: judged(world),
    sudo: false,
    verb: 'restart',
    target: { kind: 'instance', service, node },
  }).hazards;

describe('Patroni', () => {
  const patroni = (more?: object) => serviceOf('patroni', ['role'], more);
  const three = (state: string) => ({
    'patroni#role': ['primary', 'replica', 'replica'].map((role) => `patroni-${state}-${role}`),
  });
  const strict = { quorum: known('patroni').votesIf?.quorum };

  it('is healthy while its replicas stream, also if it is strict', async () => {
    expect(judged(await polled(clusterOf(3, patroni(strict)), three('three'))).verdict).toBe('ok');
  });

  it.each(['unfed', 'unfed-idle'])('has no spare while its replicas may not log in: %s', async (state) => {
    expect(told(await polled(clusterOf(3, patroni()), three(state)))).toEqual([
      `degraded: ${degradedSentence('Patroni', 'node02 and node03', 'replica lacks writes of node01')}`,
      'Quorum holds, 1 of 3: one more failure loses it.',
      readLogStep('patroni on node02'),
      restartStep('patroni', 'node02'),
      restartStep('patroni', 'node03'),
    ]);
  });

  it('does not judge a new replica by an older answer of the primary', async () => {
    const first = await polled(clusterOf(3, patroni()), three('unfed-idle'), 1);
    const replicas = { ...first, targets: first.targets.slice(1) };
    expect(judged(await polled(replicas, three('unfed-idle'), 1)).verdict).toBe('ok');
  });

  it('takes no writes then if it is strict', async () => {
    expect(told(await polled(clusterOf(3, patroni(strict)), three('unfed')))).toEqual([
      `down: ${lostQuorumSentence('Patroni', 1, 3, 2)}`,
      'Programs cannot write to their database.',
      readLogStep('patroni on node02'),
      restartStep('patroni', 'node02'),
      restartStep('patroni', 'node03'),
    ]);
  });

  it("is down if it is paused and the primary's PostgreSQL is stopped", async () => {
    const world = clusterOf(3, serviceOf('patroni', ['role', 'clients']));
    const said = { ...three('paused-stopped'), 'patroni#clients': ['refused'] };
    // As many polls as `status` makes.
    expect(told(await polled(world, said, 6))).toEqual([
      'down: Patroni has no leader: is paused, so no replica takes over.',
      'Programs cannot write to their database.',
      'end the pause (patronictl resume): patroni on node01',
    ]);
  });

  describe('without etcd', () => {
    const impact = [{ severity: 'lost', text: known('patroni').cutOff, guess: true }];
    const world = clusterOf(
      3,
      serviceOf('etcd', ['metrics'], { impact }),
      patroni({ needs: [{ service: 'etcd', guess: true }] }),
    );
    const noEtcd = { etcd: ['etcd-no-quorum', 'refused', 'refused'] };

    it('is not called read-only in failsafe mode, and no member may stop', async () => {
      const failsafe = await polled(world, { ...noEtcd, ...three('failsafe') });
      expect(told(failsafe)).toEqual([
        `down: ${lostQuorumSentence('etcd', 1, 3, 2)}`,
        'It accepts no changes until enough members are back.',
        readLogStep('etcd on node02'),
        restartStep('etcd', 'node02'),
        restartStep('etcd', 'node03'),
      ]);
      expect(hazardsOfRestart(failsafe, 'patroni', 'node03')).toEqual([
        'patroni runs without etcd: it may lose its primary if any member stops',
      ]);
      const well = await polled(world, three('three'));
      expect(hazardsOfRestart(well, 'patroni', 'node03') ?? []).toEqual([]);
    });

    it('is read-only after a replica has stopped', async () => {
      const patroni = ['patroni-failsafe-demoted', 'patroni-failsafe-replica', 'refused'];
      expect(told(await polled(world, { ...noEtcd, patroni }))).toEqual([
        `down: ${lostQuorumSentence('etcd', 1, 3, 2)}`,
        'This may mean: PostgreSQL is read-only.',
        readLogStep('etcd on node02'),
        restartStep('etcd', 'node02'),
        restartStep('etcd', 'node03'),
      ]);
    });
  });
});

describe('Galera', () => {
  const world = clusterOf(3, serviceOf('mariadb', ['state'], { quorum: known('mariadb').votesIf?.quorum }));
  const members = (...states: readonly string[]) => ({
    mariadb: states.map((state) => `mariadb-galera-${state}`),
  });

  it('names the member for which all writes wait', async () => {
    const stuck = await polled(world, members('waits', 'waits', 'holds'));
    expect(told(stuck)).toEqual([
      'down: MariaDB fails on node03: all writes wait for it to apply them.',
      'Programs cannot write to their database, and reads may fail.',
      'look for a lock or a slow disk (show processlist): mariadb on node03',
    ]);
    expect(judged(stuck).causes.map(({ where }) => where)).toEqual(['mariadb on node03']);
  });

  it('says that writes wait if that member is not watched', async () => {
    expect(told(await polled(world, members('waits', 'waits', 'waits')))).toEqual([
      'down: MariaDB fails on all 3 nodes: writes wait for another member.',
      'Programs cannot write to their database, and reads may fail.',
      'find the member with wsrep_flow_control_requested: mariadb on node01, node02, node03',
    ]);
  });

  it('takes some seconds of flow control for load', async () => {
    const well = await polled(world, members('11', '11', '11'));
    expect(judged(await polled(well, members('waits', 'waits', 'holds'), 3)).verdict).toBe('ok');
  });

  it('tells a member that is drained', async () => {
    expect(told(await polled(world, members('11', '11', 'drained')))).toEqual([
      `degraded: ${degradedSentence('MariaDB', 'node03', 'is drained, and rejects all queries')}`,
      'MariaDB works on 2 of 3 nodes.',
      'set global wsrep_reject_queries=NONE: mariadb on node03',
    ]);
  });

  it('tells a member whose data differ', async () => {
    expect(told(await polled(world, members('11', '11', 'inconsistent')))).toEqual([
      `degraded: ${degradedSentence('MariaDB', 'node03', 'was voted out, as its data differ')}`,
      'Quorum holds, 2 of 3, 1 needed.',
      'save the rows that only it has, then restart it for a full copy: mariadb on node03',
    ]);
  });

  it('tells a member that does not replicate', async () => {
    expect(told(await polled(world, members('11', '11', 'off')))).toEqual([
      `degraded: ${degradedSentence('MariaDB', 'node03', 'keeps its writes to itself, as wsrep_on is off')}`,
      'Quorum holds, 2 of 3, 1 needed.',
      'compare its data with the others, then set global wsrep_on=ON: mariadb on node03',
    ]);
  });
});

describe('stores of files and indexes', () => {
  const garage = clusterOf(3, serviceOf('garage', ['health']));
  const oneDown = async (answer: string) =>
    withStopped(await polled(garage, { garage: [answer, answer, 'refused'] }), 'garage@node03');

  it('Garage with two copies loses some writes for one node', async () => {
    expect(told(await oneDown('garage-two-copies-one-down'))).toEqual([
      `degraded: ${downSentence('Garage', 'node03', 'stopped')}`,
      'Some or all writes fail, as too few nodes store data.',
      restartStep('garage', 'node03'),
    ]);
  });

  it('Garage with three copies does not', async () => {
    expect(told(await oneDown('garage-three-copies-one-down'))).toEqual([
      `degraded: ${downSentence('Garage', 'node03', 'stopped')}`,
      'Quorum holds, 2 of 3: one more failure loses it.',
      restartStep('garage', 'node03'),
    ]);
  });

  it('Garage has no quorum beside two silent nodes, whatever it says', async () => {
    const said = { garage: ['garage-peers-silent', 'timeout', 'timeout'] };
    expect(told(await polled(garage, said))).toEqual([
      `down: ${lostQuorumSentence('Garage', 1, 3, 2)}`,
      'It accepts no changes until enough members are back.',
      'check power and network of node02, node03',
    ]);
  });

  it('MinIO needs three of four nodes', async () => {
    const world = clusterOf(4, serviceOf('minio', ['cluster']));
    const one = 'minio-one-down';
    const two = 'minio-two-down';
    expect(told(await polled(world, { minio: [one, one, one, 'refused'] }))).toEqual([
      `degraded: ${downSentence('MinIO', 'node04', 'refused')}`,
      'Quorum holds, 3 of 4: one more failure loses it.',
      readLogStep('minio on node04'),
      restartStep('minio', 'node04'),
    ]);
    expect(told(await polled(world, { minio: [two, two, 'refused', 'refused'] }))).toEqual([
      `down: ${lostQuorumSentence('MinIO', 0, 4, 3)}`,
      'Programs cannot write their files, and reads may fail.',
      readLogStep('minio on node03'),
      restartStep('minio', 'node03'),
      restartStep('minio', 'node04'),
    ]);
  });

  it('OpenSearch has no quorum alone, whatever it says', async () => {
    const world = clusterOf(3, serviceOf('opensearch', ['cluster']));
    const beside = (answer: string, others: string) =>
      polled(world, { opensearch: [answer, others, others] });
    expect(told(await beside('opensearch-peers-silent', 'timeout'))).toEqual([
      `down: ${lostQuorumSentence('OpenSearch', 1, 3, 2)}`,
      'It accepts no changes until enough members are back.',
      'check power and network of node02, node03',
    ]);
    expect(told(await beside('opensearch-alone', 'refused'))).toEqual([
      `down: ${lostQuorumSentence('OpenSearch', 0, 3, 2)}`,
      'Nothing can be indexed, and searches may fail.',
      readLogStep('opensearch on node02'),
      restartStep('opensearch', 'node02'),
      restartStep('opensearch', 'node03'),
    ]);
  });

  it('OpenSearch keeps its quorum while it is red', async () => {
    const world = clusterOf(3, serviceOf('opensearch', ['cluster']));
    const red = 'opensearch-red';
    expect(told(await polled(world, { opensearch: [red, red, 'refused'] }))).toEqual([
      `degraded: ${downSentence('OpenSearch', 'node03', 'refused')}`,
      'Some of its data are missing.',
      readLogStep('opensearch on node03'),
      restartStep('opensearch', 'node03'),
    ]);
    expect(told(await polled(world, { opensearch: [red, red, red] }))).toEqual([
      `degraded: ${degradedSentence('OpenSearch', 'all 3 nodes', 'some of its data are missing')}`,
      'No instance is healthy: requests may fail.',
      'find out why (GET /_cluster/allocation/explain): opensearch on node01, node02, node03',
    ]);
  });

  it('a majority that its members do not report proves no second stop safe', async () => {
    const ports = [{ port: 3901, name: 'peers' }];
    const world = clusterOf(6, serviceOf('garage', ['health'], { ports }));
    const short = await polled(world, { garage: ['refused'] });
    expect(hazardsOfRestart(short, 'garage', 'node02')).toEqual([
      expect.stringContaining('may need a quorum'),
    ]);
  });
});

describe("one node's reason is not given to another", () => {
  it('if they are down', async () => {
    const world = clusterOf(3, serviceOf('garage', ['health'], { quorum: undefined }));
    expect(told(await polled(world, { garage: ['refused', 'refused', 'timeout'] }))[0]).toBe(
      `down: ${downSentence('Garage', 'node01 and node02', 'refused')} It is also unavailable on node03: node unreachable.`,
    );
  });

  it('if they refuse', async () => {
    const world = clusterOf(3, serviceOf('mariadb', ['state']));
    const mariadb = ['holds', 'drained', 'drained'].map((state) => `mariadb-galera-${state}`);
    expect(told(await polled(world, { mariadb }))[0]).toBe(
      'down: MariaDB fails on node02 and node03: is drained, and rejects all queries.',
    );
  });
});

describe('etcd', () => {
  const world = clusterOf(3, serviceOf('etcd', ['metrics', 'health']));
  const alarm = async (name: string) => told(await polled(world, { 'etcd#health': [name, name, name] }));

  it('quotes its alarm, and has a remedy for each', async () => {
    expect(await alarm('etcd-corrupt-health')).toEqual([
      'down: etcd fails on all 3 nodes: rejects writes (ALARM CORRUPT).',
      'Programs that keep their state in etcd stop or become read-only.',
      'replace the member whose data differ (etcdctl alarm list, endpoint hashkv): etcd on node01, node02, node03',
    ]);
    expect(await alarm('etcd-3.5-full-health')).toEqual([
      'down: etcd fails on all 3 nodes: rejects writes (ALARM NOSPACE).',
      'Programs that keep their state in etcd stop or become read-only.',
      'etcdctl compact, defrag, alarm disarm: etcd on node01, node02, node03',
    ]);
  });

  /** It has ended on node03 with exit code 0, after the lines of this file. */
  const ended = async (how: string) => {
    const text = readFileSync(new URL(`../../fixtures/logs/etcd-3.5.16-${how}.txt`, import.meta.url), 'utf8');
    const down = withStopped(await polled(world, { etcd: [undefined, undefined, 'refused'] }), 'etcd@node03');
    const lines = text
      .trim()
      .split('\n')
      .map((text) => {
        const atMs = Date.parse(JSON.parse(text).ts);
        const line = {
          unit: 'etcd.service',
          from: 'unit',
          invocation: 'a1',
          priority: 6,
          atMs,
          text,
        } as const;
        return { line, agoMs: 0 };
      });
    const sample = { unit: 'etcd.service', atMs: down.nowMs, ...sampleOf(lines, { agoMs: 0, run: 'a1' }) };
    return told(seen(down, [{ kind: 'logSamples', node: 'node03', response: [sample] }]));
  };

  it('says that a member was removed, which a restart does not undo', async () => {
    expect(await ended('removed')).toEqual([
      `degraded: ${downSentence('etcd', 'node03', 'its log says that it was removed from its cluster')}`,
      'Quorum holds, 2 of 3: one more failure loses it.',
      'check its membership (etcdctl member list): etcd on node03',
      restartStep('etcd', 'node03'),
    ]);
  });

  it('restarts a member that was only stopped', async () => {
    expect(await ended('stopped')).toEqual([
      `degraded: ${downSentence('etcd', 'node03', 'stopped')}`,
      'Quorum holds, 2 of 3: one more failure loses it.',
      restartStep('etcd', 'node03'),
    ]);
  });
});

describe('ZooKeeper in read-only mode', () => {
  const world = clusterOf(3, serviceOf('zookeeper', ['state']));
  const cut = 'zookeeper-read-only';

  it('is cut off, and has no vote', async () => {
    const zookeeper = ['zookeeper-leader', 'zookeeper-follower', cut];
    expect(told(await polled(world, { zookeeper }))).toEqual([
      `degraded: ${degradedSentence('ZooKeeper', 'node03', 'is cut off from a majority, and serves only reads')}`,
      'Quorum holds, 2 of 3: one more failure loses it.',
      'check the network between the members: zookeeper on node03',
    ]);
    expect(told(await polled(world, { zookeeper: [cut, cut, cut] }))).toEqual([
      `down: ${lostQuorumSentence('ZooKeeper', 0, 3, 2)}`,
      'Programs that keep their state in ZooKeeper stop.',
      'check the network between the members: zookeeper on node01, node02, node03',
    ]);
  });

  it('is no cause if the others are down', async () => {
    expect(told(await polled(world, { zookeeper: [cut, 'refused', 'refused'] }))).toEqual([
      `down: ${lostQuorumSentence('ZooKeeper', 0, 3, 2)}`,
      'Programs that keep their state in ZooKeeper stop.',
      readLogStep('zookeeper on node02'),
      restartStep('zookeeper', 'node02'),
      restartStep('zookeeper', 'node03'),
    ]);
  });
});

describe('ha_cluster_exporter without Corosync', () => {
  const name = 'ha_cluster_exporter';
  const said = { [name]: ['hacluster-exporter-no-corosync', 'hacluster-exporter-1.4'] };

  it('names Corosync', async () => {
    expect(told(await polled(clusterOf(2, serviceOf(name, ['quorum'])), said))).toEqual([
      `degraded: ${degradedSentence('Exporter of Pacemaker', 'node01', 'Corosync does not answer it')}`,
      'Exporter of Pacemaker works on 1 of 2 nodes.',
      'look at Corosync (corosync-quorumtool): ha_cluster_exporter on node01',
    ]);
  });

  it('is no cause if Corosync is seen to be stopped', async () => {
    const needs = [{ service: 'corosync', sameNode: true, guess: true }];
    const world = clusterOf(2, serviceOf('corosync', []), serviceOf(name, ['quorum'], { needs }));
    expect(told(withStopped(await polled(world, said), 'corosync@node01'))).toEqual([
      `degraded: ${downSentence('Corosync', 'node01', 'stopped')}`,
      'Corosync works on 1 of 2 nodes.',
      restartStep('corosync', 'node01'),
    ]);
  });
});

it.each(['unbound', 'knot', 'bind', 'dnsmasq'])('%s fails once it is asked for a real name', async (file) => {
  const name = file === 'bind' ? 'named' : file;
  const world = clusterOf(1, serviceOf(name, ['name']));
  expect(judged(await polled(world, { [name]: [`${file}-name`] })).verdict).toBe('ok');
  const [sentence, users] = told(await polled(world, { [name]: [`${file}-name-fails`] }));
  expect(sentence).toMatch(/^down: .* fails on node01: (?:SERVFAIL|REFUSED)\.$/u);
  expect(users).toBe(`${known(name).impact?.[0]?.text}.`);
});
