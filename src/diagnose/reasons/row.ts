/** The columns of a reason's row. */
import type { Reason } from '../../model/reason.ts';

/** Formats any reason, for a row whose reason contains another; empty without a reason. */
export type ReasonFormat = Readonly<
  Record<'text' | 'short' | 'cell', (reason: Reason | undefined) => string>
> & {
  readonly steady: (reason: Reason | undefined, isDown: boolean) => Reason | undefined;
};

/** A fixed text, or one that is made from the reason. */
export type ReasonText<R> = string | ((reason: R, format: ReasonFormat) => string);

export type ReasonRow<R> = {
  /** One line: "slow 1.5 s", "no quorum 1/3". */
  readonly text: ReasonText<R>;
  /** For places where the details are shown elsewhere, or do not fit. Default: the text of its `summary`. */
  readonly short?: ReasonText<R>;
  /** A word or two for a cell of a table: "refused", "exit 3". Views have room for about 9 characters. */
  readonly cell?: ReasonText<R>;
  /** The reason without the details that the instance's own row shows. Default: the reason itself. */
  readonly summary?: (reason: R) => Reason;
  /** The reason without values that change at every poll, so that its cause stays the same. Default: the reason itself. */
  readonly steady?: (reason: R, isDown: boolean, format: ReasonFormat) => Reason;
};

/** A row for each of these reasons. */
export type ReasonRows<R extends Reason> = { readonly [One in R as One['kind']]: ReasonRow<One> };

/** `ReasonRows` for reasons that an instance can have, which need a `cell`. */
export type CellRows<R extends Reason> = {
  readonly [One in R as One['kind']]: ReasonRow<One> & { readonly cell: ReasonText<One> };
};

/** The parts that are not empty, with commas between them. */
export const joined = (...parts: readonly (string | undefined)[]): string => parts.filter(Boolean).join(', ');
