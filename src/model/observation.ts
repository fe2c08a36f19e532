/**
 * Facts as probes, systemd and ssh report them. They hold no verdicts: the core makes those. Each type is derived from
 * the schema by which a recording is read. Others use `import type`, so that zod is not loaded for them.
 */

import * as z from 'zod';
import { changesSchema } from './change.ts';
import { diagnosticsSchema } from './diagnostics.ts';
import { hostSchema } from './host.ts';
import type { NodeName } from './inventory.ts';
import { linkSchema } from './link.ts';
import { logLineSchema, logSampleSchema } from './log.ts';
import { maintenanceSchema } from './maintenance-schema.ts';
import { manifestSchema } from './manifest.ts';
import { processStatsSchema } from './process-stats.ts';
import * as say from './schema.ts';

export type { LinkState, SshFailure, SshFailureKind } from './link.ts';

const units = z.array(say.unit);
const number = z.number();
const maybe = number.optional();

export const failureKindSchema = z.enum([
  'timeout',
  'refused',
  'unreachable',
  'dns',
  /** The check goes over ssh, which does not carry it to the node. */
  'ssh',
  'tls-expired',
  'tls-untrusted',
  'tls-name',
  /** It answers, but not with TLS. */
  'no-tls',
  /** A new connection fails, while an old one gets answers. */
  'only-old',
  /** No connection from this host, while the node itself gets answers. */
  'only-local',
  'status',
  'body',
  'protocol',
  'too-large',
  'unread',
  /** A command has not ended in time. Unlike a timeout, this shows that its node answers. */
  'hung',
  /** The node lacks the program of a command, or does not allow it. */
  'not-run',
  /** ssh has not brought a command to the node. */
  'unasked',
]);
/** Every way in which a probe can fail. `unread`: the console itself has failed at the answer. */
export type ProbeFailureKind = say.Shape<typeof failureKindSchema>;

const phasesSchema = z.object({
  dnsMs: maybe,
  connectMs: maybe,
  tlsMs: maybe,
  firstByteMs: maybe,
  bodyMs: maybe,
  totalMs: number,
  /** How long this process was kept from working meanwhile, ms; not part of the other times. Usually absent. */
  lateMs: maybe,
});
/** How long each phase took, ms. A kept-alive connection has neither connect nor tls. */
export type Phases = say.Shape<typeof phasesSchema>;

const certificateSchema = z.object({
  subject: say.subject,
  issuer: say.subject,
  names: z.array(say.host),
  /** The certificate has more names than are kept. */
  namesCut: z.literal(true).optional(),
  /** Hexadecimal; unique only together with the issuer. */
  serial: say.id.optional(),
  /** SHA-256 of the whole certificate, hexadecimal. */
  fingerprint: say.id.optional(),
  notBeforeMs: say.certificateBegin,
  notAfterMs: say.certificateEnd,
});
export type Certificate = say.Shape<typeof certificateSchema>;

const text = {
  body: say.unsaid,
  json: z.record(say.field, z.union([say.value, number, z.boolean(), z.null()])).optional(),
};

export const answerSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('http'), status: number, ...text, quote: say.unsaid.optional() }),
  z.object({ kind: z.literal('text'), ...text }),
  z.object({ kind: z.literal('dns'), rcode: say.word, addresses: z.array(say.host) }),
  z.object({ kind: z.literal('tcp'), isListed: z.literal(true).optional() }),
  z.object({
    kind: z.literal('grpc'),
    state: z.enum(['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN']),
  }),
]);

const probed = {
  atMs: number,
  phases: phasesSchema,
  certificate: certificateSchema.optional(),
  /** TLS was not verified, because the config says so. */
  insecure: z.boolean().optional(),
  /** Made from the node, over its ssh connection: the host as the node sees it. */
  fromNode: say.host.optional(),
};

