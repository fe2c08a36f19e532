/**
 * Property tests of the cluster evaluation, on random histories of observations. A `World` holds a topology, the
 * observations so far and the current time. The counters ensure that enough generated cases have reached each
 * assertion.
 */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { isRefusing } from '../../../src/diagnose/health/check-verdict.ts';
import { joiningServices } from '../../../src/diagnose/health/failed-steps.ts';
import { isWorse, worst } from '../../../src/diagnose/health/rollup.ts';
import { causeText } from '../../../src/diagnose/reasons/cause-text.ts';
import { reasonText } from '../../../src/diagnose/reasons/text.ts';
import { diffEvents } from '../../../src/history/events.ts';
import { targetName } from '../../../src/model/actions/action-name.ts';
import type { Blocker, Cluster, InstanceState, Verdict } from '../../../src/model/cluster.ts';
import { subjectName } from '../../../src/model/finding.ts';
import { observedCondition, passesChecks } from '../../../src/model/health-conditions.ts';
import { instanceId } from '../../../src/model/inventory.ts';
import { causeOf } from '../../../src/model/lookup.ts';
import type { Observation } from '../../../src/model/observation.ts';
import { watchedUnits } from '../../../src/model/topology/graph.ts';
import { BOOT_MAX_MS, isCrashing, isUp } from '../../../src/model/unit-state.ts';
import { nextProblem, treeRows } from '../../../src/state/tree/rows.ts';
import { caseCount, minMatchingCases } from '../../helpers/cases.ts';
import { arbitraryHistories, type History, replayHistory } from '../../unit/diagnose/arbitrary.ts';
import {
  advanceClock,
  afterPolls,
  evaluateWorld,
  failingProbe,
  makeUnit,
  passingProbe,
  type World,
  withObservations,
  worldWithNodes,
} from '../../unit/diagnose/world.ts';
import { expectCausesReachable } from '../../unit/state/tree/reachable.ts';

const statesOf = (history: History) =>
  replayHistory(history, evaluateWorld).map((world) => ({ state: evaluateWorld(world), world }));

let sample: readonly ReturnType<typeof statesOf>[] | undefined;

/** Runs `check` on every evaluated state of every generated history. The histories are evaluated once, for all properties. */
const forEveryState = async (check: (state: Cluster, world: World) => void): Promise<void> => {
  sample ??= (await fc.sample(arbitraryHistories, { numRuns: caseCount(150) })).map(statesOf);
  for (const { state, world } of sample.flat()) check(state, world);
};

const finalWorld = (history: History): World => {
  const world = replayHistory(history, evaluateWorld).at(-1);
  if (world === undefined) throw new Error('empty history');
  return world;
};

describe('verdicts', () => {
  test('every instance in the inventory has a verdict, and the verdict counts add up to the number of instances', async () => {
    await forEveryState((state, world) => {
      const expected = world.inventory.nodes.flatMap((node) =>
        node.services.map((name) => instanceId(name, node.name)),
      );
      expect([...state.instances.keys()].sort()).toEqual(expected.sort());
      const total = Object.values(state.counts).reduce((sum, count) => sum + count, 0);
      expect(total).toBe(expected.length);
      expect([...state.services.keys()]).toEqual(world.topology.services.map((service) => service.name));
      for (const instance of state.instances.values()) {
        if (instance.verdict !== 'ok') expect(reasonText(instance.reason)).not.toBe('');
      }
    });
  });

  test('the verdict of the headline agrees with the verdict of the cluster, and each headline text is one complete line', async () => {
    await forEveryState((state) => {
      const { sentence, users = '', cause = '' } = state.headline;
      expect(sentence).toMatch(/[.…]$/u);
      for (const line of [sentence, users, cause])
        expect(line).not.toMatch(/\n|undefined|NaN|: \.|Infinity|\S…/u);
      const hasWarning = [...state.nodes.values()].some(({ failedUnits }) => failedUnits !== undefined);
      if (state.verdict === 'ok' && hasWarning) expect(state.headline.verdict).not.toBe('ok');
      else expect(state.headline.verdict).toBe(state.verdict);
      expect(state.verdict).not.toBe('blocked');
    });
  });

  test('an instance whose checks all pass is ok, unless its unit is being stopped, keeps crashing or runs twice', async () => {
    await forEveryState((state) => {
      for (const instance of state.instances.values()) {
        const allChecksPass = instance.checks.every((check) => check.verdict === 'ok');
        const { unit, reason } = instance;
        const isSoonDown = reason?.kind === 'stopping' || (unit !== undefined && isCrashing(unit));
        if (reason?.kind === 'duplicate') continue;
        if (instance.checks.length > 0 && allChecksPass && !isSoonDown)
          expect(passesChecks(instance)).toBe(true);
      }
    });
  });
});

