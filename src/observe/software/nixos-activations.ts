/**
 * Finds which systems a NixOS node has activated. The generations alone do not show that: `nixos-rebuild boot` makes
 * one that does not run, while `test` and a rollback activate a system and make none. Source: switch-to-configuration
 * of nixpkgs.
 *
 * A system is a path in the Nix store, and a generation is a numbered link to one. Earlier boots, logged switches and
 * the two links in /run form a timeline. Each entry is an activation, unless the same system certainly ran before it.
 * The changed units and the rollback command are given only if the previous system is certain and still exists.
 */

import type { JournalRecord } from '../../logs/journal-record.ts';
import type { Activation } from '../../model/node-changes.ts';
import { capturesIn, type Lines } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { queryJournal } from '../journal/journal-query.ts';
import { BOOT_MATCHES } from '../systemd/unit-history.ts';

const PROFILE = '/nix/var/nix/profiles/system';
/**
 * Lists the links to the current system, the booted one and the generations, with their times. Each activation
 * recreates the first link, and a boot also the second. NixOS always has GNU find.
 */
export const SYSTEM_SYMLINKS_COMMAND = [
  ...['find', '/run/current-system', '/run/booted-system', '/nix/var/nix/profiles'],
  ...['-maxdepth', '1', '-type', 'l', '-printf', 'link %T@ %f %l\\n'],
];
const MATCHES = ['SYSLOG_IDENTIFIER=nixos', '_UID=0', '+', ...BOOT_MATCHES];
/** The system before a switch may have been activated long ago. */
const QUERY = { withinMs: 365 * 86_400_000, lines: 40, fields: ['MESSAGE'], matches: MATCHES };

const LINK = /^link ([\d.]{1,30}) (\S+) (\S+)$/u;
const SYSTEM = /^\/nix\/store\/\w{32}-[\w.+-]{1,200}$/u;
const SWITCH = /^switching to system configuration (\S+)$/u;
/** The file of a unit, a drop-in, or the link that starts it. */
const UNIT_LINK = /^(?:[^/ ]+\.wants\/)?(\w[\w:.@-]{0,80}\.(?:service|timer|socket))(?:\.d\/\S+)? /u;

/** A NixOS system, by its path in the store, and a time on the node's clock, ms. */
type SystemAt = { readonly system: string; readonly atMs: number };
/** A link to a system. `generation` is 0 unless the link is named `system-N-link`. */
type SystemLink = SystemAt & { readonly name: string; readonly generation: number };
const byTime = (a: SystemAt, b: SystemAt): number => a.atMs - b.atMs;

const parseSymlink = (line: string): SystemLink | [] => {
  const [, seconds, name = '', system] = LINK.exec(line) ?? [];
  const generation = Number(/^system-(\d{1,9})-link$/u.exec(name)?.[1] ?? 0);
  return system ? { name, generation, system, atMs: Math.floor(Number(seconds) * 1000) } : [];
};

/** Finds the logged switches and earlier boots. A boot logs no system, so the default at that time is assumed. */
const historyIn = (records: readonly JournalRecord[], generations: readonly SystemLink[]) => {
  const entries = records.flatMap(({ fields: { MESSAGE: text }, boot, atMs }) =>
    typeof text === 'string' ? { text, boot, atMs } : [],
  );
  const switches = entries.flatMap(({ text, atMs }, index) => {
    const system = SWITCH.exec(text)?.[1];
    if (!system) return [];
    // The entries are newest first. The next mention of the system ends the switch, unless it begins another one.
    const nextMention = entries.slice(0, index).findLast((later) => later.text.includes(system));
    const endMs = nextMention && !SWITCH.test(nextMention.text) ? nextMention.atMs : atMs;
    return { system, atMs, endMs };
  });
  // A new generation becomes the default for the next boot. A switch to an existing one is assumed to do the same.
  const switchesToGenerations = switches.filter(({ system }) =>
    generations.some((entry) => entry.system === system),
  );
  const bootDefaults = [...generations, ...switchesToGenerations].toSorted(byTime);
  // The entries are newest first, so this keeps the oldest entry of each boot before the current one.
  const boots = entries
    .filter(({ boot }, index) => boot !== entries[0]?.boot && boot !== entries[index + 1]?.boot)
    .map(({ atMs }) => ({ atMs, system: bootDefaults.findLast((entry) => entry.atMs < atMs)?.system ?? '' }));
  return { switches, boots, oldestMs: entries.at(-1)?.atMs ?? Infinity };
};

/**
 * The command that returns to a system. `--rollback` selects the generation below the default one, which is the wrong
 * one after `test`, `boot` or a rollback.
 */
