/**
 * The verdicts while the network fails and while hosts boot. Each check runs at its own time, as in the poller, so that
 * every moment between two answers is judged.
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
  fail,
  judged,
  later,
  looked,
  pass,
  rounds,
  seen,
  sick,
  unit,
  type World,
  worldOf,
} from '../../unit/diagnose/world.ts';

type Answer = (target: CheckTarget, atMs: number) => ProbeResult | undefined;

const INTERVAL_MS = 2000;
const STEP_MS = 100;

/** Runs each check at its own time within the interval. A timeout is known 1.5 s after its poll. */
const play = (
  start: World,
  forMs: number,
  answer: Answer,
): {
  readonly world: World;
  readonly reported: readonly string[];
  readonly states: readonly Cluster[];
} => {
  let world = start;
  const from = start.nowMs;
  const due = new Map(start.targets.map(({ id }, index) => [id, from + ((index * 730) % INTERVAL_MS)]));
  let coming: { readonly atMs: number; readonly target: CheckTarget; readonly result: ProbeResult }[] = [];
  const states: Cluster[] = [];
  for (let nowMs = from; nowMs <= from + forMs; nowMs += STEP_MS) {
    for (const target of world.targets) {
      if ((due.get(target.id) ?? 0) > nowMs) continue;
      due.set(target.id, nowMs + INTERVAL_MS);
      const result = answer(target, nowMs) ?? pass(target, nowMs);
      coming.push({ atMs: nowMs + result.phases.totalMs, target, result });
    }
    const here = coming.filter(({ atMs }) => atMs <= nowMs);
    coming = coming.filter(({ atMs }) => atMs > nowMs);
    world = seen(
      { ...world, nowMs },
      here.map(({ target, result }) => ({ kind: 'probe', check: target.id, result }) as const),
    );
    const state = judged(world);
    world = { ...world, previous: state };
    states.push(state);
  }
  const reported = states.map(({ headline }) => headline.sentence);
  return { world, states, reported: reported.filter((one, index) => one !== reported[index - 1]) };
};

const healthy = (nodes = 3): World => play(rounds(worldOf(nodes), 3), 4000, () => undefined).world;
const unreachable: Answer = (_target, atMs) => fail(atMs, 'timeout');
const darkOn =
  (...nodes: readonly string[]): Answer =>
  (target, atMs) =>
    nodes.includes(target.node) ? unreachable(target, atMs) : undefined;

const quorumsLost = (states: readonly Cluster[]): boolean =>
  states.some(({ services }) => [...services.values()].some(({ quorum }) => quorum?.status === 'lost'));

describe('a network failure', () => {
  test('marks no quorum as lost and no node as down until no node answers', () => {
    const { reported, states } = play(healthy(), 12_000, unreachable);
    expect(reported).toEqual([
      healthySentence(9, 3),
      expect.stringMatching(/^No answer from .*\. Trying again\.$/u),
      expect.stringMatching(/^No answer from .*\. Trying again\.$/u),
      'All 3 nodes are unreachable.',
    ]);
    const before = states.slice(
      0,
      states.findIndex(({ verdict }) => verdict === 'down'),
    );
    expect(quorumsLost(before)).toBe(false);
  });

  test('marks no quorum as lost while the nodes return one after the other', () => {
    const cut = play(healthy(), 12_000, unreachable).world;
    const { reported, states } = play(cut, 6000, (target, atMs) =>
      // The other nodes answer 2 s later.
      target.node === 'node01' || atMs > cut.nowMs + 2000 ? undefined : unreachable(target, atMs),
    );
    expect(reported.join('\n')).not.toContain('quorum');
    expect(reported.at(-1)).toBe(healthySentence(9, 3));
    expect(quorumsLost(states.slice(1, 15))).toBe(false);
  });

  test('does not hide wrong answers and failed units when the node returns', () => {
    const bad: Answer = ({ instance }, atMs) => {
      if (instance === 'iam@node02') return sick(atMs, { status: 'degraded' });
      return instance === 'plasmavmc@node02' ? fail(atMs, 'refused') : undefined;
    };
    const before = rounds(rounds(worldOf(3), 3), 2, bad);
    const units = before.topology.services.map(({ name }) =>
      unit(name, name === 'plasmavmc' ? { active: 'failed', sub: 'failed', result: 'exit-code' } : {}),
    );
    const cut = later(rounds(looked(before, 'node02', units), 2, darkOn('node02')), 2000);
    const asked = cut.targets.filter(({ instance }) => /^(?:iam|novanet)@node02$/u.test(instance));
    const back = seen(
      cut,
      asked.map((target) => ({
        kind: 'probe',
        check: target.id,
        result: bad(target, cut.nowMs) ?? pass(target, cut.nowMs),
      })),
    );
    const { instances } = judged(back);
    expect(instances.get('fiberlb@node02')?.reason).toEqual({ kind: 'asked-again' });
    expect(instances.get('novanet@node02')?.verdict).toBe('ok');
    expect(instances.get('iam@node02')).toMatchObject({ verdict: 'degraded', reason: { code: '503' } });
    expect(instances.get('plasmavmc@node02')).toMatchObject({ verdict: 'down', reason: { kind: 'failed' } });
  });

  test('loses the quorum when it cuts off two of three nodes', () => {
    const { reported } = play(healthy(), 12_000, darkOn('node02', 'node03'));
    expect(reported.at(-1)).toContain(LOST_QUORUM);
  });

  test('is not suspected when a single service hangs', () => {
    const { reported } = play(healthy(), 12_000, (target, atMs) =>
      target.instance === 'iam@node02' ? unreachable(target, atMs) : undefined,
    );
    expect(reported).toEqual([healthySentence(9, 3), downSentence('IAM', 'node02', 'timeout')]);
  });
});

