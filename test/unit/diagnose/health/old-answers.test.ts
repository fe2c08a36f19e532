/** The console's own lag excuses the cluster from an alarm, and earns no green. */
import { expect, test } from 'vitest';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { NO_ALERTS, nextAlert } from '../../../../src/commands/console/alerts.ts';
import type { ConsoleLoad } from '../../../../src/model/cluster.ts';
import { createAppStore } from '../../../../src/state/store.ts';
import { headerTimeOf } from '../../../../src/views/frame/header-text.ts';
import { topologyOf } from '../shop.ts';
import { fail, OPTIONS, pass, START, unit, worldOf } from '../world.ts';

const AT_REST: ConsoleLoad = { lateShare: 0, lateMs: 0, behindMs: 0, cpuShare: 0 };
const STARVED: ConsoleLoad = { lateShare: 0.95, lateMs: 28_000, behindMs: 20_000, cpuShare: 0.01 };
const CHECKED = '{ name: web, unit: web.service, checks: [{ id: port, kind: tcp, port: 80 }] }';
const UNCHECKED = '{ name: web, unit: web.service }';

/** A console that has seen three healthy nodes. */
const consoleOf = (service = CHECKED, intervalMs = 2000) => {
  const { topology, inventory, targets } = worldOf(
    3,
    undefined,
    topologyOf(`name: site\nservices: [${service}]`),
  );
  const mode = { readOnly: false, source: 'live' } as const;
  const options = { ...OPTIONS, intervalMs };
  const store = createAppStore({ topology, inventory, options, mode, nowMs: START, timeZone: 0 });
  const all = inventory.nodes.map(({ name }) => name);
  const ask = (load: ConsoleLoad, nodes = all, down = ''): void => {
    const { nowMs } = store.getState();
    const observations = nodes.flatMap((node) => [
      { kind: 'connection', node, connection: { state: 'up', sinceMs: START } } as const,
      { kind: 'units', node, snapshot: { atMs: nowMs, monotonicMs: nowMs, units: [unit('web')] } } as const,
      ...targets
        .filter((target) => target.node === node)
        .map((target) => {
          const result = node === down ? fail(nowMs, 'refused') : pass(target, nowMs);
          return { kind: 'probe', check: target.id, result } as const;
        }),
    ]);
    store.dispatch({ kind: 'observed', observations, nowMs, load });
  };
  const tick = (afterMs: number, load: ConsoleLoad): void =>
    store.dispatch({ kind: 'tick', nowMs: store.getState().nowMs + afterMs, load });
  const run = (seconds: number, load: ConsoleLoad): void => {
    for (let second = 0; second < seconds; second += 1) tick(1000, load);
  };
  ask(AT_REST);
  const cluster = () => store.getState().cluster;
  const top = () => [headerTimeOf(store.getState())[1]?.[0], cluster().headline.verdict];
  const target = { kind: 'instance', service: 'web', node: 'node01' } as const;
  const plan = () => planAction({ verb: 'restart', target, cluster: cluster(), sudo: false });
  return { ask, tick, run, cluster, top, plan, events: () => store.getState().events };
};

test.each([CHECKED, UNCHECKED])(
  'on a starved host, one silent node ends the green after 15 s: %s',
  (service) => {
    const { ask, run, cluster, top, plan, events } = consoleOf(service);
    const known = events().length;
    run(15, STARVED);
    expect(top()).toEqual(['live', 'ok']);
    const confirmed = plan();
    expect(confirmed.confirmationText).toBeUndefined();
    run(1, STARVED);
    ask(STARVED, ['node01', 'node02']);
    expect(top()).toEqual(['stale 16 s', 'unknown']);
    expect(cluster()).toMatchObject({
      headline: { sentence: 'The state is not known: the answers are up to 16 s old.' },
      counts: { ok: 2, unknown: 1 },
      causes: [],
    });
    expect(nextAlert(NO_ALERTS, cluster()).alert).toBeUndefined();
    // Old answers do not change the plan, because an action queries the members again before its command.
    expect(objectionsSinceConfirmation(confirmed, plan(), 0)).toEqual([]);
    ask(STARVED);
    expect(top()).toEqual(['live', 'ok']);
    expect(
      events()
        .slice(0, events().length - known)
        .map(({ subject }) => subject.kind),
    ).toEqual(['cluster', 'cluster']);
  },
);

test.each([
  ['the process', 11_000, 2000, { ...AT_REST, lateMs: 11_000 }],
  ['the machine, which no monotonic clock shows', 120_000, 2000, AT_REST],
  ['the machine, within a long interval', 20_000, 60_000, AT_REST],
])('after a pause of %s, all is unknown until it is asked again', (_, pauseMs, intervalMs, load) => {
  const { ask, tick, run, cluster, top } = consoleOf(CHECKED, intervalMs);
  tick(pauseMs, load);
  expect(top()).toEqual([expect.stringMatching(/^stale /u), 'unknown']);
  expect(cluster().counts.ok).toBe(0);
  ask(load, ['node01']);
  run(2, load);
  expect(cluster()).toMatchObject({ verdict: 'unknown', counts: { ok: 1 }, causes: [] });
  ask(load);
  run(1, AT_REST);
  expect(top()).toEqual(['live', 'ok']);
  expect(cluster().options.lag).toBeUndefined();
});

test.each([2, 10, 60])('an interval of %i s that is stretched three times stays green', (seconds) => {
  const { run, top } = consoleOf(CHECKED, seconds * 1000);
  run(Math.ceil(3.3 * seconds), STARVED);
  expect(top()).toEqual(['live', 'ok']);
});

test('a fault stays in the headline, which no longer says that users are spared', () => {
  const { ask, run, cluster } = consoleOf();
  for (let poll = 0; poll < 8; poll += 1) {
    run(2, AT_REST);
    ask(AT_REST, undefined, 'node03');
  }
  const { sentence } = cluster().headline;
  run(20, STARVED);
  expect(cluster().headline).toMatchObject({
    verdict: 'degraded',
    sentence,
    users: 'User impact is not known: the answers are up to 20 s old.',
  });
});