const rollbackCommand = (system: string, generations: readonly SystemLink[], defaultName = ''): string => {
  const defaultIndex = generations.findIndex(({ name }) => name === defaultName);
  if (generations[defaultIndex - 1]?.system === system) return 'nixos-rebuild switch --rollback';
  if (generations[defaultIndex]?.system === system) return `${PROFILE}/bin/switch-to-configuration test`;
  const generation = generations.findLast((entry) => entry.system === system)?.generation;
  if (generation === undefined) return `${system}/bin/switch-to-configuration test`;
  return `nix-env -p ${PROFILE} --switch-generation ${generation} && ${PROFILE}/bin/switch-to-configuration switch`;
};

/** Prints `PATH TARGET` for the links that the units of a system are made of. */
export const unitLinksCommand = (system: string): readonly string[] => [
  ...['find', `${system}/etc/systemd/system/`],
  ...['-type', 'l', '-printf', '%P %l\\n'],
];

const unitsIn = (lines: Iterable<string>) => new Set(capturesIn([...lines], UNIT_LINK));

/** The units that differ between two systems; undefined if the garbage collector has removed one of them. */
const compareSystems = async (shell: NodeShell, systems: Lines, watchedUnits: Lines) => {
  const listings = await Promise.all(systems.map((system) => shell.lines(unitLinksCommand(system))));
  const [oldLinks, newLinks] = listings.map((lines) => lines && new Set(lines));
  if (!oldLinks || !newLinks) return undefined;
  const differingUnits = unitsIn(oldLinks.symmetricDifference(newLinks));
  const remainingUnits = unitsIn(newLinks);
  // An update may change a hundred units and only the first are displayed, so the watched ones come first.
  const changed = [...new Set([...watchedUnits, ...differingUnits])].filter(
    (unit) => differingUnits.has(unit) && remainingUnits.has(unit),
  );
  return { changed, dropped: [...differingUnits.difference(remainingUnits)].sort() };
};

/**
 * Whether no other system can have run between these two. A generation that was created before the oldest journal entry
 * may or may not have been activated.
 */
const isDirectSuccessor = (
  previous: SystemAt,
  next: SystemAt,
  generations: readonly SystemLink[],
  oldestEntryMs: number,
): boolean =>
  generations
    .filter(({ atMs }) => atMs > previous.atMs && atMs < Math.min(next.atMs, oldestEntryMs))
    .every(({ system }) => system === next.system);

/** Caches the differing units by the paths of both systems, because a system in the store never changes. */
export type ComparedSystems = Map<string, Activation['units']>;

/**
 * Reads the activations since `sinceMs`, on the node's clock. `lines` is the output of `SYSTEM_SYMLINKS_COMMAND`.
 * `linkedMs` is when the current system was linked. Undefined on any other system than NixOS.
 */
export const readActivations = async (
  shell: NodeShell,
  lines: Lines,
  watchedUnits: Lines,
  sinceMs: number,
  cache: ComparedSystems,
) => {
  const symlinks = lines.flatMap(parseSymlink).sort((a, b) => a.generation - b.generation);
  const symlinkNamed = (name: string) => symlinks.find((entry) => entry.name === name);
  const current = symlinkNamed('current-system');
  if (current === undefined) return undefined;
  const generations = symlinks.filter((entry) => entry.generation > 0);
  // Unlike the other links, the profile points to the name of a generation, such as `system-42-link`.
  const defaultGenerationName = symlinkNamed('system')?.system;
  const generationOf = (system: string) =>
    symlinks.findLast((entry) => entry.system === system)?.generation ?? 0;
  const { switches, boots, oldestMs } = historyIn((await queryJournal(shell, QUERY)) ?? [], generations);
  const bootedAndCurrent = symlinks.filter(({ name }) => name.endsWith('-system'));
  const timeline = [...boots, ...switches, ...bootedAndCurrent].filter((entry) => SYSTEM.test(entry.system));
  timeline.sort(byTime);
  const activations: Activation[] = [];
  for (const [index, { system, atMs }] of timeline.entries()) {
    const previous = timeline[index - 1];
    if (previous === undefined || atMs < sinceMs) continue;
    const isPreviousCertain = isDirectSuccessor(previous, { system, atMs }, generations, oldestMs);
    if (isPreviousCertain && previous.system === system) continue;
    const systemPair = [previous.system, system];
    const cacheKey = systemPair.join();
    if (isPreviousCertain && !cache.get(cacheKey))
      cache.set(cacheKey, await compareSystems(shell, systemPair, watchedUnits));
    const units = isPreviousCertain && cache.get(cacheKey);
    const isStillActive = timeline.slice(index).every((later) => later.system === system);
    const undo = isStillActive
      ? rollbackCommand(previous.system, generations, defaultGenerationName)
      : undefined;
    const comparison = units && { from: generationOf(previous.system), units, undo };
    activations.push({ kind: 'activation', atMs, to: generationOf(system), ...comparison });
  }
  return { activations, switches, linkedMs: current.atMs };
};
