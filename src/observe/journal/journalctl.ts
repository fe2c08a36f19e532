/** Builds the commands of journalctl, recognises its refusals, and follows a node's journal. */

import { wallReading } from '../../logs/align-clocks.ts';
import type { JournalRecord } from '../../logs/journal-record.ts';
import { withShortTraces } from '../../logs/records.ts';
import type { NodeUnits, SshState } from '../../model/observation.ts';
import { isUserUnit, systemdName, unitSet } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { resolveUnitAliases, withWatchedAlias } from '../../model/unit-state.ts';
import {
  createFeed,
  type Feed,
  type FeedOptions,
  type FeedProblem,
  type FeedSession,
} from '../collect/feed.ts';
import type { Command } from '../collect/parts.ts';
import { type NodeShell, shellOn } from '../collect/shell.ts';
import type { OpenCommandEnd } from '../ssh/types.ts';
import { createJournalIntake, type JournalIntake, type SeenLines } from './journal-intake.ts';
import { JOURNAL_FIELDS } from './journal-line.ts';

/** The old lines with which the feed begins, to show how the current state came about. */
const BACKLOG = 200;
/**
 * The token bucket of a feed. A unit may log a `burst` at once, such as a stack trace. Only a node that keeps logging
 * more than `perSecond` uses that up, and each of its units is then limited to `perBatch` lines.
 */
const LINE_BUDGET = { burst: 1000, perSecond: 100, perBatch: 50 };
/** Shortest time between two batches, ms, so that a flood does not overload the store. */
const DRAIN_MS = 100;
/**
 * A journal without new lines sends nothing, while a refusal is reported at once: after this silence the feed counts as
 * live.
 */
const QUIET_IS_LIVE_MS = 2000;
const STDERR_CHARS = 4096;
export const INSTALL_JOURNALCTL = 'install systemd there; its units are polled all the same';
const BRACE = 0x7b;

/** The entries that the operator wants to see. */
export type JournalRequest = {
  readonly units: readonly UnitName[];
  readonly follow: boolean;
  /**
   * How many of the newest lines to read. With `since`, journalctl sends all lines, and the intake keeps the newest.
   */
  readonly lines: number;
  /** 0 is the present boot, -1 the previous one; undefined means all. */
  readonly boot?: number;
  /** Only lines of these runs, and systemd's messages about them: InvocationIDs of 32 hex digits. */
  readonly invocations?: readonly string[];
  /** In journalctl's format for times. */
  readonly since?: string;
  /** Only entries up to this time of the node's wall clock, ms. */
  readonly untilMs?: number;
  /** Only this priority and more severe ones, 0 to 7. */
  readonly priority?: number;
};

const unitOption = (unit: UnitName): string =>
  `--${isUserUnit(unit) ? 'user-' : ''}unit=${systemdName(unit)}`;

/** `--user-unit` covers only the ssh account, so the units of other accounts are replaced with their user managers. */
export const withUserManagers = (
  units: readonly UnitName[],
  foreignUnits: readonly UnitName[],
): readonly UnitName[] => units.map((unit) => (foreignUnits.includes(unit) ? 'user@*.service' : unit));

export type JournalSelection = Partial<JournalRequest> & {
  /** Default JOURNAL_FIELDS. */
  readonly fields?: readonly string[];
  /** `FIELD=VALUE`, with `+` between alternatives. */
  readonly matches?: readonly string[];
  /** Prints the newest entry first, so that a truncated output loses the oldest. */
  readonly isNewestFirst?: boolean;
};

/** A unit with `LogNamespace=` writes to a journal of its own, from systemd 245 on. */
const ALL_NAMESPACES = '--namespace=*';
/**
 * Recent versions follow only the present boot by default. Those that lack this value also lack `ALL_NAMESPACES`, which
 * comes first and so gives the error that `fallbackOf` knows.
 */
const ALL_BOOTS = '--boot=all';

/** The command that prints these entries as lines of JSON. All its other options exist since systemd 236. */
export const journalctl = (selection: JournalSelection): string[] => {
  const { units = [], follow, lines, boot, invocations = [], since, priority, isNewestFirst } = selection;
  const { fields = JOURNAL_FIELDS, matches = [], untilMs } = selection;
  const unitMatches = invocations.map((id) => `_SYSTEMD_INVOCATION_ID=${id}`);
  const systemdMatches = invocations.map((id) => `INVOCATION_ID=${id}`);
  return [
    'journalctl',
    ...(follow ? ['--follow'] : []),
    ...(boot === undefined ? [] : [boot === 0 ? '--boot' : `--boot=${boot}`]),
    ...(isNewestFirst ? ['--reverse'] : []),
    '--output=json',
    '--no-pager',
    ALL_NAMESPACES,
    ...(follow && boot === undefined ? [ALL_BOOTS] : []),
    // Before 2023, journalctl combined `--lines` with `--since` by returning the first lines instead of the newest.
    ...(lines === undefined ? [] : [`--lines=${since === undefined || isNewestFirst ? lines : 'all'}`]),
    `--output-fields=${fields.join(',')}`,
    ...(since === undefined ? [] : [`--since=${since}`]),
    ...(untilMs === undefined ? [] : [`--until=@${(untilMs / 1000).toFixed(3)}`]),
    ...(priority === undefined ? [] : [`--priority=${priority}`]),
    ...units.map(unitOption),
    ...(unitMatches.length === 0 ? [] : [...unitMatches, '+', ...systemdMatches]),
    ...matches,
  ];
};

