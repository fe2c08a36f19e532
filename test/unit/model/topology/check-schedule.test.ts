/**
 * Tests checks that override the default schedule, on a simulated cluster. By default a check runs every 2 s, and
 * two consecutive failures (`fall`) mark it as down.
 */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { isFirstPollComplete } from '../../../../src/commands/live.ts';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import { forecastStop } from '../../../../src/diagnose/what-if/what-if.ts';
import { carryOverFacts } from '../../../../src/facts/fold-facts.ts';
import {
  fastestCheckIntervalMs,
  fastestPollIntervalMs,
  scheduleOf,
  stabilityPeriodMs,
} from '../../../../src/model/topology/check-schedule.ts';
import { expectedTargets } from '../../../../src/model/topology/graph.ts';
import type { ScheduleOverrides, Topology } from '../../../../src/model/topology.ts';
import { caseCount } from '../../../helpers/cases.ts';
import { parseSubject } from '../../../helpers/subjects.ts';
import {
  activeFor,
  advanceClock,
  afterPoll,
  afterPolls,
  type CheckResponder,
  EVALUATION_OPTIONS,
  evaluateWorld,
  failingProbe,
  instanceStateIn,
  makeUnit,
  refuseConnections,
  withSnapshot,
  worldWithNodes,
} from '../../diagnose/world.ts';

/** The built-in topology with these check schedules, by `service` or `service#check`. */
const topologyWithSchedules = (overrides: Readonly<Record<string, ScheduleOverrides>>): Topology => ({
  ...builtinTopology(),
  services: builtinTopology().services.map((service) => ({
    ...service,
    checks: service.checks.map((check) => ({
      ...check,
      ...overrides[service.name],
      ...overrides[`${service.name}#${check.id}`],
    })),
  })),
});

const VMC = 'plasmavmc@node02';
const IAM = 'iam@node02';
const BOTH_FAILING = refuseConnections(VMC, IAM);

