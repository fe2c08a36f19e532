/**
 * The names, constants and types of a topology, which describes a cluster's services, their checks and their
 * dependencies. An entry point is an address at which users reach the cluster, such as a public URL.
 */

export type * from './topology-schema.ts';
export type { UnitType } from './unit-type.ts';

export type ServiceName = string;
/** A full systemd unit name: `chainfire.service`, `network-online.target`. */
export type UnitName = string;
export type CapabilityId = string;

/** Whether systemd reports a unit of this `Type=` as active once its program runs, seconds before its port opens. */
export const isActiveAtOnce = (type: string | undefined): boolean =>
  type === 'simple' || type === 'exec' || type === 'idle';

/** The name of a port on which the instances of a service are connected to each other. */
export const PEER_PORT = 'peers';

/** A real request costs more than a health check, and may take longer. */
export const ENTRY_POINT_SCHEDULE = { intervalMs: 5000, timeoutMs: 4000, slowMs: 2000 } as const;
/** The placeholder for the service name in the check target of an entry point. No service can have this name. */
export const ENTRY_POINT_SERVICE = '(entry)';

/** The level of the operating system's units, unless they name another one. */
export const SYSTEM_LEVEL = 0;
