/**
 * Tests the verdicts while the network fails and while hosts boot. Each check runs at its own time, as in the poller,
 * so that every state between two responses is evaluated. A `World` holds a topology, the observations so far and the
 * current time.
 */
import { describe, expect, test } from 'vitest';
import type { Cluster } from '../../../src/model/cluster.ts';
import type { CheckTarget } from '../../../src/model/inventory.ts';
import type { ProbeResult, SshState } from '../../../src/model/observation.ts';
import { deepTest } from '../../helpers/cases.ts';
import {
  DOWN_ON,
  downSentence,
  healthySentence,
  LOST_QUORUM,
  pattern,
  unreachableNode,
} from '../../helpers/screen-text.ts';
import {
  activeFor,
  advanceClock,
  afterPolls,
  evaluateWorld,
  failingProbe,
  makeUnit,
  passingProbe,
  unhealthyResponse,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../../unit/diagnose/world.ts';

/** Gives the result of a check; undefined means that the check passes. */
type Responder = (target: CheckTarget, atMs: number) => ProbeResult | undefined;

const INTERVAL_MS = 2000;
const STEP_MS = 100;
const FIRST_FAILURE = expect.stringMatching(/^A check of \w+ has failed on node0\d\.$/u);
const FIRST_FAILURES = 'The checks of several services have begun to fail.';

/** Runs each check at its own time within the interval. A timeout is known 1.5 s after its poll. */
const pollFor = (
  start: World,
  forMs: number,
  respond: Responder,
): {
  readonly world: World;
  readonly headlines: readonly string[];
  readonly states: readonly Cluster[];
} => {
  let world = start;
  const from = start.nowMs;
  const due = new Map(start.targets.map(({ id }, index) => [id, from + ((index * 730) % INTERVAL_MS)]));
  let pending: { readonly atMs: number; readonly target: CheckTarget; readonly result: ProbeResult }[] = [];
  const states: Cluster[] = [];
  for (let nowMs = from; nowMs <= from + forMs; nowMs += STEP_MS) {
    for (const target of world.targets) {
      if ((due.get(target.id) ?? 0) > nowMs) continue;
      due.set(target.id, nowMs + INTERVAL_MS);
      const result = respond(target, nowMs) ?? passingProbe(target, nowMs);
      pending.push({ atMs: nowMs + result.phases.totalMs, target, result });
    }
    const arrived = pending.filter(({ atMs }) => atMs <= nowMs);
    pending = pending.filter(({ atMs }) => atMs > nowMs);
    world = withObservations(
      { ...world, nowMs },
      arrived.map(({ target, result }) => ({ kind: 'probe', check: target.id, result }) as const),
    );
    const state = evaluateWorld(world);
    world = { ...world, previous: state };
    states.push(state);
  }
  const sentences = states.map(({ headline }) => headline.sentence);
  return { world, states, headlines: sentences.filter((one, index) => one !== sentences[index - 1]) };
};

const healthyCluster = (nodes = 3): World =>
  pollFor(afterPolls(worldWithNodes(nodes), 3), 4000, () => undefined).world;
const unreachable: Responder = (_target, atMs) => failingProbe(atMs, 'timeout');
const timesOutOn =
  (...nodes: readonly string[]): Responder =>
  (target, atMs) =>
    nodes.includes(target.node) ? unreachable(target, atMs) : undefined;

const isAnyQuorumLost = (states: readonly Cluster[]): boolean =>
  states.some(({ services }) => [...services.values()].some(({ quorum }) => quorum?.status === 'lost'));

describe('a network failure', () => {
  test('when all nodes time out, the headline reports unreachable nodes without first reporting a lost quorum', () => {
    const { headlines, states } = pollFor(healthyCluster(), 12_000, unreachable);
    expect(headlines).toEqual([
      healthySentence(9, 3),
      FIRST_FAILURE,
      FIRST_FAILURES,
      expect.stringMatching(/^No answer from .*\. Trying again\.$/u),
      expect.stringMatching(/^No answer from .*\. Trying again\.$/u),
      'All 3 nodes are unreachable.',
    ]);
    const before = states.slice(
      0,
      states.findIndex(({ verdict }) => verdict === 'down'),
    );
    expect(isAnyQuorumLost(before)).toBe(false);
  });

  test('no quorum is reported as lost while the nodes return one after the other from a network failure', () => {
    const disconnected = pollFor(healthyCluster(), 12_000, unreachable).world;
    const { headlines, states } = pollFor(disconnected, 6000, (target, atMs) =>
      // The other nodes answer 2 s later.
      target.node === 'node01' || atMs > disconnected.nowMs + 2000 ? undefined : unreachable(target, atMs),
    );
    expect(headlines.join('\n')).not.toContain('quorum');
    expect(headlines.at(-1)).toBe(healthySentence(9, 3));
    expect(isAnyQuorumLost(states.slice(1, 15))).toBe(false);
  });

  test('when an unreachable node returns, its faulty services keep their verdicts, and a service not yet polled is shown as rechecking', () => {
    const faultyResponses: Responder = ({ instance }, atMs) => {
      if (instance === 'iam@node02') return unhealthyResponse(atMs, { status: 'degraded' });
      return instance === 'plasmavmc@node02' ? failingProbe(atMs, 'refused') : undefined;
    };
    const before = afterPolls(afterPolls(worldWithNodes(3), 3), 2, faultyResponses);
    const units = before.topology.services.map(({ name }) =>
      makeUnit(name, name === 'plasmavmc' ? { active: 'failed', sub: 'failed', result: 'exit-code' } : {}),
    );
    const disconnected = advanceClock(
      afterPolls(withSnapshot(before, 'node02', units), 2, timesOutOn('node02')),
      2000,
    );
    const polledTargets = disconnected.targets.filter(({ instance }) =>
      /^(?:iam|novanet)@node02$/u.test(instance),
    );
    const reconnected = withObservations(
      disconnected,
      polledTargets.map((target) => ({
        kind: 'probe',
        check: target.id,
        result: faultyResponses(target, disconnected.nowMs) ?? passingProbe(target, disconnected.nowMs),
      })),
    );
    const { instances } = evaluateWorld(reconnected);
    expect(instances.get('fiberlb@node02')?.reason).toEqual({ kind: 'rechecking' });
    expect(instances.get('novanet@node02')?.verdict).toBe('ok');
    expect(instances.get('iam@node02')).toMatchObject({ verdict: 'degraded', reason: { code: '503' } });
    expect(instances.get('plasmavmc@node02')).toMatchObject({ verdict: 'down', reason: { kind: 'failed' } });
  });

  test('when a network failure cuts off two of three nodes, the headline reports a lost quorum', () => {
    const { headlines } = pollFor(healthyCluster(), 12_000, timesOutOn('node02', 'node03'));
    expect(headlines.at(-1)).toContain(LOST_QUORUM);
  });

  test('a single service that times out is reported as down, not as a network failure', () => {
    const { headlines } = pollFor(healthyCluster(), 12_000, (target, atMs) =>
      target.instance === 'iam@node02' ? unreachable(target, atMs) : undefined,
    );
    expect(headlines).toEqual([
      healthySentence(9, 3),
      'A check of IAM has failed on node02.',
      downSentence('IAM', 'node02', 'timeout'),
    ]);
  });
});

const REFUSED = { kind: 'refused', detail: 'Connection refused', remedy: '' } as const;
const withSshState = (world: World, connection: SshState, nodes: readonly string[]): World =>
  withObservations(
    world,
    nodes.map((node) => ({ kind: 'connection', node, connection }) as const),
  );

describe('a host that boots', () => {
  const refuses =
    (...nodes: readonly string[]): Responder =>
    (target, atMs) =>
      nodes.includes(target.node) ? failingProbe(atMs, 'refused') : undefined;
  /** The cluster after ssh to these nodes was lost; it is refused since then. */
  const withSshRefused = (nodes: readonly string[], size = 3): World => {
    const up = withSshState(healthyCluster(size), { state: 'up', sinceMs: 0 }, [
      'node01',
      'node02',
      'node03',
    ]);
    const units = up.topology.services.map((service) => makeUnit(service.unit, activeFor(900_000)));
    const withUnits = nodes.reduce((world, node) => withSnapshot(world, node, units), up);
    return withSshState(withUnits, { state: 'failed', sinceMs: withUnits.nowMs, failure: REFUSED }, nodes);
  };

  test('a host that refuses ssh and all health checks is reported as booting, despite a healthy last systemd snapshot', () => {
    const { headlines, world } = pollFor(withSshRefused(['node02']), 20_000, refuses('node02'));
    expect(headlines).toEqual([
      'The services answer, but ssh does not on node02.',
      FIRST_FAILURES,
      'node02 may be booting: no data from systemd yet.',
    ]);
    expect(evaluateWorld(world).instances.get('iam@node02')?.reason).toEqual({
      kind: 'node-unreachable',
      power: 'booting',
    });
    expect(evaluateWorld(world).nodes.get('node02')).toMatchObject({ verdict: 'starting', power: 'booting' });

    // Once ssh is back, the first snapshot decides.
    const reconnected = withSshState(world, { state: 'up', sinceMs: world.nowMs }, ['node02']);
    expect(evaluateWorld(reconnected).headline.sentence).toBe(
      'node02 may be booting: no data from systemd yet.',
    );
    const starting = reconnected.topology.services.map((service) =>
      makeUnit(service.unit, { active: 'inactive', sub: 'dead', job: 7 }),
    );
    const withUnits = evaluateWorld(withSnapshot(reconnected, 'node02', starting, 9000));
    expect(withUnits.headline.sentence).toContain('starting on node02');
  });

  test('when all hosts refuse connections at once, the headline says that the nodes may be booting, not that services are down', () => {
    const all = ['node01', 'node02', 'node03'];
    const { headlines } = pollFor(withSshRefused(all), 20_000, refuses(...all));
    expect(headlines).toEqual([
      healthySentence(9, 3),
      FIRST_FAILURES,
      expect.stringMatching(/^node0\d may be booting/u),
      'All 3 nodes may be booting: no data from systemd yet.',
    ]);
  });

  test('when two of three hosts boot at once, the headline reports a lost quorum', () => {
    const two = ['node02', 'node03'];
    const { headlines } = pollFor(withSshRefused(two), 20_000, refuses(...two));
    expect(headlines.at(-1)).toContain(LOST_QUORUM);
  });

  deepTest('the services of a host that has refused connections for 75 s are down, no longer booting', () => {
    const { headlines } = pollFor(withSshRefused(['node02']), 75_000, refuses('node02'));
    expect(headlines.at(-1)).toMatch(pattern`services are ${DOWN_ON} node02: refused\.$`);
  });

  test('a host is unreachable, not booting, once its connections time out instead of being refused', () => {
    const sshRefused = withSshRefused(['node02']);
    const { headlines } = pollFor(sshRefused, 15_000, (target, atMs) =>
      target.node === 'node02'
        ? failingProbe(atMs, atMs < sshRefused.nowMs + 5000 ? 'refused' : 'timeout')
        : undefined,
    );
    expect(headlines.at(-1)).toMatch(pattern`^${unreachableNode('node02')}`);
  });

  test('when one service answers on a host that refuses all other connections, the other services are down, not booting', () => {
    const { headlines } = pollFor(withSshRefused(['node02']), 15_000, (target, atMs) =>
      target.node === 'node02' && target.service !== 'novanet' ? failingProbe(atMs, 'refused') : undefined,
    );
    expect(headlines.at(-1)).toMatch(pattern`services are ${DOWN_ON} node02: refused\.$`);
  });

  test('a host is reported as shutting down when systemd is in the state "stopping" and no service on the host answers', () => {
    const world = withSshState(healthyCluster(), { state: 'up', sinceMs: 0 }, ['node02']);
    const units = world.topology.services.map((service) =>
      makeUnit(service.unit, { active: 'deactivating' }),
    );
    const snapshot = { atMs: world.nowMs, monotonicMs: 1_000_000, systemState: 'stopping', units };
    const stopping = withObservations(world, [{ kind: 'units', node: 'node02', snapshot }]);
    // Its members still vote.
    expect(evaluateWorld(stopping).nodes.get('node02')?.reachable).toBe(true);
    expect(evaluateWorld(stopping).services.get('chainfire')?.quorum?.votes).toBe(3);

    const stopped = evaluateWorld(afterPolls(stopping, 2, refuses('node02')));
    expect(stopped.headline.sentence).toBe('node02 shuts down.');
    expect(stopped.nodes.get('node02')).toMatchObject({ verdict: 'down', power: 'stopping' });
    // systemd itself has reported the shutdown, so no reason may say that its data is missing.
    expect(JSON.stringify([stopped.headline, stopped.nodes.get('node02')])).not.toContain('no systemd data');
    expect(stopped.services.get('chainfire')?.quorum?.votes).toBe(2);
  });
});
