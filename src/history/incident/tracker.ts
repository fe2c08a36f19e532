/** Follows things that come and go, with the times in which each was there. */

/** `toMs` is absent while it goes on. `isCut`: nothing was recorded from then on, so it may have lasted longer. */
export type Span = { readonly fromMs: number; readonly toMs?: number; readonly isCut?: true };

/** What begins so soon after its last end is the same one again. */
export const SAME_MS = 30_000;
/** After a pause of this length, what looks different is something else. */
export const PAUSE_MS = 10_000;

type Run<Value> = { value: Value; fromMs: number; lastMs: number; hasEnded: boolean; isCut?: true };

export const createTracker = <Value extends object>(
  sameMs: (old: Value, now: Value) => number = () => SAME_MS,
) => {
  const runs = new Map<string, Run<Value>[]>();
  const lastRuns = () => [...runs].flatMap(([id, all]) => all.slice(-1).map((run) => [id, run] as const));
  return {
    /** Everything that is there at a moment. `isUnclear`: nobody knows whether it is, so it goes on. */
    at: (
      nowMs: number,
      present: ReadonlyMap<string, Value>,
      merge: (old: Value, now: Value) => Value,
      isUnclear: (id: string) => boolean = () => false,
    ): void => {
      for (const [id, value] of present) {
        const last = runs.get(id)?.at(-1);
        if (last !== undefined && (!last.hasEnded || nowMs - last.lastMs < sameMs(last.value, value))) {
          Object.assign(last, { value: merge(last.value, value), lastMs: nowMs, hasEnded: false });
        } else
          runs.set(id, [...(runs.get(id) ?? []), { value, fromMs: nowMs, lastMs: nowMs, hasEnded: false }]);
      }
      for (const [id, run] of lastRuns()) {
        if (!run.hasEnded && !present.has(id))
          Object.assign(run, { lastMs: nowMs, hasEnded: !isUnclear(id) });
      }
    },
    /** Nothing is known from here on. */
    end: (): void => {
      for (const [, run] of lastRuns())
        if (!run.hasEnded) Object.assign(run, { hasEnded: true, isCut: true });
    },
    /** Oldest first. */
    all: (): readonly (Value & Span & { readonly id: string })[] =>
      [...runs]
        .flatMap(([id, all]) =>
          all.map(({ value, fromMs, lastMs, hasEnded, isCut }) => ({
            ...value,
            id,
            fromMs,
            ...(hasEnded ? { toMs: lastMs } : {}),
            ...(isCut && { isCut }),
          })),
        )
        .toSorted((one, other) => one.fromMs - other.fromMs),
  };
};