describe('a check with its own schedule', () => {
  test('a check with fall: 4 leaves its instance ok after two failures but not after four, and one pass restores the instance', () => {
    const start = afterPolls(
      worldWithNodes(3, undefined, topologyWithSchedules({ plasmavmc: { fall: 4 } })),
      3,
    );
    const afterTwoFailures = afterPolls(start, 2, BOTH_FAILING);
    expect(instanceStateIn(afterTwoFailures, IAM).verdict).toBe('down');
    expect(instanceStateIn(afterTwoFailures, VMC).verdict).toBe('ok');
    const afterFourFailures = afterPolls(afterTwoFailures, 2, BOTH_FAILING);
    expect(instanceStateIn(afterFourFailures, VMC).verdict).not.toBe('ok');
    const afterOnePass = afterPoll(afterFourFailures);
    expect(instanceStateIn(afterOnePass, IAM).verdict).toBe('ok');
    expect(instanceStateIn(afterOnePass, VMC).verdict).toBe('ok');
  });

  test('a node whose checks all time out twice counts as reachable if one of the checks has a failure threshold of three', () => {
    const isReachableWithFall = (fall: number) => {
      const start = afterPolls(
        worldWithNodes(3, undefined, topologyWithSchedules({ plasmavmc: { fall } })),
        3,
      );
      const unreachable = afterPolls(start, 2, (target, atMs) =>
        target.node === 'node02'
          ? { ok: false, atMs, phases: { totalMs: 1500 }, failure: { kind: 'timeout', detail: 'timeout' } }
          : undefined,
      );
      return evaluateWorld(unreachable).nodes.get('node02')?.reachable;
    };
    expect(isReachableWithFall(2)).toBe(false);
    expect(isReachableWithFall(3)).toBe(true);
  });

  test('an old pass of an hourly check does not make a node reachable when all other checks of the node time out', () => {
    const slow = topologyWithSchedules({ k8shost: { intervalMs: 3_600_000 } });
    const start = afterPolls(worldWithNodes(3, undefined, slow), 3);
    const timeout: CheckResponder = ({ node }, atMs) =>
      node === 'node02' ? failingProbe(atMs, 'timeout') : undefined;
    const withoutK8shost = {
      ...start,
      targets: start.targets.filter(({ service }) => service !== 'k8shost'),
    };
    const timedOut = afterPolls(withoutK8shost, 2, timeout);
    expect(evaluateWorld(timedOut)).toMatchObject({
      causes: [{ kind: 'unreachable', subjects: [parseSubject('node02')] }],
    });
    expect(instanceStateIn(timedOut, 'k8shost@node02').verdict).toBe('unknown');
    // Its own first timeout changes nothing, but a later answer makes the node reachable.
    const withAllChecks = { ...timedOut, targets: start.targets };
    expect(evaluateWorld(afterPoll(withAllChecks, timeout)).nodes.get('node02')?.reachable).toBe(false);
    const onlyK8shostPasses: CheckResponder = (target, atMs) =>
      target.service === 'k8shost' ? undefined : timeout(target, atMs);
    expect(evaluateWorld(afterPoll(withAllChecks, onlyK8shostPasses)).nodes.get('node02')?.reachable).toBe(
      true,
    );
  });

  test('when a node reports its units but its frequent checks time out, an instance whose hourly check last passed stays ok', () => {
    const slow = topologyWithSchedules({ k8shost: { intervalMs: 3_600_000 } });
    const start = afterPolls(worldWithNodes(3, undefined, slow), 3);
    const withoutK8shost = {
      ...start,
      targets: start.targets.filter(({ service }) => service !== 'k8shost'),
    };
    const timedOut = afterPolls(withoutK8shost, 2, ({ node }, atMs) =>
      node === 'node02' ? failingProbe(atMs, 'timeout') : undefined,
    );
    const units = timedOut.topology.services.map(({ name }) => makeUnit(name, activeFor(600_000)));
    const state = evaluateWorld(withSnapshot(timedOut, 'node02', units));
    expect(state.causes).toMatchObject([{ kind: 'checks-timing-out' }]);
    expect(state.headline.causeLabel).toBe('suspect');
    expect(state.nodes.get('node02')?.overdue).toMatchObject({ checks: 9 });
    expect(state.instances.get('k8shost@node02')?.verdict).toBe('ok');
  });

  test('after one failure of a check, the first poll is complete with a failure threshold of 1 and incomplete with a threshold of 2', () => {
    const isCompleteWithFall = (fall: number) => {
      const world = afterPoll(
        worldWithNodes(3, undefined, topologyWithSchedules({ plasmavmc: { fall } })),
        refuseConnections(VMC),
      );
      return isFirstPollComplete(evaluateWorld(world), false);
    };
    expect(isCompleteWithFall(1)).toBe(true);
    expect(isCompleteWithFall(2)).toBe(false);
  });
});

describe('a check with a longer interval', () => {
  const world = afterPolls(
    worldWithNodes(3, undefined, topologyWithSchedules({ plasmavmc: { intervalMs: 60_000 } })),
    3,
  );

  test('the result of a check with a 60 s interval becomes stale after three such intervals', () => {
    expect(instanceStateIn(advanceClock(world, 6001), IAM)).toMatchObject({
      verdict: 'unknown',
      label: 'stale',
    });
    expect(instanceStateIn(advanceClock(world, 180_000), VMC).verdict).toBe('ok');
    expect(instanceStateIn(advanceClock(world, 180_001), VMC)).toMatchObject({
      verdict: 'unknown',
      label: 'stale',
    });
  });

  test("the age of a check result is rounded down to a multiple of the check's own interval", () => {
    expect(instanceStateIn(advanceClock(world, 5000), IAM).ageMs).toBe(4000);
    expect(instanceStateIn(advanceClock(world, 59_000), VMC).ageMs).toBe(0);
    expect(instanceStateIn(advanceClock(world, 61_000), VMC).ageMs).toBe(60_000);
  });
});

