/** Defines the shape of a topology file. references.ts checks references, cycles and duplicates. */

import parseJsonPath from 'jsonpath-rfc9535/parser';
import * as z from 'zod';
import { tryRead } from '../../lib/try-read.ts';
import { FIELD_ROLES, type SettingSchemas } from '../../model/checks/check-kind.ts';
import {
  CHECK_KINDS,
  COMMAND_INTERVAL_MS,
  COMMAND_LIMITS,
  COMMAND_TIMEOUT_MS,
  kindOf,
  NO_PORT,
  type WrittenSettings,
} from '../../model/checks/kinds.ts';
import { userUnit } from '../../model/topology/service-units.ts';
import type { CheckSpec, Service, Step, Topology, UnitDependencies } from '../../model/topology.ts';
import { UNIT_TYPES } from '../../model/unit-type.ts';
import { durationSchema, lineSchema, listenSchema, orWord, portSchema, shortNameSchema } from './fields.ts';
import {
  HOST_NAME,
  isUnitName,
  isUnitPattern,
  isUrlPath,
  UNIT_NAME,
  UNIT_PATTERN,
  URL_PATH,
} from './names.ts';
import { checkedText, strict, withRemedy } from './source.ts';

/** load.ts adds what follows from the rest. */
export type WrittenService = Omit<Service, 'level'> & { readonly level?: number };
export type WrittenTopology = Omit<Topology, 'title' | 'services'> & {
  readonly title?: string;
  readonly services: readonly WrittenService[];
};

const unitSchema = checkedText(
  isUnitName,
  'is not a systemd unit name',
  'write it in full, like chainfire.service; letters, digits and :_.@\\- only, not starting with "-"',
).meta({ title: 'unit', pattern: UNIT_NAME.source, maxLength: 255 });

const notUnits = withRemedy(
  'is not a systemd unit name',
  'write it in full, like chainfire.service, or ceph-osd@*.service for all instances; letters, digits and :_.@\\- only, not starting with "-"',
);
const oneOrAllSchema = z
  .string(notUnits)
  .refine(isUnitPattern, notUnits)
  .meta({ pattern: UNIT_PATTERN.source, maxLength: 255 });
/** What a service consists of. */
const serviceUnitsSchema = z.union([oneOrAllSchema, z.array(oneOrAllSchema).nonempty(notUnits)], notUnits);

const flag = z.boolean().exactOptional();
const units = z.array(unitSchema).default([]);
const dependencies = { after: units, requires: units, wants: units };
const unitTypeSchema = z.enum(UNIT_TYPES);

const isFieldName = (name: string): boolean => !name.startsWith('$') || tryRead(() => parseJsonPath(name)).ok;

/** jsonpath-rfc9535 1.3.0 reads `a && b && c` as `a && (b || c)`. */
const hasAndChain = (path: string): boolean => {
  const ands = [0];
  for (const [token] of path.matchAll(/'[^']*'|"[^"]*"|&&|\|\||[()[\],]/gu)) {
    if (token === '(' || token === '[') ands.push(0);
    else if (token === ')' || token === ']') ands.pop();
    else if (token === '&&') ands.push((ands.pop() ?? 0) + 1);
    else if (token === '||' || token === ',') ands.splice(-1, 1, 0);
    if (ands.at(-1) === 2) return true;
  }
  return false;
};

const isPattern = (text: string): boolean => tryRead(() => new RegExp(text, 'u')).ok;

const fieldSchema = strict({
  name: lineSchema
    .refine(isFieldName, {
      error: withRemedy('is not a JSONPath', 'write it like $.state.role, or the plain name of a field'),
    })
    .refine((name) => !hasAndChain(name), {
      error: withRemedy('joins three conditions with &&', 'put two of them in brackets: (a && b) && c'),
    }),
  role: z.enum(FIELD_ROLES),
  equals: lineSchema.exactOptional(),
  oneOf: z.array(lineSchema).nonempty().exactOptional(),
  otherwise: lineSchema.exactOptional(),
  atLeast: z.union([lineSchema, z.number()]).exactOptional(),
  unless: z.record(z.string(), lineSchema).exactOptional(),
  means: lineSchema.exactOptional(),
  refuses: flag,
  byPeer: flag,
  remedy: lineSchema.exactOptional(),
  roles: z.record(z.string(), lineSchema).exactOptional(),
  service: shortNameSchema.exactOptional(),
  unit: lineSchema.exactOptional(),
  example: z.union([lineSchema, z.number()]).exactOptional(),
});

