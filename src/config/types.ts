/** The configuration that the program runs with: file, flags and defaults combined. Times are in ms. */

import type { Banner, ThemeName } from '../model/appearance.ts';
import type { Inventory } from '../model/inventory.ts';
import type { ServiceName, Topology } from '../model/topology.ts';
import type { PrometheusConfig } from '../observe/prometheus/questions.ts';

export type PollConfig = {
  /** How often each check is made. */
  readonly intervalMs: number;
  /** How long one probe may take; shorter than the interval. */
  readonly timeoutMs: number;
  /** Failures in a row until a check counts as failing. */
  readonly fall: number;
  /** Passes in a row until it counts as passing again. */
  readonly rise: number;
};

export type TlsConfig = {
  /** Authorities that may have signed the nodes' certificates, as PEM text; read when the configuration is loaded. */
  readonly ca?: string;
  /** Client certificate and key, as PEM text. */
  readonly cert?: string;
  readonly key?: string;
  /** How many days before its end a certificate is reported. */
  readonly warnDays: number;
  /** Certificates are not verified at all. */
  readonly insecure: boolean;
  /**
   * The name that certificates must carry; `{node}` is replaced by the node's name. Already applied to the inventory.
   */
  readonly serverName?: string;
};

/** What the checks of one service present. None of it is shown or written anywhere. */
export type Credentials = {
  /** HTTP headers, by their names in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
  /** PEM text that replaces that of `tls`. */
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
};

export type SshConfig = {
  readonly enabled: boolean;
  /** An ssh_config to use instead of the user's own. */
  readonly configFile?: string;
  readonly user?: string;
  /** `Key=value` words for `ssh -o`. None runs a program or weakens the connection. */
  readonly options: readonly string[];
  /** Commands on the nodes are prefixed with `sudo -n`. */
  readonly sudo: boolean;
  /** sudo on the nodes needs a password, so the operator is asked for it. */
  readonly sudoAsks: boolean;
  /** Follow each node's systemd signals and journal, with two more ssh processes per node on this machine. */
  readonly follow: boolean;
  /** Ask each node beforehand what the account may do there. */
  readonly checkRights: boolean;
  readonly connectTimeoutMs: number;
  /** How many commands may run at once over one node's connection. */
  readonly maxChannels: number;
};

export type AuditConfig = {
  readonly file: string;
  /** The file is rotated before it would grow beyond this size, in bytes. */
  readonly maxSize: number;
  /** How many rotated files are kept. */
  readonly keep: number;
  /** Also send each record to the system log. */
  readonly syslog: boolean;
  /** Every action needs a reason from the operator. */
  readonly reason: boolean;
};

/** How an operator is told of a trouble who is not looking at the screen. */
export type NotifyConfig = {
  readonly bell: boolean;
  /** Notifications of the terminal itself: OSC 9 and OSC 777. */
  readonly terminal: boolean;
  /** A program on this host and its arguments; empty for none. */
  readonly command: readonly string[];
};

/** The recording of what the console observes. */
export type RecordConfig = {
  readonly enabled: boolean;
  readonly directory: string;
  /** How long it is kept. */
  readonly hours: number;
  /** How much space it may take. */
  readonly megabytes: number;
};

export type UiConfig = {
  readonly ascii: boolean;
  readonly color: boolean | 'auto';
  readonly theme: ThemeName;
  /** Write lines for a screen reader instead of drawing the screen. */
  readonly screenReader: boolean;
  /** For each command, the keys that replace its default ones. */
  readonly keys: ReadonlyMap<string, readonly string[]>;
  readonly banner?: Banner;
};

export type Config = {
  /** The file it was read from; absent when only flags were given. */
  readonly file?: string;
  /** All files that were read for it; a change to any of them changes the configuration. */
  readonly files: readonly string[];
  readonly cluster: string;
  readonly topology: Topology;
  /** Nothing says what runs on the nodes, so they must be asked. Until then, `topology` is only the built-in one. */
  readonly isUndescribed?: true;
  /** Units and patterns whose failure is no warning. */
  readonly ignoredUnits: readonly string[];
  readonly inventory: Inventory;
  /** Only Prometheus knows the nodes. */
  readonly isFleet?: true;
  readonly prometheus?: PrometheusConfig;
  readonly poll: PollConfig;
  readonly tls: TlsConfig;
  readonly credentials: ReadonlyMap<ServiceName, Credentials>;
  readonly ssh: SshConfig;
  readonly ui: UiConfig;
  readonly notify: NotifyConfig;
  readonly record: RecordConfig;
  readonly readOnly: boolean;
  readonly audit: AuditConfig;
  /** `batch`: how many targets of a rollout run at a time when it is started from the console. */
  readonly actions: { readonly batch: number };
  /** `directory`: where logs are saved. */
  readonly logs: { readonly directory: string };
};
