/** Facts as probes, systemd and ssh report them. They hold no verdicts: the core makes those. */
import type { Answer } from './checks/kinds.ts';
import type { HostFacts } from './host.ts';
import type { CheckId, NodeName } from './inventory.ts';
import type { LinkState } from './link.ts';
import type { UnitName, UnitType } from './topology.ts';

export type { LinkState, SshFailure, SshFailureKind } from './link.ts';

/** Every way in which a probe can fail. `unread`: the console itself has failed at the answer. */
export type ProbeFailureKind =
  | 'timeout'
  | 'refused'
  | 'unreachable'
  | 'dns'
  /** The check goes over ssh, which does not carry it to the node. */
  | 'ssh'
  | 'tls-expired'
  | 'tls-untrusted'
  | 'tls-name'
  /** It answers, but not with TLS. */
  | 'no-tls'
  | 'status'
  | 'body'
  | 'protocol'
  | 'too-large'
  | 'unread';

/** How long each phase took, ms. A kept-alive connection has neither connect nor tls. */
export type Phases = {
  readonly dnsMs?: number;
  readonly connectMs?: number;
  readonly tlsMs?: number;
  readonly firstByteMs?: number;
  readonly bodyMs?: number;
  readonly totalMs: number;
  /** How long this process was kept from working meanwhile, ms; not part of the other times. Usually absent. */
  readonly lateMs?: number;
};

export type Certificate = {
  readonly subject: string;
  readonly issuer: string;
  readonly names: readonly string[];
  /** The certificate has more names than are kept. */
  readonly namesCut?: true;
  /** Hexadecimal; unique only together with the issuer. */
  readonly serial?: string;
  /** SHA-256 of the whole certificate, hexadecimal. */
  readonly fingerprint?: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
};

type ProbeCommon = {
  readonly atMs: number;
  readonly phases: Phases;
  readonly answer?: Answer;
  readonly certificate?: Certificate;
  /** TLS was not verified, because the config says so. */
  readonly insecure?: boolean;
  /** Made from the node, over its ssh connection: the host as the node sees it. */
  readonly fromNode?: string;
};

/**
 * `ok: true` means that the answer has the expected transport shape (HTTP status, JSON or text, DNS rcode and
 * address). The fields inside a JSON body are judged by the core.
 */
export type ProbeResult =
  | (ProbeCommon & { readonly ok: true; readonly answer: Answer })
  | (ProbeCommon & {
      readonly ok: false;
      readonly failure: {
        readonly kind: ProbeFailureKind;
        /** One sanitised line: "503 Service Unavailable", "connect ECONNREFUSED 10.0.0.2:2379". */
        readonly detail: string;
      };
    });

/** systemd's `LoadState`, `ActiveState` … of one unit, as `systemctl show` gives them. */
export type UnitFacts = {
  readonly unit: UnitName;
  /**
   * `unreadable`: `systemctl show` cannot print the unit, so that nothing is known about it. `no-manager`: it belongs to an
   * account whose own systemd does not run. `unloaded`: an instance of a template that was stopped and is not enabled, or
   * that was never started, so that systemd has forgotten it.
   */
  readonly load: string;
  readonly active: string;
  readonly sub: string;
  readonly result: string;
  readonly type?: UnitType | string;
  readonly unitFile?: string;
  readonly restarts?: number;
  readonly exitCode?: number;
  /** `ExecMainCode`: 1 exited, 2 killed, 3 dumped core. */
  readonly exitHow?: number;
  readonly mainPid?: number;
  readonly statusText?: string;
  readonly invocation?: string;
  readonly needsReload?: boolean;
  readonly isFrozen?: boolean;
  /** Id of the unit's queued or running systemd job. */
  readonly job?: number;
  /** Times on the node's monotonic clock, ms; `NodeUnits.monotonicMs` is the time of the snapshot on the same clock. */
  readonly inactiveExitMs?: number;
  readonly activeEnterMs?: number;
  readonly activeExitMs?: number;
  readonly inactiveEnterMs?: number;
  readonly stateChangeMs?: number;
  readonly timeoutStartMs?: number;
  /** `RestartUSec`: how long systemd waits before it starts a failed unit again. */
  readonly restartMs?: number;
  /** `RestartUSecNext`, from systemd 254 on: the same for the next attempt, which may wait longer (`RestartSteps=`). */
  readonly nextRestartMs?: number;
  /**
   * `ConditionResult` and `AssertResult` of the last start. They are also false for a unit that was never started; then
   * `conditionMs`, the time of that start, is missing.
   */
  readonly condition?: boolean;
  readonly conditionMs?: number;
  readonly assertion?: boolean;
  /** Only for units of the account's own systemd: what that depends on. */
  readonly account?: AccountSystemd;
  /** Known for a unit that is not well, as far as systemd tells it. */
  readonly memory?: UnitMemory;
  /** Known for a unit that failed although its main process did not. */
  readonly failedCommand?: FailedCommand;
  /** What starts it when there is something to do (`TriggeredBy=`); absent for units that nothing triggers. */
  readonly triggers?: readonly Trigger[];
  /** Not from systemd, but counted from one snapshot to the next; absent once the unit has been up for a while. */
  readonly crashes?: CrashSeries;
  /** How the last run of a triggered oneshot failed, while the next one is under way: systemd has forgotten it then. */
  readonly failedRun?: UnitEnd;
};

