/**
 * Tests when the network path is blamed for a node that responds to ssh while all its health checks time out, and how
 * this is reported. The cluster is the built-in PlasmaCloud topology, with nine services on each node. Polls are 2 s
 * apart, and each check passes unless the test overrides its result.
 */

import { describe, expect, test } from 'vitest';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import { evidenceText } from '../../../../src/diagnose/reasons/cause-text.ts';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import { diffEvents } from '../../../../src/history/events.ts';
import { subjectName } from '../../../../src/model/finding.ts';
import type { ProbeFailureKind, UnitFacts } from '../../../../src/model/observation.ts';
import { reasonWithText } from '../../../helpers/reason-matcher.ts';
import { firstSeen } from '../../../helpers/screen-text.ts';
import { parseSubject } from '../../../helpers/subjects.ts';
import {
  activeFor,
  advanceClock,
  afterPoll,
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../world.ts';
import { evidenceChainOf } from './chain.ts';

const ALL_NODES = ['node01', 'node02', 'node03'];

/** Adds a snapshot of each of these nodes in which all units are active, unless `units` overrides that. */
const withActiveUnits = (world: World, nodes: readonly string[], units: Partial<UnitFacts> = {}): World =>
  nodes.reduce(
    (now, node) =>
      withSnapshot(
        now,
        node,
        world.topology.services.map(({ name }) => makeUnit(name, activeFor(600_000, 0, units))),
      ),
    world,
  );

const timeoutsOn =
  (...nodes: readonly string[]): CheckResponder =>
  (target, atMs) =>
    nodes.includes(target.node) ? failingProbe(atMs, 'timeout') : undefined;

/** Three healthy nodes. Then the checks of `nodes` time out, while ssh still reaches all nodes. */
const worldWithTimeouts = (nodes: readonly string[], services?: readonly string[]): World =>
  withActiveUnits(
    afterPolls(
      withActiveUnits(afterPolls(worldWithNodes(3, services), 3), ALL_NODES),
      2,
      timeoutsOn(...nodes),
    ),
    ALL_NODES,
  );

const causeKinds = (world: World): readonly string[] => evaluateWorld(world).causes.map(({ kind }) => kind);

describe('a node that answers ssh but no check', () => {
  test('a node that responds to ssh while all its checks time out is one cause, which explains all nine instances on the node', () => {
    const { causes, headline, instances, nodes } = evaluateWorld(worldWithTimeouts(['node02']));
    expect(causes).toMatchObject([
      {
        kind: 'checks-timing-out',
        subjects: [parseSubject('node02')],
        verdict: 'degraded',
      },
    ]);
    expect(causes[0]?.explains).toHaveLength(9);
    expect(headline).toMatchObject({
      verdict: 'degraded',
      sentence: 'node02 answers ssh, but none of its 10 checks within 1.5 s.',
      cause: `node02 · slow link, filtered ports, or the node hangs · ${firstSeen('0 s')}`,
    });
    // No instance on it counts as healthy.
    expect(
      new Set([...instances.values()].flatMap((one) => (one.node === 'node02' ? one.verdict : []))),
    ).toEqual(new Set(['down', 'blocked']));
    expect(nodes.get('node02')).toMatchObject({
      verdict: 'down',
      reachable: true,
      reason: reasonWithText('answers ssh, but none of 10 checks in time'),
    });
  });

  test("when all nodes respond to ssh but every check times out, the headline blames the link from the console's host", () => {
    const { causes, headline } = evaluateWorld(worldWithTimeouts(ALL_NODES));
    expect(causes).toMatchObject([
      { kind: 'checks-timing-out', subjects: ALL_NODES.map(parseSubject), verdict: 'unknown' },
    ]);
    expect(headline).toMatchObject({
      verdict: 'unknown',
      sentence: 'All 3 nodes answer ssh, but no health check answers in time.',
      cause: `all 3 nodes · link from this host: slow or filtered · ${firstSeen('0 s')}`,
    });
  });

  test('when both nodes of a rack respond to ssh but their checks time out, the headline names the rack', () => {
    const base = worldWithNodes(4);
    const nodes = base.inventory.nodes.map((node, index) => ({ ...node, tags: [index < 2 ? 'r07' : 'r08'] }));
    const racks = { ...base, inventory: { ...base.inventory, nodes } };
    const world = withActiveUnits(afterPolls(afterPolls(racks, 3), 2, timeoutsOn('node01', 'node02')), [
      'node01',
      'node02',
    ]);
    expect(evaluateWorld(world).headline.sentence).toBe(
      'Both nodes of r07 answer ssh, but none of their 20 checks within 1.5 s.',
    );
  });
});

test('the network path to a node is not blamed until the last check, which had failed with "no route", has timed out twice', () => {
  const noRoute: CheckResponder = (target, atMs) =>
    target.node === 'node02'
      ? failingProbe(atMs, target.service === 'k8shost' ? 'unreachable' : 'timeout')
      : undefined;
  const before = withActiveUnits(afterPolls(afterPolls(worldWithNodes(3), 3), 2, noRoute), ALL_NODES);
  const once = afterPoll(before, timeoutsOn('node02'));
  expect(causeKinds(once)).not.toContain('checks-timing-out');
  expect(causeKinds(afterPoll(once, timeoutsOn('node02')))).toEqual(['checks-timing-out']);
});

/** A new snapshot of node02 in which systemd reports this unit as failed. */
const withFailedUnit = (world: World, name: string): World =>
  withSnapshot(
    world,
    'node02',
    world.topology.services.map((one) =>
      makeUnit(
        one.name,
        activeFor(600_000, 0, one.name === name ? { active: 'failed', result: 'exit-code' } : {}),
      ),
    ),
  );

test('a failed unit is a separate cause on a node whose checks all time out, even though its dependency times out too', () => {
  const world = withFailedUnit(worldWithTimeouts(['node02']), 'iam');
  const { causes, instances, nodes } = evaluateWorld(world);
  expect(causes.map(({ kind, subjects }) => [kind, subjects.map(subjectName)])).toEqual([
    ['checks-timing-out', ['node02']],
    ['failed', ['iam@node02']],
  ]);
  expect(instances.get('iam@node02')).toMatchObject({
    verdict: 'down',
    reason: reasonWithText('failed'),
  });
  expect(reasonText(nodes.get('node02')?.reason)).toBe(
    'answers ssh, but none of 10 checks in time, iam: failed',
  );
});

test('the reason of a failed iam unit changes from blocked "by flaredb" to "failed" once the last passing check of its node times out too', () => {
  const timeoutsExceptNovanet: CheckResponder = (target, atMs) =>
    target.service === 'novanet' ? undefined : timeoutsOn('node02')(target, atMs);
  const once = afterPoll(
    afterPoll(withActiveUnits(afterPolls(worldWithNodes(3), 3), ALL_NODES), timeoutsExceptNovanet),
    timeoutsOn('node02'),
  );
  const unhealthy = withFailedUnit(advanceClock(once, 1), 'iam');
  const before = { ...unhealthy, previous: evaluateWorld(unhealthy) };
  expect(reasonText(before.previous.instances.get('iam@node02')?.reason)).toBe('by flaredb');
  const targets = before.targets.filter(({ instance }) => instance === 'novanet@node02');
  const last = afterPoll({ ...before, targets }, timeoutsOn('node02'), 500);
  expect(reasonText(evaluateWorld(last).instances.get('iam@node02')?.reason)).toBe('failed');
});

describe('the network path', () => {
  test('timeouts of all checks on a node are blamed on the network path if the node runs two services, but not a single service', () => {
    expect(causeKinds(worldWithTimeouts(['node02'], ['iam']))).toEqual(['unhealthy']);
    expect(causeKinds(worldWithTimeouts(['node02'], ['iam', 'novanet']))).toEqual(['checks-timing-out']);
  });

  test.each(['refused', 'unreachable', 'status', 'dns'] as const)(
    'the network path is not blamed when one check of a node fails with another error while the rest time out: %s',
    (kind) => {
      const responder: CheckResponder = (target, atMs) => {
        const failure: ProbeFailureKind = target.service === 'k8shost' ? kind : 'timeout';
        return target.node === 'node02' ? failingProbe(atMs, failure) : undefined;
      };
      const world = withActiveUnits(afterPolls(afterPolls(worldWithNodes(3), 3), 2, responder), ALL_NODES);
      expect(causeKinds(world)).not.toContain('checks-timing-out');
    },
  );

  test('the network path is not blamed for timeouts on a node whose units have all failed or are missing from the snapshot', () => {
    const checks = afterPolls(afterPolls(worldWithNodes(3), 3), 2, timeoutsOn('node02'));
    expect(
      causeKinds(withActiveUnits(checks, ['node02'], { active: 'failed', result: 'exit-code' })),
    ).not.toContain('checks-timing-out');
    expect(causeKinds(withSnapshot(checks, 'node02', []))).not.toContain('checks-timing-out');
  });

  test('a node whose checks time out is reported as unreachable if its last snapshot predates the timeouts or is over 15 s old', () => {
    const before = afterPolls(
      withActiveUnits(afterPolls(worldWithNodes(3), 3), ALL_NODES),
      2,
      timeoutsOn('node02'),
    );
    expect(causeKinds(before)).toEqual(['unreachable']);
    expect(causeKinds(advanceClock(worldWithTimeouts(['node02']), 15_000))).toEqual(['checks-timing-out']);
    expect(causeKinds(advanceClock(worldWithTimeouts(['node02']), 15_001))).toEqual(['unreachable']);
  });

  test('a single poll in which all checks of a node time out produces no cause', () => {
    const world = withActiveUnits(
      afterPoll(afterPolls(worldWithNodes(3), 3), timeoutsOn('node02')),
      ALL_NODES,
    );
    expect(causeKinds(world)).toEqual([]);
  });
});

describe('a network path fault', () => {
  test('the evidence for a network path fault lists the working ssh, the active units and the timed-out checks', () => {
    const world = advanceClock(worldWithTimeouts(['node02'], ['iam', 'flashdns']), 1000);
    const cluster = evaluateWorld(world);
    const evidence = evidenceChainOf(cluster, 'iam@node02');
    expect(evidence.map(evidenceText)).toEqual([
      'iam@node02: timeout',
      'node02: ssh answers, and systemd reports 2 units active',
      'node02: 3 checks without an answer within 1.5 s, on tcp 853, 8080, udp 53; not one got a connection',
      'node02: slow link, filtered ports, or the node hangs',
    ]);
  });

  test('the evidence for a network path fault says "1 got a connection" if one check connected before timing out', () => {
    const responder: CheckResponder = (target, atMs) => {
      if (target.node !== 'node02') return undefined;
      const timedOut = failingProbe(atMs, 'timeout');
      return target.service === 'iam' ? { ...timedOut, phases: { connectMs: 3, totalMs: 1500 } } : timedOut;
    };
    const world = withActiveUnits(afterPolls(afterPolls(worldWithNodes(3), 3), 2, responder), ALL_NODES);
    const evidence = evidenceChainOf(evaluateWorld(world), 'k8shost@node02');
    expect(evidence[2]?.message).toMatch(/; 1 got a connection$/u);
  });

  test('the next steps for a network path fault are to measure the link, check the firewall and, as a last resort, raise the timeout', () => {
    const world = worldWithTimeouts(['node02'], ['iam', 'flashdns']);
    const steps = nextSteps(evaluateWorld(world));
    expect(steps.map(({ message, why, lastResort }) => [message, why, lastResort])).toEqual([
      [
        'measure the link to node02: ping, mtr',
        'check its load and disks, too: a node that hangs looks the same',
        false,
      ],
      ['check the firewall in front of node02', 'this host needs tcp 853, 8080, udp 53', false],
      ['raise poll.timeout, if the link is always slow', 'in the configuration', true],
    ]);
  });

  test('timeouts on a node with no memory left are blamed on memory, not on the network', () => {
    const timedOut = worldWithTimeouts(['node02'], ['iam', 'flashdns']);
    const host = { atMs: timedOut.nowMs, fileSystems: [], memoryKib: { total: 1000, available: 5 } };
    const world = withObservations(timedOut, [{ kind: 'host', node: 'node02', host }]);
    const cluster = evaluateWorld(world);
    expect(cluster.headline.cause).toMatch(/^node02 · its memory is used up · /u);
    expect(nextSteps(cluster).map(({ message }) => message)).toEqual([
      'free up memory on node02 (ps aux --sort -rss)',
      'check the firewall in front of node02',
      expect.stringContaining('poll.timeout'),
    ]);
  });

  test('timeouts on a node are blamed on the CPU at a CPU pressure of 99, but on the network at a pressure of 50', () => {
    const timedOut = worldWithTimeouts(['node02'], ['iam', 'flashdns']);
    const host = { atMs: timedOut.nowMs, fileSystems: [], pressure: { cpu: 99 } };
    const world = withObservations(timedOut, [{ kind: 'host', node: 'node02', host }]);
    const cluster = evaluateWorld(world);
    expect(cluster.headline.cause).toMatch(/^node02 · the CPU is overloaded · /u);
    expect(nextSteps(cluster).map(({ message }) => message)).toEqual([
      'find what keeps node02 busy (ps aux --sort -pcpu)',
      'check the firewall in front of node02',
      expect.stringContaining('poll.timeout'),
    ]);
    const half = { ...host, pressure: { cpu: 50 } };
    expect(
      evaluateWorld(withObservations(timedOut, [{ kind: 'host', node: 'node02', host: half }])).headline
        .cause,
    ).toMatch(/link/u);
  });

  test("timeouts on all nodes are blamed on the CPU, not on the console's network, when every node is overloaded", () => {
    const timedOut = worldWithTimeouts(ALL_NODES);
    const host = { atMs: timedOut.nowMs, fileSystems: [], pressure: { cpu: 99 } };
    const world = withObservations(
      timedOut,
      ALL_NODES.map((node) => ({ kind: 'host' as const, node, host })),
    );
    expect(evaluateWorld(world).headline.cause).toMatch(/^node01, node02, node03 · the CPU is overloaded/u);
  });

  test('when checks time out on two of three nodes, the first next step is marked as restoring the quorums and later steps are not', () => {
    const world = worldWithTimeouts(['node02', 'node03']);
    const steps = nextSteps(evaluateWorld(world));
    expect(steps.map(({ regains }) => regains)).toEqual([['chainfire', 'flaredb'], [], []]);
  });
});

describe('the events of a network path fault', () => {
  const eventsBetween = (from: World, to: World) =>
    diffEvents(evaluateWorld(from), evaluateWorld(to), 1)
      .filter(({ subject }) => subject.kind === 'node' || subject.kind === 'instance')
      .map(({ subject, to: verdict, reason }) =>
        subject.kind === 'instance'
          ? `${subject.service}@${subject.node} ${verdict} ${reason}`
          : `${'name' in subject ? subject.name : ''} ${verdict} ${reason}`,
      );
  const before = (): World => withActiveUnits(afterPolls(worldWithNodes(3), 3), ALL_NODES);
  const during = worldWithTimeouts(['node02']);

  test('a network path fault produces one node event when the checks time out and one when the checks pass again', () => {
    expect(eventsBetween(before(), during)).toEqual([
      'node02 down answers ssh, but none of 10 checks in time',
    ]);
    expect(eventsBetween(during, withActiveUnits(afterPoll(during), ALL_NODES))).toEqual([
      'node02 ok answers checks again',
    ]);
  });

  test('a service that keeps timing out after the other checks of its node recover gets its own "down" event', () => {
    const one: CheckResponder = (target, atMs) =>
      target.instance === 'novanet@node02' ? failingProbe(atMs, 'timeout') : undefined;
    // The earlier timeouts were attributed to the node, so the service needs one more poll to count as down.
    expect(eventsBetween(during, withActiveUnits(afterPolls(during, 2, one), ALL_NODES))).toEqual([
      'node02 down answers checks again',
      'novanet@node02 down timeout',
    ]);
  });

  test('a node gets an "unreachable" event when its checks keep timing out and no new systemd snapshot arrives', () => {
    expect(eventsBetween(during, afterPolls(during, 8, timeoutsOn('node02')))).toEqual([
      'node02 down unreachable, 9 instances affected',
    ]);
  });
});
