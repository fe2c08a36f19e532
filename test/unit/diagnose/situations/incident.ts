/** Injects faults into the simulated cluster and polls it as the console does, with real facts and no sockets. */

import type { ScenarioName } from '../../../../src/demo/sim/scenarios.ts';
import type { JsonScalar } from '../../../../src/model/checks/check-kind.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { CheckTarget, NodeName } from '../../../../src/model/inventory.ts';
import type {
  NodeUnits,
  Observation,
  ProbeFailureKind,
  ProbeResult,
  SshState,
} from '../../../../src/model/observation.ts';
import { expectedTargets, watchedUnits } from '../../../../src/model/topology/graph.ts';
import type { ServiceName, UnitName } from '../../../../src/model/topology.ts';
import type { AppState } from '../../../../src/state/state.ts';
import { createAppStore } from '../../../../src/state/store.ts';
import { runningInstanceResult } from '../../../helpers/boot-cluster.ts';
import {
  failedProbeResult,
  healthyProbeResult,
  NOW_MS,
  sampleInventory,
} from '../../../helpers/sample-cluster.ts';
import { createSnapshotReader } from '../../../helpers/snapshots.ts';
import { runScriptOn } from '../../demo/shells.ts';
import { simulatedWorld } from '../../demo/worlds.ts';

const SNAPSHOT_MS = 2000;
/** Long enough for every start limit: five tries, ten seconds apart. */
const SETTLED_S = 90;
const DAY_MS = 86_400_000;

export type Incident = {
  /** The unit's process exits with `code`, now and at every start. */
  readonly crash: (unit: UnitName, nodes: readonly NodeName[], code?: number) => void;
  /** Sends one SIGKILL; systemd starts the unit again. */
  readonly kill: (unit: UnitName, node: NodeName) => void;
  /** Ends all crashes, then resets and starts the units on all nodes. */
  readonly repairAll: () => void;
  /** An operator's `systemctl VERB UNIT` on the node. */
  readonly systemctl: (node: NodeName, verb: 'start' | 'stop' | 'restart', unit: UnitName) => void;
  /** The nodes no longer answer checks or ssh. */
  readonly makeUnreachable: (...nodes: readonly NodeName[]) => void;
  /** All checks of the nodes time out, but ssh works. */
  readonly timeOutChecks: (...nodes: readonly NodeName[]) => void;
  /** Only ssh is refused. */
  readonly refuseSsh: (...nodes: readonly NodeName[]) => void;
  readonly expireCertificates: (...nodes: readonly NodeName[]) => void;
  /** The node's certificate expires in `days` days. */
  readonly expireCertificateInDays: (node: NodeName, days: number) => void;
  readonly split: (service: ServiceName, isolatedNodes: readonly NodeName[]) => void;
  /** One check of the service fails in this way on these nodes, whatever the service does. */
  readonly failCheck: (
    service: ServiceName,
    check: string,
    nodes: readonly NodeName[],
    kind: ProbeFailureKind,
    detail: string,
  ) => void;
  /** The endpoint answers 503 with these fields instead of its own. */
  readonly respondUnhealthy: (
    service: ServiceName,
    nodes: readonly NodeName[],
    json: Readonly<Record<string, JsonScalar>>,
  ) => void;
  /** The endpoint gives a healthy answer with these fields changed. */
  readonly respondHealthy: (
    service: ServiceName,
    nodes: readonly NodeName[],
    fields: Readonly<Record<string, JsonScalar>>,
  ) => void;
  /** Answers take `totalMs`. */
  readonly slowDown: (service: ServiceName, nodes: readonly NodeName[], totalMs: number) => void;
  /** Changes each systemd snapshot of the node before the console gets it. */
  readonly changeSnapshot: (node: NodeName, change: (snapshot: NodeUnits) => NodeUnits) => void;
  /** Runs and polls the cluster for this long; 90 s by default. */
  readonly wait: (seconds?: number) => void;
  readonly state: () => Cluster;
  /** The console's whole state. */
  readonly appState: () => AppState;
  /** Runs a command on the node, as the console does. */
  readonly run: (node: NodeName, command: readonly string[]) => void;
};

