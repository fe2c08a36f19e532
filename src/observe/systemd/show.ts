/** Asks `systemctl show` and parses its output. Invalid or incomplete text gives fewer facts, never wrong ones. */
import { managerByDropIns } from '../../model/managers.ts';
import type { SshFailure, TriggerUnit, UnitFacts } from '../../model/observation.ts';
import { sanitiseLine, sanitiseMessage } from '../../model/text/sanitise.ts';
import type { UnitName } from '../../model/topology.ts';
import type { Link, RunOptions } from '../ssh/types.ts';
import { askParts, type Lines, linesOf, numberedParts } from './parts.ts';

/** The requested properties. Older systemd versions leave out those they do not know. */
export const UNIT_PROPERTIES = [
  'Id',
  'LoadState',
  'ActiveState',
  'SubState',
  'Result',
  'Type',
  'UnitFileState',
  'DropInPaths',
  'NRestarts',
  'ExecMainStatus',
  'ExecMainCode',
  'MainPID',
  'StatusText',
  'InvocationID',
  'NeedDaemonReload',
  'FreezerState',
  'CanReload',
  'ReloadResult',
  'Job',
  'InactiveExitTimestampMonotonic',
  'ActiveEnterTimestampMonotonic',
  'ActiveExitTimestampMonotonic',
  'InactiveEnterTimestampMonotonic',
  'StateChangeTimestampMonotonic',
  'TimeoutStartUSec',
  'RestartUSec',
  'RestartUSecNext',
  'ConditionResult',
  'ConditionTimestampMonotonic',
  'AssertResult',
  'TriggeredBy',
  'CPUUsageNSec',
  'MemoryCurrent',
] as const;

export type Properties = ReadonlyMap<string, string>;

const WORD_CHARS = 120;
const STATUS_TEXT_CHARS = 200;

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

/** Converts a systemd time span such as `1min 30s` or `500ms` to ms; undefined for `infinity` and invalid text. */
export const parseSpan = (text: string): number | undefined => {
  const parts = text.trim().split(/\s+/u);
  let total = 0;
  for (const part of parts) {
    const [, number, unit] = /^(\d+(?:\.\d+)?)([a-zµ]+)$/u.exec(part) ?? [];
    const factor = unit === undefined ? undefined : UNIT_MS[unit];
    if (number === undefined || factor === undefined) return undefined;
    total += Number(number) * factor;
  }
  return Number.isFinite(total) ? total : undefined;
};

/** Parses `Key=value` lines; a value may contain `=`, and other lines are ignored. The last value of a key wins. */
export const parseProperties = (lines: readonly string[]): Properties => {
  const properties = new Map<string, string>();
  for (const line of lines) {
    const [, key, value] = /^([A-Za-z][A-Za-z0-9]*)=(.*)$/su.exec(line) ?? [];
    if (key !== undefined && value !== undefined) properties.set(key, value);
  }
  return properties;
};

const ASKED: ReadonlySet<string> = new Set(UNIT_PROPERTIES);

/**
 * The properties of one unit. A property with two different values is dropped. When two blocks have run together, that
 * includes the unit's name, so the whole block is ignored.
 */
const blockProperties = (lines: readonly string[]): Properties => {
  const properties = new Map<string, string>();
  const clashing = new Set<string>();
  for (const [key, value] of lines.flatMap((line) => [...parseProperties([line])])) {
    if (!ASKED.has(key)) continue;
    if ((properties.get(key) ?? value) !== value) clashing.add(key);
    properties.set(key, value);
  }
  for (const key of clashing) properties.delete(key);
  return properties;
};

/** The lines of each unit. The last block is empty if the text ends with a line end. */
export const blocksIn = (lines: readonly string[]): string[][] => {
  const blocks: string[][] = [[]];
  for (const line of lines) {
    if (line === '') blocks.push([]);
    else blocks.at(-1)?.push(line);
  }
  return blocks;
};

/** The command that shows these properties of these units; needs no rights. */
export const showProperties = (properties: readonly string[], units: readonly string[]): string[] => [
  'systemctl',
  'show',
  '-p',
  properties.join(','),
  '--',
  ...units,
];

const word = (value: string | undefined): string | undefined => {
  const text = value === undefined ? '' : sanitiseLine(value, WORD_CHARS);
  return text === '' || text === '[not set]' ? undefined : text;
};

const count = (value: string | undefined): number | undefined => {
  if (value === undefined || !/^\d{1,15}$/u.test(value)) return undefined;
  return Number(value);
};

/** A number, where systemd writes 0 for "none". */
const positive = (value: string | undefined): number | undefined => count(value) || undefined;

const monotonicMs = (value: string | undefined): number | undefined => {
  const us = positive(value);
  return us === undefined ? undefined : us / 1000;
};

/** A boolean, which systemd writes as `yes` or `no`. */
const flag = (value: string | undefined): boolean | undefined => (value ? value === 'yes' : undefined);

export const spanMs = (value: string | undefined): number | undefined =>
  value === undefined ? undefined : parseSpan(value);

