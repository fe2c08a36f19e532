/**
 * The schemas of what probes, systemd and ssh report. Observations contain no verdicts: `diagnose/` derives those.
 * Recordings are read with these schemas. Other modules use `import type`, so that they do not load zod.
 */

import * as z from 'zod';
import {
  appliedChangeSchema,
  failedAttemptSchema,
  failedReloadSchema,
  ownRebootSchema,
} from './attempt-schema.ts';
import { balancerPoolsSchema, balancerReadingSchema } from './backends.ts';
import { stopAnswerSchema } from './before-stop.ts';
import { blindSpotSchema } from './blind-spot.ts';
import { cloudInitSchema, jobQueueSchema } from './boot-facts.ts';
import { certificateFilesSchema } from './certificate-files.ts';
import { configTestResultSchema } from './config-test.ts';
import { containerSchema } from './container-schema.ts';
import { diagnosticsSchema } from './diagnostics.ts';
import { leftDrainedSchema } from './drain-schema.ts';
import { followUpsSchema } from './follow-up-schema.ts';
import { hostSchema } from './host.ts';
import { peerCountSchema, unitInspectionSchema } from './inspection-schema.ts';
import type { NodeName } from './inventory.ts';
import { jobsSchema } from './job-schema.ts';
import { knownLinesSchema } from './known-lines.ts';
import { logErrorsSchema, logLineSchema, logSampleSchema } from './log.ts';
import { maintenanceSchema } from './maintenance-schema.ts';
import { manifestSchema } from './manifest.ts';
import { namesSchema } from './names.ts';
import { changesSchema } from './node-changes.ts';
import { probeResultSchema } from './probe-result.ts';
import { processStatsSchema } from './process-stats.ts';
import { checkIdSchema, mapOf, type Shape } from './schema.ts';
import { shutdownSchema } from './shutdown.ts';
import { sshStateSchema } from './ssh-state.ts';
import { limitsSchema, queuesSchema, trafficSchema, waitsSchema } from './traffic.ts';
import { unitContentsSchema } from './unit-contents-schema.ts';
import { unitFoldersSchema } from './unit-folders.ts';
import { programSchema, titleReadingSchema } from './unit-internals.ts';

export type * from './probe-result.ts';
export type { SshFailure, SshFailureKind, SshState } from './ssh-state.ts';

const units = z.array(z.string());
const number = z.number();
const optionalNumber = number.optional();

const failedCommandSchema = z.object({
  setting: z.string(),
  program: z.string(),
  execMainCode: number,
  exitCode: number,
});
/** A failed command of a unit other than its main process, without arguments. For `execMainCode`, see `UnitEnd`. */
export type FailedCommand = Shape<typeof failedCommandSchema>;

const accountSchema = z.object({ lingers: z.boolean(), runtimeDir: z.string().optional() });
/**
 * The login account's own systemd (`systemctl --user`). `lingers`: it also runs without a login. `runtimeDir`: the
 * value for XDG_RUNTIME_DIR, if the login does not set it.
 */
export type AccountSystemd = Shape<typeof accountSchema>;

const memoryUseSchema = z.object({
  /** `MemoryCurrent`; absent while nothing runs. */
  used: optionalNumber,
  /** `MemoryPeak`, from systemd 255 on. */
  peak: optionalNumber,
  /** `MemoryMax=`: above this, processes are killed. */
  limit: optionalNumber,
  /** `MemoryHigh=`: above this, processes are throttled. */
  high: optionalNumber,
});
/** The memory usage and limits of a unit or a slice, in bytes. */
export type MemoryUse = Shape<typeof memoryUseSchema>;

const unitMemorySchema = memoryUseSchema.extend({
  slice: memoryUseSchema.extend({ name: z.string() }).optional(),
});
/** `slice` is the enclosing slice with the tightest limit, which all its units share. */
export type UnitMemory = Shape<typeof unitMemorySchema>;

