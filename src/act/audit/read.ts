/**
 * Parses the lines of the audit log into actions, each with its end. Pure. The lines are untrusted: every text is
 * sanitised and limited in size.
 */
import type { NodeName } from '../../model/inventory.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { UnitName } from '../../model/topology.ts';
import type { AuditEnd, AuditEntry, Operator, Writer } from './model.ts';

type Fields = Readonly<Record<string, unknown>>;

const MAX_CHARS = 1000;
const MAX_ITEMS = 1000;

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const text = (value: unknown): string => (typeof value === 'string' ? sanitiseLine(value, MAX_CHARS) : '');
const number = (value: unknown): number | undefined =>
  typeof value === 'number' && Number.isFinite(value) ? value : undefined;
const items = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value.slice(0, MAX_ITEMS) : []);
const texts = (value: unknown): readonly string[] => items(value).map(text);
const textMap = (value: unknown): ReadonlyMap<string, string> =>
  new Map(
    Object.entries(isFields(value) ? value : {})
      .slice(0, MAX_ITEMS)
      .map(([key, one]) => [text(key), text(one)]),
  );

const operatorOf = (value: unknown): Operator => {
  const { name, sudoUser, sshConnection } = isFields(value) ? value : {};
  return {
    name: text(name) || '?',
    ...(sudoUser === undefined ? {} : { sudoUser: text(sudoUser) }),
    ...(sshConnection === undefined ? {} : { sshConnection: text(sshConnection) }),
  };
};

const writerOf = ({ host, pid, pidStart }: Fields): Writer | undefined => {
  const known = number(pid);
  if (known === undefined || !Number.isSafeInteger(known) || known <= 0) return undefined;
  return { host: text(host), pid: known, ...(typeof pidStart === 'string' ? { start: text(pidStart) } : {}) };
};

/** Older records have no field `left`; only this text marks them. */
const LEFT_IN_WORDS = 'no longer watched; what was sent goes on under systemd';
const wasLeft = ({ outcome, words }: Fields): boolean =>
  outcome === 'cancelled' && text(words).startsWith(LEFT_IN_WORDS);

const endOf = (fields: Fields, atMs: number): AuditEnd => {
  const exitCode = number(fields.exitCode);
  const durationMs = number(fields.durationMs);
  return {
    atMs,
    outcome: text(fields.outcome) || 'unknown',
    words: text(fields.words),
    exitCode,
    durationMs,
    runs: textMap(fields.runs),
    resolved: fields.resolved === true,
    left: fields.left === true || wasLeft(fields),
  };
};

const entryOf = (fields: Fields, id: string, atMs: number): AuditEntry => {
  const node: NodeName = text(fields.node);
  const units: readonly UnitName[] = Array.isArray(fields.units) ? texts(fields.units) : [text(fields.unit)];
  const writer = writerOf(fields);
  const [reason, operation] = [text(fields.reason), text(fields.operation)];
  return {
    id,
    atMs,
    cluster: text(fields.cluster),
    // Records of other kinds have no verb, but a `kind`.
    verb: text(fields.verb) || text(fields.kind) || '?',
    target: text(fields.target) || node,
    ...(Array.isArray(fields.targets) ? { targets: texts(fields.targets), batch: number(fields.batch) } : {}),
    node,
    units: units.filter((unit) => unit !== ''),
    user: operatorOf(fields.user),
    writer,
    ...(reason === '' ? {} : { reason }),
    ...(operation === '' ? {} : { operation }),
    commands: items(fields.commands).map(texts),
    commandLines: texts(fields.commandLines),
    takesAlong: texts(fields.takesAlong),
    starts: texts(fields.starts),
    expectedMs: number(fields.expectedMs) ?? 0,
    before: textMap(fields.before),
  };
};

type Parsed = { readonly id: string; readonly atMs: number; readonly fields: Fields };

const parse = (line: string): Parsed | undefined => {
  try {
    const fields: unknown = JSON.parse(line);
    if (!isFields(fields)) return undefined;
    const id = text(fields.id);
    const atMs = typeof fields.ts === 'string' ? Date.parse(fields.ts) : Number.NaN;
    return id === '' || Number.isNaN(atMs) ? undefined : { id, atMs, fields };
  } catch {
    return undefined;
  }
};

/**
 * The start of every record. After a crash a new record may follow half of an older one on the same line; JSON escapes
 * quotes, so no text inside a record can look like this.
 */
const START = '{"v":';

/** Single actions have `intent` and `outcome`; rollouts have `operation-begin` and `operation-end`. */
const BEGINS = /^(?:intent|[a-z]+-begin)$/u;
const ENDS = /^(?:outcome|[a-z]+-end)$/u;

export type AuditRead = {
  /** Oldest intent first. */
  readonly entries: readonly AuditEntry[];
  /** Lines that are no valid records: cut off by a crash or a full disk, or written by another program. */
  readonly bad: number;
};

/** Pairs the records of `lines`, which come oldest first. An end without its intent becomes an entry of its own. */
export const readAudit = (lines: Iterable<string>): AuditRead => {
  const entries = new Map<string, AuditEntry>();
  let bad = 0;
  const take = ({ id, atMs, fields }: Parsed): void => {
    const known = entries.get(id);
    const phase = text(fields.phase);
    if (BEGINS.test(phase)) {
      const end = known?.end;
      entries.set(id, { ...entryOf(fields, id, atMs), ...(end === undefined ? {} : { end }) });
    } else if (ENDS.test(phase)) {
      const entry = known ?? entryOf(fields, id, atMs);
      entries.set(id, { ...entry, end: endOf(fields, atMs) });
    } else bad += 1;
  };
  for (const line of lines) {
    if (line.trim() === '') continue;
    const whole = parse(line);
    if (whole !== undefined) {
      take(whole);
      continue;
    }
    bad += 1;
    const at = line.lastIndexOf(START);
    const behind = at > 0 ? parse(line.slice(at)) : undefined;
    if (behind !== undefined) take(behind);
  }
  return { entries: [...entries.values()].toSorted((one, other) => one.atMs - other.atMs), bad };
};
