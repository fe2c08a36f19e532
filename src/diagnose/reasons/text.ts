/**
 * Formats reasons for display, and simplifies them for comparison. A reason is a value that says why a check, an
 * instance (one service on one node), a service or a node is in its state. It either carries its own text, or has a row
 * in one of the imported tables.
 */
import type { InstanceState } from '../../model/cluster.ts';
import type { LocalFaultKind, Reason } from '../../model/reason.ts';
import { CHECK_ROWS } from './check-reasons.ts';
import { INSTANCE_ROWS } from './instance-reasons.ts';
import type { ReasonFormat, ReasonRow } from './row.ts';
import { UNIT_ROWS } from './unit-reasons.ts';

const ROWS = { ...CHECK_ROWS, ...UNIT_ROWS, ...INSTANCE_ROWS };

const format = (reason: Reason | undefined, column: keyof ReasonFormat): string => {
  if (reason === undefined) return '';
  const row =
    'text' in reason
      ? { text: reason.text, short: reason.short, cell: reason.label ?? '' }
      : // The compiler cannot see that the row of a reason's kind accepts that very reason.
        (ROWS[reason.kind] as ReasonRow<Reason>);
  const entry = row[column] ?? row.text;
  return typeof entry === 'string' ? entry : entry(reason, FORMAT);
};

/** One line for a row: "slow 1.5 s", "no quorum: 1 of 3"; empty without a reason. */
export const reasonText = (reason: Reason | undefined): string => format(reason, 'text');

/** The text for a headline: "3 of 3 votes" instead of "3 of 3 votes, leader node01"; empty without a reason. */
export const shortText = (reason: Reason | undefined): string => format(reason, 'short');

/** The label for a table cell: "refused", "exit 3", "0:07"; empty if the reason has none. */
export const reasonCell = (reason: Reason | undefined): string => format(reason, 'cell');

const FORMAT: ReasonFormat = { text: reasonText, short: shortText, cell: reasonCell };

/** Unwraps a `checks` reason if only one check fails, and returns any other reason unchanged. */
export const soleCheckReason = (reason: Reason | undefined): Reason | undefined =>
  reason?.kind === 'checks' && reason.checks === 1 ? (reason.first?.because ?? reason) : reason;

/** The fault on this host that keeps an instance from being checked; usually undefined. */
export const localFaultOfReason = (reason: Reason | undefined): LocalFaultKind | undefined =>
  reason?.kind === 'local-fault' ? reason.fault : undefined;

const withoutCounters = (reason: Reason | undefined, isDown: boolean): Reason | undefined => {
  if (reason?.kind === 'slow' || reason?.kind === 'stopping') return { kind: reason.kind };
  // The first of several units is down, even if the instance as a whole is not.
  if (reason?.kind === 'units')
    return { ...reason, first: { ...reason.first, because: withoutCounters(reason.first.because, true) } };
  if (reason?.kind !== 'failed' || !isDown) return reason;
  const { kind, end, state } = reason;
  return { kind, end, restarts: 0, state: state === 'restarting' || state === 'crashing' ? state : 'failed' };
};

/** The instance's reason without values that change at every poll, such as the number of restarts or the latency. */
export const steadyReason = ({ verdict, reason }: InstanceState): Reason | undefined =>
  withoutCounters(reason, verdict === 'down');

/** The most common of the reasons; the first one wins a tie. Reasons with the same text count as equal. */
export const commonReason = (reasons: readonly (Reason | undefined)[]): Reason | undefined =>
  [...Map.groupBy(reasons, reasonText).values()].toSorted((a, b) => b.length - a.length)[0]?.[0];
