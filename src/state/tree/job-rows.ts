/** Selects the scheduled jobs that have rows in the tree. Pure. */

import { detectorOf } from '../../diagnose/detectors/list.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import type { Service } from '../../model/topology.ts';
import { type JobSummary, jobSummariesOf, jobText } from '../job-summaries.ts';
import { filterOf } from './filter.ts';

/** The job whose row replaces that of a service. One with health checks keeps its row, even if a timer starts it. */
export const jobOfService = (cluster: Cluster, { name, checks }: Service): JobSummary | undefined =>
  checks.length === 0 ? jobSummariesOf(cluster).find(({ service }) => service === name) : undefined;

/** The jobs that pass the filter and are no watched services: the folded ones, or the others. */
export const unwatchedJobs = (
  cluster: Cluster,
  filter: string,
  areFolded: boolean,
): readonly JobSummary[] => {
  const matches = filterOf(filter);
  return jobSummariesOf(cluster)
    .filter(({ service, isFolded }) => service === undefined && isFolded === areFolded)
    .filter((job) => matches?.(jobText(job, cluster.atMs)) ?? true);
};

/** A finding about jobs has the key of its first job as its `variant`, or else the crontab that cron rejects. */
export const isFindingAbout = ({ shown: { key, source, problem } }: JobSummary, finding: Finding): boolean =>
  detectorOf(finding).isAboutJob === true &&
  finding.variant === (problem?.kind === 'rejected' ? source : key);
