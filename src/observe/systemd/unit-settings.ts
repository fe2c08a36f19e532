/**
 * Reads the settings by which an action reaches further than its unit: of the watched units, and of all others that a job
 * may pass to. Needs no rights.
 */

import { WORKLOAD_SCOPES } from '../../model/managers.ts';
import type { NodeUnits, UnitSettings } from '../../model/observation.ts';
import { DEPENDENCIES, JOB_TYPES, propagate, UNIT_SETTINGS, valuesOf } from '../../model/propagation.ts';
import { remoteSequence } from '../../model/text/shell-quote.ts';
import { isPattern, isUserUnit, systemdName, userUnit } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { hasFailed, isInactive } from '../../model/unit.ts';
import type { Link, RunOptions } from '../ssh/types.ts';
import { linesOf, marker } from './parts.ts';
import { catCommand, readText } from './read-file.ts';
import { askSingly, blocksIn, parseProperties, showProperties } from './show.ts';

const TIMEOUT_MS = 10_000;
/** What lies beyond these limits counts as not read. */
const ROUNDS_MAX = 8;
const UNITS_MAX = 400;

const KEPT = [...Object.keys(DEPENDENCIES), ...UNIT_SETTINGS];
const PROPERTIES = ['Id', 'LoadState', 'ActiveState', ...KEPT];

/** The words go back to the node as names of units, and to the screen. */
const WORD = /^[\w:.@\\/%-]{1,256}$/u;
const OFF = ['no', 'none'];
/** Every unit has these by `DefaultDependencies=`. They matter only while the node boots or shuts down. */
const DEFAULT = /^(?:sysinit|shutdown|umount)\.target$|\.slice$/u;

/** systemctl quotes a name that has a backslash, and doubles that. */
const wordsIn = (text = ''): readonly string[] =>
  text
    .split(/\s/u)
    .map((word) => (word.startsWith('"') ? word.slice(1, -1).replaceAll('\\\\', '\\') : word))
    .filter((word) => WORD.test(word) && !OFF.includes(word) && !DEFAULT.test(word));

/** Parses one block of `show`. `unit`: the name by which it was asked for. */
const parseUnitSettings = (unit: UnitName, lines: readonly string[]): UnitSettings | undefined => {
  const properties = parseProperties(lines);
  const [[load], active] = [wordsIn(properties.get('LoadState')), properties.get('ActiveState')];
  if (load === undefined || active === undefined) return undefined;
  const values = KEPT.flatMap((name) => {
    const words = wordsIn(properties.get(name));
    const named = isUserUnit(unit) && name in DEPENDENCIES ? words.map(userUnit) : words;
    return named.length === 0 ? [] : [[name, named] as const];
  });
  return { unit, load, isActive: !isInactive({ active }) && !hasFailed({ active }), values: new Map(values) };
};

const showUnits = async (
  link: Link,
  units: readonly UnitName[],
  snapshot: NodeUnits | undefined,
  options: RunOptions,
): Promise<readonly UnitSettings[]> => {
  if (!units.some(isUserUnit)) {
    const line = remoteSequence([['echo', marker('begin')], showProperties(PROPERTIES, units)]);
    const ran = await link.runLine(line, options);
    if (!ran.ok || ran.truncated) return [];
    const blocks = blocksIn(linesOf(ran.stdout)).filter((lines) => parseProperties(lines).has('Id'));
    // An alias is answered with another name, so only the order tells which is which.
    if (ran.exitCode === 0 && blocks.length === units.length)
      return units.flatMap((unit, index) => parseUnitSettings(unit, blocks[index] ?? []) ?? []);
  }
  const runtimeDir = snapshot?.units.find(({ account }) => account)?.account?.runtimeDir;
  const commandFor = (unit: UnitName): readonly string[] => {
    const show = showProperties(PROPERTIES, [systemdName(unit)]);
    const env = runtimeDir === undefined ? [] : ['env', `XDG_RUNTIME_DIR=${runtimeDir}`];
    return isUserUnit(unit) ? [...env, ...show.toSpliced(1, 0, '--user')] : show;
  };
  const singly = await askSingly(link, units, commandFor, options);
  if (!singly.ok) return [];
  return [...singly.answers].flatMap(([unit, lines]) => parseUnitSettings(unit, lines) ?? []);
};

