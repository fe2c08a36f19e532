/** Remembers when the simulated cluster lost which capability, because its access log is made up afterwards. */

import type { CapabilityId } from '../../model/topology.ts';

/** Requests are retried for this long, so that they survive the election of a new leader. */
const RETRY_MS = 3000;

/** World times, ms. `untilMs` is Infinity while the outage lasts. */
type Outage = { readonly capability: CapabilityId; readonly sinceMs: number; untilMs: number };

export class Outages {
  readonly #outages: Outage[] = [];

  /** Notes that exactly these capabilities are lost from now on. */
  record(lost: readonly CapabilityId[], nowMs: number): void {
    const newlyLost = new Set(lost);
    for (const outage of this.#outages.filter(({ untilMs }) => untilMs === Infinity)) {
      if (newlyLost.has(outage.capability)) newlyLost.delete(outage.capability);
      else outage.untilMs = nowMs;
    }
    for (const capability of newlyLost) this.#outages.push({ capability, sinceMs: nowMs, untilMs: Infinity });
  }

  /** Whether a request that needs the capability failed at this world time. */
  failsAt(capability: CapabilityId, atMs: number): boolean {
    return this.#outages.some(
      (outage) =>
        outage.capability === capability && outage.sinceMs + RETRY_MS <= atMs && atMs < outage.untilMs,
    );
  }
}