/** A command of a unit beside its main process, without its arguments. `exitHow` is as of the main process. */
export type FailedCommand = {
  readonly setting: string;
  readonly program: string;
  readonly exitHow: number;
  readonly exitCode: number;
};

/**
 * The systemd of the account that logs in. `lingers`: it runs without a login, too. `runtimeDir`: where systemctl finds it,
 * if a login does not say so.
 */
export type AccountSystemd = { readonly lingers: boolean; readonly runtimeDir?: string };

/** What a unit or a slice uses, and what it may use, in bytes. */
export type MemoryUse = {
  /** `MemoryCurrent`; absent while nothing runs. */
  readonly used?: number;
  /** The most that it has used (`MemoryPeak`), from systemd 255 on. */
  readonly peak?: number;
  /** `MemoryMax=`: with more, its processes are killed. */
  readonly limit?: number;
  /** `MemoryHigh=`: with more, they are slowed down. */
  readonly high?: number;
};

/** `slice`: the one around the unit that limits it most, because all its units share that limit. */
export type UnitMemory = MemoryUse & { readonly slice?: MemoryUse & { readonly name: string } };

/** A timer, socket or path that starts another unit. Times on the node's monotonic clock, ms. */
export type Trigger = {
  readonly unit: UnitName;
  /** `ActiveState`; undefined while the node has not been asked. An inactive trigger starts nothing. */
  readonly active?: string;
  /** When a timer last elapsed. */
  readonly lastMs?: number;
  /** When a timer elapses next, if that depends on the boot or on its last run. */
  readonly nextMs?: number;
  /** The same for a time of day, as the node writes it: "Thu 2026-12-24 06:00:00 CET". */
  readonly nextDate?: string;
  /** A timer elapses again after this time at the latest, ms; absent if that is not known, or may take months. */
  readonly everyMs?: number;
};

/** Crashes of a unit that systemd starts again each time. Times on the node's monotonic clock, ms. */
export type CrashSeries = {
  readonly count: number;
  /** Undefined when the series began before the first snapshot. */
  readonly firstMs?: number;
  readonly lastMs: number;
  /** `NRestarts` of the present run. */
  readonly restarts: number;
  /** How the last crash ended, if that was seen: systemd forgets it at the next start. */
  readonly end?: UnitEnd;
};

export type UnitEnd = Pick<
  UnitFacts,
  'result' | 'exitCode' | 'exitHow' | 'type' | 'memory' | 'failedCommand'
>;

/** One job in the queue of a node's systemd, waiting or running. */
export type QueuedJob = {
  readonly id: number;
  readonly unit: UnitName;
  /** `start`, `stop`, `restart`, … */
  readonly type: string;
  readonly state: 'waiting' | 'running';
};

/**
 * How a systemd job ended. Only systemd's signal says so: after a `dependency` failure, `systemctl show` reports the
 * unit as inactive with result success.
 */
export type JobEnd = {
  /** When the signal came, by our clock. */
  readonly atMs: number;
  readonly id: number;
  readonly unit: UnitName;
  /** `done`, `failed`, `dependency`, `canceled`, `timeout`, `skipped`, … */
  readonly result: string;
};

/** One line of a unit's log, sanitised. */
export type LogLine = {
  readonly unit: UnitName;
  /** The node's wall clock, ms since the epoch. */
  readonly atMs: number;
  /** syslog: 0 emergency … 3 error, 4 warning, 6 info, 7 debug. */
  readonly priority: number;
  readonly text: string;
  /** `unit`: written by the unit's own processes. `systemd`: written by systemd about the unit. */
  readonly from: 'unit' | 'systemd';
  readonly invocation?: string;
};

/** The same moment on both clocks of a node, taken from an entry of its journal. */
export type WallReading = {
  /** The node's wall clock, µs since the epoch. */
  readonly atUs: number;
  /** The node's monotonic clock, µs since the start of `boot`. */
  readonly monotonicUs: number;
  /** Boot id, 32 hexadecimal digits. */
  readonly boot: string;
};

/** What a node pushes over its ssh connection: systemd's D-Bus signals, and the lines of its journal. */
export type FeedName = 'bus' | 'journal';

