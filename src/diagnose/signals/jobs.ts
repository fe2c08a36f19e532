/**
 * Evaluates the scheduled jobs of all nodes, those of timers and those of cron alike. The findings, the rows and
 * `status` all read the result. Pure.
 */

import type { ClusterHealth, InstanceState, Verdict } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { CronRefusal, JobFacts, JobRun, NodeJobs } from '../../model/job-schema.ts';
import { instanceAt, oncePerCluster } from '../../model/lookup.ts';
import { formatTimeOfDay } from '../../model/text/durations.ts';
import { isFolded } from '../../model/topology/graph.ts';
import { unitSet } from '../../model/topology/service-units.ts';
import { serviceAt } from '../../model/topology/shared-unit-names.ts';
import { CLD_EXITED, isActivating, isSystemUp, isUp, unitIn } from '../../model/unit-state.ts';
import { isOsJob, lastEndedRun, runsWithUnit, standingFailure } from '../health/job-results.ts';
import { reasonText } from '../reasons/text.ts';
import { resultText } from '../reasons/unit-end.ts';

export type JobProblem = {
  readonly kind: 'failed' | 'overdue' | 'skipped' | 'rejected';
  /** The reason: "exit 1", "backup.timer is stopped". */
  readonly why: string;
  /** When the problem last showed, by our clock. */
  readonly atMs?: number | undefined;
  /** The finding about the job's instance or node reports the problem already. */
  readonly isReported?: boolean;
};

/** One job on one node. */
export type JobState = JobFacts & {
  readonly node: NodeName;
  /** Equal for the copies of a job on several nodes. */
  readonly key: string;
  /** Set if the job's unit is a watched service. */
  readonly instance: InstanceState | undefined;
  /** The job is one of the distribution's, which are folded. */
  readonly isSystem: boolean;
  readonly verdict: Verdict;
  readonly problem: JobProblem | undefined;
};

const failureText = ({ end, error }: Pick<JobRun, 'end' | 'error'>): string =>
  [end && resultText(end), error?.replace(/\.$/u, '')].filter(Boolean).join(': ');

const problemOfInstance = ({ verdict, reason }: InstanceState): JobProblem | undefined => {
  if (verdict === 'ok' || verdict === 'unknown' || reason?.kind === 'warning') return undefined;
  if (reason?.kind === 'failed') return { kind: 'failed', why: failureText(reason), isReported: true };
  const isOverdue = ['overrun', 'stalled', 'stopped', 'unusable'].includes(reason?.kind ?? '');
  return isOverdue ? { kind: 'overdue', why: reasonText(reason), isReported: true } : undefined;
};

/** A condition may skip a single run on purpose. So may `ExecCondition=` most runs, as that is what it is made for. */
const skipProblem = (runs: readonly JobRun[]): JobProblem | undefined => {
  const [last, previous] = runs.filter(({ outcome }) => outcome !== 'running');
  if (last?.outcome !== 'skipped' || previous === undefined || previous.outcome === 'ok') return undefined;
  const lastResult = runs.find(({ outcome }) => outcome === 'ok' || outcome === 'failed');
  if (last.condition === undefined && lastResult?.outcome === 'ok') return undefined;
  return { kind: 'skipped', why: `${last.condition ?? 'its condition'} is not met`, atMs: last.atMs };
};

type Place = { readonly node: NodeName; readonly facts: NodeJobs; readonly cluster: ClusterHealth };

/** Timers and cron start during the boot, and stop during the shutdown. */
const isNodeUp = ({ node, cluster }: Place): boolean => isSystemUp(cluster.facts.units.get(node) ?? {});

const timerProblem = (job: JobFacts, isSystem: boolean, place: Place): JobProblem | undefined => {
  const { node, cluster } = place;
  const { runs, timer, source } = job;
  const failure = standingFailure(job, runs, timer && unitIn(cluster.facts.units.get(node), timer.unit));
  if (failure !== undefined) {
    const isReported = cluster.nodes.get(node)?.failedUnits?.includes(timer?.unit ?? '');
    return { kind: 'failed', why: failureText(failure), atMs: failure.atMs, isReported };
  }
  // The distribution's jobs have conditions for the hosts on which they make no sense.
  if (isSystem) return undefined;
  if (timer?.isStopped && isNodeUp(place)) return { kind: 'overdue', why: `${source} is stopped` };
  return skipProblem(runs);
};

/** The snapshot is newer than the last reading of the jobs, if it has cron's unit. */
const isCronDown = (place: Place): boolean => {
  const { daemon } = place.facts;
  const unit = daemon && unitIn(place.cluster.facts.units.get(place.node), daemon.unit);
  return isNodeUp(place) && !daemon?.isRunning && !isUp(unit) && !isActivating(unit);
};

/** Most of the distribution's lines begin with a test that fails under systemd, but `run-parts` runs local scripts. */
const cronFailure = ({ runs, cron, isPackaged, name }: JobFacts): JobRun | undefined => {
  const run = lastEndedRun(runs);
  if (run?.outcome !== 'failed') return undefined;
  if (isPackaged && name.startsWith('cron.')) return run;
  return cron?.isGuarded && run.end?.execMainCode === CLD_EXITED && run.end.exitCode === 1 ? undefined : run;
};

/** Why cron has refused to start the jobs of an account. */
export const refusalText = ({ account = 'the account', cause, text }: CronRefusal): string =>
  ({
    password: `the password of ${account} has expired`,
    account: `the account ${account} has expired`,
    access: `pam_access denies ${account}`,
    unknown: `there is no account ${account}`,
    other: `PAM says "${text}"`,
  })[cause];

