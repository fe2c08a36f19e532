/** Units that are inactive without a fault, from the recorded output of a real systemd, and their verdicts. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import { type InactiveReason, inactiveReasonOf } from '../../../../src/diagnose/health/unit-verdict.ts';
import type { Cluster, InstanceState } from '../../../../src/model/cluster.ts';
import type { InstanceId } from '../../../../src/model/inventory.ts';
import type { NodeUnits, UnitFacts } from '../../../../src/model/observation.ts';
import { isBootOver } from '../../../../src/model/unit-state.ts';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';
import { saying } from '../../../helpers/saying.ts';
import {
  downSentence,
  firstSeen,
  lostQuorumSentence,
  NO_USER_IMPACT,
  quorumAtRiskSentence,
} from '../../../helpers/screen-text.ts';
import { instanceDown, mainProblemOf, UNIT_STOPPED } from '../problems.ts';
import { fail, judged, looked, round, rounds, seen, unit, type World, worldOf } from '../world.ts';

const said = (name: string): readonly UnitFacts[] =>
  parseShow(readFileSync(new URL(`../../../fixtures/systemd/${name}`, import.meta.url), 'utf8'));

/** The units after `systemctl stop chainfire`; `changed` alters some of them. */
const STOPPED = said('show-after-stop.out');
const changed = (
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
const RESTARTED = changed(STOPPED, { chainfire: UP_AGAIN });

const lookOf = (units: readonly UnitFacts[]): NodeUnits => ({ atMs: 0, monotonicMs: 1_000_000, units });
const requiresOf = (name: string): readonly string[] => {
  const topology = builtinTopology();
  return [...topology.services, ...topology.firstBoot.steps].find((one) => one.name === name)?.requires ?? [];
};
const standing = (name: string, units: readonly UnitFacts[]): InactiveReason => {
  const found = units.find((one) => one.unit === `${name}.service`);
  if (found === undefined) throw new Error(`no ${name}`);
  return inactiveReasonOf(found, requiresOf(name), lookOf(units));
};

const CHAINFIRE = 'chainfire.service';
const FLAREDB = 'flaredb.service';

describe('the reason why a unit is inactive', () => {
  const table: readonly (readonly [string, string, readonly UnitFacts[], InactiveReason])[] = [
    ['the one that was stopped', 'chainfire', STOPPED, { kind: 'stopped' }],
    ['what requires it', 'flaredb', STOPPED, { kind: 'held', by: CHAINFIRE }],
    ['what requires that', 'iam', STOPPED, { kind: 'held', by: FLAREDB }],
    ['once it is back alone', 'flaredb', RESTARTED, { kind: 'left-behind', after: CHAINFIRE }],
    ['a step, too', 'chainfire-cluster-join', RESTARTED, { kind: 'left-behind', after: CHAINFIRE }],
    ['what requires something left behind', 'iam', RESTARTED, { kind: 'held', by: FLAREDB }],
    [
      'while it starts',
      'flaredb',
      changed(STOPPED, { chainfire: { active: 'activating', sub: 'start', job: 71 } }),
      { kind: 'held', by: CHAINFIRE },
    ],
    [
      'it went down with what it requires, which is up again',
      'flaredb',
      changed(STOPPED, { chainfire: { ...UP_AGAIN, inactiveExitMs: 930_644, activeEnterMs: 933_702 } }),
      { kind: 'left-behind', after: CHAINFIRE },
    ],
    [
      'stopped alone, long after what it requires was up',
      'flaredb',
      changed(STOPPED, {
        chainfire: { ...UP_AGAIN, activeEnterMs: 933_702, activeExitMs: 900_000, inactiveEnterMs: 900_100 },
      }),
      { kind: 'stopped' },
    ],
    [
      'never started, because a step before it failed at first',
      'flaredb-cluster-join',
      changed(RESTARTED, {
        flaredb: { active: 'active', inactiveEnterMs: 0 },
        'chainfire-cluster-join': { active: 'active', sub: 'exited', restarts: 2, inactiveEnterMs: 0 },
        'flaredb-cluster-join': { inactiveEnterMs: 0, activeExitMs: 0, activeEnterMs: 0, inactiveExitMs: 0 },
      }),
      { kind: 'left-behind', after: 'chainfire-cluster-join.service' },
    ],
    [
      'never started, and nothing tells why: its own condition may not hold',
      'chainfire-cluster-join',
      changed(RESTARTED, {
        chainfire: { ...UP_AGAIN, inactiveEnterMs: 0, activeExitMs: 0 },
        'chainfire-cluster-join': { inactiveEnterMs: 0, activeExitMs: 0, activeEnterMs: 0 },
      }),
      { kind: 'never' },
    ],
    [
      'behind a step that fails',
      'flaredb-cluster-join',
      said('join-fail-state.out'),
      { kind: 'held', by: 'chainfire-cluster-join.service' },
    ],
  ];
  test.each(table)('%s (%s)', (_what, name, units, expected) => {
    expect(standing(name, units)).toEqual(expected);
  });

  test('a boot is over when systemd reports it or has no jobs left', () => {
    expect(isBootOver({ ...lookOf(STOPPED), systemState: 'starting' })).toBe(false);
    expect(isBootOver({ ...lookOf(STOPPED), systemState: 'running' })).toBe(true);
    expect(isBootOver(lookOf(STOPPED))).toBe(true);
    expect(isBootOver(lookOf(changed(STOPPED, { iam: { job: 63 } })))).toBe(false);
  });
});

const DEAD = ['flaredb@node02', 'iam@node02'];
const silent = (ids: readonly string[]) => (world: World) =>
  rounds(world, 2, (target, atMs) => (ids.includes(target.instance) ? fail(atMs, 'refused') : undefined));
const of = (state: Cluster, id: InstanceId): InstanceState => {
  const found = state.instances.get(id);
  if (found === undefined) throw new Error(`no ${id}`);
  return found;
};
const reported = (units: readonly UnitFacts[], ids: readonly string[] = DEAD): Cluster =>
  judged(looked(silent(ids)(rounds(worldOf(3), 3)), 'node02', units));

describe('a unit that was not restarted', () => {
  test('is one cause with its repair, and the units that require it are symptoms', () => {
    const state = reported(RESTARTED);
    expect(of(state, 'flaredb@node02')).toMatchObject({
      verdict: 'down',
      label: 'not up',
      reason: saying('stopped, and not restarted'),
      left: { after: CHAINFIRE },
    });
    expect(of(state, 'iam@node02')).toMatchObject({ verdict: 'blocked', reason: saying('by flaredb') });
    expect(state.verdict).toBe('degraded');
    expect(state.headline).toMatchObject({
      sentence: '5 units on node02 were not restarted after chainfire restarted: flaredb, iam +3.',
      users: quorumAtRiskSentence('FlareDB'),
      cause: 'flaredb and 4 other units on node02 · stopped, and not restarted · 43 s ago',
    });
    expect(state.nodes.get('node02')?.verdict).toBe('down');
    expect(state.nodes.get('node02')?.steps.map(({ name, state: how }) => [name, how])).toEqual([
      ['chainfire-cluster-join', 'left-behind'],
      ['flaredb-cluster-join', 'held'],
      ['iam-initial-setup', 'held'],
    ]);
  });

  test('is only blocked while the service that it requires is down', () => {
    const state = reported(STOPPED, ['chainfire@node02', ...DEAD]);
    expect(of(state, 'chainfire@node02')).toMatchObject({ verdict: 'down', reason: saying('stopped') });
    expect(of(state, 'flaredb@node02')).toMatchObject({ verdict: 'blocked', reason: saying('by chainfire') });
    expect(of(state, 'flaredb@node02').left).toBeUndefined();
    expect(mainProblemOf(state)).toMatchObject(instanceDown('chainfire@node02', UNIT_STOPPED));
  });

  test('is called stopped when an operator stopped only this unit', () => {
    const untouched = { ...UP_AGAIN, activeEnterMs: 800_000, activeExitMs: 0, inactiveEnterMs: 0 };
    const state = reported(
      changed(STOPPED, {
        chainfire: untouched,
        'chainfire-cluster-join': { ...untouched, sub: 'exited' },
      }),
    );
    expect(of(state, 'flaredb@node02')).toMatchObject({
      verdict: 'down',
      label: 'stopped',
      reason: saying('stopped'),
    });
    expect(mainProblemOf(state)).toMatchObject(instanceDown('flaredb@node02', UNIT_STOPPED));
  });

  test('is not reported as such while its node boots', () => {
    const world = silent(DEAD)(rounds(worldOf(3), 3));
    const snapshot = { ...lookOf(RESTARTED), atMs: world.nowMs, systemState: 'starting' };
    const state = judged(seen(world, [{ kind: 'units', node: 'node02', snapshot }]));
    expect(of(state, 'flaredb@node02').left).toBeUndefined();
    expect(state.nodes.get('node02')?.steps.some((step) => step.state === 'left-behind')).toBe(false);
  });

  test('is starting as soon as it has a job', () => {
    const state = reported(changed(RESTARTED, { flaredb: { job: 71 }, iam: { job: 72 } }));
    expect(of(state, 'flaredb@node02').verdict).toBe('starting');
    expect(of(state, 'flaredb@node02').left).toBeUndefined();
  });

  test('is called stopped when it is disabled at boot, as the target does not start it', () => {
    const state = reported(changed(RESTARTED, { flaredb: { unitFile: 'disabled' } }));
    expect(of(state, 'flaredb@node02')).toMatchObject({
      verdict: 'down',
      reason: saying('stopped, disabled at boot'),
    });
  });

  test('is one cause on two nodes, and a lost quorum comes first in the headline', () => {
    const ids = [...DEAD, 'flaredb@node03', 'iam@node03'];
    const world = looked(silent(ids)(rounds(worldOf(3), 3)), 'node02', RESTARTED);
    const state = judged(looked(world, 'node03', RESTARTED));
    expect(state.headline.sentence).toBe(lostQuorumSentence('FlareDB', 1, 3, 2));
    expect(state.headline.cause).toBe(
      'flaredb and 4 other units on node02, node03 · stopped, and not restarted · 43 s ago',
    );

    const five = looked(silent(ids)(rounds(worldOf(5), 3)), 'node02', RESTARTED);
    const held = judged(looked(five, 'node03', RESTARTED));
    expect(held.headline.sentence).toBe(
      '10 units on node02 and node03 were not restarted after chainfire restarted: flaredb, iam +3.',
    );
    expect(held.headline.cause).not.toContain('more');
  });

  test('is told without the remedy when a service is down everywhere', () => {
    const nodes = ['node01', 'node02', 'node03'];
    const iamOnly = changed(RESTARTED, { flaredb: { active: 'active', sub: 'running' } });
    const world = silent(nodes.map((node) => `iam@${node}`))(rounds(worldOf(3), 3));
    const state = judged(nodes.reduce((now, node) => looked(now, node, iamOnly), world));
    expect(state.headline.sentence).toBe(downSentence('IAM', 'all 3 nodes', 'not restarted'));
  });

  test('keeps the time at which systemd stopped it', () => {
    const first = looked(silent(DEAD)(rounds(worldOf(3), 3)), 'node02', RESTARTED);
    const start = { ...first, previous: judged(first) };
    const next = round(start, (target, atMs) =>
      DEAD.includes(target.instance) ? fail(atMs, 'refused') : undefined,
    );
    expect(judged(next).headline.cause).toBe(
      'flaredb and 4 other units on node02 · stopped, and not restarted · 45 s ago',
    );
  });

  test('only degrades its node when it is a first-boot step', () => {
    const recovered = { active: 'active', sub: 'exited', result: 'success', restarts: 2 };
    const units = changed(said('join-fail-state.out'), { 'chainfire-cluster-join': recovered });
    const state = judged(looked(rounds(worldOf(3), 3), 'node02', [unit('flaredb'), ...units]));
    expect(state.counts.ok).toBe(27);
    expect(state.verdict).toBe('degraded');
    expect(state.nodes.get('node02')).toMatchObject({
      verdict: 'degraded',
      reason: saying(/flaredb-cluster-join not restarted/u),
    });
    expect(state.headline).toMatchObject({
      sentence: 'flaredb-cluster-join on node02 was not restarted after chainfire-cluster-join restarted.',
      users: `${NO_USER_IMPACT}.`,
      cause: `flaredb-cluster-join on node02 · stopped, and not restarted · ${firstSeen('0 s')}`,
    });
  });
});
