/** The shape of observations in a recording, which may come from anybody. */
import * as z from 'zod';
import { ANSWER_NAMES, type AnswerName } from '../../../model/answers.ts';
import type { Answer } from '../../../model/checks/kinds.ts';
import type { HostFacts } from '../../../model/host.ts';
import type { LinkState, SshFailure } from '../../../model/link.ts';
import type {
  AnswerObservation,
  Answers,
  FeedState,
  JobEnd,
  LogLine,
  NodeRights,
  NodeUnits,
  Observation,
  ProbeResult,
  UnitFacts,
  UnitRelations,
  WallReading,
} from '../../../model/observation.ts';
import * as say from './text.ts';
import { mapOf } from './topology.ts';

const units = z.array(say.unit);
const number = z.number();
const maybe = number.optional();

export const failureKindSchema = z.enum([
  'timeout',
  'refused',
  'unreachable',
  'dns',
  'ssh',
  'tls-expired',
  'tls-untrusted',
  'tls-name',
  'no-tls',
  'status',
  'body',
  'protocol',
  'too-large',
  'unread',
]);

const text = {
  body: say.unsaid,
  json: z.record(say.field, z.union([say.value, number, z.boolean(), z.null()])).optional(),
};

const answerSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('http'), status: number, ...text }),
  z.object({ kind: z.literal('text'), ...text }),
  z.object({ kind: z.literal('dns'), rcode: say.word, addresses: z.array(say.host) }),
  z.object({ kind: z.literal('tcp'), isListed: z.literal(true).optional() }),
  z.object({
    kind: z.literal('grpc'),
    state: z.enum(['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN']),
  }),
]) satisfies z.ZodType<Answer>;

const probed = {
  atMs: number,
  phases: z.object({
    dnsMs: maybe,
    connectMs: maybe,
    tlsMs: maybe,
    firstByteMs: maybe,
    bodyMs: maybe,
    totalMs: number,
    lateMs: maybe,
  }),
  certificate: z
    .object({
      subject: say.subject,
      issuer: say.subject,
      names: z.array(say.host),
      namesCut: z.literal(true).optional(),
      serial: say.id.optional(),
      fingerprint: say.id.optional(),
      notBeforeMs: say.certificateBegin,
      notAfterMs: say.certificateEnd,
    })
    .optional(),
  insecure: z.boolean().optional(),
  fromNode: say.host.optional(),
};

export const resultSchema = z.discriminatedUnion('ok', [
  z.object({ ...probed, ok: z.literal(true), answer: answerSchema }),
  z.object({
    ...probed,
    ok: z.literal(false),
    answer: answerSchema.optional(),
    failure: z.object({ kind: failureKindSchema, detail: say.detail }),
  }),
]) satisfies z.ZodType<ProbeResult>;

const memoryUse = { used: maybe, peak: maybe, limit: maybe, high: maybe };

const unitEnd = {
  result: say.word,
  exitCode: maybe,
  exitHow: maybe,
  type: say.word.optional(),
  memory: z.object({ ...memoryUse, slice: z.object({ ...memoryUse, name: say.unit }).optional() }).optional(),
  failedCommand: z
    .object({ setting: say.word, program: say.command, exitHow: number, exitCode: number })
    .optional(),
};

const unitSchema = z.object({
  ...unitEnd,
  unit: say.unit,
  load: say.word,
  active: say.word,
  sub: say.word,
  unitFile: say.word.optional(),
  restarts: maybe,
  mainPid: maybe,
  statusText: say.unsaid.optional(),
  invocation: say.id.optional(),
  needsReload: z.boolean().optional(),
  isFrozen: z.boolean().optional(),
  job: maybe,
  inactiveExitMs: maybe,
  activeEnterMs: maybe,
  activeExitMs: maybe,
  inactiveEnterMs: maybe,
  stateChangeMs: maybe,
  timeoutStartMs: maybe,
  restartMs: maybe,
  nextRestartMs: maybe,
  condition: z.boolean().optional(),
  conditionMs: maybe,
  assertion: z.boolean().optional(),
  account: z.object({ lingers: z.boolean(), runtimeDir: say.path.optional() }).optional(),
  triggers: z
    .array(
      z.object({
        unit: say.unit,
        active: say.word.optional(),
        lastMs: maybe,
        nextMs: maybe,
        nextDate: say.date.optional(),
        everyMs: maybe,
      }),
    )
    .optional(),
  crashes: z
    .object({
      count: number,
      firstMs: maybe,
      lastMs: number,
      restarts: number,
      end: z.object(unitEnd).optional(),
    })
    .optional(),
  failedRun: z.object(unitEnd).optional(),
}) satisfies z.ZodType<UnitFacts>;

export const snapshotSchema = z.object({
  atMs: number,
  bootId: say.id.optional(),
  monotonicMs: maybe,
  systemdVersion: say.version.optional(),
  systemState: say.word.optional(),
  progress: maybe,
  units: z.array(unitSchema),
  jobs: z
    .array(z.object({ id: number, unit: say.unit, type: say.word, state: z.enum(['waiting', 'running']) }))
    .optional(),
  pushedMs: mapOf(say.unit, number).optional(),
}) satisfies z.ZodType<NodeUnits>;

