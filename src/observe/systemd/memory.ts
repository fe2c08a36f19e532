/** Asks a node how much memory the units have that are not well, and how much they may have. */

import type { Clock } from '../../lib/clock.ts';
import type { MemoryUse, UnitFacts, UnitMemory } from '../../model/observation.ts';
import { isUserUnit } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { isRunning } from '../../model/unit.ts';
import type { Link } from '../ssh/types.ts';
import { linesOf, type Properties, parseProperties } from './show.ts';

const TIMEOUT_MS = 5000;
/** What a running unit uses changes all the time. */
const AGAIN_MS = 12_000;

const PROPERTIES = 'Id,Slice,MemoryCurrent,MemoryPeak,MemoryHigh,MemoryMax';
/** Most units are in it, so that it is asked about along with them. */
const SYSTEM_SLICE = 'system.slice';
const SLICE = /^[\w:.\\@-]+\.slice$/u;

const bytes = (value: string | undefined): number | undefined => {
  // "infinity" and "[not set]" are no numbers; systemd also writes the largest one for "not known".
  const size = /^\d{1,19}$/u.test(value ?? '') ? Number(value) : 0;
  return size > 0 && size < Number.MAX_SAFE_INTEGER ? size : undefined;
};

const useOf = (properties: Properties): MemoryUse => {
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

/** The blocks of `systemctl show`, by `Id`. */
const parseBlocks = (stdout: string): ReadonlyMap<string, Properties> =>
  new Map(
    linesOf(stdout)
      .join('\n')
      .split('\n\n')
      .flatMap((block) => {
        const properties = parseProperties(block.split('\n'));
        const id = properties.get('Id');
        return id === undefined ? [] : [[id, properties] as const];
      }),
  );

/** `a-b.slice` is in `a.slice`. The root has no limit. */
const slicesAbove = (slice: string | undefined): readonly string[] => {
  if (slice === undefined || slice === '-.slice' || !SLICE.test(slice)) return [];
  const parts = slice.replace(/\.slice$/u, '').split('-');
  return parts.map((_, index) => `${parts.slice(0, index + 1).join('-')}.slice`);
};

const memoryOf = (properties: Properties, all: ReadonlyMap<string, Properties>): UnitMemory => {
  const limits = slicesAbove(properties.get('Slice')).flatMap((name) => {
    const use = useOf(all.get(name) ?? new Map());
    return use.limit === undefined ? [] : [{ ...use, name, limit: use.limit }];
  });
  const [slice] = limits.toSorted((one, other) => one.limit - other.limit);
  return { ...useOf(properties), ...(slice !== undefined && { slice }) };
};

const show = async (
  link: Link,
  units: readonly string[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Properties> | undefined> => {
  const command = ['systemctl', 'show', '-p', PROPERTIES, '--', ...units];
  const ran = await link.run(command, { timeoutMs: TIMEOUT_MS, signal });
  return ran.ok && ran.exitCode === 0 && !ran.truncated ? parseBlocks(ran.stdout) : undefined;
};

/** Undefined where the node did not answer; a unit without a memory controller has no facts. */
const askMemory = async (
  link: Link,
  units: readonly UnitName[],
  signal: AbortSignal,
): Promise<ReadonlyMap<UnitName, UnitMemory> | undefined> => {
  const found = await show(link, [...units, SYSTEM_SLICE], signal);
  if (found === undefined) return undefined;
  const slices = units.flatMap((unit) => slicesAbove(found.get(unit)?.get('Slice')));
  const more = [...new Set(slices)].filter((slice) => slice !== SYSTEM_SLICE);
  const others = more.length === 0 ? new Map<string, Properties>() : await show(link, more, signal);
  const all = new Map([...found, ...(others ?? [])]);
  return new Map(units.map((unit) => [unit, memoryOf(found.get(unit) ?? new Map(), all)]));
};

type Known = { readonly state: string; readonly askedMs: number; readonly memory: UnitMemory };

export type MemoryQuestion = {
  /** Asks about these units. A run that has ended is asked about once; without an answer, again the next time. */
  readonly ask: (units: readonly UnitFacts[], signal: AbortSignal) => Promise<void>;
  /** The unit with what is known of its memory. */
  readonly complete: (facts: UnitFacts) => UnitFacts;
};

const stateOf = ({ invocation, active, result }: UnitFacts): string => `${invocation} ${active} ${result}`;

export const createMemoryQuestion = (link: Link, clock: Pick<Clock, 'monotonic'>): MemoryQuestion => {
  const known = new Map<UnitName, Known>();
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
