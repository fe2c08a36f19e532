/**
 * The types of the audit log, a file of JSON lines that says who changed what on which node. An action writes two
 * records with the same id: its intent before the command, and its outcome afterwards. A reader joins them into one
 * entry. A step of a rollout may get further outcomes, of which the last one counts. The functions here identify the
 * cluster and the target of an entry.
 */

import type { ActionOutcome, ActionTarget, Plan, QuorumForecast, Verb } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { ConfigTestResult } from '../../model/config-test.ts';
import type { Inventory, NodeName } from '../../model/inventory.ts';
import { nodeByName } from '../../model/lookup.ts';
import { unproved } from '../../model/planned-change.ts';
import { splitInstanceId } from '../../model/resource-ref.ts';
import { stepByName } from '../../model/topology/graph.ts';
import type { Topology, UnitName } from '../../model/topology.ts';

/** The version of the record format, which is written as the field `v`. */
export const AUDIT_VERSION = 1;

/** Who acts: the account, the account before sudo, and the origin of the login (`SSH_CONNECTION`). */
export type Operator = { readonly name: string; readonly sudoUser?: string; readonly sshConnection?: string };

/** Returns the account that the person logged in with, before any sudo. */
export const personOf = ({ name, sudoUser }: Operator): string => sudoUser ?? name;

type RecordCommon = {
  /** The id of the action; its intent and its outcome share it. */
  readonly id: string;
  /** UTC, ISO 8601 with ms. */
  readonly ts: string;
  readonly cluster: string;
  /** The reason that the operator typed. */
  readonly reason?: string;
};

/** Returns the fields that every record has. A blank reason is left out. */
export const recordHeader = (id: string, cluster: string, nowMs: number, reason?: string): RecordCommon => ({
  ts: new Date(nowMs).toISOString(),
  id,
  cluster,
  ...(reason?.trim() && { reason }),
});

export type ActionCommon = RecordCommon & {
  readonly verb: Verb;
  /** The verb that the operator has read, if it differs: the rerun of a failed service is a restart. */
  readonly displayedVerb?: Verb;
  /** The name of the custom command that the verb `run` runs. */
  readonly customCommand?: string;
  /** "chainfire@node02", "flaredb-cluster-join@node03", "node02". */
  readonly target: string;
  readonly node: NodeName;
  /** The first of `units`. */
  readonly unit: UnitName;
  /** The units that the commands name. */
  readonly units: readonly UnitName[];
  /** In the order in which they run, exactly as they are sent to the node. */
  readonly commands: readonly (readonly string[])[];
  readonly commandLines: readonly string[];
  readonly quorum: readonly QuorumForecast[];
  /** The id of the rollout that this action is a step of; absent for a single action. */
  readonly rollout?: string;
  /** "step 2 of 3". */
  readonly step?: string;
};

/** A rollout: one verb over several targets. Each step has its own records. */
type RolloutCommon = RecordCommon & {
  readonly verb: Verb | 'fix';
  readonly displayedVerb?: Verb | 'fix';
  readonly customCommand?: string;
  /** "chainfire on 3 nodes". */
  readonly target: string;
  /** In the planned order. */
  readonly targets: readonly string[];
  readonly batch: number;
  /** How long the first instance must work before the others follow, ms; absent if the rollout has no canary. */
  readonly canaryMs?: number;
};

export type RolloutRecord =
  | (RolloutCommon & { readonly phase: 'rollout-begin' })
  | (RolloutCommon & {
      readonly phase: 'rollout-end';
      readonly outcome: 'done' | 'stopped';
      readonly message: string;
      readonly durationMs: number;
      /** The rollout stopped only because its console ended. */
      readonly interrupted?: true;
    });

/** A shell on a node: who opened it, where, with which command and for how long. Its input is not recorded. */
export type ShellRecord = RecordCommon & {
  readonly verb: 'shell';
  readonly target: NodeName;
  readonly node: NodeName;
  /** The command that was started on the operator's own terminal. */
  readonly commands: readonly (readonly string[])[];
} & (
    | { readonly phase: 'intent' }
    | {
        readonly phase: 'outcome';
        readonly outcome: 'ended' | 'failed';
        readonly message: string;
        /** The exit code of ssh: that of the shell, or 255 when the connection ended. Absent when a signal ended it. */
        readonly exitCode?: number;
        readonly durationMs: number;
      }
  );

