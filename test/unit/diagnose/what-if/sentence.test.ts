/**
 * Tests the forecast of what stopping an instance, a service or a node would do. The cluster is the built-in
 * PlasmaCloud topology, in which iam requires flaredb, which requires chainfire.
 */

import { describe, expect, test } from 'vitest';
import type { Stop, WhatIf } from '../../../../src/diagnose/what-if/forecast-types.ts';
import { whatIf } from '../../../../src/diagnose/what-if/what-if.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  passingProbe,
  unhealthyResponse,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../world.ts';

const instanceStop = (service: string, node: string): Stop => ({ kind: 'instance', service, node });
const forecastOf = (world: World, stop: Stop): WhatIf => whatIf(evaluateWorld(world), stop);
const healthyWorld = (nodes: number): World => afterPolls(worldWithNodes(nodes), 3);
const worldWithFaults = (nodes: number, responder: CheckResponder): World =>
  afterPolls(healthyWorld(nodes), 3, responder);

const refusedBy =
  (...ids: readonly string[]): CheckResponder =>
  ({ instance }, atMs) =>
    ids.includes(instance) ? failingProbe(atMs, 'refused') : undefined;

describe('the forecast of a stop', () => {
  test.each<readonly [string, World, Stop, string, WhatIf['severity']]>([
    [
      'is safe for one of three quorum members',
      healthyWorld(3),
      instanceStop('chainfire', 'node02'),
      'Safe: quorum stays 2 of 3, no user impact.',
      'safe',
    ],
    [
      'predicts a lost quorum for one of two members',
      afterPolls(worldWithNodes(2), 3, (target, atMs) => passingProbe(target, atMs, { cluster_size: 2 })),
      instanceStop('chainfire', 'node02'),
      "Breaks Chainfire's quorum: 1 of 2. New VMs, API logins, metrics, new networks and new volumes would fail.",
      'harm',
    ],
    [
      'predicts a lost quorum if another member is already down',
      worldWithFaults(3, refusedBy('flaredb@node03')),
      instanceStop('flaredb', 'node02'),
      "Breaks FlareDB's quorum: 1 of 3. New VMs, API logins, metrics, new networks and new volumes would fail.",
      'harm',
    ],
    [
      'predicts no change for an instance that is already down',
      worldWithFaults(3, refusedBy('iam@node03')),
      instanceStop('iam', 'node03'),
      'IAM on node03 is already down: nothing would change.',
      'nothing',
    ],
    [
      'is safe for an instance without dependants whose service also runs elsewhere',
      healthyWorld(3),
      instanceStop('fiberlb', 'node01'),
      'Safe: 2 of 3 FiberLB instances remain, no user impact.',
      'safe',
    ],
    [
      'predicts user impact for the last instance of a service',
      worldWithFaults(3, refusedBy('plasmavmc@node01', 'plasmavmc@node02')),
      instanceStop('plasmavmc', 'node03'),
      'No PlasmaVMC would be left. New VMs would fail. Metrics would be degraded.',
      'harm',
    ],
    [
      'predicts user impact for a whole service',
      healthyWorld(3),
      { kind: 'service', service: 'novanet' },
      'No NovaNET would be left. New VMs (derived) and new networks would fail.',
      'harm',
    ],
    [
      'predicts degraded pods but a held quorum for one of five nodes',
      healthyWorld(5),
      { kind: 'node', node: 'node04' },
      'Pods would be degraded. Quorum stays 4 of 5.',
      'harm',
    ],
    [
      'predicts no further impact for the last member of a lost quorum',
      worldWithFaults(3, (target, atMs) =>
        target.instance === 'chainfire@node01'
          ? unhealthyResponse(atMs, { status: 'degraded', raft: 'candidate' })
          : refusedBy('chainfire@node02', 'chainfire@node03')(target, atMs),
      ),
      instanceStop('chainfire', 'node01'),
      "Chainfire's quorum is already lost: 0 of 3 left. No further user impact.",
      'risk',
    ],
    [
      'is unknown for an unreachable node',
      worldWithFaults(3, ({ node }, atMs) => (node === 'node02' ? failingProbe(atMs, 'timeout') : undefined)),
      { kind: 'node', node: 'node02' },
      'node02 is unreachable: the effect of a stop is not known.',
      'unseen',
    ],
    [
      'is "safe as far as is known" while another node is unreachable',
      worldWithFaults(3, ({ node }, atMs) => (node === 'node02' ? failingProbe(atMs, 'timeout') : undefined)),
      instanceStop('fiberlb', 'node01'),
      'Safe as far as is known: 1 of 3 FiberLB instances remain, no user impact.',
      'safe',
    ],
  ])(
    'the forecast of a stop states the effect and the severity: the forecast %s',
    (_, world, stop, sentence, severity) => {
      expect(forecastOf(world, stop)).toMatchObject({ sentence, severity });
    },
  );

  test('a stop is forecast as a risk if the quorum would depend on members outside the inventory', () => {
    const world = afterPolls(worldWithNodes(3), 3, (target, atMs) =>
      passingProbe(target, atMs, { cluster_size: 5 }),
    );
    expect(forecastOf(world, instanceStop('chainfire', 'node02'))).toMatchObject({
      severity: 'risk',
      sentence: 'Chainfire keeps its quorum only if members outside this inventory vote: 2 of 5 seen.',
    });
  });

  test('if a stop leaves the quorum dependent on a member with no data yet, the forecast names that member', () => {
    const world = worldWithNodes(3);
    const nowMs = world.nowMs + 2000;
    const healthy = afterPolls(world, 1);
    const withoutNode03Data = withObservations(
      { ...world, nowMs },
      world.targets
        .filter(({ node }) => node !== 'node03')
        .flatMap((target) => {
          const result = healthy.facts.checks.get(target.id)?.last;
          return result === undefined ? [] : [{ kind: 'probe' as const, check: target.id, result }];
        }),
    );
    const forecast = forecastOf(withoutNode03Data, instanceStop('chainfire', 'node02'));
    expect(forecast).toMatchObject({
      severity: 'risk',
      sentence: 'Chainfire keeps its quorum only if node03 votes: 1 of 3 seen.',
    });
    expect(forecast.quorums[0]).toMatchObject({
      during: 1,
      becomes: 'unknown',
      unseen: ['node03'],
    });
  });
});

