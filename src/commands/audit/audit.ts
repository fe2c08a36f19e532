/** `plasmatop audit`: prints the actions that were run from here, who ran them, and how they ended. */
import { resolve } from 'node:path';
import type { AuditRead } from '../../act/audit/read.ts';
import { isWanted } from '../../act/audit/read.ts';
import { readWholeAudit } from '../../act/audit-file/read.ts';
import { isUnresolved } from '../../act/outcome/unresolved.ts';
import type { Config } from '../../config/types.ts';
import { utcOffsetMinutes } from '../../lib/clock.ts';
import { codeOf } from '../../lib/error-code.ts';
import { VERBS } from '../../model/actions/verbs.ts';
import { plural } from '../../model/text/durations.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { booleanFlag, type CommandContext, type CommandRun, exitCode, stringFlag } from '../context.ts';
import { readConfig } from '../load-config.ts';
import { loadWithInk } from '../load-ink.ts';
import { parseAuditArgs } from './args.ts';
import { auditJson, auditRows } from './output.ts';

const NOTHING: AuditRead = { entries: [], bad: 0 };

type Source = { readonly file: string; readonly config?: Config };

/** The file of --file, else that of the configuration; undefined after the configuration's problems were printed. */
const sourceOf = async (context: CommandContext): Promise<Source | undefined> => {
  const named = stringFlag(context, 'file');
  if (named !== undefined) return { file: resolve(context.cwd, named) };
  const config = await readConfig(context);
  return config === undefined ? undefined : { file: config.audit.file, config };
};

/** Nothing wraps, also on a terminal: each action is one line. */
const asTable = async (rows: readonly (readonly string[])[]): Promise<readonly string[]> =>
  (await loadWithInk(() => import('../table-lines.tsx'))).tableLines(rows);

export const audit: CommandRun = async (context) => {
  const { stdout, stderr, clock } = context;
  const complain = (message: string, remedy = ''): void => {
    stderr.write(`plasmatop: ${message}\n${remedy === '' ? '' : `  ${remedy}\n`}`);
  };
  const parsed = parseAuditArgs(
    (name) => stringFlag(context, name),
    booleanFlag(context, 'open'),
    VERBS,
    clock.now(),
  );
  if (!parsed.ok) {
    complain(parsed.message, parsed.remedy);
    return exitCode.usage;
  }
  const source = await sourceOf(context);
  if (source === undefined) return exitCode.config;
  const { file, config } = source;

  let read: AuditRead;
  try {
    read = await readWholeAudit(file);
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') {
      complain(sanitiseLine(error instanceof Error ? error.message : String(error), 300));
      return exitCode.noInput;
    }
    complain(`no actions yet: ${file} does not exist`);
    read = NOTHING;
  }
  const { filter, last } = parsed.words;
  const wanted = read.entries.filter((entry) => isWanted(entry, filter));
  const shown = last === undefined ? wanted : wanted.slice(-last);
  const unresolved =
    filter.open === true && config?.ssh.enabled === true
      ? shown.filter((entry) => isUnresolved(entry, config.inventory.cluster, clock.now()))
      : [];
  let found: ReadonlyMap<string, string> = new Map();
  if (config !== undefined && unresolved.length > 0) {
    const { findUnresolved } = await import('./look-up.ts');
    found = await findUnresolved(config, unresolved, context);
  }
  const lines = booleanFlag(context, 'json')
    ? shown.map((entry) => auditJson(entry, found))
    : await asTable(auditRows(shown, utcOffsetMinutes, found));
  for (const line of lines) stdout.write(`${line}\n`);
  if (read.bad > 0) {
    complain(
      `${plural(read.bad, 'line')} of the audit ${read.bad === 1 ? 'is' : 'are'} not valid and ${read.bad === 1 ? 'was' : 'were'} skipped`,
    );
  }
  return exitCode.ok;
};
