/** Asks a node about units that are not well, for what their result does not tell: their memory, and a failed command. */

import type { Clock } from '../../lib/clock.ts';
import type { FailedCommand, MemoryUse, UnitFacts, UnitMemory } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { isUserUnit } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { hasCommandFailed, isRunning } from '../../model/unit.ts';
import type { Link } from '../ssh/types.ts';
import { linesOf } from './parts.ts';
import { blocksIn, parseProperties, showProperties } from './show.ts';

const TIMEOUT_MS = 5000;

/** The lines of each unit, by its `Id`. */
type Shown = ReadonlyMap<string | undefined, readonly string[]>;

/** Undefined where the node did not answer. */
const show = async (
  link: Link,
  properties: readonly string[],
  units: readonly string[],
  signal: AbortSignal,
): Promise<Shown | undefined> => {
  const ran = await link.run(showProperties(properties, units), { timeoutMs: TIMEOUT_MS, signal });
  if (!ran.ok || ran.exitCode !== 0 || ran.truncated) return undefined;
  return new Map(blocksIn(linesOf(ran.stdout)).map((lines) => [parseProperties(lines).get('Id'), lines]));
};

/** Adds to the units of a snapshot what a second command tells of them. */
type UnitDetail = {
  /** Asks about those of these units that need it: once for a run that has ended, and again if there was no answer. */
  readonly ask: (units: readonly UnitFacts[], signal: AbortSignal) => Promise<void>;
  /** The unit with what is known. */
  readonly complete: (facts: UnitFacts) => UnitFacts;
};

/** What a running unit uses changes all the time. */
const AGAIN_MS = 12_000;

const OF_MEMORY = ['Id', 'Slice', 'MemoryCurrent', 'MemoryPeak', 'MemoryHigh', 'MemoryMax'];
/** Most units are in it, so that it is asked about along with them. */
const SYSTEM_SLICE = 'system.slice';
const SLICE = /^[\w:.\\@-]+\.slice$/u;

const bytes = (value: string | undefined): number | undefined => {
  // "infinity" and "[not set]" are no numbers; systemd also writes the largest one for "not known".
  const size = /^\d{1,19}$/u.test(value ?? '') ? Number(value) : 0;
  return size > 0 && size < Number.MAX_SAFE_INTEGER ? size : undefined;
};

const useOf = (lines: readonly string[] = []): MemoryUse => {
  const properties = parseProperties(lines);
  const [used, peak, high, limit] = ['MemoryCurrent', 'MemoryPeak', 'MemoryHigh', 'MemoryMax'].map((name) =>
    bytes(properties.get(name)),
  );
  return {
    ...(used !== undefined && { used }),
    ...(peak !== undefined && { peak }),
    ...(limit !== undefined && { limit }),
    ...(high !== undefined && { high }),
  };
};

/** `a-b.slice` is in `a.slice`. The root has no limit. */
const slicesAbove = (slice: string | undefined): readonly string[] => {
  if (slice === undefined || slice === '-.slice' || !SLICE.test(slice)) return [];
  const parts = slice.replace(/\.slice$/u, '').split('-');
  return parts.map((_, index) => `${parts.slice(0, index + 1).join('-')}.slice`);
};

const slicesAround = (unit: UnitName, shown: Shown): readonly string[] =>
  slicesAbove(parseProperties(shown.get(unit) ?? []).get('Slice'));

const memoryOf = (unit: UnitName, all: Shown): UnitMemory => {
  const limits = slicesAround(unit, all).flatMap((name) => {
    const use = useOf(all.get(name));
    return use.limit === undefined ? [] : [{ ...use, name, limit: use.limit }];
  });
  const [slice] = limits.toSorted((one, other) => one.limit - other.limit);
  return { ...useOf(all.get(unit)), ...(slice !== undefined && { slice }) };
};

/** Undefined where the node did not answer; a unit without a memory controller has no facts. */
const askMemory = async (
  link: Link,
  units: readonly UnitName[],
  signal: AbortSignal,
): Promise<ReadonlyMap<UnitName, UnitMemory> | undefined> => {
  const found = await show(link, OF_MEMORY, [...units, SYSTEM_SLICE], signal);
  if (found === undefined) return undefined;
  const slices = units.flatMap((unit) => slicesAround(unit, found));
  const more = [...new Set(slices)].filter((slice) => slice !== SYSTEM_SLICE);
  const others = more.length === 0 ? undefined : await show(link, OF_MEMORY, more, signal);
  const all = new Map([...found, ...(others ?? [])]);
  return new Map(units.map((unit) => [unit, memoryOf(unit, all)]));
};