const REFUSED = { kind: 'refused', detail: 'Connection refused', remedy: '' } as const;
const connections = (world: World, connection: SshState, nodes: readonly string[]): World =>
  seen(
    world,
    nodes.map((node) => ({ kind: 'connection', node, connection }) as const),
  );

describe('a host that boots', () => {
  const refuses =
    (...nodes: readonly string[]): Answer =>
    (target, atMs) =>
      nodes.includes(target.node) ? fail(atMs, 'refused') : undefined;
  /** The cluster after ssh to these nodes was lost; it is refused since then. */
  const gone = (nodes: readonly string[], size = 3): World => {
    const up = connections(healthy(size), { state: 'up', sinceMs: 0 }, ['node01', 'node02', 'node03']);
    const units = up.topology.services.map((service) => unit(service.unit, activeFor(900_000)));
    const known = nodes.reduce((world, node) => looked(world, node, units), up);
    return connections(known, { state: 'failed', sinceMs: known.nowMs, failure: REFUSED }, nodes);
  };

  test('is reported as booting, whatever its last snapshot said', () => {
    const { reported, world } = play(gone(['node02']), 20_000, refuses('node02'));
    expect(reported).toEqual([
      'The services answer, but ssh does not on node02.',
      'node02 may be booting: no data from systemd yet.',
    ]);
    expect(judged(world).instances.get('iam@node02')?.reason).toEqual({
      kind: 'node-unreachable',
      power: 'booting',
    });
    expect(judged(world).nodes.get('node02')).toMatchObject({ verdict: 'starting', power: 'booting' });

    // Once ssh is back, the first snapshot decides.
    const back = connections(world, { state: 'up', sinceMs: world.nowMs }, ['node02']);
    expect(judged(back).headline.sentence).toBe('node02 may be booting: no data from systemd yet.');
    const starting = back.topology.services.map((service) =>
      unit(service.unit, { active: 'inactive', sub: 'dead', job: 7 }),
    );
    const known = judged(looked(back, 'node02', starting, 9000));
    expect(known.headline.sentence).toContain('starting on node02');
  });

  test('is not reported as down when all hosts boot at once', () => {
    const all = ['node01', 'node02', 'node03'];
    const { reported } = play(gone(all), 20_000, refuses(...all));
    expect(reported).toEqual([
      healthySentence(9, 3),
      expect.stringMatching(/^node0\d may be booting/u),
      'All 3 nodes may be booting: no data from systemd yet.',
    ]);
  });

  test('takes the quorum away when two of three hosts boot', () => {
    const two = ['node02', 'node03'];
    const { reported } = play(gone(two), 20_000, refuses(...two));
    expect(reported.at(-1)).toContain(LOST_QUORUM);
  });

  deepTest('counts as down when it takes too long', () => {
    const { reported } = play(gone(['node02']), 75_000, refuses('node02'));
    expect(reported.at(-1)).toMatch(pattern`services are ${DOWN_ON} node02: refused\.$`);
  });

  test('is unreachable, not booting, once it no longer refuses connections', () => {
    const off = gone(['node02']);
    const { reported } = play(off, 15_000, (target, atMs) =>
      target.node === 'node02' ? fail(atMs, atMs < off.nowMs + 5000 ? 'refused' : 'timeout') : undefined,
    );
    expect(reported.at(-1)).toMatch(pattern`^${unreachableNode('node02')}`);
  });

  test('is not booting while one of its services answers', () => {
    const { reported } = play(gone(['node02']), 15_000, (target, atMs) =>
      target.node === 'node02' && target.service !== 'novanet' ? fail(atMs, 'refused') : undefined,
    );
    expect(reported.at(-1)).toMatch(pattern`services are ${DOWN_ON} node02: refused\.$`);
  });

  test('is shutting down when systemd says so and none of its services answers', () => {
    const world = connections(healthy(), { state: 'up', sinceMs: 0 }, ['node02']);
    const units = world.topology.services.map((service) => unit(service.unit, { active: 'deactivating' }));
    const snapshot = { atMs: world.nowMs, monotonicMs: 1_000_000, systemState: 'stopping', units };
    const stopping = seen(world, [{ kind: 'units', node: 'node02', snapshot }]);
    // Its members still vote.
    expect(judged(stopping).nodes.get('node02')?.reachable).toBe(true);
    expect(judged(stopping).services.get('chainfire')?.quorum?.votes).toBe(3);

    const stopped = judged(rounds(stopping, 2, refuses('node02')));
    expect(stopped.headline.sentence).toBe('node02 shuts down.');
    expect(stopped.nodes.get('node02')).toMatchObject({ verdict: 'down', power: 'stopping' });
    expect(stopped.services.get('chainfire')?.quorum?.votes).toBe(2);
  });
});
