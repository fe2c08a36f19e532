/**
 * Simulates the cluster: nodes with their systemd, Raft groups and faults on one timeline. It has no I/O and no clock
 * of its own.
 */

import { checkKindOf, fieldsOf, isHttp } from '../../model/checks/kinds.ts';
import type { NodeName } from '../../model/inventory.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import type { CapabilityId, CheckSpec, ServiceName, Topology, UnitName } from '../../model/topology.ts';
import type { JobType } from './jobs.ts';
import { SYSLOG_PRIORITY } from './journal.ts';
import { Manager, type RequestReply } from './manager.ts';
import { Outages } from './outages.ts';
import { nextStep } from './programs.ts';
import { Raft } from './raft.ts';
import {
  type CertificateState,
  CONTROL_NODES,
  type Fault,
  type FaultOf,
  type Scenario,
} from './scenarios.ts';
import { controlServices, type UnitEdit, unitDefinitions } from './unit-definitions.ts';
import { countAt } from './usage.ts';

export type WorldOptions = {
  readonly topology: Topology;
  readonly nodes: readonly NodeName[];
  readonly scenario: Scenario;
  readonly random: () => number;
};

/** `off`: not booted yet, so connections are refused. `gone`: without power, so packets get no answer. */
type Power = 'off' | 'up' | 'gone';

/** How a port of an instance behaves. `delayMs` is real time. */
export type Endpoint =
  | { readonly kind: 'closed' }
  | { readonly kind: 'silent' }
  | { readonly kind: 'open'; readonly delayMs: number };

export type SimulatedNode = {
  readonly name: NodeName;
  readonly services: readonly ServiceName[];
  readonly power: Power;
  /** Undefined while the node is off or gone. */
  readonly manager: Manager | undefined;
};

type Node = { -readonly [Key in keyof SimulatedNode]: SimulatedNode[Key] } & {
  bootAtMs: number | undefined;
  /** The manager of the newest boot; kept while the node is off. */
  lastManager: Manager | undefined;
  readonly unitFiles: Map<UnitName, UnitEdit>;
};

/** How long settled nodes have been up when the demo begins. */
const UPTIME_MS = (3 * 24 + 4) * 3_600_000;
const REBOOT_MS = 3000;
const FIRST_NODE_BOOTS_AT_MS = 300;

/** These faults stay until `#heal` or `clearFaults` ends them. The others take effect once. */
const LASTING_FAULT_KINDS: readonly Fault['kind'][] = ['exits', 'split', 'slow', 'slow-start', 'bad-gateway'];

const FIXED_BOOT_DELAYS_MS = [0, 1000, 4000];

/** How long after the first node a node boots: the second 1 s, the third 4 s, others 1 to 4 s. */
const bootDelay = (index: number, random: () => number): number =>
  FIXED_BOOT_DELAYS_MS[index] ?? 1000 + Math.floor(random() * 3000);

type HealthResponse = { readonly status: number; readonly contentType: string; readonly body: string };

export class World {
  readonly topology: Topology;
  readonly scenario: Scenario;
  readonly random: () => number;
  /** World time in ms; 0 is the start of the demo. */
  nowMs: number;
  /** Increases whenever something may have changed. */
  changes = 0;
  /** When users lost which capability; recorded only if the scenario has traffic. */
  readonly outages = new Outages();
  readonly #nodes: ReadonlyMap<NodeName, Node>;
  readonly #rafts: ReadonlyMap<ServiceName, Raft>;
  /** The faults that last until an operator fixes them. */
  #faults: readonly Fault[] = [];
  #pendingFaults: Scenario['timeline'];

