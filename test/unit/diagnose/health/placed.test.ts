/** Services whose node a cluster manager or a person chooses: their verdicts, steps and hazards. */
import { describe, expect, test } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { plannedSteps } from '../../../../src/act/plan/steps.ts';
import { fixActions } from '../../../../src/act/rollout/fix.ts';
import { planRollout } from '../../../../src/act/rollout/plan.ts';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import { diffEvents } from '../../../../src/history/events.ts';
import type { Verb } from '../../../../src/model/actions/verbs.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';
import { topologyOf } from '../shop.ts';
import { judged, later, looked, START, seen, unit, type World, worldOf } from '../world.ts';

const NODES = ['ash', 'birch', 'cedar'];
type Facts = Partial<UnitFacts>;

const STOPPED: Facts = { active: 'inactive', sub: 'dead' };
const OFF: Facts = { ...STOPPED, unitFile: 'disabled' };
const FAILED: Facts = { active: 'failed', sub: 'failed', result: 'exit-code', unitFile: 'disabled' };
/** Started by a person or a script, long ago. */
const ON: Facts = { unitFile: 'disabled', activeEnterMs: 1000 };
const HELD: Facts = { ...ON, manager: 'Pacemaker' };

/** Three nodes with ledger, a shop that wants it, and these other services. */
const siteWith = (...others: readonly string[]): World => {
  const services = [
    '{ name: ledger, unit: ledger.service, impact: [{ severity: lost, text: No bookings }] }',
    '{ name: shop, unit: shop.service, wants: [ledger.service] }',
    ...others.map((name) => `{ name: ${name}, unit: ${name}.service }`),
  ];
  const world = worldOf(3, undefined, topologyOf(`{ name: x, services: [${services.join(', ')}] }`));
  const nodes = world.inventory.nodes.map((node, at) => ({ ...node, name: NODES[at] ?? '' }));
  const connections = new Map(NODES.map((node) => [node, { state: 'up', sinceMs: START } as const]));
  return { ...world, inventory: { ...world.inventory, nodes }, facts: { ...world.facts, connections } };
};
const pacemaker = siteWith('corosync', 'pacemaker');

type Look = readonly [ash: Facts, birch: Facts, cedar: Facts, onAsh?: Readonly<Record<string, Facts>>];

/** The judgement after these states of ledger, 10 s apart. All other units run, unless `onAsh` says otherwise. */
const judgedAfter = (site: World, ...looks: readonly Look[]): Cluster =>
  judged(
    looks.reduce((before, look) => {
      const next = NODES.reduce(
        (world, node, at) => {
          const factsOf = (name: string) => (name === 'ledger' ? look[at] : at === 0 ? look[3]?.[name] : {});
          const units = site.topology.services.map(({ name }) => unit(name, factsOf(name)));
          return looked(world, node, units, 1_000_000 + world.nowMs - START);
        },
        later(before, 10_000),
      );
      return { ...next, previous: judged(next) };
    }, site),
  );

const target = (node: string, service = 'ledger') => ({ kind: 'instance', service, node }) as const;
const plan = (cluster: Cluster, verb: Verb, node: string, service?: string) =>
  planAction({ cluster, sudo: false, verb, target: target(node, service) });
const causes = ({ causes: all }: Cluster) => all.map(({ kind, where }) => `${kind} ${where}`);

test.each([
  ['/run/systemd/system/a.service.d/50-pacemaker.conf', 'Pacemaker'],
  ['/etc/systemd/system/a.service.d/x.conf /run/systemd/system/a.service.d/reactor.conf', 'drbd-reactor'],
  ['/etc/systemd/system/a.service.d/50-pacemaker.conf', undefined],
  ['/run/systemd/system/a.service.d/my-reactor.conf', undefined],
])('the drop-ins %s prove the manager %s', (paths, manager) => {
  const [facts] = parseShow(`Id=a.service\nActiveState=active\nSubState=running\nDropInPaths=${paths}\n\n`);
  expect(facts).toMatchObject({ manager });
});