export const SETTINGS: SettingSchemas = {
  text: lineSchema,
  urlPath: checkedText(
    isUrlPath,
    'is not a URL path',
    'start it with "/" and use no spaces or control characters',
  ).meta({ pattern: URL_PATH.source }),
  hostName: z.string().regex(HOST_NAME, withRemedy('is not a DNS name', 'write it like health.local')),
  ipv4: z.ipv4(withRemedy('is not an IPv4 address', 'write the expected A record, like 127.0.0.1')),
  regularExpression: lineSchema.refine(isPattern, {
    error: withRemedy('is not a regular expression', 'write it like ^ready$, and \\ before ( ) [ ] . * + ?'),
  }),
  words: z
    .array(lineSchema, withRemedy('is not a list of words', 'write it like [scontrol, ping]'))
    .refine(([program = '-']) => /^[^-\s]\S*$/u.test(program), {
      error: withRemedy('does not begin with a program', 'write each word by itself, like [scontrol, ping]'),
    }),
  name: (pattern, mistake) => z.string().regex(pattern, withRemedy(...mistake)),
  flag: z.boolean(),
  integer: z.number().int(),
  choice: (words) => z.enum(words),
  oneOrMore: (one, mistake) =>
    z
      .union([one, z.array(one).nonempty()], withRemedy(...mistake))
      .transform((written) => (Array.isArray(written) ? written : [written])),
  block: strict,
  fields: z.array(fieldSchema).default([]),
};

/** The keys that every check has. */
const everyCheck = {
  id: shortNameSchema,
  port: portSchema,
  host: listenSchema.exactOptional(),
  fall: z.number().int().min(1).max(20).exactOptional(),
  slow: durationSchema.exactOptional(),
};

const { port: _port, host: _host, ...portless } = everyCheck;
const everyCommand = {
  ...portless,
  interval: durationSchema.exactOptional(),
  timeout: durationSchema.exactOptional(),
};

/** A check as a file has it, except that a command has no `port` there. */
export type WrittenCheck = z.input<z.ZodObject<typeof everyCheck>> & WrittenSettings;

const kindSchemas = CHECK_KINDS.map(({ names, settings }) =>
  strict({
    kind: z.enum(names),
    ...(names[0] === 'command' ? everyCommand : everyCheck),
    ...settings(SETTINGS),
  }),
);
type KindSchema = (typeof kindSchemas)[number];

// The compiler loses which settings belong to which name when it goes through the list of kinds.
const anyKind = z.discriminatedUnion('kind', kindSchemas as [KindSchema, ...KindSchema[]]) as z.ZodType<
  CheckSpec & { readonly slow?: number; readonly interval?: number; readonly timeout?: number },
  WrittenCheck
>;

const NEVER_SLOW_MS = 60_000;

export const checkSchema = anyKind.transform(({ slow, interval, timeout, ...written }, context) => {
  const check: CheckSpec = slow === undefined ? written : { ...written, slowMs: slow };
  if (check.kind === 'command') {
    const [intervalMs, timeoutMs] = [interval ?? COMMAND_INTERVAL_MS, timeout ?? COMMAND_TIMEOUT_MS];
    const refuse = (message: string, remedy: string): void =>
      context.addIssue({ code: 'custom', message: withRemedy(message, remedy) });
    if (intervalMs < COMMAND_LIMITS.minIntervalMs)
      refuse('runs too often', 'write an interval of at least 1s');
    if (timeoutMs > COMMAND_LIMITS.maxTimeoutMs) refuse('may run too long', 'write a timeout of at most 1m');
    // Its time includes the wait for a session of ssh, so it is not judged unless the file asks for that.
    return { slowMs: NEVER_SLOW_MS, ...check, port: NO_PORT, intervalMs, timeoutMs };
  }
  const mistake = kindOf(check).mistake?.(check);
  if (mistake !== undefined) context.addIssue({ code: 'custom', message: withRemedy(...mistake) });
  return check;
});

/** Text alone is short for the most common kind of mitigation: other instances take over. */
const mitigationSchema = orWord(
  'text',
  strict({
    text: lineSchema,
    when: z.enum(['quorum', 'instances', 'loss']).default('instances'),
    capabilities: z.array(shortNameSchema).exactOptional(),
  }),
);

export const quorumSchema = strict({
  check: shortNameSchema.exactOptional(),
  documented: lineSchema.exactOptional(),
  votes: z.number().int().min(1).exactOptional(),
});

export const impactSchema = strict({
  severity: z.enum(['lost', 'degraded', 'works']),
  text: lineSchema,
  capabilities: z.array(shortNameSchema).default([]),
  perNode: flag,
  guess: flag,
});

const excerptSchema = z.string().min(1).max(20_000);

const ofUnits = (written: string | readonly string[]): Pick<Service, 'unit' | 'moreUnits'> => {
  if (typeof written === 'string') return { unit: written };
  const [unit = '', ...moreUnits] = written;
  return moreUnits.length === 0 ? { unit } : { unit, moreUnits };
};

type Units = { readonly unit: string | readonly string[] } & UnitDependencies;

/** All units that a service of the account's own systemd names belong to that one, too. */
const ofAccount = ({ unit, after, requires, wants }: Units) => ({
  ...ofUnits([unit].flat().map(userUnit)),
  after: after.map(userUnit),
  requires: requires.map(userUnit),
  wants: wants.map(userUnit),
});

/** Where a need is met, and how sure it is. */
export const needKeys = { sameNode: flag, guess: flag };