/** Where it does not count, systemd writes "[not set]" or the largest number of 64 bits, which has 20 digits. */
export const counter = (value = ''): number | undefined =>
  (/^\d{1,19}$/u.test(value) && Number(value)) || undefined;

const TRIGGER = /^[\w:.\\@-]+\.(?:timer|socket|path)$/u;

/** What triggers a unit, by name; the state of each is asked separately. */
const triggersOf = (value = ''): readonly TriggerUnit[] | undefined => {
  const names = value.split(' ').filter((name) => TRIGGER.test(name));
  return names.length === 0 ? undefined : names.map((unit) => ({ unit }));
};

/** The facts of one unit; undefined without Id, ActiveState or SubState. */
export const factsOf = (properties: Properties): UnitFacts | undefined => {
  const get = (key: (typeof UNIT_PROPERTIES)[number]): string | undefined => properties.get(key);
  const [unit, active, sub] = [word(get('Id')), word(get('ActiveState')), word(get('SubState'))];
  if (unit === undefined || active === undefined || sub === undefined) return undefined;
  // 0 means that no main process has ended yet; then ExecMainStatus is meaningless.
  const exitHow = positive(get('ExecMainCode'));
  const statusText = get('StatusText');
  const [cpuNs, memory] = [counter(get('CPUUsageNSec')), counter(get('MemoryCurrent'))];
  return {
    unit,
    active,
    sub,
    load: word(get('LoadState')) ?? '',
    result: word(get('Result')) ?? '',
    type: word(get('Type')),
    unitFile: word(get('UnitFileState')),
    manager: managerByDropIns(get('DropInPaths')),
    restarts: count(get('NRestarts')),
    exitHow,
    exitCode: exitHow === undefined ? undefined : count(get('ExecMainStatus')),
    mainPid: positive(get('MainPID')),
    statusText: statusText ? sanitiseMessage(statusText, STATUS_TEXT_CHARS) : undefined,
    invocation: word(get('InvocationID')),
    needsReload: flag(get('NeedDaemonReload')),
    // From systemd 256 on, also `frozen-by-parent`.
    isFrozen: get('FreezerState')?.startsWith('frozen') || undefined,
    canReload: flag(get('CanReload')) || undefined,
    hasFailedReload: (word(get('ReloadResult')) ?? 'success') !== 'success' || undefined,
    job: positive(get('Job')),
    inactiveExitMs: monotonicMs(get('InactiveExitTimestampMonotonic')),
    activeEnterMs: monotonicMs(get('ActiveEnterTimestampMonotonic')),
    activeExitMs: monotonicMs(get('ActiveExitTimestampMonotonic')),
    inactiveEnterMs: monotonicMs(get('InactiveEnterTimestampMonotonic')),
    stateChangeMs: monotonicMs(get('StateChangeTimestampMonotonic')),
    timeoutStartMs: spanMs(get('TimeoutStartUSec')),
    restartMs: spanMs(get('RestartUSec')),
    nextRestartMs: spanMs(get('RestartUSecNext')),
    condition: flag(get('ConditionResult')),
    conditionMs: monotonicMs(get('ConditionTimestampMonotonic')),
    assertion: flag(get('AssertResult')),
    triggers: triggersOf(get('TriggeredBy')),
    ...((cpuNs ?? memory) !== undefined && { counters: { cpuMs: cpuNs && cpuNs / 1e6, memory } }),
  };
};

/** The units of one `systemctl show`, in the requested order. Blocks without Id, ActiveState or SubState are left out. */
export const unitFactsIn = (lines: Lines): UnitFacts[] =>
  blocksIn(lines).flatMap((block) => factsOf(blockProperties(block)) ?? []);

/** The same for a whole output. A last block without a line end was cut off, and is left out. */
export const parseShow = (text: string): UnitFacts[] => {
  const lines = linesOf(text);
  return unitFactsIn(lines.slice(0, lines.lastIndexOf('') + 1));
};

type PerUnitResult =
  /** The answer for each unit, empty for one that systemctl cannot show. */
  | { readonly ok: true; readonly answers: ReadonlyMap<UnitName, Lines>; readonly stderr: string }
  | { readonly ok: false; readonly failure: SshFailure };

/**
 * Asks for each unit by itself. Asked for several, `systemctl show` ends at the first whose command line has a byte that
 * is not UTF-8, and the units after it are missing in its answer. `commandFor`: the command for one unit.
 */
export const askSingly = async (
  link: Link,
  units: readonly UnitName[],
  commandFor: (unit: UnitName) => readonly string[],
  options: RunOptions,
): Promise<PerUnitResult> => {
  const { status, parts, ran } = await askParts(link, numberedParts(units.map(commandFor)), options);
  if (!ran.ok) return ran;
  if (status !== 'complete') {
    const detail = 'the answer about single units was cut short';
    return { ok: false, failure: { kind: 'closed', detail, remedy: 'it is asked again by itself' } };
  }
  return {
    ok: true,
    stderr: ran.stderr,
    answers: new Map(units.map((unit, index) => [unit, parts[`item${index}`] ?? []])),
  };
};
