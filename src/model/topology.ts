/** The shape of a topology: services, dependencies, checks, impact and first boot, as data. */
import type { AnyCheck } from './checks/kinds.ts';

export type ServiceName = string;
/** A full systemd unit name: `chainfire.service`, `network-online.target`. */
export type UnitName = string;
export type CapabilityId = string;

/** The values of systemd's `Type=`. */
export const UNIT_TYPES = [
  'notify',
  'notify-reload',
  'simple',
  'exec',
  'idle',
  'forking',
  'dbus',
  'oneshot',
] as const;
export type UnitType = (typeof UNIT_TYPES)[number];

/** systemd calls these active as soon as their program runs, seconds before its port opens. */
export const isActiveAtOnce = (type: string | undefined): boolean =>
  type === 'simple' || type === 'exec' || type === 'idle';

/** What a failing service does to a capability: ✗, ⚠ and ✓ in the cluster's documentation. */
export type Severity = 'lost' | 'degraded' | 'works';

/** The three systemd relations that plasmatop uses. Names are full unit names. */
export type UnitDependencies = {
  readonly after: readonly UnitName[];
  readonly requires: readonly UnitName[];
  readonly wants: readonly UnitName[];
};

/** The name of a port on which the instances of a service are connected to each other. */
export const PEER_PORT = 'peers';

export type Port = {
  readonly port: number;
  /** What listens there, as it is documented: API, Raft, Gossip, VXLAN … */
  readonly name: string;
  readonly protocol: 'tcp' | 'udp';
};

/** The schedule of a single check, if the configuration sets one; absent fields are the same as for all checks. */
export type OwnSchedule = {
  readonly intervalMs?: number;
  readonly timeoutMs?: number;
  readonly fall?: number;
};

export type CheckSpec = AnyCheck & OwnSchedule;

/** A way into the cluster that is asked as a new client would. Doors with the same title stand in for each other. */
export type Door = {
  readonly title: string;
  readonly check: CheckSpec;
  /** The node that asks; this host if absent. */
  readonly from?: string;
  /** Where it was found. Absent for what the operator has written down as a user's request. */
  readonly holder?: { readonly node: string; readonly service?: ServiceName; readonly moves?: boolean };
  /** The unit of another account that holds it. */
  readonly userUnit?: UnitName;
  /** Its loss is no outage: nobody was seen to call it, or its peers serve. */
  readonly isMinor?: true;
};

/** A real request costs more than a health check, and may take longer. */
export const DOOR_SCHEDULE = { intervalMs: 5000, timeoutMs: 4000, slowMs: 2000 } as const;
/** Stands for the service in the target of a door. No service can have this name. */
export const DOOR = '(door)';

export type ImpactRow = {
  readonly severity: Severity;
  /** The documented text: "New VMs cannot start". */
  readonly text: string;
  readonly capabilities: readonly CapabilityId[];
  /** The row holds for each node on which the service fails; without this, only if the service is lost everywhere. */
  readonly perNode?: boolean;
  /** It is only usual for such software: nobody has said it of this cluster. */
  readonly guess?: boolean;
};

/**
 * What makes a failure less severe, and when.
 * - `quorum`: while the quorum holds.
 * - `instances`: while other instances work.
 * - `loss`: when all instances are lost: caches, and work that does not need the service.
 */
export type Mitigation = {
  /** The documented text: "Token cache (TTL)". */
  readonly text: string;
  readonly when: 'quorum' | 'instances' | 'loss';
  /** The capabilities that it helps; if absent, all that the service's failure affects. */
  readonly capabilities?: readonly CapabilityId[];
};