const triggerUnitSchema = z.object({
  unit: z.string(),
  /** `ActiveState`; undefined while the node has not been asked. An inactive trigger starts nothing. */
  active: z.string().optional(),
  /** The `SubState` of a timer that is meant to repeat. */
  repeatingSub: z.string().optional(),
  /** When a timer last elapsed. */
  lastMs: optionalNumber,
  /** When a timer elapses next, if that depends on the boot or on its last run. */
  nextMs: optionalNumber,
  /** The same for a time of day, as the node writes it: "Thu 2026-12-24 06:00:00 CET". */
  nextDate: z.string().optional(),
  /** A timer elapses again after this time at the latest, ms; absent if that is not known, or may take months. */
  everyMs: optionalNumber,
});
/** A timer, socket or path that starts another unit. Times on the node's monotonic clock, ms. */
export type TriggerUnit = Shape<typeof triggerUnitSchema>;

const unitEndSchema = z.object({
  result: z.string(),
  type: z.string().optional(),
  exitCode: optionalNumber,
  /** `ExecMainCode`: 1 exited, 2 killed, 3 dumped core. */
  execMainCode: optionalNumber,
  /** Set for an unhealthy unit, as far as systemd reports it. */
  memory: unitMemorySchema.optional(),
  /** Known for a unit that failed although its main process did not. */
  failedCommand: failedCommandSchema.optional(),
  /** Set for a container that Docker never starts again. */
  hasNoRestartPolicy: z.literal(true).optional(),
});
/** How the last run of a unit has ended. */
export type UnitEnd = Shape<typeof unitEndSchema>;

export const recurrenceSchema = z.object({ count: number, firstMs: optionalNumber, lastMs: number });

const crashSeriesSchema = recurrenceSchema.extend({
  /** The time between the last two crashes: the interval of a series that began before the first snapshot. */
  gapMs: optionalNumber,
  /** The unit has stayed up for long enough to count as working, but the series is not over yet. */
  isPaused: z.literal(true).optional(),
  /** `NRestarts` of the present run. */
  restarts: number,
  /** How the last crash ended, if that was seen: systemd forgets it at the next start. */
  end: unitEndSchema.optional(),
});
/** Crashes of a unit that systemd starts again each time. Times on the node's monotonic clock, ms. */
export type CrashSeries = Shape<typeof crashSeriesSchema>;

const managerSchema = z.enum(['Pacemaker', 'drbd-reactor', 'Keepalived']);
/** A program that decides on which node a unit runs: see `cluster-managers.ts`. */
export type ManagerName = Shape<typeof managerSchema>;

