/**
 * Tests that a console which starts before the nodes are powered on raises no false alarm. Observations arrive one by
 * one in random order, and every intermediate state is checked.
 */

import { describe, expect, it } from 'vitest';
import type { Cluster } from '../../../src/model/cluster.ts';
import type { ClusterNode } from '../../../src/model/inventory.ts';
import type { Observation, SshFailureKind, SshState } from '../../../src/model/observation.ts';
import { expectedTargets, watchedUnits } from '../../../src/model/topology/graph.ts';
import { parseSnapshot, snapshotCommand } from '../../../src/observe/systemd/snapshot.ts';
import { simulatedProbeResult, watchBoot } from '../../helpers/boot-cluster.ts';
import { caseCount } from '../../helpers/cases.ts';
import { failedProbeResult, NOW_MS } from '../../helpers/sample-cluster.ts';
import { DOWN_ON, LOST_QUORUM, pattern } from '../../helpers/screen-text.ts';
import { runScriptOn } from '../../unit/demo/shells.ts';
import { seededRandom } from '../../unit/demo/worlds.ts';

type BootCase = {
  readonly seed: number;
  readonly nodes: number;
  /** How long the console watches before the simulated boot begins, ms. */
  readonly earlyMs: number;
  /** How connections fail during that time. */
  readonly before: 'refused' | 'timeout';
  /** How a node's first logins fail. */
  readonly logins?: readonly SshFailureKind[];
};

const STEP_MS = 250;
/** The simulated time by which every node has reported, and the first services answer. */
const UNTIL_MS = 16_000;

const failedSshState = (kind: SshFailureKind, sinceMs: number): SshState => ({
  state: 'failed',
  sinceMs,
  failure: { kind, detail: kind, remedy: '' },
});

/** Every state of the cluster, one for each answer. */
const statesOf = ({ seed, nodes, earlyMs, before, logins = [] }: BootCase, untilMs = UNTIL_MS) => {
  const { world, store } = watchBoot({ nodes, seed });
  const { topology, inventory } = store.getState();
  const random = seededRandom(seed * 7919);
  let nowMs = NOW_MS;
  const isBeforePowerOn = (): boolean => nowMs < NOW_MS + earlyMs;

  function* sshObservations(node: ClusterNode): Generator<Observation, never> {
    const connection = (state: SshState): Observation => ({
      kind: 'connection',
      node: node.name,
      connection: state,
    });
    while (world.node(node.name)?.power !== 'up')
      yield connection(failedSshState(isBeforePowerOn() ? before : 'refused', nowMs));
    for (const kind of logins) yield connection(failedSshState(kind, nowMs));
    yield connection({ state: 'up', sinceMs: nowMs });
    const units = watchedUnits(topology, node);
    for (;;) {
      const parsed = parseSnapshot(runScriptOn(world, node.name, snapshotCommand(units)).out, units, nowMs);
      if (!parsed.ok) throw new Error(parsed.detail);
      yield { kind: 'units', node: node.name, snapshot: parsed.snapshot };
    }
  }

  const sources = [
    ...inventory.nodes.map(sshObservations).map((observations) => () => observations.next().value),
    ...expectedTargets(topology, inventory).map(
      (target) => (): Observation => ({
        kind: 'probe',
        check: target.id,
        result: isBeforePowerOn()
          ? failedProbeResult(nowMs, before, before)
          : simulatedProbeResult(world, target, nowMs),
      }),
    ),
  ].map((observe) => ({ observe, dueMs: nowMs + random() * 2000 }));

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
    if (!isBeforePowerOn()) world.advance(nowMs - NOW_MS - earlyMs);
    for (const source of sources.toSorted((one, other) => one.dueMs - other.dueMs)) {
      if (source.dueMs > nowMs) break;
      source.dueMs = nowMs + 500 + random() * 3000;
      store.dispatch({ kind: 'observed', observations: [source.observe()], nowMs });
      states.push(store.getState().cluster);
    }
  }
  return states;
};

/** The faults that a state wrongly reports. While a node is unreachable, its consequences are legitimate faults. */
const falseAlarms = (state: Cluster): readonly string[] => {
  const { verdict, headline, instances, services, nodes, capabilities } = state;
  const hasUnreachableNode = [...nodes.values()].some(
    ({ reachable, power }) => !reachable && power === undefined,
  );
  const subjects = [
    ...instances,
    ...(hasUnreachableNode ? [] : [...services, ...nodes, ['cluster', { verdict }] as const]),
  ];
  return [
    ...subjects.flatMap(([name, one]) =>
      ['down', 'blocked', 'degraded'].includes(one.verdict) ? `${name} is ${one.verdict}` : [],
    ),
    ...capabilities.flatMap((one) =>
      !hasUnreachableNode && ['lost', 'degraded'].includes(one.state) ? one.title : [],
    ),
    ...(pattern`${DOWN_ON}|${LOST_QUORUM}`.test(headline.sentence) ? ['headline'] : []),
  ]
    .slice(0, 2)
    .map((alarm) => `${alarm}: ${headline.sentence}`);
};

const BOOT_CASES: readonly Omit<BootCase, 'seed'>[] = [
  { nodes: 3, earlyMs: 0, before: 'refused' },
  { nodes: 3, earlyMs: 6000, before: 'refused' },
  { nodes: 3, earlyMs: 15_000, before: 'refused' },
  { nodes: 3, earlyMs: 15_000, before: 'refused', logins: ['closed', 'auth'] },
  { nodes: 3, earlyMs: 15_000, before: 'timeout' },
  { nodes: 1, earlyMs: 15_000, before: 'refused' },
  { nodes: 1, earlyMs: 15_000, before: 'timeout' },
];

describe('a boot that is watched from before power-on', () => {
  const runs = [1, 2].flatMap((seed) => BOOT_CASES.map((bootCase) => ({ ...bootCase, seed })));
  it.each(runs.slice(0, caseCount(runs.length, 2)))(
    'a boot that is watched from before power-on raises no false alarm at any time: %j',
    (bootCase) => {
      const states = statesOf(bootCase);
      expect([...new Set(states.flatMap(falseAlarms))]).toEqual([]);
      expect(states.at(-1)?.verdict).toBe('starting');
    },
  );

  it.each([
    ['timeout', 10_000],
    ['refused', 70_000],
  ] as const)(
    'a cluster that is never powered on is reported as down once all connections have kept failing (%s)',
    (before, earlyMs) => {
      expect(statesOf({ seed: 1, nodes: 3, earlyMs, before }, 0).at(-1)?.verdict).toBe('down');
    },
  );

  it('a booting single-node cluster is reported as down if the ssh login keeps failing and the services do not respond', () => {
    const logins = Array.from({ length: 100 }, () => 'host-key-changed' as const);
    const last = statesOf({ seed: 1, nodes: 1, earlyMs: 15_000, before: 'refused', logins }).at(-1);
    expect(last?.verdict).toBe('down');
  });
});
