/** What fails because a service that it needs is gone is no cause, whatever the topology says that users lose. */
import { describe, expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import { saferActionText } from '../../../../src/diagnose/steps/alternatives.ts';
import { lostQuorumSentence, readLogStep, restartStep } from '../../../helpers/screen-text.ts';
import { etcdLost, firstOf, lonelyEtcd, noPrimary, noServer, shop } from '../shop.ts';
import {
  activeFor,
  fail,
  judged,
  later,
  looked,
  rounds,
  START,
  seen,
  unit,
  type World,
  worldOf,
} from '../world.ts';

const healthy = (): World => rounds(worldOf(3, undefined, shop), 3);

describe('a quorum that others need', () => {
  it.each([
    ['before the database notices', firstOf(etcdLost), 3],
    ['when the proxy notices first', firstOf(etcdLost, noServer), 3],
    ['when the database has no primary', firstOf(etcdLost, noPrimary), 12],
    ['when the whole chain is broken', firstOf(etcdLost, noPrimary, noServer), 12],
  ])('is the only cause %s', (_, answers, count) => {
    const { headline, causes } = judged(rounds(healthy(), count, answers));
    expect(headline.sentence).toBe(lostQuorumSentence('etcd', 1, 3, 2));
    expect(headline.cause).toMatch(/^etcd on node02, node03 · refused · [^;+]*$/u);
    expect(causes.map(({ id }) => id)).toEqual(['unhealthy:etcd@node02']);
  });

  it('leaves a proxy without a server as the cause while all that it needs works', () => {
    const { causes } = judged(rounds(healthy(), 3, noServer));
    expect(causes.map(({ services }) => services)).toEqual([['haproxy']]);
  });

  it.each([
    ['at once', 3],
    ['after it has lost its primary', 12],
  ])('is named by the question about a restart of the database, %s', (_, count) => {
    const world = rounds(healthy(), count, firstOf(etcdLost, noPrimary));
    const cluster = judged(world);
    const plan = planAction({
      cluster,
      sudo: false,
      verb: 'restart',
      target: { kind: 'instance', service: 'patroni', node: 'node01' },
    });
    expect(saferActionText(plan, cluster)).toBe(
      `${restartStep('etcd', 'node02')} first: it is down, and patroni needs it`,
    );
  });

  it('does not blame the only member that answers before the others have been heard', () => {
    const begun = worldOf(3, undefined, shop);
    const heard = begun.targets.filter(({ node, service }) => service === 'etcd' && node === 'node01');
    const answers = [2000, 4000].flatMap((ms) =>
      heard.map((target) => ({
        kind: 'probe' as const,
        check: target.id,
        result: lonelyEtcd(target, START + ms) ?? fail(START + ms, 'refused'),
      })),
    );
    const cluster = judged(later(seen(begun, answers), 4000));
    expect(cluster.instances.get('etcd@node01')?.verdict).toBe('degraded');
    expect(cluster.causes).toEqual([]);
    expect(cluster.headline.cause).toBeUndefined();
  });

  it('is waited for when it has just started, before anything is restarted as a last resort', () => {
    const steps = (upMs: number): readonly string[] => {
      // This console has never seen it healthy: it does not know what was lost.
      const world = looked(rounds(worldOf(3, undefined, shop), 12, noPrimary), 'node02', [
        unit('etcd', activeFor(upMs)),
      ]);
      const cluster = judged(world);
      return nextSteps(cluster).map(({ message }) => message);
    };
    expect(steps(3000)).toEqual(['wait for etcd on node02']);
    expect(steps(600_000)).toEqual([readLogStep('patroni on node01'), restartStep('patroni', 'node01')]);
  });
});
