/**
 * Reads properties of units with `systemctl show`. A caller declares a table of fields, each with its systemd property
 * and a parser. The command, the parsing and the type of the result all follow from that table. Invalid or incomplete
 * output gives fewer values, never wrong ones.
 */
import { isContainer } from '../../model/containers.ts';
import type { SshFailure } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { remoteSequence } from '../../model/text/shell-quote.ts';
import { isUserUnit, systemdName } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { type Command, type Lines, linesOf, marker, numberedParts } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';

/**
 * `value` is undefined if the property is missing or has contradicting values, as when the output for two units has run
 * together. `values` has one element for each line, for properties that repeat, such as ExecStart.
 */
type Parser = (value: string | undefined, values: Lines) => unknown;
export type PropertyTable = Readonly<Record<string, readonly [property: string, parse: Parser]>>;
/** The parsed fields of one unit. */
export type Fields<Table extends PropertyTable> = { [Field in keyof Table]: ReturnType<Table[Field][1]> };
export type Properties = ReadonlyMap<string, string>;

export const raw = (value = ''): string => value;

/** All values of a property that repeats, not sanitised. */
export const repeated = (_: unknown, values: Lines): Lines => values;

const ARGV_FIELD = ' ; argv[]=';

/** The unsanitised command lines in values such as `{ path=/bin/sh ; argv[]=/bin/sh join.sh ; ignore_errors=no ; … }`. */
export const commandLinesIn = (_: unknown, values: Lines): Lines =>
  values.flatMap((value) => {
    const from = value.indexOf(ARGV_FIELD);
    const to = value.lastIndexOf(' ; ignore_errors=');
    return from < 0 || to < from ? [] : value.slice(from + ARGV_FIELD.length, to);
  });

/** A short sanitised text; undefined if the property is empty or not set. */
export const shortText = (value = ''): string | undefined => {
  const text = sanitiseLine(value, 120);
  return text === '' || text === '[not set]' ? undefined : text;
};

/** A whole number. For "unknown", systemd prints "[not set]" or the largest 64-bit number, which has 20 digits. */
export const count = (value = ''): number | undefined =>
  /^\d{1,19}$/u.test(value) ? Number(value) : undefined;

/** A whole number for which 0 means "none". */
export const positive = (value?: string): number | undefined => count(value) || undefined;

/** A positive number, converted to a unit that is `factor` times as large. */
const scaled = (factor: number) => (value?: string) => (count(value) ?? 0) / factor || undefined;
export const microsecondsAsMs = scaled(1000);
export const nanosecondsAsMs = scaled(1e6);

export const flag = (value?: string): boolean | undefined => (value ? value === 'yes' : undefined);

const UNIT_MS: Readonly<Record<string, number>> = {
  us: 0.001,
  µs: 0.001,
  ms: 1,
  s: 1000,
  min: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
  month: 2_629_800_000,
  y: 31_557_600_000,
};

/** A time span such as `1min 30s` or `500ms`, in ms; undefined for `infinity` and invalid text. */
export const spanMs = (value = ''): number | undefined => {
  let totalMs = 0;
  for (const part of value.trim().split(/\s+/u)) {
    const [, number, unit = ''] = /^(\d+(?:\.\d+)?)([a-zµ]+)$/u.exec(part) ?? [];
    totalMs += Number(number) * (UNIT_MS[unit] ?? Number.NaN);
  }
  return Number.isFinite(totalMs) ? totalMs : undefined;
};

/** The `Key=value` lines as pairs. A value may contain `=`, and other lines are ignored. */
export const pairsIn = (lines: Lines): (readonly [string, string])[] =>
  lines.flatMap((line) => {
    const [, key, value = ''] = /^([A-Za-z][A-Za-z0-9]*)=(.*)$/su.exec(line) ?? [];
    return key === undefined ? [] : [[key, value] as const];
  });

/** Splits lines into blocks at each empty line. systemctl prints one block for each unit. */
export const blocksIn = (lines: Lines): string[][] => {
  const blocks: string[][] = [[]];
  for (const line of lines) {
    if (line === '') blocks.push([]);
    else blocks.at(-1)?.push(line);
  }
  return blocks;
};

