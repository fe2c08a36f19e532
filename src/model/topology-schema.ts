/**
 * The shape of a topology: services, dependencies, checks, impact and first boot. A recording is read by it; what people
 * write has its schema in config/. The types come through topology.ts, which loads no zod.
 */
import * as z from 'zod';
import { FIELD_ROLES, type SettingSchemas } from './checks/check-kind.ts';
import { type AnyCheck, CHECK_KINDS } from './checks/kinds.ts';
import type { Shape } from './schema.ts';
import { UNIT_TYPES } from './unit-type.ts';

const text = z.string();
const units = z.array(text);
const number = z.number();
const flag = z.boolean().optional();
const unitType = z.enum(UNIT_TYPES);
const dependencies = { after: units, requires: units, wants: units };
/** The three systemd relations that plasmatop uses. Names are full unit names. */
export type UnitDependencies = Shape<z.ZodObject<typeof dependencies>>;

/** The schedule of a single check, if the configuration sets one; absent fields are the same as for all checks. */
export type OwnSchedule = Pick<Shape<z.ZodObject<typeof check>>, 'intervalMs' | 'timeoutMs' | 'fall'>;

export type CheckSpec = AnyCheck & OwnSchedule;

const check = {
  id: text,
  port: number,
  host: text.optional(),
  slowMs: number.optional(),
  intervalMs: number.optional(),
  timeoutMs: number.optional(),
  fall: number.optional(),
};
const fields = z.array(
  z.object({
    name: text,
    role: z.enum(FIELD_ROLES),
    equals: text.optional(),
    oneOf: z.array(text).optional(),
    otherwise: text.optional(),
    atLeast: z.union([text, number]).optional(),
    unless: z.record(text, text).optional(),
    means: text.optional(),
    refuses: z.boolean().optional(),
    byPeer: z.boolean().optional(),
    remedy: text.optional(),
    roles: z.record(text, text).optional(),
    service: text.optional(),
    unit: text.optional(),
    example: z.union([text, number]).optional(),
  }),
);

const SETTINGS: SettingSchemas = {
  text,
  urlPath: text,
  hostName: text,
  ipv4: text,
  regularExpression: text,
  words: z.array(text),
  name: () => text,
  flag: z.boolean(),
  integer: number,
  choice: (words) => z.enum(words),
  oneOrMore: (one) => z.array(one),
  block: (shape) => z.object(shape),
  fields: fields.default([]),
};

const kindSchemas = CHECK_KINDS.map(({ names, settings }) =>
  z.object({ kind: z.enum(names), ...check, ...settings(SETTINGS) }),
);
type KindSchema = (typeof kindSchemas)[number];

// The compiler loses which settings belong to which name when it goes through the list of kinds.
const checkSchema = z.discriminatedUnion(
  'kind',
  kindSchemas as [KindSchema, ...KindSchema[]],
) as z.ZodType<CheckSpec>;

const severity = z.enum(['lost', 'degraded', 'works']);
/** What a failing service does to a capability: ✗, ⚠ and ✓ in the cluster's documentation. */
export type Severity = Shape<typeof severity>;

const portSchema = z.object({
  port: number,
  /** What listens there, as it is documented: API, Raft, Gossip, VXLAN … */
  name: text,
  protocol: z.enum(['tcp', 'udp']),
});
export type Port = Shape<typeof portSchema>;

const impactRowSchema = z.object({
  severity,
  /** The documented text: "New VMs cannot start". */
  text,
  capabilities: z.array(text),
  /** The row holds for each node on which the service fails; without this, only if the service is lost everywhere. */
  perNode: flag,
  /** It is only usual for such software: nobody has said it of this cluster. */
  guess: flag,
});
export type ImpactRow = Shape<typeof impactRowSchema>;

const mitigationSchema = z.object({
  /** The documented text: "Token cache (TTL)". */
  text,
  when: z.enum(['quorum', 'instances', 'loss']),
  /** The capabilities that it helps; if absent, all that the service's failure affects. */
  capabilities: z.array(text).optional(),
});
/**
 * What makes a failure less severe, and when.
 * - `quorum`: while the quorum holds.
 * - `instances`: while other instances work.
 * - `loss`: when all instances are lost: caches, and work that does not need the service.
 */
export type Mitigation = Shape<typeof mitigationSchema>;

