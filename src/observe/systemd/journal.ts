/** Reads a node's journal: follows it, or reads it once to its end. */
import { wallReading } from '../../diagnose/logs/align-clocks.ts';
import type { Clock } from '../../lib/clock.ts';
import { pause } from '../../lib/pause.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { LogLine, NodeUnits, Observation } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { isUserUnit, systemdName, unitSet } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { asWatched, realNames } from '../../model/unit.ts';
import type { Use } from '../ssh/session-limit.ts';
import type { Link, OpenEnd } from '../ssh/types.ts';
import { createFeed, type Feed, type FeedSession, type FeedTrouble, troubleOf } from './feed.ts';
import { createJournalIntake, type JournalIntake, type SeenLines } from './journal-intake.ts';
import { JOURNAL_FIELDS } from './journal-line.ts';

/** Old lines at the beginning of a session; they show how the present state came about. */
const BACKLOG = 200;
/** Shortest time between two batches, ms, so that a flood does not overload the store. */
const DRAIN_MS = 100;
/**
 * A journal without new lines sends nothing, while a refusal is reported at once: after this silence the feed counts as
 * live.
 */
const QUIET_IS_LIVE_MS = 2000;
const STDERR_CHARS = 4096;
export const MISSING = 'install systemd there; its units are polled all the same';
const BRACE = 0x7b;

/** A journal query. */
export type JournalAsk = {
  readonly units: readonly UnitName[];
  readonly follow: boolean;
  /**
   * How many of the newest lines to read. With `since` journalctl sends all of them, and the intake keeps the newest.
   */
  readonly lines: number;
  /** 0 is the present boot, -1 the previous one; undefined means all. */
  readonly boot?: number;
  /** Only lines of these runs, and systemd's messages about them: InvocationIDs of 32 hex digits. */
  readonly invocations?: readonly string[];
  /** In journalctl's format for times. */
  readonly since?: string;
  /** Only this priority and more severe ones, 0 to 7. */
  readonly priority?: number;
};

const unitOption = (unit: UnitName): string =>
  `--${isUserUnit(unit) ? 'user-' : ''}unit=${systemdName(unit)}`;

type JournalSelection = Partial<JournalAsk> & {
  /** Default JOURNAL_FIELDS. */
  readonly fields?: readonly string[];
  /** `FIELD=VALUE`, with `+` between alternatives. */
  readonly matches?: readonly string[];
  /** An answer that is cut off then loses the oldest entries. */
  readonly isNewestFirst?: boolean;
};

/** The command that prints these entries as lines of JSON. All its options exist since systemd 236. */
export const journalctl = (selection: JournalSelection): string[] => {
  const { units = [], follow, lines, boot, invocations = [], since, priority, isNewestFirst } = selection;
  const { fields = JOURNAL_FIELDS, matches = [] } = selection;
  const own = invocations.map((id) => `_SYSTEMD_INVOCATION_ID=${id}`);
  const byInvocation = invocations.map((id) => `INVOCATION_ID=${id}`);
  return [
    'journalctl',
    ...(follow ? ['--follow'] : []),
    ...(boot === undefined ? [] : [boot === 0 ? '--boot' : `--boot=${boot}`]),
    ...(isNewestFirst ? ['--reverse'] : []),
    '--output=json',
    '--no-pager',
    // Before 2023, journalctl combined `--lines` with `--since` by returning the first lines instead of the newest.
    ...(lines === undefined ? [] : [`--lines=${since === undefined || isNewestFirst ? lines : 'all'}`]),
    `--output-fields=${fields.join(',')}`,
    ...(since === undefined ? [] : [`--since=${since}`]),
    ...(priority === undefined ? [] : [`--priority=${priority}`]),
    ...units.map(unitOption),
    ...(own.length === 0 ? [] : [...own, '+', ...byInvocation]),
    ...matches,
  ];
};

/** The command that the console's facts come from. */
export const journalCommand = (units: readonly UnitName[]): string[] =>
  journalctl({ units, follow: true, boot: 0, lines: BACKLOG });

type Rule = { readonly says: RegExp; readonly detail: string; readonly remedy: string };

export const NO_RIGHT = 'no right to read the journal';
const GROUPS = 'add the user to group adm or systemd-journal';

/**
 * stderr texts that mean the journal cannot be read. journalctl then either goes on and shows nothing, or exits with 0.
 */
