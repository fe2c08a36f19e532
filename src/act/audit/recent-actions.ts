/**
 * Describes what other people did to the targets of a plan in the last ten minutes, so that two operators do not repair
 * the same thing at once. The sources are the audit log, and the systemctl commands in the sudo logs of the nodes.
 * Pure.
 */

import { type LoggedSudoCommand, NODE_VERBS, namesUnit, UNIT_VERBS } from '../../logs/sudo-commands.ts';
import type { Plan } from '../../model/action.ts';
import { isVerb, verbs } from '../../model/actions/verbs.ts';
import type { Inventory, NodeName } from '../../model/inventory.ts';
import { formatAge } from '../../model/text/durations.ts';
import { touchedUnits } from '../plan/conflicts.ts';
import {
  type AuditEntry,
  displayedVerbOf,
  isOfCluster,
  isSameWriter,
  type Operator,
  personOf,
  type Writer,
} from './records.ts';

const RECENT_MS = 600_000;
const MAX_LISTED_ACTIONS = 2;

const pastTense = (verb: string): string => (isVerb(verb) ? verbs[verb].pastTense : `did ${verb}:`);

/** Whether the entry is on the plan's node, and affects the same units or the whole node. */
const overlapsPlan = (entry: AuditEntry, plan: Plan): boolean => {
  if (entry.node !== plan.target.node || entry.units.length === 0) return false;
  if (plan.target.kind === 'node' || entry.target === entry.node) return true;
  return [...entry.units, ...entry.propagatesTo].some((unit) => touchedUnits(plan).includes(unit));
};

const NO_OUTCOME = 'no outcome yet';

/** Whether a line of `recentActionTexts` is about an action that may still be running. */
export const mayStillRun = (text: string): boolean => text.endsWith(`: ${NO_OUTCOME}`);

const endingText = ({ end }: AuditEntry): string => {
  if (end === undefined) return NO_OUTCOME;
  return end.message === '' ? end.outcome : end.message;
};

/** A plan says itself if one of its servers is still drained. */
const isEndedDrain = ({ verb, end }: AuditEntry): boolean =>
  end !== undefined && isVerb(verb) && verbs[verb].actsOnBalancer === true;

/** The operator and the process of this console. */
export type Actor = { readonly user: Operator; readonly writer: Writer };

export type RecentAction = { readonly atMs: number; readonly text: string };

/**
 * Returns the newest actions of other processes as sentences, such as "alice restarted chainfire@node02 3 min ago:
 * recovered in 6 s". The actions in `sudoActions`, which come from the sudo logs, are merged in by time.
 */
export const recentActionTexts = (
  entries: readonly AuditEntry[],
  inventory: Inventory,
  plans: readonly Plan[],
  actor: Actor,
  nowMs: number,
  sudoActions: readonly RecentAction[] = [],
): readonly string[] => {
  const isRelevant = (entry: AuditEntry): boolean =>
    isOfCluster(entry, inventory) &&
    nowMs - entry.atMs <= RECENT_MS &&
    entry.atMs <= nowMs &&
    !isSameWriter(entry.writer, actor.writer) &&
    !isEndedDrain(entry) &&
    plans.some((plan) => overlapsPlan(entry, plan));
  const describe = (entry: AuditEntry): RecentAction => {
    const operator =
      personOf(entry.user) === personOf(actor.user) ? 'you (in another console)' : personOf(entry.user);
    const age = formatAge(nowMs - entry.atMs);
    return {
      atMs: entry.atMs,
      text: `${operator} ${pastTense(displayedVerbOf(entry))} ${entry.target} ${age} ago: ${endingText(entry)}`,
    };
  };
  return [...entries.filter(isRelevant).toReversed().map(describe), ...sudoActions]
    .toSorted((one, other) => other.atMs - one.atMs)
    .slice(0, MAX_LISTED_ACTIONS)
    .map(({ text }) => text);
};

/** A command that a console sent, known from its audit log or its own actions. */
export type SentCommands = {
  readonly node: NodeName;
  readonly atMs: number;
  readonly commands: readonly (readonly string[])[];
};

/**
 * How far the sudo entry on the node may lie from the console's record of the same action: a later command waits for
 * those before it, and clocks differ.
 */
const MAX_ENTRY_LEAD_MS = 5000;
const MAX_ENTRY_DELAY_MS = 30_000;
/** An entry may lie this far in the future: the node's clock may run ahead. */
const MAX_CLOCK_LEAD_MS = 60_000;

