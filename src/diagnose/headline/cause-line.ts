/** Builds the lines about causes below the headline: where, why, since when, and which came first. */

import type { Changed, RootCause } from '../../model/cause.ts';
import type { CauseParts } from '../../model/cluster.ts';
import { formatAge } from '../../model/text/durations.ts';
import { fitLine, LINE_CHARS } from '../../model/text/fit-line.ts';
import { causeText } from '../reasons/cause-text.ts';

/** How long `one` changed before `other`, from the middle of both intervals, ms; undefined unless it certainly did. */
const leadMs = (one: Changed, other: Changed): number | undefined =>
  one.toMs >= other.fromMs ? undefined : (other.fromMs + other.toMs - one.fromMs - one.toMs) / 2;

/** The same for the next of several others. */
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

/** In fewer characters a reason is unreadable. */
const LEAST_WHY_CHARS = 4;

/** "exit 3: cannot open raft log" */
const wholeReason = ({ why, log }: Pick<CauseParts, 'why' | 'log'>): string =>
  [why, log].filter(Boolean).join(': ');

/**
 * `chainfire on node02 · exit 3: cannot open raft log · first seen 42 s ago · +1 more`. If the line is too long, it
 * loses first the order of the causes, then the words "first seen", then what systemd says about a unit that logged an
 * error itself, because the rows show that, and then the end of the reason. Only before a path, which names nothing once
 * it is cut, the number of other causes and the age go first. `order`: see `orderSummary`.
 */
const causeLine = ({ where, why, log, age, isOlder }: CauseParts, others = 0, order?: string): string => {
  const inBrief = log ?? why;
  const more = others === 0 ? '' : `+${others} more`;
  const reason = wholeReason({ why, log });
  const join = (...parts: readonly string[]): string => parts.filter((part) => part !== '').join(' · ');
  const lines = [
    ...(order === undefined ? [] : [join(where, reason, `${age} ago; ${order}`)]),
    ...(isOlder ? [] : [join(where, reason, `first seen ${age} ago`, more)]),
    join(where, reason, `${age} ago`, more),
    ...(inBrief.startsWith('/') ? [join(where, inBrief, `${age} ago`), join(where, inBrief)] : []),
  ];
  const fits = lines.find((line) => line.length <= LINE_CHARS);
  if (fits !== undefined) return fits;
  const maxChars = LINE_CHARS - join(where, ' ', `${age} ago`, more).length + 1;
  return join(where, maxChars < LEAST_WHY_CHARS ? '' : fitLine(inBrief, maxChars), `${age} ago`, more);
};

/** A disk that takes nothing more says it all; the process only complains about it. */
const logOf = (cause: RootCause | undefined): string | undefined =>
  cause?.reason?.kind === 'host' ? undefined : cause?.log;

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
    return {
      ...common,
      where: causes.map((cause) => `${cause.where}: ${causeText(cause)}`).join('; '),
      why: '',
    };
  const log = causes.every((cause) => logOf(cause) === logOf(first)) ? logOf(first) : undefined;
  return { ...common, where: causes.map(({ where }) => where).join(', '), why, log };
};

/** A line for each cause. Those of the same services that say the same share one. */
export const causeList = (faults: readonly RootCause[], nowMs: number): readonly CauseParts[] =>
  [
    ...Map.groupBy(faults, (cause) => [cause.services, causeText(cause), logOf(cause)].join('\n')).values(),
  ].map((alike) => describe(alike, nowMs));

/** One line: the causes that only together have the effect if they fit, or else the first; all others are counted. */
export const causeSummary = (
  behind: readonly RootCause[],
  faults: readonly RootCause[],
  nowMs: number,
): string => {
  const lineOf = (named: readonly RootCause[]): string => {
    const others = faults.filter((cause) => !named.includes(cause));
    const order = named.length === 1 && named[0] !== undefined ? orderSummary(named[0], others) : undefined;
    return causeLine(describe(named, nowMs), others.length, order);
  };
  const together = lineOf(behind);
  return together.length <= LINE_CHARS ? together : lineOf(behind.slice(0, 1));
};
