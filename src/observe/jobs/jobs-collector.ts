/**
 * Collects the scheduled jobs of a node: its timers, its crontabs, and their last runs. Most runs of the collector send
 * no command. A subject is read again when the feeds show that something has happened to it, and otherwise rarely.
 */

import type { JobFacts, JobRun, NodeJobs } from '../../model/job-schema.ts';
import type { NodeUnits } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import { hasFailed, isSystemStopping, isUp } from '../../model/unit-state.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import { SCRIPT_TIMEOUT_MS } from '../collect/scripts.ts';
import { type CronReading, cronJobsOf, parseChanges, rejectionsOf } from './cron-jobs.ts';
import { type CronLog, crontabOf, jobKey, parseCronLog, parseDaemon } from './cron-log.ts';
import { type CrontabEntry, parseCrontab, parseCrontabs } from './crontab.ts';
import { type RunErrors, withRunErrors } from './failed-runs.ts';
import { withHiddenErrors } from './hidden-errors.ts';
import { type OutputCache, withOutputs } from './output.ts';
import { newestRefusals } from './refusal-lines.ts';
import { withRefusals } from './refusals.ts';
import { withNewRuns } from './runs.ts';
import { type JobsAnswer, jobsCommand, MORE_ENTRIES, parseJobsAnswer, type Subject } from './script.ts';
import { parseTimerRuns, parseTimers, type TimerJob } from './timers.ts';

/** The first reading goes back this far, which covers a monthly job, ms. */
const PAST_MS = 40 * 86_400_000;
/** A reading overlaps the one before it, because the journal stores an entry with a delay, ms. */
const OVERLAP_MS = 10_000;
/**
 * A scheduler is read again after this time, ms: if it has `news`, if it has news and a `problem`, while it has a problem
 * or a run that no feed will report (`awaited`), and in any case (`quiet`).
 */
const PAUSE_MS = { news: 30_000, problem: 10_000, awaited: 55_000, quiet: 600_000 };
/** A job that cron has just started may end at once, so its log is read only after this time, ms. */
const SETTLE_MS = 2000;
/** A smaller error in the offset of the node's clock is kept, because a change makes every result a new one, ms. */
const SKEW_TOLERANCE_MS = 2000;

type Scheduler = 'cron' | 'timers';

/** When a scheduler was last read, by our monotonic clock and by the node's wall clock, and its `newsOf` by then. */
type LastReading = { readonly atMs: number; readonly nodeMs: number; readonly news: string };

type State = {
  /** Changes with each boot, and at its end. */
  boot?: string;
  readings: Partial<Record<Scheduler, LastReading>>;
  /** How far the node's wall clock is ahead of ours, ms. */
  skewMs: number;
  timers: readonly TimerJob[];
  timerRuns: ReadonlyMap<UnitName, readonly JobRun[]>;
  cron?: CronReading;
  /** When the crontabs were last read, by the node's wall clock. */
  crontabsReadMs: number;
  /** The account's own crontab, and the last change of its folder when it was read. */
  own?: { readonly entries: readonly CrontabEntry[]; readonly version: string };
  readonly outputs: OutputCache;
  readonly runErrors: RunErrors;
  readonly hiddenErrors: RunErrors;
  result?: NodeJobs;
};

const CRON_UNIT = /^cron(?:d|ie)?\.service$/u;

const lastCronLineMs = ({ cluster, node }: CollectorRun): number => {
  const logs = [...(cluster?.facts.pushed.get(node.name)?.logs ?? [])];
  return Math.max(0, ...logs.flatMap(([unit, lines]) => (CRON_UNIT.test(unit) && lines.at(-1)?.atMs) || []));
};

/** A text that changes when the snapshot or the feed of the journal has news about a scheduler's jobs. */
const newsOf = (scheduler: Scheduler, run: CollectorRun, { units }: NodeUnits): string => {
  const states =
    scheduler === 'cron'
      ? [
          lastCronLineMs(run),
          ...units.flatMap(({ unit, stateChangeMs }) => (CRON_UNIT.test(unit) ? `${stateChangeMs}` : [])),
        ]
      : units.flatMap(({ triggers = [], inactiveEnterMs, conditionMs }) =>
          triggers.flatMap(({ unit, active, lastMs }) =>
            unit.endsWith('.timer') ? [active, lastMs, inactiveEnterMs, conditionMs] : [],
          ),
        );
  return states.join();
};

const hasTrouble = ({ runs: [last], timer, cron }: JobFacts): boolean =>
  ['failed', 'skipped'].includes(last?.outcome ?? '') ||
  Boolean(last?.error ?? timer?.isStopped ?? cron?.missedMs ?? cron?.output?.error);

