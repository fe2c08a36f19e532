/** Reads two blocks of the configuration: `keys` rebinds built-in commands, and `commands` defines custom ones. */

import { type CustomCommand, REBOOT } from '../model/actions/custom-command.ts';
import { customCommandKey } from '../state/custom-commands.ts';
import { BINDINGS } from '../state/keys/bindings.ts';
import { readChord } from '../state/keys/chords.ts';
import { keyFaults, remappable, withoutTakenDefaults } from '../state/keys/remap.ts';
import { customCommandBinding } from '../state/keys/tables/custom-commands.ts';
import type { ConfigFile } from './schema.ts';
import { suggestName } from './topology/names.ts';
import type { Report } from './topology/parse-yaml.ts';
import { reportIfUnknown } from './topology/references.ts';
import type { Config } from './types.ts';

const COMMANDS = remappable(BINDINGS);
/** The commands of earlier releases, each with what replaces it. Their keys must not keep the console from opening. */
const REMOVED_COMMANDS: ReadonlyMap<string, string> = new Map([
  ['reboot-all', 'give the key to reboot, which reboots the marked nodes, or those of the selected row'],
]);
const NONE = 'none';
/** YAML gives a lone `!`, `&` or `*` a meaning of its own. */
const QUOTE_REMEDY = 'write the key in quotes: "!"';

/** Parses the key or list of keys of one command. Invalid and repeated keys are reported and left out. */
const readChords = (command: string, value: NonNullable<ConfigFile['keys']>[string], report: Report) => {
  const chords: string[] = [];
  const texts = value === NONE ? [] : [value].flat().map(String);
  for (const [index, text] of texts.entries()) {
    const path = Array.isArray(value) ? ['keys', command, index] : ['keys', command];
    const parsed = readChord(text);
    if (!parsed.ok) report(path, `"${text}" ${parsed.message}`, text === '' ? QUOTE_REMEDY : parsed.remedy);
    else if (chords.includes(parsed.chord)) report(path, `"${text}" is listed twice`, 'remove it');
    else chords.push(parsed.chord);
  }
  return { chords, isValid: chords.length === texts.length };
};

/** Adds the keys of the custom commands to `keys`, and returns the path of each in the file. */
const addCustomKeys = (
  keys: Map<string, readonly string[]>,
  commands: NonNullable<ConfigFile['commands']>,
  report: Report,
) => {
  const customKeyPaths = new Map<string, readonly (string | number)[]>();
  for (const [index, { name, key }] of commands.entries()) {
    const parsed = readChord(String(key));
    const path = ['commands', index, 'key'];
    customKeyPaths.set(customCommandKey(name), path);
    if (parsed.ok) keys.set(customCommandKey(name), [parsed.chord]);
    else report(path, `"${key}" ${parsed.message}`, key === '' ? QUOTE_REMEDY : parsed.remedy);
  }
  return customKeyPaths;
};

/**
 * Returns the keys of each command. Reports invalid keys, keys that cannot be assigned and conflicts. `note` is for a
 * problem that does not make the configuration invalid.
 */
export const readKeys = (
  { keys: keySettings = {}, commands = [] }: ConfigFile,
  customCommands: readonly CustomCommand[],
  report: Report,
  note: Report,
): Config['ui']['keys'] => {
  const keys = new Map<string, readonly string[]>();
  /** Commands with invalid keys; they are left out of the search for conflicts. */
  const invalidCommands = new Set<string>();
  for (const [command, value] of Object.entries(keySettings)) {
    const replacement = REMOVED_COMMANDS.get(command);
    if (replacement !== undefined) {
      note(['keys', command], `the command ${command} no longer exists, so its key is ignored`, replacement);
      continue;
    }
    if (!COMMANDS.includes(command)) {
      report(
        ['keys', command],
        `there is no command ${command} whose key could be chosen`,
        suggestName(command, COMMANDS),
      );
      continue;
    }
    const { chords, isValid } = readChords(command, value, report);
    if (!isValid) invalidCommands.add(command);
    keys.set(command, chords);
  }
  const customKeyPaths = addCustomKeys(keys, commands, report);
  const bindings = [...BINDINGS, ...customCommands.map(customCommandBinding)].filter(
    ({ command }) => !invalidCommands.has(command),
  );
  const validKeys = withoutTakenDefaults(
    bindings,
    new Map([...keys].filter(([command]) => !invalidCommands.has(command))),
  );
  for (const { command, index, message, remedy } of keyFaults(bindings, validKeys)) {
    const indexPath = Array.isArray(keySettings[command]) && index !== undefined ? [index] : [];
    report(customKeyPaths.get(command) ?? ['keys', command, ...indexPath], message, remedy);
  }
  return validKeys;
};

const READ_TIMEOUT_MS = 10_000;
const CHANGE_TIMEOUT_MS = 120_000;

/** Reads the `commands` block. `serviceNames` lists the services; it is undefined if discovery may still find more. */
export const readCommands = (
  entries: NonNullable<ConfigFile['commands']>,
  serviceNames: readonly string[] | undefined,
  report: Report,
): readonly CustomCommand[] =>
  entries.map(({ name, run, changes, services = [], oneNode = false, reboots = false, timeout }, index) => {
    const path = ['commands', index];
    if (entries.findIndex((other) => other.name === name) < index)
      report([...path, 'name'], `there are two commands ${name}`, 'give each its own name');
    for (const [serviceIndex, service] of services.entries())
      if (serviceNames !== undefined)
        reportIfUnknown('service', service, serviceNames, [...path, 'services', serviceIndex], report);
    if (reboots && (!changes || services.length > 0))
      report([...path, 'reboots'], 'a reboot changes the whole node', 'write changes: true, and no services');
    const defaultMs = changes ? CHANGE_TIMEOUT_MS : READ_TIMEOUT_MS;
    const timeoutMs = timeout ?? (reboots ? REBOOT.timeoutMs : defaultMs);
    return { name, services, run, changes, oneNode, reboots, timeoutMs };
  });
