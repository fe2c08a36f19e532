/**
 * Finds which systems a NixOS node has activated. The generations alone do not show that: `nixos-rebuild boot` makes one that does
 * not run, while `test` and a rollback activate a system and make none. Source: switch-to-configuration of nixpkgs.
 */

import type { JournalRecord } from '../../logs/journal-record.ts';
import type { Activation } from '../../model/change.ts';
import { queryJournal } from './journal-query.ts';
import type { Lines } from './parts.ts';
import type { NodeShell } from './shell.ts';
import { BOOT_MATCHES } from './unit-changes.ts';

const PROFILE = '/nix/var/nix/profiles/system';
/** NixOS always has GNU find. Each activation recreates the first link, and a boot also the second. */
export const LINKS_COMMAND = [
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
type SystemLink = SystemAt & { readonly name: string; readonly generation: number };
const byTime = (one: SystemAt, other: SystemAt): number => one.atMs - other.atMs;

const linkIn = (line: string): SystemLink | [] => {
  const [, seconds, name = '', system] = LINK.exec(line) ?? [];
  const generation = Number(/^system-(\d{1,9})-link$/u.exec(name)?.[1] ?? 0);
  return system ? { name, generation, system, atMs: Math.floor(Number(seconds) * 1000) } : [];
};

/** Finds the switches and earlier boots in the journal. A boot logs no system, so the last saved one is assumed. */
const historyIn = (records: readonly JournalRecord[], generations: readonly SystemLink[]) => {
  const entries = records.flatMap(({ fields: { MESSAGE: text }, boot, atMs }) =>
    typeof text === 'string' ? { text, boot, atMs } : [],
  );
  const switches = entries.flatMap(({ text, atMs }, index) => {
    const system = SWITCH.exec(text)?.[1];
    const end = entries.slice(0, index).findLast((later) => system && later.text.includes(system));
    return system ? { system, atMs, endMs: end && !SWITCH.test(end.text) ? end.atMs : atMs } : [];
  });
  const saved = switches.filter(({ system }) => generations.some((one) => one.system === system));
  const chosen = [...generations, ...saved].toSorted(byTime);
  const boots = entries
    .filter(({ boot }, index) => boot !== entries[0]?.boot && boot !== entries[index + 1]?.boot)
    .map(({ atMs }) => ({ atMs, system: chosen.findLast((one) => one.atMs < atMs)?.system ?? '' }));
  return { switches, boots, oldestMs: entries.at(-1)?.atMs ?? Infinity };
};

/**
 * The command that returns to a system. `--rollback` selects the generation below the default one, which is the wrong
 * one after `test`, `boot` or a rollback.
 */
const commandTo = (system: string, generations: readonly SystemLink[], defaultName = ''): string => {
  const at = generations.findIndex(({ name }) => name === defaultName);
  if (generations[at - 1]?.system === system) return 'nixos-rebuild switch --rollback';
  if (generations[at]?.system === system) return `${PROFILE}/bin/switch-to-configuration test`;
  const number = generations.findLast((one) => one.system === system)?.generation;
  if (number === undefined) return `${system}/bin/switch-to-configuration test`;
  return `nix-env -p ${PROFILE} --switch-generation ${number} && ${PROFILE}/bin/switch-to-configuration switch`;
};

/** Prints `PATH TARGET` for the links that the units of a system are made of. */
export const unitLinksCommand = (system: string): readonly string[] => [
  ...['find', `${system}/etc/systemd/system/`],
  ...['-type', 'l', '-printf', '%P %l\\n'],
];

const unitsIn = (lines: Iterable<string>) =>
  new Set([...lines].flatMap((line) => UNIT_LINK.exec(line)?.[1] ?? []));

/** The units that differ between two systems; undefined if the garbage collector has removed one of them. */
const compare = async (shell: NodeShell, systems: Lines, watched: Lines) => {
  const listings = await Promise.all(systems.map((system) => shell.lines(unitLinksCommand(system))));
  const [old, now] = listings.map((lines) => lines && new Set(lines));
  if (!old || !now) return undefined;
  const [differing, remaining] = [unitsIn(old.symmetricDifference(now)), unitsIn(now)];
  // An update changes a hundred units, of which only the first are named.
  const changed = [...new Set([...watched, ...differing])].filter(
    (unit) => differing.has(unit) && remaining.has(unit),
  );
  return { changed, dropped: [...differing.difference(remaining)].sort() };
};

/** Caches the differing units by the paths of both systems, because a system in the store never changes. */
export type ComparedSystems = Map<string, Activation['units']>;

/**
 * Reads the activations since `sinceMs`, on the node's clock. `lines` is the output of `LINKS_COMMAND`. `linkedMs` is
 * when the current system was linked. Undefined on any other system than NixOS.
 */
export const readActivations = async (
  shell: NodeShell,
  lines: Lines,
  watched: Lines,
  sinceMs: number,
  known: ComparedSystems,
) => {
  const links = lines.flatMap(linkIn).sort((one, other) => one.generation - other.generation);
  const named = (name: string) => links.find((one) => one.name === name);
  const current = named('current-system');
  if (current === undefined) return undefined;
  const generations = links.filter((one) => one.generation > 0);
  const numberOf = (system: string) => links.findLast((one) => one.system === system)?.generation ?? 0;
  const { switches, boots, oldestMs } = historyIn((await queryJournal(shell, QUERY)) ?? [], generations);
  const linked = links.filter(({ name }) => name.endsWith('-system'));
  const timeline = [...boots, ...switches, ...linked].filter((one) => SYSTEM.test(one.system));
  const activations: Activation[] = [];
  for (const [index, { system, atMs }] of timeline.sort(byTime).entries()) {
    const before = timeline[index - 1];
    if (before === undefined || atMs < sinceMs) continue;
    // A generation that was created before the oldest journal entry may or may not have been activated.
    const isUnseen = (one: SystemAt) => one.atMs > before.atMs && one.atMs < Math.min(atMs, oldestMs);
    const isSure = generations.filter(isUnseen).every((one) => one.system === system);
    if (isSure && before.system === system) continue;
    const both = [before.system, system];
    if (isSure && !known.get(`${both}`)) known.set(`${both}`, await compare(shell, both, watched));
    const units = isSure && known.get(`${both}`);
    const isLast = timeline.slice(index).every((later) => later.system === system);
    const undo = isLast ? commandTo(before.system, generations, named('system')?.system) : undefined;
    const origin = units && { from: numberOf(before.system), units, undo };
    activations.push({ kind: 'activation', atMs, to: numberOf(system), ...origin });
  }
  return { activations, switches, linkedMs: current.atMs };
};
