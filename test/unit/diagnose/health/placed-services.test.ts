/**
 * Tests verdicts, next steps and hazards for a service that should run on only one node, which a cluster manager or a
 * script chooses. The service is ledger, and a triple such as `[running, DISABLED, DISABLED]` gives its state on the
 * nodes ash, birch and cedar.
 */

import { describe, expect, test } from 'vitest';
import { recommendedActions } from '../../../../src/act/plan/fix-steps.ts';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { plannedSteps } from '../../../../src/act/plan/steps.ts';
import { planRollout } from '../../../../src/act/rollout/plan.ts';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import { diffEvents } from '../../../../src/history/events.ts';
import type { Verb } from '../../../../src/model/actions/verbs.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';
import { topologyFromYaml } from '../shop.ts';
import {
  advanceClock,
  afterPolls,
  evaluateWorld,
  makeUnit,
  NODE_CLOCK_MS,
  refuseConnections,
  START_MS,
  type World,
  withObservations,
  withSnapshot,
  worldWithTopology,
} from '../world.ts';

const NODES = ['ash', 'birch', 'cedar'];
type Facts = Partial<UnitFacts>;

const STOPPED: Facts = { active: 'inactive', sub: 'dead' };
const DISABLED: Facts = { ...STOPPED, unitFile: 'disabled' };
const FAILED: Facts = { active: 'failed', sub: 'failed', result: 'exit-code', unitFile: 'disabled' };
/** Started by a person or a script, long ago. */
const STARTED_BY_HAND: Facts = { unitFile: 'disabled', activeEnterMs: 1000 };
/** Running, and started by Pacemaker. */
const MANAGED: Facts = { ...STARTED_BY_HAND, manager: 'Pacemaker' };

/** Three nodes with ledger, a shop that wants it, and these other services. */
const siteWith = (...others: readonly string[]): World => {
  const services = [
    '{ name: ledger, unit: ledger.service, impact: [{ severity: lost, text: No bookings }] }',
    '{ name: shop, unit: shop.service, wants: [ledger.service] }',
    ...others.map((name) => `{ name: ${name}, unit: ${name}.service }`),
  ];
  const world = worldWithTopology(topologyFromYaml(`{ name: x, services: [${services.join(', ')}] }`), {
    nodes: 3,
  });
  const nodes = world.inventory.nodes.map((node, index) => ({ ...node, name: NODES[index] ?? '' }));
  const connections = new Map(NODES.map((node) => [node, { state: 'up', sinceMs: START_MS } as const]));
  return { ...world, inventory: { ...world.inventory, nodes }, facts: { ...world.facts, connections } };
};
const pacemaker = siteWith('corosync', 'pacemaker');

type LedgerStates = readonly [
  ash: Facts,
  birch: Facts,
  cedar: Facts,
  onAsh?: Readonly<Record<string, Facts>>,
];