const RULES: readonly Rule[] = [
  {
    says: /not seeing messages from other users|insufficient permissions|Permission denied/iu,
    detail: NO_RIGHT,
    remedy: GROUPS,
  },
  {
    // Not every message of sudo is a refusal: it may complain about the host name and still work.
    says: /^sudo: .*(?:password|terminal|not found)|not allowed to execute|may not run sudo|not in the sudoers/imu,
    detail: NO_RIGHT,
    remedy: `${GROUPS}, or let it sudo journalctl`,
  },
  {
    says: /No journal files were (?:found|opened)/iu,
    detail: 'no journal is kept there',
    remedy: 'set Storage= in journald.conf, or start systemd-journald',
  },
  {
    says: /no persistent journal was found|no such boot|boot entry found|look up boot|no such boot ID/iu,
    detail: 'no journal of the boot before is kept',
    remedy: 'Storage=persistent in journald.conf keeps it from the next boot on',
  },
  {
    says: /unrecognized option|unknown option|invalid option/iu,
    detail: 'its journalctl is too old',
    remedy: 'systemd 236 or newer is needed',
  },
];

/** Interprets stderr text of journalctl or sudo; undefined when it does not mean a refusal. */
export const refusalOf = (stderr: string): FeedTrouble | undefined => {
  const rule = RULES.find(({ says }) => says.test(stderr));
  return rule && { kind: 'refused', detail: rule.detail, remedy: rule.remedy };
};

/** Also recognises a refusal by sudo in another language, from its exit code and the `sudo` prefix. */
export const refusalAtEnd = (end: OpenEnd): FeedTrouble | undefined => {
  if (end.kind !== 'exited') return undefined;
  const bySudo = end.exitCode === 1 && /^sudo\b/mu.test(end.stderr) ? 'sudo: a password is required' : '';
  return refusalOf(end.stderr) ?? refusalOf(bySudo);
};

export type JournalOptions = {
  readonly node: NodeName;
  readonly link: Pick<Link, 'open' | 'state'>;
  readonly units: readonly UnitName[];
  /** `sudo -n` may be tried where the user may not read the journal. */
  readonly sudo: boolean;
  /** Those of the units that are named by an alias. */
  readonly aliases?: Pick<NodeUnits, 'units'>;
  /** Lines that earlier feeds have reported; they are not reported again. */
  readonly seen?: SeenLines;
  readonly clock: Clock;
  readonly observe: (observation: Observation) => void;
};

/** Reads one session until the returned function is called, which also reports the last lines. */
const readSession = (
  { command, live, fail }: FeedSession,
  intake: JournalIntake,
  backlog: number,
  report: () => void,
): (() => void) => {
  let draining: NodeJS.Timeout | undefined;
  let errorText = '';
  intake.restart(backlog);
  const quiet = setTimeout(live, QUIET_IS_LIVE_MS);
  const drain = (): void => {
    draining = undefined;
    report();
  };
  const onOut = (chunk: Uint8Array): void => {
    // A brace means a JSON entry. Text such as "-- No entries --" may come before the reason for a refusal.
    if (chunk.includes(BRACE)) live();
    intake.take(chunk);
    draining ??= setTimeout(drain, DRAIN_MS);
  };
  const onErr = (chunk: Uint8Array): void => {
    if (errorText.length >= STDERR_CHARS) return;
    errorText = `${errorText}${new TextDecoder().decode(chunk)}`.slice(0, STDERR_CHARS);
    const refusal = refusalOf(errorText);
    if (refusal !== undefined) fail(refusal);
  };
  command.stdout.on('data', onOut);
  command.stderr.on('data', onErr);
  return () => {
    clearTimeout(quiet);
    clearTimeout(draining);
    command.stdout.off('data', onOut);
    command.stderr.off('data', onErr);
    // Drains the pipe, so that unread output does not keep the process from ending.
    command.stdout.resume();
    report();
  };
};

export type FollowOptions = {
  readonly node: NodeName;
  readonly link: Pick<Link, 'open' | 'state'>;
  readonly ask: JournalAsk;
  readonly sudo: boolean;
  readonly use?: Use;
  readonly clock: Clock;
  /** Receives the output. */
  readonly intake: JournalIntake;
  /** Called when the intake may have new lines to drain. */
  readonly report: () => void;
  readonly observe: (observation: Observation) => void;
};

/** The commands to try, in order: without sudo first, then with `sudo -n` if that is allowed. */
const withSudoFallback = (words: readonly string[], sudo: boolean): readonly (readonly string[])[] =>
  sudo ? [words, ['sudo', '-n', ...words]] : [words];

/** Follows a node's journal until it is closed. `observe` receives the state of the feed. */
export const followJournal = ({
  node,
  link,
  ask,
  sudo,
  use,
  clock,
  intake,
  report,
  observe,
}: FollowOptions): Feed =>
  createFeed({
    node,
    feed: 'journal',
    link,
    use,
    commands: withSudoFallback(journalctl(ask), sudo),
    read: (session) => readSession(session, intake, ask.lines, report),
    explain: refusalAtEnd,
    missing: MISSING,
    clock,
    observe,
  });

