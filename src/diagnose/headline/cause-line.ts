/** Builds the lines about causes below the headline: where, why, since when, and which came first. */

import type { ChangeInterval, RootCause } from '../../model/cause.ts';
import type { CauseParts } from '../../model/cluster.ts';
import { formatAge } from '../../model/text/durations.ts';
import { unanimous } from '../causes/parts/rule.ts';
import { causeText } from '../reasons/cause-text.ts';
import { joined } from '../reasons/row.ts';

/** How long `one` changed before `other`, from the middle of both intervals, ms; undefined unless it certainly did. */
const leadMs = (one: ChangeInterval, other: ChangeInterval): number | undefined =>
  one.toMs >= other.fromMs ? undefined : (other.fromMs + other.toMs - one.fromMs - one.toMs) / 2;

/** `leadMs` to the earliest of several others. */
const leastLeadMs = (one: RootCause, others: readonly RootCause[]): number | undefined => {
  const leads = others.flatMap((other) => leadMs(one.changed, other.changed) ?? []);
  return leads.length < others.length ? undefined : Math.min(...leads);
};

/** Which of several unrelated causes came first; undefined if there is only one, or if the polls cannot tell. */
const orderSummary = (cause: RootCause, others: readonly RootCause[]): string | undefined => {
  if (others.length === 0) return undefined;
  const byMs = leastLeadMs(cause, others);
  if (byMs !== undefined) {
    const later = `about ${formatAge(Math.max(1, Math.round(byMs / 1000)) * 1000)} later`;
    return others.length === 1
      ? `one more fault began ${later}`
      : `${others.length} more faults, the next ${later}`;
  }
  const first = others.find(
    (one) => leastLeadMs(one, [cause, ...others.filter((other) => other !== one)]) !== undefined,
  );
  const rest = others.length === 1 ? '' : `, +${others.length - 1} more`;
  return first && `${first.where} failed first${rest}`;
};

/** `chainfire on node02 · exit 3: cannot open raft log · first seen 42 s ago · +1 more`. `order`: see `orderSummary`. */
const causeLine = ({ where, why, log, age, isOlder }: CauseParts, others: number, order?: string): string => {
  const when =
    order === undefined
      ? [`${isOlder ? '' : 'first seen '}${age} ago`, others === 0 ? '' : `+${others} more`]
      : [`${age} ago; ${order}`];
  return [where, [why, log].filter(Boolean).join(': '), ...when].filter(Boolean).join(' · ');
};

/** A disk that takes nothing more says it all; the process only complains about it. */
const logOf = (cause: RootCause | undefined): string | undefined => {
  if (cause === undefined || cause.reason?.kind === 'host') return undefined;
  return cause.log ?? (cause.obstacle === causeText(cause) ? undefined : cause.obstacle);
};

/** "3 times in 4 min, last 20 s ago"; empty for a fault that has come once. */
const rhythmText = (rhythm: RootCause['rhythm'], nowMs: number): string => {
  if (rhythm === undefined) return '';
  const { count, firstMs, lastMs } = rhythm;
  const within = firstMs === undefined ? '' : ` in ${formatAge(nowMs - firstMs)}`;
  return `${count} times${within}, last ${formatAge(Math.max(0, nowMs - lastMs))} ago`;
};

/** Describes causes in one line; it is as old as the oldest of them. */
const describe = (causes: readonly RootCause[], nowMs: number): CauseParts => {
  const [first] = causes;
  const oldest = causes.toSorted((one, other) => one.sinceMs - other.sinceMs)[0];
  const common = {
    ids: causes.map(({ id }) => id),
    age: formatAge(nowMs - (oldest?.sinceMs ?? nowMs)),
    ...(oldest?.isOlder && { isOlder: oldest.isOlder }),
  };
  const why = first === undefined ? '' : causeText(first);
  if (!causes.every((cause) => causeText(cause) === why))
    return { ...common, where: causes.map((one) => `${one.where}: ${causeText(one)}`).join('; '), why: '' };
  const where = causes.map((cause) => cause.where).join(', ');
  const log = unanimous(causes.map(logOf));
  return { ...common, where, why: joined(why, rhythmText(first?.rhythm, nowMs)), log };
};

/** A line for each cause. Those of the same services that say the same share one. */
export const causeList = (faults: readonly RootCause[], nowMs: number): readonly CauseParts[] =>
  [
    ...Map.groupBy(faults, (cause) => [cause.services, causeText(cause), logOf(cause)].join('\n')).values(),
  ].map((alike) => describe(alike, nowMs));

/** More causes than these make a line unreadable. */
const NAMED_MAX = 3;

/** One line: the causes that only together have the effect, or the first of many; all others are counted. */
export const causeSummary = (
  behind: readonly RootCause[],
  faults: readonly RootCause[],
  nowMs: number,
): string => {
  const named = behind.length > NAMED_MAX ? behind.slice(0, 1) : behind;
  const others = faults.filter((cause) => !named.includes(cause));
  const order = named.length === 1 && named[0] !== undefined ? orderSummary(named[0], others) : undefined;
  return causeLine(describe(named, nowMs), others.length, order);
};
