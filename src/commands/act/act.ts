/**
 * `plasmatop restart …` and the other verbs: runs an action from the command line. Plan, guard, audit and tracking are
 * the console's.
 */
import { tmpdir } from 'node:os';
import { type App, createApp } from '../../app/app.ts';
import { asksRights } from '../../app/polling.ts';
import type { Config } from '../../config/types.ts';
import { utcOffsetMinutes } from '../../lib/clock.ts';
import type { Job, Verb } from '../../model/action.ts';
import { isVerb } from '../../model/actions/verbs.ts';
import type { AppState } from '../../state/state.ts';
import {
  booleanFlag,
  type CommandContext,
  type CommandRun,
  exitCode,
  listFlag,
  stringFlag,
} from '../context.ts';
import { loadConfigFor } from '../load-config.ts';
import { readHidden } from '../read-hidden.ts';
import { parseTimeout } from '../wait/args.ts';
import { confirmNames, consentFor, type ParsedTargets, parseTargets } from './args.ts';
import { askToGoOn, canAsk } from './ask.ts';
import { type Group, groupOf } from './group.ts';
import { type ActEnd, type ActWriter, changeKey, jsonWriter, textWriter } from './output.ts';
import { type Ended, type PreparedAction, preparedRollout, preparedSingle } from './prepared-action.ts';
import { snapshotMs, untilRightsAsked, untilSeen } from './wait-for-data.ts';

type Asked = Extract<ParsedTargets, { readonly ok: true }> & { readonly group: Group | undefined };

/** A text that is replaced sooner than this gets no line. */
const LASTING_MS = 400;
const NOTHING_SENT = 'nothing was sent';

export const act: CommandRun = async (context) => {
  const { clock, random, stderr, invocation } = context;
  const { command: verb, words } = invocation;
  if (!isVerb(verb)) throw new Error(`${verb} is no action`);
  const refuse = (code: number, message: string, remedy: string): number => {
    stderr.write(`plasmatop: ${message}\n  ${remedy}\n`);
    return code;
  };
  const timeout = stringFlag(context, 'timeout');
  const timeoutMs = timeout === undefined ? undefined : parseTimeout(timeout);
  if (timeout !== undefined && !timeoutMs) {
    return refuse(
      exitCode.usage,
      '--timeout is not a duration',
      'Write it like 90s, 10m or 1h30m, at most 168h.',
    );
  }
  const config = await loadConfigFor(context);
  if (!config) return exitCode.config;
  const asked = parseTargets(verb, words, listFlag(context, 'node'), config);
  if (!asked.ok) return refuse(exitCode.usage, asked.refusal.message, asked.refusal.remedy);
  const group = groupOf(verb, asked.targets.length, {
    rolling: booleanFlag(context, 'rolling'),
    allAtOnce: booleanFlag(context, 'all-at-once'),
    batch: stringFlag(context, 'batch'),
  });
  if (!group.ok) return refuse(exitCode.usage, group.refusal.message, group.refusal.remedy);
  if (!config.ssh.enabled) {
    const remedy = 'Actions need ssh. Set ssh.enabled: true.';
    return refuse(exitCode.config, 'ssh is off in the configuration', remedy);
  }
  const reason = stringFlag(context, 'reason');
  if (config.audit.reason && !reason?.trim() && !booleanFlag(context, 'dry-run')) {
    const remedy = 'Nothing was sent. Add --reason TEXT.';
    return refuse(exitCode.usage, 'this configuration requires a reason (audit.reason: true)', remedy);
  }
  if (config.readOnly && !booleanFlag(context, 'dry-run')) {
    return refuse(
      exitCode.noPermission,
      'read-only: actions are refused',
      'Nothing was sent. --dry-run shows what would run.',
    );
  }

  // The connections use ssh's batch mode: there may be no operator to answer its questions.
  const app = createApp({
    ...{ config, clock, random, source: 'live', runtimeDir: tmpdir() },
    askPassword: canAsk(context) ? (question) => readHidden({ question, on: 2 }) : undefined,
  });
  try {
    return await planAndRun(app, config, verb, { ...asked, group: group.group }, timeoutMs, context);
  } finally {
    await app.stop();
  }
};

