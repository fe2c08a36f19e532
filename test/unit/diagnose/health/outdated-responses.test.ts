/**
 * Tests the verdict when the console itself lags, because its host is overloaded or was suspended. Outdated responses
 * must raise no alert, and must not count as healthy either.
 */

import { expect, test } from 'vitest';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { NO_ALERTS, nextAlert } from '../../../../src/commands/console/alerts.ts';
import type { ConsoleLoad } from '../../../../src/model/cluster.ts';
import { createAppStore } from '../../../../src/state/store.ts';
import { headerTimeOf } from '../../../../src/views/frame/header-text.ts';
import { topologyFromYaml } from '../shop.ts';
import {
  EVALUATION_OPTIONS,
  failingProbe,
  makeUnit,
  passingProbe,
  START_MS,
  worldWithTopology,
} from '../world.ts';

const NO_LOAD: ConsoleLoad = { lateShare: 0, lateMs: 0, behindMs: 0, cpuShare: 0 };
const OVERLOADED: ConsoleLoad = { lateShare: 0.95, lateMs: 28_000, behindMs: 20_000, cpuShare: 0.01 };
const SERVICE_WITH_CHECK =
  '{ name: web, unit: web.service, interchangeable: true, checks: [{ id: port, kind: tcp, port: 80 }] }';
const SERVICE_WITHOUT_CHECK = '{ name: web, unit: web.service }';

/** A console that has seen three healthy nodes. */
const startConsole = (service = SERVICE_WITH_CHECK, intervalMs = 2000) => {
  const { topology, inventory, targets } = worldWithTopology(
    topologyFromYaml(`name: site\nservices: [${service}]`),
    { nodes: 3 },
  );
  const mode = { readOnly: false, source: 'live' } as const;
  const options = { ...EVALUATION_OPTIONS, intervalMs };
  const store = createAppStore({ topology, inventory, options, mode, nowMs: START_MS, timeZone: 0 });
  const all = inventory.nodes.map(({ name }) => name);
  /** Delivers new results from these nodes; the node `down` refuses connections. */
  const poll = (load: ConsoleLoad, nodes = all, down = ''): void => {
    const { nowMs } = store.getState();
    const observations = nodes.flatMap((node) => [
      { kind: 'connection', node, connection: { state: 'up', sinceMs: START_MS } } as const,
      {
        kind: 'units',
        node,
        snapshot: { atMs: nowMs, monotonicMs: nowMs, units: [makeUnit('web')] },
      } as const,
      ...targets
        .filter((target) => target.node === node)
        .map((target) => {
          const result = node === down ? failingProbe(nowMs, 'refused') : passingProbe(target, nowMs);
          return { kind: 'probe', check: target.id, result } as const;
        }),
    ]);
    store.dispatch({ kind: 'observed', observations, nowMs, load });
  };
  const tick = (afterMs: number, load: ConsoleLoad): void =>
    store.dispatch({ kind: 'tick', nowMs: store.getState().nowMs + afterMs, load });
  const waitSeconds = (seconds: number, load: ConsoleLoad): void => {
    for (let second = 0; second < seconds; second += 1) tick(1000, load);
  };
  poll(NO_LOAD);
  const cluster = () => store.getState().cluster;
  const freshnessAndVerdict = () => [headerTimeOf(store.getState())[1]?.[0], cluster().headline.verdict];
  const target = { kind: 'instance', service: 'web', node: 'node01' } as const;
  const plan = () => planAction({ verb: 'restart', target, cluster: cluster(), sudo: false });
  return {
    poll,
    tick,
    waitSeconds,
    cluster,
    freshnessAndVerdict,
    plan,
    events: () => store.getState().events,
  };
};

test.each([SERVICE_WITH_CHECK, SERVICE_WITHOUT_CHECK])(
  'on an overloaded console, the verdict becomes unknown after 15 s without data from one node: %s',
  (service) => {
    const { poll, waitSeconds, cluster, freshnessAndVerdict, plan, events } = startConsole(service);
    const initialEventCount = events().length;
    waitSeconds(15, OVERLOADED);
    expect(freshnessAndVerdict()).toEqual(['live', 'ok']);
    const confirmed = plan();
    expect(confirmed.confirmationText).toBeUndefined();
    waitSeconds(1, OVERLOADED);
    poll(OVERLOADED, ['node01', 'node02']);
    expect(freshnessAndVerdict()).toEqual(['stale 16 s', 'unknown']);
    expect(cluster()).toMatchObject({
      headline: { sentence: 'The state is not known: the answers are up to 16 s old.' },
      counts: { ok: 2, unknown: 1 },
      causes: [],
    });
    expect(nextAlert(NO_ALERTS, cluster()).alert).toBeUndefined();
    // Old answers do not change the plan, because an action queries the members again before its command.
    expect(objectionsSinceConfirmation(confirmed, plan(), 0)).toEqual([]);
    poll(OVERLOADED);
    expect(freshnessAndVerdict()).toEqual(['live', 'ok']);
    expect(
      events()
        .slice(0, events().length - initialEventCount)
        .map(({ subject }) => subject.kind),
    ).toEqual(['cluster', 'cluster']);
  },
);

test.each([
  ['the process', 11_000, 2000, { ...NO_LOAD, lateMs: 11_000 }],
  ['the machine, which no monotonic clock shows', 120_000, 2000, NO_LOAD],
  ['the machine, within a long interval', 20_000, 60_000, NO_LOAD],
])(
  'after a suspension of %s, every instance is unknown until it is polled again',
  (_, pauseMs, intervalMs, load) => {
    const { poll, tick, waitSeconds, cluster, freshnessAndVerdict } = startConsole(
      SERVICE_WITH_CHECK,
      intervalMs,
    );
    tick(pauseMs, load);
    expect(freshnessAndVerdict()).toEqual([expect.stringMatching(/^stale /u), 'unknown']);
    expect(cluster().counts.ok).toBe(0);
    poll(load, ['node01']);
    waitSeconds(2, load);
    expect(cluster()).toMatchObject({ verdict: 'unknown', counts: { ok: 1 }, causes: [] });
    poll(load);
    waitSeconds(1, NO_LOAD);
    expect(freshnessAndVerdict()).toEqual(['live', 'ok']);
    expect(cluster().options.lag).toBeUndefined();
  },
);

test.each([2, 10, 60])(
  'the verdict stays ok if load stretches a poll interval of %i s threefold',
  (seconds) => {
    const { waitSeconds, freshnessAndVerdict } = startConsole(SERVICE_WITH_CHECK, seconds * 1000);
    waitSeconds(Math.ceil(3.3 * seconds), OVERLOADED);
    expect(freshnessAndVerdict()).toEqual(['live', 'ok']);
  },
);

test('when an overloaded console gets no responses for 20 s, the headline still names the known fault but calls the user impact unknown', () => {
  const { poll, waitSeconds, cluster } = startConsole();
  for (let count = 0; count < 8; count += 1) {
    waitSeconds(2, NO_LOAD);
    poll(NO_LOAD, undefined, 'node03');
  }
  const { sentence } = cluster().headline;
  waitSeconds(20, OVERLOADED);
  expect(cluster().headline).toMatchObject({
    verdict: 'degraded',
    sentence,
    users: 'User impact is not known: the answers are up to 20 s old.',
  });
});