export type Service = UnitDependencies & {
  readonly name: ServiceName;
  /**
   * Services that it cannot work without, on whatever nodes they run. systemd knows nothing of them: it neither stops
   * nor starts them together.
   */
  readonly needs: readonly ServiceName[];
  /** Services that it probably needs. They may explain why it fails, and promise no loss. Absent if there are none. */
  readonly mayNeed?: readonly ServiceName[];
  /** Those of `needs` and `mayNeed` of which it uses the instance on its own node, where there is one. */
  readonly sameNode?: readonly ServiceName[];
  /** The proper name: FlareDB, PlasmaVMC. */
  readonly title: string;
  /** The longer documented name, if there is one: "Identity and Access Management". */
  readonly longName?: string;
  readonly level: number;
  readonly purpose: string;
  readonly critical: { readonly value: boolean; readonly why?: string };
  /** Its only unit, the first of several, or a pattern for the instances of a template: `ceph-osd@*.service`. */
  readonly unit: UnitName;
  /** Its other units, or patterns for them; absent if there are none. */
  readonly moreUnits?: readonly UnitName[];
  /** The documented `Type=`; the node's own is used where it is known. */
  readonly type?: UnitType;
  readonly ports: readonly Port[];
  readonly dataDir?: string;
  /** Expected start time in ms and, if documented, the service from whose start it counts. */
  readonly startMs: number;
  readonly startAfter?: ServiceName;
  readonly timeoutStartMs?: number;
  /** `RestartSec=` of the unit, s. */
  readonly restartSec?: number;
  readonly backend?: { readonly service: ServiceName; readonly stores: string };
  /**
   * Present on services that work only while enough members do. Without a `raft` field in its checks, each healthy member
   * counts as a vote.
   */
  readonly quorum?: {
    /** The check that reports the roles. */
    readonly check?: string;
    readonly documented?: string;
    /** The votes that are needed, where that is not more than half: 1 for a database with one writer. */
    readonly votes?: number;
  };
  /**
   * How a write reaches its other instances. `async`: a primary acknowledges it before its replicas have it. `sync`: all
   * have it by then, or share their storage. If absent, `async` is assumed where members tell roles but need no majority.
   */
  readonly replication?: 'async' | 'sync';
  readonly checks: readonly CheckSpec[];
  /** What is not known of the service, each with the step by which an operator changes that. */
  readonly unanswered?: readonly string[];
  /** The service belongs to the operating system. */
  readonly system?: boolean;
  /** The service is a job and need not run: only its failure is a fault. */
  readonly job?: boolean;
  readonly impact: readonly ImpactRow[];
  readonly mitigations: readonly Mitigation[];
  /** The documented unit file, if there is one: shown as it is, never parsed. */
  readonly excerpt?: string;
};

/** A first-boot oneshot unit. */
export type Step = UnitDependencies & {
  readonly name: string;
  readonly title: string;
  readonly unit: UnitName;
  readonly type: UnitType;
  readonly before: readonly UnitName[];
  /** What the step does, in the documented words. */
  readonly does: readonly string[];
  /** The service whose cluster it joins or sets up. */
  readonly service?: ServiceName;
  readonly remainAfterExit: boolean;
  readonly startMs?: number;
  /** `RestartSec=` of the unit, s. */
  readonly restartSec?: number;
  /** The documented unit file, if there is one: shown as it is, never parsed. */
  readonly excerpt?: string;
};

export type BootTarget = {
  readonly unit: UnitName;
  readonly after?: UnitName;
  readonly does: readonly string[];
};

/**
 * One arrow of the runtime data flow. Its ends are services, `client`, or names from the topology's `outside`.
 */
export type FlowHop = {
  readonly from: string;
  readonly to: string;
  readonly label: string;
  /** `call`: the sender waits for an answer ("Validate token"). `forward`: the request is handed on. */
  readonly kind: 'forward' | 'call';
  /** What the receiver does with a forwarded request: "Auth check". */
  readonly role?: string;
  /** For a call: the label of the arrow back: "Token store". */
  readonly returns?: string;
  readonly port?: number;
};

/** The level of the operating system's units, unless they name another one. */
export const SYSTEM_LEVEL = 0;

export type Level = { readonly number: number; readonly title: string; readonly description: string };

export type Capability = {
  readonly id: CapabilityId;
  readonly title: string;
  /** Only operators use it, so it is mentioned only if users lose nothing. */
  readonly forOperators?: boolean;
  /** The flow is its request, so each service on the flow has a row that loses it. */
  readonly flow?: boolean;
};

export type Topology = {
  readonly name: string;
  readonly title: string;
  readonly levels: readonly Level[];
  readonly capabilities: readonly Capability[];
  /** In the documented order, which the screen keeps. */
  readonly services: readonly Service[];
  readonly doors?: readonly Door[];
  readonly bootTargets: readonly BootTarget[];
  readonly firstBoot: {
    /** Unit names in order, from network-online.target to multi-user.target. */
    readonly chain: readonly UnitName[];
    readonly steps: readonly Step[];
    readonly ready: { readonly unit: UnitName; readonly title: string };
  };
  /** What runs through the flow, as it reads after "a": "create-VM request"; "request" if absent. */
  readonly request?: string;
  readonly flow: readonly FlowHop[];
  /** Ends of the flow that are not watched, beside `client`. */
  readonly outside?: readonly { readonly name: string; readonly title: string }[];
  /** No file describes the cluster: its services were found on its nodes, and some of what is known is a guess. */
  readonly isFound?: true;
  /** The ports of some services have not been asked yet, so systemd alone tells how these are. */
  readonly isAsking?: true;
  /** Nodes that have not told which services they run, or whose answer could not be used. */
  readonly unreadNodes?: readonly string[];
  /** What could not be found out about a cluster that no file describes. */
  readonly missing?: string;
};