export const hostSchema = z.object({
  atMs: number,
  fileSystems: z.array(
    z.object({
      mounts: z.array(say.path),
      sizeKib: number,
      freeKib: number,
      freeInodes: maybe,
      isReadOnly: z.literal(true).optional(),
      isChosen: z.literal(true).optional(),
    }),
  ),
  remoteMounts: z.array(say.path).optional(),
  hangingPaths: z.array(say.path).optional(),
  linkedFolders: z.array(z.object({ folder: say.path, mount: say.path })).optional(),
  memoryKib: z.object({ total: number, available: number }).optional(),
  swapKib: z.object({ total: number, free: number }).optional(),
  load: maybe,
  pressure: z.object({ cpu: maybe, memory: maybe, io: maybe }).optional(),
  oomKills: maybe,
  clockMs: maybe,
  softReboots: maybe,
  failedUnits: units.optional(),
}) satisfies z.ZodType<HostFacts>;

const sshFailureSchema = z.object({
  kind: z.enum([
    'host-key-changed',
    'host-key-unknown',
    'auth',
    'asks',
    'approval',
    'no-commands',
    'expired',
    'refused',
    'timeout',
    'unreachable',
    'dns',
    'config',
    'busy',
    'closed',
    'no-client',
    'no-systemd',
    'cancelled',
  ]),
  detail: say.detail,
  remedy: say.unsaid,
  atJump: z.literal(true).optional(),
}) satisfies z.ZodType<SshFailure>;

export const linkSchema = z.discriminatedUnion('state', [
  z.object({ state: z.literal('none') }),
  z.object({
    state: z.literal('connecting'),
    sinceMs: number,
    after: sshFailureSchema.optional(),
    goneMs: maybe,
  }),
  z.object({ state: z.literal('up'), sinceMs: number, goneMs: maybe }),
  z.object({ state: z.literal('failed'), sinceMs: number, failure: sshFailureSchema, goneMs: maybe }),
]) satisfies z.ZodType<LinkState>;

const relationsSchema = z.object({
  unit: say.unit,
  requires: units,
  requisite: units,
  bindsTo: units,
  partOf: units,
  wants: units,
  after: units,
  startLimit: z.object({ starts: number, withinMs: number }).optional(),
}) satisfies z.ZodType<UnitRelations>;

const rightsSchema = z.discriminatedUnion('by', [
  z.object({
    by: z.literal('sudo'),
    atMs: number,
    may: mapOf(say.command, z.boolean()),
    systemctl: say.path.optional(),
  }),
  z.object({
    by: z.literal('account'),
    atMs: number,
    privilege: z.enum(['root', 'polkit', 'untold', 'none']),
  }),
  z.object({ by: z.literal('unknown'), atMs: number }),
]) satisfies z.ZodType<NodeRights>;

export const conditionsSchema = mapOf(say.unit, say.condition);

export const answerSchemas: { readonly [Name in AnswerName]: z.ZodType<Answers[Name]> } = {
  relations: z.array(relationsSchema),
  rights: rightsSchema,
  starts: mapOf(say.unit, z.array(number)),
};

export const jobEndSchema = z.object({
  atMs: number,
  id: number,
  unit: say.unit,
  result: say.word,
}) satisfies z.ZodType<JobEnd>;

export const logLineSchema = z.object({
  unit: say.unit,
  atMs: number,
  priority: number,
  text: say.log,
  from: z.enum(['unit', 'systemd']),
  invocation: say.id.optional(),
}) satisfies z.ZodType<LogLine>;

export const wallSchema = z.object({
  atUs: number,
  monotonicUs: number,
  boot: say.id,
}) satisfies z.ZodType<WallReading>;

export const feedSchema = z.discriminatedUnion('state', [
  z.object({ state: z.literal('opening'), sinceMs: number }),
  z.object({ state: z.literal('live'), sinceMs: number }),
  z.object({ state: z.literal('failed'), sinceMs: number, detail: say.detail, remedy: say.unsaid }),
]) satisfies z.ZodType<FeedState>;

const of = <K extends Observation['kind']>(kind: K) => ({ kind: z.literal(kind), node: say.node });

const answerObservations = ANSWER_NAMES.map(
  (name) =>
    z.object({ ...of(name), answer: answerSchemas[name] }) as z.ZodType<AnswerObservation> &
      z.core.$ZodTypeDiscriminable,
);

export const observationSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('probe'), check: say.checkId, result: resultSchema }),
  z.object({ ...of('units'), snapshot: snapshotSchema }),
  z.object({ ...of('host'), host: hostSchema }),
  z.object({ ...of('link'), link: linkSchema }),
  z.object({ ...of('conditions'), asked: units, unmet: conditionsSchema }),
  z.object({ ...of('unit'), atMs: number, unit: unitSchema }),
  z.object({ ...of('job-end'), end: jobEndSchema }),
  z.object({ ...of('log'), lines: z.array(logLineSchema), dropped: number, wall: wallSchema.optional() }),
  z.object({ ...of('feed'), feed: z.enum(['bus', 'journal']), state: feedSchema }),
  ...answerObservations,
]) satisfies z.ZodType<Observation>;
