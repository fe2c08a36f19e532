/**
 * Defines the loaded form of a topology, by which a recording is read. Most keys are in topology-blocks.ts; this file
 * adds those that the loader computes. Import the types from topology.ts, which does not load zod.
 */

import * as z from 'zod';
import { beforeStopBlock } from './before-stop.ts';
import { bootstrapBlock } from './bootstrap.ts';
import type { SettingSchemas } from './checks/check-kind.ts';
import { type AnyCheck, CHECK_KINDS } from './checks/kinds.ts';
import { configTestBlock } from './config-test.ts';
import { lineRulesBlock } from './known-lines.ts';
import type { Shape } from './schema.ts';
import * as blocks from './topology-blocks.ts';
import { titleRulesBlock } from './unit-internals.ts';

const text = z.string();
const number = z.number();

const VALUES: blocks.ValueSchemas = {
  text,
  shortName: text,
  unitName: text,
  port: number,
  fieldName: text,
  block: (keys) => z.object(keys),
};

/** The schedule of a single check, if the configuration sets one; absent fields are the same as for all checks. */
export type ScheduleOverrides = Pick<
  Shape<z.ZodObject<typeof commonCheckKeys>>,
  'intervalMs' | 'isSecondary' | 'timeoutMs' | 'fall'
>;

export type CheckSpec = AnyCheck & ScheduleOverrides;

const commonCheckKeys = {
  id: text,
  port: number,
  host: text.optional(),
  nodes: z.array(text).optional(),
  site: text.optional(),
  allowUnknownCa: z.boolean().optional(),
  group: z.boolean().optional(),
  slowMs: number.optional(),
  intervalMs: number.optional(),
  /**
   * `intervalMs` applies only while the node is stable (see observe/poll/node-stability.ts); otherwise the common one
   * does.
   */
  isSecondary: z.boolean().optional(),
  timeoutMs: number.optional(),
  fall: number.optional(),
};

const SETTINGS: SettingSchemas = {
  ...VALUES,
  urlPath: text,
  hostName: text,
  ipv4: text,
  regularExpression: text,
  argv: z.array(text),
  name: () => text,
  flag: z.boolean(),
  integer: number,
  choice: (choices) => z.enum(choices),
  oneOrMore: (item) => z.array(item),
  fields: z.array(blocks.fieldBlock(VALUES)).default([]),
};

const kindSchemas = CHECK_KINDS.map(({ names, settings }) =>
  z.object({ kind: z.enum(names), ...commonCheckKeys, ...settings(SETTINGS) }),
);
type KindSchema = (typeof kindSchemas)[number];

// The cast is needed because `map` loses which settings belong to which kind.
const checkSchema = z.discriminatedUnion(
  'kind',
  kindSchemas as [KindSchema, ...KindSchema[]],
) as z.ZodType<CheckSpec>;

