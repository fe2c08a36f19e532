/**
 * Builds and searches the entries of the command palette, the fuzzy finder that `:` opens. It lists the commands of
 * the current view, the places to go to (services, nodes and boot steps), and the commands for rows other than the
 * selected one. A verb is a kind of action that changes the cluster, such as restart.
 */

import type { ActionTarget } from '../../model/action.ts';
import { targetPhrase, verbPhrase } from '../../model/actions/action-name.ts';
import { REBOOT } from '../../model/actions/custom-command.ts';
import { isVerb, type Verb } from '../../model/actions/verbs.ts';
import { membersOf } from '../../model/lookup.ts';
import { parseResourceRef } from '../../model/resource-ref.ts';
import { parseClock } from '../../model/text/clock-time.ts';
import { fuzzySearch, type Hit } from '../../model/text/fuzzy.ts';
import { placedTargets } from '../../model/topology/targets.ts';
import { customCommandByKey, customCommandTargets, customCommandTitle } from '../custom-commands.ts';
import { oncePerState } from '../derived.ts';
import type { AppEvent, PaletteChoice } from '../events.ts';
import { jobSummariesOf } from '../job-summaries.ts';
import { withUi } from '../outcome.ts';
import { withDetailOf } from '../palette.ts';
import { resolveShellNode, rowVerb } from '../resolve-target.ts';
import { requestFor } from '../rollouts.ts';
import { selectedSubject } from '../rows.ts';
import { type AppState, isThisHost, type ResourceId } from '../state.ts';
import { subjectOf } from '../subjects.ts';
import { isUnnamedLevel } from '../tree/rows.ts';
import { timerJobRequest } from '../unit-commands.ts';
import { availability, type Binding, bindingsOf, type Command, liveBindings, titleOf } from './bindings.ts';
import type { Chord } from './chords.ts';
import { needsNoRunningAction, needsRecording } from './conditions.ts';

type PaletteEntry = {
  /** Stays the same as long as the entry's text does. */
  readonly id: string;
  readonly text: string;
  /** What the history recalls, if that is not `text`. */
  readonly historyText?: string;
  /** Kind of the entry, such as "view" or "service"; empty for an action. */
  readonly kind: string;
  /** The title of a command that changes the cluster. `text` begins with it. */
  readonly verb?: string;
  /** The key that does the same here. */
  readonly chord: Chord | undefined;
  readonly choice: PaletteChoice;
  /** True, or why the entry is off now. */
  readonly available: () => true | string;
};

export type PaletteHit = Hit<PaletteEntry>;

/** "chainfire on node02", "node02", "level 1"; undefined for rows without a name. */
const subjectLabel = (id: ResourceId | undefined): string | undefined => {
  const ref = parseResourceRef(id);
  if (ref?.kind === 'service') return ref.service;
  if (ref?.kind === 'level') return `level ${ref.level}`;
  return ref && 'node' in ref ? targetPhrase(ref) : undefined;
};

/** Joins the title of a command with the name of its row, as in "logs of iam on node02". */
const ROW_PHRASES: Partial<Record<Command | Verb, (title: string, row: string, state: AppState) => string>> =
  {
    logs: (title, row) => `${title} of ${row}`,
    shell: (title, row, state) => `${title} on ${row}${isThisHost(state) ? '' : ' (ssh)'}`,
  };

const withRow = (state: AppState, command: Command | Verb, title: string, row: string | undefined): string =>
  row === undefined ? title : (ROW_PHRASES[command]?.(title, row, state) ?? `${title} ${row}`);

const ON_SELECTED_ROW: readonly string[] = ['open', 'mark', 'logs', 'fold', 'unfold'] satisfies Command[];

/** Names what a command would act on: "chainfire on node02", "chainfire on 3 nodes". */
const targetLabelOf = (state: AppState, command: Command | Verb): string | undefined => {
  if (isVerb(command)) {
    const request = requestFor(state, command);
    return request && ('target' in request ? targetPhrase(request.target) : request.name);
  }
  const shell = command === 'shell' && resolveShellNode(state);
  if (typeof shell === 'object') return shell.node;
  return ON_SELECTED_ROW.includes(command) ? subjectLabel(selectedSubject(state)) : undefined;
};

