/**
 * Tests the headline, the user impact and the next steps for recorded responses of real programs in unhealthy states.
 * The responses are interpreted by the definitions in known/; strings such as "garage-peers-silent" name the
 * recordings.
 */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { planAction } from '../../../src/act/plan/plan.ts';
import { newLogHistory } from '../../../src/analyse/log-history/history.ts';
import { sampleOf } from '../../../src/analyse/log-samples.ts';
import { nextSteps } from '../../../src/diagnose/next-steps.ts';
import type { ProbeResult } from '../../../src/model/observation.ts';
import { knownSoftwareNamed, recordedResult } from '../../helpers/known-software.ts';
import {
  degradedSentence,
  downSentence,
  lostQuorumSentence,
  readLogStep,
  restartStep,
} from '../../helpers/screen-text.ts';
import { topologyFromYaml } from './shop.ts';
import {
  afterPolls,
  evaluateWorld,
  failingProbe,
  makeUnit,
  NODE_CLOCK_MS,
  type World,
  withObservations,
  withSnapshot,
  worldWithTopology,
} from './world.ts';

/** The service as discovery writes it, with the first check of each of these ids. */
const serviceOf = (name: string, ids: readonly string[], overrides: object = {}) => {
  const { title, impact, checks, quorum } = knownSoftwareNamed(name);
  const chosen = ids.map((id) => checks.find((check) => check.id === id));
  return { name, title, unit: `${name}.service`, impact, quorum, checks: chosen, ...overrides };
};

const clusterOf = (nodes: number, ...services: readonly object[]): World =>
  worldWithTopology(topologyFromYaml(JSON.stringify({ name: 'x', services })), { nodes });

/** By `service#check` or `service`, what each node answers: a recorded answer, `refused` or `timeout`. Others pass. */
type Recordings = Readonly<Record<string, readonly (string | undefined)[]>>;

/** Polls the cluster repeatedly with these recorded responses. */
const pollRecorded = async (world: World, recordings: Recordings, polls = 20): Promise<World> => {
  const results = new Map<string, ProbeResult>();
  for (const { id, service, node, spec } of world.targets) {
    const name = (recordings[`${service}#${spec.id}`] ?? recordings[service])?.[Number(node.slice(-1)) - 1];
    if (name === 'refused' || name === 'timeout') results.set(id, failingProbe(0, name));
    else if (name !== undefined) results.set(id, await recordedResult(spec, name));
  }
  return afterPolls(world, polls, ({ id }, atMs) => {
    const result = results.get(id);
    return result && { ...result, atMs };
  });
};

const STOPPED = { active: 'inactive', sub: 'dead', inactiveEnterMs: NODE_CLOCK_MS - 100_000 };

/** Adds a snapshot of each node in which these instances are stopped and the others run. */
const withStopped = (world: World, ...ids: readonly string[]): World =>
  world.inventory.nodes.reduce(
    (now, { name: node }) =>
      withSnapshot(
        now,
        node,
        world.topology.services.map(({ name }) =>
          makeUnit(name, ids.includes(`${name}@${node}`) ? STOPPED : {}),
        ),
      ),
    world,
  );

/** The verdict with its reason, what users notice, and the next steps. */
const diagnosisOf = (world: World): readonly (string | undefined)[] => {
  const cluster = evaluateWorld(world);
  const { verdict, sentence, users } = cluster.headline;
  return [`${verdict}: ${sentence}`, users, ...nextSteps(cluster).map(({ message }) => message)];
};

const hazardsOfRestart = (world: World, service: string, node: string) =>
  planAction({
    cluster: evaluateWorld(world),
    sudo: false,
    verb: 'restart',
    target: { kind: 'instance', service, node },
  }).hazards;

