/** Lists recent sudo commands that others ran on the node itself and that affect the planned targets. Pure. */

import { namesUnit, type SudoAct } from '../../diagnose/logs/sudo-acts.ts';
import type { Plan } from '../../model/action.ts';
import type { NodeName } from '../../model/inventory.ts';
import { formatAge } from '../../model/text/durations.ts';
import { RECENT_MS, type RecentAct } from './recent.ts';

/** A command that a console sent, known from its audit log or its jobs. */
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

const DID: Readonly<Record<string, string>> = {
  start: 'started',
  stop: 'stopped',
  restart: 'restarted',
  'try-restart': 'restarted',
  reload: 'reloaded',
  'reload-or-restart': 'restarted',
  'try-reload-or-restart': 'restarted',
  kill: 'killed',
  'reset-failed': 'reset',
  freeze: 'froze',
  thaw: 'thawed',
  isolate: 'isolated a target on',
  default: 'isolated the default target on',
  rescue: 'put into rescue mode',
  emergency: 'put into emergency mode',
  reboot: 'rebooted',
  'soft-reboot': 'rebooted',
  kexec: 'rebooted',
  poweroff: 'powered off',
  halt: 'halted',
  suspend: 'suspended',
  hibernate: 'suspended',
};

const bare = (words: readonly string[]): readonly string[] =>
  words[0] === 'sudo' ? words.slice(words.findIndex((word, at) => at > 0 && !word.startsWith('-'))) : words;

const isSent = (act: SudoAct, sent: readonly SentAct[]): boolean =>
  sent.some(
    ({ node, atMs, commands }) =>
      node === act.node &&
      act.atMs >= atMs - SENT_BEFORE_MS &&
      act.atMs <= atMs + SENT_AFTER_MS &&
      commands.some((words) => bare(words).join(' ') === act.words.join(' ')),
  );

const STARTS: readonly string[] = ['start', 'restart'];

/** The act only cleared the start limit for a start that the same account ran right after it, as consoles do. */
const isPreparation = (act: SudoAct, acts: readonly SudoAct[]): boolean =>
  act.verb === 'reset-failed' &&
  acts.some(
    ({ node, user, verb, atMs }) =>
      node === act.node &&
      user === act.user &&
      STARTS.includes(verb) &&
      atMs >= act.atMs &&
      atMs <= act.atMs + SENT_BEFORE_MS,
  );

/**
 * The units of the act that the plan affects; empty when the act concerns the whole node, undefined when the plan is
 * not affected.
 */
const aboutOf = ({ node, units }: SudoAct, plan: Plan): readonly string[] | undefined => {
  if (node !== plan.target.node) return;
  if (units.length === 0) return [];
  const all = [...plan.units, ...plan.takesAlong, ...plan.starts];
  const about = plan.target.kind === 'node' ? units : units.filter((unit) => namesUnit(unit, all));
  return about.length === 0 ? undefined : about;
};

/** "chainfire@node02", "chainfire and 2 more on node02", "node02". */
const whatText = (node: NodeName, [first, ...more]: readonly string[]): string => {
  if (first === undefined) return node;
  const name = first.replace(/\.service$/u, '');
  return more.length === 0 ? `${name}@${node}` : `${name} and ${more.length} more on ${node}`;
};

/** Without the commands that consoles sent. */
export const actsByHand = (acts: readonly SudoAct[], sent: readonly SentAct[]): readonly SudoAct[] =>
  acts.filter((act) => !isSent(act, sent) && !isPreparation(act, acts));

/** "alice restarted chainfire@node02 40 s ago, with sudo on the node", newest first. */
export const recentSudoActs = (
  acts: readonly SudoAct[],
  sent: readonly SentAct[],
  plans: readonly Plan[],
  nowMs: number,
): readonly RecentAct[] =>
  actsByHand(acts, sent)
    .filter(({ atMs }) => nowMs - atMs <= RECENT_MS && atMs - nowMs <= AHEAD_MS)
    .flatMap((act) => {
      const about = plans.map((plan) => aboutOf(act, plan)).find((units) => units !== undefined);
      if (about === undefined) return [];
      const ago = formatAge(Math.max(0, nowMs - act.atMs));
      const did = DID[act.verb] ?? `did ${act.verb}:`;
      return [
        {
          atMs: act.atMs,
          words: `${act.user} ${did} ${whatText(act.node, about)} ${ago} ago, with sudo on the node`,
        },
      ];
    })
    .toSorted((one, other) => other.atMs - one.atMs);
