/** The factories for all network access to nodes. Tests replace them with fakes that use a simulated cluster. */
import { createProber } from './checks/prober.ts';
import { createLinks } from './ssh/control.ts';

export const systemNetwork = { createLinks, createProber } as const;

export type Network = typeof systemNetwork;
