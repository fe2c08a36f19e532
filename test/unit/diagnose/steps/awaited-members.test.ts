/** Members start, but too few for a quorum: the steps say whom to wait for, whom to start, and what else to look at. */
import { describe, expect, it } from 'vitest';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import { downSentence, readLogStep, restartStep } from '../../../helpers/screen-text.ts';
import { shop } from '../shop.ts';
import { type Answers, fail, judged, looked, rounds, unit, type World, worldOf } from '../world.ts';

const noEtcd: Answers = (target, atMs) => (target.service === 'etcd' ? fail(atMs, 'refused') : undefined);
const startingFor = (ms: number) =>
  unit('etcd', { active: 'activating', sub: 'start', inactiveExitMs: 1_000_000 - ms });
const stopped = unit('etcd', { active: 'inactive', sub: 'dead', inactiveEnterMs: 900_000 });

const lost = (): World => rounds(rounds(worldOf(3, undefined, shop), 3), 3, noEtcd);

const beginning = (): World => rounds(worldOf(3, undefined, shop), 3, noEtcd);

const withUnits = (before: World, units: readonly ReturnType<typeof unit>[]): World =>
  units.reduce((now, one, index) => looked(now, `node0${index + 1}`, [one]), before);

const stepsOf = (units: readonly ReturnType<typeof unit>[], before = lost()): readonly string[] => {
  const world = withUnits(before, units);
  return nextSteps(judged(world)).map(
    ({ message, why, lastResort }) => `${message} · ${why}${lastResort ? ' · last resort' : ''}`,
  );
};

describe('without a quorum, while members start', () => {
  it('the operator waits for them, and reads their log if they do not come', () => {
    expect(stepsOf([startingFor(3000), startingFor(3000), startingFor(3000)])).toEqual([
      'wait for etcd on node01, node02, node03 · 0 of 3 votes, 2 needed',
      `${readLogStep('etcd on node01, node02, node03')} · if it is not up after 20 s, check that the members can reach each other · last resort`,
    ]);
  });

  it.each([
    ['after a loss', lost()],
    ['when the console has just begun', beginning()],
  ])('the operator first starts those that are stopped, %s', (_, before) => {
    expect(stepsOf([startingFor(3000), startingFor(3000), stopped], before).slice(0, 2)).toEqual([
      `${restartStep('etcd', 'node03')} · stopped`,
      'wait for etcd on node01, node02 · 0 of 3 votes, 2 needed',
    ]);
  });

  it('nobody claims that the group still answers', () => {
    const { headline } = judged(withUnits(beginning(), [startingFor(3000), startingFor(3000), stopped]));
    expect(headline.sentence).toBe(downSentence('etcd', 'node03', 'stopped'));
    expect(headline.users).toBe('No quorum yet, 0 of 3, 2 needed.');
  });

  it('the operator reads the log of those that take too long', () => {
    expect(stepsOf([startingFor(30_000), startingFor(30_000), startingFor(30_000)])).toEqual([
      `${readLogStep('etcd on node01, node02, node03')} · more than twice its usual start time`,
    ]);
  });
});
