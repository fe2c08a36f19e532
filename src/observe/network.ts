/** The factories for all network access to nodes. Tests replace them with fakes that use a simulated cluster. */
import { createProber } from './checks/prober.ts';
import { createSshPool } from './ssh/pool.ts';

export const systemNetwork = { createSshPool, createProber } as const;

export type Network = typeof systemNetwork;