/** The time of the oldest generated snapshot, on every node's monotonic clock. */
const FIRST_SNAPSHOT_MS = 1_002_000;

/** Whether the instance has yet to start, or to join its cluster. */
const isStartPending = ({ reason, unit, node, service }: InstanceState, world: World): boolean => {
  if (joiningServices(world.topology, world.facts.units.get(node), world.nowMs).includes(service))
    return true;
  if (unit?.active === 'activating' || unit?.active === 'inactive') return true;
  // A step of the first boot may stop a unit until it is done.
  return unit?.active === 'deactivating' && reason?.kind === 'awaits-boot';
};

/** Expects the unit to be up, not in a crash loop, and still within its allowed start time. */
const expectRecentStart = ({ reason, unit, node, service }: InstanceState, world: World): void => {
  if (unit === undefined || !isUp(unit)) throw new Error(`starting, but ${unit?.active}`);
  expect(unit.restarts ?? 0).toBeLessThan(2);
  const beganMs = unit.inactiveExitMs ?? unit.activeEnterMs ?? 0;
  const startMs = world.topology.services.find(({ name }) => name === service)?.startMs ?? 0;
  const limitMs = reason?.kind === 'awaits-boot' ? BOOT_MAX_MS : 2 * startMs;
  const isJustUp = (unit.activeEnterMs ?? 0) > FIRST_SNAPSHOT_MS;
  if (!isJustUp) expect(FIRST_SNAPSHOT_MS - beganMs, node).toBeLessThanOrEqual(limitMs);
};

describe('an instance at start-up', () => {
  test('every instance with the reason systemd-not-asked is unknown, seems unhealthy, and awaits the first snapshot of its node', async () => {
    let awaitingCount = 0;
    await forEveryState((state, world) => {
      const withoutGracePeriod = evaluateWorld({ ...world, options: { ...world.options, firstPollMs: 0 } });
      for (const [id, instance] of state.instances) {
        if (instance.reason?.kind !== 'systemd-not-asked') continue;
        awaitingCount += 1;
        expect(instance.verdict).toBe('unknown');
        expect(['ok', 'starting', 'late']).not.toContain(withoutGracePeriod.instances.get(id)?.verdict);
        expect(world.facts.units.has(instance.node)).toBe(false);
        expect(world.facts.connections.get(instance.node)?.state).not.toBe('none');
      }
    });
    expect(awaitingCount).toBeGreaterThan(minMatchingCases(3));
  });

  test('every instance with the verdict "starting" has a pending start, or a unit that started within the time limit', async () => {
    let recentStartCount = 0;
    await forEveryState((state, world) => {
      for (const instance of state.instances.values()) {
        if (instance.verdict !== 'starting' || isStartPending(instance, world)) continue;
        expectRecentStart(instance, world);
        recentStartCount += 1;
      }
    });
    expect(recentStartCount).toBeGreaterThan(minMatchingCases(10));
  });
});

