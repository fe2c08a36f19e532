/** Remembers when the simulated cluster lost which capability, because its access log is made up afterwards. */

import type { CapabilityId } from '../../model/topology.ts';

/** Requests are retried for this long, so that they survive the election of a new leader. */
const RETRY_MS = 3000;

/** World times, ms. `untilMs` is Infinity while the outage lasts. */
type Outage = { readonly capability: CapabilityId; readonly sinceMs: number; untilMs: number };

export class Outages {
  readonly #all: Outage[] = [];

  /** Notes that exactly these capabilities are lost from now on. */
  record(lost: readonly CapabilityId[], nowMs: number): void {
    const begun = new Set(lost);
    for (const outage of this.#all.filter(({ untilMs }) => untilMs === Infinity)) {
      if (!begun.delete(outage.capability)) outage.untilMs = nowMs;
    }
    for (const capability of begun) this.#all.push({ capability, sinceMs: nowMs, untilMs: Infinity });
  }

  /** Whether a request that needs the capability failed at this world time. */
  failsAt(capability: CapabilityId, atMs: number): boolean {
    return this.#all.some(
      (outage) =>
        outage.capability === capability && outage.sinceMs + RETRY_MS <= atMs && atMs < outage.untilMs,
    );
  }
}