export const NO_JOURNAL_PERMISSION = 'no permission to read the journal';
const TOO_OLD = 'its journalctl is too old';
/** This group owns the journal. The group adm has access only through ACLs, so a member of it may still be refused. */
const GROUP_REMEDY = 'add the user to group systemd-journal';

/** The messages on stderr that mean the journal cannot be read. journalctl may still keep running, or exit with 0. */
const REFUSALS: readonly { regex: RegExp; detail: string; remedy: string }[] = [
  {
    regex: /not seeing messages from other users|insufficient permissions|Permission denied/iu,
    detail: NO_JOURNAL_PERMISSION,
    remedy: GROUP_REMEDY,
  },
  {
    // Not every message of sudo is a refusal: it may complain about the host name and still work.
    regex:
      /^sudo(?:-rs)?: .*(?:password|terminal)|sudo.{0,20}(?:not found|No such file)|not found: sudo|not allowed to execute|may not run sudo|not in the sudoers/imu,
    detail: NO_JOURNAL_PERMISSION,
    remedy: `${GROUP_REMEDY}, or let it sudo journalctl`,
  },
  {
    regex: /No journal files were (?:found|opened)/iu,
    detail: 'no journal is kept there',
    remedy: 'set Storage= in journald.conf, or start systemd-journald',
  },
  {
    regex: /no persistent journal was found|no such boot|boot entry found|look up boot|no such boot ID/iu,
    detail: 'no journal of the boot before is kept',
    remedy: 'Storage=persistent in journald.conf keeps it from the next boot on',
  },
  {
    regex: /unrecognized option|unknown option|invalid option/iu,
    detail: TOO_OLD,
    remedy: 'systemd 236 or newer is needed',
  },
];

/** Interprets stderr text of journalctl or sudo; undefined when it does not mean a refusal. */
export const refusalOf = (stderr: string): FeedProblem | undefined => {
  const rule = REFUSALS.find(({ regex }) => regex.test(stderr));
  return rule && { kind: 'refused', detail: rule.detail, remedy: rule.remedy };
};

/** Also recognises a refusal by sudo in another language, from its exit code and the `sudo` prefix. */
export const refusalAtEnd = (end: OpenCommandEnd): FeedProblem | undefined => {
  if (end.kind !== 'exited') return undefined;
  const sudoRefusal =
    end.exitCode === 1 && /^sudo\b/mu.test(end.stderr) ? 'sudo: a password is required' : '';
  return refusalOf(end.stderr) ?? refusalOf(sudoRefusal);
};

/** The command to try after this refusal: one for an older systemd, or one with sudo if `sudo` allows that. */
export const fallbackOf = (
  command: Command,
  { detail }: Pick<FeedProblem, 'detail'>,
  sudo: boolean,
): Command | undefined => {
  if (detail === TOO_OLD)
    return command.includes(ALL_NAMESPACES)
      ? command.filter((argument) => argument !== ALL_NAMESPACES && argument !== ALL_BOOTS)
      : undefined;
  const index = command.indexOf('journalctl');
  return sudo && detail === NO_JOURNAL_PERMISSION && !command.includes('sudo')
    ? command.toSpliced(index, 0, 'sudo', '-n')
    : undefined;
};

/** The connections on which the account may read the whole journal. Its groups change only with a new login. */
const mayReadAll = new WeakMap<SshState, Promise<boolean>>();

/**
 * Detects that journalctl shows the account only its own lines. journalctl warns about that with text output, but not
 * with JSON. Resolves with undefined if `command` cannot have missed lines for that reason. A line of PID 1
 * among its `records` proves the right to read the system's journal.
 */
export const detectSilentRefusal = async (
  shell: NodeShell,
  command: Command,
  records: readonly JournalRecord[] = [],
): Promise<FeedProblem | undefined> => {
  const hasOption = (start: string): boolean => command.some((argument) => argument.startsWith(start));
  const state = shell.state();
  const hasOnlyUserUnits = hasOption('--user-unit=') && !hasOption('--unit=');
  if (command.includes('sudo') || hasOnlyUserUnits) return undefined;
  if (records.some(({ fields }) => fields._PID === '1')) mayReadAll.set(state, Promise.resolve(true));
  // Several queries end at the same time after a login. One test that succeeds serves them all.
  const earlierTest = mayReadAll.get(state);
  if (earlierTest !== undefined && (await earlierTest)) return undefined;
  const test = shell.run(['journalctl', '--no-pager', '--lines=0'], { isShared: true });
  mayReadAll.set(
    state,
    test.then((result) => result.ok && refusalOf(result.stderr) === undefined),
  );
  const result = await test;
  return result.ok ? refusalOf(result.stderr) : undefined;
};