describe('blockers', () => {
  const verdictOf = (state: Cluster, current: Blocker): [Verdict | undefined, Blocker | undefined] => {
    const found =
      current.node === undefined
        ? state.services.get(current.service)
        : state.instances.get(instanceId(current.service, current.node));
    return [found?.verdict, found?.blockedBy];
  };

  test('every blocked instance or service names a blocker, and no other instance or service does', async () => {
    await forEveryState((state) => {
      for (const one of [...state.instances.values(), ...state.services.values()]) {
        expect(one.blockedBy !== undefined).toBe(one.verdict === 'blocked');
      }
      for (const { verdict, partlyBlockedBy } of state.services.values()) {
        if (partlyBlockedBy !== undefined) expect(verdict).toBe('degraded');
      }
    });
  });

  test('every chain of blockers ends at an unhealthy instance or service that is not itself blocked', async () => {
    let chains = 0;
    await forEveryState((state) => {
      for (const one of [...state.instances.values(), ...state.services.values()]) {
        let current = one.blockedBy;
        if (current !== undefined) chains += 1;
        for (let steps = 0; current !== undefined; steps += 1) {
          expect(steps).toBeLessThan(20);
          const [verdict, next] = verdictOf(state, current);
          expect(['down', 'late', 'starting', 'degraded', 'blocked']).toContain(verdict);
          expect(next === undefined).toBe(verdict !== 'blocked');
          current = next;
        }
      }
    });
    // With fewer chains the test would prove nothing.
    expect(chains).toBeGreaterThan(minMatchingCases(50));
  });

  test('a cluster with a blocked instance never has the verdict ok or unknown', async () => {
    await forEveryState((state) => {
      if (state.counts.blocked > 0) expect(['ok', 'unknown']).not.toContain(state.verdict);
    });
  });
});

describe('root causes', () => {
  const FAILING: readonly Verdict[] = ['down', 'degraded', 'late', 'blocked'];

  /** At the start, a member that answers badly may only lack the others, which have not been polled yet. */
  const isQuorumUndecided = (service: string, state: Cluster, { facts, nowMs, options }: World): boolean =>
    nowMs - facts.startedAtMs < options.firstPollMs &&
    state.services.get(service)?.quorum?.status === 'unknown';

  test('root causes cover each failing instance once, as a subject or as a symptom', async () => {
    let symptomCount = 0;
    await forEveryState((state, world) => {
      const subjects = state.causes.flatMap((cause) => cause.subjects.map(subjectName));
      const symptoms = state.causes.flatMap((cause) => cause.explains);
      expect(new Set(subjects).size, 'a subject twice').toBe(subjects.length);
      expect(new Set(symptoms).size, 'a symptom twice').toBe(symptoms.length);
      expect(new Set(state.causes.map(({ id }) => id)).size).toBe(state.causes.length);
      for (const id of symptoms) expect(subjects).not.toContain(id);
      for (const instance of state.instances.values()) {
        const { id, service, verdict } = instance;
        const cause = causeOf(state, instance);
        if (!FAILING.includes(verdict) || passesChecks(instance)) continue;
        if (verdict === 'degraded' && cause === undefined && isQuorumUndecided(service, state, world))
          continue;
        expect([...(cause?.subjects.map(subjectName) ?? []), ...(cause?.explains ?? [])], id).toContain(id);
        expect(subjects.includes(id) || symptoms.includes(id), id).toBe(true);
      }
      symptomCount += symptoms.length;
    });
    expect(symptomCount).toBeGreaterThan(minMatchingCases(200));
  });

  test('root causes have a location, a description and a valid onset interval', async () => {
    await forEveryState((state, world) => {
      for (const cause of state.causes) {
        const { where, changeInterval, sinceMs, subjects, nodes, verdict, kind } = cause;
        expect(where).not.toBe('');
        expect(`${where} ${causeText(cause)}`).not.toMatch(/\n|undefined|NaN|Infinity/u);
        expect(subjects.length).toBeGreaterThan(0);
        expect(changeInterval.fromMs).toBeLessThanOrEqual(changeInterval.toMs);
        expect(changeInterval.toMs).toBeLessThanOrEqual(world.nowMs);
        expect(sinceMs).toBeLessThanOrEqual(world.nowMs);
        expect([...state.nodes.keys()].filter((name) => nodes.includes(name))).toEqual(nodes);
        if (verdict === 'down') expect(['down', 'degraded']).toContain(state.verdict);
        if (kind === 'starting') expect(verdict).not.toBe('degraded');
      }
    });
  });

  test('root causes exist whenever the cluster is down or degraded', async () => {
    await forEveryState((state, world) => {
      if ([...state.services.keys()].some((service) => isQuorumUndecided(service, state, world))) return;
      const isBad = state.verdict === 'down' || state.verdict === 'degraded';
      const faults = state.causes.filter(({ verdict }) => verdict === 'down' || verdict === 'degraded');
      if (isBad) expect(faults.length).toBeGreaterThan(0);
      if (faults.length > 0) expect(state.verdict).not.toBe('ok');
    });
  });

  test('root causes do not depend on the order of observations in a batch', async () => {
    await fc.assert(
      fc.property(arbitraryHistories, fc.iterator(fc.nat(), { minLength: Infinity }), (history, random) => {
        const before = replayHistory(history, evaluateWorld).at(-2) ?? history.world;
        const world = { ...before, nowMs: before.nowMs + 2000, previous: evaluateWorld(before) };
        const batch = history.batches.at(-1) ?? [];
        const keyed = batch.map((one) => [random.next().value ?? 0, one] as const);
        const shuffled = keyed.toSorted(([a], [b]) => a - b).map(([, one]) => one);
        expect(evaluateWorld(withObservations(world, shuffled))).toEqual(
          evaluateWorld(withObservations(world, batch)),
        );
      }),
      { numRuns: caseCount(80) },
    );
  });

  test('root causes keep their object identity when unchanged facts are evaluated again', async () => {
    await forEveryState((_state, world) => {
      const once = evaluateWorld(world);
      const again = evaluateWorld({ ...world, previous: once });
      expect(again.causes).toBe(once.causes);
      expect(again.findings).toBe(once.findings);
      expect(again.instances).toBe(once.instances);
      expect(again.headline).toBe(once.headline);
    });
  });
});