const needSchema = orWord('service', strict({ service: shortNameSchema, ...needKeys }));
export type Need = Readonly<z.output<typeof needSchema>>;

const ofNeeds = (all: readonly Need[]): Pick<Service, 'needs' | 'mayNeed' | 'sameNode'> => {
  const names = (isMeant: (need: Need) => boolean | undefined) =>
    all.filter(isMeant).map(({ service }) => service);
  const [mayNeed, sameNode] = [names((need) => need.guess), names((need) => need.sameNode)];
  return {
    needs: names((need) => !need.guess),
    ...(mayNeed.length > 0 && { mayNeed }),
    ...(sameNode.length > 0 && { sameNode }),
  };
};

const serviceSchema = strict({
  name: shortNameSchema,
  title: lineSchema.exactOptional(),
  longName: lineSchema.exactOptional(),
  level: z.number().int().exactOptional(),
  purpose: lineSchema.default(''),
  critical: strict({ value: z.boolean(), why: lineSchema.exactOptional() }).default({ value: false }),
  unit: serviceUnitsSchema,
  scope: z.enum(['system', 'user']).default('system'),
  type: unitTypeSchema.exactOptional(),
  ...dependencies,
  needs: z.array(needSchema).default([]),
  ports: z
    .array(strict({ port: portSchema, name: lineSchema, protocol: z.enum(['tcp', 'udp']).default('tcp') }))
    .default([]),
  data: checkedText(isUrlPath, 'is not an absolute path', 'write it like /var/lib/chainfire')
    .meta({ pattern: URL_PATH.source })
    .exactOptional(),
  start: durationSchema.default(10_000),
  startAfter: shortNameSchema.exactOptional(),
  timeoutStart: durationSchema.exactOptional(),
  restartAfter: durationSchema.exactOptional(),
  backend: strict({ service: shortNameSchema, stores: lineSchema }).exactOptional(),
  quorum: quorumSchema.exactOptional(),
  replication: z.enum(['async', 'sync']).exactOptional(),
  checks: z.array(checkSchema).default([]),
  unanswered: z.array(lineSchema).exactOptional(),
  system: flag,
  job: flag,
  impact: z.array(impactSchema).default([]),
  mitigations: z.array(mitigationSchema).default([]),
  excerpt: excerptSchema.exactOptional(),
}).transform(
  ({ data, start, timeoutStart, restartAfter, scope, ...service }): WrittenService => ({
    ...service,
    title: service.title ?? service.name,
    ...ofUnits(service.unit),
    ...ofNeeds(service.needs),
    ...(scope === 'user' ? ofAccount(service) : {}),
    ...(data === undefined ? {} : { dataDir: data }),
    startMs: start,
    ...(timeoutStart === undefined ? {} : { timeoutStartMs: timeoutStart }),
    ...(restartAfter === undefined ? {} : { restartSec: restartAfter / 1000 }),
  }),
);

const stepSchema = strict({
  name: shortNameSchema,
  title: lineSchema,
  unit: unitSchema,
  type: unitTypeSchema.default('oneshot'),
  ...dependencies,
  before: units,
  does: z.array(lineSchema),
  service: shortNameSchema.exactOptional(),
  remainAfterExit: z.boolean().default(true),
  start: durationSchema.exactOptional(),
  restartAfter: durationSchema.exactOptional(),
  excerpt: excerptSchema.exactOptional(),
}).transform(
  ({ start, restartAfter, ...step }): Step => ({
    ...step,
    ...(start === undefined ? {} : { startMs: start }),
    ...(restartAfter === undefined ? {} : { restartSec: restartAfter / 1000 }),
  }),
);

/** A whole topology file. */
export const topologySchema: z.ZodType<WrittenTopology> = strict({
  name: shortNameSchema,
  title: lineSchema.exactOptional(),
  levels: z
    .array(strict({ number: z.number().int(), title: lineSchema, description: lineSchema }))
    .default([]),
  capabilities: z
    .array(strict({ id: shortNameSchema, title: lineSchema, forOperators: flag, flow: flag }))
    .default([]),
  services: z.array(serviceSchema).nonempty(withRemedy('holds no service', 'describe at least one service')),
  bootTargets: z
    .array(
      strict({ unit: unitSchema, after: unitSchema.exactOptional(), does: z.array(lineSchema).default([]) }),
    )
    .default([]),
  firstBoot: strict({
    chain: units,
    steps: z.array(stepSchema).default([]),
    ready: strict({ unit: unitSchema, title: lineSchema }),
  }).default({ chain: [], steps: [], ready: { unit: 'multi-user.target', title: 'Ready' } }),
  request: lineSchema.exactOptional(),
  outside: z.array(strict({ name: shortNameSchema, title: lineSchema })).exactOptional(),
  flow: z
    .array(
      strict({
        from: shortNameSchema,
        to: shortNameSchema,
        label: lineSchema,
        kind: z.enum(['forward', 'call']),
        role: lineSchema.exactOptional(),
        returns: lineSchema.exactOptional(),
        port: portSchema.exactOptional(),
      }),
    )
    .default([]),
});