/** Removes a leading `sudo` and its options, so that the command can be compared with the sudo log. */
const withoutSudo = (argv: readonly string[]): readonly string[] =>
  argv[0] === 'sudo'
    ? argv.slice(argv.findIndex((argument, index) => index > 0 && !argument.startsWith('-')))
    : argv;

const wasSentByConsole = (sudoCommand: LoggedSudoCommand, sentActions: readonly SentCommands[]): boolean =>
  sentActions.some(
    ({ node, atMs, commands }) =>
      node === sudoCommand.node &&
      sudoCommand.atMs >= atMs - MAX_ENTRY_LEAD_MS &&
      sudoCommand.atMs <= atMs + MAX_ENTRY_DELAY_MS &&
      commands.some((argv) => withoutSudo(argv).join(' ') === sudoCommand.argv.join(' ')),
  );

const MAX_RESET_TO_START_MS = 5000;
const STARTING_VERBS: readonly string[] = ['start', 'restart'];

/** Whether the command only cleared the start limit just before a start by the same account, as consoles do. */
const isResetBeforeStart = (
  sudoCommand: LoggedSudoCommand,
  sudoCommands: readonly LoggedSudoCommand[],
): boolean =>
  sudoCommand.verb === 'reset-failed' &&
  sudoCommands.some(
    ({ node, user, verb, atMs }) =>
      node === sudoCommand.node &&
      user === sudoCommand.user &&
      STARTING_VERBS.includes(verb) &&
      atMs >= sudoCommand.atMs &&
      atMs <= sudoCommand.atMs + MAX_RESET_TO_START_MS,
  );

/** Returns the command's units that the plan also affects; empty for a whole node, undefined if there are none. */
const unitsSharedWith = ({ node, units }: LoggedSudoCommand, plan: Plan): readonly string[] | undefined => {
  if (node !== plan.target.node) return;
  if (units.length === 0) return [];
  const sharedUnits =
    plan.target.kind === 'node' ? units : units.filter((unit) => namesUnit(unit, touchedUnits(plan)));
  return sharedUnits.length === 0 ? undefined : sharedUnits;
};

/** "chainfire@node02", "chainfire and 2 more on node02", "node02". */
const targetsText = (node: NodeName, [first, ...otherUnits]: readonly string[]): string => {
  if (first === undefined) return node;
  const name = first.replace(/\.service$/u, '');
  return otherUnits.length === 0 ? `${name}@${node}` : `${name} and ${otherUnits.length} more on ${node}`;
};

/** Returns the commands in the sudo log that no console has sent. */
export const manualSudoCommands = (
  sudoCommands: readonly LoggedSudoCommand[],
  sentActions: readonly SentCommands[],
): readonly LoggedSudoCommand[] =>
  sudoCommands.filter(
    (sudoCommand) =>
      !wasSentByConsole(sudoCommand, sentActions) && !isResetBeforeStart(sudoCommand, sudoCommands),
  );

/** "alice restarted chainfire@node02 40 s ago, with sudo on the node", newest first. */
export const recentSudoActions = (
  sudoCommands: readonly LoggedSudoCommand[],
  sentActions: readonly SentCommands[],
  plans: readonly Plan[],
  nowMs: number,
): readonly RecentAction[] =>
  manualSudoCommands(sudoCommands, sentActions)
    .filter(({ atMs }) => nowMs - atMs <= RECENT_MS && atMs - nowMs <= MAX_CLOCK_LEAD_MS)
    .flatMap((sudoCommand) => {
      const sharedUnits = plans
        .map((plan) => unitsSharedWith(sudoCommand, plan))
        .find((units) => units !== undefined);
      if (sharedUnits === undefined) return [];
      const age = formatAge(Math.max(0, nowMs - sudoCommand.atMs));
      const verbText =
        UNIT_VERBS[sudoCommand.verb] ?? NODE_VERBS[sudoCommand.verb] ?? `did ${sudoCommand.verb}:`;
      const targets = targetsText(sudoCommand.node, sharedUnits);
      return {
        atMs: sudoCommand.atMs,
        text: `${sudoCommand.user} ${verbText} ${targets} ${age} ago, with sudo on the node`,
      };
    })
    .toSorted((one, other) => other.atMs - one.atMs);
