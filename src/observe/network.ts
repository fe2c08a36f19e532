/** Everything through which the program reaches nodes. A test hands in twins that answer from a simulated cluster. */
import { createProber } from './checks/prober.ts';
import { createLinks } from './ssh/control.ts';

export type Network = {
  readonly createLinks: typeof createLinks;
  readonly createProber: typeof createProber;
};

export const systemNetwork: Network = { createLinks, createProber };