describe('systemd data', () => {
  test('every unit marked as stopped with a dependency is inactive and has no job, while its required units are active', async () => {
    const times = fc.integer({ min: 900, max: 1000 }).map((seconds) => seconds * 1000);
    const facts = fc.record({
      active: fc.constantFrom('active', 'inactive', 'failed'),
      job: fc.constantFrom(0, 0, 0, 71),
      activeEnterMs: times,
      activeExitMs: times,
      inactiveEnterMs: times,
    });
    const base = afterPolls(worldWithNodes(3), 2);
    const silent = afterPolls(base, 2, (target, atMs) =>
      target.node === 'node02' ? failingProbe(atMs, 'refused') : undefined,
    );
    const [, node] = base.inventory.nodes;
    if (node === undefined) throw new Error('no node');
    const names = watchedUnits(base.topology, node);
    let leftStoppedCount = 0;
    await fc.assert(
      fc.property(fc.array(facts, { minLength: names.length, maxLength: names.length }), (unitStates) => {
        const units = names.map((name, index) => makeUnit(name, unitStates[index]));
        const atMs = silent.nowMs;
        const snapshot = { atMs, monotonicMs: 1_000_000, systemState: 'running', units };
        const state = evaluateWorld(withObservations(silent, [{ kind: 'units', node: 'node02', snapshot }]));
        for (const instance of state.instances.values()) {
          if (instance.stoppedWith === undefined) continue;
          leftStoppedCount += 1;
          expect(instance).toMatchObject({ verdict: 'down', unit: { active: 'inactive', job: 0 } });
          const service = base.topology.services.find(({ name }) => name === instance.service);
          const required = units.filter((other) => service?.requires.includes(other.unit));
          expect(required.map((other) => other.unit)).toContain(instance.stoppedWith.after);
          for (const { active } of required) expect(active).toBe('active');
        }
      }),
      { numRuns: caseCount(150) },
    );
    expect(leftStoppedCount).toBeGreaterThan(minMatchingCases(5));
  });

  test('a first-boot step that failed or was left stopped makes its node and the cluster degraded or worse', async () => {
    let failedStepCount = 0;
    await forEveryState((state) => {
      for (const node of state.nodes.values()) {
        if (!node.steps.some((step) => step.state !== 'held')) continue;
        failedStepCount += 1;
        expect(node.reachable).toBe(true);
        expect(isWorse('degraded', node.verdict)).toBe(false);
        expect(isWorse('degraded', state.verdict)).toBe(false);
        expect(reasonText(node.reason)).not.toBe('');
      }
      for (const instance of state.instances.values()) {
        if (instance.missingStep === undefined) continue;
        expect(['degraded', 'down']).toContain(instance.verdict);
        expect(state.nodes.get(instance.node)?.steps.map(({ unit }) => unit)).toContain(instance.missingStep);
      }
    });
    expect(failedStepCount).toBeGreaterThan(minMatchingCases(50));
  });
});