/** Such a failure must be read from the journal soon, because a reboot would erase it from the snapshot. */
const hasUnitFailed = ({ timer }: JobFacts, { units }: NodeUnits): boolean =>
  units.some((unit) => unit.unit === timer?.unit && hasFailed(unit));

const hasCronProblem = ({ result }: State): boolean => {
  const { jobs = [], rejections = [], refusals = [], daemon } = result ?? {};
  const ownJobs = jobs.filter((job) => job.cron && !job.isPackaged);
  return (
    rejections.length + refusals.length > 0 || ownJobs.some((job) => !daemon?.isRunning || hasTrouble(job))
  );
};

const isDue = (scheduler: Scheduler, run: CollectorRun, snapshot: NodeUnits, state: State): boolean => {
  const { clock } = run;
  const last = state.readings[scheduler];
  if (last === undefined) return true;
  const ageMs = clock.monotonic() - last.atMs;
  const { jobs = [] } = state.result ?? {};
  const ownJobs = jobs.filter((job) => !job.isPackaged && (scheduler === 'cron' ? job.cron : job.timer));
  const hasProblem =
    scheduler === 'cron'
      ? hasCronProblem(state)
      : ownJobs.some((job) => hasTrouble(job) || hasUnitFailed(job, snapshot));
  if (newsOf(scheduler, run, snapshot) !== last.news) {
    const isSettled = scheduler === 'timers' || clock.now() + state.skewMs - lastCronLineMs(run) >= SETTLE_MS;
    // A log that never rests must not put the reading off for good.
    const pauseMs = hasProblem ? PAUSE_MS.problem : PAUSE_MS.news;
    return ageMs >= (isSettled ? pauseMs : 2 * PAUSE_MS.news);
  }
  // A call of sudo or the start of a service may be the repair.
  const { lastCommandMs = 0 } = run.cluster?.facts.logErrors.get(run.node.name) ?? {};
  if (hasProblem && lastCommandMs + state.skewMs >= last.nodeMs) return ageMs >= PAUSE_MS.problem;
  // No feed reports the repair of a crontab, or the end of a run that succeeds.
  const awaitsChange =
    hasProblem || (scheduler === 'cron' && ownJobs.some(({ runs }) => runs[0]?.outcome === 'running'));
  return ageMs >= (awaitsChange ? PAUSE_MS.awaited : PAUSE_MS.quiet);
};

const ask = async (run: CollectorRun, sinceMs: number, words: readonly string[]) =>
  parseJobsAnswer(await run.shell.stdout(jobsCommand(sinceMs, words)));

/** The time from which the journal must be read for this scheduler, in whole seconds by the node's clock, ms. */
const sinceOf = (scheduler: Scheduler, { clock }: CollectorRun, { readings, cron }: State): number => {
  const { nodeMs = clock.now() - PAST_MS } = readings[scheduler] ?? {};
  // A run that was under way is read again, together with its end.
  const openStarts = [...(scheduler === 'cron' ? (cron?.log.jobs.values() ?? []) : [])].flatMap(({ runs }) =>
    runs.flatMap(({ outcome, atMs }) => (outcome === 'running' ? atMs : [])),
  );
  return Math.floor((Math.min(nodeMs, ...openStarts) - OVERLAP_MS) / 1000) * 1000;
};

const updateTimers = async (run: CollectorRun, state: State, { sections }: JobsAnswer, sinceMs: number) => {
  const timers = parseTimers(sections.timers ?? []);
  const units = timers.map(({ timer }) => timer.unit);
  const runs = parseTimerRuns(sections.runs ?? []);
  // The runs of a rare job are missing if those of a frequent one have filled the answer, or if its timer is new.
  const isFirst = state.readings.timers === undefined;
  const unread = units.filter((unit) =>
    isFirst ? sections.runs?.includes(MORE_ENTRIES) && !runs.has(unit) : !state.timerRuns.has(unit),
  );
  const older = unread.length > 0 ? await ask(run, run.clock.now() - PAST_MS, unread) : undefined;
  const olderRuns = parseTimerRuns(older?.sections.runs ?? []);
  state.timers = timers;
  state.timerRuns = new Map(
    units.map((unit) => {
      const merged = withNewRuns(state.timerRuns.get(unit), olderRuns.get(unit) ?? runs.get(unit), sinceMs);
      // A unit runs only once at a time.
      return [unit, merged.filter(({ outcome }, index) => index === 0 || outcome !== 'running')];
    }),
  );
};

const MAX_LOGGED_JOBS = 500;

