/**
 * Turns `ok` into `unknown` where it rests on answers that this process's own lag has let grow old. It runs after the
 * judgement, in which the lag excuses their age: so an old answer raises no alarm, and proves no health either. Pure.
 */

import type { Cluster, Headline, InstanceState, Verdict } from '../../model/cluster.ts';
import { isLinkUp } from '../../model/lookup.ts';
import { formatAge, shownAgeMs } from '../../model/text/durations.ts';
import { countVerdicts } from './rollup.ts';

const OLD_MS = 15_000;
/** A busy host stretches an interval up to three times, and the jitter adds to that. */
const OLD_INTERVALS = 4;

/** The age past which no lag excuses an answer that is due every `intervalMs`, ms. */
export const oldAfterMs = (intervalMs: number): number => Math.max(OLD_MS, OLD_INTERVALS * intervalMs);

/** The age of the oldest answer on which the instance's health rests, ms; 0 if none is too old. */
const oldMsOf = (cluster: Cluster, { verdict, reason, checks, node }: InstanceState): number => {
  if (verdict !== 'ok' && reason?.kind !== 'stale') return 0;
  const { facts, options, atMs } = cluster;
  const ageIfOld = (askedMs = atMs, intervalMs = options.intervalMs): number =>
    atMs - askedMs > oldAfterMs(intervalMs) || askedMs < (options.lag?.pausedMs ?? 0) ? atMs - askedMs : 0;
  // A failed connection is reported by itself.
  if (checks.length === 0) return isLinkUp(cluster, node) ? ageIfOld(facts.units.get(node)?.atMs) : 0;
  return checks.reduce((mostMs, { id }) => {
    const { lastOk, last, target } = facts.checks.get(id) ?? {};
    return Math.max(mostMs, ageIfOld((verdict === 'ok' ? lastOk : last)?.atMs, target?.spec.intervalMs));
  }, 0);
};

/** A fault that was seen stays in the headline, but no longer says that users are spared. */
const headlineOf = ({ verdict, headline }: Cluster, oldMs: number): Headline => {
  const age = `the answers are up to ${formatAge(oldMs)} old`;
  if (verdict === 'ok' || verdict === 'unknown') {
    const { here } = headline;
    return { verdict: 'unknown', sentence: `The state is not known: ${age}.`, ...(here && { here }) };
  }
  const isLoss = verdict === 'down' || verdict === 'blocked';
  return {
    ...headline,
    ...(headline.verdictWithoutMaintenance === 'ok' && { verdictWithoutMaintenance: 'unknown' }),
    ...(!isLoss && {
      users: `User impact is not known: ${age}.`,
      shorter: { ...headline.shorter, users: [] },
    }),
  };
};

/**
 * The cluster in which nothing is `ok` that rests on an old answer. Without lag, the verdicts of the checks see to that.
 * A single poll is left as it is: it says how long it took.
 */
export const withoutStaleHealth = (cluster: Cluster): Cluster => {
  const { lag } = cluster.options;
  if (lag === undefined || lag.tookMs !== undefined) return cluster;
  const old = [...cluster.instances.values()].flatMap((instance) => {
    const ageMs = oldMsOf(cluster, instance);
    return ageMs === 0
      ? []
      : [{ ...instance, reason: { kind: 'stale', ageMs: shownAgeMs(ageMs) } as const, ageMs }];
  });
  if (old.length === 0) return cluster;
  const oldMs = old.reduce((mostMs, { ageMs }) => Math.max(mostMs, ageMs), 0);
  const instances = new Map(cluster.instances);
  for (const one of old) instances.set(one.id, { ...one, verdict: 'unknown', word: 'stale', stale: true });
  const services = new Set(old.map(({ service }) => service));
  const nodes = new Set(old.map(({ node }) => node));
  const unproved = <T extends { readonly verdict: Verdict }>(one: T, isOld: boolean): T =>
    isOld && one.verdict === 'ok' ? { ...one, verdict: 'unknown' } : one;
  return {
    ...unproved(cluster, true),
    oldMs,
    instances,
    counts: countVerdicts(instances.values()),
    services: new Map([...cluster.services].map(([name, one]) => [name, unproved(one, services.has(name))])),
    nodes: new Map([...cluster.nodes].map(([name, one]) => [name, unproved(one, nodes.has(name))])),
    levels: cluster.levels.map((one) => unproved(one, !services.isDisjointFrom(new Set(one.services)))),
    capabilities: cluster.capabilities.map((one) =>
      one.state === 'works' ? { ...one, state: 'unknown' } : one,
    ),
    headline: headlineOf(cluster, oldMs),
  };
};
