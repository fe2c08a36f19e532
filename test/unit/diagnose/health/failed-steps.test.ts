/** The effect of a failed first-boot step on the member, its node and the cluster. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';
import { saying } from '../../../helpers/saying.ts';
import {
  failedWithExit,
  firstSeen,
  NO_USER_IMPACT,
  quorumAtRiskSentence,
} from '../../../helpers/screen-text.ts';
import { instanceDown, mainProblemOf, REFUSED } from '../problems.ts';
import { fail, judged, later, looked, rounds, sick, unit, type World, worldOf } from '../world.ts';

const said = (name: string): readonly UnitFacts[] =>
  parseShow(readFileSync(new URL(`../../../fixtures/systemd/${name}`, import.meta.url), 'utf8'));

const FAILED: Partial<UnitFacts> = {
  type: 'oneshot',
  active: 'failed',
  sub: 'failed',
  result: 'exit-code',
  exitHow: 1,
  exitCode: 1,
  restarts: 5,
  inactiveEnterMs: 980_000,
};
const BETWEEN: Partial<UnitFacts> = { ...FAILED, active: 'activating', sub: 'auto-restart', restarts: 2 };

const healthy = (): World => rounds(worldOf(3), 3);
/** A member that never joined: it is up, but has no leader. */
const outsider = (): World =>
  rounds(healthy(), 2, (target, atMs) =>
    target.instance === 'flaredb@node03'
      ? sick(atMs, { status: 'degraded', raft: 'candidate', chainfire: 'connected', term: 1 })
      : undefined,
  );
const withStep = (world: World, step: Partial<UnitFacts>, name = 'flaredb-cluster-join'): Cluster =>
  judged(looked(world, 'node03', [unit('chainfire'), unit('flaredb'), unit('iam'), unit(name, step)]));

describe('a member that never joined', () => {
  test('names its failed step, as do its node and the headline', () => {
    const state = withStep(outsider(), FAILED);
    expect(state.instances.get('flaredb@node03')).toMatchObject({
      verdict: 'degraded',
      label: 'no join',
      reason: saying(`not joined: flaredb-cluster-join ${failedWithExit(1)}, 6 tries`),
      unmet: 'flaredb-cluster-join.service',
    });
    expect(state.services.get('flaredb')).toMatchObject({
      verdict: 'degraded',
      reason: saying('not joined'),
    });
    expect(state.nodes.get('node03')).toMatchObject({
      verdict: 'degraded',
      reason: saying(`flaredb: not joined: flaredb-cluster-join ${failedWithExit(1)}, 6 tries`),
    });
    expect(state.headline).toMatchObject({
      verdict: 'degraded',
      sentence: `FlareDB has not joined on node03: flaredb-cluster-join ${failedWithExit(1)}.`,
      users: quorumAtRiskSentence('FlareDB'),
      cause: `flaredb-cluster-join on node03 · ${failedWithExit(1)}, 6 tries · 20 s ago`,
    });
  });

  test('is described in the present tense while systemd retries its step', () => {
    const state = withStep(outsider(), BETWEEN);
    expect(state.headline.sentence).toBe(
      'FlareDB has not joined on node03: flaredb-cluster-join fails, exit 1.',
    );
    expect(state.headline.cause).toContain('fails, exit 1, 3 tries');
  });

  test('is not the explanation for silence or an expired certificate', () => {
    for (const kind of ['refused', 'tls-expired'] as const) {
      const world = rounds(healthy(), 2, (target, atMs) =>
        target.instance === 'flaredb@node03' ? fail(atMs, kind) : undefined,
      );
      const found = withStep(world, FAILED).instances.get('flaredb@node03');
      expect(found?.verdict).toBe('down');
      expect(reasonText(found?.reason)).not.toContain('not joined');
    }
  });

  test.each([
    ['runs again', { active: 'activating', sub: 'start', inactiveExitMs: 990_000 }],
    ['has just succeeded', { active: 'active', sub: 'exited', activeEnterMs: 998_000 }],
  ])('is starting, and no unexplained fault, while its step %s', (_, facts) => {
    const state = withStep(outsider(), facts);
    expect(state.instances.get('flaredb@node03')?.verdict).toBe('starting');
    expect(state.headline).toMatchObject({ verdict: 'starting', isUnexplained: undefined });
  });

  test('is explained by its step if that hangs', () => {
    const state = withStep(outsider(), { active: 'activating', sub: 'start', inactiveExitMs: 900_000 });
    expect(state.causes.map(({ kind, where }) => [kind, where])).toEqual([
      ['late-step', 'flaredb-cluster-join on node03'],
    ]);
  });

  test('is not assumed while its step waits or has long been done', () => {
    for (const facts of [
      { active: 'inactive', sub: 'dead', job: 71 },
      { active: 'active', sub: 'exited' },
    ]) {
      const state = withStep(outsider(), facts);
      expect(reasonText(state.instances.get('flaredb@node03')?.reason)).toBe('503 no leader, term 1');
      expect(state.nodes.get('node03')?.steps).toEqual([]);
    }
  });

  test('is not reported from an outdated snapshot', () => {
    const world = looked(outsider(), 'node03', [unit('flaredb'), unit('flaredb-cluster-join', FAILED)]);
    expect(judged(later(world, 44_000)).nodes.get('node03')?.steps).toHaveLength(1);
    expect(judged(later(world, 46_000)).nodes.get('node03')?.steps).toEqual([]);
  });
});

