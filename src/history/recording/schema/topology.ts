/** The shape of a topology and of the nodes in a recording, which may come from anybody. */

import * as z from 'zod';
import type { SettingSchemas } from '../../../model/checks/check-kind.ts';
import { FIELD_ROLES } from '../../../model/checks/check-kind.ts';
import { CHECK_KINDS } from '../../../model/checks/kinds.ts';
import type { JudgeOptions } from '../../../model/cluster.ts';
import type { Inventory } from '../../../model/inventory.ts';
import * as say from '../../../model/schema.ts';
import { type CheckSpec, type Topology, UNIT_TYPES } from '../../../model/topology.ts';

const units = z.array(say.unit);
const number = z.number();
const severity = z.enum(['lost', 'degraded', 'works']);
const unitType = z.enum(UNIT_TYPES);
const dependencies = { after: units, requires: units, wants: units };
const capability = say.name('function');
/** Documented words about the cluster. */
const text = say.name('text');

const check = {
  id: say.name('check'),
  port: number,
  host: say.host.optional(),
  slowMs: number.optional(),
  intervalMs: number.optional(),
  timeoutMs: number.optional(),
  fall: number.optional(),
  rise: number.optional(),
};
const fields = z.array(
  z.object({
    name: say.field,
    role: z.enum(FIELD_ROLES),
    equals: say.value.optional(),
    oneOf: z.array(say.value).optional(),
    otherwise: say.value.optional(),
    atLeast: z.union([say.field, number]).optional(),
    unless: z.record(say.field, say.value).optional(),
    means: say.value.optional(),
    refuses: z.boolean().optional(),
    remedy: say.value.optional(),
    roles: z.record(say.value, say.value).optional(),
    service: say.service.optional(),
    unit: say.value.optional(),
    example: z.union([say.value, number]).optional(),
  }),
);

const SETTINGS: SettingSchemas = {
  text,
  urlPath: say.path,
  hostName: say.host,
  ipv4: say.host,
  regularExpression: text,
  words: z.array(text),
  name: (of) => say.name(of),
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

const serviceSchema = z.object({
  ...dependencies,
  name: say.service,
  needs: z.array(say.service),
  mayNeed: z.array(say.service).optional(),
  sameNode: z.array(say.service).optional(),
  title: text,
  longName: text.optional(),
  level: number,
  purpose: text,
  critical: z.object({ value: z.boolean(), why: text.optional() }),
  unit: say.unit,
  moreUnits: z.array(say.unit).optional(),
  type: unitType.optional(),
  ports: z.array(z.object({ port: number, name: text, protocol: z.enum(['tcp', 'udp']) })),
  dataDir: say.path.optional(),
  startMs: number,
  startAfter: say.service.optional(),
  timeoutStartMs: number.optional(),
  restartSec: number.optional(),
  backend: z.object({ service: say.service, stores: text }).optional(),
  quorum: z
    .object({ check: say.name('check').optional(), documented: text.optional(), votes: number.optional() })
    .optional(),
  replication: z.enum(['async', 'sync']).optional(),
  checks: z.array(checkSchema),
  unanswered: z.array(text).optional(),
  system: z.boolean().optional(),
  job: z.boolean().optional(),
  impact: z.array(
    z.object({ severity, text, capabilities: z.array(capability), perNode: z.boolean().optional() }),
  ),
  mitigations: z.array(
    z.object({
      text,
      when: z.enum(['quorum', 'instances', 'loss']),
      capabilities: z.array(capability).optional(),
    }),
  ),
  excerpt: text.optional(),
});

const stepSchema = z.object({
  ...dependencies,
  name: say.name('step'),
  title: text,
  unit: say.unit,
  type: unitType,
  before: units,
  does: z.array(text),
  service: say.service.optional(),
  remainAfterExit: z.boolean(),
  startMs: number.optional(),
  restartSec: number.optional(),
  excerpt: text.optional(),
});

export const topologySchema = z.object({
  name: say.name('topology'),
  title: text,
  levels: z.array(z.object({ number, title: text, description: text })),
  capabilities: z.array(z.object({ id: capability, title: text, forOperators: z.boolean().optional() })),
  services: z.array(serviceSchema),
  bootTargets: z.array(z.object({ unit: say.unit, after: say.unit.optional(), does: z.array(text) })),
  firstBoot: z.object({
    chain: units,
    steps: z.array(stepSchema),
    ready: z.object({ unit: say.unit, title: text }),
  }),
  request: text.optional(),
  isFound: z.literal(true).optional(),
  isAsking: z.literal(true).optional(),
  unreadNodes: z.array(say.node).optional(),
  missing: text.optional(),
  outside: z.array(z.object({ name: say.service, title: text })).optional(),
  flow: z.array(
    z.object({
      from: say.service,
      to: say.service,
      label: text,
      kind: z.enum(['forward', 'call']),
      role: text.optional(),
      returns: text.optional(),
      port: number.optional(),
    }),
  ),
}) satisfies z.ZodType<Topology>;

export const inventorySchema = z.object({
  cluster: say.cluster,
  id: say.id.optional(),
  nodes: z.array(
    z.object({
      name: say.node,
      id: say.id.optional(),
      address: say.host,
      ssh: say.host.optional(),
      services: z.array(say.service),
      ports: say.mapOf(number, number),
      serverName: say.host.optional(),
      tags: z.array(say.tag),
      via: z.enum(['direct', 'ssh']).optional(),
    }),
  ),
}) satisfies z.ZodType<Inventory>;

export const lagSchema = z.object({
  slackMs: number,
  stretch: number,
  everyMs: number.optional(),
  tookMs: number.optional(),
  pausedMs: number.optional(),
  isOwnWork: z.boolean(),
});

export const optionsSchema = z.object({
  fall: number,
  rise: number,
  intervalMs: number,
  timeoutMs: number,
  firstPollMs: number,
  certificateWarnMs: number,
  ignoredUnits: units.optional(),
  lag: lagSchema.optional(),
}) satisfies z.ZodType<JudgeOptions>;