  constructor(options: WorldOptions) {
    this.topology = options.topology;
    this.scenario = options.scenario;
    this.random = options.random;
    const controlOnlyServices = controlServices(options.topology);
    const serviceNames = options.topology.services.map((service) => service.name);
    const startMs = options.scenario.begins === 'settled' ? -UPTIME_MS : 0;
    this.nowMs = startMs;
    this.#nodes = new Map(
      options.nodes.map((name, index) => [
        name,
        {
          name,
          services:
            index < CONTROL_NODES
              ? serviceNames
              : serviceNames.filter((service) => !controlOnlyServices.has(service)),
          power: 'off',
          manager: undefined,
          lastManager: undefined,
          unitFiles: new Map<UnitName, UnitEdit>(),
          bootAtMs: startMs + FIRST_NODE_BOOTS_AT_MS + bootDelay(index, options.random),
        },
      ]),
    );
    this.#rafts = new Map(
      options.topology.services
        .filter((service) => service.quorum !== undefined)
        .map((service) => [service.name, new Raft(service.name, options.random)]),
    );
    this.#pendingFaults = [...options.scenario.timeline].sort((a, b) => a.atMs - b.atMs);
    // The days of uptime are simulated too, so that every timestamp and job id comes from an event.
    this.advance(0);
  }

  nodes(): readonly SimulatedNode[] {
    return [...this.#nodes.values()];
  }

  node(name: NodeName): SimulatedNode | undefined {
    return this.#nodes.get(name);
  }

  raft(service: ServiceName): Raft | undefined {
    return this.#rafts.get(service);
  }

  certificate(node: NodeName): CertificateState {
    return this.scenario.certificates.get(node) ?? 'valid';
  }

  /** World time of the next event; Infinity when there is none. */
  nextMs(): number {
    let next = this.#pendingFaults[0]?.atMs ?? Number.POSITIVE_INFINITY;
    for (const node of this.#nodes.values()) {
      next = Math.min(next, node.bootAtMs ?? next, node.manager?.nextMs ?? next);
    }
    for (const raft of this.#rafts.values()) next = Math.min(next, raft.nextMs());
    return next;
  }

  /** Runs all events up to `toMs`, in order. An earlier time changes nothing. */
  advance(toMs: number): void {
    for (let next = this.nextMs(); next <= toMs; next = this.nextMs()) {
      this.nowMs = Math.max(this.nowMs, next);
      this.#runDueEvents();
    }
    this.nowMs = Math.max(this.nowMs, toMs);
  }

  /** An operator's systemctl start, stop or restart of one unit, now. Undefined: the node is not up. */
  request(node: NodeName, type: JobType, unit: UnitName): RequestReply | undefined {
    const manager = this.#managerOf(node);
    if (manager === undefined) return undefined;
    if (type !== 'stop') this.#heal(node, 'restart', manager.wouldTouch(type, unit));
    const reply = manager.request(type, unit);
    this.#afterChange();
    return reply;
  }

  /** An operator's reset-failed; false when there is no such unit or the node is not up. */
  resetFailed(node: NodeName, unit: UnitName): boolean {
    const manager = this.#managerOf(node);
    if (manager === undefined || !manager.resetFailed(unit)) return false;
    this.changes += 1;
    this.#heal(node, 'reset-failed', [unit]);
    return true;
  }

  set(node: NodeName, ...change: Parameters<Manager['set']>): void {
    this.#managerOf(node)?.set(...change);
    this.changes += 1;
  }

  /** An operator's daemon-reload; nothing happens when the node is not up. */
  daemonReload(node: NodeName): void {
    this.#managerOf(node)?.daemonReload();
    this.changes += 1;
  }

  /** An operator's `systemctl isolate rescue.target`. */
  rescue(node: NodeName): void {
    this.#managerOf(node)?.rescue();
    this.#afterChange();
  }

  kill(node: NodeName, unit: UnitName, signal: number): 'not-found' | 'not-running' | 'sent' | undefined {
    const outcome = this.#managerOf(node)?.kill(unit, signal);
    this.#afterChange();
    return outcome;
  }

  /** Goes down at once and boots again. Does nothing if the node is not up. */
  reboot(name: NodeName): void {
    const node = this.#nodes.get(name);
    if (node?.power !== 'up') return;
    node.power = 'off';
    node.manager = undefined;
    node.bootAtMs = this.nowMs + REBOOT_MS;
    this.#afterChange();
  }

  inject(fault: Fault): void {
    this.#applyFault(fault);
    this.#afterChange();
  }

  /** Ends all faults: dead nodes boot again, partitions heal, programs stop failing. Units stay as they are. */
  clearFaults(): void {
    this.#faults = [];
    for (const raft of this.#rafts.values()) if (raft.split) raft.heal();
    for (const node of this.#nodes.values()) {
      if (node.power !== 'gone') continue;
      node.power = 'off';
      node.bootAtMs = this.nowMs + 1000;
    }
    this.#afterChange();
  }

  /** How the ports of one service on one node behave now. */
  endpoint(name: NodeName, service: ServiceName): Endpoint {
    const node = this.#nodes.get(name);
    if (node?.power === 'gone') return { kind: 'silent' };
    if (!this.isServing(name, service)) return { kind: 'closed' };
    const slow = this.faultsOn(name, 'slow').find((fault) => fault.service === service);
    return { kind: 'open', delayMs: slow?.delayMs ?? 0 };
  }

  /**
   * Returns the present answer to a check; meaningful only while `endpoint` is open. A healthy instance gives the
   * documented answer with its own numbers. Any other gives 503, with the same fields and an error.
   */
  response(node: NodeName, service: ServiceName, spec: CheckSpec): HealthResponse {
    const raft = this.raft(service);
    const member = { memberRole: raft?.role(node) ?? 'follower', size: raft?.clusterSize(node) ?? 1 };
    const healthy = checkKindOf(spec).healthyResponse(spec, member);
    const plainText = 'text/plain; charset=utf-8';
    if (healthy.kind !== 'http') return { status: 404, contentType: plainText, body: 'not found' };
    if (healthy.json === undefined)
      return { status: healthy.status, contentType: plainText, body: healthy.body };
    const fields = fieldsOf(spec);
    const disconnectedFields = fields.filter(
      (field) => field.role === 'connection' && field.service && !this.#canReach(node, field.service),
    );
    const isJoining = raft?.isMember(node) === false;
    const otherError =
      member.memberRole === 'candidate'
        ? 'no leader'
        : disconnectedFields[0] && `${disconnectedFields[0].name} disconnected`;
    const error = isJoining ? 'not a member yet' : otherError;
    const json = { ...healthy.json };
    for (const { name, role, example } of fields) {
      if (role === 'info' && typeof example === 'number')
        json[name] = countAt(node, name, example, this.nowMs);
      if (role === 'status' && error) json[name] = isJoining ? 'joining' : 'degraded';
    }
    for (const { name } of disconnectedFields) json[name] = 'disconnected';
    const body = JSON.stringify(error ? { ...json, error, term: raft?.term } : json);
    return { status: error ? 503 : healthy.status, contentType: 'application/json', body };
  }

  /** The lasting faults of this kind on a node, oldest first. */
  faultsOn<Kind extends Fault['kind']>(node: NodeName, kind: Kind): readonly FaultOf<Kind>[] {
    return this.#faults.filter(
      (fault): fault is FaultOf<Kind> => fault.kind === kind && 'node' in fault && fault.node === node,
    );
  }

  /** Writes an ordinary line into the journal, as the unit's process. */
  log(node: NodeName, unit: UnitName, line: string): void {
    this.#managerOf(node)?.log(unit, SYSLOG_PRIORITY.info, line);
  }

  #canReach(node: NodeName, service: ServiceName): boolean {
    const raft = this.#rafts.get(service);
    if (raft !== undefined)
      return raft.leaderSeenFrom(node) !== undefined && this.#canReachBackends(node, service);
    return [...this.#nodes.keys()].some((name) => this.isServing(name, service));
  }

  /**
   * Whether the node reaches each service that this one connects to. An instance that has lost its own backend cannot
   * serve others: FlareDB without Chainfire cannot store tokens.
   */
  #canReachBackends(node: NodeName, service: ServiceName): boolean {
    const checks = serviceByName(this.topology, service)?.checks ?? [];
    const fields = checks.flatMap(fieldsOf);
    return fields.every((field) => field.service === undefined || this.#canReach(node, field.service));
  }

  isHealthy(node: NodeName, service: ServiceName): boolean {
    if (!this.isServing(node, service)) return false;
    const checks = serviceByName(this.topology, service)?.checks ?? [];
    return checks.every(
      (spec) => !isHttp(spec) || spec.status.includes(this.response(node, service, spec).status),
    );
  }

  isServing(name: NodeName, service: ServiceName): boolean {
    return this.#managerOf(name)?.unit(this.#unitOf(service))?.serving === true;
  }

  #unitOf(service: ServiceName): UnitName {
    return serviceByName(this.topology, service)?.unit ?? '';
  }

  #managerOf(name: NodeName): Manager | undefined {
    return this.#nodes.get(name)?.manager;
  }

  #runDueEvents(): void {
    for (const entry of this.#pendingFaults) if (entry.atMs <= this.nowMs) this.#applyFault(entry.fault);
    this.#pendingFaults = this.#pendingFaults.filter((entry) => entry.atMs > this.nowMs);
    for (const node of this.#nodes.values()) {
      if (node.bootAtMs !== undefined && node.bootAtMs <= this.nowMs) this.#boot(node);
      if (node.manager !== undefined && node.manager.nextMs <= this.nowMs) node.manager.step();
    }
    this.#afterChange();
  }

  #boot(node: Node): void {
    node.bootAtMs = undefined;
    node.power = 'up';
    const definitions = unitDefinitions(this.topology, new Set(node.services));
    node.manager = new Manager({
      definitions: definitions.map((unit) => ({
        ...unit,
        restartSecMs: this.scenario.restartSecMs?.get(unit.name) ?? unit.restartSecMs,
        ...node.unitFiles.get(unit.name),
      })),
      program: (unit, startedAtMs, nowMs) => nextStep(unit, startedAtMs, nowMs, node.name, this),
      random: this.random,
      nowMs: () => this.nowMs,
      before: node.lastManager,
    });
    node.lastManager = node.manager;
  }

  /** Counts a change, lets the Raft groups react to it, and records the resulting outages. */
  #afterChange(): void {
    this.changes += 1;
    for (const raft of this.#rafts.values()) {
      const liveNodes = raft.joinedNodes.filter((node) => this.isServing(node, raft.service));
      for (const { node, line } of raft.update(this.nowMs, liveNodes))
        this.#managerOf(node)?.log(this.#unitOf(raft.service), SYSLOG_PRIORITY.notice, line);
    }
    if (this.scenario.front !== undefined) this.outages.record(this.#lostCapabilities(), this.nowMs);
  }

  /** The capabilities that the impact matrix gives as lost, because a service has no healthy instance. */
  #lostCapabilities(): readonly CapabilityId[] {
    const nodes = [...this.#nodes.keys()];
    return this.topology.services
      .filter(({ name }) => !nodes.some((node) => this.isHealthy(node, name)))
      .flatMap(({ impact }) => impact)
      .flatMap(({ severity, capabilities }) => (severity === 'lost' ? capabilities : []));
  }

  #applyFault(fault: Fault): void {
    if (LASTING_FAULT_KINDS.includes(fault.kind)) this.#faults = [...this.#faults, fault];
    switch (fault.kind) {
      case 'exits':
        if (fault.kills) this.#managerOf(fault.node)?.crash(fault.unit, fault.code, fault.line);
        return;
      case 'vanish': {
        const node = this.#nodes.get(fault.node);
        if (node === undefined) return;
        node.power = 'gone';
        node.manager = undefined;
        node.bootAtMs = undefined;
        return;
      }
      case 'unit-file': {
        // The file is on disk, so a reboot reads it too.
        const files = this.#nodes.get(fault.node)?.unitFiles;
        files?.set(fault.unit, { ...files.get(fault.unit), ...fault.edit });
        this.#managerOf(fault.node)?.edit(fault.unit, fault.edit);
        this.#managerOf(fault.node)?.written.set(`/etc/systemd/system/${fault.unit}`, this.nowMs);
        return;
      }
      case 'file':
        this.#managerOf(fault.node)?.written.set(fault.path, this.nowMs);
        return;
      case 'log':
        if (fault.during && this.faultsOn(fault.node, fault.during).length === 0) return;
        if (this.#managerOf(fault.node)?.unit(fault.unit)?.serving)
          this.log(fault.node, fault.unit, fault.line);
        return;
      case 'unmet-condition':
        this.#managerOf(fault.node)?.set(fault.unit, { unmet: fault.condition });
        return;
      case 'split':
        this.#rafts.get(fault.service)?.splitOff(fault.isolatedNodes);
    }
  }

  /** Ends the faults that a restart or reset of these units fixes. Must be called before the new process starts. */
  #heal(node: NodeName, by: 'restart' | 'reset-failed', units: readonly UnitName[]): void {
    this.#faults = this.#faults.flatMap((fault) => {
      if (
        fault.kind === 'exits' &&
        fault.heals.by === by &&
        fault.node === node &&
        units.includes(fault.unit)
      ) {
        const restartsLeft = fault.heals.by === 'restart' ? fault.heals.times - 1 : 0;
        return restartsLeft > 0 ? { ...fault, heals: { by: 'restart', times: restartsLeft } } : [];
      }
      // The other faults end only with a restart: of the faulty gateway, or of an isolated member.
      if (by !== 'restart') return fault;
      if (fault.kind === 'bad-gateway' && fault.node === node && units.includes(fault.unit)) return [];
      if (fault.kind !== 'split') return fault;
      if (!fault.isolatedNodes.includes(node) || !units.includes(this.#unitOf(fault.service))) return fault;
      this.raft(fault.service)?.heal();
      return [];
    });
  }
}
