/**
 * A reason says why a health check, a systemd unit, an instance (one service on one node), a service or a node is in
 * its state. Code decides by a reason's `kind` and fields, never by its text; `diagnose/reasons/` formats it. A field
 * named `because` holds the underlying reason. Durations are rounded as they are displayed, so that reasons with equal
 * texts are equal values. A first-boot step is a oneshot unit that sets a service up on a new node, for example by
 * joining it to its group.
 */

import type { BodyField } from './checks/check-kind.ts';
import type { DiskFault } from './host.ts';
import type { NodeName } from './inventory.ts';
import type { ManagerName, ProbeFailureKind, UnitEnd } from './observation.ts';
import type { ProcessFault } from './process-stats.ts';
import type { ServiceName, UnitName } from './topology.ts';
import type { InternalFault } from './unit-internals.ts';

/** A defect in the content of a health check's answer. */
export type ResponseDefect =
  /**
   * A status field has a bad value. `field` is set if the value is meaningless without it, like `false` or `1`. The
   * other properties come from the topology: `message` describes the fault in plain words, `rejectsClients` says that
   * the service rejects its clients or their writes, and `causedByPeer` that another member of its group causes the
   * fault. `isWarning`: the check calls this value a warning.
   */
  | ({
      readonly kind: 'status';
      readonly value: string;
      readonly field?: string;
      readonly isWarning?: true;
    } & Pick<BodyField, 'message' | 'rejectsClients' | 'causedByPeer' | 'remedy'>)
  /** The service reports that its connection to another service, such as its database, is broken. */
  | { readonly kind: 'connection'; readonly field: string; readonly value: string }
  /** The member reports a role that is unknown, or that the topology does not accept. */
  | { readonly kind: 'role'; readonly field: string; readonly value: string }
  /** The answer lacks the field that should hold the member's role. */
  | { readonly kind: 'no-role'; readonly field: string }
  | { readonly kind: 'no-leader'; readonly term?: number };

/** The presumed activity of a node that refuses all connections, ssh included. */
export type PowerTransition = 'stopping' | 'booting';

export type TlsFailure = Extract<ProbeFailureKind, `tls-${string}`>;

/**
 * Why systemd cannot run a unit. Most values are systemd's `LoadState`. `frozen` refers to `systemctl freeze`, and
 * `no-manager` means that the unit is a user unit, and `systemd --user` does not run for its account.
 */
export type LoadFaultKind = 'not-found' | 'masked' | 'bad-setting' | 'error' | 'no-manager' | 'frozen';

/** The setting of a unit file that made systemd skip a start: a `Condition…=` or an `Assert…=`. */
export type SkippedBy = 'condition' | 'assertion';

/** Warnings about a unit. `until-logout`: a user unit whose account lacks `loginctl enable-linger`. */
export type UnitNoteKind =
  'reload-failed' | 'changed-on-disk' | 'disabled' | 'unreadable' | 'no-docker' | 'until-logout';

/** How long a start has taken, and its expected time, ms. */
export type StartProgress = { readonly elapsedMs: number; readonly expectedMs: number };

/** The unit's start job waits for other units; `unit` is set if the awaited one is known. */
export type WaitingReason = { readonly kind: 'waiting'; readonly unit?: UnitName };

export type CheckReason =
  | { readonly kind: 'slow'; readonly ms?: number }
  /** The endpoint's certificate has expired, is not trusted, or has the wrong name. */
  | {
      readonly kind: 'certificate';
      readonly failure: TlsFailure;
      /** With `tls-expired`: the certificate is not valid yet. */
      readonly isEarly?: true;
      /** Set if only a part of the service has this certificate: "port 993", or the name of a site. */
      readonly part?: string;
    }
  | { readonly kind: 'no-answer'; readonly failure: 'timeout' | 'refused' | 'unreachable' | 'dns' }
  /**
   * The service answers only on an existing connection (`new-connections-fail`), or only from its own node
   * (`remote-connections-fail`).
   */
  | {
      readonly kind: 'connections-rejected';
      readonly failure: 'new-connections-fail' | 'remote-connections-fail';
    }
  /**
   * The response is invalid, or the check could not be run. `detail` is the error message.
   * - `ssh`: the ssh connection could not forward the request to the node.
   * - `not-sent`: ssh could not deliver the check's command to the node.
   * - `not-run`: the node lacks the command's program or forbids it, or ssh is turned off for the node.
   * - `internal-error`: an answer arrived, but plasmatop itself failed while processing it.
   */
  | {
      readonly kind: 'invalid-response';
      readonly failure:
        | 'protocol'
        | 'too-large'
        | 'no-tls'
        | 'ssh'
        | 'internal-error'
        | 'not-run'
        | 'not-sent';
      readonly detail: string;
    }
  /** A valid answer with the wrong content. `code`: an HTTP status other than the expected one, or a DNS rcode. */
  | {
      readonly kind: 'response';
      readonly defects: readonly ResponseDefect[];
      readonly code?: string;
      readonly detail?: string;
      /** The part of the body that names the fault. */
      readonly quote?: string;
    }
  /** The check passes, but its answer lacks this field. */
  | { readonly kind: 'no-field'; readonly field: string }
  /**
   * The latest poll failed, but not often enough in a row to change the verdict. `after` says what came before that: a
   * series of wrong answers (`wrong-answer`), one that ended in a server error (`refusal`), or neither (`nothing`).
   */
  | {
      readonly kind: 'failing';
      readonly after: 'nothing' | 'wrong-answer' | 'refusal';
      readonly because: Reason | undefined;
    }
  /** The check has not been polled yet. */
  | { readonly kind: 'unseen' }
  /** The check's last result is too old to count. */
  | { readonly kind: 'stale'; readonly ageMs: number };

