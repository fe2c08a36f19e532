/** Defines a row of the key table: a command with its keys, its texts, its precondition and its effect. */
import type { StateChange } from '../outcome.ts';
import type { AppState, ViewId } from '../state.ts';
import type { Chord } from './chords.ts';

/** The inputs and dialogs. While one is open, it hides the keys of the view. */
export const INPUT_SCOPES = [
  'filter',
  'palette',
  'command-line',
  'logs-search',
  'confirm',
  'confirm-typed',
  'confirm-reason',
  'confirm-changed',
] as const;

/** Where a key works. `view` means every view. */
export type Scope = 'view' | ViewId | (typeof INPUT_SCOPES)[number];

export type KeyRow<Name extends string = string> = {
  /** Empty if only the palette has the command. In all views, a chord belongs to one command. */
  readonly chords: readonly Chord[];
  /** An earlier release left this key free, so a configuration may use it. The command then has no key. */
  readonly isKeyOptional?: true;
  readonly command: Name;
  readonly scopes: readonly Scope[];
  /**
   * `move`: a navigation key, which the palette lists only if it is unbound. `tab`: a key that opens a view with a tab.
   */
  readonly kind?: 'move' | 'tab';
  /** The short label in the footer. The palette searches this text, too. */
  readonly title: string;
  /** Other words by which people look for the command in the palette. */
  readonly synonyms?: readonly string[];
  /** Replaces the title in some states, so that a key that toggles something is named after what it would do. */
  readonly titleNow?: (state: AppState) => string | false | undefined;
  /** Text in the help: one sentence; `{restart}` is replaced by the key of that command. */
  readonly help: string;
  /** The command changes the cluster: it is off in read-only mode. */
  readonly risk?: true;
  /** The key works only while the past is shown. */
  readonly past?: true;
  /** The tabs, the footer, the help and the palette list the command only while this holds. */
  readonly when?: (state: AppState) => boolean;
  /** When the footer lists the key, if it is enabled: always, only in the past, or when the function returns true. */
  readonly footer?: true | 'past' | ((state: AppState) => boolean);
  /** True, or why the key is off now; the text may name keys as in `help`. */
  readonly enabled?: (state: AppState) => true | string;
  /** Runs the command. Several rows may have the same command, and then each runs in its own views. */
  readonly run: (state: AppState) => StateChange;
};

/**
 * Builds `enabled` and `run` for a command that needs something to act on. `find` returns that, or the reason why the
 * key is off.
 */
export const commandWithTarget = <Found extends object>(
  find: (state: AppState) => Found | string,
  run: (state: AppState, target: Found) => StateChange,
): Pick<KeyRow, 'enabled' | 'run'> => ({
  enabled: (state) => {
    const target = find(state);
    return typeof target === 'string' ? target : true;
  },
  run: (state) => {
    const target = find(state);
    return typeof target === 'string' ? state : run(state, target);
  },
});

/** The views that are lists with a selected row. */
export const LIST_VIEWS = ['tree', 'nodes', 'events', 'units'] as const;
