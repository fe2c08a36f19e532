/**
 * Parses the lines of the audit log into entries, and filters them. An entry joins the record that begins an action
 * with the record that ends it. The lines are untrusted, so every text is sanitised and limited in size. Pure.
 */
import type { NodeName } from '../../model/inventory.ts';
import { isJsonObject, parseJson } from '../../model/json.ts';
import { splitInstanceId } from '../../model/resource-ref.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { AUDIT_VERSION, type AuditEnd, type AuditEntry, type Operator, type Writer } from './records.ts';

type Fields = Readonly<Record<string, unknown>>;

const MAX_CHARS = 1000;
const MAX_ITEMS = 1000;

const asText = (value: unknown): string => (typeof value === 'string' ? sanitiseLine(value, MAX_CHARS) : '');
const asNumber = (value: unknown): number | undefined =>
  typeof value === 'number' && Number.isFinite(value) ? value : undefined;
const asList = (value: unknown): readonly unknown[] =>
  Array.isArray(value) ? value.slice(0, MAX_ITEMS) : [];
const asTextList = (value: unknown): readonly string[] => asList(value).map(asText);
const asMap = <Entry>(value: unknown, asEntry: (entry: unknown) => Entry): ReadonlyMap<string, Entry> =>
  new Map(
    Object.entries(isJsonObject(value) ? value : {})
      .slice(0, MAX_ITEMS)
      .map(([key, entry]) => [asText(key), asEntry(entry)]),
  );
const asTextMap = (value: unknown): ReadonlyMap<string, string> => asMap(value, asText);

const operatorOf = (value: unknown): Operator => {
  const { name, sudoUser, sshConnection } = isJsonObject(value) ? value : {};
  return {
    name: asText(name) || '?',
    ...(sudoUser === undefined ? {} : { sudoUser: asText(sudoUser) }),
    ...(sshConnection === undefined ? {} : { sshConnection: asText(sshConnection) }),
  };
};

/** Returns the process that wrote the record; undefined if the record has no valid pid. */
const writerOf = ({ host, pid, pidStart }: Fields): Writer | undefined => {
  const processId = asNumber(pid);
  if (processId === undefined || !Number.isSafeInteger(processId) || processId <= 0) return undefined;
  return {
    host: asText(host),
    pid: processId,
    ...(typeof pidStart === 'string' ? { start: asText(pidStart) } : {}),
  };
};

const endOf = (fields: Fields, atMs: number): AuditEnd => ({
  atMs,
  outcome: asText(fields.outcome) || 'unknown',
  message: asText(fields.message),
  ...(fields.notes !== undefined && { notes: asTextList(fields.notes) }),
  exitCode: asNumber(fields.exitCode),
  durationMs: asNumber(fields.durationMs),
  runs: asTextMap(fields.runs),
  ...(fields.leftDrained !== undefined && { leftDrained: asTextList(fields.leftDrained) }),
  interrupted: fields.interrupted === true,
});

/** Converts a record to an entry without an end. Missing or mistyped fields get a default, or are left out. */
const entryOf = (fields: Fields, id: string, atMs: number): AuditEntry => {
  const node: NodeName = asText(fields.node);
  const writer = writerOf(fields);
  const reason = asText(fields.reason);
  const rollout = asText(fields.rollout);
  return {
    id,
    atMs,
    cluster: asText(fields.cluster),
    ...(fields.clusterId === undefined ? {} : { clusterId: asText(fields.clusterId) }),
    ...(fields.isNamed === true && { isNamed: true }),
    ...(fields.nodeId === undefined ? {} : { nodeId: asText(fields.nodeId) }),
    verb: asText(fields.verb) || '?',
    ...(fields.displayedVerb === undefined ? {} : { displayedVerb: asText(fields.displayedVerb) }),
    ...(fields.customCommand === undefined ? {} : { customCommand: asText(fields.customCommand) }),
    target: asText(fields.target) || node,
    ...(Array.isArray(fields.targets)
      ? { targets: asTextList(fields.targets), batch: asNumber(fields.batch) }
      : {}),
    node,
    units: asTextList(fields.units).filter((unit) => unit !== ''),
    user: operatorOf(fields.user),
    writer,
    ...(reason === '' ? {} : { reason }),
    ...(rollout === '' ? {} : { rollout }),
    commands: asList(fields.commands).map(asTextList),
    commandLines: asTextList(fields.commandLines),
    propagatesTo: asTextList(fields.propagatesTo),
    starts: asTextList(fields.starts),
    expectedMs: asNumber(fields.expectedMs) ?? 0,
    previousRuns: asTextMap(fields.previousRuns),
    ...(fields.changedFiles !== undefined && { changedFiles: asMap(fields.changedFiles, asTextList) }),
    ...(fields.drains !== undefined && { drains: asTextList(fields.drains) }),
    untilMs: asNumber(fields.untilMs),
    ...(fields.lineKinds !== undefined && { lineKinds: asTextList(fields.lineKinds) }),
    ...(fields.cause === undefined ? {} : { cause: asText(fields.cause) }),
  };
};

type ParsedRecord = { readonly id: string; readonly atMs: number; readonly fields: Fields };