const unitSchema = z.object({
  ...unitEndSchema.shape,
  unit: z.string(),
  /** The unit's real name, if `unit` is an alias. The journal uses only the real name. */
  id: z.string().optional(),
  /**
   * `LoadState`, or one of our own values. `unreadable`: `systemctl show` cannot print the unit. `no-manager`: the unit
   * belongs to an account whose own systemd does not run. `unloaded`: systemd has unloaded this instance of a template,
   * because it was never started, or was stopped and is not enabled.
   */
  load: z.string(),
  active: z.string(),
  sub: z.string(),
  unitFile: z.string().optional(),
  /** The unit files are read-only, so systemctl cannot enable or disable the unit. Taken from the host facts. */
  isReadOnly: z.literal(true).optional(),
  /** The cluster manager whose drop-in the unit has. Pacemaker's exists only where it has started the unit. */
  manager: managerSchema.optional(),
  restarts: optionalNumber,
  mainPid: optionalNumber,
  statusText: z.string().optional(),
  invocation: z.string().optional(),
  needsReload: z.boolean().optional(),
  isFrozen: z.boolean().optional(),
  /** A signal has stopped the main process. systemd does not know that, so it is taken from the process stats. */
  isSuspended: z.literal(true).optional(),
  canReload: z.boolean().optional(),
  /** The last `systemctl reload` of this run has failed. */
  hasFailedReload: z.boolean().optional(),
  /** Id of the unit's queued or running systemd job. */
  job: optionalNumber,
  /** Times on the node's monotonic clock, ms; `NodeUnits.monotonicMs` is the time of the snapshot on the same clock. */
  inactiveExitMs: optionalNumber,
  activeEnterMs: optionalNumber,
  activeExitMs: optionalNumber,
  inactiveEnterMs: optionalNumber,
  stateChangeMs: optionalNumber,
  timeoutStartMs: optionalNumber,
  /** `RestartUSec`: how long systemd waits before it starts a failed unit again. */
  restartMs: optionalNumber,
  /** `RestartUSecNext`, from systemd 254 on: the same for the next attempt, which may wait longer (`RestartSteps=`). */
  nextRestartMs: optionalNumber,
  /**
   * `ConditionResult` and `AssertResult` of the last start. They are also false for a unit that was never started; then
   * `conditionMs`, the time of that start, is missing.
   */
  condition: z.boolean().optional(),
  conditionMs: optionalNumber,
  assertion: z.boolean().optional(),
  /** Only for user units: the state of the account's own systemd. */
  account: accountSchema.optional(),
  /** Only for a container that Docker has reported. */
  container: containerSchema.optional(),
  /** The timers, sockets and paths that start the unit (`TriggeredBy=`); absent if there are none. */
  triggers: z.array(triggerUnitSchema).optional(),
  /** `CPUUsageNSec` and `MemoryCurrent`. They change constantly, so polling keeps only `NodeUnits.usage`. */
  counters: z.object({ cpuMs: optionalNumber, memory: optionalNumber }).optional(),
  /** Not from systemd, but counted from one snapshot to the next; absent once the unit has been up for a while. */
  crashes: crashSeriesSchema.optional(),
  /** The last run has worked and ended with success, and systemd restarts the unit by its `Restart=` policy. */
  exitsCleanly: z.literal(true).optional(),
  /** How the last run of a triggered oneshot failed, while the next one is under way: systemd has forgotten it then. */
  failedRun: unitEndSchema.optional(),
});
/** systemd's `LoadState`, `ActiveState` … of one unit, as `systemctl show` gives them. */
export type UnitFacts = Shape<typeof unitSchema>;

const unitUsageSchema = z.object({ unit: z.string(), cpu: optionalNumber, memory: optionalNumber });
/** A unit's rounded usage: `cpu` in percent of one core, `memory` in bytes. Absent without systemd's accounting. */
export type UnitUsage = Shape<typeof unitUsageSchema>;

const queuedJobSchema = z.object({
  id: number,
  unit: z.string(),
  /** `start`, `stop`, `restart`, … */
  type: z.string(),
  state: z.enum(['waiting', 'running']),
});
/** One job in the queue of a node's systemd, waiting or running. */
export type QueuedJob = Shape<typeof queuedJobSchema>;

export const jobEndSchema = z.object({
  /** When the signal came, by our clock. */
  atMs: number,
  id: number,
  unit: z.string(),
  /** `done`, `failed`, `dependency`, `canceled`, `timeout`, `skipped`, … */
  result: z.string(),
});
/**
 * How a systemd job ended. Only systemd's signal says so: after a `dependency` failure, `systemctl show` reports the
 * unit as inactive with result success.
 */
export type JobEnd = Shape<typeof jobEndSchema>;

/** One line of a unit's log, sanitised. */
export type LogLine = Shape<typeof logLineSchema>;

export const wallReadingSchema = z.object({
  /** The node's wall clock, µs since the epoch. */
  atUs: number,
  /** The node's monotonic clock, µs since the start of `boot`. */
  monotonicUs: number,
  /** Boot id, 32 hexadecimal digits. */
  boot: z.string(),
});
/** The same moment on both clocks of a node, taken from an entry of its journal. */
export type WallReading = Shape<typeof wallReadingSchema>;

