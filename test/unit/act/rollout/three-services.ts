/** A small cluster whose faults a test sets directly. It is much faster to evaluate than the built-in topology. */

import { planRequest } from '../../../../src/act/rollout/fix.ts';
import type { Action, ActionOutcome, ActionTarget, Plan, Verb } from '../../../../src/model/action.ts';
import type { Observation, UnitFacts } from '../../../../src/model/observation.ts';
import type { Rollout, RolloutPlan, RolloutStep } from '../../../../src/model/rollout.ts';
import type { UnitTraffic } from '../../../../src/model/traffic.ts';
import { topologyFromYaml } from '../../diagnose/shop.ts';
import {
  afterPoll,
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  passingProbe,
  START_MS,
  withObservations,
  worldWithNodes,
} from '../../diagnose/world.ts';

const topology = topologyFromYaml(`
name: small
services:
  - { name: db, unit: db.service, quorum: {}, checks: [{ id: role, kind: http, port: 1, fields: [{ name: role, role: member-role }] }] }
  - { name: app, unit: app.service, interchangeable: true, requires: [db.service], after: [db.service], checks: [{ id: port, kind: tcp, port: 2 }] }
  - { name: web, unit: web.service, interchangeable: true, checks: [{ id: port, kind: tcp, port: 3 }] }
`);

export const FAILED = { active: 'failed', sub: 'failed', result: 'exit-code', execMainCode: 1, exitCode: 1 };
export const STOPPED = { active: 'inactive', sub: 'dead', inactiveEnterMs: 999_000 };
export const STARTING = { active: 'activating', sub: 'start', inactiveExitMs: 1_000_000 };
export const RETRYING = { ...FAILED, active: 'activating', sub: 'auto-restart', restarts: 3 };

/** The units that do not simply run, by instance. Their checks fail. */
export type Faults = Readonly<Record<string, Partial<UnitFacts>>>;

/** Parses "web@node01" or "node01". */
export const targetOf = (name: string): ActionTarget => {
  const [service = '', node] = name.split('@');
  return node === undefined ? { kind: 'node', node: name } : { kind: 'instance', service, node };
};

/** Every node runs `db`, which has a quorum, `app`, which requires it, and `web`, which is independent. */
export const threeServices = (initialFaults: Faults = {}, nodes = 3) => {
  let world = worldWithNodes(nodes, undefined, topology);
  const nodeNames = world.inventory.nodes.map(({ name }) => name);
  const observe = (observations: readonly Observation[]): void => {
    world = withObservations(world, observations);
    world = { ...world, previous: evaluateWorld(world) };
  };
  const snapshotOf = (node: string, faults: Faults): Observation => {
    const units = topology.services.map(({ name }) =>
      makeUnit(name, { unitFile: 'enabled', activeEnterMs: 1000, ...faults[`${name}@${node}`] }),
    );
    const snapshot = {
      atMs: world.nowMs,
      monotonicMs: 1_000_000 + world.nowMs - START_MS,
      bootId: 'first',
      units,
    };
    return { kind: 'units', node, snapshot };
  };
  /** Replaces all faults, and polls twice in 4 s. */
  const poll = (faults: Faults = {}, responseOverride?: CheckResponder): void => {
    const leader = nodeNames.find((node) => faults[`db@${node}`] === undefined);
    const defaultResponse: CheckResponder = (target, atMs) =>
      faults[target.instance]
        ? failingProbe(atMs, 'refused')
        : passingProbe(target, atMs, { role: target.node === leader ? 'leader' : 'follower' });
    for (let polls = 0; polls < 2; polls += 1) {
      world = withObservations(
        world,
        nodeNames.map((node) => snapshotOf(node, faults)),
      );
      world = afterPoll(
        world,
        (target, atMs) => responseOverride?.(target, atMs) ?? defaultResponse(target, atMs),
      );
    }
  };
  world = withObservations(
    world,
    nodeNames.map((node) => ({ kind: 'connection', node, connection: { state: 'up', sinceMs: START_MS } })),
  );
  poll(initialFaults);
  const cluster = () => world.previous ?? evaluateWorld(world);
  return {
    cluster,
    poll,
    observe,
    losePower: (node: string): void => {
      const failure = { kind: 'timeout', detail: 'no answer', remedy: '' } as const;
      world = withObservations(world, [
        { kind: 'connection', node, connection: { state: 'failed', sinceMs: world.nowMs, failure } },
      ]);
      world = afterPolls(world, 5, (target, atMs) =>
        target.node === node ? failingProbe(atMs, 'timeout') : undefined,
      );
    },
    now: () => world.nowMs,
    /** Reads the access log of a unit on node01. */
    readLog: (traffic: Partial<UnitTraffic>): void => {
      const defaultTraffic = { unit: 'web.service', atMs: world.nowMs, perSecond: 5, failedShare: 0 };
      observe([
        {
          kind: 'traffic',
          node: 'node01',
          response: [{ ...defaultTraffic, failures: [], workingPaths: [], ...traffic }],
        },
      ]);
    },
    fix: () => planRequest({ verb: 'fix', cluster: cluster(), sudo: false }),
    plan: (verb: Verb, targets: readonly string[], batch = 1) =>
      planRequest({
        verb,
        targets: targets.map(targetOf),
        name: 'the marked',
        batch,
        cluster: cluster(),
        sudo: false,
      }),
  };
};

export type ThreeServices = ReturnType<typeof threeServices>;

/** An access log in which a fifth of the requests have failed until `lastMs`. */
export const requestsFailingUntil = (lastMs: number): Partial<UnitTraffic> => ({
  failedShare: 0.2,
  failures: [{ path: '/pay', outcome: '502', count: 20, sinceMs: START_MS, lastMs, novelty: 'new' }],
});

export const endedAction = (plan: Plan, outcome: ActionOutcome): Action => ({
  id: 'action',
  plan,
  phase: 'done',
  startedAtMs: START_MS,
  outcome,
  message: outcome,
});

/** Returns a rollout whose first steps are running or have these outcomes. All other steps wait. */
export const rolloutWithProgress = (
  plan: RolloutPlan,
  ...progress: readonly (ActionOutcome | 'running')[]
): Rollout => {
  const steps = plan.steps.map((step, index): RolloutStep => {
    const state = progress[index];
    if (state === undefined || state === 'running') return { ...step, state: state ?? 'waiting' };
    return { ...step, state: 'ended', action: endedAction(step.plan, state) };
  });
  return { id: 'rollout', plan, steps, state: 'running', startedAtMs: START_MS, message: '' };
};
