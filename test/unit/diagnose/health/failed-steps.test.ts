/**
 * Tests how a failed first-boot step, such as the one-shot unit that joins a member to its cluster, affects the
 * instance, its node and the headline. The cluster is the built-in PlasmaCloud topology, in which iam requires
 * flaredb, which requires chainfire.
 */

import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';
import { reasonWithText } from '../../../helpers/reason-matcher.ts';
import {
  failedWithExit,
  firstSeen,
  NO_USER_IMPACT,
  quorumAtRiskSentence,
} from '../../../helpers/screen-text.ts';
import { instanceDown, mainProblemOf, REFUSED } from '../problems.ts';
import {
  advanceClock,
  afterPolls,
  evaluateWorld,
  failingProbe,
  makeUnit,
  NODE_CLOCK_MS,
  unhealthyResponse,
  type World,
  withSnapshot,
  worldWithNodes,
} from '../world.ts';

const recordedUnits = (name: string): readonly UnitFacts[] =>
  parseShow(readFileSync(new URL(`../../../fixtures/systemd/${name}`, import.meta.url), 'utf8'));

const FAILED: Partial<UnitFacts> = {
  type: 'oneshot',
  active: 'failed',
  sub: 'failed',
  result: 'exit-code',
  execMainCode: 1,
  exitCode: 1,
  restarts: 5,
  inactiveEnterMs: NODE_CLOCK_MS - 20_000,
};
const AWAITING_RETRY: Partial<UnitFacts> = {
  ...FAILED,
  active: 'activating',
  sub: 'auto-restart',
  restarts: 2,
};

const healthyWorld = (): World => afterPolls(worldWithNodes(3), 3);
/** A member that never joined: it is up, but has no leader. */
const worldWithUnjoinedMember = (): World =>
  afterPolls(healthyWorld(), 2, (target, atMs) =>
    target.instance === 'flaredb@node03'
      ? unhealthyResponse(atMs, { status: 'degraded', raft: 'candidate', chainfire: 'connected', term: 1 })
      : undefined,
  );
/** Evaluates the cluster with this state of a step on node03, where the core services run. */
const evaluateWithStep = (world: World, step: Partial<UnitFacts>, name = 'flaredb-cluster-join'): Cluster =>
  evaluateWorld(
    withSnapshot(world, 'node03', [
      makeUnit('chainfire'),
      makeUnit('flaredb'),
      makeUnit('iam'),
      makeUnit(name, step),
    ]),
  );