describe.each([
  ['Pacemaker', pacemaker, HELD],
  ['a script', siteWith(), ON],
])('a unit that %s places', (_, site, runs) => {
  test('is healthy on one node, and its move is an event', () => {
    const before = judgedAfter(site, [runs, OFF, OFF]);
    const moved = judgedAfter(site, [runs, OFF, OFF], [OFF, runs, OFF]);
    for (const cluster of [before, moved]) {
      expect(cluster.headline).toMatchObject({ verdict: 'ok' });
      expect(cluster.headline.cause).toBeUndefined();
      expect(plannedSteps(cluster)).toEqual([]);
    }
    expect(reasonText(moved.services.get('ledger')?.reason)).toMatch(/^on birch/);
    expect(diffEvents(before, moved, 0).map(({ reason }) => reason)).toEqual(['moved from ash to birch']);
  });

  test('is only a warning where it has failed, while it runs elsewhere', () => {
    const cluster = judgedAfter(site, [FAILED, runs, OFF]);
    expect(cluster.headline.sentence).toBe('ledger has failed on ash.');
    expect([cluster.verdict, fixActions(cluster)]).toEqual(['ok', []]);
  });

  test.each<[string, Look[], string]>([
    [
      'stopped',
      [
        [runs, OFF, OFF],
        [OFF, OFF, OFF],
      ],
      'stopped ledger on ash',
    ],
    [
      'failed',
      [
        [runs, OFF, OFF],
        [FAILED, FAILED, OFF],
      ],
      'failed ledger on ash, birch',
    ],
    ['never seen to run', [[OFF, OFF, OFF]], 'stopped ledger on ash, birch, cedar'],
  ])('is down when it runs nowhere, and no step starts it: %s', (_name, looks, cause) => {
    const cluster = judgedAfter(site, ...looks);
    expect([cluster.verdict, ...causes(cluster)]).toEqual(['down', cause]);
    expect(cluster.headline.users).toContain('No bookings');
    expect(fixActions(cluster)).toEqual([]);
    expect(plannedSteps(cluster).at(-1)?.why).toMatch(/Pacemaker .* may run it twice|is disabled on/);
  });

  test('is not known to be down before all nodes have answered', () => {
    const cluster = judged(looked(site, 'birch', [unit('ledger', OFF)]));
    expect([cluster.services.get('ledger')?.verdict, ...causes(cluster)]).toEqual(['unknown']);
  });

  test('is down when its only copy hangs, whatever stands by', () => {
    const cluster = judgedAfter(site, [{ ...runs, isFrozen: true }, OFF, OFF]);
    expect(cluster.services.get('ledger')?.verdict).toBe('down');
    expect(cluster.headline.users).toContain('No bookings');
  });

  test('has a fault when a second copy runs, until one is stopped', () => {
    const looks: Look[] = [
      [runs, OFF, OFF],
      [runs, ON, OFF],
      [runs, ON, OFF],
    ];
    const cluster = judgedAfter(site, ...looks);
    expect(cluster.headline.sentence).toBe('ledger runs more than once: on ash and birch.');
    expect(fixActions(cluster)).toEqual([]);
    expect(judgedAfter(site, ...looks, [runs, OFF, OFF]).verdict).toBe('ok');
  });

  test('has a fault when both sides of a split have started it', () => {
    const cluster = judgedAfter(site, [runs, OFF, OFF], [runs, runs, OFF], [runs, runs, OFF]);
    expect(causes(cluster)).toEqual(['duplicate ledger on ash, birch']);
  });

  test('is not taken for two copies while a move is seen on one node first', () => {
    const fresh = { ...runs, activeEnterMs: 1_019_000 };
    const looks: Look[] = [
      [runs, OFF, OFF],
      [runs, fresh, OFF],
    ];
    expect(judgedAfter(site, ...looks).verdict).toBe('ok');
    expect(judgedAfter(site, ...looks, [OFF, fresh, OFF]).verdict).toBe('ok');
  });

  test('is restarted only where it runs, and only with its name', () => {
    const cluster = judgedAfter(site, [OFF, runs, OFF]);
    const targets = NODES.map((node) => target(node));
    const rollout = planRollout({
      cluster,
      sudo: false,
      verb: 'restart',
      name: 'ledger',
      batch: 1,
      targets,
    });
    expect(rollout.steps.map((step) => [step.plan.target.node, step.plan.hazards?.length])).toEqual([
      ['birch', 1],
    ]);
    expect(rollout.leftOut.map((one) => one.target.node)).toEqual(['ash', 'cedar']);
    expect(plan(cluster, 'start', 'ash')).toMatchObject({ confirmationText: 'ledger', refusals: [] });
  });

  test('is not started by a plain yes to the restart of a unit that wants it', () => {
    const cluster = judgedAfter(site, [OFF, runs, OFF]);
    expect(plan(cluster, 'restart', 'ash', 'shop').hazards?.join()).toContain('ledger');
    expect(plan(cluster, 'restart', 'birch', 'shop').hazards).toBeUndefined();
  });
});