test('cached verdicts equal newly computed ones, whatever the check schedules', async () => {
  await fc.assert(
    fc.property(
      fc.array(
        fc.record({ intervalMs: fc.constantFrom(200, 2000, 9000), fall: fc.integer({ min: 1, max: 4 }) }),
        {
          minLength: 3,
          maxLength: 3,
        },
      ),
      fc.array(fc.integer({ min: 0, max: 40_000 }), { minLength: 1, maxLength: 6 }),
      ([dns, https, iam], waits) => {
        const overridesOf = (schedule: typeof dns): ScheduleOverrides =>
          schedule === undefined ? {} : { intervalMs: schedule.intervalMs, fall: schedule.fall };
        let world = afterPolls(
          worldWithNodes(
            2,
            ['flashdns', 'iam'],
            topologyWithSchedules({
              'flashdns#dns': overridesOf(dns),
              'flashdns#https': overridesOf(https),
              iam: overridesOf(iam),
            }),
          ),
          2,
        );
        for (const wait of waits) {
          world = advanceClock(world, wait);
          const state = evaluateWorld(world);
          const { previous, ...rest } = world;
          expect(state).toEqual(evaluateWorld({ ...rest, previous: previous && { ...previous } }));
          world = { ...world, previous: state };
        }
      },
    ),
    { numRuns: caseCount(100) },
  );
});

test('a new schedule keeps the results of a check, but a new port discards them', () => {
  const world = afterPolls(worldWithNodes(1), 3);
  const nodes = { before: world.inventory.nodes, now: world.inventory.nodes };
  const carriedOverCheck = (topology: Topology) =>
    carryOverFacts(world.facts, expectedTargets(topology, world.inventory), nodes).checks.get(
      'iam@node01#health',
    );
  const rescheduled = carriedOverCheck(topologyWithSchedules({ iam: { fall: 5 } }));
  expect(rescheduled?.history).toHaveLength(3);
  expect(rescheduled?.target.spec.fall).toBe(5);
  const withNewPorts = builtinTopology().services.map((service) => ({
    ...service,
    checks: service.checks.map((check) => ({ ...check, port: check.port + 1 })),
  }));
  expect(carriedOverCheck({ ...builtinTopology(), services: withNewPorts })?.history).toHaveLength(0);
});

test('a forecast counts a stopped service as down even if its check needs many failures', () => {
  const world = afterPolls(
    worldWithNodes(3, undefined, topologyWithSchedules({ plasmavmc: { fall: 6 } })),
    3,
  );
  const units = new Map([['node02', ['plasmavmc.service']]]);
  const { during } = forecastStop(evaluateWorld(world), units);
  expect(during.instances.get(VMC)?.verdict).toBe('down');
});

test('poll intervals and stability periods are derived from the schedules of the checks', () => {
  const topology = topologyWithSchedules({
    'flashdns#dns': { intervalMs: 10_000 },
    'flashdns#https': { intervalMs: 500, fall: 7 },
    iam: { intervalMs: 30_000 },
  });
  const service = (name: string) => {
    const found = topology.services.find((one) => one.name === name);
    if (found === undefined) throw new Error(`no ${name}`);
    return found;
  };
  const [defaultCheck] = service('plasmavmc').checks;
  expect(defaultCheck && scheduleOf(defaultCheck, EVALUATION_OPTIONS)).toEqual({
    fall: 2,
    intervalMs: 2000,
    timeoutMs: 1500,
  });
  expect(fastestCheckIntervalMs(service('flashdns'), EVALUATION_OPTIONS)).toBe(500);
  expect(fastestCheckIntervalMs(service('iam'), EVALUATION_OPTIONS)).toBe(30_000);
  const onlyIam = { ...topology, services: [service('iam')] };
  expect(fastestPollIntervalMs(onlyIam, EVALUATION_OPTIONS, false)).toBe(30_000);
  expect(fastestPollIntervalMs(onlyIam, EVALUATION_OPTIONS, true)).toBe(2000);
  expect(stabilityPeriodMs(topology, EVALUATION_OPTIONS, ['plasmavmc'])).toBe(4000);
  // The 30 s interval does not count, because a caller that waits for a service requests extra polls.
  expect(stabilityPeriodMs(topology, EVALUATION_OPTIONS, ['iam', 'plasmavmc'])).toBe(4000);
  expect(
    stabilityPeriodMs(topologyWithSchedules({ iam: { intervalMs: 30_000, fall: 5 } }), EVALUATION_OPTIONS, [
      'iam',
    ]),
  ).toBe(10_000);
  expect(stabilityPeriodMs(topology, EVALUATION_OPTIONS, ['flashdns'])).toBe(4000);
  expect(
    stabilityPeriodMs(topologyWithSchedules({ flashdns: { intervalMs: 500 } }), EVALUATION_OPTIONS, [
      'flashdns',
    ]),
  ).toBe(1000);
});
