/** Lists recent actions of others that affect the planned targets. Pure. */

import type { Plan } from '../../model/action.ts';
import { isVerb, verbs } from '../../model/actions/verbs.ts';
import { formatAge } from '../../model/text/durations.ts';
import { type AuditEntry, isSameWriter, type Operator, personOf, type Writer } from './model.ts';

export const RECENT_MS = 600_000;
const MAX_ACTS = 2;

const didLabel = (verb: string): string => (isVerb(verb) ? verbs[verb].did : `did ${verb}:`);

/** True for actions on the same node that affect the same units or the whole node. */
const isAbout = (entry: AuditEntry, { target, units, takesAlong, starts }: Plan): boolean => {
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

/** A recent action as text, with its time. */
export type RecentAct = { readonly atMs: number; readonly words: string };

/** "alice restarted chainfire@node02 3 m ago: recovered in 6 s", newest first; without the actions of this process. */
export const recentActs = (
  entries: readonly AuditEntry[],
  cluster: string,
  plan: Plan,
  actor: Actor,
  nowMs: number,
): readonly RecentAct[] =>
  entries
    .filter(
      (entry) =>
        entry.cluster === cluster &&
        nowMs - entry.atMs <= RECENT_MS &&
        entry.atMs <= nowMs &&
        !isSameWriter(entry.writer, actor.writer) &&
        isAbout(entry, plan),
    )
    .slice(-MAX_ACTS)
    .toReversed()
    .map((entry) => {
      const who =
        personOf(entry.user) === personOf(actor.user) ? 'you (in another console)' : personOf(entry.user);
      const ago = formatAge(nowMs - entry.atMs);
      return {
        atMs: entry.atMs,
        words: `${who} ${didLabel(entry.verb)} ${entry.target} ${ago} ago: ${endingText(entry)}`,
      };
    });