describe('Pacemaker', () => {
  const cluster = judgedAfter(pacemaker, [HELD, OFF, OFF]);

  test.each<[Verb, string]>([
    ['restart', 'ash'],
    ['stop', 'ash'],
    ['kill', 'ash'],
    ['start', 'birch'],
    ['restart', 'birch'],
  ])('is named before a %s on %s', (verb, node) => {
    expect(plan(cluster, verb, node)).toMatchObject({
      confirmationText: 'ledger',
      hazards: [expect.stringContaining('Pacemaker decides where ledger runs')],
    });
  });

  test('is named when it has stopped a unit that is enabled', () => {
    const stopped = { ...STOPPED, unitFile: 'enabled' };
    const down = judgedAfter(
      pacemaker,
      [{ ...HELD, unitFile: 'enabled' }, stopped, stopped],
      [stopped, stopped, stopped],
    );
    expect(down.headline.sentence).toContain('Pacemaker runs it on no node');
    expect(fixActions(down)).toEqual([]);
  });

  test('gets no rerun of a unit that it has started, and that keeps failing', () => {
    const looping = { ...HELD, active: 'activating', sub: 'auto-restart', result: 'exit-code', restarts: 3 };
    expect(fixActions(judgedAfter(pacemaker, [looping, OFF, OFF]))).toEqual([]);
  });

  test.each(['pacemaker', 'corosync'])(
    'takes its resources along when %s restarts, also unseen ones',
    (name) => {
      expect(plan(cluster, 'restart', 'ash', name).hazards).toEqual([
        'Pacemaker stops or moves what it runs on ash',
      ]);
      expect(plan(cluster, 'restart', 'birch', name).confirmationText).toBe(name);
    },
  );

  test('is started again with a plain yes', () => {
    const stopped = judgedAfter(pacemaker, [OFF, HELD, OFF, { pacemaker: STOPPED }]);
    expect(fixActions(stopped)).toEqual([{ verb: 'restart', target: target('ash', 'pacemaker') }]);
    expect(plan(stopped, 'restart', 'ash', 'pacemaker').hazards).toBeUndefined();
  });

  test('may run a clone on several nodes, whose lost copy is a fault', () => {
    const grown: Look[] = [
      [HELD, HELD, OFF],
      [HELD, HELD, HELD],
    ];
    expect(judgedAfter(pacemaker, ...grown).headline.verdict).toBe('ok');
    const short = judgedAfter(pacemaker, ...grown, [HELD, OFF, HELD]);
    expect([short.verdict, ...causes(short), ...fixActions(short)]).toEqual([
      'degraded',
      'stopped ledger on birch',
    ]);
  });

  test('runs twice what it has moved before, or has left behind when it died', () => {
    const twice = ['duplicate ledger on ash, birch'];
    expect(causes(judgedAfter(pacemaker, [HELD, OFF, OFF], [OFF, HELD, OFF], [HELD, HELD, OFF]))).toEqual(
      twice,
    );
    expect(causes(judgedAfter(pacemaker, [HELD, HELD, OFF, { pacemaker: STOPPED }]))).toContain(twice[0]);
  });
});

describe('a service that nobody places', () => {
  const enabled = { unitFile: 'enabled' };

  test('has a fault where it is stopped, also if it ran disabled on all nodes', () => {
    expect(judgedAfter(siteWith(), [ON, ON, ON]).headline.verdict).toBe('ok');
    expect(plan(judgedAfter(siteWith(), [ON, ON, ON]), 'restart', 'ash').confirmationText).toBeUndefined();
    expect(causes(judgedAfter(siteWith(), [ON, ON, ON], [ON, OFF, ON]))).toEqual(['stopped ledger on birch']);
  });

  test('may be started on one node after the other', () => {
    const fresh = { ...ON, activeEnterMs: 1_001_000 };
    expect(judgedAfter(siteWith(), [fresh, OFF, OFF], [fresh, fresh, fresh]).verdict).toBe('ok');
  });

  test('is started by the fix where it is enabled, beside Pacemaker too, and never where it is disabled', () => {
    const stopped = judgedAfter(pacemaker, [enabled, { ...STOPPED, ...enabled }, enabled]);
    expect(fixActions(stopped)).toEqual([{ verb: 'restart', target: target('birch') }]);
    const disabled = judgedAfter(siteWith(), [enabled, OFF, enabled]);
    expect([causes(disabled), fixActions(disabled)]).toEqual([['stopped ledger on birch'], []]);
    expect(plannedSteps(disabled)[0]?.why).toContain('ledger is disabled on birch');
  });

  test('has a fault where it is stopped, if an enabled unit starts it at boot', () => {
    const response = [
      {
        unit: 'shop.service',
        requires: [],
        wants: ['ledger.service'],
        bindsTo: [],
        after: [],
      },
    ];
    const site = seen(
      siteWith(),
      NODES.map((node) => ({ kind: 'relations', node, response })),
    );
    expect(causes(judgedAfter(site, [ON, OFF, ON]))).toEqual(['stopped ledger on birch']);
  });
});

test('a restart of a stopped unit without [Install] needs the name while it runs elsewhere', () => {
  const runs = { unitFile: 'static' };
  const off = { ...STOPPED, unitFile: 'static' };
  expect(plan(judgedAfter(siteWith(), [runs, off, off]), 'restart', 'birch').hazards).toEqual([
    'ledger is stopped on birch, and runs elsewhere: it may be meant to run once',
  ]);
  expect(plan(judgedAfter(siteWith(), [off, off, off]), 'restart', 'birch').hazards).toBeUndefined();
});