type Override = (target: CheckTarget, atMs: number, real: ProbeResult) => ProbeResult | undefined;

/** Starts a cluster of `nodes` nodes that has been up and polled for a while, or that begins its first boot. A crashing
 * unit recovers after `healsAfter` restarts by hand. */
export const startIncident = (nodes = 3, scenario: ScenarioName = 'steady', healsAfter = 99): Incident => {
  // The topology's RestartSec applies, so that a test can act in the middle of a crash loop.
  const world = simulatedWorld(scenario, { nodes, seed: 1, change: { restartSecMs: undefined } });
  const { topology } = world;
  const sample = sampleInventory(nodes);
  const placed = sample.nodes.map((node) => ({ ...node, services: world.node(node.name)?.services ?? [] }));
  const inventory = { ...sample, nodes: placed };
  const targets = expectedTargets(topology, inventory);
  const wallMs = (): number => NOW_MS + world.nowMs;
  const store = createAppStore({
    topology,
    inventory,
    options: {
      fall: 2,
      intervalMs: 2000,
      timeoutMs: 1500,
      firstPollMs: 10_000,
      certificateWarnMs: 14 * DAY_MS,
    },
    mode: { readOnly: false, source: 'live' },
    nowMs: wallMs(),
    timeZone: 0,
  });

  const overrides: Override[] = [];
  const changes = new Map<NodeName, (snapshot: NodeUnits) => NodeUnits>();
  const unreachableNodes = new Set<NodeName>();
  const nodesWithoutSsh = new Set<NodeName>();
  const connections = new Map<NodeName, SshState['state']>();

  const simulatedResult = (target: CheckTarget, atMs: number): ProbeResult => {
    const { service, node, host, port } = target;
    if (unreachableNodes.has(node)) return failedProbeResult(atMs, 'timeout', 'no answer in 1500 ms', 1500);
    const endpoint = world.endpoint(node, service);
    if (endpoint.kind === 'silent') return failedProbeResult(atMs, 'timeout', 'no answer in 1500 ms', 1500);
    if (endpoint.kind === 'closed')
      return failedProbeResult(atMs, 'refused', `connect ECONNREFUSED ${host}:${port}`);
    return runningInstanceResult(world, target, atMs);
  };

  const resultWithOverrides = (target: CheckTarget, atMs: number): ProbeResult => {
    const real = simulatedResult(target, atMs);
    for (const override of overrides.toReversed()) {
      const other = override(target, atMs, real);
      if (other !== undefined) return other;
    }
    return real;
  };

  const sshStateOf = (node: NodeName): SshState =>
    unreachableNodes.has(node) || world.node(node)?.power !== 'up' || nodesWithoutSsh.has(node)
      ? {
          state: 'failed',
          sinceMs: wallMs(),
          failure: { kind: nodesWithoutSsh.has(node) ? 'refused' : 'timeout', detail: 'no ssh', remedy: '' },
        }
      : { state: 'up', sinceMs: wallMs() };

  const snapshotOf = createSnapshotReader(world);
  const poll = (): void => {
    const atMs = wallMs();
    const observations: Observation[] = targets.map((target) => ({
      kind: 'probe',
      check: target.id,
      result: resultWithOverrides(target, atMs),
    }));
    for (const node of inventory.nodes) {
      const connection = sshStateOf(node.name);
      if (connections.get(node.name) !== connection.state) {
        connections.set(node.name, connection.state);
        observations.push({ kind: 'connection', node: node.name, connection });
      }
      if (connection.state !== 'up') continue;
      const change = changes.get(node.name) ?? ((all: NodeUnits): NodeUnits => all);
      observations.push({
        kind: 'units',
        node: node.name,
        snapshot: change(snapshotOf(node.name, watchedUnits(topology, node), atMs)),
      });
    }
    store.dispatch({ kind: 'observed', observations, nowMs: atMs });
  };

  const wait = (seconds = SETTLED_S): void => {
    const toMs = world.nowMs + seconds * 1000;
    while (world.nowMs < toMs) {
      world.advance(Math.min(toMs, world.nowMs + SNAPSHOT_MS));
      poll();
    }
    store.dispatch({ kind: 'tick', nowMs: wallMs() });
  };

  const isAmong = (target: CheckTarget, service: ServiceName, nodeNames: readonly NodeName[]): boolean =>
    target.service === service && nodeNames.includes(target.node);

  // The console must know that a steady cluster is healthy before anything goes wrong.
  if (scenario === 'steady') wait(10);

  return {
    crash: (unit, nodeNames, code = 3) => {
      for (const node of nodeNames) {
        world.inject({
          kind: 'exits',
          node,
          unit,
          code,
          afterMs: 300,
          line: 'FATAL cannot go on',
          kills: world.node(node)?.manager?.unit(unit)?.active === 'active',
          heals: { by: 'restart', times: healsAfter },
        });
      }
    },
    kill: (unit, node) => {
      world.kill(node, unit, 9);
    },
    repairAll: () => {
      world.clearFaults();
      for (const node of inventory.nodes) {
        const units = watchedUnits(topology, node).join(' ');
        runScriptOn(world, node.name, `systemctl reset-failed ${units}`);
        runScriptOn(world, node.name, `systemctl start ${topology.firstBoot.ready.unit}`);
      }
    },
    systemctl: (node, verb, unit) => {
      runScriptOn(world, node, `systemctl ${verb} ${unit}`);
    },
    makeUnreachable: (...nodeNames) => {
      for (const node of nodeNames) unreachableNodes.add(node);
    },
    timeOutChecks: (...nodeNames) => {
      overrides.push((target, atMs) =>
        nodeNames.includes(target.node)
          ? failedProbeResult(atMs, 'timeout', 'no connection within 1500 ms', 1500)
          : undefined,
      );
    },
    refuseSsh: (...nodeNames) => {
      for (const node of nodeNames) nodesWithoutSsh.add(node);
    },
    expireCertificates: (...nodeNames) => {
      overrides.push((target, atMs) =>
        nodeNames.includes(target.node) && target.spec.kind.startsWith('https')
          ? {
              ...failedProbeResult(atMs, 'tls-expired', 'certificate has expired'),
              certificate: {
                subject: `CN=${target.node}`,
                issuer: 'CN=PlasmaCloud CA',
                names: [target.node],
                notBeforeMs: NOW_MS - 90 * DAY_MS,
                notAfterMs: NOW_MS - 3 * 3_600_000,
              },
            }
          : undefined,
      );
    },
    expireCertificateInDays: (node, days) => {
      overrides.push((target, _, real) =>
        target.node === node && real.certificate !== undefined
          ? { ...real, certificate: { ...real.certificate, notAfterMs: NOW_MS + days * DAY_MS } }
          : undefined,
      );
    },
    split: (service, isolatedNodes) => world.inject({ kind: 'split', service, isolatedNodes }),
    failCheck: (service, check, nodeNames, kind, detail) => {
      overrides.push((target, atMs) =>
        isAmong(target, service, nodeNames) && target.spec.id === check
          ? failedProbeResult(atMs, kind, detail)
          : undefined,
      );
    },
    respondUnhealthy: (service, nodeNames, json) => {
      overrides.push((target, atMs) =>
        isAmong(target, service, nodeNames)
          ? {
              ...failedProbeResult(atMs, 'status', '503 Service Unavailable'),
              response: { kind: 'http', status: 503, body: JSON.stringify(json), json },
            }
          : undefined,
      );
    },
    respondHealthy: (service, nodeNames, fields) => {
      overrides.push((target, atMs) =>
        isAmong(target, service, nodeNames) ? healthyProbeResult(target, atMs, 0, fields) : undefined,
      );
    },
    slowDown: (service, nodeNames, totalMs) => {
      overrides.push((target, _, real) =>
        isAmong(target, service, nodeNames) ? { ...real, phases: { ...real.phases, totalMs } } : undefined,
      );
    },
    changeSnapshot: (node, change) => {
      changes.set(node, change);
    },
    wait,
    state: () => store.getState().cluster,
    appState: () => store.getState(),
    run: (node, command) => {
      runScriptOn(world, node, command.join(' '));
    },
  };
};
