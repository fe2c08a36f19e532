/** A candidate for the headline: a service that serves nobody, or a single cause; with the causes behind it. */
import type { RootCause } from '../../model/cause.ts';
import type { ServiceName } from '../../model/topology.ts';

export type HeadlineCandidate = {
  readonly verdict: 'down' | 'degraded';
  /** Smaller is worse. */
  readonly rank: number;
  readonly sentence: string;
  /** The line for users while every capability works. */
  readonly users?: string;
  /** There is no data about what users notice: the impact matrix would be a guess. */
  readonly withoutData?: boolean;
  readonly causes: readonly RootCause[];
  /** The sentence is about this service, which serves nobody any more. Undefined if it is about the causes. */
  readonly service?: ServiceName;
};

export const RANK = {
  allUnreachable: 0,
  /** The service cannot be reached or trusted from here, but may well work. */
  doubtful: 1,
  quorumLost: 2,
  twoLeaders: 3,
  down: 4,
  unreachable: 5,
  partlyDown: 6,
  unmet: 7,
  degraded: 8,
  /** Cannot be checked from here, and is not known to have a problem. */
  unchecked: 9,
  warning: 10,
} as const;