export const parseFields = <Table extends PropertyTable>(
  table: Table,
  properties: Iterable<readonly [string, string]>,
): Fields<Table> => {
  const byName = Map.groupBy(properties, ([name]) => name);
  const fields = Object.entries(table).map(([field, [property, parse]]) => {
    const values = (byName.get(property) ?? []).map(([, value]) => value);
    return [field, parse(values.every((value) => value === values[0]) ? values[0] : undefined, values)];
  });
  return Object.fromEntries(fields);
};

/** Parses the output of `showCommand`, in its order. `id` is the unit's real name; blocks without one are left out. */
export const parseBlocks = <Table extends PropertyTable>(table: Table, lines: Lines) =>
  blocksIn(lines).flatMap((block): (Fields<Table> & { id: string })[] => {
    const properties = pairsIn(block);
    const { id } = parseFields({ id: ['Id', raw] }, properties);
    return id === '' ? [] : [{ ...parseFields(table, properties), id }];
  });

/** The argument of `systemctl show -p` for a table. Older versions of systemd ignore properties that they lack. */
export const propertyList = (table: PropertyTable): string =>
  ['Id', ...Object.values(table).map(([property]) => property)].join(',');

/** The command that prints the properties of a table for these units. No rights are needed. */
export const showCommand = (table: PropertyTable, units: readonly string[]): Command => [
  ...['systemctl', 'show', '-p', propertyList(table), '--'],
  ...units,
];

const CUT_SHORT: SshFailure = {
  kind: 'closed',
  detail: 'the answer about single units was cut short',
  remedy: 'plasmatop retries automatically',
};

/**
 * Reads a table for each of these units. `fieldsByUnit` has them by the name that was asked for, which may be an alias,
 * and lacks containers and the units that systemctl cannot print. `fieldsByUnit` is empty if there is a `failure`. `runtimeDir` is the
 * XDG_RUNTIME_DIR for user units, if a login does not set it. Never rejects.
 */
export const showUnits = async <Table extends PropertyTable>(
  shell: NodeShell,
  table: Table,
  names: readonly UnitName[],
  runtimeDir?: string,
): Promise<{
  fieldsByUnit: Map<UnitName, Fields<Table> & { id: string }>;
  failure?: SshFailure;
  stderr?: string;
}> => {
  const units = names.filter((name) => !isContainer(name));
  const byName = <T>(blocks: readonly (T | undefined)[]) =>
    new Map(units.flatMap((unit, index) => (blocks[index] ? [[unit, blocks[index]] as const] : [])));
  // Without units, systemctl would print the properties of the manager.
  if (units.length === 0) return { fieldsByUnit: new Map() };
  if (!units.some(isUserUnit)) {
    // The marker ends any unfinished line that a login script has printed.
    const result = await shell.run(remoteSequence([['echo', marker('begin')], showCommand(table, units)]));
    if (!result.ok || result.truncated)
      return { fieldsByUnit: new Map(), failure: result.ok ? CUT_SHORT : result.failure };
    const blocks = parseBlocks(table, linesOf(result.stdout));
    // An alias is answered with the real name, so only the order shows which block belongs to which unit.
    if (result.exitCode === 0 && blocks.length === units.length) return { fieldsByUnit: byName(blocks) };
  }
  // systemctl stops at a unit whose command line is not UTF-8, so each unit now gets a command of its own.
  const environment = runtimeDir === undefined ? [] : ['env', `XDG_RUNTIME_DIR=${runtimeDir}`];
  const commands = units.map((unit) => {
    const command = showCommand(table, [systemdName(unit)]);
    return isUserUnit(unit) ? [...environment, ...command.toSpliced(1, 0, '--user')] : command;
  });
  const { status, parts, result } = await shell.parts(numberedParts(commands));
  if (!result.ok || status !== 'complete')
    return { fieldsByUnit: new Map(), failure: result.ok ? CUT_SHORT : result.failure };
  const blocks = units.map((_, index) => parseBlocks(table, parts[`item${index}`] ?? [])[0]);
  return { fieldsByUnit: byName(blocks), stderr: result.stderr };
};