const parseRecord = (line: string): ParsedRecord | undefined => {
  const fields = parseJson(line);
  if (!isJsonObject(fields)) return undefined;
  const id = asText(fields.id);
  const atMs = typeof fields.ts === 'string' ? Date.parse(fields.ts) : Number.NaN;
  return id === '' || Number.isNaN(atMs) ? undefined : { id, atMs, fields };
};

/**
 * The start of every record. After a crash a new record may follow half of an older one on the same line; JSON escapes
 * quotes, so no text inside a record can look like this.
 */
const RECORD_START = '{"v":';

/** Single actions have `intent` and `outcome`; rollouts have `rollout-begin` and `rollout-end`. */
const BEGIN_PHASE = /^(?:intent|[a-z]+-begin)$/u;
const END_PHASE = /^(?:outcome|[a-z]+-end)$/u;

/** The end of every record. */
const RECORD_END = /"pid":\d{1,10}(?:,"pidStart":"[^"]{0,100}")?\}$/u;
/** After a power cut, a file system may show zeros in place of the last record. More of them have erased others. */
const MAX_UNWRITTEN_CHARS = 8192;

/** Whether the text is the beginning of a record, as a crash or a full disk leaves it. */
const isTorn = (text: string): boolean => {
  const [written = ''] = text.split('\0', 1);
  const unwritten = text.slice(written.length);
  if (unwritten.length > MAX_UNWRITTEN_CHARS || unwritten.replaceAll('\0', '') !== '') return false;
  return RECORD_START.startsWith(written) || (written.startsWith(RECORD_START) && !RECORD_END.test(written));
};

const isFromNewerVersion = (line: string): boolean =>
  Number(/^\{"v":(\d{1,9})[,}]/u.exec(line)?.[1]) > AUDIT_VERSION;

export type UnreadableLine = { readonly text: string; readonly kind: 'damaged' | 'newer' };

export type ParsedAudit = {
  /** Oldest intent first. */
  readonly entries: readonly AuditEntry[];
  /** The number of invalid lines, which were cut off by a crash or a full disk, or written by another program. */
  readonly invalidLineCount: number;
  /** The first line that a crash does not explain: it was not only cut off, or the next record was cut off too. */
  readonly unreadableLine?: UnreadableLine;
};

/**
 * Pairs the records of `lines`, which come oldest first. An end without its intent becomes an entry of its own. The
 * lines for which `isOmitted` is true are not parsed.
 */
export const readAudit = (
  lines: Iterable<string>,
  isOmitted: (line: string) => boolean = () => false,
): ParsedAudit => {
  const entries = new Map<string, AuditEntry>();
  let invalidLineCount = 0;
  let unreadableLine: UnreadableLine | undefined;
  /** Returns false if the text is no record. */
  const addRecord = (text: string): boolean => {
    const record = isFromNewerVersion(text) ? undefined : parseRecord(text);
    if (record === undefined) return false;
    const { id, atMs, fields } = record;
    const existingEntry = entries.get(id);
    const phase = asText(fields.phase);
    if (BEGIN_PHASE.test(phase)) {
      const end = existingEntry?.end;
      entries.set(id, { ...entryOf(fields, id, atMs), ...(end === undefined ? {} : { end }) });
    } else if (END_PHASE.test(phase)) {
      const entry = existingEntry ?? entryOf(fields, id, atMs);
      entries.set(id, { ...entry, end: endOf(fields, atMs) });
    } else return false;
    return true;
  };
  /** The invalid line that no record has followed yet. */
  let tornLine: string | undefined;
  for (const line of lines) {
    if (line.trim() === '') continue;
    if (isOmitted(line) || addRecord(line)) {
      tornLine = undefined;
      continue;
    }
    invalidLineCount += 1;
    const recordStart = line.lastIndexOf(RECORD_START);
    const rest = recordStart > 0 && addRecord(line.slice(recordStart)) ? line.slice(0, recordStart) : line;
    if (isFromNewerVersion(rest)) unreadableLine ??= { text: line, kind: 'newer' };
    else if (!isTorn(rest) || parseJson(rest) !== undefined)
      unreadableLine ??= { text: line, kind: 'damaged' };
    else if (tornLine !== undefined) unreadableLine ??= { text: tornLine, kind: 'damaged' };
    tornLine = rest === line ? line : undefined;
  }
  return {
    entries: [...entries.values()].toSorted((one, other) => one.atMs - other.atMs),
    invalidLineCount,
    unreadableLine,
  };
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
  entry.target === target || splitInstanceId(entry.target).name === target || entry.units.includes(target);

export const matchesAuditFilter = (entry: AuditEntry, filter: AuditFilter): boolean =>
  (filter.sinceMs === undefined || entry.atMs >= filter.sinceMs) &&
  (filter.target === undefined || isTarget(entry, filter.target)) &&
  (filter.node === undefined || entry.node === filter.node) &&
  (filter.verb === undefined || entry.verb === filter.verb || entry.displayedVerb === filter.verb) &&
  (filter.user === undefined || entry.user.name === filter.user || entry.user.sudoUser === filter.user) &&
  (filter.outcome === undefined || entry.end?.outcome === filter.outcome) &&
  (filter.open !== true || entry.end === undefined);