describe('the details of the forecast of a stop', () => {
  /** The instances on other nodes than the stopped one that are blocked during the stop, each with its blocker. */
  const blockedInstances = ({ during, cascades }: WhatIf): readonly string[] =>
    [...during.instances.values()].flatMap(({ id, node, blockedBy }) =>
      blockedBy && node !== cascades[0]?.node ? `${id} ${blockedBy.service}` : [],
    );

  test('the forecast of stopping a quorum leader counts the remaining votes and predicts no losses from the election', () => {
    const forecast = forecastOf(healthyWorld(3), instanceStop('chainfire', 'node01'));
    expect(forecast.quorums).toEqual([
      {
        service: 'chainfire',
        expected: 3,
        during: 2,
        was: 'held',
        becomes: 'held',
        unseen: [],
      },
      expect.objectContaining({ service: 'flaredb', during: 2 }),
    ]);
    expect(blockedInstances(forecast)).toEqual([]);
    expect(new Set(forecast.capabilities.map(({ during }) => during))).toEqual(new Set(['at-risk']));
  });

  test('the forecast of a stop lists the units that stop, in order, without those that stay up or are already down', () => {
    const names = ['chainfire', 'flaredb', 'iam', 'plasmavmc', 'chainfire-cluster-join'];
    const world = withSnapshot(healthyWorld(3), 'node02', [
      ...names.map((name) => makeUnit(name)),
      makeUnit('flaredb-cluster-join', { active: 'failed', sub: 'failed', result: 'exit-code' }),
      makeUnit('iam-initial-setup', { active: 'inactive', sub: 'dead', job: 17 }),
      makeUnit('cluster-health-check', { load: 'not-found', active: 'inactive', sub: 'dead' }),
    ]);
    const [cascade] = forecastOf(world, instanceStop('chainfire', 'node02')).cascades;
    expect(cascade?.stops.map(({ name }) => name)).toEqual([
      'iam-initial-setup',
      'iam',
      'flaredb',
      'chainfire-cluster-join',
      'chainfire',
    ]);
    expect(cascade?.leftDown).toHaveLength(4);
  });

  test('if a stop breaks a quorum, the forecast lists the running instances that lose a dependency', () => {
    const world = worldWithFaults(3, refusedBy('chainfire@node03'));
    const forecast = forecastOf(world, instanceStop('chainfire', 'node02'));
    expect(blockedInstances(forecast)).toEqual([
      'flaredb@node01 chainfire',
      'flaredb@node03 chainfire',
      'iam@node01 flaredb',
      'iam@node03 flaredb',
    ]);
  });
});
