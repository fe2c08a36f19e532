/**
 * A reason says why a check, a systemd unit, an instance (one service on one node), a service or a node is in its
 * state. Code decides by a reason's `kind` and fields, never by its text; `diagnose/reasons/` formats it. Durations are
 * rounded as they are displayed, so that reasons with equal texts are equal values.
 */

import type { BodyField } from './checks/check-kind.ts';
import type { DiskFault } from './host.ts';
import type { InnerFault } from './inside.ts';
import type { NodeName } from './inventory.ts';
import type { ManagerName, ProbeFailureKind, UnitEnd } from './observation.ts';
import type { ProcessFault } from './process-stats.ts';
import type { ServiceName, UnitName } from './topology.ts';

/** A defect in the content of a health check's answer. */
export type AnswerFlaw =
  /** A status field has a bad value. `field` is set if the value is meaningless without it, like `false` or `1`. */
  | ({ readonly kind: 'status'; readonly value: string; readonly field?: string } & Pick<
      BodyField,
      'means' | 'refuses' | 'byPeer' | 'remedy'
    >)
  /** The service says that it has no connection to the service behind this field. */
  | { readonly kind: 'link'; readonly field: string; readonly value: string }
  | { readonly kind: 'role'; readonly field: string; readonly value: string }
  | { readonly kind: 'no-role'; readonly field: string }
  | { readonly kind: 'no-leader'; readonly term?: number };

/** The presumed activity of a node that refuses all connections, ssh included. */
export type PowerTransition = 'stopping' | 'booting';

export type TlsFailure = Extract<ProbeFailureKind, `tls-${string}`>;

/** `LoadState` of a unit that systemd cannot start. */
export type LoadFaultKind = 'not-found' | 'masked' | 'bad-setting' | 'error' | 'no-manager' | 'frozen';

/** The setting of a unit file that made systemd skip a start: a `Condition…=` or an `Assert…=`. */
export type SkippedBy = 'condition' | 'assertion';

export type UnitNoteKind = 'reload-failed' | 'changed-on-disk' | 'disabled' | 'unreadable' | 'until-logout';

/** How long a start has taken, and its expected time, ms. */
export type StartProgress = { readonly elapsedMs: number; readonly expectedMs: number };

/** The unit's start job waits for other units; `unit` is set if the awaited one is known. */
export type Waiting = { readonly kind: 'waiting'; readonly unit?: UnitName };

/** Reasons of a single check. */
export type CheckReason =
  | { readonly kind: 'slow'; readonly ms?: number }
  /** The endpoint shows a certificate that cannot be trusted. */
  | { readonly kind: 'certificate'; readonly failure: TlsFailure }
  | { readonly kind: 'no-answer'; readonly failure: 'timeout' | 'refused' | 'unreachable' | 'dns' }
  /** The service answers, but not on a new connection from this host. */
  | { readonly kind: 'shut-out'; readonly failure: 'only-old' | 'only-local' }
  /** The response is invalid, or the check could not be run. `detail` is the error message. */
  | {
      readonly kind: 'bad-answer';
      readonly failure: 'protocol' | 'too-large' | 'no-tls' | 'ssh' | 'unread' | 'not-run' | 'unasked';
      readonly detail: string;
    }
  /** A valid answer with the wrong content. `code`: an HTTP status other than the expected one, or a DNS rcode. */
  | {
      readonly kind: 'answer';
      readonly flaws: readonly AnswerFlaw[];
      readonly code?: string;
      readonly detail?: string;
      /** The part of the body that names the fault. */
      readonly quote?: string;
    }
  /** The check passes, but its answer lacks this field. */
  | { readonly kind: 'no-field'; readonly field: string }
  /**
   * The check has failed, but not often enough to count as down. `after` is its result before these failures; `refusal`
   * means that the service answered with a server error.
   */
  | {
      readonly kind: 'failing';
      readonly after: 'nothing' | 'wrong-answer' | 'refusal';
      readonly because: Reason | undefined;
    }
  | { readonly kind: 'unseen' }
  | { readonly kind: 'stale'; readonly ageMs: number };

/** Reasons of a systemd unit, and of the instance or step that it runs. */
export type UnitReason =
  /**
   * - `failed`: systemd has given up.
   * - `between-tries`: systemd waits before it starts the unit again.
   * - `restarting`: systemd is starting the unit again.
   * - `held`: the next start waits for other units.
   * - `crashing`: it comes up each time, and crashes again.
   */
  | {
      readonly kind: 'failed';
      readonly state: 'failed' | 'between-tries' | 'restarting' | 'held' | 'crashing';
      readonly end: UnitEnd;
      readonly restarts: number;
      readonly nextTryMs?: number;
      readonly waits?: Waiting;
      readonly crashes?: { readonly count: number; readonly withinMs?: number };
      readonly start?: StartProgress;
    }
  /** A first-boot step failed; `tries` includes the first attempt. */
  | { readonly kind: 'step-failed'; readonly final: boolean; readonly end: UnitEnd; readonly tries: number }
  | { readonly kind: 'unusable'; readonly load: LoadFaultKind }
  | {
      readonly kind: 'stopped';
      /**
       * `dropped`: enabled, and yet never started in this boot. `untriggered`: `by`, which would start it, is stopped.
       * `unplaced`: `manager` runs it on no node.
       */
      readonly how: 'disabled' | 'not-since-boot' | 'dropped' | 'untriggered' | 'unplaced' | 'stopped';
      readonly manager?: ManagerName;
      readonly end?: UnitEnd;
      readonly by?: UnitName;
    }
  | { readonly kind: 'left-behind'; readonly of: 'service' | 'step' }
  /** systemd skipped its start, and would skip another one. */
  | { readonly kind: 'skipped'; readonly by: SkippedBy }
  /** `elapsedMs`: how long the stop has taken. */
  | { readonly kind: 'stopping'; readonly elapsedMs?: number }
  /** A timer's job still runs although the next run is due. */
  | { readonly kind: 'overrun' }
  | { readonly kind: 'stalled'; readonly timer: string }
  | Waiting
  /** `start`: how long the start has taken. `because`: what the checks report meanwhile. */
  | { readonly kind: 'starting'; readonly start?: StartProgress; readonly because?: Reason }
  /** The unit runs, but needs attention, or systemctl cannot show the unit. */
  | { readonly kind: 'unit-note'; readonly how: UnitNoteKind }
  /** The unit's next start will fail: `peer` fails with the same file or, without `peer`, the file is gone. */
  | { readonly kind: 'next-start'; readonly path: string; readonly peer?: NodeName }
  /** The service works, although systemd reports this state of the unit. */
  | { readonly kind: 'contradicted'; readonly unit: LoadFaultKind | 'failed' | 'restarting' | 'stopped' };

