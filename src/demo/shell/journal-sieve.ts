/** Selects the entries of a simulated node's journal that `journalctl` was asked for. */
import type { UnitName } from '../../model/topology.ts';
import type { JournalEntry } from '../sim/journal.ts';
import type { Manager } from '../sim/manager.ts';
import type { Shell } from './reply.ts';

/** An entry, and the boot that it belongs to. */
export type Kept = { readonly entry: JournalEntry; readonly manager: Manager };

export type SieveOptions = {
  readonly units: readonly UnitName[];
  readonly boot: string | undefined;
  readonly priority: string | undefined;
  readonly since: string | undefined;
  /** `FIELD=VALUE`, with `+` between alternatives. */
  readonly matches: readonly string[];
};

export type Sieve =
  | {
      readonly ok: true;
      /** The boots that were asked for, oldest first. */
      readonly boots: readonly Manager[];
      /** Entries of one boot after a sequence number, oldest first. */
      readonly of: (manager: Manager, afterSeq: number) => readonly Kept[];
    }
  /** The text that journalctl prints, with its line feed. */
  | { readonly ok: false; readonly message: string };

const PRIORITIES = ['emerg', 'alert', 'crit', 'err', 'warning', 'notice', 'info', 'debug'] as const;
const UNITS_MS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Every boot, the newest first. */
const bootsOf = (shell: Shell): readonly Manager[] => {
  const boots: Manager[] = [];
  for (let at: Manager | undefined = shell.manager; at !== undefined; at = at.before) boots.push(at);
  return boots;
};

const chosenBoots = (shell: Shell, boot: string | undefined): readonly Manager[] | string => {
  const all = bootsOf(shell);
  if (boot === undefined) return all.toReversed();
  const offset = boot === '' ? 0 : Number(boot);
  const found = all[-offset];
  return found === undefined || offset > 0
    ? `Data from the specified boot (${boot}) is not available: No such boot ID in journal\n`
    : [found];
};

const priorityOf = (word: string | undefined): number | undefined => {
  if (word === undefined) return 7;
  const named = PRIORITIES.findIndex((name) => name === word || (name === 'err' && word === 'error'));
  return named >= 0 ? named : /^[0-7]$/u.test(word) ? Number(word) : undefined;
};

/** Wall time, ms: `-2h`, `@1700000000`, `2026-11-23 09:41:06`, `2026-11-23`, all UTC. */
const sinceOf = (text: string | undefined, nowMs: number): number | undefined => {
  if (text === undefined) return Number.NEGATIVE_INFINITY;
  const ago = /^-(\d+)\s*(s|m|min|h|d)$/u.exec(text);
  if (ago !== null) return nowMs - Number(ago[1]) * (UNITS_MS[ago[2]?.charAt(0) ?? ''] ?? 0);
  if (/^@\d+$/u.test(text)) return Number(text.slice(1)) * 1000;
  if (!/^\d{4}-\d\d-\d\d(?: \d\d:\d\d(?::\d\d)?)?$/u.test(text)) return undefined;
  const [day = '', time = '00:00:00'] = text.split(' ');
  return Date.parse(`${day}T${time}Z`);
};

/** `journalctl --list-catalog` explains these. */
const MESSAGE_IDS: readonly (readonly [RegExp, string])[] = [
  [/^(?:Started|Finished) /u, '39f53479d3a045ac8e11786248231fbf'],
  [/^(?:Failed to start|Dependency failed for) /u, 'be02cf6855d2428ba40df7e9d022f03d'],
  [/: Scheduled restart job/u, '5eb03494b6584870a536b337290809b3'],
  [/^Stopped /u, '9d1aaa27d60140bd96365438aad20286'],
  [/: Deactivated successfully\.$/u, '7ad2d189f7e94e70a38c781354912448'],
  [/: Failed with result /u, 'd9b373ed55a64feb8242e02dbe79a49c'],
  [/: Main process exited, /u, '98e322203f7a4ed290d09fe03c09fe15'],
];

const messageIdOf = ({ from, message }: JournalEntry): string | undefined =>
  from === 'systemd' ? MESSAGE_IDS.find(([words]) => words.test(message))?.[1] : undefined;

type Fields = Readonly<Record<string, string | undefined>>;

/** The fields of an entry, apart from its time and its host. All values are strings, as journald's are. */
export const fieldsOf = (entry: JournalEntry): Fields => {
  const { from, identifier, unit, invocation, job } = entry;
  const common = {
    PRIORITY: String(entry.priority),
    SYSLOG_IDENTIFIER: identifier,
    _PID: String(entry.pid),
    MESSAGE: entry.message,
  };
  if (from === 'session') {
    const comm = { _TRANSPORT: 'syslog', _COMM: identifier, _EXE: `/usr/bin/${identifier}` };
    return { ...common, ...comm, _UID: '0', _SYSTEMD_UNIT: unit };
  }
  if (from === 'process')
    return { ...common, _TRANSPORT: 'stdout', _SYSTEMD_UNIT: unit, _SYSTEMD_INVOCATION_ID: invocation };
  return {
    ...common,
    _TRANSPORT: 'journal',
    _SYSTEMD_UNIT: 'init.scope',
    UNIT: unit,
    INVOCATION_ID: invocation,
    ...(job && { JOB_ID: String(job.id), JOB_TYPE: job.type, JOB_RESULT: job.result }),
  };
};

/** Values of one field are alternatives, different fields must all match, and `+` begins a new alternative. */
const matcherOf = (matches: readonly string[]): ((entry: JournalEntry) => boolean) => {
  if (matches.length === 0) return () => true;
  const alternatives: string[][] = [[]];
  for (const word of matches) {
    if (word === '+') alternatives.push([]);
    else alternatives.at(-1)?.push(word);
  }
  return (entry) => {
    const fields: Fields = { ...fieldsOf(entry), MESSAGE_ID: messageIdOf(entry) };
    return alternatives.some((words) =>
      [...Map.groupBy(words, (word) => word.split('=')[0] ?? '')].every(([name, same]) =>
        same.includes(`${name}=${fields[name] ?? ''}`),
      ),
    );
  };
};

export const sieveOf = (shell: Shell, { units, boot, priority, since, matches }: SieveOptions): Sieve => {
  const boots = chosenBoots(shell, boot);
  if (typeof boots === 'string') return { ok: false, message: boots };
  const worst = priorityOf(priority);
  if (worst === undefined) return { ok: false, message: `Unknown log level ${priority}\n` };
  const fromMs = sinceOf(since, shell.wallMs(shell.world.nowMs));
  if (fromMs === undefined) return { ok: false, message: `Failed to parse timestamp: ${since}\n` };
  const bad = matches.find((word) => word !== '+' && !/^[A-Z_][A-Z0-9_]*=/u.test(word));
  if (bad !== undefined) return { ok: false, message: `Failed to add match '${bad}': Invalid argument\n` };
  const isMatched = matcherOf(matches);
  return {
    ok: true,
    boots,
    of: (manager, afterSeq) =>
      manager.journal
        .entries(units, afterSeq)
        .filter((entry) => entry.priority <= worst && isMatched(entry) && shell.wallMs(entry.atMs) >= fromMs)
        .map((entry) => ({ entry, manager })),
  };
};