const serviceSchema = z.object({
  ...dependencies,
  name: text,
  /**
   * Services that it cannot work without, on whatever nodes they run. systemd knows nothing of them: it neither stops
   * nor starts them together.
   */
  needs: z.array(text),
  /** Services that it probably needs. They may explain why it fails, and promise no loss. Absent if there are none. */
  mayNeed: z.array(text).optional(),
  /** Those of `needs` and `mayNeed` of which it uses the instance on its own node, where there is one. */
  sameNode: z.array(text).optional(),
  /** The proper name: FlareDB, PlasmaVMC. */
  title: text,
  /** The longer documented name, if there is one: "Identity and Access Management". */
  longName: text.optional(),
  level: number,
  purpose: text,
  critical: z.object({ value: z.boolean(), why: text.optional() }),
  /** Its only unit, the first of several, or a pattern for the instances of a template: `ceph-osd@*.service`. */
  unit: text,
  /** Its other units, or patterns for them; absent if there are none. */
  moreUnits: z.array(text).optional(),
  /** The documented `Type=`; the node's own is used where it is known. */
  type: unitType.optional(),
  ports: z.array(portSchema),
  dataDir: text.optional(),
  /** Expected start time in ms and, if documented, the service from whose start it counts. */
  startMs: number,
  startAfter: text.optional(),
  timeoutStartMs: number.optional(),
  /** `RestartSec=` of the unit, s. */
  restartSec: number.optional(),
  backend: z.object({ service: text, stores: text }).optional(),
  /**
   * Present on services that work only while enough members do. Without a `raft` field in its checks, each healthy member
   * counts as a vote.
   */
  quorum: z
    .object({
      /** The check that reports the roles. */
      check: text.optional(),
      documented: text.optional(),
      /** The votes that are needed, where that is not more than half: 1 for a database with one writer. */
      votes: number.optional(),
    })
    .optional(),
  /**
   * How a write reaches its other instances. `async`: a primary acknowledges it before its replicas have it. `sync`: all
   * have it by then, or share their storage. If absent, `async` is assumed where members tell roles but need no majority.
   */
  replication: z.enum(['async', 'sync']).optional(),
  checks: z.array(checkSchema),
  /** What is not known of the service, each with the step by which an operator changes that. */
  unanswered: z.array(text).optional(),
  /** The service belongs to the operating system. */
  system: z.boolean().optional(),
  /** The service is a job and need not run: only its failure is a fault. */
  job: z.boolean().optional(),
  impact: z.array(impactRowSchema),
  mitigations: z.array(mitigationSchema),
  /** The documented unit file, if there is one: shown as it is, never parsed. */
  excerpt: text.optional(),
});
export type Service = Shape<typeof serviceSchema>;

const stepSchema = z.object({
  ...dependencies,
  name: text,
  title: text,
  unit: text,
  type: unitType,
  before: units,
  /** What the step does, in the documented words. */
  does: z.array(text),
  /** The service whose cluster it joins or sets up. */
  service: text.optional(),
  remainAfterExit: z.boolean(),
  startMs: number.optional(),
  /** `RestartSec=` of the unit, s. */
  restartSec: number.optional(),
  /** The documented unit file, if there is one: shown as it is, never parsed. */
  excerpt: text.optional(),
});
/** A first-boot oneshot unit. */
export type Step = Shape<typeof stepSchema>;

const doorSchema = z.object({
  title: text,
  check: checkSchema,
  /** The node that asks; this host if absent. */
  from: text.optional(),
  /** Where it was found. Absent for what the operator has written down as a user's request. */
  holder: z.object({ node: text, service: text.optional(), moves: z.boolean().optional() }).optional(),
  /** The unit of another account that holds it. */
  userUnit: text.optional(),
  /** Its loss is no outage: nobody was seen to call it, or its peers serve. */
  isMinor: z.literal(true).optional(),
});
/** A way into the cluster that is asked as a new client would. Doors with the same title stand in for each other. */
export type Door = Shape<typeof doorSchema>;

const flowHopSchema = z.object({
  from: text,
  to: text,
  label: text,
  /** `call`: the sender waits for an answer ("Validate token"). `forward`: the request is handed on. */
  kind: z.enum(['forward', 'call']),
  /** What the receiver does with a forwarded request: "Auth check". */
  role: text.optional(),
  /** For a call: the label of the arrow back: "Token store". */
  returns: text.optional(),
  port: number.optional(),
});
/**
 * One arrow of the runtime data flow. Its ends are services, `client`, or names from the topology's `outside`.
 */
export type FlowHop = Shape<typeof flowHopSchema>;

const capabilitySchema = z.object({
  id: text,
  title: text,
  /** Only operators use it, so it is mentioned only if users lose nothing. */
  forOperators: flag,
  /** The flow is its request, so each service on the flow has a row that loses it. */
  flow: flag,
});

export const topologySchema = z.object({
  name: text,
  title: text,
  levels: z.array(z.object({ number, title: text, description: text })),
  capabilities: z.array(capabilitySchema),
  /** In the documented order, which the screen keeps. */
  services: z.array(serviceSchema),
  doors: z.array(doorSchema).optional(),
  bootTargets: z.array(z.object({ unit: text, after: text.optional(), does: z.array(text) })),
  firstBoot: z.object({
    /** Unit names in order, from network-online.target to multi-user.target. */
    chain: units,
    steps: z.array(stepSchema),
    ready: z.object({ unit: text, title: text }),
  }),
  /** What runs through the flow, as it reads after "a": "create-VM request"; "request" if absent. */
  request: text.optional(),
  /** No file describes the cluster: its services were found on its nodes, and some of what is known is a guess. */
  isFound: z.literal(true).optional(),
  /** The ports of some services have not been asked yet, so systemd alone tells how these are. */
  isAsking: z.literal(true).optional(),
  /** Nodes that have not told which services they run, or whose answer could not be used. */
  unreadNodes: z.array(text).optional(),
  /** What could not be found out about a cluster that no file describes. */
  missing: text.optional(),
  /** Ends of the flow that are not watched, beside `client`. */
  outside: z.array(z.object({ name: text, title: text })).optional(),
  flow: z.array(flowHopSchema),
});
export type Topology = Shape<typeof topologySchema>;

export type Level = Topology['levels'][number];
