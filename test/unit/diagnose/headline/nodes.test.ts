/**
 * Tests the headline for nodes that cannot be read over ssh, and for failed units that belong to no watched service.
 * Neither may be reported as healthy.
 */

import { describe, expect, test } from 'vitest';
import { NO_ALERTS, nextAlert } from '../../../../src/commands/console/alerts.ts';
import { EMPTY_DISCOVERY } from '../../../../src/discovery/to-topology.ts';
import { emptyFacts } from '../../../../src/facts/fold-facts.ts';
import { MAX_FAILED_UNITS } from '../../../../src/model/collector-results.ts';
import type { SshFailureKind } from '../../../../src/model/observation.ts';
import { blindSpotListOf } from '../../../../src/state/derived.ts';
import { initialState } from '../../../../src/state/store.ts';
import { quietNotesOf } from '../../../../src/views/frame/summary.ts';
import { unreachableNode } from '../../../helpers/screen-text.ts';
import { evaluateGoalIn, healthyGoal } from '../../commands/wait/goals.ts';
import {
  advanceClock,
  afterPolls,
  evaluateWorld,
  makeUnit,
  START_MS,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../world.ts';

const withSshFailure = (world: World, kind: SshFailureKind, ...nodes: readonly string[]): World => {
  const failure = { kind, detail: 'what ssh said', remedy: 'what to do' };
  const connection = { state: 'failed', sinceMs: world.nowMs, failure } as const;
  return withObservations(
    world,
    nodes.map((node) => ({ kind: 'connection', node, connection })),
  );
};

/** Whether an alert is sent now or after 5 s in this state. */
const raisesAlert = (world: World): boolean => {
  const { state: alertState, alert } = nextAlert(NO_ALERTS, evaluateWorld(world));
  return (alert ?? nextAlert(alertState, evaluateWorld(advanceClock(world, 5000))).alert) !== undefined;
};

describe('before any service is known', () => {
  const unreadableCluster = (kind: SshFailureKind): World =>
    withSshFailure(worldWithNodes(2, [], EMPTY_DISCOVERY.topology), kind, 'node01', 'node02');

  test('the headline says that no node can be read, with the ssh error and its remedy', () => {
    expect(evaluateWorld(unreadableCluster('auth')).headline).toEqual({
      causeLabel: 'cause',
      verdict: 'unknown',
      sentence: 'No node can be read over ssh: login refused.',
      cause: 'ssh to node01 · what ssh said',
      remedy: 'what to do',
    });
  });

  test.each(['auth', 'timeout', 'refused', 'dns'] as const)(
    'the ssh failure "%s" raises no alert',
    (kind) => {
      expect(evaluateWorld(unreadableCluster(kind)).headline.sentence).toMatch(/^No node can be read/u);
      expect(raisesAlert(unreadableCluster(kind))).toBe(false);
    },
  );
});

describe('a node without discovered services', () => {
  const base = worldWithNodes(2, ['chainfire'], { ...worldWithNodes().topology, isDiscovered: true });
  const head = { name: 'head', address: '10.0.0.9', ssh: 'head', services: [], ports: new Map(), tags: [] };
  const inventory = { ...base.inventory, nodes: [...base.inventory.nodes, head] };
  const world = afterPolls(
    { ...base, inventory, facts: emptyFacts(base.targets, inventory.nodes, START_MS) },
    3,
  );

  test('a node without known services is unreachable if ssh times out, and the user impact is unknown', () => {
    const dead = withSshFailure(world, 'timeout', 'head');
    expect(evaluateWorld(dead).headline).toMatchObject({
      verdict: 'degraded',
      sentence: `${unreachableNode('head')}. Quorum holds, 2 of 3.`,
      users: 'The services there and the impact on users are not known.',
    });
    expect(raisesAlert(dead)).toBe(true);
  });

  test('during discovery, an unreachable node becomes a cause once another node has answered', () => {
    const searching = withSshFailure(
      worldWithNodes(2, [], EMPTY_DISCOVERY.topology),
      'unreachable',
      'node02',
    );
    expect(evaluateWorld(searching).causes).toEqual([]);
    const connection = { state: 'up', sinceMs: START_MS } as const;
    const { causes } = evaluateWorld(
      withObservations(searching, [{ kind: 'connection', node: 'node01', connection }]),
    );
    expect(causes).toMatchObject([{ kind: 'unreachable', nodes: ['node02'] }]);
  });

  test('the verdict is unknown if a node without known services refuses the ssh login', () => {
    expect(evaluateWorld(withSshFailure(world, 'auth', 'head')).headline).toMatchObject({
      verdict: 'unknown',
      sentence: 'head cannot be read over ssh: login refused.',
    });
  });

  test('the verdict is unknown until systemd answers on a node without known services', () => {
    const up = withObservations(world, [
      { kind: 'connection', node: 'head', connection: { state: 'up', sinceMs: world.nowMs } },
    ]);
    expect(evaluateWorld(up).headline).toEqual({
      verdict: 'unknown',
      sentence: 'It is not known yet what runs on head.',
    });
    expect(evaluateWorld(withSnapshot(up, 'head', [])).headline.verdict).toBe('ok');
  });

  test('the verdict is unknown if discovery failed on a node whose systemd responds', () => {
    const topology = { ...world.topology, unreadNodes: ['head'], missing: 'the services of head' };
    expect(evaluateWorld(withSnapshot({ ...world, topology }, 'head', [])).headline).toEqual({
      causeLabel: 'cause',
      verdict: 'unknown',
      sentence: 'It is not known yet what runs on head.',
      cause: 'Could not find the services of head.',
    });
  });

  test('incomplete discovery is listed as a blind spot, not as a note', () => {
    const topology = { ...world.topology, missing: 'the ports of head' };
    const observed = withSnapshot({ ...world, topology }, 'head', []);
    const mode = { readOnly: false, source: 'live' } as const;
    const state = {
      ...initialState({ ...observed, mode, timeZone: 'UTC' }),
      cluster: evaluateWorld(observed),
    };
    expect(blindSpotListOf(state)).toContainEqual({ text: 'Could not find the ports of head.' });
    expect(JSON.stringify(quietNotesOf(state))).not.toContain('the ports of head');
  });
});

describe('a failed unit while all services are healthy', () => {
  const healthy = withSnapshot(afterPolls(worldWithNodes(3), 3), 'node02', [makeUnit('iam')]);
  const withFailedUnits = (world: World, ...failedUnits: readonly string[]): World =>
    withObservations(world, [
      { kind: 'host', node: 'node02', host: { atMs: world.nowMs, fileSystems: [], failedUnits } },
    ]);

  test('a failed unwatched unit is named in a degraded headline', () => {
    const { headline, nodes } = evaluateWorld(withFailedUnits(healthy, 'slurmctld.service'));
    expect(headline).toMatchObject({ verdict: 'degraded', sentence: 'slurmctld has failed on node02.' });
    expect(nodes.get('node02')).toMatchObject({ verdict: 'degraded', failedUnits: ['slurmctld.service'] });
    expect(evaluateWorld(withFailedUnits(healthy, 'a.service', 'srv.mount')).headline.sentence).toBe(
      '2 units have failed on node02: a, srv.mount.',
    );
    const many = Array.from({ length: 150 }, (_, index) => `run-${index}.service`);
    expect(evaluateWorld(withFailedUnits(healthy, ...many)).headline.sentence).toBe(
      '150 units have failed on node02: run-0, run-1 +148.',
    );
  });

  test('a failed unwatched unit raises no alert, but a wait for a healthy cluster fails as status does', () => {
    const world = withFailedUnits(healthy, 'slurmctld.service');
    expect(raisesAlert(world)).toBe(false);
    const { outcome } = evaluateGoalIn(world, healthyGoal(world));
    expect(outcome.kind).toBe('not-yet');
  });

  test('a failed unit that is ignored by name or by pattern leaves the verdict ok', () => {
    const options = { ...healthy.options, ignoredUnits: ['a.service', 'session-*.scope'] };
    const verdictWith = (...units: readonly string[]) =>
      evaluateWorld(withFailedUnits({ ...healthy, options }, ...units)).headline.verdict;
    expect(verdictWith('a.service', 'session-7.scope')).toBe('ok');
    expect(verdictWith('a.service', 'b.service')).toBe('degraded');
  });

  test('the verdict is unknown while systemd reports "degraded" and the failed unit is not yet identified', () => {
    const snapshot = { atMs: healthy.nowMs, monotonicMs: 1, systemState: 'degraded', units: [] };
    for (const world of [healthy, withFailedUnits(healthy)])
      expect(
        evaluateWorld(withObservations(world, [{ kind: 'units', node: 'node02', snapshot }])).headline,
      ).toMatchObject({
        verdict: 'unknown',
        sentence: 'systemd reports a failed unit on node02. Asking which …',
      });
  });

  test('the verdict is unknown if ignored units fill the list of failed units to its limit', () => {
    const options = { ...healthy.options, ignoredUnits: ['session-*.scope'] };
    const scopes = Array.from({ length: MAX_FAILED_UNITS }, (_, index) => `session-${index}.scope`);
    expect(evaluateWorld(withFailedUnits({ ...healthy, options }, ...scopes)).headline.verdict).toBe(
      'unknown',
    );
  });

  test('the headline is not ok when the unit of a service has failed, even if the checks pass', () => {
    const world = withSnapshot(healthy, 'node02', [makeUnit('iam', { active: 'failed', sub: 'failed' })]);
    expect(evaluateWorld(world).headline.verdict).not.toBe('ok');
  });

  test('a unit that has recovered since the list of failed units was read is not reported', () => {
    expect(evaluateWorld(withFailedUnits(healthy, 'iam.service')).headline.verdict).toBe('ok');
  });
});
