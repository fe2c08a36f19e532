/** Isolates observations that make the evaluation throw, so that all others are still evaluated. */
import type { Observation, ProbeResult, SshFailure } from '../model/observation.ts';
import { sanitiseLine } from '../model/text/sanitise.ts';

const MAX_ERROR_CHARS = 150;

/** The text for a response that the console failed to process. `error` is the thrown value. */
export const unreadText = (error: unknown): string =>
  `its answer could not be read: ${sanitiseLine(error instanceof Error ? error.message : String(error), MAX_ERROR_CHARS)}`;

/** Replaces a result by an `internal-error` failure, which makes the check's verdict unknown. */
export const unreadResult = ({ atMs, phases }: ProbeResult, error: unknown): ProbeResult => ({
  ok: false,
  atMs,
  phases,
  failure: { kind: 'internal-error', detail: unreadText(error) },
});

/** The failure for a response over ssh that could not be read. */
export const unreadFailure = (error: unknown): SshFailure => ({
  kind: 'no-systemd',
  detail: unreadText(error),
  remedy: 'look at the node with ssh: it answers unlike others, or this is a fault of plasmatop',
});

export type ReadableObservations = {
  readonly observations: readonly Observation[];
  /** One message for each dropped observation: "node02: its answer could not be read: …". */
  readonly faults: readonly string[];
};

/**
 * Finds the observations for which `tryEvaluate` throws. `tryEvaluate` must have no side effects. Such a check result
 * is replaced by an `internal-error` failure. Other observations are dropped, so that the facts of their node go stale.
 * Throws if `tryEvaluate` throws even without any observation.
 */
export const isolateUnreadable = (
  candidates: readonly Observation[],
  tryEvaluate: (observations: readonly Observation[]) => unknown,
): ReadableObservations => {
  let observations: readonly Observation[] = [];
  const faults: string[] = [];
  // The list is bisected, because each attempt evaluates the whole cluster.
  const add = (batch: readonly Observation[]): void => {
    try {
      tryEvaluate([...observations, ...batch]);
      observations = [...observations, ...batch];
    } catch (error) {
      // If the evaluation fails without any observation too, none of them is to blame, and this call throws.
      if (batch === candidates) tryEvaluate([]);
      const [culprit] = batch;
      if (batch.length > 1) {
        const middle = Math.floor(batch.length / 2);
        add(batch.slice(0, middle));
        add(batch.slice(middle));
      } else if (culprit?.kind === 'probe')
        observations = [...observations, { ...culprit, result: unreadResult(culprit.result, error) }];
      else faults.push(`${culprit?.node}: ${unreadText(error)}`);
    }
  };
  add(candidates);
  return { observations, faults };
};