describe('a failed first-boot step', () => {
  test('degrades the node of a healthy service and leaves every instance ok', () => {
    const state = withStep(healthy(), FAILED, 'iam-initial-setup');
    expect(state.instances.get('iam@node03')).toMatchObject({
      verdict: 'ok',
      reason: saying(`ok, but iam-initial-setup ${failedWithExit(1)}, 6 tries`),
    });
    expect(state.counts.ok).toBe(27);
    expect(state.nodes.get('node03')).toMatchObject({
      verdict: 'degraded',
      reason: saying(`iam-initial-setup ${failedWithExit(1)}, 6 tries`),
    });
    expect(state.headline).toMatchObject({
      verdict: 'degraded',
      sentence: `iam-initial-setup on node03 ${failedWithExit(1)}, but IAM is running.`,
      users: `${NO_USER_IMPACT}.`,
      cause: `iam-initial-setup on node03 · ${failedWithExit(1)}, 6 tries · 20 s ago`,
    });
  });

  test('comes after a real fault in the headline', () => {
    const world = rounds(healthy(), 2, (target, atMs) =>
      target.instance === 'novanet@node01' ? fail(atMs, 'refused') : undefined,
    );
    const cluster = withStep(world, FAILED, 'iam-initial-setup');
    const { headline } = cluster;
    expect(mainProblemOf(cluster)).toMatchObject(instanceDown('novanet@node01', REFUSED));
    expect(headline.causes?.map(({ id }) => id)).toEqual([
      'unhealthy:novanet@node01',
      'step:iam-initial-setup@node03',
    ]);
  });

  test('is reported for the node when it belongs to no service', () => {
    const state = withStep(healthy(), FAILED, 'cluster-health-check');
    expect(state.headline.sentence).toBe(`cluster-health-check on node03 ${failedWithExit(1)}.`);
    expect(state.headline.users).toBe(`${NO_USER_IMPACT}.`);
  });

  test('is reported with the steps that it blocks', () => {
    const state = judged(
      looked(healthy(), 'node02', [unit('chainfire'), unit('flaredb'), ...said('join-fail-state.out')]),
    );
    expect(state.nodes.get('node02')?.steps).toMatchObject([
      { name: 'chainfire-cluster-join', state: 'failed', reason: saying('fails, exit 1') },
      { name: 'flaredb-cluster-join', state: 'held', by: 'chainfire-cluster-join.service' },
    ]);
    expect(state.headline).toMatchObject({
      sentence: 'chainfire-cluster-join on node02 fails, exit 1, and flaredb-cluster-join waits for it.',
      cause: `chainfire-cluster-join on node02 · fails, exit 1, blocks 1 step · ${firstSeen('0 s')}`,
    });
  });

  test('is not reported as a second cause when its service is down', () => {
    const world = rounds(healthy(), 2, (target, atMs) =>
      target.instance === 'iam@node03' ? fail(atMs, 'refused') : undefined,
    );
    const cluster = withStep(world, FAILED, 'iam-initial-setup');
    const { headline } = cluster;
    expect(mainProblemOf(cluster)).toMatchObject(instanceDown('iam@node03', REFUSED));
    expect(headline.cause).not.toContain('more');
  });
});

describe('a skipped first-boot step', () => {
  const SKIPPED: Partial<UnitFacts> = { active: 'inactive', sub: 'dead', conditionMs: 900_000 };
  const behind = unit('flaredb-cluster-join', { active: 'inactive', sub: 'dead' });
  const stepsWith = (facts: Partial<UnitFacts>) =>
    judged(
      looked(healthy(), 'node03', [
        unit('flaredb'),
        unit('chainfire-cluster-join', { ...SKIPPED, ...facts }),
        behind,
      ]),
    ).nodes.get('node03')?.steps;

  test('does not block what requires it when a Condition is not met', () => {
    expect(stepsWith({ condition: false })).toEqual([]);
  });

  test('has failed when an Assert is not met', () => {
    expect(stepsWith({ condition: true, assertion: false })).toMatchObject([
      { name: 'chainfire-cluster-join', state: 'failed', reason: saying('failed, unmet Assert') },
      { name: 'flaredb-cluster-join', state: 'held' },
    ]);
  });
});

describe('not a fault', () => {
  test.each<readonly [string, Partial<UnitFacts>]>([
    ['a step that is not there', { load: 'not-found', active: 'inactive', sub: 'dead' }],
    ['a step that was masked', { load: 'masked', active: 'inactive', sub: 'dead' }],
    ['a step that was disabled', { unitFile: 'disabled', active: 'inactive', sub: 'dead' }],
    ['a step that was never started', { active: 'inactive', sub: 'dead' }],
    [
      'a step whose Condition is not met',
      { active: 'inactive', sub: 'dead', condition: false, conditionMs: 900_000 },
    ],
    ['a step whose check said no', { active: 'inactive', sub: 'dead', result: 'exec-condition' }],
  ])('%s', (_what, facts) => {
    const state = withStep(healthy(), facts);
    expect(state.verdict).toBe('ok');
    expect(state.nodes.get('node03')).toMatchObject({ verdict: 'ok', reason: saying(''), steps: [] });
  });

  test('a step of a service that the node does not run', () => {
    const [step] = said('show-notfound.out');
    if (step === undefined) throw new Error('no unit');
    const world = looked(healthy(), 'node03', [{ ...step, unit: 'flaredb-cluster-join.service' }]);
    expect(judged(world).verdict).toBe('ok');
  });
});
