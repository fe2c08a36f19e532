/**
 * Tests that a service which fails because its dependency is lost is not reported as a cause. The cluster is a web
 * shop on three nodes, in which HAProxy needs nginx and Patroni, and Patroni needs etcd. Polls are 2 s apart, and
 * each check passes unless the test overrides its result.
 */

import { describe, expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import { saferActionText } from '../../../../src/diagnose/steps/alternatives.ts';
import { lostQuorumSentence, readLogStep, restartStep } from '../../../helpers/screen-text.ts';
import {
  combineResponders,
  etcdQuorumLost,
  haproxyWithoutServer,
  isolatedEtcd,
  patroniWithoutPrimary,
  shopTopology,
} from '../shop.ts';
import {
  activeFor,
  advanceClock,
  afterPolls,
  evaluateWorld,
  failingProbe,
  makeUnit,
  START_MS,
  type World,
  withObservations,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const healthyWorld = (): World => afterPolls(worldWithTopology(shopTopology, { nodes: 3 }), 3);

describe('a lost etcd quorum that other services need', () => {
  it.each([
    ['while the database still works', combineResponders(etcdQuorumLost), 3],
    ['when the proxy fails before the database', combineResponders(etcdQuorumLost, haproxyWithoutServer), 3],
    ['when the database has no primary', combineResponders(etcdQuorumLost, patroniWithoutPrimary), 12],
    [
      'when the whole chain is broken',
      combineResponders(etcdQuorumLost, patroniWithoutPrimary, haproxyWithoutServer),
      12,
    ],
  ])(
    'the failed members of a lost etcd quorum are reported as the single cause %s',
    (_, responder, pollCount) => {
      const { headline, causes } = evaluateWorld(afterPolls(healthyWorld(), pollCount, responder));
      expect(headline.sentence).toBe(lostQuorumSentence('etcd', 1, 3, 2));
      expect(headline.cause).toMatch(/^etcd on node02, node03 · refused · [^;+]*$/u);
      expect(causes.map(({ id }) => id)).toEqual(['unhealthy:etcd@node02']);
    },
  );

  it('HAProxy is the single cause when HAProxy fails its checks and etcd is healthy', () => {
    const { causes } = evaluateWorld(afterPolls(healthyWorld(), 3, haproxyWithoutServer));
    expect(causes.map(({ services }) => services)).toEqual([['haproxy']]);
  });

  it.each([
    ['at once', 3],
    ['after the database has lost its primary', 12],
  ])(
    'a plan to restart Patroni while etcd has no quorum advises restarting etcd first, %s',
    (_, pollCount) => {
      const world = afterPolls(
        healthyWorld(),
        pollCount,
        combineResponders(etcdQuorumLost, patroniWithoutPrimary),
      );
      const cluster = evaluateWorld(world);
      const plan = planAction({
        cluster,
        sudo: false,
        verb: 'restart',
        target: { kind: 'instance', service: 'patroni', node: 'node01' },
      });
      expect(saferActionText(plan, cluster)).toBe(
        `${restartStep('etcd', 'node02')} first: it is down, and patroni needs it`,
      );
    },
  );

  it('no cause is reported while one etcd member is isolated and the other two have not been polled', () => {
    const unpolledWorld = worldWithTopology(shopTopology, { nodes: 3 });
    const polledTargets = unpolledWorld.targets.filter(
      ({ node, service }) => service === 'etcd' && node === 'node01',
    );
    const observations = [2000, 4000].flatMap((ms) =>
      polledTargets.map((target) => ({
        kind: 'probe' as const,
        check: target.id,
        result: isolatedEtcd(target, START_MS + ms) ?? failingProbe(START_MS + ms, 'refused'),
      })),
    );
    const cluster = evaluateWorld(advanceClock(withObservations(unpolledWorld, observations), 4000));
    expect(cluster.instances.get('etcd@node01')?.verdict).toBe('degraded');
    expect(cluster.causes).toEqual([]);
    expect(cluster.headline.cause).toBeUndefined();
  });

  it('when Patroni has no primary and an etcd member has just started, the next step is to wait for etcd', () => {
    const stepsWithEtcdUpFor = (upMs: number): readonly string[] => {
      // The console opens during the fault, so it has no record of the lost quorum.
      const world = withSnapshot(
        afterPolls(worldWithTopology(shopTopology, { nodes: 3 }), 12, patroniWithoutPrimary),
        'node02',
        [makeUnit('etcd', activeFor(upMs))],
      );
      const cluster = evaluateWorld(world);
      return nextSteps(cluster).map(({ message }) => message);
    };
    expect(stepsWithEtcdUpFor(3000)).toEqual(['wait for etcd on node02']);
    expect(stepsWithEtcdUpFor(600_000)).toEqual([
      readLogStep('patroni on node01'),
      restartStep('patroni', 'node01'),
    ]);
  });
});
