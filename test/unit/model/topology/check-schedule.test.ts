/**
 * Tests checks that override the default schedule, on a simulated cluster. By default a check runs every 2 s, and
 * two consecutive failures (`fall`) mark it as down.
 */

import fc from 'fast-check';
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
import { cases } from '../../../helpers/cases.ts';
import { named } from '../../../helpers/subjects.ts';
import {
  type Answers,
  activeFor,
  fail,
  instanceIn,
  judged,
  later,
  looked,
  OPTIONS,
  round,
  rounds,
  silentOn,
  unit,
  worldOf,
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
const BOTH_FAILING = silentOn(VMC, IAM);

describe('a check with its own schedule', () => {
  test('is down after its own number of failures, and ok after one pass', () => {
    const start = rounds(worldOf(3, undefined, topologyWithSchedules({ plasmavmc: { fall: 4 } })), 3);
    const afterTwoFailures = rounds(start, 2, BOTH_FAILING);
    expect(instanceIn(afterTwoFailures, IAM).verdict).toBe('down');
    expect(instanceIn(afterTwoFailures, VMC).verdict).toBe('ok');
    const afterFourFailures = rounds(afterTwoFailures, 2, BOTH_FAILING);
    expect(instanceIn(afterFourFailures, VMC).verdict).not.toBe('ok');
    const afterOnePass = round(afterFourFailures);
    expect(instanceIn(afterOnePass, IAM).verdict).toBe('ok');
    expect(instanceIn(afterOnePass, VMC).verdict).toBe('ok');
  });

  test('keeps its node reachable until it has timed out as often as its schedule requires', () => {
    const isReachableWithFall = (fall: number) => {
      const start = rounds(worldOf(3, undefined, topologyWithSchedules({ plasmavmc: { fall } })), 3);
      const unreachable = rounds(start, 2, (target, atMs) =>
        target.node === 'node02'
          ? { ok: false, atMs, phases: { totalMs: 1500 }, failure: { kind: 'timeout', detail: 'timeout' } }
          : undefined,
      );
      return judged(unreachable).nodes.get('node02')?.reachable;
    };
    expect(isReachableWithFall(2)).toBe(false);
    expect(isReachableWithFall(3)).toBe(true);
  });

  test('does not keep its node reachable by a pass from before all other checks timed out', () => {
    const slow = topologyWithSchedules({ k8shost: { intervalMs: 3_600_000 } });
    const start = rounds(worldOf(3, undefined, slow), 3);
    const timeout: Answers = ({ node }, atMs) => (node === 'node02' ? fail(atMs, 'timeout') : undefined);
    const withoutK8shost = {
      ...start,
      targets: start.targets.filter(({ service }) => service !== 'k8shost'),
    };
    const timedOut = rounds(withoutK8shost, 2, timeout);
    expect(judged(timedOut)).toMatchObject({
      causes: [{ kind: 'unreachable', subjects: [named('node02')] }],
    });
    expect(instanceIn(timedOut, 'k8shost@node02').verdict).toBe('unknown');
    // Its own first timeout changes nothing, but a later answer makes the node reachable.
    const withAllChecks = { ...timedOut, targets: start.targets };
    expect(judged(round(withAllChecks, timeout)).nodes.get('node02')?.reachable).toBe(false);
    const onlyK8shostPasses: Answers = (target, atMs) =>
      target.service === 'k8shost' ? undefined : timeout(target, atMs);
    expect(judged(round(withAllChecks, onlyK8shostPasses)).nodes.get('node02')?.reachable).toBe(true);
  });

  test('is not counted among the timed-out checks while its last result is a pass', () => {
    const slow = topologyWithSchedules({ k8shost: { intervalMs: 3_600_000 } });
    const start = rounds(worldOf(3, undefined, slow), 3);
    const withoutK8shost = {
      ...start,
      targets: start.targets.filter(({ service }) => service !== 'k8shost'),
    };
    const timedOut = rounds(withoutK8shost, 2, ({ node }, atMs) =>
      node === 'node02' ? fail(atMs, 'timeout') : undefined,
    );
    const units = timedOut.topology.services.map(({ name }) => unit(name, activeFor(600_000)));
    const state = judged(looked(timedOut, 'node02', units));
    expect(state.causes).toMatchObject([{ kind: 'checks-timing-out' }]);
    expect(state.nodes.get('node02')?.overdue).toMatchObject({ checks: 9 });
    expect(state.instances.get('k8shost@node02')?.verdict).toBe('ok');
  });

  test('counts as polled once it has failed as often as its schedule requires', () => {
    const isCompleteWithFall = (fall: number) => {
      const world = round(
        worldOf(3, undefined, topologyWithSchedules({ plasmavmc: { fall } })),
        silentOn(VMC),
      );
      return isFirstPollComplete(judged(world), false);
    };
    expect(isCompleteWithFall(1)).toBe(true);
    expect(isCompleteWithFall(2)).toBe(false);
  });
});

describe('a check with a longer interval', () => {
  const world = rounds(
    worldOf(3, undefined, topologyWithSchedules({ plasmavmc: { intervalMs: 60_000 } })),
    3,
  );

  test('is stale after three of its own intervals', () => {
    expect(instanceIn(later(world, 6001), IAM)).toMatchObject({ verdict: 'unknown', label: 'stale' });
    expect(instanceIn(later(world, 180_000), VMC).verdict).toBe('ok');
    expect(instanceIn(later(world, 180_001), VMC)).toMatchObject({ verdict: 'unknown', label: 'stale' });
  });

  test('shows its age in whole intervals of its own', () => {
    expect(instanceIn(later(world, 5000), IAM).ageMs).toBe(4000);
    expect(instanceIn(later(world, 59_000), VMC).ageMs).toBe(0);
    expect(instanceIn(later(world, 61_000), VMC).ageMs).toBe(60_000);
  });
});

test('cached verdicts equal newly computed ones, whatever the check schedules', () => {
  fc.assert(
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
        let world = rounds(
          worldOf(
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
          world = later(world, wait);
          const state = judged(world);
          const { previous, ...rest } = world;
          expect(state).toEqual(judged({ ...rest, previous: previous && { ...previous } }));
          world = { ...world, previous: state };
        }
      },
    ),
    { numRuns: cases(100) },
  );
});

