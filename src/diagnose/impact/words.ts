/** The text for the state of a capability. */
import type { CapabilityStatus } from '../../model/cluster.ts';

/** "at risk", "lost"; at most 8 characters. */
export const capabilityWord = (state: CapabilityStatus): string => (state === 'at-risk' ? 'at risk' : state);
