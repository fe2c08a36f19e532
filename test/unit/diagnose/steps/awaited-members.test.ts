/** Tests the next steps while three etcd members are starting or stopped, and have no quorum yet. */

import { describe, expect, it } from 'vitest';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import { downSentence, readLogStep, restartStep } from '../../../helpers/screen-text.ts';
import { shopTopology } from '../shop.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  NODE_CLOCK_MS,
  type World,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const etcdRefuses: CheckResponder = (target, atMs) =>
  target.service === 'etcd' ? failingProbe(atMs, 'refused') : undefined;
const startingFor = (ms: number) =>
  makeUnit('etcd', { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - ms });
const stopped = makeUnit('etcd', {
  active: 'inactive',
  sub: 'dead',
  inactiveEnterMs: NODE_CLOCK_MS - 100_000,
});

const afterQuorumLoss = (): World =>
  afterPolls(afterPolls(worldWithTopology(shopTopology, { nodes: 3 }), 3), 3, etcdRefuses);

const openedDuringOutage = (): World =>
  afterPolls(worldWithTopology(shopTopology, { nodes: 3 }), 3, etcdRefuses);

const withUnits = (before: World, units: readonly ReturnType<typeof makeUnit>[]): World =>
  units.reduce((now, one, index) => withSnapshot(now, `node0${index + 1}`, [one]), before);

/** The next steps with their reasons, given the etcd unit of each node. */
const stepsOf = (
  units: readonly ReturnType<typeof makeUnit>[],
  before = afterQuorumLoss(),
): readonly string[] => {
  const world = withUnits(before, units);
  return nextSteps(evaluateWorld(world)).map(
    ({ message, why, lastResort }) => `${message} · ${why}${lastResort ? ' · last resort' : ''}`,
  );
};

describe('without a quorum, while members start', () => {
  it('while all etcd members are starting, the steps are to wait and, as a last resort, to read their logs', () => {
    expect(stepsOf([startingFor(3000), startingFor(3000), startingFor(3000)])).toEqual([
      'wait for etcd on node01, node02, node03 · 0 of 3 votes, 2 needed',
      `${readLogStep('etcd on node01, node02, node03')} · if it is not up after 20 s, check that the members can reach each other · last resort`,
    ]);
  });

  it.each([
    ['after the quorum was lost', afterQuorumLoss()],
    ['when the console opened during the outage', openedDuringOutage()],
  ])(
    'with two etcd members starting and one stopped, the first step is to restart the stopped member (%s)',
    (_, before) => {
      expect(stepsOf([startingFor(3000), startingFor(3000), stopped], before).slice(0, 2)).toEqual([
        `${restartStep('etcd', 'node03')} · stopped`,
        'wait for etcd on node01, node02 · 0 of 3 votes, 2 needed',
      ]);
    },
  );

  it('with two etcd members starting and one stopped, the headline names the stopped member and says that there is no quorum yet', () => {
    const { headline } = evaluateWorld(
      withUnits(openedDuringOutage(), [startingFor(3000), startingFor(3000), stopped]),
    );
    expect(headline.sentence).toBe(downSentence('etcd', 'node03', 'stopped'));
    expect(headline.users).toBe('No quorum yet, 0 of 3, 2 needed.');
  });

  it('when etcd members take more than twice their usual start time, the next step is to read their logs', () => {
    expect(stepsOf([startingFor(30_000), startingFor(30_000), startingFor(30_000)])).toEqual([
      `${readLogStep('etcd on node01, node02, node03')} · the start is taking longer than expected`,
    ]);
  });
});