export type FeedState =
  | { readonly state: 'opening'; readonly sinceMs: number }
  | { readonly state: 'live'; readonly sinceMs: number }
  /** Unavailable or ended. It is tried again, and polling goes on meanwhile. */
  | {
      readonly state: 'failed';
      readonly sinceMs: number;
      readonly detail: string;
      /** What the operator can do, in one line; empty if nothing needs to be done. */
      readonly remedy: string;
    };

/** A snapshot of a node's systemd. */
export type NodeUnits = {
  readonly atMs: number;
  readonly bootId?: string;
  /** The node's monotonic clock at the time of the snapshot, ms. */
  readonly monotonicMs?: number;
  readonly systemdVersion?: string;
  readonly systemState?: string;
  readonly progress?: number;
  readonly units: readonly UnitFacts[];
  /** The queue of systemd's jobs; undefined if systemd did not report it. */
  readonly jobs?: readonly QueuedJob[];
  /** Units that were updated by pushed events since the snapshot, and when, by our clock. */
  readonly pushedMs?: ReadonlyMap<UnitName, number>;
};

/** How often systemd starts a unit within a time, by hand or on its own: `StartLimitBurst=`, `StartLimitIntervalSec=`. */
export type StartLimit = { readonly starts: number; readonly withinMs: number };

/**
 * What one unit depends on, and how often it may start, as the node's systemd reports it. Names that the topology does
 * not know are left out.
 */
export type UnitRelations = {
  readonly unit: UnitName;
  readonly requires: readonly UnitName[];
  readonly requisite: readonly UnitName[];
  readonly bindsTo: readonly UnitName[];
  readonly partOf: readonly UnitName[];
  readonly wants: readonly UnitName[];
  readonly after: readonly UnitName[];
  /** Absent where systemd does not limit starts. */
  readonly startLimit?: StartLimit;
};

/**
 * What an account without sudo may have systemd do.
 * - `root`: everything.
 * - `polkit`: everything, because polkit allows it for every unit.
 * - `untold`: a polkit rule may allow some units or verbs, but only root may ask which.
 * - `none`: nothing, because without polkit systemd obeys only root.
 */
export type Privilege = 'root' | 'polkit' | 'untold' | 'none';

/** What the account may do on a node, found out before any action. */
export type NodeRights =
  /** What sudo runs for the account without a password. */
  | {
      readonly by: 'sudo';
      readonly atMs: number;
      /** By the command behind `sudo -n`, word for word: "systemctl restart -- iam.service". */
      readonly may: ReadonlyMap<string, boolean>;
      /** Where systemctl is on the node: a sudo rule must contain this path. */
      readonly systemctl?: string;
    }
  | { readonly by: 'account'; readonly atMs: number; readonly privilege: Privilege }
  /** The question was asked, but the answer was of no use. */
  | { readonly by: 'unknown'; readonly atMs: number };

/** "ConditionPathExists=/etc/iam.yaml", by unit, where it was not met when it was last checked. */
export type UnmetConditions = ReadonlyMap<UnitName, string>;

/** What a node answers to the questions of which only the latest answer counts. `answers.ts` has one row for each. */
export type Answers = {
  /** The dependencies of those units that the node's systemd has loaded. */
  readonly relations: readonly UnitRelations[];
  /** What we may do on the node. */
  readonly rights: NodeRights;
  /** When units were started, by our clock, as far as it counts towards a start limit that a plan cannot clear. */
  readonly starts: ReadonlyMap<UnitName, readonly number[]>;
};

export type AnswerObservation<Name extends keyof Answers = keyof Answers> = {
  [One in Name]: { readonly kind: One; readonly node: NodeName; readonly answer: Answers[One] };
}[Name];

export type Observation =
  | AnswerObservation
  | { readonly kind: 'probe'; readonly check: CheckId; readonly result: ProbeResult }
  | { readonly kind: 'units'; readonly node: NodeName; readonly snapshot: NodeUnits }
  | { readonly kind: 'host'; readonly node: NodeName; readonly host: HostFacts }
  | { readonly kind: 'link'; readonly node: NodeName; readonly link: LinkState }
  /** `unmet`: the conditions for which systemd would not start these of the `asked` units now. */
  | {
      readonly kind: 'conditions';
      readonly node: NodeName;
      readonly asked: readonly UnitName[];
      readonly unmet: UnmetConditions;
    }
  /** Pushed between two snapshots: one unit as it is at `atMs`. */
  | { readonly kind: 'unit'; readonly node: NodeName; readonly atMs: number; readonly unit: UnitFacts }
  | { readonly kind: 'job-end'; readonly node: NodeName; readonly end: JobEnd }
  /** Lines in the journal's order. `dropped`: how many more came than are kept. */
  | {
      readonly kind: 'log';
      readonly node: NodeName;
      readonly lines: readonly LogLine[];
      readonly dropped: number;
      /** Taken from the newest line that has both times. */
      readonly wall?: WallReading;
    }
  | { readonly kind: 'feed'; readonly node: NodeName; readonly feed: FeedName; readonly state: FeedState };