describe('Patroni', () => {
  const patroni = (overrides?: object) => serviceOf('patroni', ['role'], overrides);
  /**
   * The recordings of a primary and two replicas in one situation: "three" is healthy, and in "unfed" no replica
   * streams.
   */
  const patroniRecordings = (state: string) => ({
    'patroni#role': ['primary', 'replica', 'replica'].map((role) => `patroni-${state}-${role}`),
  });
  const strict = { quorum: knownSoftwareNamed('patroni').votesIf?.quorum };

  it('Patroni is healthy while its replicas stream, also in strict synchronous mode', async () => {
    expect(
      evaluateWorld(await pollRecorded(clusterOf(3, patroni(strict)), patroniRecordings('three'))).verdict,
    ).toBe('ok');
  });

  it.each(['unfed', 'unfed-idle'])(
    'Patroni is degraded while its replicas cannot log in to the primary: %s',
    async (state) => {
      expect(diagnosisOf(await pollRecorded(clusterOf(3, patroni()), patroniRecordings(state)))).toEqual([
        `degraded: ${degradedSentence('Patroni', 'node02 and node03', 'replica lacks writes of node01')}`,
        'Quorum holds, 1 of 3: one more failure loses it.',
        readLogStep('patroni on node02'),
        restartStep('patroni', 'node02'),
        restartStep('patroni', 'node03'),
      ]);
    },
  );

  it('Patroni stays healthy after a single primary response without streaming replicas, even if the replicas are polled again', async () => {
    const first = await pollRecorded(clusterOf(3, patroni()), patroniRecordings('unfed-idle'), 1);
    const replicas = { ...first, targets: first.targets.slice(1) };
    expect(evaluateWorld(await pollRecorded(replicas, patroniRecordings('unfed-idle'), 1)).verdict).toBe(
      'ok',
    );
  });

  it('Patroni is down in strict synchronous mode if no replica streams', async () => {
    expect(
      diagnosisOf(await pollRecorded(clusterOf(3, patroni(strict)), patroniRecordings('unfed'))),
    ).toEqual([
      `down: ${lostQuorumSentence('Patroni', 1, 3, 2)}`,
      'Programs cannot write to their database.',
      readLogStep('patroni on node02'),
      restartStep('patroni', 'node02'),
      restartStep('patroni', 'node03'),
    ]);
  });

  it("a paused Patroni cluster is down when the primary's PostgreSQL is stopped", async () => {
    const world = clusterOf(3, serviceOf('patroni', ['role', 'clients']));
    const recordings = { ...patroniRecordings('paused-stopped'), 'patroni#clients': ['refused'] };
    // As many polls as `status` makes.
    expect(diagnosisOf(await pollRecorded(world, recordings, 6))).toEqual([
      'down: Patroni has no leader: is paused, so no replica takes over.',
      'Programs cannot write to their database.',
      'end the pause (patronictl resume): patroni on node01',
    ]);
  });

  describe('without etcd', () => {
    const impact = [
      { severity: 'lost', text: knownSoftwareNamed('patroni').impactWithoutNeeds, guess: true },
    ];
    const world = clusterOf(
      3,
      serviceOf('etcd', ['metrics'], { impact }),
      patroni({ needs: [{ service: 'etcd', guess: true }] }),
    );
    const noEtcd = { etcd: ['etcd-no-quorum', 'refused', 'refused'] };

    it('without etcd, Patroni in failsafe mode is not reported as read-only, but restarting a member is a hazard', async () => {
      const failsafe = await pollRecorded(world, { ...noEtcd, ...patroniRecordings('failsafe') });
      expect(diagnosisOf(failsafe)).toEqual([
        `down: ${lostQuorumSentence('etcd', 1, 3, 2)}`,
        'It accepts no changes until enough members are back.',
        readLogStep('etcd on node02'),
        restartStep('etcd', 'node02'),
        restartStep('etcd', 'node03'),
      ]);
      expect(hazardsOfRestart(failsafe, 'patroni', 'node03')).toEqual([
        'patroni runs without etcd: it may lose its primary if any member stops',
      ]);
      const healthyWorld = await pollRecorded(world, patroniRecordings('three'));
      expect(hazardsOfRestart(healthyWorld, 'patroni', 'node03') ?? []).toEqual([]);
    });

    it('without etcd, PostgreSQL is reported as possibly read-only once a replica has stopped and the primary is demoted', async () => {
      const patroni = ['patroni-failsafe-demoted', 'patroni-failsafe-replica', 'refused'];
      expect(diagnosisOf(await pollRecorded(world, { ...noEtcd, patroni }))).toEqual([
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
  const world = clusterOf(
    3,
    serviceOf('mariadb', ['state'], { quorum: knownSoftwareNamed('mariadb').votesIf?.quorum }),
  );
  /** One recording for each node: "11" is healthy, "holds" requests flow control, and "waits" is paused by it. */
  const galeraRecordings = (...states: readonly string[]) => ({
    mariadb: states.map((state) => `mariadb-galera-${state}`),
  });

  it('when one Galera member blocks all writes through flow control, the headline names that member', async () => {
    const stuck = await pollRecorded(world, galeraRecordings('waits', 'waits', 'holds'));
    expect(diagnosisOf(stuck)).toEqual([
      'down: MariaDB fails on node03: all writes wait for it to apply them.',
      'Programs cannot write to their database, and reads may fail.',
      'look for a lock or a slow disk (show processlist): mariadb on node03',
    ]);
    expect(evaluateWorld(stuck).causes.map(({ where }) => where)).toEqual(['mariadb on node03']);
  });

  it('when an unwatched Galera member blocks writes, the headline says that writes wait for another member', async () => {
    expect(diagnosisOf(await pollRecorded(world, galeraRecordings('waits', 'waits', 'waits')))).toEqual([
      'down: MariaDB fails on all 3 nodes: writes wait for another member.',
      'Programs cannot write to their database, and reads may fail.',
      'find the member with wsrep_flow_control_requested: mariadb on node01, node02, node03',
    ]);
  });

  it('a Galera cluster stays healthy during a few seconds of flow control', async () => {
    const healthyWorld = await pollRecorded(world, galeraRecordings('11', '11', '11'));
    expect(
      evaluateWorld(await pollRecorded(healthyWorld, galeraRecordings('waits', 'waits', 'holds'), 3)).verdict,
    ).toBe('ok');
  });

  it('a drained Galera member is reported as degraded, with the command that ends the drain', async () => {
    expect(diagnosisOf(await pollRecorded(world, galeraRecordings('11', '11', 'drained')))).toEqual([
      `degraded: ${degradedSentence('MariaDB', 'node03', 'is drained, and rejects all queries')}`,
      'MariaDB works on 2 of 3 nodes.',
      'set global wsrep_reject_queries=NONE: mariadb on node03',
    ]);
  });

  it('a Galera member that was voted out for inconsistent data is degraded and loses its vote', async () => {
    expect(diagnosisOf(await pollRecorded(world, galeraRecordings('11', '11', 'inconsistent')))).toEqual([
      `degraded: ${degradedSentence('MariaDB', 'node03', 'was voted out, as its data differ')}`,
      'Quorum holds, 2 of 3, 1 needed.',
      'save the rows that only it has, then restart it for a full copy: mariadb on node03',
    ]);
  });

  it('a Galera member with replication turned off is degraded and loses its vote', async () => {
    expect(diagnosisOf(await pollRecorded(world, galeraRecordings('11', '11', 'off')))).toEqual([
      `degraded: ${degradedSentence('MariaDB', 'node03', 'keeps its writes to itself, as wsrep_on is off')}`,
      'Quorum holds, 2 of 3, 1 needed.',
      'compare its data with the others, then set global wsrep_on=ON: mariadb on node03',
    ]);
  });
});

describe('object stores and search indexes', () => {
  const garage = clusterOf(3, serviceOf('garage', ['health']));
  const oneDown = async (recording: string) =>
    withStopped(await pollRecorded(garage, { garage: [recording, recording, 'refused'] }), 'garage@node03');

  it('Garage with two copies fails some writes when one node is down', async () => {
    expect(diagnosisOf(await oneDown('garage-two-copies-one-down'))).toEqual([
      `degraded: ${downSentence('Garage', 'node03', 'stopped')}`,
      'Some or all writes fail, as too few nodes store data.',
      restartStep('garage', 'node03'),
    ]);
  });

  it('Garage with three copies keeps its quorum when one node is down', async () => {
    expect(diagnosisOf(await oneDown('garage-three-copies-one-down'))).toEqual([
      `degraded: ${downSentence('Garage', 'node03', 'stopped')}`,
      'Quorum holds, 2 of 3: one more failure loses it.',
      restartStep('garage', 'node03'),
    ]);
  });

  it('Garage has no quorum with two unreachable nodes, whatever the third reports', async () => {
    const recordings = { garage: ['garage-peers-silent', 'timeout', 'timeout'] };
    expect(diagnosisOf(await pollRecorded(garage, recordings))).toEqual([
      `down: node02 and node03 are unreachable. ${lostQuorumSentence('Garage', 1, 3, 2)}`,
      'It accepts no changes until enough members are back.',
      'check power and network of node02, node03',
    ]);
  });

  it('a four-node MinIO cluster keeps its quorum with one node down, but not with two', async () => {
    const world = clusterOf(4, serviceOf('minio', ['cluster']));
    const one = 'minio-one-down';
    const two = 'minio-two-down';
    expect(diagnosisOf(await pollRecorded(world, { minio: [one, one, one, 'refused'] }))).toEqual([
      `degraded: ${downSentence('MinIO', 'node04', 'refused')}`,
      'Quorum holds, 3 of 4: one more failure loses it.',
      readLogStep('minio on node04'),
      restartStep('minio', 'node04'),
    ]);
    expect(diagnosisOf(await pollRecorded(world, { minio: [two, two, 'refused', 'refused'] }))).toEqual([
      `down: ${lostQuorumSentence('MinIO', 0, 4, 3)}`,
      'Programs cannot write their files, and reads may fail.',
      readLogStep('minio on node03'),
      restartStep('minio', 'node03'),
      restartStep('minio', 'node04'),
    ]);
  });

  it('OpenSearch has no quorum with one of three nodes, whatever that node reports', async () => {
    const world = clusterOf(3, serviceOf('opensearch', ['cluster']));
    const pollWithPeers = (recording: string, others: string) =>
      pollRecorded(world, { opensearch: [recording, others, others] });
    expect(diagnosisOf(await pollWithPeers('opensearch-peers-silent', 'timeout'))).toEqual([
      `down: node02 and node03 are unreachable. ${lostQuorumSentence('OpenSearch', 1, 3, 2)}`,
      'It accepts no changes until enough members are back.',
      'check power and network of node02, node03',
    ]);
    expect(diagnosisOf(await pollWithPeers('opensearch-alone', 'refused'))).toEqual([
      `down: ${lostQuorumSentence('OpenSearch', 0, 3, 2)}`,
      'Nothing can be indexed, and searches may fail.',
      readLogStep('opensearch on node02'),
      restartStep('opensearch', 'node02'),
      restartStep('opensearch', 'node03'),
    ]);
  });

  it('OpenSearch keeps its quorum while its cluster status is red', async () => {
    const world = clusterOf(3, serviceOf('opensearch', ['cluster']));
    const red = 'opensearch-red';
    expect(diagnosisOf(await pollRecorded(world, { opensearch: [red, red, 'refused'] }))).toEqual([
      `degraded: ${downSentence('OpenSearch', 'node03', 'refused')}`,
      'Some of its data are missing.',
      readLogStep('opensearch on node03'),
      restartStep('opensearch', 'node03'),
    ]);
    expect(diagnosisOf(await pollRecorded(world, { opensearch: [red, red, red] }))).toEqual([
      `degraded: ${degradedSentence('OpenSearch', 'all 3 nodes', 'some of its data are missing')}`,
      'No instance of OpenSearch is healthy: requests may fail.',
      'find out why (GET /_cluster/allocation/explain): opensearch on node01, node02, node03',
    ]);
  });

  it('restarting a second Garage member is a hazard, because the members do not report their quorum', async () => {
    const ports = [{ port: 3901, name: 'peers' }];
    const world = clusterOf(6, serviceOf('garage', ['health'], { ports }));
    const oneMemberDown = await pollRecorded(world, { garage: ['refused'] });
    expect(hazardsOfRestart(oneMemberDown, 'garage', 'node02')).toEqual([
      expect.stringContaining('may need a quorum'),
    ]);
  });
});

describe('different faults on the nodes of one service', () => {
  it('when two nodes refuse connections and the third is unreachable, the headline gives each reason with its own nodes', async () => {
    const world = clusterOf(3, serviceOf('garage', ['health'], { quorum: undefined }));
    expect(diagnosisOf(await pollRecorded(world, { garage: ['refused', 'refused', 'timeout'] }))[0]).toBe(
      `down: ${downSentence('Garage', 'node01 and node02', 'refused')} It is also unavailable on node03: node unreachable.`,
    );
  });

  it('when two members are drained and the third blocks writes, the headline calls just those two members drained', async () => {
    const world = clusterOf(3, serviceOf('mariadb', ['state']));
    const mariadb = ['holds', 'drained', 'drained'].map((state) => `mariadb-galera-${state}`);
    expect(diagnosisOf(await pollRecorded(world, { mariadb }))[0]).toBe(
      'down: MariaDB fails on node02 and node03: is drained, and rejects all queries.',
    );
  });
});

describe('etcd', () => {
  const world = clusterOf(3, serviceOf('etcd', ['metrics', 'health']));
  const diagnoseAlarm = async (name: string) =>
    diagnosisOf(await pollRecorded(world, { 'etcd#health': [name, name, name] }));

  it('an etcd CORRUPT or NOSPACE alarm is quoted in the headline, and the next step gives the remedy', async () => {
    expect(await diagnoseAlarm('etcd-corrupt-health')).toEqual([
      'down: etcd fails on all 3 nodes: rejects writes (ALARM CORRUPT).',
      'Programs that keep their state in etcd stop or become read-only.',
      'replace the member whose data differ (etcdctl alarm list, endpoint hashkv): etcd on node01, node02, node03',
    ]);
    expect(await diagnoseAlarm('etcd-3.5-full-health')).toEqual([
      'down: etcd fails on all 3 nodes: rejects writes (ALARM NOSPACE).',
      'Programs that keep their state in etcd stop or become read-only.',
      'etcdctl compact, defrag, alarm disarm: etcd on node01, node02, node03',
    ]);
  });

  /** Diagnoses an etcd that exited with code 0 on node03, after logging the lines of this fixture. */
  const diagnoseAfterExit = async (how: string) => {
    const text = readFileSync(new URL(`../../fixtures/logs/etcd-3.5.16-${how}.txt`, import.meta.url), 'utf8');
    const down = withStopped(
      await pollRecorded(world, { etcd: [undefined, undefined, 'refused'] }),
      'etcd@node03',
    );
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
    const sample = {
      unit: 'etcd.service',
      atMs: down.nowMs,
      ...sampleOf(newLogHistory(), lines, { agoMs: 0, run: 'a1' }),
    };
    return diagnosisOf(withObservations(down, [{ kind: 'logSamples', node: 'node03', response: [sample] }]));
  };

  it('an etcd member whose log reports its removal from the cluster gets a membership check before the restart step', async () => {
    expect(await diagnoseAfterExit('removed')).toEqual([
      `degraded: ${downSentence('etcd', 'node03', 'its log says that it was removed from its cluster')}`,
      'Quorum holds, 2 of 3: one more failure loses it.',
      'check its membership (etcdctl member list): etcd on node03',
      restartStep('etcd', 'node03'),
    ]);
  });

  it('an etcd member whose log shows an ordinary stop gets a plain restart step', async () => {
    expect(await diagnoseAfterExit('stopped')).toEqual([
      `degraded: ${downSentence('etcd', 'node03', 'stopped')}`,
      'Quorum holds, 2 of 3: one more failure loses it.',
      restartStep('etcd', 'node03'),
    ]);
  });
});

describe('ZooKeeper in read-only mode', () => {
  const world = clusterOf(3, serviceOf('zookeeper', ['state']));
  const readOnly = 'zookeeper-read-only';

  it('a read-only ZooKeeper member is reported as partitioned, and has no vote', async () => {
    const zookeeper = ['zookeeper-leader', 'zookeeper-follower', readOnly];
    expect(diagnosisOf(await pollRecorded(world, { zookeeper }))).toEqual([
      `degraded: ${degradedSentence('ZooKeeper', 'node03', 'is cut off from a majority, and serves only reads')}`,
      'Quorum holds, 2 of 3: one more failure loses it.',
      'check the network between the members: zookeeper on node03',
    ]);
    expect(diagnosisOf(await pollRecorded(world, { zookeeper: [readOnly, readOnly, readOnly] }))).toEqual([
      `down: ${lostQuorumSentence('ZooKeeper', 0, 3, 2)}`,
      'Programs that keep their state in ZooKeeper stop.',
      'check the network between the members: zookeeper on node01, node02, node03',
    ]);
  });

  it('a read-only ZooKeeper member is not the cause if the other members are down', async () => {
    expect(diagnosisOf(await pollRecorded(world, { zookeeper: [readOnly, 'refused', 'refused'] }))).toEqual([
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
  const recordings = { [name]: ['hacluster-exporter-no-corosync', 'hacluster-exporter-1.4'] };

  it('when ha_cluster_exporter cannot reach Corosync, the headline and the next step name Corosync', async () => {
    expect(diagnosisOf(await pollRecorded(clusterOf(2, serviceOf(name, ['quorum'])), recordings))).toEqual([
      `degraded: ${degradedSentence('Exporter of Pacemaker', 'node01', 'Corosync does not answer it')}`,
      'Exporter of Pacemaker works on 1 of 2 nodes.',
      'look at Corosync (corosync-quorumtool): ha_cluster_exporter on node01',
    ]);
  });

  it('a failing ha_cluster_exporter is not reported as a second cause if the Corosync unit on its node is stopped', async () => {
    const needs = [{ service: 'corosync', sameNode: true, guess: true }];
    const world = clusterOf(2, serviceOf('corosync', []), serviceOf(name, ['quorum'], { needs }));
    expect(diagnosisOf(withStopped(await pollRecorded(world, recordings), 'corosync@node01'))).toEqual([
      `degraded: ${downSentence('Corosync', 'node01', 'stopped')}`,
      'Corosync works on 1 of 2 nodes.',
      restartStep('corosync', 'node01'),
    ]);
  });
});

it.each(['unbound', 'knot', 'bind', 'dnsmasq'])(
  'the DNS server %s is down if the lookup of a real name fails',
  async (file) => {
    const name = file === 'bind' ? 'named' : file;
    const world = clusterOf(1, serviceOf(name, ['name']));
    expect(evaluateWorld(await pollRecorded(world, { [name]: [`${file}-name`] })).verdict).toBe('ok');
    const [sentence, users] = diagnosisOf(await pollRecorded(world, { [name]: [`${file}-name-fails`] }));
    expect(sentence).toMatch(/^down: .* fails on node01: (?:SERVFAIL|REFUSED)\.$/u);
    expect(users).toBe(`${knownSoftwareNamed(name).impact?.[0]?.text}.`);
  },
);
