/** The commands that change the cluster: one for each verb. */
import type { Verb } from '../../model/action.ts';
import { VERBS, verbs } from '../../model/actions/verbs.ts';
import type { Command, Row } from '../command-line/command.ts';
import { acting } from '../command-line/flags.ts';

const ACTION_EXITS: readonly Row[] = [
  ['0', 'done and healthy; with --dry-run: it could run'],
  ['1', 'it ran but failed, or is not healthy; or not all targets are done'],
  ['2', 'refused; nothing was sent'],
  ['3', 'result unknown: the connection was lost, or watching ended early'],
  ['64', 'wrong usage'],
  ['77', 'read-only or not confirmed; nothing was sent'],
  ['78', 'wrong configuration'],
  ['130, 143', 'a signal ended the watching; the action itself continues'],
];

const act = (verb: Verb): Command => ({
  usage: `plasmatop ${verb} ${verb === 'bring-up' ? 'NODE' : 'TARGET'}…`,
  help: verbs[verb].summary,
  flags: acting,
  words: Number.POSITIVE_INFINITY,
  offers: 'targets',
  examples: verbs[verb].examples as Command['examples'],
  exits: ACTION_EXITS,
});

export const actions = Object.fromEntries(VERBS.map((verb) => [verb, act(verb)])) as Record<Verb, Command>;
