/** The shape of a topology and of the nodes in a recording, which may come from anybody. */

import * as z from 'zod';
import type { SettingSchemas } from '../../../model/checks/check-kind.ts';
import { FIELD_ROLES } from '../../../model/checks/check-kind.ts';
import { CHECK_KINDS } from '../../../model/checks/kinds.ts';
import type { JudgeOptions } from '../../../model/cluster.ts';
import type { Inventory } from '../../../model/inventory.ts';
import { mapOf } from '../../../model/schema.ts';
import { type CheckSpec, type Topology, UNIT_TYPES } from '../../../model/topology.ts';

const text = z.string();
const units = z.array(text);
const number = z.number();
const flag = z.boolean().optional();
const severity = z.enum(['lost', 'degraded', 'works']);
const unitType = z.enum(UNIT_TYPES);
const dependencies = { after: units, requires: units, wants: units };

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

const serviceSchema = z.object({
  ...dependencies,
  name: text,
  needs: z.array(text),
  mayNeed: z.array(text).optional(),
  sameNode: z.array(text).optional(),
  title: text,
  longName: text.optional(),
  level: number,
  purpose: text,
  critical: z.object({ value: z.boolean(), why: text.optional() }),
  unit: text,
  moreUnits: z.array(text).optional(),
  type: unitType.optional(),
  ports: z.array(z.object({ port: number, name: text, protocol: z.enum(['tcp', 'udp']) })),
  dataDir: text.optional(),
  startMs: number,
  startAfter: text.optional(),
  timeoutStartMs: number.optional(),
  restartSec: number.optional(),
  backend: z.object({ service: text, stores: text }).optional(),
  quorum: z
    .object({ check: text.optional(), documented: text.optional(), votes: number.optional() })
    .optional(),
  replication: z.enum(['async', 'sync']).optional(),
  checks: z.array(checkSchema),
  unanswered: z.array(text).optional(),
  system: z.boolean().optional(),
  job: z.boolean().optional(),
  impact: z.array(z.object({ severity, text, capabilities: z.array(text), perNode: flag, guess: flag })),
  mitigations: z.array(
    z.object({
      text,
      when: z.enum(['quorum', 'instances', 'loss']),
      capabilities: z.array(text).optional(),
    }),
  ),
  excerpt: text.optional(),
});

const stepSchema = z.object({
  ...dependencies,
  name: text,
  title: text,
  unit: text,
  type: unitType,
  before: units,
  does: z.array(text),
  service: text.optional(),
  remainAfterExit: z.boolean(),
  startMs: number.optional(),
  restartSec: number.optional(),
  excerpt: text.optional(),
});

const doorSchema = z.object({
  title: text,
  check: checkSchema,
  from: text.optional(),
  holder: z.object({ node: text, service: text.optional(), moves: z.boolean().optional() }).optional(),
  userUnit: text.optional(),
  isMinor: z.literal(true).optional(),
});

export const topologySchema = z.object({
  name: text,
  title: text,
  levels: z.array(z.object({ number, title: text, description: text })),
  capabilities: z.array(z.object({ id: text, title: text, forOperators: flag, flow: flag })),
  services: z.array(serviceSchema),
  doors: z.array(doorSchema).optional(),
  bootTargets: z.array(z.object({ unit: text, after: text.optional(), does: z.array(text) })),
  firstBoot: z.object({
    chain: units,
    steps: z.array(stepSchema),
    ready: z.object({ unit: text, title: text }),
  }),
  request: text.optional(),
  isFound: z.literal(true).optional(),
  isAsking: z.literal(true).optional(),
  unreadNodes: z.array(text).optional(),
  missing: text.optional(),
  outside: z.array(z.object({ name: text, title: text })).optional(),
  flow: z.array(
    z.object({
      from: text,
      to: text,
      label: text,
      kind: z.enum(['forward', 'call']),
      role: text.optional(),
      returns: text.optional(),
      port: number.optional(),
    }),
  ),
}) satisfies z.ZodType<Topology>;

export const inventorySchema = z.object({
  cluster: text,
  id: text.optional(),
  nodes: z.array(
    z.object({
      name: text,
      id: text.optional(),
      address: text,
      ssh: text.optional(),
      services: z.array(text),
      ports: mapOf(number, number),
      serverName: text.optional(),
      tags: z.array(text),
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
  intervalMs: number,
  timeoutMs: number,
  firstPollMs: number,
  certificateWarnMs: number,
  ignoredUnits: units.optional(),
  lag: lagSchema.optional(),
}) satisfies z.ZodType<JudgeOptions>;