/** `name` is the binding's command, or the verb that the `act` key would run. */
const entryText = (state: AppState, binding: Binding, name: Command | Verb): string => {
  const customCommand = name === 'reboot' ? REBOOT : customCommandByKey(state, name);
  if (customCommand !== undefined)
    return customCommandTitle(customCommand, customCommandTargets(state, customCommand));
  return withRow(state, name, titleOf(state, binding), targetLabelOf(state, name));
};

/** Returns " (deps)" for a command whose synonym begins with the first typed word, so that the search finds it. */
const synonymNote = ({ synonyms = [] }: Binding, typed: string): string => {
  const [firstWord = ''] = typed.toLowerCase().split(' ');
  const synonym = firstWord.length > 1 && synonyms.find((word) => word.startsWith(firstWord));
  return synonym ? ` (${synonym})` : '';
};

const NAVIGATION: readonly Command[] = ['open', 'back', 'close', 'fold', 'unfold', 'next-problem'];

/** True for a navigation command that has a key. The palette lists only those that nothing else reaches. */
const repeatsNavigationKey = ({ kind, command, chords, risk }: Binding): boolean =>
  chords.length > 0 && !risk && (kind === 'move' || NAVIGATION.includes(command));

/** Returns the entries for the commands of the current view. Those that open another view come last. */
const keyEntries = (state: AppState, typed: string): readonly PaletteEntry[] => {
  const activeBindings = liveBindings(state);
  // The `act` key runs the verb that suits the row. On a timer it runs the timer's job, and keeps its own entry.
  const verb = timerJobRequest(state) ? 'act' : rowVerb(state);
  const entries = activeBindings
    .filter((binding) => !repeatsNavigationKey(binding))
    // The tabs are on the screen already, but a view can still be found by its name.
    .filter(({ kind, chords }) => typed !== '' || kind !== 'tab' || chords.length === 0)
    // The entry of the `act` key replaces that of its verb.
    .filter(({ command }) => command === 'act' || command !== verb)
    .map((binding): PaletteEntry => {
      const name = binding.command === 'act' ? verb : binding.command;
      const label = entryText(state, binding, name);
      return {
        id: `${name} ${label}`,
        text: `${label}${synonymNote(binding, typed)}`,
        historyText: label,
        kind: binding.kind === 'tab' || ['next-steps', 'impact'].includes(binding.command) ? 'view' : '',
        verb: binding.risk && titleOf(state, binding),
        chord: state.mode.keys?.get(name)?.[0] ?? binding.chords[0],
        choice: { kind: 'command', command: binding.command },
        // Unlike Ctrl-C, a chosen entry does not leave a running action behind.
        available: () =>
          binding.command === 'quit' ? needsNoRunningAction(state) : availability(state, binding),
      };
    });
  return [...entries.filter(({ kind }) => kind === ''), ...entries.filter(({ kind }) => kind !== '')];
};

/** Every possible target of an action or a log: instances, steps and nodes. */
const allTargets = ({ topology, inventory }: AppState): readonly ActionTarget[] => [
  ...placedTargets(inventory, [...topology.services, ...topology.firstBoot.steps]),
  ...inventory.nodes.map(({ name: node }): ActionTarget => ({ kind: 'node', node })),
];

const placeEntry = (to: ResourceId, label: string, kind: string): PaletteEntry => ({
  id: `go ${to}`,
  text: label,
  kind,
  chord: undefined,
  choice: { kind: 'go', to },
  available: () => true,
});

const KIND_LABELS = { instance: 'service', step: 'step', node: 'node' } as const;