const feedNameSchema = z.enum(['bus', 'journal']);
/** The streams that a node pushes over ssh: systemd's D-Bus signals, and the lines of its journal. */
export type FeedName = Shape<typeof feedNameSchema>;

export const feedSchema = z.discriminatedUnion('state', [
  z.object({ state: z.literal('opening'), sinceMs: number }),
  z.object({ state: z.literal('live'), sinceMs: number }),
  z.object({
    /** The feed is unavailable or has ended. It is retried, and polling continues meanwhile. */
    state: z.literal('failed'),
    sinceMs: number,
    detail: z.string(),
    /** What the operator can do, in one line; empty if nothing needs to be done. */
    remedy: z.string(),
  }),
]);
export type FeedState = Shape<typeof feedSchema>;

export const snapshotSchema = z.object({
  atMs: number,
  bootId: z.string().optional(),
  /** The count of `systemctl soft-reboot`, which keeps the boot id. systemd reports it from version 256 on. */
  softReboots: optionalNumber,
  /** The node's monotonic clock at the time of the snapshot, ms. */
  monotonicMs: optionalNumber,
  systemdVersion: z.string().optional(),
  systemState: z.string().optional(),
  /** When systemd started, on the node's monotonic clock, ms. In a container, that clock is older than the boot. */
  bootStartedMs: optionalNumber,
  /** When the last job of the boot ended, on the node's monotonic clock, ms; absent until then. */
  bootFinishedMs: optionalNumber,
  units: z.array(unitSchema),
  /** When the last search for the successors of containers began, by our clock; 0 if there was none. */
  successorSearchMs: optionalNumber,
  usage: z.array(unitUsageSchema).optional(),
  /** The queue of systemd's jobs; undefined if systemd did not report it. */
  jobs: z.array(queuedJobSchema).optional(),
  /** Units that were updated by pushed events since the snapshot, and when, by our clock. */
  pushedMs: mapOf(z.string(), number).optional(),
});
export type NodeUnits = Shape<typeof snapshotSchema>;

const startLimitSchema = z.object({ starts: number, withinMs: number });
/**
 * How often systemd starts a unit within a time, manually or on its own: `StartLimitBurst=`, `StartLimitIntervalSec=`.
 */
export type StartLimit = Shape<typeof startLimitSchema>;

const relationsSchema = z.object({
  unit: z.string(),
  requires: units,
  bindsTo: units,
  wants: units,
  /** Absent where systemd does not limit starts. */
  startLimit: startLimitSchema.optional(),
});
/**
 * What one unit depends on, and how often it may start, as the node's systemd reports it. Names that the topology does
 * not know are left out.
 */
export type UnitRelations = Shape<typeof relationsSchema>;

const unitSettingsSchema = z.object({
  unit: z.string(),
  load: z.string(),
  /** The unit was neither inactive nor failed when it was read. */
  isActive: z.boolean(),
  /** systemd skipped the unit's last start, because a `Condition…=` was not met. */
  wasSkipped: z.literal(true).optional(),
  /** The values of each property in `propagation.ts` that is set, by property name. */
  values: mapOf(z.string(), units),
  /** Read only for the units in `WORKLOAD_SCOPES`: the scopes of the containers or machines that run. */
  workloads: units.optional(),
  /** The commands of the unit's start, in order, with credentials masked. They are never recorded. */
  commands: z.array(z.string()).optional(),
  /** A local file gives the unit `ExecStartPre=` or `ExecStartPost=`, and systemd never restarts it by itself. */
  hasSetupCommands: z.literal(true).optional(),
  /** A local file gives the unit an `ExecStop=` or `ExecStopPost=` that may do more than end its program. */
  hasTeardownCommands: z.literal(true).optional(),
  /** The unit's file is not from a package, and has no `Restart=`. */
  isLocalWithoutRestart: z.literal(true).optional(),
});
/** The settings through which an action on a unit, watched or not, affects other units or the node. */
export type UnitSettings = Shape<typeof unitSettingsSchema>;