describe('the aggregation of verdicts', () => {
  test('the cluster or a service is never ok unless all its instances are ok', async () => {
    await forEveryState((state) => {
      const services = [...state.services.values()].filter((service) => service.instances.length > 0);
      if (state.headline.verdict === 'ok') {
        expect(services.every((service) => service.verdict === 'ok')).toBe(true);
        expect([...state.instances.values()].every((instance) => instance.verdict === 'ok')).toBe(true);
      }
      for (const service of services) {
        const below = service.instances.map((id) => state.instances.get(id)?.verdict ?? 'unknown');
        if (service.verdict === 'ok') expect(worst(below)).toBe('ok');
      }
      for (const level of state.levels) {
        const verdicts = services
          .filter((service) => level.services.includes(service.name))
          .map((service) => service.verdict);
        expect(level.verdict).toBe(worst(verdicts));
        if (verdicts.length > 0 && level.verdict !== 'blocked' && state.warnings.length === 0)
          expect(isWorse(level.verdict, state.verdict)).toBe(false);
      }
    });
  });

  test('no service has a better verdict than its quorum', async () => {
    await forEveryState((state) => {
      for (const { quorum, verdict } of state.services.values()) {
        if (quorum === undefined) continue;
        const split = quorum.faults.some((fault) => fault.kind === 'two-leaders');
        if (quorum.status === 'lost') expect(['down', 'blocked']).toContain(verdict);
        if (quorum.status !== 'lost' && split) expect(verdict).toBe('down');
        if (quorum.votes < quorum.members.length) expect(verdict).not.toBe('ok');
      }
    });
  });

  test('every quorum needs a majority, and never counts more votes than expected members', async () => {
    let heldCount = 0;
    await forEveryState((state) => {
      for (const quorum of [...state.services.values()].flatMap((service) => service.quorum ?? [])) {
        expect(quorum.needed).toBe(Math.floor(quorum.expected / 2) + 1);
        const unlistedMembers = quorum.expected - quorum.members.length;
        expect(unlistedMembers).toBeGreaterThanOrEqual(0);
        expect(quorum.faults.some((fault) => fault.kind === 'beyond-inventory')).toBe(unlistedMembers > 0);
        expect(quorum.votes).toBeLessThanOrEqual(quorum.expected);
        if (quorum.status === 'held') {
          heldCount += 1;
          expect(quorum.votes + unlistedMembers).toBeGreaterThanOrEqual(quorum.needed);
        }
        if (quorum.leader !== undefined) expect(quorum.members).toContain(quorum.leader);
        for (const fault of quorum.faults) {
          if (fault.kind === 'two-leaders') expect(fault.nodes.length).toBeGreaterThan(1);
        }
      }
    });
    expect(heldCount).toBeGreaterThan(minMatchingCases(20));
  });

  test('every lost capability is explained by a service that fails everywhere or has lost its quorum', async () => {
    const observedStates = new Set<string>();
    await forEveryState((state, world) => {
      const hasNoData = [...state.nodes.values()].every((node) => !node.reachable);
      for (const capability of state.capabilities) {
        observedStates.add(capability.state);
        expect(capability.because.length > 0).toBe(capability.state !== 'works');
        expect(capability.causes.map((cause) => cause.service)).toEqual(capability.because);
        if (hasNoData) expect(capability.state).toBe('unknown');
        if (capability.state !== 'lost') continue;
        const culprits = capability.because.filter((name) => {
          const service = state.services.get(name);
          const isDownEverywhere = service?.instances.every((id) => {
            const instance = state.instances.get(id);
            return (
              instance?.verdict === 'down' ||
              instance?.verdict === 'blocked' ||
              instance?.reason?.kind === 'standby' ||
              state.nodes.get(instance?.node ?? '')?.reachable === false ||
              (instance !== undefined && isRefusing(instance))
            );
          });
          const rows = world.topology.services.find((one) => one.name === name)?.impact ?? [];
          const hasLossRule = rows.some(
            (row) => row.severity === 'lost' && row.capabilities.includes(capability.id),
          );
          return hasLossRule && (service?.quorum?.status === 'lost' || isDownEverywhere);
        });
        expect(culprits).not.toEqual([]);
      }
    });
    expect([...observedStates].sort()).toEqual([
      'at-risk',
      'degraded',
      'lost',
      'starting',
      'unknown',
      'works',
    ]);
  });

  test('the instances on an unreachable node have the verdict unknown', async () => {
    let unreachable = 0;
    await forEveryState((state) => {
      for (const instance of state.instances.values()) {
        if (state.nodes.get(instance.node)?.reachable !== false) continue;
        unreachable += 1;
        expect(instance).toMatchObject({ verdict: 'unknown', reason: { kind: 'node-unreachable' } });
        expect(instance.memberRole).toBeUndefined();
      }
    });
    expect(unreachable).toBeGreaterThan(minMatchingCases(10));
  });
});

