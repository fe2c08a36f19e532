/** Formats actions of the audit as rows of a table, or as JSON. Pure. */
import type { AuditEntry } from '../../act/audit/model.ts';
import { formatDateTime, formatTook } from '../../model/text/durations.ts';

const userWord = ({ user }: AuditEntry): string =>
  user.sudoUser === undefined ? user.name : `${user.sudoUser} as ${user.name}`;

/** Recovery status that was just looked up, by action id. */
type Found = ReadonlyMap<string, string>;

const outcomeText = ({ id, end, reason }: AuditEntry, found: Found): string => {
  const why = reason === undefined ? '' : ` (reason: ${reason})`;
  const now = found.get(id);
  if (end === undefined) return `${now ?? 'no result recorded'}${why}`;
  const words = end.words === '' ? end.outcome : end.words;
  return `${end.outcome === 'succeeded' || words === end.outcome ? '' : `${end.outcome}: `}${words}${why}`;
};

/** One row per action: when, who, what, how long it took, and how it ended. */
export const auditRows = (
  entries: readonly AuditEntry[],
  offsetMinutes: (atMs: number) => number,
  found: Found = new Map(),
): readonly (readonly string[])[] =>
  entries.map((entry) => [
    formatDateTime(entry.atMs, offsetMinutes(entry.atMs)),
    userWord(entry),
    `${entry.verb} ${entry.target}`,
    entry.end?.durationMs === undefined ? '-' : formatTook(entry.end.durationMs),
    outcomeText(entry, found),
  ]);

/** One action as a JSON object; `outcome` is null when none was recorded. */
export const auditJson = (entry: AuditEntry, found: Found = new Map()): string => {
  const { atMs, writer, before, end, ...rest } = entry;
  return JSON.stringify({
    v: 1,
    ts: new Date(atMs).toISOString(),
    ...rest,
    ...(writer === undefined ? {} : { host: writer.host, pid: writer.pid }),
    before: Object.fromEntries(before),
    outcome: end?.outcome ?? null,
    ...(found.has(entry.id) ? { found: found.get(entry.id) } : {}),
    ...(end === undefined
      ? {}
      : {
          words: end.words,
          endedAt: new Date(end.atMs).toISOString(),
          exitCode: end.exitCode,
          durationMs: end.durationMs,
          runs: Object.fromEntries(end.runs),
          resolved: end.resolved,
        }),
  });
};
