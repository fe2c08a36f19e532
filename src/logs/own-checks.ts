/** Finds the requests of plasmatop's health checks among the lines of a log. Pure. */

import type { LogLine } from '../model/observation.ts';
import type { LogRow } from './log-types.ts';
import { type LoggedRequest, requestIn } from './request-line.ts';

/** A client is a checker if it has sent at least `count` requests, and this share of them were for the checks' pages. */
const CHECKER = { count: 3, share: 0.6 };

/** The rows of a log are filtered again with each new batch. */
const requests = new WeakMap<LogLine, LoggedRequest | undefined>();

const SLOW_MS = 1000;

const isUneventful = ({ status, durationMs = 0 }: LoggedRequest): boolean =>
  status < 400 && durationMs < SLOW_MS;

const withoutQuery = (path: string): string => path.replace(/\?.*/u, '');

/**
 * Returns the rows of the checks that have succeeded quickly. `paths` are their pages. Many logs have no user agent, and visitors
 * ask for the front page too, so a client is recognised by asking for little else.
 */
export const ownChecksIn = (rows: readonly LogRow[], paths: readonly string[]): ReadonlySet<LogRow> => {
  const targets = new Set(paths.map((path) => `GET ${withoutQuery(path)}`));
  const logged = rows.flatMap((row) => {
    const request =
      row.kind === 'line' && requests.getOrInsertComputed(row.line, ({ text }) => requestIn(text));
    return request ? { row, request, isOfCheckedPage: targets.has(withoutQuery(request.target)) } : [];
  });
  const checks = [...Map.groupBy(logged, ({ request }) => request.client)].flatMap(([client, ofClient]) => {
    const count = ofClient.filter(({ isOfCheckedPage }) => isOfCheckedPage).length;
    const isChecker =
      client !== undefined && count >= CHECKER.count && count >= CHECKER.share * ofClient.length;
    return ofClient.filter(({ request: { agent }, isOfCheckedPage }) =>
      agent === undefined ? isChecker && isOfCheckedPage : agent === 'plasmatop',
    );
  });
  return new Set(checks.flatMap(({ row, request }) => (isUneventful(request) ? row : [])));
};
