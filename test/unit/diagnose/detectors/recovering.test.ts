/**
 * Tests that a service which is still recovering after its dependency has returned is not reported as a new cause.
 * The cluster is a web shop on three nodes, in which HAProxy needs nginx and Patroni, and Patroni needs etcd. The
 * last group uses the simulated PlasmaCloud instead. Polls are 2 s apart, and each check passes unless the test
 * overrides its result.
 */

import { describe, expect, it } from 'vitest';
import { statusJson } from '../../../../src/commands/status/json.ts';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { subjectName } from '../../../../src/model/finding.ts';
import { createSchemaValidator } from '../../../helpers/schema-validator.ts';
import {
  downSentence,
  failedWithExit,
  healthySentence,
  readLogStep,
  restartStep,
} from '../../../helpers/screen-text.ts';
import {
  combineResponders,
  etcdQuorumLost,
  haproxyWithoutServer,
  patroniWithoutPrimary,
  shopTopology,
  shopWithoutCapabilities,
} from '../shop.ts';
import { startIncident } from '../situations/incident.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  passingProbe,
  unhealthyResponse,
  type World,
  withSnapshot,
  worldWithNodes,
  worldWithTopology,
} from '../world.ts';

/** The shop after 24 s without an etcd quorum, a Patroni primary or a server behind HAProxy. */
const afterEtcdOutage = (): World =>
  afterPolls(
    afterPolls(worldWithTopology(shopTopology, { nodes: 3 }), 3),
    12,
    combineResponders(etcdQuorumLost, patroniWithoutPrimary, haproxyWithoutServer),
  );

/** The headline, its cause without the age, and the next steps. */
const headlineAndSteps = (world: World): readonly string[] => {
  const cluster = evaluateWorld(world);
  const { sentence, cause = '' } = cluster.headline;
  const steps = nextSteps(cluster).map(({ message }) => message);
  return [sentence, cause.replace(/ · first seen.*| · \d+ s ago.*/u, ''), ...steps];
};

