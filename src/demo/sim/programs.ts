/**
 * Decides what the units' programs do in the simulated cluster: daemons warm up, joins wait for other nodes, and checks
 * query the services. A `Step` is a one-shot unit of the first boot, while a `ProcessStep` is the next thing that any
 * process does.
 */

import type { NodeName } from '../../model/inventory.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import type { ServiceName, Step, Topology, UnitName } from '../../model/topology.ts';
import type { Raft } from './raft.ts';
import type { Fault, FaultOf } from './scenarios.ts';
import type { UnitDefinition } from './unit-definitions.ts';
import type { ProcessStep } from './unit-state.ts';

/** The parts of the world that a program can query. `World` implements this. */
type Environment = {
  readonly topology: Topology;
  readonly random: () => number;
  readonly nodes: () => readonly { readonly name: NodeName; readonly services: readonly ServiceName[] }[];
  readonly raft: (service: ServiceName) => Raft | undefined;
  readonly isServing: (node: NodeName, service: ServiceName) => boolean;
  readonly isHealthy: (node: NodeName, service: ServiceName) => boolean;
  readonly faultsOn: <Kind extends Fault['kind']>(node: NodeName, kind: Kind) => readonly FaultOf<Kind>[];
  readonly log: (node: NodeName, unit: UnitName, line: string) => void;
};

/** How often a waiting step checks again. */
const CHECK_MS = 500;
/** Start times vary by up to this share in either direction. */
const START_SPREAD = 0.04;

/** The nodes that vote for a service, bootstrap node first. */
const votersOf = (service: ServiceName, world: Environment): readonly NodeName[] =>
  world.nodes().flatMap(({ name, services }) => (services.includes(service) ? name : []));

/** Why a step cannot do its work yet; undefined when it can. */
const waitReasonOf = (step: Step, node: NodeName, world: Environment): string | undefined => {
  const service = serviceByName(world.topology, step.service ?? '');
  if (service === undefined) {
    const simulatedNode = world.nodes().find(({ name }) => name === node);
    const unhealthy = simulatedNode?.services.find((name) => !world.isHealthy(node, name));
    return unhealthy === undefined ? undefined : `waiting for ${unhealthy} to be healthy`;
  }
  if (!world.isServing(node, service.name)) return `waiting for ${service.name} on this node`;
  const raft = world.raft(service.name);
  if (raft === undefined)
    return world.isHealthy(node, service.name) ? undefined : `waiting for ${service.name} to be healthy`;
  const bootstrap = votersOf(service.name, world)[0];
  if (raft.isMember(node) || (node === bootstrap && raft.joinedNodes.length === 0)) return undefined;
  return raft.leaderSeenFrom(node) === undefined
    ? `waiting for ${bootstrap ?? 'a leader'} to lead the cluster`
    : undefined;
};

/** Does the work of a first-boot step, such as joining a Raft group, and returns its last log line. */
const finishStep = (step: Step, node: NodeName, world: Environment): string => {
  const service = serviceByName(world.topology, step.service ?? '');
  if (service === undefined) return 'all services healthy, cluster ready';
  const raft = world.raft(service.name);
  if (raft === undefined) return `${service.title} is set up`;
  const voters = votersOf(service.name, world).length;
  if (raft.isMember(node)) return 'already a member of the cluster';
  raft.join(node);
  const count = raft.joinedNodes.length;
  return `joined ${count} of ${voters}${count === 1 ? ', bootstrap' : ''}`;
};

/** Returns what the unit's process does next on this node. This is the `Program` of the simulated systemd. */
export const nextStep = (
  unit: UnitDefinition,
  startedAtMs: number,
  nowMs: number,
  node: NodeName,
  world: Environment,
): ProcessStep => {
  const fault = world.faultsOn(node, 'exits').find((one) => one.unit === unit.name);
  if (fault !== undefined) {
    const { afterMs, code, line } = fault;
    return { kind: 'exit', atMs: Math.max(nowMs, startedAtMs + afterMs), code, line };
  }
  const { step } = unit;
  const doneAtMs = startedAtMs + unit.startMs;
  if (step !== undefined) {
    if (nowMs < doneAtMs) return { kind: 'again', atMs: doneAtMs };
    const waitReason = waitReasonOf(step, node, world);
    if (waitReason === undefined)
      return { kind: 'exit', atMs: nowMs, code: 0, line: finishStep(step, node, world) };
    // The reason for waiting is logged every five seconds.
    if (Math.floor((nowMs - doneAtMs) / CHECK_MS) % 10 === 0) world.log(node, unit.name, waitReason);
    return { kind: 'again', atMs: nowMs + CHECK_MS };
  }
  if (unit.service === undefined) return { kind: 'exit', atMs: Math.max(nowMs, doneAtMs), code: 0 };
  const slowStart = world.faultsOn(node, 'slow-start').find((one) => one.unit === unit.name);
  const factor = (slowStart?.factor ?? 1) * (1 - START_SPREAD + 2 * START_SPREAD * world.random());
  return { kind: 'ready', atMs: Math.max(nowMs, startedAtMs + Math.round(unit.startMs * factor)) };
};
