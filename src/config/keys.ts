/** Reads the blocks `keys`, which assigns keys to commands, and `commands`, the operator's own. Checks their keys. */

import { type OwnCommand, REBOOT } from '../model/actions/own-command.ts';
import { BINDINGS } from '../state/keys/bindings.ts';
import { readChord } from '../state/keys/chords.ts';
import { keyFaults, remappable } from '../state/keys/remap.ts';
import { ownBinding } from '../state/keys/tables/own.ts';
import { ownKey } from '../state/own-commands.ts';
import type { ConfigFile } from './schema.ts';
import { suggestName } from './topology/names.ts';
import { checkAmong } from './topology/references.ts';
import type { Report } from './topology/source.ts';
import type { Config } from './types.ts';

const COMMANDS = remappable(BINDINGS);
const NONE = 'none';
/** YAML gives a lone `!`, `&` or `*` a meaning of its own. */
const QUOTED = 'write the key in quotes: "!"';

/** Returns the keys of each command. Reports invalid keys, keys that cannot be assigned and conflicts. */
export const readKeys = (
  { keys: written = {}, commands = [] }: ConfigFile,
  own: readonly OwnCommand[],
  report: Report,
): Config['ui']['keys'] => {
  const keys = new Map<string, readonly string[]>();
  /** Commands with invalid keys; they are left out of the search for conflicts. */
  const invalid = new Set<string>();
  for (const [command, value] of Object.entries(written)) {
    if (!COMMANDS.includes(command)) {
      report(
        ['keys', command],
        `there is no command ${command} whose key could be chosen`,
        suggestName(command, COMMANDS),
      );
      continue;
    }
    const isList = Array.isArray(value);
    const chords: string[] = [];
    const texts = value === NONE ? [] : [value].flat().map(String);
    for (const [index, text] of texts.entries()) {
      const fault = (message: string, remedy: string): void => {
        invalid.add(command);
        report(isList ? ['keys', command, index] : ['keys', command], `"${text}" ${message}`, remedy);
      };
      const read = readChord(text);
      if (!read.ok) fault(read.message, text === '' ? QUOTED : read.remedy);
      else if (chords.includes(read.chord)) fault('is listed twice', 'remove it');
      else chords.push(read.chord);
    }
    keys.set(command, chords);
  }
  const places = new Map<string, readonly (string | number)[]>();
  for (const [index, { name, key }] of commands.entries()) {
    const [read, at] = [readChord(String(key)), ['commands', index, 'key']];
    places.set(ownKey(name), at);
    if (read.ok) keys.set(ownKey(name), [read.chord]);
    else report(at, `"${key}" ${read.message}`, key === '' ? QUOTED : read.remedy);
  }
  const known = [...BINDINGS, ...own.map(ownBinding)].filter(({ command }) => !invalid.has(command));
  const readable = new Map([...keys].filter(([command]) => !invalid.has(command)));
  for (const { command, index, message, remedy } of keyFaults(known, readable)) {
    const place = Array.isArray(written[command]) && index !== undefined ? [index] : [];
    report(places.get(command) ?? ['keys', command, ...place], message, remedy);
  }
  return keys;
};

const READ_TIMEOUT_MS = 10_000;
const CHANGE_TIMEOUT_MS = 120_000;

/** Reads the `commands` block. `known` lists the services; it is undefined if discovery may still find more. */
export const readCommands = (
  written: NonNullable<ConfigFile['commands']>,
  known: readonly string[] | undefined,
  report: Report,
): readonly OwnCommand[] =>
  written.map(({ name, run, changes, services = [], oneNode = false, reboots = false, timeout }, index) => {
    const at = ['commands', index];
    if (written.findIndex((other) => other.name === name) < index)
      report([...at, 'name'], `there are two commands ${name}`, 'give each its own name');
    for (const [place, service] of services.entries())
      if (known !== undefined) checkAmong('service', service, known, [...at, 'services', place], report);
    if (reboots && (!changes || services.length > 0))
      report([...at, 'reboots'], 'a reboot changes the whole node', 'write changes: true, and no services');
    const timeoutMs = timeout ?? (reboots ? REBOOT.timeoutMs : changes ? CHANGE_TIMEOUT_MS : READ_TIMEOUT_MS);
    return { name, services, run, changes, oneNode, reboots, timeoutMs };
  });
