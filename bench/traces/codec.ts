/** Converts between the text of a trace and its entries, and upgrades the traces of older versions. Pure. */
import { type CapturedLine, findingsKey } from './capture.ts';
import { type Entry, entrySchema, type Timeline, timelineSchema } from './format.ts';
import { replay } from './replay.ts';

type Fields = Record<string, unknown>;

/** Is called for every object of an entry, the innermost first, and returns it as the next version has it. */
export type Upgrade = (fields: Fields) => Fields;

/**
 * The upgrades from version 1 on. Stored traces are never rewritten, so append one when a field of an observation, a
 * measurement or a topology is renamed or removed.
 */
const UPGRADES: readonly Upgrade[] = [
  (fields) => (fields.role === 'raft' && 'name' in fields ? { ...fields, role: 'member-role' } : fields),
  (fields) => {
    if (!('hasJournal' in fields)) return fields;
    const { account: _, ...otherFields } = fields;
    return otherFields;
  },
];

const FORMAT = 'plasmatop trace';

const isFields = (value: unknown): value is Fields => typeof value === 'object' && value !== null;

/** Returns the path of a stored field that its schema has dropped. A renamed optional field would vanish silently. */
const droppedField = (stored: unknown, parsed: unknown): string | undefined => {
  if (stored === parsed || !isFields(stored) || !isFields(parsed)) return undefined;
  const keptFields = parsed instanceof Map ? [...parsed] : parsed;
  // A `for … in` would turn each index of an array into a string, which is slow.
  for (const name of Array.isArray(stored) ? stored.keys() : Object.keys(stored)) {
    if (!(name in keptFields)) return String(name);
    const innerPath = droppedField((stored as Fields)[name], (keptFields as Fields)[name]);
    if (innerPath !== undefined) return `${name}.${innerPath}`;
  }
  return undefined;
};

/** Applies the upgrades to every object in `value`, which it changes. A reviver of JSON.parse is several times slower. */
const upgraded = (value: Fields, upgrades: readonly Upgrade[]): Fields => {
  for (const name of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    const inner = value[name];
    if (isFields(inner)) value[name] = upgraded(inner, upgrades);
  }
  return Array.isArray(value) ? value : upgrades.reduce((fields, step) => step(fields), value);
};

const parseEntry = (line: string, upgrades: readonly Upgrade[]): Entry => {
  const stored = upgraded(JSON.parse(line) as Fields, upgrades);
  const { data, error } = entrySchema.safeParse(stored);
  const path = error?.issues[0]?.path.join('.') ?? droppedField(stored, data);
  if (data === undefined || path !== undefined)
    throw new Error(`the field ${path} does not fit its schema: add an upgrade to bench/traces/codec.ts`);
  return data;
};

/** Throws if the text is no trace, is of a newer version, or has a field that the code no longer knows. */
export const decodeTrace = (text: string, upgrades = UPGRADES) => {
  const [header = '', ...lines] = text.split('\n');
  const { format, version, timeline } = JSON.parse(header) as Fields;
  if (format !== FORMAT || typeof version !== 'number' || version > upgrades.length + 1)
    throw new Error('it is not a trace that this version can read: update the checkout');
  const dueUpgrades = upgrades.slice(version - 1);
  return {
    timeline: timelineSchema.parse(timeline),
    entries: lines.map((line) => parseEntry(line, dueUpgrades)),
  };
};

/** The last digits of measured durations are noise, which does not compress. */
const storedValue = (_: string, value: unknown): unknown => {
  if (value instanceof Map) return [...value];
  return typeof value === 'number' && !Number.isInteger(value)
    ? Number(value.toFixed(Math.abs(value) < 1 ? 6 : 3))
    : value;
};

/** Encodes the lines that `capture` has written. Throws unless each evaluation of a replay has the live findings. */
export const encodeTrace = (capturedLines: readonly string[], timeline: Timeline): string => {
  const captured = capturedLines.map((line) => JSON.parse(line) as CapturedLine);
  const text = [
    { format: FORMAT, version: UPGRADES.length + 1, timeline },
    ...captured.map(({ entry }) => entrySchema.parse(entry)),
  ]
    .map((value) => JSON.stringify(value, storedValue))
    .join('\n');
  const liveFindings = captured.flatMap(({ findings }) => findings ?? []);
  for (const { cluster } of replay(decodeTrace(text).entries)) {
    const live = liveFindings.shift();
    if (findingsKey(cluster) !== live)
      throw new Error(`at ${cluster.atMs}, the replay has "${findingsKey(cluster)}" instead of "${live}"`);
  }
  return text;
};
