/** Simulates a cluster for rollouts: restarts take votes and return them, leaders move, and polls are evaluated. */

import type { AuditRecord } from '../../../../src/act/audit/records.ts';
import type { AuditResult } from '../../../../src/act/audit-file/audit.ts';
import { planRollout } from '../../../../src/act/rollout/plan.ts';
import { createRollouts, type Rollouts } from '../../../../src/act/rollout/run.ts';
import type { ExecuteOptions } from '../../../../src/act/run/run.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { Action, ActionOutcome, Plan } from '../../../../src/model/action.ts';
import { instanceId, type NodeName } from '../../../../src/model/inventory.ts';
import type { Rollout, RolloutPlan, RolloutRequest } from '../../../../src/model/rollout.ts';
import { healthyWorld, inventoryOf, type World } from '../world.ts';

const START = 1_800_000_000_000;
const POLL_INTERVAL_MS = 2000;

export type RolloutSimulation = {
  readonly world: World;
  readonly rollouts: Rollouts;
  readonly plan: (
    batch?: number,
    overrides?: Partial<Pick<RolloutRequest, 'verb' | 'targets'>>,
  ) => RolloutPlan;
  /** In the order in which they were restarted. */
  readonly restarted: NodeName[];
  readonly records: AuditRecord[];
  /** The reported states of the rollout, the newest last. */
  readonly reports: Rollout[];
  /** Members that are down. */
  readonly down: Set<NodeName>;
  readonly leader: () => NodeName | undefined;
  readonly votes: () => number;
  /** Lets time pass and polls everything once. */
  readonly poll: () => void;
};

export type RolloutSimulationOptions = {
  readonly nodes: number;
  readonly down?: readonly NodeName[];
  /** Returns who leads from the next poll on, of the members that are up. */
  readonly elect?: (upNodes: readonly NodeName[], before: NodeName | undefined) => NodeName | undefined;
  /** These members lead whenever they are up, whatever `elect` returns. */
  readonly rivalLeaders?: readonly NodeName[];
  /** How the restart of a member ends; `succeeded` by default. */
  readonly outcome?: (node: NodeName) => ActionOutcome;
  /** Called before each restart. */
  readonly onRestart?: (node: NodeName, request?: ExecuteOptions) => void;
  /** Called before each poll, except the first two. */
  readonly onPoll?: (cluster: RolloutSimulation) => void;
  /** The objections that the runner raises against every step. */
  readonly objections?: readonly string[];
  /** `chainfire` alone by default. */
  readonly services?: readonly string[];
  /** Returns the result of writing an audit record; by default it is written. */
  readonly auditResult?: (record: AuditRecord) => AuditResult;
};

/** Runs chainfire on `nodes` nodes and plans a restart of all of them. Time passes only with a poll. */
export const simulateRollouts = ({
  nodes,
  down: initiallyDown = [],
  elect = (upNodes, before) => (before !== undefined && upNodes.includes(before) ? before : upNodes[0]),
  rivalLeaders = [],
  outcome = () => 'succeeded',
  onRestart = () => {},
  onPoll = () => {},
  objections = [],
  services = ['chainfire'],
  auditResult = () => ({ ok: true }),
}: RolloutSimulationOptions): RolloutSimulation => {
  const down = new Set(initiallyDown);
  const inventory = inventoryOf(nodes, services);
  const nodeNames = inventory.nodes.map(({ name }) => name);
  const upNodes = (): readonly NodeName[] => nodeNames.filter((name) => !down.has(name));
  const downInstances = (): readonly `${string}@${string}`[] =>
    [...down].map((name) => instanceId('chainfire', name));
  const world = healthyWorld(inventory, START, downInstances());
  let simulation: RolloutSimulation | undefined;
  let nowMs = START;
  let leader: NodeName | undefined = 'node01';

  const poll = (): void => {
    if (simulation !== undefined) onPoll(simulation);
    nowMs += POLL_INTERVAL_MS;
    leader = elect(upNodes(), leader);
    const leading = rivalLeaders.length > 0 ? rivalLeaders : leader === undefined ? [] : [leader];
    world.setLeaders(...leading.filter((name) => !down.has(name)));
    world.poll(nowMs, downInstances());
  };
  poll();
  poll();

  const restarted: NodeName[] = [];
  const records: AuditRecord[] = [];
  const reports: Rollout[] = [];
  const endedAction = (plan: Plan, end: ActionOutcome): Action => ({
    id: `action ${plan.target.node}`,
    plan,
    phase: 'done',
    startedAtMs: nowMs,
    endedAtMs: nowMs,
    outcome: end,
    message:
      end === 'succeeded' ? 'recovered in 6 s' : 'restarted, but not healthy after 30 s: down, refused',
  });
  const yieldToEventLoop = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  let awaitsFirstPoll = false;
  const rollouts = createRollouts({
    clusterName: 'test',
    cluster: world.cluster,
    subscribe: world.subscribe,
    pollNow: () => {
      if (awaitsFirstPoll) return;
      awaitsFirstPoll = true;
      setImmediate(() => {
        awaitsFirstPoll = false;
        poll();
      });
    },
    clock: { ...systemClock, now: () => nowMs, monotonic: () => nowMs, activeMs: () => nowMs },
    audit: {
      write: async (record) => {
        records.push(record);
        return auditResult(record);
      },
    },
    onRollout: (rollout) => reports.push(rollout),
    runner: {
      objections: () => objections,
      cancel: () => {},
      retract: async (action) => action,
      execute: async (plan, request) => {
        const { node } = plan.target;
        onRestart(node, request);
        restarted.push(node);
        down.add(node);
        poll();
        poll();
        await yieldToEventLoop();
        const end = outcome(node);
        if (end === 'succeeded') down.delete(node);
        poll();
        poll();
        return { ...endedAction(plan, end), part: request?.part };
      },
    },
  });
  simulation = {
    world,
    rollouts,
    restarted,
    records,
    reports,
    down,
    leader: () => leader,
    votes: () => upNodes().length,
    poll,
    plan: (batch = 1, overrides = {}) =>
      planRollout({
        verb: 'restart',
        targets: nodeNames.map((node) => ({ kind: 'instance', service: 'chainfire', node })),
        name: `chainfire on ${nodes} nodes`,
        batch,
        ...overrides,
        cluster: world.cluster(),
        sudo: true,
      }),
  };
  return simulation;
};
