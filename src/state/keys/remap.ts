/** Applies the operator's own keys to the key table, and checks them. */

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
const sharedViews = (one: KeyRow, other: KeyRow): readonly Scope[] =>
  one.scopes.includes('view')
    ? other.scopes
    : one.scopes.filter((view) => other.scopes.includes(view) || other.scopes.includes('view'));

/** Finds keys given to two commands in the same view. The one that was configured last is at fault. */
const clashes = (table: readonly KeyRow[], keys: KeyMap): readonly KeyFault[] => {
  const rows = Map.groupBy(
    withKeys(table, keys).filter((row) => !isFixed(row)),
    ({ command }) => command,
  );
  const order = [...keys.keys()];
  return [...keys].flatMap(([command, chords], place) =>
    chords.flatMap((chord, index) =>
      [...rows].flatMap(([other, theirs]) => {
        const views = theirs
          .filter((row) => row.chords.includes(chord) && order.indexOf(other) < place)
          .flatMap((row) => rows.get(command)?.flatMap((own) => sharedViews(own, row)) ?? []);
        if (views.length === 0) return [];
        const where = views.includes('view') ? 'every view' : [...new Set(views)].join(', ');
        const message = `${chordLabel(chord)} is the key of ${other}, too, in ${where}`;
        return {
          command,
          index,
          message,
          remedy: `choose another key, or give ${other} another one, or none`,
        };
      }),
    ),
  );
};

/** A command that changes the cluster must not share the key that confirms: pressed twice, it would run. */
const sharingYes = (table: readonly KeyRow[], keys: KeyMap): readonly KeyFault[] => {
  // Only the first `confirm` binding runs the plan; the others just explain which key does.
  const yes =
    table.find(({ command, scopes }) => command === 'confirm' && scopes.includes('confirm'))?.chords ?? [];
  const acting = new Set(table.flatMap(({ command, risk }) => (risk === true ? [command] : [])));
  return [...keys].flatMap(([command, chords]) =>
    chords.flatMap((chord, index) => {
      if (!acting.has(command) || !yes.includes(chord)) return [];
      const message = `${chordLabel(chord)} answers the confirmation that ${command} asks: pressed twice, it would run`;
      return { command, index, message, remedy: 'choose another key' };
    }),
  );
};

/** Validates the configured keys. Returns an empty list if none conflicts with another key. */
export const keyFaults = (table: readonly KeyRow[], keys: KeyMap): readonly KeyFault[] => [
  ...sharingYes(table, keys),
  ...clashes(table, keys),
];

export const remappable = (table: readonly KeyRow[]): readonly string[] => [
  ...new Set(table.filter((binding) => !isFixed(binding)).map(({ command }) => command)),
];
