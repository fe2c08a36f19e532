/**
 * Tells whether an instance's checks fail because of this end: this host, the path to the nodes, or the configuration.
 */
import type { EndFault, Reason } from '../../model/reason.ts';

/** Undefined when the checks tell about the service itself, which is the normal case. */
export const endFaultOf = (reason: Reason | undefined): EndFault | undefined =>
  reason?.kind === 'this-end' ? reason.fault : undefined;