const planAndRun = async (
  app: App,
  config: Config,
  verb: Verb,
  { targets, title, group }: Asked,
  timeoutMs: number | undefined,
  context: CommandContext,
): Promise<number> => {
  const { clock, stdout, stderr, stopped } = context;
  const isJson = booleanFlag(context, 'json');
  const options = { verb, title, targets, utcOffsetMinutes, ascii: config.ui.ascii };
  const forPeople = textWriter(options);
  const writer: ActWriter = isJson ? jsonWriter(options) : forPeople;
  const write = (line: string): void => {
    // A reader that has gone leaves a stream that takes no more.
    if (stdout.writable) stdout.write(line);
  };
  const end = (how: Omit<ActEnd, 'jobs'> & Partial<Pick<ActEnd, 'jobs'>>): number => {
    write(writer.end({ jobs: [], ...how }, clock.now()));
    return how.exitCode;
  };
  const nothing = (outcome: ActEnd['outcome'], code: number, words: string): number =>
    end({ outcome, exitCode: code, words: `${words}; ${NOTHING_SENT}` });

  app.start();
  const needed = targets.map(({ node }) => node);
  const seen = await untilSeen(app.store, needed, snapshotMs(config.inventory.nodes.length), stopped);
  if (seen === 'stopped') return nothing('stopped', exitCode.unknown, 'stopped while checking the cluster');
  if (seen !== 'seen') return nothing('unseen', exitCode.unknown, `no answer in time from ${seen.missing}`);

  // The plan can object to missing rights only once they are known, even if all other data came earlier.
  if (asksRights(config)) {
    await untilRightsAsked(app.store, needed, stopped);
    if (stopped.aborted) return nothing('stopped', exitCode.unknown, 'stopped while checking the cluster');
  }

  await Promise.all([
    app.refreshOthers(),
    app.askObstacles(targets.map((target) => app.plan({ verb, target }))),
  ]);
  if (stopped.aborted) return nothing('stopped', exitCode.unknown, 'stopped while checking the cluster');
  const prepared =
    group === undefined
      ? preparedSingle(app, verb, targets[0])
      : preparedRollout(app, { verb, targets, name: title, batch: group.batch });
  const planFor = (as: ActWriter): string =>
    as.plan(prepared.title, prepared.fields, prepared.entries, clock.now());
  write(planFor(writer));
  if (prepared.refusals.length > 0) return nothing('refused', exitCode.refused, prepared.refusals.join('; '));
  if (booleanFlag(context, 'dry-run')) {
    return config.readOnly
      ? nothing('read-only', exitCode.noPermission, 'it could run, but this console is read-only')
      : nothing('could-run', exitCode.ok, 'it could run');
  }

  const consent = consentFor(prepared.typed, confirmNames(targets), {
    yes: booleanFlag(context, 'yes'),
    confirm: stringFlag(context, 'confirm'),
    canAsk: canAsk(context),
  });
  if (consent.kind === 'missing') {
    const { message, remedy } = consent.refusal;
    stderr.write(`plasmatop: ${message}\n  ${remedy}\n`);
    return nothing(
      'unconfirmed',
      exitCode.noPermission,
      prepared.beside === '' ? message : `${prepared.beside}; ${message}`,
    );
  }
  if (consent.kind === 'ask') {
    // With --json the plan on stdout is for programs, so the operator reads it on stderr before the question.
    if (isJson) stderr.write(planFor(forPeople));
    const isYes = await askToGoOn(
      context,
      prepared.typed,
      prepared.risk === '' ? '' : `${prepared.risk} `,
      config.ui.banner?.text,
    );
    if (stopped.aborted) return nothing('stopped', exitCode.noPermission, 'stopped before it was confirmed');
    if (!isYes) return nothing('unconfirmed', exitCode.noPermission, 'not confirmed');
  }

  const beganMs = clock.monotonic();
  const stopReporting = reportChanges(app, group !== undefined, {
    change: (job) => write(writer.change(job, clock.now())),
    waits: (words) => write(writer.waits(words, clock.now())),
  });
  const ended = await untilEnded(prepared, stringFlag(context, 'reason'), timeoutMs, stopped);
  stopReporting();
  return end({ ...ended, afterMs: clock.monotonic() - beganMs });
};

/** Runs the action. A signal or `timeoutMs` ends only the tracking; what was sent goes on. */
const untilEnded = async (
  { run, stop }: PreparedAction,
  reason: string | undefined,
  timeoutMs: number | undefined,
  stopped: AbortSignal,
): Promise<Ended> => {
  const deadline = timeoutMs === undefined ? undefined : setTimeout(stop, timeoutMs);
  stopped.addEventListener('abort', stop, { once: true });
  try {
    return await run(reason);
  } finally {
    clearTimeout(deadline);
    stopped.removeEventListener('abort', stop);
  }
};

type Reporter = { readonly change: (job: Job) => void; readonly waits: (words: string) => void };

/**
 * Writes a line for each change of a job that lasts, and for its end if there are several jobs. Returns the function
 * that ends this.
 */
const reportChanges = ({ store }: App, hasEnds: boolean, report: Reporter): (() => void) => {
  type LastReport = { readonly phase: Job['phase']; readonly key: string };
  const lastReports = new Map<string, LastReport>();
  const waiting = new Map<string, NodeJS.Timeout>();
  let waits = '';
  let atGate: NodeJS.Timeout | undefined;
  const say = (job: Job, key: string): void => {
    lastReports.set(job.id, { phase: job.phase, key });
    report.change(job);
  };
  const unsubscribe = store.subscribe(({ jobs, operations }: AppState) => {
    // Oldest first, so that the end of one job is written before the start of the next.
    for (const job of jobs.toReversed()) {
      const key = changeKey(job);
      const last = lastReports.get(job.id);
      clearTimeout(waiting.get(job.id));
      // The end of a single job is the command's last line, which also has the result.
      const isUntold = job.phase === 'audit' || (job.phase === 'done' && !hasEnds);
      if (isUntold || last?.key === key) continue;
      if (last?.phase !== job.phase) say(job, key);
      else waiting.set(job.id, setTimeout(say, LASTING_MS, job, key));
    }
    const [operation] = operations;
    const words = operation?.state === 'gate' ? operation.words : '';
    if (words === waits) return;
    waits = words;
    clearTimeout(atGate);
    if (words !== '') atGate = setTimeout(report.waits, LASTING_MS, words);
  });
  return () => {
    unsubscribe();
    clearTimeout(atGate);
    for (const timer of waiting.values()) clearTimeout(timer);
  };
};