/** Entries for places to go to: services and nodes first, then instances and steps. */
const placeEntries = (state: AppState): readonly PaletteEntry[] => {
  const targets = allTargets(state);
  const entriesFor = (subset: readonly ActionTarget[]): readonly PaletteEntry[] =>
    subset.map((target) => placeEntry(subjectOf(target), targetPhrase(target), KIND_LABELS[target.kind]));
  return [
    ...state.topology.services.map(({ name }) => placeEntry(`service:${name}`, name, 'service')),
    ...entriesFor(targets.filter(({ kind }) => kind === 'node')),
    ...entriesFor(targets.filter(({ kind }) => kind !== 'node')),
    ...jobSummariesOf(state.cluster).flatMap(({ id, name, service }) =>
      service ? [] : placeEntry(id, name, 'job'),
    ),
    // A level without a name has no row in the tree, so this is the way to its page.
    ...state.topology.levels
      .filter((level) => isUnnamedLevel(state.topology, level))
      .map(({ number }) => placeEntry(`level:${number}`, `level ${number}`, 'level')),
  ];
};

/** The entries that replace this console with another: on a named cluster, or on another scenario of the demo. */
const switchEntries = (state: AppState): readonly PaletteEntry[] => {
  const entryFor =
    (kind: 'cluster' | 'scenario') =>
    (name: string): PaletteEntry => ({
      id: `${kind} ${name}`,
      text: `${kind} ${name}`,
      kind: kind === 'cluster' ? 'switch' : 'demo',
      chord: undefined,
      choice: { kind, name },
      available: () => needsNoRunningAction(state),
    });
  return [
    ...(state.otherClusters ?? []).map(entryFor('cluster')),
    ...(state.mode.scenarios ?? []).map(entryFor('scenario')),
  ];
};

/** Commands offered for targets other than the selected row. */
const COMMANDS_BY_TARGET_KIND: Readonly<Record<ActionTarget['kind'], readonly Command[]>> = {
  instance: ['restart', 'reload', 'logs', 'start', 'stop', 'reset-failed', 'kill'],
  step: ['act', 'logs'],
  node: ['logs', 'shell', 'reboot', 'bring-up', 'restart', 'start', 'stop', 'reset-failed'],
};

/** Returns entries such as "restart iam on node02" for every target, whichever row is selected. */
const otherTargetEntries = (state: AppState): readonly PaletteEntry[] => {
  const onDetailPage = bindingsOf(state).filter(({ scopes }) => scopes.includes('detail'));
  const bindings = new Map(onDetailPage.map((binding) => [binding.command, binding]));
  const entry = (command: Command, on: ResourceId, row: string) => {
    const binding = bindings.get(command);
    if (binding === undefined) return [];
    // The `act` key is offered only for steps, which it reruns.
    const [name, title] = command === 'act' ? ['rerun', verbPhrase('rerun')] : [command, binding.title];
    const label = withRow(state, command, title, row);
    return {
      id: `${name} ${label}`,
      text: label,
      kind: '',
      verb: binding.risk && title,
      chord: binding.chords[0],
      choice: { kind: 'command', command, on } as const,
      available: () => availability(withDetailOf(state, on), binding),
    };
  };
  return [
    // A reload is mostly meant for all nodes of a service.
    ...state.topology.services
      .filter(({ name }) => membersOf(state.cluster, name).length > 1)
      .flatMap(({ name }) => entry('reload', `service:${name}`, name)),
    ...allTargets(state).flatMap((target) =>
      COMMANDS_BY_TARGET_KIND[target.kind].flatMap((command) =>
        entry(command, subjectOf(target), targetPhrase(target)),
      ),
    ),
  ];
};

const WEIGHTS = { selectedRow: 1, place: 0.85, otherTarget: 0.7 };

/** Ranks equal matches: commands for the selected row first, then places, then commands for other targets. */
const weightOf = ({ choice }: PaletteEntry): number => {
  if (choice.kind !== 'command') return WEIGHTS.place;
  return choice.on === undefined ? WEIGHTS.selectedRow : WEIGHTS.otherTarget;
};

/** True if the match begins in the middle of a verb, as "top" does in "stop". Such a match is never intended. */
const startsInsideVerb = ({ item: { verb = '' }, positions: [first = 0] }: PaletteHit): boolean =>
  first > 0 && first < verb.length && !' -'.includes(verb[first - 1] ?? '');