test('the cluster is ok, and its headline says so, when all checks pass', async () => {
  await fc.assert(
    fc.property(arbitraryHistories, fc.integer({ min: 1, max: 3 }), ({ world }, count) => {
      // The leader must be one of the nodes that run the service.
      const isLeader = (node: string, service: string): boolean =>
        world.inventory.nodes.find((other) => other.services.includes(service))?.name === node;
      const healthyWorld = afterPolls(world, count, (target, atMs) =>
        passingProbe(target, atMs, { raft: isLeader(target.node, target.service) ? 'leader' : 'follower' }),
      );
      const state = evaluateWorld(healthyWorld);
      if (state.instances.size === 0) return;
      expect(state.verdict).toBe('ok');
      expect(state.headline.sentence).toMatch(/(?:are|is) healthy\.$/u);
      expect(state.headline.users).toBeUndefined();
    }),
    { numRuns: caseCount(60) },
  );
});

/** The instances without what is only concluded from the loss of a dependency, which follows that service's verdict. */
const observedInstances = ({ instances }: ReturnType<typeof evaluateWorld>) =>
  new Map([...instances].map(([id, instance]) => [id, { ...instance, ...observedCondition(instance) }]));

test('verdicts never improve without new data, and all become unknown in the end', async () => {
  await fc.assert(
    fc.property(
      arbitraryHistories,
      fc.array(fc.integer({ min: 1, max: 9000 }), { maxLength: 8 }),
      (history, waits) => {
        let world = finalWorld(history);
        let state = evaluateWorld(world);
        for (const wait of waits) {
          world = { ...advanceClock(world, wait), previous: state };
          const next = evaluateWorld(world);
          const earlier = observedInstances(state);
          for (const [id, instance] of observedInstances(next)) {
            const before = earlier.get(id)?.verdict;
            if (before === 'ok') expect(['ok', 'unknown']).toContain(instance.verdict);
            if (before !== 'ok') expect(instance.verdict).not.toBe('ok');
            const awaitsSnapshot = state.instances.get(id)?.reason?.kind === 'systemd-not-asked';
            if (
              before === 'unknown' &&
              !awaitsSnapshot &&
              state.nodes.get(instance.node)?.reachable === true
            ) {
              expect(instance.verdict).toBe('unknown');
            }
          }
          state = next;
        }
        const end = evaluateWorld({ ...advanceClock(world, 120_000), previous: state });
        for (const instance of end.instances.values()) expect(instance.verdict).toBe('unknown');
      },
    ),
    { numRuns: caseCount(100) },
  );
});

