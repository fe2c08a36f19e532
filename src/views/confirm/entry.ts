/** Defines an entry of the confirmation, and helpers to build entries. */

import type { Tone } from '../../hooks/screen/theme.ts';
import type { Plan } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { plural, sentenceList } from '../../model/text/durations.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import type { Topology } from '../../model/topology.ts';

export const LABEL_COLUMNS = 14;
/** Below this width there are no labels, and votes are described briefly. */
export const NARROW = 54;

export type Entry = { readonly label: string; readonly text: string; readonly tone: Tone };

/** How much is said: everything; less if rows are few; or the minimum, most important first. */
export type Detail = 'full' | 'short' | 'brief';

/** Lists units. Services are always named; first-boot steps, which have done their work, only if the line has space. */
export const unitsText = (units: readonly string[], topology: Topology, columns: number): string => {
  const all = sentenceList(units.map(unitLabel));
  const services = units.filter((unit) => serviceByUnit(topology, unit) !== undefined);
  const steps = units.length - services.length;
  if (all.length <= columns || steps === 0) return all;
  return sentenceList([...services.map(unitLabel), plural(steps, 'first-boot step')]);
};

/** Most steps have no documented duration, because they are quick. */
export const tookText = ({ expectedMs }: Pick<Plan, 'expectedMs'>): string =>
  expectedMs === 0 ? '' : `. Takes about ${spanText(expectedMs)}`;

/** `10 s`, `3 min`. */
const spanText = (ms: number): string =>
  ms < 120_000 ? `${Math.round(ms / 1000)} s` : `${Math.round(ms / 60_000)} min`;

export const listed = (label: string, texts: readonly string[], tone: Tone): readonly Entry[] =>
  texts.map((text, index) => ({ label: index === 0 ? label : '', text, tone }));

export const plainWhen = (label: string, text: string | undefined, tone: Tone = 'plain'): readonly Entry[] =>
  text === undefined ? [] : [{ label, text, tone }];

/** The commands in the order in which they run. The last one is what was asked for; those before it prepare it. */
export const commandEntries = ({ commandLines }: Pick<Plan, 'commandLines'>): readonly Entry[] =>
  commandLines.map((text, index) =>
    index === commandLines.length - 1
      ? { label: 'runs', text, tone: 'strong' }
      : { label: 'first', text, tone: 'plain' },
  );

/** True for the command that was asked for, which a small screen shows before all others. */
export const isAskedFor = ({ tone }: Entry): boolean => tone === 'strong';

/** The labels of what is read first: a refusal, then hazards, what users lose, then the votes. */
const READ_FIRST: readonly (readonly string[])[] = [
  ['refused', 'possible'],
  ['hazard'],
  ['meanwhile', 'afterwards', 'users'],
  ['quorum'],
];

/** Moves what is read first to the top. An entry without a label stays below the one before it. */
export const inReadingOrder = (entries: readonly Entry[]): readonly Entry[] => {
  const ranks: number[] = [];
  for (const { label } of entries) {
    const rank = label === '' ? ranks.at(-1) : READ_FIRST.findIndex((labels) => labels.includes(label));
    ranks.push(rank ?? -1);
  }
  return [...READ_FIRST.keys(), -1].flatMap((rank) => entries.filter((_, index) => ranks[index] === rank));
};