/** True if only the target of a command matches, as in "restart iam on node02" for "iam node02". The place is meant. */
const matchesOnlyTarget = (
  { item: { choice, text }, positions: [first = 0] }: PaletteHit,
  placeTexts: ReadonlySet<string>,
): boolean =>
  choice.kind === 'command' &&
  [...text.slice(0, first).matchAll(/ /gu)].some(({ index }) => placeTexts.has(text.slice(index + 1)));

/** "@03:10" goes to that time of a recording. */
const timeHits = (state: AppState, text: string): readonly PaletteHit[] => {
  const ofDayMs = text.startsWith('@') ? parseClock(text.slice(1)) : undefined;
  if (ofDayMs === undefined) return [];
  const item: PaletteEntry = {
    id: text,
    text: `show ${text.slice(1)}`,
    historyText: text,
    kind: 'time',
    chord: undefined,
    choice: { kind: 'travel', ofDayMs },
    available: () => needsRecording(state),
  };
  return [{ item, positions: [] }];
};

/** The entries that match the typed text, best first; empty while the palette is closed. */
export const paletteHits = oncePerState((state): readonly PaletteHit[] => {
  const { palette } = state.ui;
  if (palette === undefined) return [];
  const isSearching = palette.text.trim() !== '';
  const withoutPalette = withUi(state, { palette: undefined });
  const { enabled = [], disabled = [] } = Object.groupBy(
    keyEntries(withoutPalette, palette.text.trim()),
    (entry) => (entry.available() === true ? 'enabled' : 'disabled'),
  );
  // A disabled entry still comes first if it matches better: Enter must explain it, not run another entry.
  const places = placeEntries(withoutPalette);
  const mainEntries = [...enabled, ...places, ...switchEntries(withoutPalette), ...disabled];
  // Without a search text, the list would contain every command for every target.
  const otherTargets = isSearching ? otherTargetEntries(withoutPalette) : [];
  const mainIds = new Set(mainEntries.map(({ id }) => id));
  const entries = [...mainEntries, ...otherTargets.filter(({ id }) => !mainIds.has(id))];
  const hits = fuzzySearch(palette.text, entries, ({ text }) => text, weightOf).filter(
    (hit) => !startsInsideVerb(hit),
  );
  const placeTexts = new Set(places.map(({ text }) => text));
  const { intended = [], incidental = [] } = Object.groupBy(hits, (hit) =>
    matchesOnlyTarget(hit, placeTexts) ? 'incidental' : 'intended',
  );
  return [...timeHits(state, palette.text.trim()), ...intended, ...incidental];
});

/** Index of the selected entry: the first until the cursor moves. */
export const paletteIndex = (state: AppState): number =>
  Math.max(
    0,
    paletteHits(state).findIndex(({ item }) => item.id === state.ui.palette?.selectedId),
  );

/** The event that selects the next (1) or the previous entry (-1). */
export const paletteStepEvent = (state: AppState, step: 1 | -1): AppEvent | undefined => {
  const hits = paletteHits(state);
  const index = paletteIndex(state);
  const next = hits[index + step] ?? hits[index];
  return next && { kind: 'palette-at', id: next.item.id };
};

/** Recalls an older choice, unless the cursor can still move up or that would replace a typed text. */
const recallEvent = (state: AppState): AppEvent | undefined => {
  const { palette, history } = state.ui;
  const position = ['', ...history.palette].indexOf(palette?.text ?? '');
  const text = paletteIndex(state) === 0 ? history.palette[position] : undefined;
  return text === undefined ? undefined : { kind: 'palette-recall', text };
};

/** The event of a palette key; undefined for a command that does not need the list. */
export const paletteEvent = (state: AppState, command: Command): AppEvent | undefined => {
  if (command === 'palette-up') return recallEvent(state) ?? paletteStepEvent(state, -1);
  if (command === 'palette-down') return paletteStepEvent(state, 1);
  if (command !== 'palette-choose') return undefined;
  const entry = paletteHits(state)[paletteIndex(state)]?.item;
  if (entry === undefined)
    return { kind: 'refused', reason: 'Nothing matches. Type fewer or other letters.' };
  const available = entry.available();
  return available === true
    ? { kind: 'chosen', choice: entry.choice, text: entry.historyText ?? entry.text }
    : { kind: 'refused', reason: available };
};
