/** What plasmatop knows about a web server or load balancer from its configuration. All texts are sanitised. */

import type { PoolRouting } from '../../model/backends.ts';
import type { ConfigurationProblem, LogConfiguration, LogSyntax } from '../../model/server-configuration.ts';

export type Syntax = LogSyntax | 'caddy';

/** One block of a web server's configuration on one port. `address` is absent if the block listens on all addresses. */
export type Site = {
  /** In lower case. A name may have a wildcard. */
  readonly names: readonly string[];
  /** A name that one of its wildcards covers. Only a handshake uses it, to get the site's certificate. */
  readonly coveredName?: string;
  readonly port: number;
  readonly isTls: boolean;
  readonly address?: string;
};

/** The destination of a proxy: a host, usually with a port, or the path of a Unix socket. */
export type Upstream = { readonly host?: string; readonly port?: number; readonly path?: string };

export type SiteConfiguration = {
  /** Ports that expect the PROXY protocol or UDP are left out, because a plain request may make them log an error. */
  readonly sites: readonly Site[];
  readonly upstreams: readonly Upstream[];
  readonly problems: readonly ConfigurationProblem[];
};

export type BackendServer = {
  readonly name: string;
  /** A host name, an IP address or the path of a Unix socket. Empty if it comes from an unknown variable. */
  readonly host: string;
  /** Absent if the server is reached on the port to which the client has connected. */
  readonly port?: number;
  readonly isBackup: boolean;
  /** The configuration takes the server out of service. */
  readonly isDisabled?: true;
  /** How long nginx leaves the server out after a failure, ms. Absent if it never does. */
  readonly failTimeoutMs?: number;
};

export type Backend = PoolRouting & { readonly name: string; readonly servers: readonly BackendServer[] };

/** A `frontend` or `listen` section of HAProxy. */
export type Listener = {
  readonly name: string;
  readonly mode: 'http' | 'tcp';
  readonly ports: readonly number[];
  /**
   * The default backend comes first. For a name that is computed per request, all backends that may match are listed.
   */
  readonly backends: readonly Backend[];
};

export type ServerConfiguration = LogConfiguration &
  SiteConfiguration & {
    /** Only for HAProxy. */
    readonly listeners?: readonly Listener[];
    /** Only for HAProxy: the path of its runtime API, not sanitised; absent if no socket accepts changes. */
    readonly adminSocket?: string;
    /** Only for nginx: it has a `resolver`, and so may start although a name of an upstream does not resolve. */
    readonly hasOwnResolver?: true;
    /** Only for nginx: its `upstream` blocks; absent if it has none. */
    readonly upstreamGroups?: readonly Backend[];
  };

/** The result of interpreting the directives of one syntax. */
export type InterpretedConfiguration = Omit<ServerConfiguration, 'syntax' | 'problems'>;