/** InvocationIDs by unit. */
type Invocations = Readonly<Record<UnitName, string>>;

/** Maintenance begins or ends. Nothing is sent, so there is no intent. */
type MaintenanceRecord = Pick<ActionCommon, 'id' | 'ts' | 'cluster' | 'target' | 'node' | 'reason'> & {
  readonly phase: 'outcome';
  readonly verb: 'begin-maintenance' | 'end-maintenance';
  readonly outcome: 'succeeded';
  readonly message: string;
  readonly untilMs?: number;
  /** The failed run that the maintenance covers. */
  readonly previousRuns?: Invocations;
  /** The kind of cause that the maintenance covers. */
  readonly cause?: string;
  /** The hashes of the only kinds of log lines that it covers. */
  readonly lineKinds?: readonly string[];
};

export type AuditRecord =
  | MaintenanceRecord
  | ShellRecord
  | RolloutRecord
  | (ActionCommon & {
      readonly phase: 'intent';
      readonly propagatesTo: readonly UnitName[];
      readonly starts: readonly UnitName[];
      /** Expected time until all of the units are back, ms. */
      readonly expectedMs: number;
      /** The InvocationIDs of all affected units before the command: empty if never run, absent if not known. */
      readonly previousRuns: Invocations;
      /** For a reload or a restart: each of its units that worked, with the changed files that it is about to read. */
      readonly changedFiles?: Readonly<Record<UnitName, readonly string[]>>;
      readonly configTests?: readonly ConfigTestResult[];
      /** The names of the servers that the action drains or puts back, and the commands that do so. */
      readonly drains?: readonly string[];
      readonly drainCommands?: readonly string[];
    })
  | (ActionCommon & {
      readonly phase: 'outcome';
      readonly outcome: ActionOutcome;
      readonly message: string;
      readonly notes?: readonly string[];
      /** The exit code of the command on the node; absent when it did not return. */
      readonly exitCode?: number;
      readonly durationMs: number;
      /** The runs that the action started. */
      readonly runs?: Invocations;
      /** Those of the intent's `drains` that were not put back. */
      readonly leftDrained?: readonly string[];
      /** The command was sent, but the console closed before the action ended. */
      readonly interrupted?: true;
      /** The step had succeeded, and has failed before the end of its rollout. This record replaces the earlier one. */
      readonly retracted?: true;
    });

/**
 * The process that wrote a record. `start` is its start time, which distinguishes it from a later process with the same
 * pid, and is absent where the system does not report it.
 */
export type Writer = { readonly host: string; readonly pid: number; readonly start?: string };

export const isSameWriter = (one: Writer | undefined, other: Writer): boolean =>
  one?.host === other.host && one.pid === other.pid && one.start === other.start;

/** The recorded end of an action. */
export type AuditEnd = {
  readonly atMs: number;
  readonly outcome: string;
  readonly message: string;
  readonly notes?: readonly string[];
  readonly exitCode?: number;
  readonly durationMs?: number;
  readonly runs: ReadonlyMap<UnitName, string>;
  /** The names of the servers that were not put back into their load balancers. */
  readonly leftDrained?: readonly string[];
  /** The console closed before the action ended. */
  readonly interrupted: boolean;
};

/**
 * Identifies a record's cluster: its id, whether a configuration file gives it its name, and the machine of the
 * record's first node.
 */
export type RecordIdentity = Readonly<{ clusterId?: string; isNamed?: boolean; nodeId?: string }>;

/** Returns "node03" for both "chainfire@node03" and "node03". */
export const nodeOfTarget = (target: string): NodeName => splitInstanceId(target).node || target;

/** Parses the target that a record names. A name that is not a first-boot step counts as a service. */
export const recordedTarget = (
  { target, node }: Pick<AuditEntry, 'target' | 'node'>,
  topology: Topology,
): ActionTarget => {
  if (target === node) return { kind: 'node', node };
  const { name } = splitInstanceId(target);
  return stepByName(topology, name)
    ? { kind: 'step', step: name, node }
    : { kind: 'instance', service: name, node };
};

type RecordTargets = { readonly node?: NodeName; readonly targets?: readonly string[] };

/** Returns the identity that a record about this node, or these targets, has in the given inventory. */
export const identityIn = (inventory: Inventory, { node, targets }: RecordTargets): RecordIdentity => ({
  clusterId: inventory.id,
  isNamed: inventory.isNamed,
  nodeId: nodeByName(inventory, node || nodeOfTarget(targets?.[0] ?? ''))?.id,
});