export const resultSchema = z.discriminatedUnion('ok', [
  z.object({ ...probed, ok: z.literal(true), answer: answerSchema }),
  z.object({
    ...probed,
    ok: z.literal(false),
    answer: answerSchema.optional(),
    failure: z.object({
      kind: failureKindSchema,
      /** One sanitised line: "503 Service Unavailable", "connect ECONNREFUSED 10.0.0.2:2379". */
      detail: say.detail,
    }),
  }),
]);
/**
 * `ok: true` means that the answer has the expected transport shape (HTTP status, JSON or text, DNS rcode and
 * address). The fields inside a JSON body are judged by the core.
 */
export type ProbeResult = say.Shape<typeof resultSchema>;

const failedCommandSchema = z.object({
  setting: say.word,
  program: say.command,
  exitHow: number,
  exitCode: number,
});
/** A command of a unit beside its main process, without its arguments. `exitHow` is as of the main process. */
export type FailedCommand = say.Shape<typeof failedCommandSchema>;

const accountSchema = z.object({ lingers: z.boolean(), runtimeDir: say.path.optional() });
/**
 * The systemd of the account that logs in. `lingers`: it runs without a login, too. `runtimeDir`: where systemctl finds it,
 * if a login does not say so.
 */
export type AccountSystemd = say.Shape<typeof accountSchema>;

const memoryUseSchema = z.object({
  /** `MemoryCurrent`; absent while nothing runs. */
  used: maybe,
  /** The most that it has used (`MemoryPeak`), from systemd 255 on. */
  peak: maybe,
  /** `MemoryMax=`: with more, its processes are killed. */
  limit: maybe,
  /** `MemoryHigh=`: with more, they are slowed down. */
  high: maybe,
});
/** What a unit or a slice uses, and what it may use, in bytes. */
export type MemoryUse = say.Shape<typeof memoryUseSchema>;

const unitMemorySchema = memoryUseSchema.extend({
  slice: memoryUseSchema.extend({ name: say.unit }).optional(),
});
/** `slice`: the one around the unit that limits it most, because all its units share that limit. */
export type UnitMemory = say.Shape<typeof unitMemorySchema>;

const triggerUnitSchema = z.object({
  unit: say.unit,
  /** `ActiveState`; undefined while the node has not been asked. An inactive trigger starts nothing. */
  active: say.word.optional(),
  /** When a timer last elapsed. */
  lastMs: maybe,
  /** When a timer elapses next, if that depends on the boot or on its last run. */
  nextMs: maybe,
  /** The same for a time of day, as the node writes it: "Thu 2026-12-24 06:00:00 CET". */
  nextDate: say.date.optional(),
  /** A timer elapses again after this time at the latest, ms; absent if that is not known, or may take months. */
  everyMs: maybe,
});
/** A timer, socket or path that starts another unit. Times on the node's monotonic clock, ms. */
export type TriggerUnit = say.Shape<typeof triggerUnitSchema>;

const unitEndSchema = z.object({
  result: say.word,
  type: say.word.optional(),
  exitCode: maybe,
  /** `ExecMainCode`: 1 exited, 2 killed, 3 dumped core. */
  exitHow: maybe,
  /** Known for a unit that is not well, as far as systemd tells it. */
  memory: unitMemorySchema.optional(),
  /** Known for a unit that failed although its main process did not. */
  failedCommand: failedCommandSchema.optional(),
});
/** How the last run of a unit has ended. */
export type UnitEnd = say.Shape<typeof unitEndSchema>;

const crashSeriesSchema = z.object({
  count: number,
  /** Undefined when the series began before the first snapshot. Then `gapMs`, between the last two, tells its rhythm. */
  firstMs: maybe,
  gapMs: maybe,
  lastMs: number,
  isPaused: z.literal(true).optional(),
  /** `NRestarts` of the present run. */
  restarts: number,
  /** How the last crash ended, if that was seen: systemd forgets it at the next start. */
  end: unitEndSchema.optional(),
});
/** Crashes of a unit that systemd starts again each time. Times on the node's monotonic clock, ms. */
export type CrashSeries = say.Shape<typeof crashSeriesSchema>;

