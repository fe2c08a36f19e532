/**
 * Warns about scheduled jobs that fail or do not run. A failed job that is a watched service is down instead, and is
 * reported like any failed unit.
 */

import type { ClusterHealth } from '../../model/cluster.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import type { CronRefusal } from '../../model/job-schema.ts';
import { listNames } from '../../model/text/name-lists.ts';
import { type JobProblem, type JobState, jobsOf, refusalText } from '../signals/jobs.ts';
import type { Detection, Detector, DetectorDescription } from './detector.ts';

const IMPACT = 'The work of the job is not done. No service is known to suffer.';

/** The jobs that have one problem for one reason, such as the copies of a job, or all jobs of a stopped cron. */
const groupsWith = (kind: JobProblem['kind'], cluster: ClusterHealth): readonly (readonly JobState[])[] => {
  const jobs = [...jobsOf(cluster).values()]
    .flat()
    .filter(({ problem }) => problem?.kind === kind && !problem.isReported);
  const keyOf = ({ key, problem }: JobState): string => `${kind === 'overdue' ? '' : key} ${problem?.why}`;
  return [...Map.groupBy(jobs, keyOf).values()];
};

type Wording = {
  /** What is said about one job, and about several. */
  readonly predicates: readonly [one: string, several: string];
  readonly label: string;
  readonly advice: (job: JobState, nodes: string) => string;
};

const detectionOf = (jobs: readonly JobState[], { predicates, label, advice }: Wording): Detection | [] => {
  const [first] = jobs;
  if (first?.problem === undefined) return [];
  const { why, atMs } = first.problem;
  const names = [...new Set(jobs.map(({ name }) => name))];
  const [plural, predicate] = names.length === 1 ? ['', predicates[0]] : ['s', predicates[1]];
  const title = `${first.cron ? 'Cron job' : 'Job'}${plural} ${listNames(names)}`;
  const nodes = new Set(jobs.flatMap(({ instance, node }) => (instance ? [] : node)));
  return {
    subjects: [
      ...jobs.flatMap(({ instance }) => (instance ? instanceSubject(instance) : [])),
      ...[...nodes].map(nodeSubject),
    ],
    subjectLabel: listNames(names),
    variant: first.key,
    why: `${listNames(names)} ${predicate}: ${why}`,
    reason: { kind: 'warning', text: `${label}: ${why}`, label },
    sinceMs: atMs,
    summary: ({ place }) => `${title} ${predicate} on ${place}: ${why}.`,
    impact: IMPACT,
    advice: (subjects) => advice(first, subjects.nodes),
  };
};

const jobDetector = (
  description: DetectorDescription,
  kind: JobProblem['kind'],
  wording: Wording,
): Detector => ({
  ...description,
  role: 'warning',
  isAboutJob: true,
  detect: (cluster) => groupsWith(kind, cluster).flatMap((jobs) => detectionOf(jobs, wording)),
});

const failureAdvice = ({ timer, cron, name }: JobState, nodes: string): string => {
  if (timer) return `read journalctl -u ${timer.unit} on ${nodes}, and start that unit again`;
  return cron?.output
    ? `read ${cron.output.path} on ${nodes}`
    : `run the command of ${name} as ${cron?.user} on ${nodes} to see its error`;
};

const overdueAdvice = ({ timer, source = 'its crontab' }: JobState, nodes: string): string =>
  timer ? `start ${source} on ${nodes}` : `check systemctl status cron and ${source} on ${nodes}`;

const rejectedCrontabs = ({ facts, nodes }: ClusterHealth): readonly Detection[] => {
  const rejections = [...facts.jobs].flatMap(([node, { rejections: ofNode }]) =>
    nodes.get(node)?.reachable ? ofNode.map((rejection) => ({ ...rejection, node })) : [],
  );
  return [...Map.groupBy(rejections, ({ source, why }) => `${source} ${why}`).values()].flatMap((group) =>
    group.slice(0, 1).map(
      ({ source, why, atMs }): Detection => ({
        subjects: group.map(({ node }) => nodeSubject(node)),
        subjectLabel: source,
        variant: source,
        why: `cron rejects ${source}: ${why}`,
        sinceMs: atMs,
        summary: ({ place }) => `cron rejects ${source} on ${place}: ${why}.`,
        impact: IMPACT,
        advice: (subjects) => `correct ${source} on ${subjects.nodes}`,
      }),
    ),
  );
};

const refusalAdvice = ({ account = 'ACCOUNT', cause }: CronRefusal, nodes: string): string =>
  ({
    password: `renew the password on ${nodes}, or run chage -M -1 -d today ${account}`,
    account: `run chage -E -1 ${account} on ${nodes}, or remove its jobs`,
    access: `allow ${account} to use cron in /etc/security/access.conf on ${nodes}`,
    unknown: `remove its jobs on ${nodes}, or create the account and restart cron`,
    other: `read journalctl -t CRON -t crond on ${nodes}, and check cron's file in /etc/pam.d`,
  })[cause];

const refusedAccounts = ({ facts, nodes }: ClusterHealth): readonly Detection[] => {
  const refusals = [...facts.jobs].flatMap(([node, { refusals: ofNode = [] }]) =>
    nodes.get(node)?.reachable ? ofNode.map((refusal) => ({ ...refusal, node })) : [],
  );
  return [...Map.groupBy(refusals, (one) => `${one.account} ${refusalText(one)}`).values()].flatMap((group) =>
    group.slice(0, 1).map((refusal): Detection => {
      const jobs = `jobs of ${refusal.account ?? 'an account'}`;
      return {
        subjects: group.map(({ node }) => nodeSubject(node)),
        subjectLabel: jobs,
        variant: jobs,
        why: `cron has refused the ${jobs}: ${refusalText(refusal)}`,
        sinceMs: refusal.atMs,
        summary: ({ place }) => `cron has refused the ${jobs} on ${place}: ${refusalText(refusal)}.`,
        impact: IMPACT,
        advice: (subjects) => refusalAdvice(refusal, subjects.nodes),
      };
    }),
  );
};

export const JOB_DETECTORS: readonly Detector[] = [
  jobDetector(
    {
      kind: 'job-failed',
      title: 'Job failed',
      condition:
        'The last run of a cron job, or of a timer whose unit is not watched, has failed. Or the last run of any job has written a new error to its output file or its journal.',
    },
    'failed',
    { predicates: ['has failed', 'have failed'], label: 'failed', advice: failureAdvice },
  ),
  {
    kind: 'crontab-rejected',
    title: 'Crontab rejected',
    condition:
      'cron ignores a crontab or one of its lines, because of its syntax, its owner or its mode. Or it refuses to start the jobs of an account, as when its password has expired.',
    role: 'warning',
    isAboutJob: true,
    detect: (cluster) => [...rejectedCrontabs(cluster), ...refusedAccounts(cluster)],
  },
  jobDetector(
    {
      kind: 'job-overdue',
      title: 'Job overdue',
      condition:
        'cron has not started a job when it was due, cron does not run, or an enabled timer is stopped.',
    },
    'overdue',
    { predicates: ['is overdue', 'are overdue'], label: 'overdue', advice: overdueAdvice },
  ),
  jobDetector(
    {
      kind: 'job-skipped',
      title: 'Job skipped',
      condition:
        "A condition has skipped the last two runs of a timer's job, and no other node runs that job.",
    },
    'skipped',
    {
      predicates: ['is skipped every time', 'are skipped every time'],
      label: 'skipped',
      advice: ({ source }, nodes) => `meet the condition on ${nodes}, or disable ${source}`,
    },
  ),
];
