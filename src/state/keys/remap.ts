/**
 * Applies the `keys` of the configuration to the key table, and reports conflicts among them. A chord is the name of a
 * key, such as `ctrl-x`. A scope is the view or input in which a key works, and the scope `view` means every view.
 */

import type { KeyMap } from '../state.ts';
import { INPUT_SCOPES, type KeyRow, type Scope } from './binding.ts';
import { chordLabel } from './chords.ts';

/** Scopes of an open input or confirmation. */
export const INPUTS: readonly Scope[] = INPUT_SCOPES;

/**
 * True for keys that cannot be remapped: answers to a confirmation, text editing, and quit. They are the same on every
 * console, so that nobody confirms by mistake on an unfamiliar one.
 */
export const isFixed = ({ scopes }: KeyRow): boolean => scopes.some((scope) => INPUTS.includes(scope));

/** The table with the configured `keys`. A command whose keys were all removed stays in the palette. */
export const withKeys = <Row extends KeyRow>(
  table: readonly Row[],
  keys: KeyMap | undefined,
): readonly Row[] => {
  if (keys === undefined || keys.size === 0) return table;
  return table.map((binding) => {
    const chords = keys.get(binding.command);
    return chords === undefined || isFixed(binding) ? binding : { ...binding, chords };
  });
};

/** A fault in a command's configured keys; `index` is the position in its list. */
type KeyFault = {
  readonly command: string;
  readonly index?: number;
  readonly message: string;
  readonly remedy: string;
};

/** The views in which both bindings are active. */
const sharedViews = (binding: KeyRow, other: KeyRow): readonly Scope[] =>
  binding.scopes.includes('view')
    ? other.scopes
    : binding.scopes.filter((view) => other.scopes.includes(view) || other.scopes.includes('view'));

/** Returns the configured keys, and no key for each command whose optional default key they use in the same view. */
export const withoutTakenDefaults = (table: readonly KeyRow[], keys: KeyMap): KeyMap => {
  const isTaken = (row: KeyRow): boolean =>
    table.some(
      (other) =>
        keys.get(other.command)?.some((chord) => row.chords.includes(chord)) &&
        sharedViews(row, other).length > 0,
    );
  const displaced = table.filter((row) => row.isKeyOptional && !keys.has(row.command) && isTaken(row));
  return new Map([...keys, ...displaced.map(({ command }) => [command, []] as const)]);
};

/** Finds keys given to two commands in the same view. The one that was configured last is at fault. */
const conflictsBetweenCommands = (table: readonly KeyRow[], keys: KeyMap): readonly KeyFault[] => {
  const rowsByCommand = Map.groupBy(
    withKeys(table, keys).filter((row) => !isFixed(row)),
    ({ command }) => command,
  );
  const configuredCommands = [...keys.keys()];
  return [...keys].flatMap(([command, chords], commandIndex) =>
    chords.flatMap((chord, index) =>
      [...rowsByCommand].flatMap(([otherCommand, otherRows]) => {
        const views = otherRows
          .filter(
            (row) => row.chords.includes(chord) && configuredCommands.indexOf(otherCommand) < commandIndex,
          )
          .flatMap(
            (row) => rowsByCommand.get(command)?.flatMap((commandRow) => sharedViews(commandRow, row)) ?? [],
          );
        if (views.length === 0) return [];
        const viewsText = views.includes('view') ? 'every view' : [...new Set(views)].join(', ');
        const message = `${chordLabel(chord)} is the key of ${otherCommand}, too, in ${viewsText}`;
        return {
          command,
          index,
          message,
          remedy: `choose another key, or give ${otherCommand} another one, or none`,
        };
      }),
    ),
  );
};

/** Finds commands that change the cluster and have the key that confirms. Pressed twice, such a key would run them. */
const conflictsWithConfirm = (table: readonly KeyRow[], keys: KeyMap): readonly KeyFault[] => {
  // Only the first `confirm` binding runs the plan; the others just explain which key does.
  const confirmChords =
    table.find(({ command, scopes }) => command === 'confirm' && scopes.includes('confirm'))?.chords ?? [];
  const riskyCommands = new Set(table.flatMap(({ command, risk }) => (risk === true ? [command] : [])));
  return [...keys].flatMap(([command, chords]) =>
    chords.flatMap((chord, index) => {
      if (!riskyCommands.has(command) || !confirmChords.includes(chord)) return [];
      const message = `${chordLabel(chord)} answers the confirmation that ${command} asks: pressed twice, it would run`;
      return { command, index, message, remedy: 'choose another key' };
    }),
  );
};

/** Validates the configured keys. Returns an empty list if none conflicts with another key. */
export const keyFaults = (table: readonly KeyRow[], keys: KeyMap): readonly KeyFault[] => [
  ...conflictsWithConfirm(table, keys),
  ...conflictsBetweenCommands(table, keys),
];

export const remappable = (table: readonly KeyRow[]): readonly string[] => [
  ...new Set(table.filter((binding) => !isFixed(binding)).map(({ command }) => command)),
];
