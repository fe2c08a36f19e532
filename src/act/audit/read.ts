/**
 * Parses the lines of the audit log into entries, and filters them. An entry joins the record that begins an action
 * with the record that ends it. The lines are untrusted, so every text is sanitised and limited in size. Pure.
 */
import type { NodeName } from '../../model/inventory.ts';
import { isJsonObject, parseJson } from '../../model/json.ts';
import { partsOf } from '../../model/resource-ref.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { AuditEnd, AuditEntry, Operator, Writer } from './model.ts';

type Fields = Readonly<Record<string, unknown>>;

const MAX_CHARS = 1000;
const MAX_ITEMS = 1000;

const text = (value: unknown): string => (typeof value === 'string' ? sanitiseLine(value, MAX_CHARS) : '');
const number = (value: unknown): number | undefined =>
  typeof value === 'number' && Number.isFinite(value) ? value : undefined;
const items = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value.slice(0, MAX_ITEMS) : []);
const texts = (value: unknown): readonly string[] => items(value).map(text);
const textMap = (value: unknown): ReadonlyMap<string, string> =>
  new Map(
    Object.entries(isJsonObject(value) ? value : {})
      .slice(0, MAX_ITEMS)
      .map(([key, one]) => [text(key), text(one)]),
  );

const operatorOf = (value: unknown): Operator => {
  const { name, sudoUser, sshConnection } = isJsonObject(value) ? value : {};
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

const endOf = (fields: Fields, atMs: number): AuditEnd => ({
  atMs,
  outcome: text(fields.outcome) || 'unknown',
  words: text(fields.words),
  exitCode: number(fields.exitCode),
  durationMs: number(fields.durationMs),
  runs: textMap(fields.runs),
  left: fields.left === true,
});

const entryOf = (fields: Fields, id: string, atMs: number): AuditEntry => {
  const node: NodeName = text(fields.node);
  const writer = writerOf(fields);
  const [reason, rollout] = [text(fields.reason), text(fields.rollout)];
  return {
    id,
    atMs,
    cluster: text(fields.cluster),
    ...(fields.clusterId === undefined ? {} : { clusterId: text(fields.clusterId) }),
    ...(fields.isNamed === true && { isNamed: true }),
    ...(fields.nodeId === undefined ? {} : { nodeId: text(fields.nodeId) }),
    verb: text(fields.verb) || '?',
    ...(fields.own === undefined ? {} : { own: text(fields.own) }),
    target: text(fields.target) || node,
    ...(Array.isArray(fields.targets) ? { targets: texts(fields.targets), batch: number(fields.batch) } : {}),
    node,
    units: texts(fields.units).filter((unit) => unit !== ''),
    user: operatorOf(fields.user),
    writer,
    ...(reason === '' ? {} : { reason }),
    ...(rollout === '' ? {} : { rollout }),
    commands: items(fields.commands).map(texts),
    commandLines: texts(fields.commandLines),
    takesAlong: texts(fields.takesAlong),
    starts: texts(fields.starts),
    expectedMs: number(fields.expectedMs) ?? 0,
    before: textMap(fields.before),
    untilMs: number(fields.untilMs),
    ...(fields.cause === undefined ? {} : { cause: text(fields.cause) }),
  };
};

type Parsed = { readonly id: string; readonly atMs: number; readonly fields: Fields };

const parse = (line: string): Parsed | undefined => {
  const fields = parseJson(line);
  if (!isJsonObject(fields)) return undefined;
  const id = text(fields.id);
  const atMs = typeof fields.ts === 'string' ? Date.parse(fields.ts) : Number.NaN;
  return id === '' || Number.isNaN(atMs) ? undefined : { id, atMs, fields };
};

/**
 * The start of every record. After a crash a new record may follow half of an older one on the same line; JSON escapes
 * quotes, so no text inside a record can look like this.
 */
const RECORD_START = '{"v":';

/** Single actions have `intent` and `outcome`; rollouts have `rollout-begin` and `rollout-end`. */
const BEGINS = /^(?:intent|[a-z]+-begin)$/u;
const ENDS = /^(?:outcome|[a-z]+-end)$/u;

export type AuditRead = {
  /** Oldest intent first. */
  readonly entries: readonly AuditEntry[];
  /** The number of invalid lines, which were cut off by a crash or a full disk, or written by another program. */
  readonly bad: number;
};

/** Pairs the records of `lines`, which come oldest first. An end without its intent becomes an entry of its own. */
export const readAudit = (lines: Iterable<string>): AuditRead => {
  const entries = new Map<string, AuditEntry>();
  let bad = 0;
  const addRecord = ({ id, atMs, fields }: Parsed): void => {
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
    const record = parse(line);
    if (record !== undefined) {
      addRecord(record);
      continue;
    }
    bad += 1;
    const at = line.lastIndexOf(RECORD_START);
    const trailing = at > 0 ? parse(line.slice(at)) : undefined;
    if (trailing !== undefined) addRecord(trailing);
  }
  return { entries: [...entries.values()].toSorted((one, other) => one.atMs - other.atMs), bad };
};

export type AuditFilter = {
  /** Wall clock, ms since the epoch. */
  readonly sinceMs?: number;
  /** "chainfire@node02", or the name of a service, step or node for all of its actions. */
  readonly target?: string;
  readonly node?: string;
  readonly verb?: string;
  /** The account, or the one that became it through sudo. */
  readonly user?: string;
  readonly outcome?: string;
  /** Only actions without a recorded end. */
  readonly open?: boolean;
};

const isTarget = (entry: AuditEntry, target: string): boolean =>
  entry.target === target || partsOf(entry.target).name === target || entry.units.includes(target);

export const isWanted = (entry: AuditEntry, filter: AuditFilter): boolean =>
  (filter.sinceMs === undefined || entry.atMs >= filter.sinceMs) &&
  (filter.target === undefined || isTarget(entry, filter.target)) &&
  (filter.node === undefined || entry.node === filter.node) &&
  (filter.verb === undefined || entry.verb === filter.verb) &&
  (filter.user === undefined || entry.user.name === filter.user || entry.user.sudoUser === filter.user) &&
  (filter.outcome === undefined || entry.end?.outcome === filter.outcome) &&
  (filter.open !== true || entry.end === undefined);
