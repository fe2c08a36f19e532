/** Puts the judgement of a large cluster where that of a small one is: into the headline and the counts. Pure. */
import type { Cluster, Headline, Verdict } from '../../model/cluster.ts';
import { formatAge } from '../../model/text/durations.ts';
import type { Fleet, FleetService } from './model.ts';

/** What is known of a cluster whose nodes only Prometheus knows. */
export type FleetReport = {
  /** Absent before the first answer. */
  readonly fleet?: Fleet;
  /** When its newest data were scraped, by our clock. */
  readonly dataMs?: number;
  /** From this age on, the data say nothing of what happens now. */
  readonly staleAfterMs?: number;
  /** Why there is no newer answer, and what to do; absent while Prometheus answers. */
  readonly trouble?: { readonly problem: string; readonly remedy: string };
};

const countsOf = (services: readonly FleetService[]): Readonly<Record<Verdict, number>> => {
  const counts = { ok: 0, degraded: 0, starting: 0, late: 0, down: 0, blocked: 0, unknown: 0 };
  for (const { total, down, starting, unknown } of services) {
    counts.ok += total - down - starting - unknown;
    counts.down += down;
    counts.starting += starting;
    counts.unknown += unknown;
  }
  return counts;
};

const isOld = ({ dataMs, staleAfterMs = Number.POSITIVE_INFINITY }: FleetReport, nowMs: number): boolean =>
  dataMs !== undefined && nowMs - dataMs > staleAfterMs;

const headlineOf = (report: FleetReport, nowMs: number): Headline => {
  const { fleet, dataMs = nowMs, trouble } = report;
  const here = trouble === undefined ? {} : { here: `${trouble.problem}. ${trouble.remedy}` };
  if (fleet === undefined) return { ...here, verdict: 'unknown', sentence: 'Asking Prometheus …' };
  if (isOld(report, nowMs)) {
    const sentence = `Prometheus has told nothing new for ${formatAge(nowMs - dataMs)}.`;
    return { ...here, verdict: 'unknown', sentence, cause: `before that: ${fleet.sentence}` };
  }
  const { verdict, sentence, users, causes } = fleet;
  const [, second, ...others] = causes;
  const more = others.length === 0 ? '' : ` · +${others.length} more`;
  return { ...here, verdict, sentence, users, cause: second && `also: ${second.sentence}${more}` };
};

/** The cluster with the fleet's headline, verdict and counts. The nodes that are watched directly keep their own states. */
export const withFleet = (cluster: Cluster, report: FleetReport, nowMs: number): Cluster => {
  const headline = headlineOf(report, nowMs);
  const counts = countsOf(report.fleet?.services ?? []);
  const all = Object.values(counts).reduce((sum, count) => sum + count, 0);
  return {
    ...cluster,
    headline,
    verdict: headline.verdict,
    counts: isOld(report, nowMs) ? { ...countsOf([]), unknown: all } : counts,
  };
};
