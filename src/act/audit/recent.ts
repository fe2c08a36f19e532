/**
 * Describes what other people did to the targets of a plan in the last ten minutes, so that two operators do not repair
 * the same thing at once. The sources are the audit log, and the systemctl commands in the sudo logs of the nodes.
 * Pure.
 */

import { NODE_VERBS, namesUnit, type SudoAct, UNIT_VERBS } from '../../logs/sudo-acts.ts';
import type { Plan } from '../../model/action.ts';
import { isVerb, verbs } from '../../model/actions/verbs.ts';
import type { Inventory, NodeName } from '../../model/inventory.ts';
import { formatAge } from '../../model/text/durations.ts';
import { type AuditEntry, isOfCluster, isSameWriter, type Operator, personOf, type Writer } from './model.ts';

const RECENT_MS = 600_000;
const MAX_ACTS = 2;

const didLabel = (verb: string): string => (isVerb(verb) ? verbs[verb].did : `did ${verb}:`);

/** Whether the entry is on the plan's node, and affects the same units or the whole node. */
const concerns = (entry: AuditEntry, { target, units, takesAlong, starts }: Plan): boolean => {
  if (entry.node !== target.node || entry.units.length === 0) return false;
  if (target.kind === 'node' || entry.target === entry.node) return true;
  const all = [...units, ...takesAlong, ...starts];
  return [...entry.units, ...entry.takesAlong].some((unit) => all.includes(unit));
};

const endingText = ({ end }: AuditEntry): string => {
  if (end === undefined) return 'no outcome yet';
  return end.words === '' ? end.outcome : end.words;
};

export type Actor = { readonly user: Operator; readonly writer: Writer };

export type RecentAct = { readonly atMs: number; readonly text: string };

/**
 * Returns the newest actions of other processes as sentences, such as "alice restarted chainfire@node02 3 min ago:
 * recovered in 6 s". The actions in `onNodes`, which come from the sudo logs, are merged in by time.
 */
export const recentActs = (
  entries: readonly AuditEntry[],
  inventory: Inventory,
  plans: readonly Plan[],
  actor: Actor,
  nowMs: number,
  onNodes: readonly RecentAct[] = [],
): readonly string[] => {
  const isRelevant = (entry: AuditEntry): boolean =>
    isOfCluster(entry, inventory) &&
    nowMs - entry.atMs <= RECENT_MS &&
    entry.atMs <= nowMs &&
    !isSameWriter(entry.writer, actor.writer) &&
    plans.some((plan) => concerns(entry, plan));
  const describe = (entry: AuditEntry): RecentAct => {
    const who =
      personOf(entry.user) === personOf(actor.user) ? 'you (in another console)' : personOf(entry.user);
    const ago = formatAge(nowMs - entry.atMs);
    return {
      atMs: entry.atMs,
      text: `${who} ${didLabel(entry.verb)} ${entry.target} ${ago} ago: ${endingText(entry)}`,
    };
  };
  return [...entries.filter(isRelevant).toReversed().map(describe), ...onNodes]
    .toSorted((one, other) => other.atMs - one.atMs)
    .slice(0, MAX_ACTS)
    .map(({ text }) => text);
};

/** A command that a console sent, known from its audit log or its own actions. */
export type SentAct = {
  readonly node: NodeName;
  readonly atMs: number;
  readonly commands: readonly (readonly string[])[];
};

/**
 * How far the sudo entry on the node may lie from the console's record of the same action: a later command waits for
 * those before it, and clocks differ.
 */
const SENT_BEFORE_MS = 5000;
const SENT_AFTER_MS = 30_000;
/** An entry may lie this far in the future: the node's clock may run ahead. */
const AHEAD_MS = 60_000;

const withoutSudo = (argv: readonly string[]): readonly string[] =>
  argv[0] === 'sudo' ? argv.slice(argv.findIndex((word, at) => at > 0 && !word.startsWith('-'))) : argv;

const wasSentByConsole = (act: SudoAct, sent: readonly SentAct[]): boolean =>
  sent.some(
    ({ node, atMs, commands }) =>
      node === act.node &&
      act.atMs >= atMs - SENT_BEFORE_MS &&
      act.atMs <= atMs + SENT_AFTER_MS &&
      commands.some((argv) => withoutSudo(argv).join(' ') === act.words.join(' ')),
  );

const STARTING_VERBS: readonly string[] = ['start', 'restart'];

/** Whether the command only cleared the start limit just before a start by the same account, as consoles do. */
const isPreparation = (act: SudoAct, acts: readonly SudoAct[]): boolean =>
  act.verb === 'reset-failed' &&
  acts.some(
    ({ node, user, verb, atMs }) =>
      node === act.node &&
      user === act.user &&
      STARTING_VERBS.includes(verb) &&
      atMs >= act.atMs &&
      atMs <= act.atMs + SENT_BEFORE_MS,
  );

/** Returns the command's units that the plan also affects; empty for a whole node, undefined if there are none. */
const unitsConcerned = ({ node, units }: SudoAct, plan: Plan): readonly string[] | undefined => {
  if (node !== plan.target.node) return;
  if (units.length === 0) return [];
  const all = [...plan.units, ...plan.takesAlong, ...plan.starts];
  const concerned = plan.target.kind === 'node' ? units : units.filter((unit) => namesUnit(unit, all));
  return concerned.length === 0 ? undefined : concerned;
};

/** "chainfire@node02", "chainfire and 2 more on node02", "node02". */
const targetsText = (node: NodeName, [first, ...more]: readonly string[]): string => {
  if (first === undefined) return node;
  const name = first.replace(/\.service$/u, '');
  return more.length === 0 ? `${name}@${node}` : `${name} and ${more.length} more on ${node}`;
};

/** Returns the commands in the sudo log that no console has sent. */
export const manualActs = (acts: readonly SudoAct[], sent: readonly SentAct[]): readonly SudoAct[] =>
  acts.filter((act) => !wasSentByConsole(act, sent) && !isPreparation(act, acts));

/** "alice restarted chainfire@node02 40 s ago, with sudo on the node", newest first. */
export const recentSudoActs = (
  acts: readonly SudoAct[],
  sent: readonly SentAct[],
  plans: readonly Plan[],
  nowMs: number,
): readonly RecentAct[] =>
  manualActs(acts, sent)
    .filter(({ atMs }) => nowMs - atMs <= RECENT_MS && atMs - nowMs <= AHEAD_MS)
    .flatMap((act) => {
      const concerned = plans.map((plan) => unitsConcerned(act, plan)).find((units) => units !== undefined);
      if (concerned === undefined) return [];
      const ago = formatAge(Math.max(0, nowMs - act.atMs));
      const did = UNIT_VERBS[act.verb] ?? NODE_VERBS[act.verb] ?? `did ${act.verb}:`;
      const targets = targetsText(act.node, concerned);
      return { atMs: act.atMs, text: `${act.user} ${did} ${targets} ${ago} ago, with sudo on the node` };
    })
    .toSorted((one, other) => other.atMs - one.atMs);