/**
 * Whether an entry is of this cluster. Another operator may know the cluster by another id, from a time when it had
 * other nodes, so the same machine counts, too.
 */
export const isOfCluster = (entry: AuditEntry, inventory: Inventory): boolean => {
  if (entry.isNamed && inventory.isNamed && entry.cluster !== inventory.cluster) return false;
  const isSameMachine = entry.nodeId !== undefined && entry.nodeId === identityIn(inventory, entry).nodeId;
  return isSameMachine || entry.clusterId === inventory.id;
};

export type ClusterDescription = { readonly topology: Topology; readonly inventory: Inventory };

/**
 * Whether the entry is proved to be about one machine of this cluster. That of a whole rollout is not, because its
 * steps have their own entries.
 */
export const isAboutMachineOf = (entry: AuditEntry, inventory: Inventory): boolean => {
  if (!isOfCluster(entry, inventory) || entry.targets !== undefined) return false;
  const node = nodeByName(inventory, entry.node);
  return node === undefined || node.id === entry.nodeId;
};

/** One action of the audit log: its intent, and its end when one was recorded. All text is sanitised. */
export type AuditEntry = RecordIdentity & {
  readonly id: string;
  /** When the intent was written; when the intent is missing, the time of the end. */
  readonly atMs: number;
  readonly cluster: string;
  readonly verb: string;
  /** The verb for people, if it differs from `verb`. */
  readonly displayedVerb?: string;
  readonly customCommand?: string;
  readonly target: string;
  /** The targets of a rollout, in the planned order; absent for a single action. */
  readonly targets?: readonly string[];
  /** How many targets of a rollout run at a time. */
  readonly batch?: number;
  readonly node: NodeName;
  /** The units that the commands name; empty for entries that concern no unit. */
  readonly units: readonly UnitName[];
  readonly user: Operator;
  readonly writer?: Writer;
  readonly reason?: string;
  /** The id of the rollout that this action is a step of. */
  readonly rollout?: string;
  readonly commands: readonly (readonly string[])[];
  readonly commandLines: readonly string[];
  readonly propagatesTo: readonly UnitName[];
  readonly starts: readonly UnitName[];
  readonly expectedMs: number;
  readonly previousRuns: ReadonlyMap<UnitName, string>;
  readonly changedFiles?: ReadonlyMap<UnitName, readonly string[]>;
  /** The names of the servers that the action drains or puts back. */
  readonly drains?: readonly string[];
  /** When the maintenance window expires. */
  readonly untilMs?: number;
  readonly cause?: string;
  readonly lineKinds?: readonly string[];
  readonly end?: AuditEnd;
};

/** The entry's verb as the operator has read it in the confirmation. */
export const displayedVerbOf = ({ verb, displayedVerb }: AuditEntry): string => displayedVerb ?? verb;

/** Whether the audit log has no result for the action, or only the note that nobody saw its end. */
export const isResultMissing = ({ end }: AuditEntry): boolean =>
  end === undefined || end.outcome === 'unknown' || end.interrupted;

type RecordedAction = Pick<AuditEntry, 'target' | 'node' | 'units' | 'propagatesTo'> &
  Partial<Pick<AuditEntry, 'commands' | 'commandLines' | 'starts' | 'expectedMs' | 'drains'>>;

/** Restores a plan, as far as it was recorded, from the audit or from a note on a node. */
export const recordedPlan = (recorded: RecordedAction, verb: Verb, topology: Topology): Plan => {
  const { units, propagatesTo, commands = [], commandLines = [], starts = [], expectedMs = 0 } = recorded;
  return {
    verb,
    target: recordedTarget(recorded, topology),
    unit: units[0] ?? '',
    units,
    changes: [...units, ...propagatesTo].map((unit) => ({
      kind: verbs[verb].change,
      node: recorded.node,
      unit,
      origin: units.includes(unit) ? 'named' : 'topology',
      ...unproved('only its record is known'),
    })),
    commands,
    commandLines,
    propagatesTo,
    leavesStopped: [],
    starts,
    pending: [],
    leftDown: [],
    expectedMs,
    quorum: [],
    users: [],
    refusals: [],
    ...(recorded.drains?.length && verb !== 'undrain' ? { announcedDrains: recorded.drains } : {}),
  };
};
