/** Selects the entries of a simulated node's journal that `journalctl` was asked for. */
import type { JournalEntry } from '../sim/journal.ts';
import type { Manager } from '../sim/manager.ts';
import type { Options } from './options.ts';
import { loadedUnits, type Shell, UsageError, unitName } from './reply.ts';

/** An entry, and the systemd instance of the boot that it belongs to. */
export type BootJournalEntry = { readonly entry: JournalEntry; readonly manager: Manager };

/** The boots that `--boot` names, oldest first; all without that option. */
const chosenBoots = (shell: Shell, boot: string | undefined): readonly Manager[] => {
  const newestFirst: Manager[] = [];
  for (let manager: Manager | undefined = shell.manager; manager !== undefined; manager = manager.before)
    newestFirst.push(manager);
  if (boot === undefined || boot === 'all') return newestFirst.toReversed();
  // `--boot=0` is the present boot, and `--boot=-1` the one before.
  const match = newestFirst[-Number(boot)];
  if (match !== undefined) return [match];
  throw new UsageError(`Data from the specified boot (${boot}) is not available: No such boot ID in journal`);
};

/** Parses the two forms of a time that the console sends, `-600s` and `@1700000000.5`, into wall time, ms. */
const parseTime = (text: string, nowMs: number): number => {
  if (/^-\d+s$/u.test(text)) return nowMs + Number.parseInt(text, 10) * 1000;
  if (/^@[\d.]+$/u.test(text)) return Number(text.slice(1)) * 1000;
  throw new UsageError(`Failed to parse timestamp: ${text}`);
};

/** Compiles the pattern of `--grep`. It always ignores case, because the console always requests that. */
const patternOf = (pattern = ''): RegExp => {
  try {
    // JavaScript lacks PCRE's possessive quantifier `*+`.
    return new RegExp(pattern.replaceAll(')*+', ')*'), 'i');
  } catch {
    throw new UsageError(`Bad pattern "${pattern}"`);
  }
};

/** The MESSAGE_ID of each message of systemd, as in `journalctl --list-catalog`. */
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
  from === 'systemd' ? MESSAGE_IDS.find(([pattern]) => pattern.test(message))?.[1] : undefined;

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
  for (const term of matches) {
    if (term === '+') alternatives.push([]);
    else if (/^[A-Z_][A-Z0-9_]*=/u.test(term)) alternatives.at(-1)?.push(term);
    else throw new UsageError(`Failed to add match '${term}': Invalid argument`);
  }
  return (entry) => {
    const fields: Fields = { ...fieldsOf(entry), MESSAGE_ID: messageIdOf(entry) };
    return alternatives.some((terms) =>
      [...Map.groupBy(terms, (term) => term.split('=')[0] ?? '')].every(([name, fieldTerms]) =>
        fieldTerms.includes(`${name}=${fields[name] ?? ''}`),
      ),
    );
  };
};

/**
 * Returns a function that lists the selected entries, oldest first. With `afterSeq`, it lists only the later entries of
 * the present boot. `matches`: `FIELD=VALUE`, with `+` between alternatives. Throws a `UsageError`.
 */
export const createJournalFilter = (shell: Shell, options: Options, matches: readonly string[]) => {
  const lastValue = (name: string): string | undefined => options.get(name)?.at(-1);
  const units = loadedUnits(shell, (options.get('unit') ?? []).map(unitName));
  const boots = chosenBoots(shell, lastValue('boot'));
  const priority = Number(lastValue('priority') ?? 7);
  const [fromMs = -Infinity, untilMs = Infinity] = [lastValue('since'), lastValue('until')].map((text) =>
    text === undefined ? undefined : parseTime(text, shell.wallMs(shell.world.nowMs)),
  );
  const pattern = patternOf(lastValue('grep'));
  const isMatched = matcherOf(matches);
  const isSelected = (entry: JournalEntry): boolean =>
    entry.priority <= priority &&
    shell.wallMs(entry.atMs) >= fromMs &&
    shell.wallMs(entry.atMs) <= untilMs &&
    pattern.test(entry.message) &&
    isMatched(entry);
  return (afterSeq?: number): readonly BootJournalEntry[] =>
    boots
      .filter((manager) => afterSeq === undefined || manager === shell.manager)
      .flatMap((manager) => manager.journal.entries(units, afterSeq).map((entry) => ({ entry, manager })))
      .filter(({ entry }) => isSelected(entry));
};