const managerSchema = z.enum(['Pacemaker', 'drbd-reactor', 'Keepalived']);
/** A program that decides on which node a unit runs: see `managers.ts`. */
export type ManagerName = say.Shape<typeof managerSchema>;

const unitSchema = z.object({
  ...unitEndSchema.shape,
  unit: say.unit,
  /** Its real name, if `unit` is an alias. The journal knows no other. */
  id: say.unit.optional(),
  /**
   * `unreadable`: `systemctl show` cannot print the unit, so that nothing is known about it. `no-manager`: it belongs to an
   * account whose own systemd does not run. `unloaded`: an instance of a template that was stopped and is not enabled, or
   * that was never started, so that systemd has forgotten it.
   */
  load: say.word,
  active: say.word,
  sub: say.word,
  unitFile: say.word.optional(),
  /** The cluster manager whose drop-in it has. Pacemaker's is only there where Pacemaker has started the unit. */
  manager: managerSchema.optional(),
  restarts: maybe,
  mainPid: maybe,
  statusText: say.unsaid.optional(),
  invocation: say.id.optional(),
  needsReload: z.boolean().optional(),
  isFrozen: z.boolean().optional(),
  /** A signal has stopped its main process. systemd does not know that: it is taken from the node's process stats. */
  isSuspended: z.literal(true).optional(),
  canReload: z.boolean().optional(),
  /** The last `systemctl reload` of this run has failed. */
  hasFailedReload: z.boolean().optional(),
  /** Id of the unit's queued or running systemd job. */
  job: maybe,
  /** Times on the node's monotonic clock, ms; `NodeUnits.monotonicMs` is the time of the snapshot on the same clock. */
  inactiveExitMs: maybe,
  activeEnterMs: maybe,
  activeExitMs: maybe,
  inactiveEnterMs: maybe,
  stateChangeMs: maybe,
  timeoutStartMs: maybe,
  /** `RestartUSec`: how long systemd waits before it starts a failed unit again. */
  restartMs: maybe,
  /** `RestartUSecNext`, from systemd 254 on: the same for the next attempt, which may wait longer (`RestartSteps=`). */
  nextRestartMs: maybe,
  /**
   * `ConditionResult` and `AssertResult` of the last start. They are also false for a unit that was never started; then
   * `conditionMs`, the time of that start, is missing.
   */
  condition: z.boolean().optional(),
  conditionMs: maybe,
  assertion: z.boolean().optional(),
  /** Only for units of the account's own systemd: what that depends on. */
  account: accountSchema.optional(),
  /** What starts it when there is something to do (`TriggeredBy=`); absent for units that nothing triggers. */
  triggers: z.array(triggerUnitSchema).optional(),
  /** `CPUUsageNSec` and `MemoryCurrent`. They change all the time, so that polling keeps only `NodeUnits.usage`. */
  counters: z.object({ cpuMs: maybe, memory: maybe }).optional(),
  /** Not from systemd, but counted from one snapshot to the next; absent once the unit has been up for a while. */
  crashes: crashSeriesSchema.optional(),
  /** How the last run of a triggered oneshot failed, while the next one is under way: systemd has forgotten it then. */
  failedRun: unitEndSchema.optional(),
});
/** systemd's `LoadState`, `ActiveState` … of one unit, as `systemctl show` gives them. */
export type UnitFacts = say.Shape<typeof unitSchema>;

const unitUsageSchema = z.object({ unit: say.unit, cpu: maybe, memory: maybe });
/** What a unit uses, rounded: percent of one core, and bytes. Absent where systemd does not count it. */
export type UnitUsage = say.Shape<typeof unitUsageSchema>;

const queuedJobSchema = z.object({
  id: number,
  unit: say.unit,
  /** `start`, `stop`, `restart`, … */
  type: say.word,
  state: z.enum(['waiting', 'running']),
});
/** One job in the queue of a node's systemd, waiting or running. */
export type QueuedJob = say.Shape<typeof queuedJobSchema>;

