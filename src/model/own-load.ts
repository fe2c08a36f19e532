/** How busy this process is, and how far it is behind. */

/** The load on this process, as measured by itself. */
export type OwnLoad = {
  /** The share of the last seconds in which this process was kept from working, 0 to 1. */
  readonly lateShare: number;
  /** How long it was kept from working within the last half minute, ms. */
  readonly lateMs: number;
  /** How far the most overdue poll is behind, ms. */
  readonly behindMs: number;
  /** The share of one core that it used in the last seconds. */
  readonly cpuShare: number;
};

/** How far this process is behind with its polls. */
export type OwnLag = {
  /** How much older than usual a result may be before it counts as stale, ms. */
  readonly slackMs: number;
  /** Healthy targets are polled this many times less often, which leaves time for the others. */
  readonly stretch: number;
  /** How often each node is really polled, ms; set only while that is worth mentioning. */
  readonly everyMs?: number;
  /** For a command that polls only once: how long that took, ms; set only if that is worth mentioning. */
  readonly tookMs?: number;
  /** This process fills a whole core itself, so no other work on this host is to blame. */
  readonly isOwnWork: boolean;
};