describe('a member that never joined', () => {
  test('a failed join step is named in the reasons of the unjoined member and its node, and in the headline', () => {
    const state = evaluateWithStep(worldWithUnjoinedMember(), FAILED);
    expect(state.instances.get('flaredb@node03')).toMatchObject({
      verdict: 'degraded',
      label: 'no join',
      reason: reasonWithText(`not joined: flaredb-cluster-join ${failedWithExit(1)}, 6 tries`),
      missingStep: 'flaredb-cluster-join.service',
    });
    expect(state.services.get('flaredb')).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('not joined'),
    });
    expect(state.nodes.get('node03')).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText(`flaredb: not joined: flaredb-cluster-join ${failedWithExit(1)}, 6 tries`),
    });
    expect(state.headline).toMatchObject({
      verdict: 'degraded',
      sentence: `FlareDB has not joined on node03: flaredb-cluster-join ${failedWithExit(1)}.`,
      users: quorumAtRiskSentence('FlareDB'),
      cause: `flaredb-cluster-join on node03 · ${failedWithExit(1)}, 6 tries · 20 s ago`,
    });
  });

  test('the headline says that a join step "fails", not "failed", while systemd retries the step', () => {
    const state = evaluateWithStep(worldWithUnjoinedMember(), AWAITING_RETRY);
    expect(state.headline.sentence).toBe(
      'FlareDB has not joined on node03: flaredb-cluster-join fails, exit 1.',
    );
    expect(state.headline.cause).toContain('fails, exit 1, 3 tries');
  });

  test('a member with a refused connection or an expired certificate is reported as down, not as "not joined"', () => {
    for (const kind of ['refused', 'tls-expired'] as const) {
      const world = afterPolls(healthyWorld(), 2, (target, atMs) =>
        target.instance === 'flaredb@node03' ? failingProbe(atMs, kind) : undefined,
      );
      const found = evaluateWithStep(world, FAILED).instances.get('flaredb@node03');
      expect(found?.verdict).toBe('down');
      expect(reasonText(found?.reason)).not.toContain('not joined');
    }
  });

  test.each([
    ['runs again', { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 10_000 }],
    ['has just succeeded', { active: 'active', sub: 'exited', activeEnterMs: NODE_CLOCK_MS - 2000 }],
  ])(
    'a member without a leader counts as starting during and just after its join step (the step %s)',
    (_, facts) => {
      const state = evaluateWithStep(worldWithUnjoinedMember(), facts);
      expect(state.instances.get('flaredb@node03')?.verdict).toBe('starting');
      expect(state.headline).toMatchObject({ verdict: 'starting', isUnexplained: undefined });
    },
  );

  test('a hanging join step is reported as the single cause when its member has no leader', () => {
    const state = evaluateWithStep(worldWithUnjoinedMember(), {
      active: 'activating',
      sub: 'start',
      inactiveExitMs: NODE_CLOCK_MS - 100_000,
    });
    expect(state.causes.map(({ kind, where }) => [kind, where])).toEqual([
      ['boot-step-late', 'flaredb-cluster-join on node03'],
    ]);
  });

  test('a member without a leader is not reported as "not joined" while its join step is queued or finished long ago', () => {
    for (const facts of [
      { active: 'inactive', sub: 'dead', job: 71 },
      { active: 'active', sub: 'exited' },
    ]) {
      const state = evaluateWithStep(worldWithUnjoinedMember(), facts);
      expect(reasonText(state.instances.get('flaredb@node03')?.reason)).toBe('503 no leader, term 1');
      expect(state.nodes.get('node03')?.steps).toEqual([]);
    }
  });

  test('a failed join step is no longer reported once the systemd snapshot is outdated', () => {
    const world = withSnapshot(worldWithUnjoinedMember(), 'node03', [
      makeUnit('flaredb'),
      makeUnit('flaredb-cluster-join', FAILED),
    ]);
    expect(evaluateWorld(advanceClock(world, 44_000)).nodes.get('node03')?.steps).toHaveLength(1);
    expect(evaluateWorld(advanceClock(world, 46_000)).nodes.get('node03')?.steps).toEqual([]);
  });
});

describe('a failed first-boot step', () => {
  test('a failed boot step degrades the node of a healthy service and leaves every instance ok', () => {
    const state = evaluateWithStep(healthyWorld(), FAILED, 'iam-initial-setup');
    expect(state.instances.get('iam@node03')).toMatchObject({
      verdict: 'ok',
      reason: reasonWithText(`ok, but iam-initial-setup ${failedWithExit(1)}, 6 tries`),
    });
    expect(state.counts.ok).toBe(27);
    expect(state.nodes.get('node03')).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText(`iam-initial-setup ${failedWithExit(1)}, 6 tries`),
    });
    expect(state.headline).toMatchObject({
      verdict: 'degraded',
      sentence: `iam-initial-setup on node03 ${failedWithExit(1)}, but IAM is running.`,
      users: `${NO_USER_IMPACT}.`,
      cause: `iam-initial-setup on node03 · ${failedWithExit(1)}, 6 tries · 20 s ago`,
    });
  });

  test('a failed boot step is listed second among the causes in the headline, after a service that refuses connections', () => {
    const world = afterPolls(healthyWorld(), 2, (target, atMs) =>
      target.instance === 'novanet@node01' ? failingProbe(atMs, 'refused') : undefined,
    );
    const cluster = evaluateWithStep(world, FAILED, 'iam-initial-setup');
    const { headline } = cluster;
    expect(mainProblemOf(cluster)).toMatchObject(instanceDown('novanet@node01', REFUSED));
    expect(headline.causes?.map(({ id }) => id)).toEqual([
      'unhealthy:novanet@node01',
      'boot-step-failed:iam-initial-setup@node03',
    ]);
  });

  test('a failed boot step that belongs to no service is named with its node in the headline', () => {
    const state = evaluateWithStep(healthyWorld(), FAILED, 'cluster-health-check');
    expect(state.headline.sentence).toBe(`cluster-health-check on node03 ${failedWithExit(1)}.`);
    expect(state.headline.users).toBe(`${NO_USER_IMPACT}.`);
  });

  test('a failed boot step is reported together with the steps that are blocked by the failure', () => {
    const state = evaluateWorld(
      withSnapshot(healthyWorld(), 'node02', [
        makeUnit('chainfire'),
        makeUnit('flaredb'),
        ...recordedUnits('join-fail-state.out'),
      ]),
    );
    expect(state.nodes.get('node02')?.steps).toMatchObject([
      { name: 'chainfire-cluster-join', state: 'failed', reason: reasonWithText('fails, exit 1') },
      { name: 'flaredb-cluster-join', state: 'held', by: 'chainfire-cluster-join.service' },
    ]);
    expect(state.headline).toMatchObject({
      sentence: 'chainfire-cluster-join on node02 fails, exit 1, and flaredb-cluster-join waits for it.',
      cause: `chainfire-cluster-join on node02 · fails, exit 1, blocks 1 step · ${firstSeen('0 s')}`,
    });
  });

  test('a failed boot step is not reported as a second cause when its service is down', () => {
    const world = afterPolls(healthyWorld(), 2, (target, atMs) =>
      target.instance === 'iam@node03' ? failingProbe(atMs, 'refused') : undefined,
    );
    const cluster = evaluateWithStep(world, FAILED, 'iam-initial-setup');
    const { headline } = cluster;
    expect(mainProblemOf(cluster)).toMatchObject(instanceDown('iam@node03', REFUSED));
    expect(headline.cause).not.toContain('more');
  });
});