export const jobEndSchema = z.object({
  /** When the signal came, by our clock. */
  atMs: number,
  id: number,
  unit: say.unit,
  /** `done`, `failed`, `dependency`, `canceled`, `timeout`, `skipped`, … */
  result: say.word,
});
/**
 * How a systemd job ended. Only systemd's signal says so: after a `dependency` failure, `systemctl show` reports the
 * unit as inactive with result success.
 */
export type JobEnd = say.Shape<typeof jobEndSchema>;

/** One line of a unit's log, sanitised. */
export type LogLine = say.Shape<typeof logLineSchema>;

export const wallSchema = z.object({
  /** The node's wall clock, µs since the epoch. */
  atUs: number,
  /** The node's monotonic clock, µs since the start of `boot`. */
  monotonicUs: number,
  /** Boot id, 32 hexadecimal digits. */
  boot: say.id,
});
/** The same moment on both clocks of a node, taken from an entry of its journal. */
export type WallReading = say.Shape<typeof wallSchema>;

const feedNameSchema = z.enum(['bus', 'journal']);
/** What a node pushes over its ssh connection: systemd's D-Bus signals, and the lines of its journal. */
export type FeedName = say.Shape<typeof feedNameSchema>;

export const feedSchema = z.discriminatedUnion('state', [
  z.object({ state: z.literal('opening'), sinceMs: number }),
  z.object({ state: z.literal('live'), sinceMs: number }),
  z.object({
    /** Unavailable or ended. It is tried again, and polling goes on meanwhile. */
    state: z.literal('failed'),
    sinceMs: number,
    detail: say.detail,
    /** What the operator can do, in one line; empty if nothing needs to be done. */
    remedy: say.unsaid,
  }),
]);
export type FeedState = say.Shape<typeof feedSchema>;

export const snapshotSchema = z.object({
  atMs: number,
  bootId: say.id.optional(),
  /** The node's monotonic clock at the time of the snapshot, ms. */
  monotonicMs: maybe,
  systemdVersion: say.version.optional(),
  systemState: say.word.optional(),
  progress: maybe,
  units: z.array(unitSchema),
  usage: z.array(unitUsageSchema).optional(),
  /** The queue of systemd's jobs; undefined if systemd did not report it. */
  jobs: z.array(queuedJobSchema).optional(),
  /** Units that were updated by pushed events since the snapshot, and when, by our clock. */
  pushedMs: say.mapOf(say.unit, number).optional(),
});
/** A snapshot of a node's systemd. */
export type NodeUnits = say.Shape<typeof snapshotSchema>;

const startLimitSchema = z.object({ starts: number, withinMs: number });
/** How often systemd starts a unit within a time, by hand or on its own: `StartLimitBurst=`, `StartLimitIntervalSec=`. */
export type StartLimit = say.Shape<typeof startLimitSchema>;

const relationsSchema = z.object({
  unit: say.unit,
  requires: units,
  requisite: units,
  bindsTo: units,
  partOf: units,
  wants: units,
  after: units,
  /** Absent where systemd does not limit starts. */
  startLimit: startLimitSchema.optional(),
});
/**
 * What one unit depends on, and how often it may start, as the node's systemd reports it. Names that the topology does
 * not know are left out.
 */
export type UnitRelations = say.Shape<typeof relationsSchema>;

const unitSettingsSchema = z.object({
  unit: say.unit,
  load: say.word,
  /** It was neither inactive nor failed when it was read. */
  isActive: z.boolean(),
  /** The words of each property in `propagation.ts` that is not off, by its name. */
  values: say.mapOf(say.word, units),
  /**
   * Read only for `enable` and `disable`: `Also=` and `UpheldBy=` of `[Install]`, and those names of the unit that are
   * links in the administrator's folder of units.
   */
  install: z
    .union([z.literal('unread'), z.object({ also: units, upheldBy: units, links: units })])
    .optional(),
});
/** The settings by which an action on a unit, watched or not, reaches further. */
export type UnitSettings = say.Shape<typeof unitSettingsSchema>;

