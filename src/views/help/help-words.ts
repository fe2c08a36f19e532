/** Chooses what the help says: which keys work beneath it, what each does, and what the marks mean. */
import type { Verdict } from '../../model/cluster.ts';
import type { Binding } from '../../state/keys/binding.ts';
import {
  availability,
  bindingsOf,
  hiddenBy,
  liveBindings,
  titleOf,
  withKeyLabels,
} from '../../state/keys/bindings.ts';
import { chordLabel } from '../../state/keys/chords.ts';
import { INPUTS } from '../../state/keys/remap.ts';
import type { AppState } from '../../state/state.ts';
import { topFrame } from '../../state/state.ts';

export const MEANINGS: readonly (readonly [Verdict, string])[] = [
  ['ok', 'every check passes'],
  ['degraded', 'it answers, but wrongly or too slowly'],
  ['starting', 'no answer yet, within its expected start time'],
  ['late', 'still starting after twice that time'],
  ['down', 'it fails, and no dependency explains why'],
  ['blocked', 'it fails because a dependency fails; that dependency is named'],
  ['unknown', 'no data, old data, or its node does not answer'],
];

/** The state as the view beneath the help sees it. */
const beneath = (state: AppState): AppState => {
  const [first, ...rest] = state.ui.stack;
  if (topFrame(state.ui).view !== 'help') return state;
  return { ...state, ui: { ...state.ui, stack: [first, ...rest.slice(0, -1)] } };
};

export type KeyHelp = {
  /** Unique in its section. */
  readonly id: string;
  readonly labels: readonly string[];
  /** One or two words. */
  readonly title: string;
  /** What the key does, and why it is off now. */
  readonly sentences: string;
  readonly isOn: boolean;
};

type KeySection = { readonly title: string; readonly keys: readonly KeyHelp[] };

const keySection = (
  title: string,
  bindings: readonly Binding[],
  state: AppState,
  ascii: boolean,
): KeySection => ({
  title,
  keys: bindings.map((binding, index) => {
    const available = availability(state, binding);
    const help = withKeyLabels(state, binding.help, ascii);
    return {
      id: `${binding.command} ${index}`,
      labels: binding.chords.map((chord) => chordLabel(chord, ascii)),
      title: titleOf(state, binding),
      sentences: available === true ? help : `${help} Off now: ${available}.`,
      isOn: available === true,
    };
  }),
});

const liveKeys = (state: AppState): Readonly<Record<'here' | 'everywhere', readonly Binding[]>> => {
  const live = liveBindings(state);
  const here = live.filter(({ scopes }) => !scopes.includes('view'));
  const everywhere = live.filter((binding) => binding.scopes.includes('view') && !hiddenBy(here, binding));
  return { here, everywhere };
};

/** Two keys may do the same, as `q` and Ctrl-C do: one is enough for the card. */
const distinct = (bindings: readonly Binding[]): readonly Binding[] =>
  bindings.filter(
    (binding) =>
      binding === bindings.find(({ title, chords }) => title === binding.title && chords.length > 0),
  );

/** The tabs show the keys of the views. */
const isNoTab = ({ kind }: Binding): boolean => kind !== 'tab';

/** The keys that work in the view beneath the help. */
export const cardSections = (state: AppState, ascii: boolean): readonly KeySection[] => {
  const under = beneath(state);
  const { here, everywhere } = liveKeys(under);
  return [
    keySection('In this view', distinct(here), under, ascii),
    keySection('Everywhere', distinct(everywhere.filter(isNoTab)), under, ascii),
  ].filter(({ keys }) => keys.length > 0);
};

/** The keys of the card, those of the help itself, and those of inputs and confirmations. */
export const allSections = (state: AppState, ascii: boolean): readonly KeySection[] => {
  const under = beneath(state);
  const { here, everywhere } = liveKeys(under);
  const own = bindingsOf(state).filter(
    (binding) => binding.scopes.includes('help') && !here.includes(binding),
  );
  const asked = bindingsOf(state)
    .filter(({ scopes }) => scopes.length > 0 && scopes.every((scope) => INPUTS.includes(scope)))
    .map((binding): Binding => ({ ...binding, enabled: () => true }));
  return [
    keySection('In this view', here, under, ascii),
    keySection('Everywhere', everywhere, under, ascii),
    keySection('In the help', own, under, ascii),
    keySection('While typing, and when asked to confirm', asked, under, ascii),
  ];
};