const serviceSchema = z.object({
  ...blocks.serviceKeys(VALUES),
  /** Hard dependencies on services on any node. systemd does not know them, so it propagates no start or stop. */
  needs: z.array(text),
  /** Probable dependencies, used to explain failures but not to predict the effect of a stop. Absent if none. */
  mayNeed: z.array(text).optional(),
  /**
   * The entries of `needs` and `mayNeed` for which the service uses the instance on its own node, where there is one.
   */
  sameNode: z.array(text).optional(),
  /**
   * The entries of `needs` and `mayNeed` that concern only some backends of a load balancer. For a balancer, these are
   * the backends in which the other service has its servers. For a client, they are the backends that it calls.
   */
  backendNeeds: z.array(z.object({ service: text, backends: z.array(text) })).optional(),
  /** The proper name: FlareDB, PlasmaVMC. */
  title: text,
  level: number,
  /**
   * The service's only unit, the first of several, or a pattern for the instances of a template: `ceph-osd@*.service`.
   */
  unit: text,
  /** The service's other units, or patterns for them; absent if there are none. */
  moreUnits: z.array(text).optional(),
  dataDir: text.optional(),
  /** Log files besides those that are found. A file's name may have one `*`. */
  logs: z.array(text).optional(),
  /** The expected start time, ms. */
  startMs: number,
  timeoutStartMs: number.optional(),
  /** `RestartSec=` of the unit, s. */
  restartSec: number.optional(),
  checks: z.array(checkSchema),
  /** The checks with `group`, which are not among `checks`. Absent if there are none. */
  groupChecks: z.array(checkSchema).optional(),
  /** The rules for the service's process titles, from `known/`. */
  titles: titleRulesBlock(VALUES, text).optional(),
  /** The rules for the lines of the service's log, from `known/`. Their durations are in ms. */
  logLines: lineRulesBlock(VALUES, text, number).optional(),
  /** The service logs the state of its backends as HAProxy does, according to `known/`. */
  logsBackends: z.boolean().optional(),
  /** The syntax of the configuration of a web server or load balancer, from `known/`. */
  proxySyntax: z.enum(['nginx', 'apache', 'haproxy', 'caddy']).optional(),
  /** The software supports asynchronous replicas according to `known/`, even if none is watched. */
  supportsReplicas: z.boolean().optional(),
  /** The topology itself has `interchangeable: true`. The default of `known/` cannot speak for the files of a server. */
  isDeclaredInterchangeable: z.boolean().optional(),
  /** These three have the same meaning as in `known/`, from which they come. */
  configTest: configTestBlock(VALUES, text).optional(),
  keepsOldConfiguration: z.boolean().optional(),
  toleratesRestart: z.boolean().optional(),
  /** The request that asks whether the group can do without a member, from `known/`. */
  beforeStop: beforeStopBlock(SETTINGS).optional(),
  /** The commands that ask the program about its state, from `known/`. */
  inspections: blocks.inspectionsBlock(VALUES).optional(),
  /** A row with `isDerived` is not in the topology file: the loader has concluded it from the flow. */
  impact: z.array(blocks.impactBlock(VALUES).extend({ isDerived: z.boolean().exactOptional() })).default([]),
  /** The procedure for a group that is down on all its members, from `known/`. */
  bootstrap: bootstrapBlock(VALUES, text).optional(),
  mitigations: z.array(blocks.mitigationBlock(VALUES)),
  /** The documented unit file, if there is one: shown as it is, never parsed. */
  excerpt: text.optional(),
});
export type Service = Shape<typeof serviceSchema>;
export type UnitDependencies = Pick<Service, 'after' | 'requires' | 'wants'>;
export type Port = Service['ports'][number];
export type Mitigation = Service['mitigations'][number];
export type ImpactRow = Service['impact'][number];
/** The effect of a failing service on a capability: ✗, ⚠ and ✓ in the cluster's documentation. */
export type Severity = ImpactRow['severity'];

const stepSchema = z.object({
  ...blocks.stepKeys(VALUES),
  startMs: number.optional(),
  /** `RestartSec=` of the unit, s. */
  restartSec: number.optional(),
  /** The documented unit file, if there is one: shown as it is, never parsed. */
  excerpt: text.optional(),
});
/** A first-boot oneshot unit. */
export type Step = Shape<typeof stepSchema>;

const entryPointSchema = z.object({
  title: text,
  check: checkSchema,
  /** The node from which the entry point is checked; this host if absent. */
  from: text.optional(),
  /**
   * Where the entry point was discovered. Absent for a user request that the operator has configured. `moves`: its
   * address is a floating one, which a cluster manager may move to another node.
   */
  holder: z.object({ node: text, service: text.optional(), moves: z.boolean().optional() }).optional(),
  /** The unit of another account that listens on the entry point's port. */
  userUnit: text.optional(),
  /** The loss of this port is not an outage: no client was seen to use it, or its peers take over. */
  isMinor: z.literal(true).optional(),
});
/**
 * An entry point of the cluster, checked as a new client would use it. Entry points with the same title are redundant.
 */
export type EntryPoint = Shape<typeof entryPointSchema>;

export const topologySchema = z.object({
  ...blocks.topologyKeys(VALUES, stepSchema),
  title: text,
  /** In the documented order, which the screen keeps. */
  services: z.array(serviceSchema),
  entryPoints: z.array(entryPointSchema).optional(),
  /** No file describes the cluster: its services were found on its nodes, and some of what is known is a guess. */
  isDiscovered: z.literal(true).optional(),
  /** The ports of some services have not been probed yet, so their health is known from systemd alone. */
  isProbingPorts: z.literal(true).optional(),
  /** Nodes that have not reported which services they run, or whose answer could not be used. */
  unreadNodes: z.array(text).optional(),
  /** The most important fact that could not be discovered about a cluster that no file describes. */
  missing: text.optional(),
});
export type Topology = Shape<typeof topologySchema>;
export type FlowHop = Topology['flow'][number];
export type Level = Topology['levels'][number];