const privilegeSchema = z.enum(['root', 'polkit', 'untold', 'none']);
/**
 * The rights over systemd of an account without sudo.
 * - `root`: everything.
 * - `polkit`: everything, because polkit allows it for every unit.
 * - `untold`: a polkit rule may allow some units or verbs, but only root may ask which.
 * - `none`: nothing, because without polkit systemd obeys only root.
 */
export type Privilege = Shape<typeof privilegeSchema>;

const rightsSchema = z.discriminatedUnion('by', [
  z.object({
    by: z.literal('sudo'),
    atMs: number,
    /** Whether sudo runs each command without a password, by command: "systemctl restart -- iam.service". */
    may: mapOf(z.string(), z.boolean()),
    /** Where systemctl is on the node: a sudo rule must contain this path. */
    systemctl: z.string().optional(),
    /** Absent for the original sudo. */
    program: z.enum(['missing', 'sudo-rs']).optional(),
    /** Present if sudoers has `requiretty`, with the account's name where known. */
    needsTty: z.object({ account: z.string().optional() }).optional(),
  }),
  z.object({ by: z.literal('account'), atMs: number, privilege: privilegeSchema }),
  z.object({ by: z.literal('unknown'), atMs: number }),
]);
/** The account's rights on a node, checked before any action. `unknown`: the check gave no usable answer. */
export type NodeRights = Shape<typeof rightsSchema>;

export const conditionsSchema = mapOf(z.string(), z.string());
/** "ConditionPathExists=/etc/iam.yaml", by unit, where it was not met when it was last checked. */
export type UnmetConditions = Shape<typeof conditionsSchema>;

const restartSeriesSchema = recurrenceSchema.extend({
  /** Another unit that started shortly before each of the last restarts. */
  after: z.string().optional(),
  /** Of a node's boots, those before which its journal shows no shutdown. Older recordings lack this. */
  abruptCount: optionalNumber,
});
export type RestartSeries = Shape<typeof restartSeriesSchema>;

