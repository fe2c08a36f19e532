/** `plasmatop audit`: prints the actions that were run from here, who ran them, and how they ended. */

import { resolve } from 'node:path';
import { matchesAuditFilter } from '../act/audit/read.ts';
import { type AuditEntry, displayedVerbOf } from '../act/audit/records.ts';
import { readFullAudit } from '../act/audit-file/read.ts';
import { utcOffsetMinutes } from '../lib/clock.ts';
import { ACTION_OUTCOMES, ALL_VERBS } from '../model/actions/verbs.ts';
import { pick } from '../model/collections.ts';
import { alignColumns } from '../model/text/columns.ts';
import { formatDateTime, formatTook } from '../model/text/durations.ts';
import { plural } from '../model/text/phrases.ts';
import { sanitiseLine } from '../model/text/sanitise.ts';
import { type CommandContext, defineCommand, exitCode } from './command.ts';
import {
  choice,
  file,
  jsonLines,
  nodes,
  TIME_FORMATS_HELP,
  target,
  text,
  time,
  wholeNumber,
} from './command-line/flags.ts';
import { readConfig } from './load-config.ts';

const userLabel = ({ user }: AuditEntry): string =>
  user.sudoUser === undefined ? user.name : `${user.sudoUser} as ${user.name}`;

const outcomeText = ({ end, reason }: AuditEntry): string => {
  const reasonSuffix = reason === undefined ? '' : ` (reason: ${reason})`;
  if (end === undefined) return `no result recorded${reasonSuffix}`;
  const result = end.message === '' ? end.outcome : end.message;
  const prefix = end.outcome === 'succeeded' || result === end.outcome ? '' : `${end.outcome}: `;
  return `${prefix}${result}${reasonSuffix}`;
};

/** One line per action: when, who, what, how long it took, and how it ended. Nothing wraps, also on a terminal. */
export const auditLines = (
  entries: readonly AuditEntry[],
  offsetMinutes: (atMs: number) => number,
): readonly string[] =>
  alignColumns(
    entries.map((entry) => [
      formatDateTime(entry.atMs, offsetMinutes(entry.atMs)),
      userLabel(entry),
      `${(entry.targets ? undefined : entry.customCommand) ?? displayedVerbOf(entry)} ${entry.target}`,
      entry.end?.durationMs === undefined ? '-' : `${formatTook(entry.end.durationMs)} in total`,
      sanitiseLine(outcomeText(entry), Number.POSITIVE_INFINITY),
    ]),
  );

/** One action as a JSON object; `outcome` is null when none was recorded. */
export const auditJson = (entry: AuditEntry): string => {
  const { writer, end } = entry;
  return JSON.stringify({
    v: 1,
    ts: new Date(entry.atMs).toISOString(),
    ...pick(
      entry,
      'id',
      'cluster',
      'clusterId',
      'verb',
      'customCommand',
      'target',
      'targets',
      'batch',
      'node',
      'units',
      'reason',
      'rollout',
    ),
    user: pick(entry.user, 'name', 'sudoUser', 'sshConnection'),
    ...pick(entry, 'commands', 'commandLines', 'propagatesTo', 'starts', 'expectedMs', 'drains'),
    host: writer?.host,
    pid: writer?.pid,
    previousRuns: Object.fromEntries(entry.previousRuns),
    outcome: end?.outcome ?? null,
    ...(end && {
      ...pick(end, 'message', 'notes', 'exitCode', 'durationMs', 'leftDrained'),
      endedAt: new Date(end.atMs).toISOString(),
      runs: Object.fromEntries(end.runs),
    }),
  });
};

/** Reads the whole audit log, and warns of the lines that a crash has cut off. A missing file counts as empty. */
export const readEntries = (path: string, { stderr }: CommandContext): Promise<readonly AuditEntry[]> =>
  readFullAudit(path).then(
    ({ entries, invalidLineCount, unreadableLine }) => {
      // Damage gets its own sentence when the command ends.
      if (invalidLineCount > 0 && unreadableLine === undefined) {
        const [is, was] = invalidLineCount === 1 ? ['is', 'was'] : ['are', 'were'];
        stderr.write(
          `plasmatop: ${plural(invalidLineCount, 'line')} of the audit log ${is} not valid and ${was} skipped\n`,
        );
      }
      return entries;
    },
    () => {
      stderr.write(`plasmatop: no actions yet: ${path} does not exist\n`);
      return [];
    },
  );

export const command = defineCommand({
  flags: {
    since: { type: time, help: 'only actions sent since then; see below' },
    target: { type: target, help: 'only this service, step or node: chainfire@node02, chainfire' },
    node: { type: text('NAME', 'nodes'), help: 'only actions on this node' },
    verb: { type: choice('VERB', 'a verb', ALL_VERBS), help: 'only this kind of action: restart, stop, …' },
    user: { type: text('NAME'), help: 'only actions by this user, also through sudo' },
    outcome: {
      type: choice('WORD', 'an outcome', ACTION_OUTCOMES),
      help: 'only with this result: failed, unknown, …',
    },
    open: { help: 'only actions without a result' },
    lines: { type: wholeNumber(1, 1_000_000), short: 'n', help: 'only the newest N' },
    file: { type: file, help: 'read this audit file instead of the configured one' },
    ...nodes,
    ...jsonLines,
  },
  sections: [TIME_FORMATS_HELP],
  examples: [
    ['plasmatop audit --since 1d --node node02', 'one node, the last 24 hours'],
    ['plasmatop audit --target chainfire --outcome failed', 'failed actions on one service'],
    [`plasmatop audit --json | jq -r 'select(.outcome == null) | .id'`, 'ids of actions without a result'],
  ],
  exits: [
    ['0', 'printed, even if nothing matched'],
    ['66', 'the file, or a part of it, cannot be read'],
  ],
  takesFleet: true,
  run: async (context) => {
    const { stdout, clock, cwd, flags } = context;
    // A named file needs no configuration.
    const path = flags.file ?? readConfig(context).audit.file;
    const entries = await readEntries(resolve(cwd, path), context);
    const filter = { ...flags, sinceMs: flags.since?.(clock.now()) };
    // Without --lines, the slice begins at 0 and keeps all entries.
    const selectedEntries = entries
      .filter((entry) => matchesAuditFilter(entry, filter))
      .slice(-(flags.lines ?? 0));
    const lines = flags.json ? selectedEntries.map(auditJson) : auditLines(selectedEntries, utcOffsetMinutes);
    for (const line of lines) stdout.write(`${line}\n`);
    return exitCode.ok;
  },
});
