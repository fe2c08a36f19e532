/** Watches boots from before power-on. Answers arrive one by one and in any order, and every state is judged. */

import { describe, expect, it } from 'vitest';
import type { Cluster } from '../../../src/model/cluster.ts';
import type { ClusterNode } from '../../../src/model/inventory.ts';
import type { Observation, SshFailureKind, SshState } from '../../../src/model/observation.ts';
import { expectedTargets, watchedUnits } from '../../../src/model/topology/graph.ts';
import { parseSnapshot, snapshotCommand } from '../../../src/observe/systemd/snapshot.ts';
import { probed, watchBoot } from '../../helpers/boot-cluster.ts';
import { cases } from '../../helpers/cases.ts';
import { failed, NOW_MS } from '../../helpers/sample-cluster.ts';
import { DOWN_ON, LOST_QUORUM, pattern } from '../../helpers/screen-text.ts';
import { run } from '../../unit/demo/shells.ts';
import { seededRandom } from '../../unit/demo/worlds.ts';

type Course = {
  readonly seed: number;
  readonly nodes: number;
  /** How long the console watches before the simulated boot begins, ms. */
  readonly earlyMs: number;
  /** What a connection meets during that time. */
  readonly before: 'refused' | 'timeout';
  /** How a node's first logins fail. */
  readonly logins?: readonly SshFailureKind[];
};

const STEP_MS = 250;
/** The simulated time by which every node has reported, and the first services answer. */
const UNTIL_MS = 16_000;

const failedLink = (kind: SshFailureKind, sinceMs: number): SshState => ({
  state: 'failed',
  sinceMs,
  failure: { kind, detail: kind, remedy: '' },
});

/** Every state of the cluster, one for each answer. */
const statesOf = ({ seed, nodes, earlyMs, before, logins = [] }: Course, untilMs = UNTIL_MS) => {
  const { world, store } = watchBoot({ nodes, seed });
  const { topology, inventory } = store.getState();
  const random = seededRandom(seed * 7919);
  let nowMs = NOW_MS;
  const isEarly = (): boolean => nowMs < NOW_MS + earlyMs;

  function* ssh(node: ClusterNode): Generator<Observation, never> {
    const connection = (state: SshState): Observation => ({
      kind: 'connection',
      node: node.name,
      connection: state,
    });
    while (world.node(node.name)?.power !== 'up')
      yield connection(failedLink(isEarly() ? before : 'refused', nowMs));
    for (const kind of logins) yield connection(failedLink(kind, nowMs));
    yield connection({ state: 'up', sinceMs: nowMs });
    const units = watchedUnits(topology, node);
    for (;;) {
      const parsed = parseSnapshot(run(world, node.name, snapshotCommand(units)).out, units, nowMs);
      if (!parsed.ok) throw new Error(parsed.detail);
      yield { kind: 'units', node: node.name, snapshot: parsed.snapshot };
    }
  }

  const sources = [
    ...inventory.nodes.map(ssh).map((answers) => () => answers.next().value),
    ...expectedTargets(topology, inventory).map(
      (target) => (): Observation => ({
        kind: 'probe',
        check: target.id,
        result: isEarly() ? failed(nowMs, before, before) : probed(world, target, nowMs),
      }),
    ),
  ].map((ask) => ({ ask, dueMs: nowMs + random() * 2000 }));

  store.dispatch({
    kind: 'observed',
    nowMs,
    observations: inventory.nodes.map(({ name }) => ({
      kind: 'connection',
      node: name,
      connection: { state: 'connecting', sinceMs: nowMs },
    })),
  });
  const states: Cluster[] = [];
  for (; nowMs < NOW_MS + earlyMs + untilMs; nowMs += STEP_MS) {
    if (!isEarly()) world.advance(nowMs - NOW_MS - earlyMs);
    for (const source of sources.toSorted((one, other) => one.dueMs - other.dueMs)) {
      if (source.dueMs > nowMs) break;
      source.dueMs = nowMs + 500 + random() * 3000;
      store.dispatch({ kind: 'observed', observations: [source.ask()], nowMs });
      states.push(store.getState().cluster);
    }
  }
  return states;
};

/** A node without power is a fault, and so is what follows from it. Once every node responds, there is none. */
const falseAlarms = (state: Cluster): readonly string[] => {
  const { verdict, headline, instances, services, nodes, capabilities } = state;
  const isDark = [...nodes.values()].some(({ reachable, power }) => !reachable && power === undefined);
  const judged = [
    ...instances,
    ...(isDark ? [] : [...services, ...nodes, ['cluster', { verdict }] as const]),
  ];
  return [
    ...judged.flatMap(([name, one]) =>
      ['down', 'blocked', 'degraded'].includes(one.verdict) ? `${name} is ${one.verdict}` : [],
    ),
    ...capabilities.flatMap((one) => (!isDark && ['lost', 'degraded'].includes(one.state) ? one.title : [])),
    ...(pattern`${DOWN_ON}|${LOST_QUORUM}`.test(headline.sentence) ? ['headline'] : []),
  ]
    .slice(0, 2)
    .map((alarm) => `${alarm}: ${headline.sentence}`);
};

const COURSES: readonly Omit<Course, 'seed'>[] = [
  { nodes: 3, earlyMs: 0, before: 'refused' },
  { nodes: 3, earlyMs: 6000, before: 'refused' },
  { nodes: 3, earlyMs: 15_000, before: 'refused' },
  { nodes: 3, earlyMs: 15_000, before: 'refused', logins: ['closed', 'auth'] },
  { nodes: 3, earlyMs: 15_000, before: 'timeout' },
  { nodes: 1, earlyMs: 15_000, before: 'refused' },
  { nodes: 1, earlyMs: 15_000, before: 'timeout' },
];

describe('a boot that is watched from before power-on', () => {
  const runs = [1, 2].flatMap((seed) => COURSES.map((course) => ({ ...course, seed })));
  it.each(runs.slice(0, cases(runs.length, 2)))('shows no fault in any state: %j', (course) => {
    const states = statesOf(course);
    expect([...new Set(states.flatMap(falseAlarms))]).toEqual([]);
    expect(states.at(-1)?.verdict).toBe('starting');
  });

  it.each([
    ['timeout', 10_000],
    ['refused', 70_000],
  ] as const)('is down if connections only ever end as %s', (before, earlyMs) => {
    expect(statesOf({ seed: 1, nodes: 3, earlyMs, before }, 0).at(-1)?.verdict).toBe('down');
  });

  it('has services that are down if a login never works, and they do not answer', () => {
    const logins = Array.from({ length: 100 }, () => 'host-key-changed' as const);
    const last = statesOf({ seed: 1, nodes: 1, earlyMs: 15_000, before: 'refused', logins }).at(-1);
    expect(last?.verdict).toBe('down');
  });
});