export const nodeResultsSchema = z.object({
  /** The dependencies of those units that the node's systemd has loaded. */
  relations: z.array(relationsSchema),
  jobQueue: jobQueueSchema,
  jobs: jobsSchema,
  /** Absent unless cloud-init has run on the node. */
  cloudInit: cloudInitSchema,
  /** Read when an action is planned on the node. A unit that is missing could not be read. */
  unitSettings: z.array(unitSettingsSchema),
  /** Read when a reboot of the node is planned, and again before its command is sent. */
  shutdown: shutdownSchema,
  unitContents: unitContentsSchema,
  unitFolders: unitFoldersSchema,
  /** Read when a reload or restart is planned, and again before its command is sent. */
  configTests: z.array(configTestResultSchema),
  rights: rightsSchema,
  /** When units were started, by our clock, as far as it counts towards a start limit that a plan cannot clear. */
  starts: mapOf(z.string(), z.array(number)),
  /**
   * The latest series of restarts of each unit, and of the node (`BOOT_SERIES_KEY`), and when this boot was first seen,
   * by our clock.
   */
  restarts: z.object({
    bootId: z.string().optional(),
    bootSeenMs: optionalNumber,
    /** An earlier boot was seen, by the console or in the journal of the last day. */
    hasRebooted: z.literal(true).optional(),
    series: mapOf(z.string(), restartSeriesSchema),
  }),
  logSamples: z.array(logSampleSchema),
  logErrors: logErrorsSchema.extend({ known: z.array(knownLinesSchema).optional() }),
  traffic: trafficSchema,
  queues: queuesSchema,
  waits: waitsSchema,
  limits: limitsSchema,
  diagnostics: diagnosticsSchema,
  followUps: followUpsSchema,
  certificateFiles: certificateFilesSchema,
  names: namesSchema,
  /** This answer comes from the audit file, not from the node. */
  maintenance: z.array(maintenanceSchema),
  /** These five also come from the audit file. `ownStops` are the windows that this operator's stops have begun. */
  ownStops: z.array(maintenanceSchema),
  failedAttempts: z.array(failedAttemptSchema),
  failedReloads: z.array(failedReloadSchema),
  leftDrained: z.array(leftDrainedSchema),
  /** The names of the servers that unfinished actions on the node drain or put back. */
  drainsUnderWay: z.array(z.string()),
  appliedChanges: z.array(appliedChangeSchema),
  /** Has at most one entry. */
  ownReboots: z.array(ownRebootSchema),
  processStats: processStatsSchema,
  titles: z.array(titleReadingSchema),
  /** Read when an action would interrupt a service that has `beforeStop`. */
  stopAnswers: z.array(stopAnswerSchema),
  programs: z.array(programSchema),
  backends: z.array(balancerReadingSchema),
  /** Read when an action would interrupt a service that may be behind one of the node's load balancers. */
  pools: z.array(balancerPoolsSchema),
  /** The latest readings for the actions on the node, the newest first. */
  inspections: z.array(unitInspectionSchema),
  peerCounts: z.array(peerCountSchema),
  manifest: manifestSchema,
  changes: changesSchema,
  /** The blind spots of all collectors. */
  blindSpots: z.array(blindSpotSchema),
});
/**
 * A node's answers to the collectors of which only the latest answer counts. `collector-results.ts` has a row for each.
 */
export type NodeResults = Shape<typeof nodeResultsSchema>;

export type ResultObservation<Name extends keyof NodeResults = keyof NodeResults> = {
  [Kind in Name]: { readonly kind: Kind; readonly node: NodeName; readonly response: NodeResults[Kind] };
}[Name];

const nodeObservationKeys = <Kind extends string>(kind: Kind) => ({
  kind: z.literal(kind),
  node: z.string(),
});

const resultObservations = Object.entries(nodeResultsSchema.shape).map(
  ([name, result]) =>
    z.object({ ...nodeObservationKeys(name), response: result }) as z.ZodType<ResultObservation> &
      z.core.$ZodTypeDiscriminable,
);

export const observationSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('probe'), check: checkIdSchema, result: probeResultSchema }),
  z.object({ ...nodeObservationKeys('units'), snapshot: snapshotSchema }),
  z.object({ ...nodeObservationKeys('host'), host: hostSchema }),
  z.object({ ...nodeObservationKeys('connection'), connection: sshStateSchema }),
  // `unmet` has those of the `asked` units that systemd would not start now, each with its unmet condition.
  z.object({ ...nodeObservationKeys('conditions'), testedUnits: units, unmet: conditionsSchema }),
  // Pushed between two snapshots: one unit as it is at `atMs`.
  z.object({ ...nodeObservationKeys('unit'), atMs: number, unit: unitSchema }),
  z.object({ ...nodeObservationKeys('job-end'), end: jobEndSchema }),
  z.object({
    ...nodeObservationKeys('log'),
    /** In the journal's order. */
    lines: z.array(logLineSchema),
    /** The number of further lines that were dropped. */
    dropped: number,
    /** Taken from the newest line that has both times. */
    wall: wallReadingSchema.optional(),
    /** The lines were read from the past, so they belong before those that are known. */
    isBacklog: z.literal(true).optional(),
  }),
  z.object({ ...nodeObservationKeys('feed'), feed: feedNameSchema, state: feedSchema }),
  ...resultObservations,
]);
export type Observation = Shape<typeof observationSchema>;
export type LogObservation = Extract<Observation, { readonly kind: 'log' }>;