describe('a service whose dependency has regained its quorum', () => {
  it('just after etcd regains its quorum, a leaderless Patroni is reported as recovering, with a step to wait', () => {
    expect(
      headlineAndSteps(
        afterPolls(afterEtcdOutage(), 1, combineResponders(patroniWithoutPrimary, haproxyWithoutServer)),
      ),
    ).toEqual([
      'etcd works again, and the cluster is recovering.',
      'etcd on node02, node03 · refused, until 20:53:52',
      'wait for the recovery',
    ]);
  });

  it('the headline states the user impact while Patroni is recovering from an etcd outage', () => {
    const lostPlain = afterPolls(
      afterPolls(worldWithTopology(shopWithoutCapabilities, { nodes: 3 }), 3),
      12,
      combineResponders(etcdQuorumLost, patroniWithoutPrimary, haproxyWithoutServer),
    );
    const { sentence, users } = evaluateWorld(
      afterPolls(lostPlain, 1, combineResponders(patroniWithoutPrimary, haproxyWithoutServer)),
    ).headline;
    expect([sentence, users]).toEqual([
      'etcd works again, and the cluster is recovering.',
      'No data can be read or written.',
    ]);
  });

  it('HAProxy, which needs etcd indirectly through Patroni, is reported as recovering after an etcd outage', () => {
    const world = afterPolls(
      afterEtcdOutage(),
      7,
      combineResponders(patroniWithoutPrimary, haproxyWithoutServer),
    );
    expect(headlineAndSteps(afterPolls(world, 1, haproxyWithoutServer))[0]).toBe(
      'etcd works again, and the cluster is recovering.',
    );
    expect(headlineAndSteps(afterPolls(world, 1))[0]).toBe(healthySentence(5, 3));
  });

  it('the JSON status matches the schema during an etcd outage and during the recovery', () => {
    const validate = createSchemaValidator('status');
    for (const world of [
      afterEtcdOutage(),
      afterPolls(afterEtcdOutage(), 1, combineResponders(patroniWithoutPrimary, haproxyWithoutServer)),
    ]) {
      const json: unknown = JSON.parse(statusJson(evaluateWorld(world)));
      expect(validate(json)).toEqual([]);
    }
  });

  it('a slow service is not marked as recovering while its dependency has no quorum', () => {
    const noChainfire: CheckResponder = (target, atMs) =>
      target.service === 'chainfire' ? failingProbe(atMs, 'refused') : undefined;
    const flaredbDisconnected: CheckResponder = (target, atMs) =>
      target.service === 'flaredb' ? unhealthyResponse(atMs, { chainfire: 'disconnected' }) : undefined;
    const slow: CheckResponder = (target, atMs) =>
      target.service === 'flaredb' ? passingProbe(target, atMs, {}, 1400) : undefined;
    const blocked = afterPolls(
      afterPolls(worldWithNodes(3), 3),
      3,
      combineResponders(noChainfire, flaredbDisconnected),
    );
    const { causes } = evaluateWorld(afterPolls(blocked, 3, combineResponders(noChainfire, slow)));
    expect(causes.map(({ kind }) => kind)).toEqual(['unhealthy', 'slow']);
  });

  it('Patroni becomes the cause if Patroni has no leader 50 s after etcd has recovered', () => {
    const late = afterPolls(
      afterEtcdOutage(),
      25,
      combineResponders(patroniWithoutPrimary, haproxyWithoutServer),
    );
    expect(headlineAndSteps(late)).toEqual([
      'The repair has not helped so far. Patroni has no leader: 3 of 3 members answer.',
      'patroni · no leader',
      readLogStep('patroni on node01'),
      restartStep('patroni', 'node01'),
    ]);
  });

  it('HAProxy is reported as down if its units fail during the recovery from an etcd outage', () => {
    const recoveringWorld = afterPolls(afterEtcdOutage(), 2, combineResponders(haproxyWithoutServer));
    const failed = ['node01', 'node02', 'node03'].reduce(
      (world, node) =>
        withSnapshot(world, node, [
          makeUnit('haproxy', { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1 }),
        ]),
      afterPolls(recoveringWorld, 2, (target, atMs) =>
        target.service === 'haproxy' ? failingProbe(atMs, 'refused') : undefined,
      ),
    );
    expect(headlineAndSteps(failed)[0]).toBe(downSentence('HAProxy', 'all 3 nodes', failedWithExit(1)));
  });
});

describe('a cluster whose quorum comes back', () => {
  const incident = startIncident(3);
  incident.crash('chainfire.service', ['node02', 'node03']);
  incident.wait();
  incident.repairAll();
  const history: Cluster[] = [];
  const outagesWithoutSteps: string[] = [];
  const proposedSteps = new Set<string>();
  for (let second = 0; second < 40; second += 1) {
    incident.wait(1);
    const state = incident.state();
    history.push(state);
    const steps = nextSteps(incident.state());
    if (state.verdict === 'down' && steps.length === 0) outagesWithoutSteps.push(state.headline.sentence);
    for (const { message, lastResort } of steps) if (!lastResort) proposedSteps.add(message);
  }

  it('as a quorum returns, one headline covers the election and the start of the dependants', () => {
    const down = history.filter(({ verdict }) => verdict === 'down');
    expect([...new Set(down.map(({ headline }) => headline.sentence))]).toEqual([
      'Chainfire has been started, and the cluster is recovering.',
    ]);
    expect(down.every(({ headline }) => headline.cause !== undefined)).toBe(true);
    expect(history.at(-1)?.verdict).toBe('ok');
  });

  it('as a quorum returns, the member that kept running is never named as a cause', () => {
    const blamed = history.flatMap(({ causes }) =>
      causes.flatMap(({ subjects }) => subjects.map(subjectName)),
    );
    expect(blamed).toEqual(expect.arrayContaining(['chainfire@node02', 'chainfire@node03']));
    expect(blamed).not.toContain('chainfire@node01');
  });

  it('as a quorum returns, a step to wait is proposed for as long as the cluster is down', () => {
    expect(outagesWithoutSteps).toEqual([]);
    expect([...proposedSteps]).toEqual([
      'wait for chainfire on node02, node03',
      'wait for flaredb on node02, node03',
    ]);
  });
});