describe('a repeated evaluation', () => {
  test('a repeated evaluation returns the same objects for the same input', async () => {
    await forEveryState((state, world) => {
      const again = evaluateWorld({ ...world, previous: state });
      expect(again).toEqual(state);
      expect(again.instances).toBe(state.instances);
      expect(again.services).toBe(state.services);
      expect(again.nodes).toBe(state.nodes);
      expect(again.levels).toBe(state.levels);
      expect(again.capabilities).toBe(state.capabilities);
      expect(again.headline).toBe(state.headline);
    });
  });

  test('after one new check result, an evaluation replaces the object of that instance and reuses the other instances', () => {
    const world = afterPolls(worldWithNodes(3), 3);
    const before = evaluateWorld(world);
    const [target] = world.targets;
    if (target === undefined) throw new Error('no target');
    const slow: Observation = {
      kind: 'probe',
      check: target.id,
      result: passingProbe(target, world.nowMs, {}, 9),
    };
    const after = evaluateWorld({ ...withObservations(world, [slow]), previous: before });
    const changed = [...after.instances].filter(([id, instance]) => before.instances.get(id) !== instance);
    expect(changed.map(([id]) => id)).toEqual([target.instance]);
    expect(after.services).toBe(before.services);
  });

  test('a repeated evaluation keeps the start time of an unchanged verdict', async () => {
    await fc.assert(
      fc.property(arbitraryHistories, (history) => {
        for (const world of replayHistory(history, evaluateWorld)) {
          const state = evaluateWorld(world);
          for (const [id, instance] of state.memory.instances) {
            const before = world.previous?.memory.instances.get(id);
            const isSame = before?.verdict === instance.verdict;
            expect(instance.sinceMs).toBe(isSame ? before?.sinceMs : world.nowMs);
          }
        }
      }),
      { numRuns: caseCount(60) },
    );
  });
});

describe('events', () => {
  test('events are numbered in sequence and report every instance whose verdict turns bad', async () => {
    await fc.assert(
      fc.property(arbitraryHistories, (history) => {
        for (const world of replayHistory(history, evaluateWorld)) {
          const state = evaluateWorld(world);
          const events = diffEvents(world.previous, state, 100);
          expect(events.map((event) => event.seq)).toEqual(events.map((_, index) => 100 + index));
          const eventsByInstance = new Map(
            events.flatMap((event) =>
              event.subject.kind === 'instance' ? [[targetName(event.subject), event] as const] : [],
            ),
          );
          const earlier = world.previous && observedInstances(world.previous);
          for (const [id, instance] of observedInstances(state)) {
            const before = earlier?.get(id);
            const event = eventsByInstance.get(id);
            if (event !== undefined) {
              expect(event.from).not.toBe(event.to);
              expect(state.nodes.get(instance.node)?.reachable).toBe(true);
            }
            const gotBad = instance.verdict !== 'ok' && instance.verdict !== 'unknown';
            const isRecurring = causeOf(state, instance)?.recurrence !== undefined;
            if (gotBad && !isRecurring && before?.verdict !== instance.verdict)
              expect(event?.to).toBe(instance.verdict);
          }
        }
      }),
      { numRuns: caseCount(100) },
    );
  });
});

/** The verdict that decides whether the jump to the next problem visits a row. */
const rowVerdict = (row: ReturnType<typeof treeRows>[number]): Verdict => {
  const subject = row.kind === 'instance' ? row.instance : row.kind === 'service' && row.state;
  if (subject) return subject.reason?.kind === 'lost-with' ? 'blocked' : subject.verdict;
  if (row.kind === 'node') return row.node.verdict;
  return row.kind === 'step' ? 'blocked' : 'ok';
};

