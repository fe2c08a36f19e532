/** Replays the verification of the actions in a trace, in virtual time. It can ask a node nothing new. */

import { setImmediate as turn } from 'node:timers/promises';
import type { ActionEnd } from '../../src/act/outcome/goal.ts';
import { comparedUnits } from '../../src/act/outcome/regression.ts';
import { verifyAction } from '../../src/act/outcome/verify-action.ts';
import type { RunnerOptions } from '../../src/act/run/runner-options.ts';
import { systemClock } from '../../src/lib/clock.ts';
import type { Cluster } from '../../src/model/cluster.ts';
import { stabilityPeriodMs } from '../../src/model/topology/check-schedule.ts';
import type { Entry } from './format.ts';
import { replayEntries } from './replay.ts';

/** Timers fire this often, so that a replayed wait never ends later than the live one, whose readings it needs, ms. */
const STEP_MS = 50;
/** The live process has exited with its last result, and the replay gets this much longer, ms. */
const LAST_MS = 1000;

const createVirtualClock = () => {
  let nowMs = 0;
  const timers = new Set<{ dueMs: number; readonly callback: () => void }>();
  const every = (_: number, callback: () => void) => {
    const timer = { dueMs: nowMs + STEP_MS, callback };
    timers.add(timer);
    return () => void timers.delete(timer);
  };
  const advanceTo = async (untilMs: number): Promise<void> => {
    for (;;) {
      await turn();
      const [timer] = [...timers].toSorted((a, b) => a.dueMs - b.dueMs);
      if (timer === undefined || timer.dueMs > untilMs) break;
      nowMs = timer.dueMs;
      timer.dueMs += STEP_MS;
      timer.callback();
    }
    nowMs = Math.max(nowMs, untilMs);
  };
  const now = () => nowMs;
  return { clock: { ...systemClock, now, monotonic: now, activeMs: now, every }, advanceTo };
};

/** The result without its durations and counts. */
const resultText = ({ outcome, message }: { readonly outcome: string; readonly message: string }): string =>
  `${outcome}: ${message.replace(/<?\b\d+\b/gu, 'N')}`;

/** The results that the live run had, in their order. */
export const liveResults = (entries: readonly Entry[]): readonly string[] =>
  entries.flatMap((entry) => (entry.kind === 'verified' ? resultText(entry) : []));

/** Resolves with the results that the present verifiers give, in their order. One that stays undecided has none. */
export const replayedResults = async (entries: readonly Entry[]): Promise<readonly string[]> => {
  const { clock, advanceTo } = createVirtualClock();
  const clusters: Cluster[] = [];
  const listeners = new Set<() => void>();
  const results: string[] = [];
  const cluster = (): Cluster => clusters.at(-1) as Cluster;
  // The readings that the live run has requested are among the facts.
  const alreadyRead = async (): Promise<void> => {};

  const verify = (sent: Extract<Entry, { kind: 'sent' }>): Promise<ActionEnd> => {
    const { plan, beganMs, sentAtMs, sinceMs, snapshotBefore, lostResult, isStep, canaryMs } = sent;
    const { topology, inventory, options: evaluationOptions } = cluster();
    const options: Partial<RunnerOptions> = {
      topology,
      inventory,
      clock,
      cluster,
      subscribe: (listener) => {
        listeners.add(listener);
        return () => void listeners.delete(listener);
      },
      pollNow: () => {},
      inspect: alreadyRead,
      readPeers: alreadyRead,
      stableMs: (services) => stabilityPeriodMs(topology, evaluationOptions, services),
    };
    const { signal } = new AbortController();
    const clusterAt = (ms: number): Cluster => clusters.findLast(({ atMs }) => atMs <= ms) ?? cluster();
    const before = clusterAt(sent.beforeMs);
    const baseline = { beganMs, inspected: comparedUnits(clusterAt(beganMs), plan), cluster: before };
    return verifyAction(
      { options: options as RunnerOptions, plan, before, baseline, signal, onProgress: () => {} },
      {
        sentAt: { wallMs: sentAtMs, monotonicMs: sentAtMs },
        sinceMs,
        snapshotBefore,
        lostResult,
        isStep,
        canary: canaryMs === undefined ? undefined : { ms: canaryMs, signal },
        onRuns: () => {},
        restoreServers: async (end) => end,
      },
    );
  };

  for (const [entry, state] of replayEntries(entries)) {
    if (entry.kind !== 'evaluated' && entry.kind !== 'sent') continue;
    await advanceTo(entry.atMs);
    if (entry.kind === 'sent') void verify(entry).then((end) => results.push(resultText(end)));
    else clusters.push(state.cluster);
    for (const listener of [...listeners]) listener();
  }
  await advanceTo(clock.now() + LAST_MS);
  return results;
};