const privilegeSchema = z.enum(['root', 'polkit', 'untold', 'none']);
/**
 * What an account without sudo may have systemd do.
 * - `root`: everything.
 * - `polkit`: everything, because polkit allows it for every unit.
 * - `untold`: a polkit rule may allow some units or verbs, but only root may ask which.
 * - `none`: nothing, because without polkit systemd obeys only root.
 */
export type Privilege = say.Shape<typeof privilegeSchema>;

const rightsSchema = z.discriminatedUnion('by', [
  z.object({
    by: z.literal('sudo'),
    atMs: number,
    /** What sudo runs without a password, by the command behind `sudo -n`: "systemctl restart -- iam.service". */
    may: say.mapOf(say.command, z.boolean()),
    /** Where systemctl is on the node: a sudo rule must contain this path. */
    systemctl: say.path.optional(),
  }),
  z.object({ by: z.literal('account'), atMs: number, privilege: privilegeSchema }),
  z.object({ by: z.literal('unknown'), atMs: number }),
]);
/** What the account may do on a node, found out before any action. `unknown`: the answer was of no use. */
export type NodeRights = say.Shape<typeof rightsSchema>;

export const conditionsSchema = say.mapOf(say.unit, say.condition);
/** "ConditionPathExists=/etc/iam.yaml", by unit, where it was not met when it was last checked. */
export type UnmetConditions = say.Shape<typeof conditionsSchema>;

export const nodeAnswersSchema = z.object({
  /** The dependencies of those units that the node's systemd has loaded. */
  relations: z.array(relationsSchema),
  /** Asked when an action is planned on the node. A unit that is missing could not be read. */
  unitSettings: z.array(unitSettingsSchema),
  /** What we may do on the node. */
  rights: rightsSchema,
  /** When units were started, by our clock, as far as it counts towards a start limit that a plan cannot clear. */
  starts: say.mapOf(say.unit, z.array(number)),
  logSamples: z.array(logSampleSchema),
  diagnostics: diagnosticsSchema,
  /** The audit file answers this one for the node. */
  planned: z.array(maintenanceSchema),
  processStats: processStatsSchema,
  manifest: manifestSchema,
  /** Oldest first. */
  changes: changesSchema,
});
/** What a node answers to the questions of which only the latest answer counts. `answers.ts` has one row for each. */
export type NodeAnswers = say.Shape<typeof nodeAnswersSchema>;

export type AnswerObservation<Name extends keyof NodeAnswers = keyof NodeAnswers> = {
  [One in Name]: { readonly kind: One; readonly node: NodeName; readonly answer: NodeAnswers[One] };
}[Name];

const of = <Kind extends string>(kind: Kind) => ({ kind: z.literal(kind), node: say.node });

const answerObservations = Object.entries(nodeAnswersSchema.shape).map(
  ([name, answer]) =>
    z.object({ ...of(name), answer }) as z.ZodType<AnswerObservation> & z.core.$ZodTypeDiscriminable,
);

export const observationSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('probe'), check: say.checkId, result: resultSchema }),
  z.object({ ...of('units'), snapshot: snapshotSchema }),
  z.object({ ...of('host'), host: hostSchema }),
  z.object({ ...of('link'), link: linkSchema }),
  // `unmet`: the conditions for which systemd would not start these of the `asked` units now.
  z.object({ ...of('conditions'), asked: units, unmet: conditionsSchema }),
  // Pushed between two snapshots: one unit as it is at `atMs`.
  z.object({ ...of('unit'), atMs: number, unit: unitSchema }),
  z.object({ ...of('job-end'), end: jobEndSchema }),
  z.object({
    ...of('log'),
    /** In the journal's order. */
    lines: z.array(logLineSchema),
    /** How many more came than are kept. */
    dropped: number,
    /** Taken from the newest line that has both times. */
    wall: wallSchema.optional(),
  }),
  z.object({ ...of('feed'), feed: feedNameSchema, state: feedSchema }),
  ...answerObservations,
]);
export type Observation = say.Shape<typeof observationSchema>;