/** Reasons of a systemd unit, and of the instance or first-boot step that it runs. */
export type UnitReason =
  /**
   * - `failed`: systemd has given up.
   * - `between-tries`: systemd waits before it starts the unit again.
   * - `restarting`: systemd is starting the unit again.
   * - `held`: the next start waits for other units.
   * - `crashing`: the unit starts successfully each time, and then crashes again.
   */
  | {
      readonly kind: 'failed';
      readonly state: 'failed' | 'between-tries' | 'restarting' | 'held' | 'crashing';
      readonly end: UnitEnd;
      readonly restarts: number;
      readonly nextTryMs?: number;
      readonly waits?: WaitingReason;
      readonly crashes?: { readonly count: number; readonly withinMs?: number };
      readonly start?: StartProgress;
    }
  /** A first-boot step failed. `final`: systemd will not retry it. `tries` includes the first attempt. */
  | { readonly kind: 'step-failed'; readonly final: boolean; readonly end: UnitEnd; readonly tries: number }
  /** A first-boot step has been running for more than `limitMs`. */
  | { readonly kind: 'step-late'; readonly limitMs: number }
  /** The unit runs and its checks fail `because` of this, while other parts of the cluster still boot. */
  | { readonly kind: 'awaits-boot'; readonly because?: Reason }
  /** systemd cannot start the unit at all, for example because its file is missing or masked. */
  | { readonly kind: 'unusable'; readonly load: LoadFaultKind }
  | {
      readonly kind: 'stopped';
      /**
       * `dropped`: the unit is enabled, but systemd never started it in this boot. `untriggered`: the trigger `by`,
       * such as a timer or a socket, is stopped. `unplaced`: the cluster manager `manager` runs it on no node.
       * `removed` and `no-daemon`: Docker has no such container, or does not run.
       */
      readonly how:
        | 'disabled'
        | 'not-since-boot'
        | 'dropped'
        | 'untriggered'
        | 'unplaced'
        | 'removed'
        | 'no-daemon'
        | 'stopped';
      readonly manager?: ManagerName;
      readonly end?: UnitEnd;
      readonly by?: UnitName;
    }
  /** The unit went down with a unit that it requires. That unit is up again, but systemd does not restart this one. */
  | { readonly kind: 'stopped-with-dependency'; readonly of: 'service' | 'step' }
  /** systemd skipped the unit's start, and would skip the next start, too. */
  | { readonly kind: 'skipped'; readonly by: SkippedBy }
  /** `elapsedMs`: how long the stop has taken. */
  | { readonly kind: 'stopping'; readonly elapsedMs?: number }
  /** The unit that a timer started is still running, although its next run is due. */
  | { readonly kind: 'overrun' }
  /** The repeating timer that should start the unit will never fire again. */
  | { readonly kind: 'stalled'; readonly timer: string }
  | WaitingReason
  /** `start`: how long the start has taken. `because`: what the checks report meanwhile. */
  | { readonly kind: 'starting'; readonly start?: StartProgress; readonly because?: Reason }
  /** The unit runs, but needs attention, or systemctl cannot show the unit. */
  | { readonly kind: 'unit-note'; readonly how: UnitNoteKind }
  /**
   * The unit runs, but its next start will fail. With `peer`: the file at `path` changed after the unit started, and
   * the service fails to start on node `peer`, which has the same new file. Without `peer`: the program is missing.
   */
  | { readonly kind: 'next-start'; readonly path: string; readonly peer?: NodeName }
  /** The service works, although systemd reports this state of the unit. */
  | { readonly kind: 'contradicted'; readonly unit: LoadFaultKind | 'failed' | 'restarting' | 'stopped' };

