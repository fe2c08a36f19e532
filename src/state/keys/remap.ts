/** Applies the operator's own keys to the key table, and checks them. */
import type { KeyMap } from '../state.ts';
import type { Binding, Scope } from './binding.ts';
import { type Chord, chordLabel } from './chords.ts';

/** Scopes of an open input or confirmation. */
export const INPUTS: readonly Scope[] = [
  'filter',
  'palette',
  'logs-search',
  'confirm',
  'confirm-typed',
  'confirm-reason',
];

/**
 * True for keys that cannot be changed: answers to a confirmation, text editing, and the way out. They are the same on
 * every console, so that nobody says yes by mistake on an unfamiliar one.
 */
export const isFixed = ({ scopes }: Binding): boolean => scopes.some((scope) => INPUTS.includes(scope));

/** Default keys that the configuration may give to another command without a clash: each has another way beside it. */
const SPARE: readonly Chord[] = ['tab', 'shift-tab', 'ctrl-d', 'ctrl-u', 'f1'];

/** The table with the configured `keys`. Commands whose keys were all removed are dropped; those without any stay. */
export const withKeys = (table: readonly Binding[], keys: KeyMap | undefined): readonly Binding[] => {
  if (keys === undefined || keys.size === 0) return table;
  const taken = [...keys.values()].flat().filter((chord) => SPARE.includes(chord));
  return table.flatMap((binding) => {
    if (isFixed(binding)) return binding;
    const chords = keys.get(binding.command);
    if (chords !== undefined) return chords.length === 0 ? [] : { ...binding, chords };
    const left = binding.chords.filter((chord) => !taken.includes(chord));
    return left.length === binding.chords.length ? binding : { ...binding, chords: left };
  });
};

/** A fault in a command's configured keys; `index` is the position in its list. */
type KeyFault = {
  readonly command: string;
  readonly index?: number;
  readonly message: string;
  readonly remedy: string;
};

/** True when the binding is active in this view. */
const isLiveIn = (binding: Binding, view: Scope): boolean =>
  binding.scopes.includes(view) || binding.scopes.includes('view');

type Pair = { readonly near: Binding; readonly far: Binding; readonly view: Scope; readonly chord: Chord };

/** Finds pairs of different commands on one chord in one view. Bindings of the view itself have precedence. */
const pairsOf = (table: readonly Binding[]): readonly Pair[] => {
  const own = table.filter((binding) => !isFixed(binding));
  const views = [...new Set(own.flatMap(({ scopes }) => scopes))];
  return views.flatMap((view) => {
    const live = own.filter((binding) => isLiveIn(binding, view));
    return live.flatMap((near) =>
      live
        .filter(
          (far) =>
            far.command !== near.command &&
            (near.scopes.includes(view) || !far.scopes.includes(view)) &&
            // Two bindings with the same precedence make one pair, not two.
            !(
              near.scopes.includes(view) === far.scopes.includes(view) &&
              live.indexOf(far) < live.indexOf(near)
            ),
        )
        .flatMap((far) =>
          near.chords
            .filter((chord) => far.chords.includes(chord))
            .map((chord) => ({ near, far, view, chord })),
        ),
    );
  });
};

const sameCommands = (one: Pair, other: Pair): boolean =>
  one.view === other.view && one.near.command === other.near.command && one.far.command === other.far.command;

const VIEWS: Readonly<Partial<Record<Scope, string>>> = {
  view: 'every view',
  'first-boot': 'first boot',
  'what-if': 'what if',
};

/** Finds keys given to two commands in the same view, unless the default table already hides one of the two. */
const clashes = (table: readonly Binding[], keys: KeyMap): readonly KeyFault[] => {
  const meant = pairsOf(table);
  const order = [...keys.keys()];
  const found = pairsOf(withKeys(table, keys))
    .filter((pair) => !meant.some((other) => sameCommands(pair, other)))
    .map(({ near, far, view, chord }) => {
      // Reports the command that was configured last: its key was already in use.
      const [at, other] =
        order.indexOf(near.command) > order.indexOf(far.command)
          ? [near.command, far.command]
          : [far.command, near.command];
      return { at, other, view, chord };
    });
  const kinds = new Map(found.map((one) => [`${one.at} ${one.other} ${one.chord}`, one]));
  return [...kinds].map(([kind, { at, other, chord }]) => {
    const views = found
      .filter((one) => `${one.at} ${one.other} ${one.chord}` === kind)
      .map(({ view }) => view);
    // A clash that exists in every view is reported once.
    const where = views.includes('view') ? ['view' as const] : [...new Set(views)];
    return {
      command: at,
      index: keys.get(at)?.indexOf(chord) ?? 0,
      message: `${chordLabel(chord)} is the key of ${other}, too, in ${where.map((view) => VIEWS[view] ?? view).join(', ')}`,
      remedy: `choose another key, or give ${other} another one, or none`,
    };
  });
};

/** A command that changes the cluster must not share the key that confirms: pressed twice, it would run. */
const lethal = (table: readonly Binding[], keys: KeyMap): readonly KeyFault[] => {
  // Only the first `confirm` binding runs the plan; the others just explain which key does.
  const yes =
    table.find(({ command, scopes }) => command === 'confirm' && scopes.includes('confirm'))?.chords ?? [];
  const acting = new Set(table.flatMap(({ command, risk }) => (risk === true ? [command as string] : [])));
  return [...keys].flatMap(([command, chords]) =>
    chords.flatMap((chord, index) =>
      acting.has(command) && yes.includes(chord)
        ? [
            {
              command,
              index,
              message: `${chordLabel(chord)} answers the confirmation that ${command} asks: pressed twice, it would run`,
              remedy: 'choose another key',
            },
          ]
        : [],
    ),
  );
};

/** All faults of the configured keys. */
export const keyFaults = (table: readonly Binding[], keys: KeyMap): readonly KeyFault[] =>
  // The search for clashes compares the whole table with itself, which a start without own keys need not wait for.
  keys.size === 0 ? [] : [...lethal(table, keys), ...clashes(table, keys)];

/** The commands whose keys can be configured. */
export const remappable = (table: readonly Binding[]): readonly string[] => [
  ...new Set(table.filter((binding) => !isFixed(binding)).map(({ command }) => command)),
];