/**
 * A fault on our side: this host, the network or the configuration keeps the checks from testing a service. Each has
 * one row in `diagnose/detectors/local-faults.ts`.
 */
export type OurSideFault =
  | 'name'
  | 'route'
  | 'ssh'
  | 'silence'
  | 'port'
  | 'no-tls'
  | 'authority'
  | 'server-name'
  | 'handshake'
  | 'slow';

/** Reasons of an instance, and of the group that it is a member of. */
export type InstanceReason =
  /** The instance's checks fail because of a fault on our side, so nothing is known about it. */
  | { readonly kind: 'this-end'; readonly fault: OurSideFault; readonly because: Reason | undefined }
  /** `checks` of `total` have a problem; `first` describes the first of them. */
  | {
      readonly kind: 'checks';
      readonly checks: number;
      readonly total: number;
      readonly first?: { readonly name: string; readonly because: Reason | undefined };
    }
  /** `down` of the `total` units of the instance are down; `first` is the worst of them. */
  | {
      readonly kind: 'units';
      readonly down: number;
      readonly total: number;
      readonly first: { readonly unit: UnitName; readonly because: Reason | undefined };
    }
  | { readonly kind: 'unchecked' }
  /** The service runs on another node, chosen by a cluster manager or an operator. */
  | { readonly kind: 'standby' }
  | { readonly kind: 'retired'; readonly how: 'removed' | 'stopped and disabled' }
  /** The service runs on all these nodes, but should run on fewer. */
  | { readonly kind: 'duplicate'; readonly nodes: readonly NodeName[] }
  /** The unit is active, but its main process cannot work. `frozen` refers to `systemctl freeze`. */
  | {
      readonly kind: 'process';
      readonly fault: ProcessFault['fault'] | 'frozen' | 'gone';
      readonly limit?: number;
    }
  /** The unit runs, but its process titles show a fault, or one of its programs or containers fails. */
  | { readonly kind: 'inside'; readonly fault: InnerFault }
  /** New connections from these nodes get neither an answer nor a refusal. */
  | { readonly kind: 'unheard'; readonly from: readonly NodeName[]; readonly port: number }
  /** The instance fails on a node that cannot store its data. */
  | { readonly kind: 'host'; readonly fault: DiskFault }
  | { readonly kind: 'node-unreachable'; readonly power?: PowerTransition }
  /** The instance stopped answering, and is checked again to find out whether the node or the network failed. */
  | { readonly kind: 'asked-again' }
  /** The instance does not answer, and is judged once its node's systemd has been polled. */
  | { readonly kind: 'systemd-not-asked'; readonly because: Reason | undefined }
  /** The instance never joined its group or was never set up, because a first-boot step is not done. */
  | {
      readonly kind: 'unmet-step';
      readonly lacks: 'join' | 'setup';
      readonly step?: { readonly name: string; readonly because: Reason };
    }
  /** `ms` is the time until the certificate expires, or since it expired. */
  | { readonly kind: 'certificate-ends'; readonly ms: number; readonly hasExpired: boolean }
  | { readonly kind: 'blocked'; readonly by?: ServiceName; readonly isGuess?: true }
  | { readonly kind: 'no-quorum'; readonly votes: number; readonly expected: number }
  | { readonly kind: 'two-leaders'; readonly nodes: readonly NodeName[] }
  /** These members report another group size than the rest; `sizes` holds what each member reports. */
  | {
      readonly kind: 'odd-size';
      readonly nodes: readonly NodeName[];
      readonly sizes: ReadonlyMap<NodeName, number>;
    };

/**
 * A reason that carries its own text, because no code needs its details. Most reasons of a service or a node are of
 * this form. The kind is `note` unless some code has to recognise the reason.
 */
export type TextReason = {
  readonly kind: 'note' | 'warning' | 'no-leader' | 'node-unread';
  readonly text: string;
  /** A shorter text for a headline. Default: `text`. */
  readonly short?: string;
  /** A word or two for a table cell. Default: empty. */
  readonly label?: string;
};

/** Makes a reason that is only displayed. */
export const note = (text: string, otherTexts?: Pick<TextReason, 'short' | 'label'>): TextReason => ({
  kind: 'note',
  text,
  ...otherTexts,
});

export type Reason = CheckReason | UnitReason | InstanceReason | TextReason;

export type ReasonOf<K extends Reason['kind']> = Extract<Reason, { readonly kind: K }>;
