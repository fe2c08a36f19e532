/**
 * Records the periods in which values were present in a series of samples. The history of an incident consists of such
 * periods: of findings, of headlines, of service verdicts and of lost capabilities. Pure.
 */

/** Times are ms since the epoch, on the clock of this host. */
export type Period = { readonly fromMs: number; readonly toMs: number };

/** `isOpen`: the value was still present in the last sample, so it may have lasted beyond `toMs`. */
export type TrackedPeriod = Period & { readonly isOpen: boolean };

/** Values with the same key in consecutive samples form one period, which keeps the newest of them. */
export const createTracker = <Value extends object>(keyOf: (value: Value) => string = JSON.stringify) => {
  const finished: (Value & TrackedPeriod)[] = [];
  let current = new Map<string, Value & TrackedPeriod>();
  return {
    /** Adds a sample with all values that are present at `nowMs`. The periods of all other values end. */
    update: (nowMs: number, values: readonly Value[]): void => {
      const previous = current;
      current = new Map();
      for (const value of values) {
        const key = keyOf(value);
        current.set(key, { ...value, fromMs: previous.get(key)?.fromMs ?? nowMs, toMs: nowMs, isOpen: true });
      }
      for (const [key, period] of previous) {
        if (!current.has(key)) finished.push({ ...period, toMs: nowMs, isOpen: false });
      }
    },
    /** Marks a gap in the samples, so that no period extends across it. */
    interrupt: (): void => {
      finished.push(...current.values());
      current = new Map();
    },
    /** Returns all periods, oldest first. */
    periods: (): readonly (Value & TrackedPeriod)[] =>
      [...finished, ...current.values()].toSorted((a, b) => a.fromMs - b.fromMs),
  };
};

export const totalMs = (periods: readonly Period[]): number =>
  periods.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);

/** The shortest period that contains all of these. Throws for an empty list. */
export const enclosingPeriod = (periods: readonly TrackedPeriod[]): TrackedPeriod => {
  const first = periods.reduce((a, b) => (b.fromMs < a.fromMs ? b : a));
  const last = periods.reduce((a, b) => (b.toMs > a.toMs || (b.toMs === a.toMs && b.isOpen) ? b : a));
  return { fromMs: first.fromMs, toMs: last.toMs, isOpen: last.isOpen };
};