/** The evaluation after these states of ledger, 10 s apart. All other units run, unless `onAsh` says otherwise. */
const evaluateSequence = (site: World, ...sequence: readonly LedgerStates[]): Cluster =>
  evaluateWorld(
    sequence.reduce((before, states) => {
      const next = NODES.reduce(
        (world, node, index) => {
          const factsOf = (name: string) =>
            name === 'ledger' ? states[index] : index === 0 ? states[3]?.[name] : {};
          const units = site.topology.services.map(({ name }) => makeUnit(name, factsOf(name)));
          return withSnapshot(world, node, units, NODE_CLOCK_MS + world.nowMs - START_MS);
        },
        advanceClock(before, 10_000),
      );
      return { ...next, previous: evaluateWorld(next) };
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
])(
  'the cluster manager of a unit is recognised by its runtime drop-in (drop-ins: %s, manager: %s)',
  (paths, manager) => {
    const [facts] = parseShow(`Id=a.service\nActiveState=active\nSubState=running\nDropInPaths=${paths}\n\n`);
    expect(facts).toMatchObject({ manager });
  },
);

test('the closed port on the node that a service has left is no sign of a fault', () => {
  const ledger = '{ name: ledger, unit: ledger.service, checks: [{ id: port, kind: tcp, port: 80 }] }';
  const site = worldWithTopology(topologyFromYaml(`{ name: x, services: [${ledger}] }`), { nodes: 2 });
  const runningOn = (world: World, node: string): World =>
    ['node01', 'node02'].reduce(
      (next, name) => withSnapshot(next, name, [makeUnit('ledger', name === node ? MANAGED : DISABLED)]),
      world,
    );
  const before = afterPolls(runningOn(site, 'node01'), 3, refuseConnections('ledger@node02'));
  const moved = afterPolls(runningOn(before, 'node02'), 3, refuseConnections('ledger@node01'));
  expect(evaluateWorld(moved).findings).toEqual([]);
});

describe.each([
  ['Pacemaker', pacemaker, MANAGED],
  ['a script', siteWith(), STARTED_BY_HAND],
])('a single-copy service whose node is chosen by %s', (_, site, running) => {
  test('a single-copy service is healthy while running on one node, and a move to another node is logged as an event', () => {
    const before = evaluateSequence(site, [running, DISABLED, DISABLED]);
    const moved = evaluateSequence(site, [running, DISABLED, DISABLED], [DISABLED, running, DISABLED]);
    for (const cluster of [before, moved]) {
      expect(cluster.headline).toMatchObject({ verdict: 'ok' });
      expect(cluster.headline.cause).toBeUndefined();
      expect(plannedSteps(cluster)).toEqual([]);
    }
    expect(reasonText(moved.services.get('ledger')?.reason)).toMatch(/^on birch/);
    expect(diffEvents(before, moved, 0).map(({ reason }) => reason)).toEqual(['moved from ash to birch']);
  });

  test('a single-copy service that has failed on one node but runs on another causes a warning, and the cluster stays ok', () => {
    const cluster = evaluateSequence(site, [FAILED, running, DISABLED]);
    expect(cluster.headline.sentence).toBe('ledger has failed on ash.');
    expect([cluster.verdict, recommendedActions(cluster)]).toEqual(['ok', []]);
  });

  test.each<[string, LedgerStates[], string]>([
    [
      'stopped',
      [
        [running, DISABLED, DISABLED],
        [DISABLED, DISABLED, DISABLED],
      ],
      'stopped ledger on ash',
    ],
    [
      'failed',
      [
        [running, DISABLED, DISABLED],
        [FAILED, FAILED, DISABLED],
      ],
      'failed ledger on ash, birch',
    ],
    ['never seen to run', [[DISABLED, DISABLED, DISABLED]], 'stopped ledger on ash, birch, cedar'],
  ])(
    'a single-copy service that runs nowhere is down, and no automatic fix is proposed: %s',
    (_name, sequence, cause) => {
      const cluster = evaluateSequence(site, ...sequence);
      expect([cluster.verdict, ...causes(cluster)]).toEqual(['down', cause]);
      expect(cluster.headline.users).toContain('No bookings');
      expect(recommendedActions(cluster)).toEqual([]);
      expect(plannedSteps(cluster).at(-1)?.why).toMatch(/Pacemaker .* may run it twice|is disabled on/);
    },
  );

  test('a single-copy service that is stopped on one node is unknown until the other nodes have answered', () => {
    const cluster = evaluateWorld(withSnapshot(site, 'birch', [makeUnit('ledger', DISABLED)]));
    expect([cluster.services.get('ledger')?.verdict, ...causes(cluster)]).toEqual(['unknown']);
  });

  test('a single-copy service is down when its only running copy is frozen, although standbys exist', () => {
    const cluster = evaluateSequence(site, [{ ...running, isFrozen: true }, DISABLED, DISABLED]);
    expect(cluster.services.get('ledger')?.verdict).toBe('down');
    expect(cluster.headline.users).toContain('No bookings');
  });

  test('a single-copy service that runs on two nodes is reported as a fault until the second copy stops', () => {
    const sequence: LedgerStates[] = [
      [running, DISABLED, DISABLED],
      [running, STARTED_BY_HAND, DISABLED],
      [running, STARTED_BY_HAND, DISABLED],
    ];
    const cluster = evaluateSequence(site, ...sequence);
    expect(cluster.headline.sentence).toBe('ledger runs more than once: on ash and birch.');
    expect(recommendedActions(cluster)).toEqual([]);
    expect(evaluateSequence(site, ...sequence, [running, DISABLED, DISABLED]).verdict).toBe('ok');
  });

  test('a single-copy service that was started on both sides of a split is reported as a duplicate', () => {
    const cluster = evaluateSequence(
      site,
      [running, DISABLED, DISABLED],
      [running, running, DISABLED],
      [running, running, DISABLED],
    );
    expect(causes(cluster)).toEqual(['duplicate-instance ledger on ash, birch']);
  });

  test('a single-copy service is not reported as a duplicate when the new node reports a move before the old node', () => {
    const justStarted = { ...running, activeEnterMs: NODE_CLOCK_MS + 19_000 };
    const sequence: LedgerStates[] = [
      [running, DISABLED, DISABLED],
      [running, justStarted, DISABLED],
    ];
    expect(evaluateSequence(site, ...sequence).verdict).toBe('ok');
    expect(evaluateSequence(site, ...sequence, [DISABLED, justStarted, DISABLED]).verdict).toBe('ok');
  });

  test('a rollout restarts a single-copy service on its active node alone, and a start on a standby requires the typed name', () => {
    const cluster = evaluateSequence(site, [DISABLED, running, DISABLED]);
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

  test('restarting a unit is a hazard if its Wants= would start a second copy of a single-copy service', () => {
    const cluster = evaluateSequence(site, [DISABLED, running, DISABLED]);
    expect(plan(cluster, 'restart', 'ash', 'shop').hazards?.join()).toContain('ledger');
    expect(plan(cluster, 'restart', 'birch', 'shop').hazards).toBeUndefined();
  });
});

describe('Pacemaker', () => {
  const cluster = evaluateSequence(pacemaker, [MANAGED, DISABLED, DISABLED]);

  test.each<[Verb, string]>([
    ['restart', 'ash'],
    ['stop', 'ash'],
    ['kill', 'ash'],
    ['start', 'birch'],
    ['restart', 'birch'],
  ])(
    'a manual action on a Pacemaker resource is a hazard that requires the typed name (%s on %s)',
    (verb, node) => {
      expect(plan(cluster, verb, node)).toMatchObject({
        confirmationText: 'ledger',
        hazards: [expect.stringContaining('Pacemaker decides where ledger runs')],
      });
    },
  );

  test('when an enabled Pacemaker resource is stopped on all nodes, the headline names Pacemaker and no automatic fix is proposed', () => {
    const stopped = { ...STOPPED, unitFile: 'enabled' };
    const down = evaluateSequence(
      pacemaker,
      [{ ...MANAGED, unitFile: 'enabled' }, stopped, stopped],
      [stopped, stopped, stopped],
    );
    expect(down.headline.sentence).toContain('Pacemaker runs it on no node');
    expect(recommendedActions(down)).toEqual([]);
  });

  test('no automatic fix is proposed for a crash-looping Pacemaker resource', () => {
    const looping = {
      ...MANAGED,
      active: 'activating',
      sub: 'auto-restart',
      result: 'exit-code',
      restarts: 3,
    };
    expect(recommendedActions(evaluateSequence(pacemaker, [looping, DISABLED, DISABLED]))).toEqual([]);
  });

  test.each(['pacemaker', 'corosync'])(
    'restarting a cluster manager daemon (%s) is a hazard even on a node that runs no resource',
    (name) => {
      expect(plan(cluster, 'restart', 'ash', name).hazards).toEqual([
        'Pacemaker stops or moves what it runs on ash',
      ]);
      expect(plan(cluster, 'restart', 'birch', name).confirmationText).toBe(name);
    },
  );

  test('a stopped Pacemaker is restarted by the automatic fix without a hazard', () => {
    const stopped = evaluateSequence(pacemaker, [DISABLED, MANAGED, DISABLED, { pacemaker: STOPPED }]);
    expect(recommendedActions(stopped)).toEqual([{ verb: 'restart', target: target('ash', 'pacemaker') }]);
    expect(plan(stopped, 'restart', 'ash', 'pacemaker').hazards).toBeUndefined();
  });

  test('a cloned Pacemaker resource is healthy on several nodes, and the cluster is degraded when one copy stops', () => {
    const grown: LedgerStates[] = [
      [MANAGED, MANAGED, DISABLED],
      [MANAGED, MANAGED, MANAGED],
    ];
    expect(evaluateSequence(pacemaker, ...grown).headline.verdict).toBe('ok');
    const missingOneCopy = evaluateSequence(pacemaker, ...grown, [MANAGED, DISABLED, MANAGED]);
    expect([
      missingOneCopy.verdict,
      ...causes(missingOneCopy),
      ...recommendedActions(missingOneCopy),
    ]).toEqual(['degraded', 'stopped ledger on birch']);
  });

  test('a Pacemaker resource on two nodes is a duplicate, not a clone, after a move or while Pacemaker is stopped on one of those nodes', () => {
    const duplicateCauses = ['duplicate-instance ledger on ash, birch'];
    expect(
      causes(
        evaluateSequence(
          pacemaker,
          [MANAGED, DISABLED, DISABLED],
          [DISABLED, MANAGED, DISABLED],
          [MANAGED, MANAGED, DISABLED],
        ),
      ),
    ).toEqual(duplicateCauses);
    expect(
      causes(evaluateSequence(pacemaker, [MANAGED, MANAGED, DISABLED, { pacemaker: STOPPED }])),
    ).toContain(duplicateCauses[0]);
  });
});

describe('a service without a cluster manager', () => {
  const enabled = { unitFile: 'enabled' };

  test('a disabled service that was started by hand on all nodes is reported as stopped when one instance stops', () => {
    expect(
      evaluateSequence(siteWith(), [STARTED_BY_HAND, STARTED_BY_HAND, STARTED_BY_HAND]).headline.verdict,
    ).toBe('ok');
    expect(
      plan(
        evaluateSequence(siteWith(), [STARTED_BY_HAND, STARTED_BY_HAND, STARTED_BY_HAND]),
        'restart',
        'ash',
      ).confirmationText,
    ).toBeUndefined();
    expect(
      causes(
        evaluateSequence(
          siteWith(),
          [STARTED_BY_HAND, STARTED_BY_HAND, STARTED_BY_HAND],
          [STARTED_BY_HAND, DISABLED, STARTED_BY_HAND],
        ),
      ),
    ).toEqual(['stopped ledger on birch']);
  });

  test('a disabled service stays healthy when started by hand on one node and then on the other two', () => {
    const justStarted = { ...STARTED_BY_HAND, activeEnterMs: NODE_CLOCK_MS + 1000 };
    expect(
      evaluateSequence(siteWith(), [justStarted, DISABLED, DISABLED], [justStarted, justStarted, justStarted])
        .verdict,
    ).toBe('ok');
  });

  test('the automatic fix restarts a stopped, unmanaged unit that is enabled, but leaves a disabled unit stopped', () => {
    const stopped = evaluateSequence(pacemaker, [enabled, { ...STOPPED, ...enabled }, enabled]);
    expect(recommendedActions(stopped)).toEqual([{ verb: 'restart', target: target('birch') }]);
    const disabled = evaluateSequence(siteWith(), [enabled, DISABLED, enabled]);
    expect([causes(disabled), recommendedActions(disabled)]).toEqual([['stopped ledger on birch'], []]);
    expect(plannedSteps(disabled)[0]?.why).toContain('ledger is disabled on birch');
  });

  test('a disabled unit that another unit pulls in with Wants= is reported as stopped when one instance is inactive', () => {
    const response = [
      {
        unit: 'shop.service',
        requires: [],
        wants: ['ledger.service'],
        bindsTo: [],
        after: [],
      },
    ];
    const site = withObservations(
      siteWith(),
      NODES.map((node) => ({ kind: 'relations', node, response })),
    );
    expect(causes(evaluateSequence(site, [STARTED_BY_HAND, DISABLED, STARTED_BY_HAND]))).toEqual([
      'stopped ledger on birch',
    ]);
  });
});

test('restarting a stopped unit without [Install] is a hazard while it runs on another node', () => {
  const running = { unitFile: 'static' };
  const off = { ...STOPPED, unitFile: 'static' };
  expect(plan(evaluateSequence(siteWith(), [running, off, off]), 'restart', 'birch').hazards).toEqual([
    'ledger is stopped on birch, and runs elsewhere: it may be meant to run once',
  ]);
  expect(plan(evaluateSequence(siteWith(), [off, off, off]), 'restart', 'birch').hazards).toBeUndefined();
});