describe('a skipped first-boot step', () => {
  const SKIPPED: Partial<UnitFacts> = {
    active: 'inactive',
    sub: 'dead',
    conditionMs: NODE_CLOCK_MS - 100_000,
  };
  const dependentStep = makeUnit('flaredb-cluster-join', { active: 'inactive', sub: 'dead' });
  const stepsWith = (facts: Partial<UnitFacts>) =>
    evaluateWorld(
      withSnapshot(healthyWorld(), 'node03', [
        makeUnit('flaredb'),
        makeUnit('chainfire-cluster-join', { ...SKIPPED, ...facts }),
        dependentStep,
      ]),
    ).nodes.get('node03')?.steps;

  test('a boot step that is skipped for an unmet Condition does not block dependent steps', () => {
    expect(stepsWith({ condition: false })).toEqual([]);
  });

  test('a boot step with an unmet Assert counts as failed and blocks dependent steps', () => {
    expect(stepsWith({ condition: true, assertion: false })).toMatchObject([
      { name: 'chainfire-cluster-join', state: 'failed', reason: reasonWithText('failed, unmet Assert') },
      { name: 'flaredb-cluster-join', state: 'held' },
    ]);
  });
});

describe('boot steps that have not run', () => {
  test.each<readonly [string, Partial<UnitFacts>]>([
    ['a step whose unit does not exist', { load: 'not-found', active: 'inactive', sub: 'dead' }],
    ['a step that was masked', { load: 'masked', active: 'inactive', sub: 'dead' }],
    ['a step that was disabled', { unitFile: 'disabled', active: 'inactive', sub: 'dead' }],
    ['a step that was never started', { active: 'inactive', sub: 'dead' }],
    [
      'a step whose Condition is not met',
      { active: 'inactive', sub: 'dead', condition: false, conditionMs: NODE_CLOCK_MS - 100_000 },
    ],
    ['a step that its ExecCondition= skipped', { active: 'inactive', sub: 'dead', result: 'exec-condition' }],
  ])('the cluster stays healthy with a boot step that has not run: %s', (_what, facts) => {
    const state = evaluateWithStep(healthyWorld(), facts);
    expect(state.verdict).toBe('ok');
    expect(state.nodes.get('node03')).toMatchObject({ verdict: 'ok', reason: reasonWithText(''), steps: [] });
  });

  test('the cluster stays healthy when recorded systemd output shows the unit of a boot step as not found', () => {
    const [step] = recordedUnits('show-notfound.out');
    if (step === undefined) throw new Error('no unit');
    const world = withSnapshot(healthyWorld(), 'node03', [{ ...step, unit: 'flaredb-cluster-join.service' }]);
    expect(evaluateWorld(world).verdict).toBe('ok');
  });
});
