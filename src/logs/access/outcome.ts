/** Decides how a logged request ended, by the rules of the server that logged it. Pure. */

import * as z from 'zod';

/** A successful request that takes this long is slow, ms. count-requests.awk has the same limit. */
const SLOW_MS = 5000;
/** A client that leaves sooner than this has not waited for the server, but has gone to another page, ms. */
const MIN_CLIENT_WAIT_MS = 1000;

/** Any client gets these statuses from a healthy server, with an odd method, version, URL or header. */
const UNSUPPORTED_REQUEST = [405, 414, 431, 501, 505];

/** The fields of a line that say how its request ended. A server that logs no status, or -1, has `status` 0. */
export type LoggedResult = {
  readonly status: number;
  readonly flags: string;
  readonly ms?: number | undefined;
};

/** One row of `outcomes` in known/logs/access-logs.yaml. `status` and `flags` are patterns for the whole value. */
export const outcomeRuleSchema = z.strictObject({
  status: z.string().optional(),
  flags: z.string().optional(),
  outcome: z.enum(['abandoned', 'cut', 'upgraded', 'unknown']),
  /** For `unknown`: why the outcome is not known, and what the operator can do about it. */
  why: z.string().optional(),
  remedy: z.string().optional(),
});
export type OutcomeRule = z.output<typeof outcomeRuleSchema>;

export type Classified =
  /** `outcome` is `ok`, `slow`, `abandoned`, `cut`, or a status from 300 on. */
  | { readonly kind: 'counted'; readonly outcome: string }
  /** The request says nothing about the server's health, as a WebSocket or a client that left at once. */
  | { readonly kind: 'neutral' }
  | { readonly kind: 'unknown'; readonly rule?: OutcomeRule | undefined };

const matches = (pattern: string | undefined, value: string): boolean =>
  pattern === undefined || new RegExp(`^(?:${pattern})$`, 'u').test(value);

const classifyByStatus = ({ status, ms = 0 }: LoggedResult): Classified => {
  if (status === 101 || UNSUPPORTED_REQUEST.includes(status)) return { kind: 'neutral' };
  if (status < 200) return { kind: 'unknown' };
  if (status >= 300 && status !== 304) return { kind: 'counted', outcome: `${status}` };
  return { kind: 'counted', outcome: ms >= SLOW_MS ? 'slow' : 'ok' };
};

/** Applies the first rule that matches. Without one, the status has its usual meaning. */
export const classify = (result: LoggedResult, rules: readonly OutcomeRule[]): Classified => {
  const rule = rules.find(
    (one) => matches(one.status, `${result.status}`) && matches(one.flags, result.flags),
  );
  if (rule === undefined) return classifyByStatus(result);
  if (rule.outcome === 'unknown') return { kind: 'unknown', rule };
  const hasLeftAtOnce =
    rule.outcome === 'abandoned' && (result.ms ?? MIN_CLIENT_WAIT_MS) < MIN_CLIENT_WAIT_MS;
  return rule.outcome === 'upgraded' || hasLeftAtOnce
    ? { kind: 'neutral' }
    : { kind: 'counted', outcome: rule.outcome };
};

/**
 * Whether the server has failed the request: with an error, by breaking off, or by not answering until the client left.
 */
export const isServerError = (outcome: string): boolean =>
  outcome.startsWith('5') || outcome === 'abandoned' || outcome === 'cut';