const mergeLogs = (known: CronLog | undefined, read: CronLog, sinceMs: number): CronLog => {
  const jobs = [...new Map([...(known?.jobs ?? []), ...read.jobs])].map(([key, job]) => {
    const runs = withNewRuns(known?.jobs.get(key)?.runs, read.jobs.get(key)?.runs, sinceMs);
    return [key, { ...job, runs }] as const;
  });
  const olderRejections = (known?.rejections ?? []).filter(({ source }) =>
    read.rejections.every((rejection) => rejection.source !== source),
  );
  return {
    jobs: new Map(jobs.slice(-MAX_LOGGED_JOBS)),
    rejections: [...read.rejections, ...olderRejections],
    refusals: newestRefusals([...read.refusals, ...(known?.refusals ?? [])]),
    edits: new Map([...(known?.edits ?? []), ...read.edits]),
    fromMs: known?.fromMs ?? read.fromMs,
  };
};

/** cron logs each `crontab -l`, so it runs only if the log shows that the account has a crontab, and after a change. */
const readOwnCrontab = async (run: CollectorRun, state: State, account: string, reading: CronReading) => {
  const { log, entries, changes } = reading;
  const keys = new Set(entries.map(({ user, command }) => jobKey(user, command)));
  const hasCrontab =
    log.edits.has(account) || [...log.jobs].some(([key, { user }]) => user === account && !keys.has(key));
  // root has read its file along with all others.
  if (!hasCrontab || account === 'root') return [];
  const version = [...changes].filter(([path]) => path.startsWith('/var/spool/')).join();
  const lines = state.own?.version === version ? undefined : (await ask(run, 0, ['own']))?.sections.own;
  if (lines !== undefined) state.own = { entries: parseCrontab(crontabOf(account), lines, account), version };
  return state.own?.entries ?? [];
};

const formerKeysOf = (known: CronReading | undefined): readonly string[] => {
  const keys = (known?.entries ?? []).map(({ user, command }) => jobKey(user, command));
  return [...new Set([...keys, ...(known?.formerKeys ?? [])])].slice(0, MAX_LOGGED_JOBS);
};

const updateCrontabs = async (run: CollectorRun, state: State, answer: JobsAnswer, sinceMs: number) => {
  const { sections, nowMs, zoneMs, account, home } = answer;
  const daemon = parseDaemon(sections.daemon ?? [], sections.commands ?? []);
  const reading: CronReading = {
    daemon,
    entries: parseCrontabs(sections.crontabs ?? []),
    changes: parseChanges(sections.changes ?? []),
    packagedPaths: sections.packages ?? state.cron?.packagedPaths ?? [],
    log: mergeLogs(state.cron?.log, parseCronLog(sections.cron ?? [], nowMs, daemon), sinceMs),
    homes: new Map([['root', '/root'], ...(home ? [[account, home] as const] : [])]),
    formerKeys: formerKeysOf(state.cron),
    readMs: nowMs,
    zoneMs,
  };
  const ownEntries = await readOwnCrontab(run, state, account, reading);
  state.cron = { ...reading, entries: [...reading.entries, ...ownEntries] };
  state.crontabsReadMs = nowMs;
};

/** The known crontabs with the new lines of the log; undefined if these may mean that a crontab or cron has changed. */
const withRoutineLines = (
  known: CronReading,
  { sections, nowMs }: JobsAnswer,
  sinceMs: number,
): CronReading | undefined => {
  const log = parseCronLog(sections.cron ?? [], nowMs, known.daemon);
  const reading = { ...known, log: mergeLogs(known.log, log, sinceMs), readMs: nowMs };
  const isRoutine =
    !log.hasRemarks &&
    new Set(log.jobs.keys()).isSubsetOf(known.log.jobs) &&
    !cronJobsOf(reading).some((job) => !job.isPackaged && hasTrouble(job));
  return isRoutine ? reading : undefined;
};

const updateCron = async (run: CollectorRun, state: State, answer: JobsAnswer, sinceMs: number) => {
  if (answer.sections.crontabs !== undefined) return updateCrontabs(run, state, answer, sinceMs);
  const reading = state.cron && withRoutineLines(state.cron, answer, sinceMs);
  const fullAnswer = reading ? undefined : await ask(run, sinceMs, ['crontabs', 'packages', 'cron']);
  if (fullAnswer !== undefined) return updateCrontabs(run, state, fullAnswer, sinceMs);
  state.cron = reading ?? state.cron;
};

const byOurClock = ({ runs, cron, ...job }: JobFacts, skewMs: number): JobFacts => ({
  ...job,
  runs: runs.map((one) => ({ ...one, atMs: one.atMs - skewMs })),
  ...(cron && {
    cron: { ...cron, ...(cron.missedMs !== undefined && { missedMs: cron.missedMs - skewMs }) },
  }),
});

