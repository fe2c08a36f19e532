/**
 * Types for the tables that format reasons. A reason is a value that says why something is in its state, and each kind
 * of reason has one row with its text in three lengths.
 */
import type { Reason } from '../../model/reason.ts';

/** Formats a reason that is nested in another one. Each function returns an empty text for `undefined`. */
export type ReasonFormat = Readonly<
  Record<'text' | 'short' | 'cell', (reason: Reason | undefined) => string>
>;

export type ReasonText<R> = string | ((reason: R, format: ReasonFormat) => string);

export type ReasonRow<R> = {
  /** One line: "slow 1.5 s", "failed, exit 3". */
  readonly text: ReasonText<R>;
  /** For a headline, where the details do not fit. Default: `text`. */
  readonly short?: ReasonText<R>;
  /** For a table cell of about 9 characters: "refused", "exit 3". */
  readonly cell: ReasonText<R>;
};

export type ReasonRows<R extends Reason> = { readonly [One in R as One['kind']]: ReasonRow<One> };

/** Joins the non-empty parts with commas. */
export const joinWithCommas = (...parts: readonly (string | undefined)[]): string =>
  parts.filter(Boolean).join(', ');
