/** Everything through which the program reaches nodes. A test hands in twins that answer from a simulated cluster. */
import { createProber } from './checks/prober.ts';
import { createLinks } from './ssh/control.ts';

export const systemNetwork = { createLinks, createProber } as const;

export type Network = typeof systemNetwork;
