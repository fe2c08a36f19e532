/** What the configuration of a web server or load balancer says about its access logs. */

/** The configuration languages in which plasmatop can read the format of a log. */
export type LogSyntax = 'nginx' | 'apache' | 'haproxy';

export type LogDestination =
  /** An absolute path. A `*` stands for a part that changes, such as a date or the name of a site. */
  | { readonly kind: 'file'; readonly path: string }
  /** The standard output, or the syslog of the same host. Over UDP, only a syslog daemon receives the lines. */
  | { readonly kind: 'journal'; readonly isUdp?: true }
  /** A place that cannot be read. `description` completes "it logs to": "the syslog server 192.0.2.9". */
  | { readonly kind: 'elsewhere'; readonly description: string }
  | { readonly kind: 'off' };

export type AccessLogSetting = {
  readonly destination: LogDestination;
  /**
   * The format in the server's own notation, after the quoting of the configuration file has been removed. Names of
   * formats and the server's default are resolved. Absent if the format is not defined, and for `off`.
   */
  readonly format?: string;
  /** The name of the site or listener that the setting applies to; absent if it is not known. */
  readonly site?: string;
  /** How long the server may hold a line in its buffer, ms; `Infinity` if it writes only when the buffer is full. */
  readonly flushMs?: number;
  /** Only the requests that meet a condition are logged. */
  readonly isConditional?: true;
  /** Only failed requests are logged, as with HAProxy's `option dontlog-normal`. */
  readonly hasOnlyErrors?: true;
};

/** A file of a configuration that was not read or not understood. The other files are still used. */
export type ConfigurationProblem = { readonly path: string; readonly why: string; readonly remedy: string };

export type LogConfiguration = {
  readonly syntax: LogSyntax;
  /** The settings that are in effect for some site or listener, after inheritance and without duplicates. */
  readonly accessLogs: readonly AccessLogSetting[];
  /** The absolute paths of the error logs. */
  readonly errorLogs: readonly string[];
  readonly problems: readonly ConfigurationProblem[];
};
