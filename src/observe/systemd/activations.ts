/**
 * Finds which systems a NixOS has activated. A new generation does not tell: `nixos-rebuild boot` makes one that does
 * not run, while `test` and a rollback activate a system and make none. Source: switch-to-configuration of nixpkgs.
 */

import { parseFields } from '../../diagnose/logs/sudo-acts.ts';
import type { Activation } from '../../model/change.ts';
import type { Link, RunOptions } from '../ssh/types.ts';
import { queryJournal } from './journal-query.ts';
import { type Lines, linesOf } from './parts.ts';
import { BOOT_MATCHES } from './unit-changes.ts';

const PROFILE = '/nix/var/nix/profiles/system';
/** NixOS always has the find of GNU. Each activation makes the first link anew, and a boot also the second. */
export const LINKS_COMMAND = [
  ...['find', '/run/current-system', '/run/booted-system', '/nix/var/nix/profiles'],
  ...['-maxdepth', '1', '-type', 'l', '-printf', 'link %T@ %f %l\\n'],
];
const MATCHES = ['SYSLOG_IDENTIFIER=nixos', '_UID=0', '+', ...BOOT_MATCHES];
/** The system before a switch may have been activated long ago. */
const QUERY = { withinMs: 365 * 86_400_000, lines: 40, fields: ['MESSAGE'], matches: MATCHES, sudo: false };

const LINK = /^link ([\d.]{1,30}) (\S+) (\S+)$/u;
const SYSTEM = /^\/nix\/store\/\w{32}-[\w.+-]{1,200}$/u;
const SWITCH = /^switching to system configuration (\S+)$/u;
/** The file of a unit, a drop-in, or the link that starts it. */
const UNIT_LINK = /^(?:[^/ ]+\.wants\/)?(\w[\w:.@-]{0,80}\.(?:service|timer|socket))(?:\.d\/\S+)? /u;

/** A system, by its path in the store, at a time of the node's clock, ms. */
type SystemAt = { readonly system: string; readonly atMs: number };
type SystemLink = SystemAt & { readonly name: string; readonly generation: number };
const byTime = (one: SystemAt, other: SystemAt): number => one.atMs - other.atMs;

const linkIn = (line: string): SystemLink | [] => {
  const [, seconds, name = '', system] = LINK.exec(line) ?? [];
  const generation = Number(/^system-(\d{1,9})-link$/u.exec(name)?.[1]);
  return system ? { name, generation, system, atMs: Math.floor(Number(seconds) * 1000) } : [];
};

/** The switches and the earlier boots that the journal has. A boot logs no system, so the last chosen one is taken. */
const historyIn = (journal: string, generations: readonly SystemLink[]) => {
  const entries = linesOf(journal).flatMap((line) => {
    const { MESSAGE, __REALTIME_TIMESTAMP: atUs, _BOOT_ID: boot } = parseFields(line) ?? {};
    return typeof MESSAGE === 'string' ? { text: MESSAGE, boot, atMs: Math.floor(Number(atUs) / 1000) } : [];
  });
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

/** `--rollback` goes to the generation below the default one, which is wrong after `test`, `boot` or a rollback. */
const commandTo = (system: string, generations: readonly SystemLink[], defaultName = ''): string => {
  const at = generations.findIndex(({ name }) => name === defaultName);
  if (generations[at - 1]?.system === system) return 'nixos-rebuild switch --rollback';
  if (generations[at]?.system === system) return `${PROFILE}/bin/switch-to-configuration test`;
  const number = generations.findLast((one) => one.system === system)?.generation;
  if (number === undefined) return `${system}/bin/switch-to-configuration test`;
  return `nix-env -p ${PROFILE} --switch-generation ${number} && ${PROFILE}/bin/switch-to-configuration switch`;
};

/** Its function takes the answer to `LINKS_COMMAND`, and resolves with undefined on any other system than NixOS. */
export const createActivationsReader = (link: Link) => {
  /** The links of each unit, by system. A system never changes, but the garbage collector may remove it. */
  const known = new Map<string, ReadonlyMap<string | undefined, Lines>>();
  const unitsOf = async (system: string, options: RunOptions) => {
    const words = ['find', `${system}/etc/systemd/system/`, '-type', 'l', '-printf', '%P %l\\n'];
    const ran = known.has(system) ? undefined : await link.run(words, options);
    if (ran?.ok && ran.exitCode === 0 && !ran.truncated) {
      const lines = linesOf(ran.stdout).toSorted();
      known.set(
        system,
        Map.groupBy(lines, (line) => UNIT_LINK.exec(line)?.[1]),
      );
    }
    return known.get(system);
  };
  const compare = async (from: string, to: string, options: RunOptions): Promise<Activation['units']> => {
    const [old, now] = [await unitsOf(from, options), await unitsOf(to, options)];
    if (old === undefined || now === undefined) return undefined;
    const changed = [...now].flatMap(([unit, links]) =>
      unit && `${links}` !== `${old.get(unit)}` ? unit : [],
    );
    return { changed, dropped: [...old.keys()].flatMap((unit) => (unit && !now.has(unit) ? unit : [])) };
  };

  return async (lines: Lines, sinceMs: number, options: RunOptions) => {
    const links = lines.flatMap(linkIn);
    const named = (name: string) => links.find((one) => one.name === name);
    const [booted, current] = [named('booted-system'), named('current-system')];
    if (booted === undefined || current === undefined) return undefined;
    const generations = links
      .filter((one) => one.generation > 0)
      .toSorted((a, b) => a.generation - b.generation);
    const numberOf = (system: string) =>
      generations.findLast((one) => one.system === system)?.generation ?? 0;
    const journal = await queryJournal(link, { ...QUERY, signal: options.signal });
    const { switches, boots, oldestMs } = historyIn(journal ?? '', generations);
    const runs = [...boots, ...switches, booted, current]
      .filter(({ system }) => SYSTEM.test(system))
      .sort(byTime);
    const activations: Activation[] = [];
    for (const [index, { system, atMs }] of runs.entries()) {
      const before = runs[index - 1];
      if (before === undefined || atMs < sinceMs) continue;
      // Where the journal does not reach, a generation that was made in between may have run, or not.
      const unseen = generations.filter(
        (one) => one.atMs > before.atMs && one.atMs < Math.min(atMs, oldestMs),
      );
      const isSure = unseen.every((one) => one.system === system);
      if (isSure && before.system === system) continue;
      const units = isSure ? await compare(before.system, system, options) : undefined;
      const canUndo = units && runs.slice(index).every((later) => later.system === system);
      activations.push({
        kind: 'activation',
        atMs,
        to: numberOf(system),
        ...(units && { from: numberOf(before.system), units }),
        ...(canUndo && { undo: commandTo(before.system, generations, named('system')?.system) }),
      });
    }
    return { activations, switches, linkedMs: current.atMs };
  };
};