/**
 * A fault on our side (the host that runs plasmatop, its network or its configuration) that keeps the checks from
 * testing a service. `diagnose/health/local-faults.ts` detects these, and `diagnose/detectors/local-faults.ts` describes
 * them.
 * - `name`, `route`, `ssh`: the request never reached the node, because DNS, routing or ssh forwarding failed.
 * - `silence`: ssh reaches every node, but all checks time out. `slow`: the checks are slow on every node.
 * - `port`, `no-tls`: the configured port is probably wrong, or does not speak TLS.
 * - `authority`, `server-name`, `handshake`: TLS fails because of the CA, the certificate's name, or the protocol.
 */
export type LocalFaultKind =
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
  | { readonly kind: 'local-fault'; readonly fault: LocalFaultKind; readonly because: Reason | undefined }
  /** `checks` of the instance's `total` checks have a problem; `first` describes the first of them. */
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
  /** The service has no health check, and there is no recent systemd data about its unit. */
  | { readonly kind: 'unchecked' }
  /** The service runs on another node, chosen by a cluster manager or an operator. */
  | { readonly kind: 'standby' }
  /** The instance was taken out of service on purpose, so it counts as healthy. */
  | { readonly kind: 'retired'; readonly how: 'removed' | 'stopped and disabled' | 'finished' }
  /** The service runs on all these nodes, but should run on fewer. */
  | { readonly kind: 'duplicate'; readonly nodes: readonly NodeName[] }
  /** The unit is active, but its main process cannot work. `frozen` refers to `systemctl freeze`. */
  | {
      readonly kind: 'process';
      readonly fault: ProcessFault['fault'] | 'frozen' | 'gone';
      readonly limit?: number;
    }
  /** The unit runs, but its process titles (as in `ps`) show a fault, or one of its programs or containers fails. */
  | { readonly kind: 'internal-fault'; readonly fault: InternalFault }
  /** Connection attempts from these nodes to the instance's `port` get neither an answer nor a refusal. */
  | { readonly kind: 'unreachable-from-peers'; readonly from: readonly NodeName[]; readonly port: number }
  /** The instance fails on a node that cannot store its data. */
  | { readonly kind: 'host'; readonly fault: DiskFault }
  | { readonly kind: 'node-unreachable'; readonly power?: PowerTransition }
  /** The instance stopped answering, and is checked again to find out whether the node or the network failed. */
  | { readonly kind: 'rechecking' }
  /** The instance does not answer, and is evaluated once its node's systemd has been polled. */
  | { readonly kind: 'systemd-not-asked'; readonly because: Reason | undefined }
  /** The instance never joined its group or was never set up, because a first-boot step is not done. */
  | {
      readonly kind: 'unmet-step';
      readonly missingStep: 'join' | 'setup';
      readonly step?: { readonly name: string; readonly because: Reason };
    }
  /** `ms` is the time until the certificate expires, or since it expired. */
  | { readonly kind: 'certificate-expiring'; readonly ms: number; readonly hasExpired: boolean }
  /** The instance fails because its dependency `by` fails. `isGuess`: that dependency was only inferred. */
  | { readonly kind: 'blocked'; readonly by?: ServiceName; readonly isGuess?: true }
  /** The instance passes its checks, but the topology says that it is without `what` while `dependency` is lost. */
  | { readonly kind: 'lost-with'; readonly what: string; readonly dependency: ServiceName }
  | { readonly kind: 'no-quorum'; readonly votes: number; readonly expected: number }
  | { readonly kind: 'two-leaders'; readonly nodes: readonly NodeName[]; readonly arePrimaries?: true }
  /** These members report another group size than the rest; `sizes` holds what each member reports. */
  | {
      readonly kind: 'odd-size';
      readonly nodes: readonly NodeName[];
      readonly sizes: ReadonlyMap<NodeName, number>;
    };

/**
 * A reason that carries its own text, because no code needs its details. Most reasons of a service or a node are of
 * this form. The kind is `note` unless code has to recognise the reason: `warning` marks a row as degraded although its
 * service works, and `node-unread` means that the node's services are not known.
 */
export type TextReason = {
  readonly kind: 'note' | 'warning' | 'no-leader' | 'node-unread';
  readonly text: string;
  /** A shorter text for a headline. Default: `text`. */
  readonly short?: string;
  /** A word or two for a table cell. Default: empty. */
  readonly label?: string;
  /** For a warning: the instance is known to fail at its work, however low the finding ranks. */
  readonly isFailing?: boolean;
};

/** Makes a reason that is only displayed. */
export const note = (text: string, otherTexts?: Pick<TextReason, 'short' | 'label'>): TextReason => ({
  kind: 'note',
  text,
  ...otherTexts,
});

export type Reason = CheckReason | UnitReason | InstanceReason | TextReason;

export type ReasonOf<K extends Reason['kind']> = Extract<Reason, { readonly kind: K }>;
