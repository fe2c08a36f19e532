/** Tells how bad a moment is. */
import { ruleFor } from '../../diagnose/causes/rules.ts';
import type { ClusterState, Verdict } from '../../model/cluster.ts';

const TROUBLE: readonly Verdict[] = ['down', 'degraded', 'late', 'blocked'];
export const isTrouble = (verdict: Verdict): boolean => TROUBLE.includes(verdict);

/** What users have lost counts before the number of instances that are down, blocked or out of reach. */
export const brokenIn = ({ capabilities, counts, causes }: ClusterState): number =>
  1000 * capabilities.filter(({ state }) => state === 'lost').length +
  counts.down +
  counts.blocked +
  causes.reduce((sum, cause) => sum + (ruleFor(cause).hidesInstances ? cause.explains.length : 0), 0);

/** Trouble that fails no instance counts least: it must not hide a short failure, however long it lasts. */
export const troubleIn = (cluster: ClusterState): number =>
  isTrouble(cluster.verdict) ? brokenIn(cluster) + cluster.counts.degraded / 10 + 1 / 100 : 0;