test('a new schedule keeps the results of a check, but a new port discards them', () => {
  const world = rounds(worldOf(1), 3);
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
  const world = rounds(worldOf(3, undefined, topologyWithSchedules({ plasmavmc: { fall: 6 } })), 3);
  const units = new Map([['node02', ['plasmavmc.service']]]);
  const { during } = forecastStop(judged(world), units);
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
  expect(defaultCheck && scheduleOf(defaultCheck, OPTIONS)).toEqual({
    fall: 2,
    intervalMs: 2000,
    timeoutMs: 1500,
  });
  expect(fastestCheckIntervalMs(service('flashdns'), OPTIONS)).toBe(500);
  expect(fastestCheckIntervalMs(service('iam'), OPTIONS)).toBe(30_000);
  const onlyIam = { ...topology, services: [service('iam')] };
  expect(fastestPollIntervalMs(onlyIam, OPTIONS, false)).toBe(30_000);
  expect(fastestPollIntervalMs(onlyIam, OPTIONS, true)).toBe(2000);
  expect(stabilityPeriodMs(topology, OPTIONS, ['plasmavmc'])).toBe(4000);
  // The 30 s interval does not count, because a caller that waits for a service requests extra polls.
  expect(stabilityPeriodMs(topology, OPTIONS, ['iam', 'plasmavmc'])).toBe(4000);
  expect(
    stabilityPeriodMs(topologyWithSchedules({ iam: { intervalMs: 30_000, fall: 5 } }), OPTIONS, ['iam']),
  ).toBe(10_000);
  expect(stabilityPeriodMs(topology, OPTIONS, ['flashdns'])).toBe(4000);
  expect(
    stabilityPeriodMs(topologyWithSchedules({ flashdns: { intervalMs: 500 } }), OPTIONS, ['flashdns']),
  ).toBe(1000);
});