const resultOf = async (run: CollectorRun, state: State): Promise<NodeJobs> => {
  const { timers, timerRuns, skewMs } = state;
  // The package systemd-cron replaces the daemon, and turns each line of a crontab into a timer.
  const isReplaced = !state.cron?.daemon?.isRunning && timers.some(({ name }) => name.startsWith('cron-'));
  const cron = isReplaced ? undefined : state.cron;
  const timerJobs = timers.map((job): JobFacts => ({ ...job, runs: timerRuns.get(job.timer.unit) ?? [] }));
  const { jobs: cronJobs = [], refusals = [] } = cron ? withRefusals(cronJobsOf(cron), cron) : {};
  const jobs = await Promise.all([
    withRunErrors(run, timerJobs, state.runErrors).then((read) =>
      withHiddenErrors(run.shell, read, state.hiddenErrors),
    ),
    withOutputs(run.shell, cronJobs, state.outputs),
  ]);
  return {
    jobs: jobs.flat().map((job) => byOurClock(job, skewMs)),
    rejections: (cron ? rejectionsOf(cron) : []).map((one) => ({ ...one, atMs: one.atMs - skewMs })),
    ...(refusals.length > 0 && { refusals: refusals.map((one) => ({ ...one, atMs: one.atMs - skewMs })) }),
    ...(cron?.daemon && { daemon: { unit: cron.daemon.unit, isRunning: cron.daemon.isRunning } }),
  };
};

/** cron's log alone needs half the processes. The costly list of packaged crontabs changes only with their folder. */
const cronSubjects = ({ clock, snapshot }: CollectorRun, state: State): readonly Subject[] => {
  const { cron, crontabsReadMs, skewMs } = state;
  const nodeNowMs = clock.now() + skewMs;
  const isDaemonDown =
    !cron?.daemon?.isRunning || snapshot?.units.some((unit) => CRON_UNIT.test(unit.unit) && !isUp(unit));
  if (!isDaemonDown && !hasCronProblem(state) && nodeNowMs - crontabsReadMs < PAUSE_MS.quiet) return ['cron'];
  const mayHaveNewPackage = nodeNowMs - (cron?.changes.get('/etc/cron.d') ?? nodeNowMs) < 2 * PAUSE_MS.quiet;
  return mayHaveNewPackage ? ['crontabs', 'packages', 'cron'] : ['crontabs', 'cron'];
};

export const jobsCollector = defineCollector({
  name: 'jobs',
  blindSpot: { subject: 'scheduled jobs', hides: 'faults' },
  everyMs: 3000,
  maySlowDown: () => true,
  isDue: (_, previous) => previous === undefined,
  limits: { timeoutMs: SCRIPT_TIMEOUT_MS, maxBytes: 1024 ** 2 },
  keepsState: true,
  newState: (): State => ({
    readings: {},
    skewMs: 0,
    crontabsReadMs: 0,
    timers: [],
    timerRuns: new Map(),
    runErrors: new Map(),
    hiddenErrors: new Map(),
    outputs: { files: new Map(), readAfterMs: new Map() },
  }),
  read: async (run, state) => {
    const { snapshot, clock, shell } = run;
    // A shutdown stops all timers, and cron.
    if (snapshot === undefined || isSystemStopping(snapshot)) return state.result;
    const boot = `${snapshot.bootId} ${snapshot.bootFinishedMs}`;
    const due = (['cron', 'timers'] as const).filter(
      (scheduler) => boot !== state.boot || isDue(scheduler, run, snapshot, state),
    );
    if (due.length === 0) return state.result;
    if (boot !== state.boot) state.crontabsReadMs = 0;
    const news = due.map((scheduler) => [scheduler, newsOf(scheduler, run, snapshot)] as const);
    const sinceMs = Math.min(...due.map((scheduler) => sinceOf(scheduler, run, state)));
    const sentMs = clock.now();
    const answer = await ask(
      run,
      sinceMs,
      due.flatMap((scheduler) => (scheduler === 'cron' ? cronSubjects(run, state) : 'timers')),
    );
    if (answer !== undefined) {
      const ourMs = answer.nowMs - state.skewMs;
      if (ourMs < sentMs - SKEW_TOLERANCE_MS || ourMs > clock.now() + SKEW_TOLERANCE_MS)
        state.skewMs = Math.round(answer.nowMs - sentMs);
      if (due.includes('timers')) await updateTimers(run, state, answer, sinceMs);
      if (due.includes('cron')) await updateCron(run, state, answer, sinceMs);
      state.result = await resultOf(run, state);
    }
    // The state outlasts a change of the configuration, whose new collector must repeat a cancelled reading.
    if (shell.signal.aborted || shell.state().state !== 'up') return undefined;
    state.boot = boot;
    for (const [scheduler, text] of news) {
      const nodeMs = answer?.nowMs ?? state.readings[scheduler]?.nodeMs ?? sinceMs;
      // After a failure, the text differs from any news, so that the reading is repeated soon.
      state.readings[scheduler] = { atMs: clock.monotonic(), nodeMs, news: answer ? text : 'failed' };
    }
    return state.result;
  },
});
