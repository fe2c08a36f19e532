/** Defines an entry, which is one labelled line of the confirmation dialog, and helpers to build entries. */

import type { Tone } from '../../hooks/screen/theme.ts';
import type { Plan } from '../../model/action.ts';
import { targetName, unitLabel } from '../../model/actions/action-name.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import { plural, sentenceList } from '../../model/text/phrases.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import { stepByName } from '../../model/topology/graph.ts';
import type { Topology } from '../../model/topology.ts';

export const LABEL_COLUMNS = 14;

export type Entry = {
  readonly label: string;
  readonly text: string;
  readonly tone: Tone;
  /** The symbol that is shown instead of the label. */
  readonly marker?: 'check' | 'warning' | 'danger' | 'command' | 'none';
  /** The plan that the operator has read did not have this warning. */
  readonly isNew?: boolean;
};

/** A confirmation names at most this many targets in one entry. */
const NAMED_MAX = 12;

/** Both levels have every warning, of which the summary shows the worst. `full` adds the explanations, and each command as one would type it here. */
export type Detail = 'full' | 'brief';

/** Lists units. Services are always named; boot steps, which have done their work, only in full. */
export const unitsText = (units: readonly string[], topology: Topology, detail: Detail): string => {
  const serviceUnits = units.filter((unit) => stepByName(topology, unit) === undefined);
  const stepCount = units.length - serviceUnits.length;
  if (detail === 'full' || stepCount === 0) return sentenceList(units.map(unitLabel));
  return sentenceList([...serviceUnits.map(unitLabel), plural(stepCount, 'boot step')]);
};

/** Returns " It takes about 10 s.", with the verification; empty if that is not known, as for most quick steps. */
export const expectedDurationSentence = ({
  expectedMs,
  estimatedMs = expectedMs,
}: Pick<Plan, 'expectedMs' | 'estimatedMs'>): string =>
  estimatedMs === 0 ? '' : ` It takes about ${spanText(estimatedMs)}.`;

/** `10 s`, `3 min`. */
export const spanText = (ms: number): string =>
  ms < 120_000 ? `${Math.round(ms / 1000)} s` : `${Math.round(ms / 60_000)} min`;

/** Returns one entry for each text. Only the first entry has the label. */
export const labelledEntries = (label: string, texts: readonly string[], tone: Tone): readonly Entry[] =>
  texts.map((text, index) => ({ label: index === 0 ? label : '', text, tone }));

/** Removes the entry with this text. An entry that has continued it takes its label. */
export const withoutText = (entries: readonly Entry[], text: string | undefined): readonly Entry[] =>
  entries.flatMap((entry, index) => {
    if (entry.text === text) return [];
    const previous = entries[index - 1];
    return previous && previous.text === text && entry.label === ''
      ? { ...entry, label: previous.label }
      : entry;
  });

/** Returns one entry, or none if `text` is undefined. */
export const optionalEntry = (
  label: string,
  text: string | undefined,
  tone: Tone = 'plain',
): readonly Entry[] => (text === undefined ? [] : [{ label, text, tone }]);

/**
 * Returns the plan's main command, which is its last, up to the first unit after `--`: "node02$ sudo -n systemctl
 * restart -- chainfire.service +2 units".
 */
const shortCommand = ({ target, customCommand, commands }: Plan): string | undefined => {
  const argv = commands.at(-1);
  if (argv === undefined) return undefined;
  // The arguments of a user-defined command may mean anything, so it is never shortened.
  const end = customCommand || !argv.includes('--') ? argv.length : argv.indexOf('--') + 2;
  const units = end < argv.length ? ` +${plural(argv.length - end, 'unit')}` : '';
  return `${target.node}$ ${remoteCommand(argv.slice(0, end))}${units}`;
};

const commandEntry = (text: string, tone: Tone): Entry => ({ label: 'runs', text, tone, marker: 'command' });

/** Lists the first plan's commands in the order in which they run, and names the targets that get the same ones. */
const fullCommands = ([first, ...otherPlans]: readonly Plan[]): readonly Entry[] => {
  const { commandLines = [], unit } = first ?? {};
  const isSameUnit = otherPlans.every((plan) => plan.customCommand || plan.unit === unit);
  const names = otherPlans.map(({ target }) => (isSameUnit ? target.node : targetName(target)));
  const targets = names.length > NAMED_MAX ? plural(names.length, 'other') : sentenceList(names);
  return [
    ...commandLines.slice(0, -1).map((line) => commandEntry(line, 'plain')),
    ...commandLines.slice(-1).map((line) => commandEntry(line, 'strong')),
    ...optionalEntry('', otherPlans.length === 0 ? undefined : `The same will run on ${targets}.`),
  ];
};

/** Lists the commands of a rollout. In brief, only the main command of its first step is shown. */
export const commandEntries = ({ verb, steps }: RolloutPlan, detail: Detail): readonly Entry[] => {
  const plans = steps.map(({ plan }) => plan);
  const isFix = verb === 'fix';
  if (detail === 'full') {
    if (!isFix) return fullCommands(plans);
    // The steps of a fix run different commands, so each distinct main command is listed.
    const plansByCommand = Map.groupBy(plans, ({ commands }) => commands.at(-1)?.join(' '));
    return [...plansByCommand.values()].flatMap(fullCommands);
  }
  const command = plans[0] && shortCommand(plans[0]);
  const more = plans.length > 1 && !isFix ? `  +${plans.length - 1} more` : '';
  return optionalEntry('runs', command && `${command}${more}`, 'strong');
};