type KnownMemory = { readonly state: string; readonly askedMs: number; readonly memory: UnitMemory };

const stateOf = ({ invocation, active, result }: UnitFacts): string => `${invocation} ${active} ${result}`;

/** How much memory units have, and how much they may have. */
export const createMemoryCollector = (link: Link, clock: Pick<Clock, 'monotonic'>): UnitDetail => {
  const known = new Map<UnitName, KnownMemory>();
  const isDue = (facts: UnitFacts): boolean => {
    const before = known.get(facts.unit);
    if (before?.state !== stateOf(facts)) return true;
    return isRunning(facts) && clock.monotonic() - before.askedMs >= AGAIN_MS;
  };
  return {
    ask: async (units, signal) => {
      // Those of the account have another systemd, which is not asked.
      const due = units.filter((facts) => !isUserUnit(facts.unit) && isDue(facts));
      if (due.length === 0) return;
      const askedMs = clock.monotonic();
      const found = await askMemory(
        link,
        due.map(({ unit }) => unit),
        signal,
      );
      for (const facts of found === undefined ? [] : due) {
        known.set(facts.unit, { state: stateOf(facts), askedMs, memory: found?.get(facts.unit) ?? {} });
      }
    },
    complete: (facts) => {
      const { state, memory = {} } = known.get(facts.unit) ?? {};
      return state !== stateOf(facts) || Object.keys(memory).length === 0 ? facts : { ...facts, memory };
    },
  };
};

const NAME_CHARS = 40;
const SIGTERM = 15;

const OF_COMMANDS = ['Id', 'ExecStartPre', 'ExecStartPost', 'ExecStop', 'ExecStopPost'];

/** `{ path=/bin/false ; argv[]=/bin/false ; ignore_errors=no ; … ; code=exited ; status=1 }` */
const PROGRAM = /^(Exec[A-Za-z]+)=\{ path=(\S+) /u;
/** Arguments may hold any text, so this is looked for at the end of the line. */
const END =
  / ; ignore_errors=no ; (?:[^;]{1,100} ; ){3}code=(exited|killed|dumped) ; status=(\d{1,3})(?:\/\w{0,20})? \}$/u;

const HOW = { exited: 1, killed: 2, dumped: 3 } as const;

const commandIn = (line: string): readonly FailedCommand[] => {
  const [, setting, path = ''] = PROGRAM.exec(line) ?? [];
  const [, how = '', status = '0'] = END.exec(line) ?? [];
  if (setting === undefined || Number(status) === 0) return [];
  return [
    {
      setting,
      // Its arguments may be passwords, in any form.
      program: sanitiseLine(path.slice(path.lastIndexOf('/') + 1), NAME_CHARS),
      exitHow: HOW[how as keyof typeof HOW],
      exitCode: Number(status),
    },
  ];
};

/** What systemd itself stops ends well or by SIGTERM. */
const hasOtherFault = ({ unit, result, exitHow, exitCode }: UnitFacts): boolean =>
  !isUserUnit(unit) &&
  hasCommandFailed({ result }) &&
  (exitHow === undefined || (exitHow === 1 && exitCode === 0) || (exitHow === 2 && exitCode === SIGTERM));

const runOf = ({ invocation, result }: UnitFacts): string => `${invocation} ${result}`;

/** Which other command of a unit has failed where its main process has not, such as one of `ExecStartPre=`. */
export const createCommandCollector = (link: Link): UnitDetail => {
  const known = new Map<UnitName, { readonly run: string; readonly failed: FailedCommand | undefined }>();
  return {
    ask: async (units, signal) => {
      const faulty = units.filter(hasOtherFault);
      // Each job may have an instance of its own, with a new name.
      for (const unit of known.keys()) if (!faulty.some((facts) => facts.unit === unit)) known.delete(unit);
      const due = faulty.filter((facts) => known.get(facts.unit)?.run !== runOf(facts));
      if (due.length === 0) return;
      const names = due.map(({ unit }) => unit);
      const shown = await show(link, OF_COMMANDS, names, signal);
      if (shown === undefined) return;
      for (const facts of due) {
        known.set(facts.unit, { run: runOf(facts), failed: shown.get(facts.unit)?.flatMap(commandIn)[0] });
      }
    },
    complete: (facts) => {
      const { run, failed } = known.get(facts.unit) ?? {};
      return failed === undefined || run !== runOf(facts) ? facts : { ...facts, failedCommand: failed };
    },
  };
};