describe('tree rows', () => {
  const treeOptions = fc.record({
    mode: fc.constantFrom('levels' as const, 'dependencies' as const),
    open: fc.boolean(),
    filter: fc.constantFrom('', 'node01', 'down', 'chain', 'blocked by'),
  });
  const rowsOf = (
    world: World,
    options: Omit<Parameters<typeof treeRows>[0], 'topology' | 'inventory' | 'cluster'>,
  ) => treeRows({ cluster: evaluateWorld(world), ...options });
  const unfoldedRows = (world: World, open: boolean): ReadonlySet<string> =>
    new Set(open ? world.topology.services.map((service) => `service:${service.name}`) : []);

  test('tree rows have unique IDs, and indentation guides that match their depth', async () => {
    await fc.assert(
      fc.property(arbitraryHistories, treeOptions, (history, { open, ...options }) => {
        const world = finalWorld(history);
        const rows = rowsOf(world, { ...options, unfolded: unfoldedRows(world, open) });
        expect(new Set(rows.map((row) => row.id)).size).toBe(rows.length);
        for (const row of rows) expect(row.prefix.length).toBe(row.depth);
      }),
      { numRuns: caseCount(100) },
    );
  });

  test('tree rows have an order that does not depend on verdicts', async () => {
    await fc.assert(
      fc.property(arbitraryHistories, treeOptions, (history, { open, mode }) => {
        const worlds = replayHistory(history, evaluateWorld);
        const orders = worlds.map((world) =>
          rowsOf(world, { mode, filter: '', unfolded: unfoldedRows(world, open) })
            .filter((row) => row.kind !== 'node' && row.kind !== 'step')
            .filter((row) => !(row.kind === 'instance' && row.isAutomatic))
            .map((row) => row.id),
        );
        for (const order of orders) expect(order).toEqual(orders[0]);
      }),
      { numRuns: caseCount(60) },
    );
  });

  test('filtering the tree keeps the order of the service rows', async () => {
    await fc.assert(
      fc.property(arbitraryHistories, treeOptions, (history, { open: _, ...options }) => {
        const world = finalWorld(history);
        const isDownEverywhere = new Set<string>();
        const services = (rows: ReturnType<typeof rowsOf>): string[] =>
          rows.filter((row) => row.kind === 'service').map((row) => row.id);
        const all = services(rowsOf(world, { mode: options.mode, filter: '', unfolded: isDownEverywhere }));
        const some = services(rowsOf(world, { ...options, unfolded: isDownEverywhere }));
        expect(some).toEqual(all.filter((id) => some.includes(id)));
      }),
      { numRuns: caseCount(60) },
    );
  });

  test('every cause has a row in the tree that the next-problem key reaches', async () => {
    await fc.assert(
      fc.property(arbitraryHistories, (history) => expectCausesReachable(evaluateWorld(finalWorld(history)))),
      { numRuns: caseCount(200) },
    );
  });

  test('tree rows with a problem are each visited once, in order, by the next-problem key', async () => {
    await fc.assert(
      fc.property(arbitraryHistories, (history) => {
        const world = finalWorld(history);
        const rows = rowsOf(world, {
          mode: 'levels',
          filter: '',
          unfolded: unfoldedRows(world, true),
        });
        const visited: string[] = [];
        let current = nextProblem(rows, undefined);
        while (current !== undefined && !visited.includes(current)) {
          visited.push(current);
          current = nextProblem(rows, current);
        }
        const order = rows.map((row) => row.id);
        expect(visited).toEqual(order.filter((id) => visited.includes(id)));
        const rowsWithVerdict = (...verdicts: readonly Verdict[]): string[] =>
          rows.filter((row) => verdicts.includes(rowVerdict(row))).map((row) => row.id);
        const faultRows = rowsWithVerdict('down', 'late', 'degraded');
        expect(visited).toEqual(faultRows.length > 0 ? faultRows : rowsWithVerdict('blocked', 'unknown'));
      }),
      { numRuns: caseCount(60) },
    );
  });
});