/** Follows one node's journal and reports `log` observations, and `job-end` where systemd logs the end of a job. */
export const journalFeed = (options: JournalOptions): Feed => {
  const { node, link, aliases, clock, observe } = options;
  const units = realNames(aliases, options.units);
  const intake = createJournalIntake(unitSet(units), undefined, options.seen);
  const report = (): void => {
    const { entries, dropped } = intake.drain();
    if (entries.length === 0 && dropped === 0) return;
    const wall = wallReading(entries);
    observe({
      kind: 'log',
      node,
      lines: entries.map(({ line }) => asWatched(aliases, line)),
      dropped,
      wall,
    });
    const nowMs = clock.now();
    for (const { line, job } of entries) {
      if (job === undefined) continue;
      // Lines from before this session have only the node's own time, which may be ahead of ours.
      const atMs = Math.min(nowMs, line.atMs);
      observe({ kind: 'job-end', node, end: asWatched(aliases, { atMs, unit: line.unit, ...job }) });
    }
  };
  const ask: JournalAsk = { units, follow: true, boot: 0, lines: BACKLOG };
  return followJournal({ node, link, ask, sudo: options.sudo, clock, intake, report, observe });
};

const DETAIL_CHARS = 200;

type ReadOptions = {
  readonly link: Pick<Link, 'open'>;
  readonly ask: JournalAsk;
  readonly sudo: boolean;
  readonly intake: JournalIntake;
  /** Called when the intake may have new lines to drain. */
  readonly report: () => void;
  readonly signal: AbortSignal;
};

export type ReadTrouble = Pick<FeedTrouble, 'detail' | 'remedy'>;

/**
 * Reads everything into the intake. Resolves with the reason when the journal could not be read, with undefined when it
 * was read or the signal aborted.
 */
export const readJournal = async (options: ReadOptions): Promise<ReadTrouble | undefined> => {
  const { ask, sudo } = options;
  let trouble: FeedTrouble | undefined;
  for (const words of withSudoFallback(journalctl(ask), sudo)) {
    trouble = await readOnce(words, options);
    if (trouble?.kind !== 'refused') break;
  }
  return (
    trouble && {
      detail: sanitiseLine(trouble.detail, DETAIL_CHARS),
      remedy: sanitiseLine(trouble.remedy, DETAIL_CHARS),
    }
  );
};

/** After sshd has refused a session, another one is closed. sshd needs a moment to notice. The pauses before each retry. */
const BUSY_PAUSES_MS = [100, 400];

const readOnce = async (
  words: readonly string[],
  options: ReadOptions,
  [pauseMs, ...later] = BUSY_PAUSES_MS,
): Promise<FeedTrouble | undefined> => {
  const { link, ask, intake, report, signal } = options;
  if (signal.aborted) return undefined;
  const opened = await link.open(words);
  if (!opened.ok) return troubleOf({ kind: 'failed', failure: opened.failure }, 'journalctl', MISSING);
  const { command } = opened;
  intake.restart(ask.lines);
  command.stdout.on('data', (chunk: Uint8Array) => {
    // After an abort, another command may already be filling the intake.
    if (signal.aborted) return;
    intake.take(chunk);
    report();
  });
  // Drained so that the command cannot block; its end also carries the stderr text.
  command.stderr.resume();
  signal.addEventListener('abort', command.close, { once: true });
  if (signal.aborted) command.close();
  const drained = new Promise((resolve) => command.stdout.once('close', resolve));
  const [end] = await Promise.all([command.ended, drained]);
  signal.removeEventListener('abort', command.close);
  if (signal.aborted) return undefined;
  if (pauseMs !== undefined && end.kind === 'failed' && end.failure.kind === 'busy') {
    await pause(pauseMs, signal);
    return readOnce(words, options, later);
  }
  report();
  const refusal = refusalAtEnd(end);
  if (refusal !== undefined) return refusal;
  return end.kind === 'exited' && end.exitCode === 0 ? undefined : troubleOf(end, 'journalctl', MISSING);
};

const LAST_LINES = 50;
const LAST_LINES_MS = 5000;

/** About fifty lines for each of these units, from the present boot; none if the journal cannot be read. */
export const readLastLines = async (
  link: Link,
  units: readonly UnitName[],
  sudo: boolean,
  stopped: AbortSignal,
): Promise<readonly LogLine[]> => {
  const intake = createJournalIntake(new Set(units));
  const ask = { units, follow: false, lines: LAST_LINES * units.length, boot: 0 };
  const signal = AbortSignal.any([stopped, AbortSignal.timeout(LAST_LINES_MS)]);
  await readJournal({ link, ask, sudo, intake, report: () => {}, signal });
  return intake.drain().entries.map(({ line }) => line);
};