export type JournalOptions = Pick<FeedOptions, 'node' | 'connection' | 'clock' | 'observe'> & {
  readonly units: readonly UnitName[];
  /** `sudo -n` may be tried where the user may not read the journal. */
  readonly sudo: boolean;
  /** Units of other accounts, which are followed, too. */
  readonly foreign?: readonly UnitName[];
  /** The facts of the units that are watched under an alias. */
  readonly aliases?: Pick<NodeUnits, 'units'>;
  /** Lines that earlier feeds have reported; they are not reported again. */
  readonly seenLines?: SeenLines;
};

/** Reads one session until the returned function is called, which also reports the last lines. */
const readSession = (
  { command: process, argv, markLive, fail }: FeedSession,
  { connection, intake, request, report }: FollowOptions,
): (() => void) => {
  let drainTimer: NodeJS.Timeout | undefined;
  let errorText = '';
  intake.restart(request.lines);
  // The check also runs after lines have arrived, because they may be only those of the account.
  const silenceTimer = setTimeout(async () => {
    const refusal = await detectSilentRefusal(shellOn(connection), argv);
    if (refusal === undefined) markLive();
    else fail(refusal);
  }, QUIET_IS_LIVE_MS);
  const drain = (): void => {
    drainTimer = undefined;
    report();
  };
  const onStdout = (chunk: Uint8Array): void => {
    // A brace means a JSON entry. Text such as "-- No entries --" may come before the reason for a refusal.
    if (chunk.includes(BRACE)) markLive();
    intake.take(chunk);
    drainTimer ??= setTimeout(drain, DRAIN_MS);
  };
  const onStderr = (chunk: Uint8Array): void => {
    if (errorText.length >= STDERR_CHARS) return;
    errorText = `${errorText}${new TextDecoder().decode(chunk)}`.slice(0, STDERR_CHARS);
    const refusal = refusalOf(errorText);
    if (refusal !== undefined) fail(refusal);
  };
  process.stdout.on('data', onStdout);
  process.stderr.on('data', onStderr);
  return () => {
    clearTimeout(silenceTimer);
    clearTimeout(drainTimer);
    process.stdout.off('data', onStdout);
    process.stderr.off('data', onStderr);
    // Drains the pipe, so that unread output does not keep the process from ending.
    process.stdout.resume();
    report();
  };
};

type FollowOptions = Pick<FeedOptions, 'node' | 'connection' | 'use' | 'clock' | 'observe'> & {
  readonly request: JournalRequest;
  readonly sudo: boolean;
  readonly intake: JournalIntake;
  /** Called when the intake may have new lines to drain. */
  readonly report: () => void;
};

/** Follows a node's journal until it is closed. `observe` receives the state of the feed. */
export const followJournal = (options: FollowOptions): Feed =>
  createFeed({
    ...options,
    feed: 'journal',
    command: journalctl(options.request),
    fallback: (command, refusal) => fallbackOf(command, refusal, options.sudo),
    read: (session) => readSession(session, options),
    explain: refusalAtEnd,
    installRemedy: INSTALL_JOURNALCTL,
  });

/** Follows one node's journal and reports `log` observations, and `job-end` where systemd logs the end of a job. */
export const journalFeed = (options: JournalOptions): Feed => {
  const { node, connection, aliases, foreign = [], clock, observe } = options;
  const units = [...resolveUnitAliases(aliases, options.units), ...foreign];
  let budget = { lines: LINE_BUDGET.burst, atMs: clock.monotonic() };
  const linesLeft = (): number =>
    Math.min(
      LINE_BUDGET.burst,
      budget.lines + ((clock.monotonic() - budget.atMs) * LINE_BUDGET.perSecond) / 1000,
    );
  const linesPerUnit = (): number => Math.max(LINE_BUDGET.perBatch, linesLeft());
  const intake = createJournalIntake(unitSet(units), { linesPerUnit, seenLines: options.seenLines });
  const report = (): void => {
    const { entries, dropped } = intake.drain();
    if (entries.length === 0 && dropped === 0) return;
    budget = { lines: Math.max(0, linesLeft() - entries.length), atMs: clock.monotonic() };
    const lines = withShortTraces(entries.map(({ line }) => withWatchedAlias(aliases, line)));
    observe({ kind: 'log', node, lines, dropped, wall: wallReading(entries) });
    const nowMs = clock.now();
    for (const { line, job } of entries) {
      if (job === undefined) continue;
      // Lines from before this session have only the node's own time, which may be ahead of ours.
      const atMs = Math.min(nowMs, line.atMs);
      observe({ kind: 'job-end', node, end: withWatchedAlias(aliases, { atMs, unit: line.unit, ...job }) });
    }
  };
  const request: JournalRequest = {
    units: withUserManagers(units, foreign),
    follow: true,
    boot: 0,
    lines: BACKLOG,
  };
  return followJournal({ node, connection, request, sudo: options.sudo, clock, intake, report, observe });
};