const cronProblem = (job: JobFacts, place: Place): JobProblem | undefined => {
  const { facts, cluster } = place;
  const { missedMs, output } = job.cron ?? {};
  const lastRun = lastEndedRun(job.runs);
  const rejection = facts.rejections.find(({ source }) => source === job.source);
  // cronie ignores only the bad line of a file.
  if (rejection !== undefined && (lastRun?.atMs ?? 0) <= rejection.atMs)
    return { kind: 'rejected', why: rejection.why, atMs: rejection.atMs, isReported: true };
  const refusal = facts.refusals?.find(({ account }) => job.cron?.isRefused && account === job.cron.user);
  if (refusal !== undefined && !job.isPackaged)
    return { kind: 'rejected', why: refusalText(refusal), atMs: refusal.atMs, isReported: true };
  const failure = cronFailure(job);
  if (failure !== undefined || output?.error !== undefined) {
    const why = failureText({ end: failure?.end, error: output?.error });
    return { kind: 'failed', why, atMs: lastRun?.atMs };
  }
  if (job.isPackaged) return undefined;
  if (isCronDown(place))
    return { kind: 'overdue', why: `cron is not ${facts.daemon ? 'running' : 'installed'}` };
  if (missedMs === undefined) return undefined;
  const time = formatTimeOfDay(missedMs, cluster.atMs, cluster.options.timeZone ?? 0).slice(0, -':00'.length);
  const isIgnored = job.runs.length === 0 && /\.[^/]{0,255}$/u.test(job.source ?? '');
  const why = isIgnored ? 'cron ignores a file with a dot in its name' : `cron did not start it at ${time}`;
  return { kind: 'overdue', why, atMs: missedMs };
};

/** The error of a run with the exit status 0. It stands until the log of a later run has been read. */
const hiddenFailure = ({ timer, runs }: JobFacts): JobProblem | undefined => {
  const run = runs.find(({ outcome }) => outcome !== 'running' && outcome !== 'skipped');
  return timer && run?.outcome === 'ran'
    ? { kind: 'failed', why: failureText(run), atMs: run.atMs }
    : undefined;
};

const evaluateJob = (facts: JobFacts, place: Place): JobState => {
  const { node, cluster } = place;
  const { timer, cron, name, source, schedule } = facts;
  const service = timer && serviceAt(cluster, node, timer.unit);
  const instance = service && instanceAt(cluster, { service: service.name, node });
  const job = { ...facts, runs: runsWithUnit(facts.runs, instance?.unit, cluster.facts.units.get(node)) };
  const isSystem = service ? isFolded(service) : facts.isPackaged === true || isOsJob(facts);
  const ownProblem = timer ? timerProblem(job, isSystem, place) : cronProblem(job, place);
  // The snapshot of a watched unit is newer than the facts of its job.
  const statedProblem = instance
    ? (problemOfInstance(instance) ?? (ownProblem?.kind === 'skipped' ? ownProblem : undefined))
    : ownProblem;
  const problem = statedProblem ?? (isSystem ? undefined : hiddenFailure(facts));
  const verdict = problem ? 'degraded' : 'ok';
  return {
    ...job,
    node,
    key: timer
      ? (service?.name ?? timer.unit)
      : [name, source, schedule, cron?.user, cron?.command].join(' '),
    instance,
    isSystem,
    verdict: instance && instance.verdict !== 'ok' ? instance.verdict : verdict,
    problem,
  };
};

/** Numbers the jobs of a node whose commands differ only in their masked parts. */
const withOwnKey = (job: JobState, index: number, jobs: readonly JobState[]): JobState => {
  const twins = jobs.slice(0, index).filter(({ key }) => job.cron && key === job.key);
  return twins.length === 0 ? job : { ...job, key: `${job.key} ${twins.length + 1}` };
};

/** A job that runs on one node of several, such as the primary, is skipped on the others on purpose. */
const withoutStandbySkip = (job: JobState, copies: readonly JobState[]): JobState => {
  const runsElsewhere = copies.some((other) => other !== job && lastEndedRun(other.runs)?.outcome === 'ok');
  return job.problem?.kind === 'skipped' && runsElsewhere
    ? { ...job, problem: undefined, verdict: job.instance?.verdict ?? 'ok' }
    : job;
};

/** Nothing is known about the jobs of a node that does not answer. */
const withReachability = (job: JobState, { nodes }: ClusterHealth): JobState =>
  nodes.get(job.node)?.reachable ? job : { ...job, problem: undefined, verdict: 'unknown' };

/** The jobs by their keys, each with its copies in the order of the nodes. Jobs in `ignoreUnits` are left out. */
export const jobsOf = oncePerCluster((cluster): ReadonlyMap<string, readonly JobState[]> => {
  const ignored = unitSet(cluster.options.ignoredUnits ?? []);
  const jobs = cluster.inventory.nodes.flatMap(({ name: node }) => {
    const facts = cluster.facts.jobs.get(node);
    if (facts === undefined) return [];
    return facts.jobs
      .map((job) => evaluateJob(job, { node, facts, cluster }))
      .map(withOwnKey)
      .filter(({ timer, instance }) => !timer || instance || !ignored.has(timer.unit));
  });
  const groups = [...Map.groupBy(jobs, ({ key }) => key)].map(
    ([key, copies]) =>
      [key, copies.map((job) => withReachability(withoutStandbySkip(job, copies), cluster))] as const,
  );
  return new Map(groups);
});
