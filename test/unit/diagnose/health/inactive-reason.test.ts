/**
 * Tests why a unit counts as inactive (stopped, held by a dependency, or not restarted after it), and the resulting
 * verdicts, on recorded output of a real systemd. The cluster is the built-in PlasmaCloud topology, in which iam
 * requires flaredb, which requires chainfire.
 */

import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import { type InactiveReason, inactiveReasonOf } from '../../../../src/diagnose/health/unit-verdict.ts';
import type { Cluster, InstanceState } from '../../../../src/model/cluster.ts';
import type { InstanceId } from '../../../../src/model/inventory.ts';
import type { NodeUnits, UnitFacts } from '../../../../src/model/observation.ts';
import { isBootOver } from '../../../../src/model/unit-state.ts';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';
import { reasonWithText } from '../../../helpers/reason-matcher.ts';
import {
  downSentence,
  firstSeen,
  lostQuorumSentence,
  NO_USER_IMPACT,
  quorumAtRiskSentence,
} from '../../../helpers/screen-text.ts';
import { instanceDown, mainProblemOf, UNIT_STOPPED } from '../problems.ts';
import {
  afterPoll,
  afterPolls,
  evaluateWorld,
  failingProbe,
  makeUnit,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../world.ts';

const recordedUnits = (name: string): readonly UnitFacts[] =>
  parseShow(readFileSync(new URL(`../../../fixtures/systemd/${name}`, import.meta.url), 'utf8'));

/** The units after `systemctl stop chainfire`; `withChanges` alters some of them. */
const STOPPED = recordedUnits('show-after-stop.out');
const withChanges = (
  units: readonly UnitFacts[],
  changes: Readonly<Record<string, Partial<UnitFacts>>>,
): readonly UnitFacts[] => units.map((one) => ({ ...one, ...changes[one.unit.replace(/\.service$/u, '')] }));

/** After a manual start only chainfire comes back, 3 s later, as on the real host. */
const UP_AGAIN: Partial<UnitFacts> = {
  active: 'active',
  sub: 'running',
  inactiveExitMs: 970_700,
  activeEnterMs: 973_750,
  stateChangeMs: 973_750,
};
const RESTARTED = withChanges(STOPPED, { chainfire: UP_AGAIN });

const snapshotOf = (units: readonly UnitFacts[]): NodeUnits => ({ atMs: 0, monotonicMs: 1_000_000, units });
const requiresOf = (name: string): readonly string[] => {
  const topology = builtinTopology();
  return [...topology.services, ...topology.firstBoot.steps].find((one) => one.name === name)?.requires ?? [];
};
const inactiveReasonFor = (name: string, units: readonly UnitFacts[]): InactiveReason => {
  const found = units.find((one) => one.unit === `${name}.service`);
  if (found === undefined) throw new Error(`no ${name}`);
  return inactiveReasonOf(found, requiresOf(name), snapshotOf(units));
};

const CHAINFIRE = 'chainfire.service';
const FLAREDB = 'flaredb.service';

describe('the reason why a unit is inactive', () => {
  const table: readonly (readonly [string, string, readonly UnitFacts[], InactiveReason])[] = [
    ['is "stopped" for the unit that the operator stopped', 'chainfire', STOPPED, { kind: 'stopped' }],
    [
      'is "held" for a unit that requires the stopped unit',
      'flaredb',
      STOPPED,
      { kind: 'held', by: CHAINFIRE },
    ],
    [
      'is "held" for an indirect dependant of the stopped unit',
      'iam',
      STOPPED,
      { kind: 'held', by: FLAREDB },
    ],
    [
      'is a missed restart once only its dependency was started again',
      'flaredb',
      RESTARTED,
      { kind: 'stopped-with-dependency', after: CHAINFIRE },
    ],
    [
      'is a missed restart for a boot step whose dependency was started again',
      'chainfire-cluster-join',
      RESTARTED,
      { kind: 'stopped-with-dependency', after: CHAINFIRE },
    ],
    [
      'is "held" for a unit whose dependency was not restarted',
      'iam',
      RESTARTED,
      { kind: 'held', by: FLAREDB },
    ],
    [
      'is "held" while its dependency is starting',
      'flaredb',
      withChanges(STOPPED, { chainfire: { active: 'activating', sub: 'start', job: 71 } }),
      { kind: 'held', by: CHAINFIRE },
    ],
    [
      'is a missed restart if it stopped together with a dependency that is active again',
      'flaredb',
      withChanges(STOPPED, { chainfire: { ...UP_AGAIN, inactiveExitMs: 930_644, activeEnterMs: 933_702 } }),
      { kind: 'stopped-with-dependency', after: CHAINFIRE },
    ],
    [
      'is "stopped" if it stopped long after its dependency came up',
      'flaredb',
      withChanges(STOPPED, {
        chainfire: { ...UP_AGAIN, activeEnterMs: 933_702, activeExitMs: 900_000, inactiveEnterMs: 900_100 },
      }),
      { kind: 'stopped' },
    ],
    [
      'is a missed restart if it never started because an earlier step failed at first',
      'flaredb-cluster-join',
      withChanges(RESTARTED, {
        flaredb: { active: 'active', inactiveEnterMs: 0 },
        'chainfire-cluster-join': { active: 'active', sub: 'exited', restarts: 2, inactiveEnterMs: 0 },
        'flaredb-cluster-join': { inactiveEnterMs: 0, activeExitMs: 0, activeEnterMs: 0, inactiveExitMs: 0 },
      }),
      { kind: 'stopped-with-dependency', after: 'chainfire-cluster-join.service' },
    ],
    [
      'is "never" if it never started and no dependency explains that',
      'chainfire-cluster-join',
      withChanges(RESTARTED, {
        chainfire: { ...UP_AGAIN, inactiveEnterMs: 0, activeExitMs: 0 },
        'chainfire-cluster-join': { inactiveEnterMs: 0, activeExitMs: 0, activeEnterMs: 0 },
      }),
      { kind: 'never' },
    ],
    [
      'is "held" if it requires a failing step',
      'flaredb-cluster-join',
      recordedUnits('join-fail-state.out'),
      { kind: 'held', by: 'chainfire-cluster-join.service' },
    ],
  ];
  test.each(table)(
    'the reason why a unit is inactive is derived from the systemd snapshot: the reason %s (%s)',
    (_what, name, units, expected) => {
      expect(inactiveReasonFor(name, units)).toEqual(expected);
    },
  );

  test('a boot counts as over once systemd reports "running" or has no jobs left', () => {
    expect(isBootOver({ ...snapshotOf(STOPPED), systemState: 'starting' })).toBe(false);
    expect(isBootOver({ ...snapshotOf(STOPPED), systemState: 'running' })).toBe(true);
    expect(isBootOver(snapshotOf(STOPPED))).toBe(true);
    expect(isBootOver(snapshotOf(withChanges(STOPPED, { iam: { job: 63 } })))).toBe(false);
  });
});

const STOPPED_DEPENDANTS = ['flaredb@node02', 'iam@node02'];
/** Returns a function that polls a world twice while these instances refuse connections. */
const afterRefusedPolls = (ids: readonly string[]) => (world: World) =>
  afterPolls(world, 2, (target, atMs) =>
    ids.includes(target.instance) ? failingProbe(atMs, 'refused') : undefined,
  );
const instanceOf = (state: Cluster, id: InstanceId): InstanceState => {
  const found = state.instances.get(id);
  if (found === undefined) throw new Error(`no ${id}`);
  return found;
};
/** Evaluates three nodes, with these units on node02 and these instances refusing connections. */
const evaluateWithUnits = (
  units: readonly UnitFacts[],
  ids: readonly string[] = STOPPED_DEPENDANTS,
): Cluster =>
  evaluateWorld(withSnapshot(afterRefusedPolls(ids)(afterPolls(worldWithNodes(3), 3)), 'node02', units));

describe('a unit that stopped with its dependency and was not restarted', () => {
  test('a unit that stopped with its dependency and was not restarted is the cause, and its dependants are blocked', () => {
    const state = evaluateWithUnits(RESTARTED);
    expect(instanceOf(state, 'flaredb@node02')).toMatchObject({
      verdict: 'down',
      label: 'not up',
      reason: reasonWithText('stopped, and not restarted'),
      stoppedWith: { after: CHAINFIRE },
    });
    expect(instanceOf(state, 'iam@node02')).toMatchObject({
      verdict: 'blocked',
      reason: reasonWithText('by flaredb'),
    });
    expect(state.verdict).toBe('degraded');
    expect(state.headline).toMatchObject({
      sentence: '5 units on node02 were not restarted after chainfire restarted: flaredb, iam +3.',
      users: quorumAtRiskSentence('FlareDB'),
      cause: 'flaredb and 4 other units on node02 · stopped, and not restarted · 43 s ago',
    });
    expect(state.nodes.get('node02')?.verdict).toBe('down');
    expect(state.nodes.get('node02')?.steps.map(({ name, state: how }) => [name, how])).toEqual([
      ['chainfire-cluster-join', 'not-started'],
      ['flaredb-cluster-join', 'held'],
      ['iam-initial-setup', 'held'],
    ]);
  });

  test('a unit that stopped with its dependency is reported as blocked, not as "not restarted", while the dependency is stopped', () => {
    const state = evaluateWithUnits(STOPPED, ['chainfire@node02', ...STOPPED_DEPENDANTS]);
    expect(instanceOf(state, 'chainfire@node02')).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('stopped'),
    });
    expect(instanceOf(state, 'flaredb@node02')).toMatchObject({
      verdict: 'blocked',
      reason: reasonWithText('by chainfire'),
    });
    expect(instanceOf(state, 'flaredb@node02').stoppedWith).toBeUndefined();
    expect(mainProblemOf(state)).toMatchObject(instanceDown('chainfire@node02', UNIT_STOPPED));
  });

  test('a unit that stopped while its dependency kept running is reported as "stopped"', () => {
    const untouched = { ...UP_AGAIN, activeEnterMs: 800_000, activeExitMs: 0, inactiveEnterMs: 0 };
    const state = evaluateWithUnits(
      withChanges(STOPPED, {
        chainfire: untouched,
        'chainfire-cluster-join': { ...untouched, sub: 'exited' },
      }),
    );
    expect(instanceOf(state, 'flaredb@node02')).toMatchObject({
      verdict: 'down',
      label: 'stopped',
      reason: reasonWithText('stopped'),
    });
    expect(mainProblemOf(state)).toMatchObject(instanceDown('flaredb@node02', UNIT_STOPPED));
  });

  test('a unit that stopped with its dependency is not reported as "not restarted" while its node boots', () => {
    const world = afterRefusedPolls(STOPPED_DEPENDANTS)(afterPolls(worldWithNodes(3), 3));
    const snapshot = { ...snapshotOf(RESTARTED), atMs: world.nowMs, systemState: 'starting' };
    const state = evaluateWorld(withObservations(world, [{ kind: 'units', node: 'node02', snapshot }]));
    expect(instanceOf(state, 'flaredb@node02').stoppedWith).toBeUndefined();
    expect(state.nodes.get('node02')?.steps.some((step) => step.state === 'not-started')).toBe(false);
  });

  test('a unit that stopped with its dependency counts as starting as soon as a start job is queued', () => {
    const state = evaluateWithUnits(withChanges(RESTARTED, { flaredb: { job: 71 }, iam: { job: 72 } }));
    expect(instanceOf(state, 'flaredb@node02').verdict).toBe('starting');
    expect(instanceOf(state, 'flaredb@node02').stoppedWith).toBeUndefined();
  });

  test('a disabled unit that stopped with its dependency is reported as "stopped, disabled at boot"', () => {
    const state = evaluateWithUnits(withChanges(RESTARTED, { flaredb: { unitFile: 'disabled' } }));
    expect(instanceOf(state, 'flaredb@node02')).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('stopped, disabled at boot'),
    });
  });

  test('units that were not restarted on two nodes share one cause, which the headline sentence names unless a quorum is lost', () => {
    const ids = [...STOPPED_DEPENDANTS, 'flaredb@node03', 'iam@node03'];
    const world = withSnapshot(afterRefusedPolls(ids)(afterPolls(worldWithNodes(3), 3)), 'node02', RESTARTED);
    const state = evaluateWorld(withSnapshot(world, 'node03', RESTARTED));
    expect(state.headline.sentence).toBe(lostQuorumSentence('FlareDB', 1, 3, 2));
    expect(state.headline.cause).toBe(
      'flaredb and 4 other units on node02, node03 · stopped, and not restarted · 43 s ago',
    );

    const fiveNodes = withSnapshot(
      afterRefusedPolls(ids)(afterPolls(worldWithNodes(5), 3)),
      'node02',
      RESTARTED,
    );
    const held = evaluateWorld(withSnapshot(fiveNodes, 'node03', RESTARTED));
    expect(held.headline.sentence).toBe(
      '10 units on node02 and node03 were not restarted after chainfire restarted: flaredb, iam +3.',
    );
    expect(held.headline.cause).not.toContain('more');
  });

  test('the headline says "not restarted" when a service stays stopped on all nodes after its dependency restarted', () => {
    const nodes = ['node01', 'node02', 'node03'];
    const iamOnly = withChanges(RESTARTED, { flaredb: { active: 'active', sub: 'running' } });
    const world = afterRefusedPolls(nodes.map((node) => `iam@${node}`))(afterPolls(worldWithNodes(3), 3));
    const state = evaluateWorld(nodes.reduce((now, node) => withSnapshot(now, node, iamOnly), world));
    expect(state.headline.sentence).toBe(downSentence('IAM', 'all 3 nodes', 'not restarted'));
  });

  test('the age of a "not restarted" cause is counted from the time at which systemd stopped the unit', () => {
    const first = withSnapshot(
      afterRefusedPolls(STOPPED_DEPENDANTS)(afterPolls(worldWithNodes(3), 3)),
      'node02',
      RESTARTED,
    );
    const start = { ...first, previous: evaluateWorld(first) };
    const next = afterPoll(start, (target, atMs) =>
      STOPPED_DEPENDANTS.includes(target.instance) ? failingProbe(atMs, 'refused') : undefined,
    );
    expect(evaluateWorld(next).headline.cause).toBe(
      'flaredb and 4 other units on node02 · stopped, and not restarted · 45 s ago',
    );
  });

  test('a boot step that was not restarted after its dependency makes its node degraded, not down', () => {
    const recovered = { active: 'active', sub: 'exited', result: 'success', restarts: 2 };
    const units = withChanges(recordedUnits('join-fail-state.out'), { 'chainfire-cluster-join': recovered });
    const state = evaluateWorld(
      withSnapshot(afterPolls(worldWithNodes(3), 3), 'node02', [makeUnit('flaredb'), ...units]),
    );
    expect(state.counts.ok).toBe(27);
    expect(state.verdict).toBe('degraded');
    expect(state.nodes.get('node02')).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText(/flaredb-cluster-join not restarted/u),
    });
    expect(state.headline).toMatchObject({
      sentence: 'flaredb-cluster-join on node02 was not restarted after chainfire-cluster-join restarted.',
      users: `${NO_USER_IMPACT}.`,
      cause: `flaredb-cluster-join on node02 · stopped, and not restarted · ${firstSeen('0 s')}`,
    });
  });
});
