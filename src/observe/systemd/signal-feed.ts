/**
 * Decides when a node need not be polled. systemd signals each change of a unit or a job, so its last answer holds as
 * long as it signals nothing. A `systemctl` costs the node about fifty times as much as a ping on the bus.
 */

/** A live feed of systemd's signals. */
export type SignalFeed = {
  /** When the last signal came, about any unit, or when the feed began; monotonic ms. */
  readonly sinceMs: () => number;
  /** Resolves with true when systemd has answered a ping, so no earlier signal is still in transit. Never rejects. */
  readonly confirm: () => Promise<boolean>;
};

/** A unit keeps changing for a moment after its start, and its CPU usage needs two snapshots. */
const SETTLE_MS = 1500;

/** Whether the answer to a command sent at `sentMs` (monotonic) is still current. False without a feed. */
export const hasNoSignalSince = (signalFeed: SignalFeed | undefined, sentMs: number): boolean =>
  signalFeed !== undefined && sentMs > signalFeed.sinceMs() + SETTLE_MS;