/** Lists the links that `disable` may remove: aliases, and unit files that lie elsewhere. */
export const LINKS_COMMAND = ['find', '/etc/systemd/system', '-maxdepth', '1', '-type', 'l'];
const USER_LINKS_COMMAND = LINKS_COMMAND.with(1, '.config/systemd/user');

/** Reads what `enable` and `disable` do beside the unit itself. `systemctl show` does not print `[Install]`. */
const readInstall = async (
  link: Link,
  settings: UnitSettings,
  snapshot: NodeUnits | undefined,
): Promise<UnitSettings['install']> => {
  const { unit } = settings;
  const [file, listed] = await Promise.all([
    readText(link, catCommand(snapshot?.units.find((one) => one.unit === unit) ?? { unit })),
    readText(link, isUserUnit(unit) ? USER_LINKS_COMMAND : LINKS_COMMAND),
  ]);
  if (!('text' in file && 'text' in listed)) return 'unread';
  const lines = linesOf(file.text.replaceAll('\\\n', ' ')).map((line) => line.split('=', 2));
  const all = (key: string): string[] =>
    lines.flatMap(([name = '', value]) => (name.trim() === key ? wordsIn(value) : []));
  const links = linesOf(listed.text).map((path) => path.slice(path.lastIndexOf('/') + 1));
  return {
    also: all('Also'),
    upheldBy: all('UpheldBy'),
    links: valuesOf(settings, 'Names').filter(
      (name) => links.includes(name) || links.includes(name.replace(/@[^@]*\./u, '@.')),
    ),
  };
};

type SettingsRequest = {
  readonly watched: readonly UnitName[];
  /** Those whose `[Install]` section is read, too. */
  readonly installed: readonly UnitName[];
  /** The last answer. What it has of `[Install]` is read again. */
  readonly before: readonly UnitSettings[] | undefined;
  readonly snapshot: NodeUnits | undefined;
  readonly signal?: AbortSignal;
};

/** Units that could not be read are left out. Never rejects. */
export const askUnitSettings = async (
  link: Link,
  { watched, installed, before = [], snapshot, signal }: SettingsRequest,
): Promise<readonly UnitSettings[]> => {
  const options = { timeoutMs: TIMEOUT_MS, signal, isShared: true };
  const roots = watched.filter((unit) => !isPattern(unit));
  const everyJob = roots.flatMap((unit) => JOB_TYPES.map((type) => ({ unit, type })));
  const read = new Map<UnitName, UnitSettings>();
  const asked = new Set<UnitName>();
  for (let round = 0; round < ROUNDS_MAX; round += 1) {
    const { jobs, unread } = propagate(everyJob, (unit) => read.get(unit));
    const neighbours = jobs.flatMap(({ unit }) =>
      (['Requisite', 'UpheldBy', 'TriggeredBy'] as const).flatMap((name) => valuesOf(read.get(unit), name)),
    );
    const units = [...new Set([...unread, ...neighbours])]
      .filter((unit) => !asked.has(unit))
      .slice(0, UNITS_MAX - asked.size);
    if (units.length === 0) break;
    for (const unit of units) asked.add(unit);
    for (const one of await showUnits(link, units, snapshot, options)) read.set(one.unit, one);
  }
  const again = before.flatMap(({ unit, install }) => (install === undefined ? [] : [unit]));
  for (const one of [...read.values()].filter(({ unit }) => [...installed, ...again].includes(unit)))
    read.set(one.unit, { ...one, install: await readInstall(link, one, snapshot) });
  for (const one of [...read.values()].filter(({ unit }) => WORKLOAD_SCOPES.has(unit))) {
    const ran = await link.run(showProperties(['Id'], [WORKLOAD_SCOPES.get(one.unit) ?? '']), options);
    const scopes = linesOf(ran.ok ? ran.stdout : '').flatMap((line) => wordsIn(/^Id=(.+)/u.exec(line)?.[1]));
    read.set(one.unit, { ...one, workloads: scopes.toSorted() });
  }
  return [...read.values()];
};
