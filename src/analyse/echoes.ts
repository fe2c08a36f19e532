/**
 * Recognises the log lines with which a program reacts to plasmatop's port checks, whatever their wording. Such an echo
 * is logged just after each of our connections and at no other time, and it or a line beside it has an IP address.
 * Another program may log it, such as the name server in which the first one looks up its client. No I/O.
 */

import { reportsFailure } from '../logs/error-line.ts';
import { stemOf } from '../logs/line-kind.ts';
import type { LogLine } from '../model/observation.ts';
import type { UnitName } from '../model/topology.ts';

/** The times of the newest lines of one kind, on the node's wall clock, ms. */
type Kind = { readonly isError: boolean; readonly hasAddress: boolean; readonly timesMs: readonly number[] };

export type Echoes = {
  /** The times of our newest connections to each unit, by our clock, ms. */
  readonly connectionsMs: Map<UnitName, readonly number[]>;
  /** The kinds of lines that each unit has logged since our first connection to any, by their group. */
  readonly kinds: Map<UnitName, Map<string, Kind>>;
  /** The units whose connections each cause an error. Their ports get no further ones, unless the error goes on. */
  readonly sensitiveUnits: Set<UnitName>;
};

/** A line may be this far from its connection, because a log file has whole seconds, and the clocks differ, ms. */
const NEAR_MS = 1500;
/** A real error is hardly ever logged at this many connections in a row, and not in between. */
const PROVING_CONNECTIONS = 3;
/** Connections that are closer than this on average are near almost any line, and prove nothing, ms. */
const MIN_SPACING_MS = 4 * NEAR_MS;
const BURST_MS = 250;
const KEPT = { connections: 12, lines: 40, kinds: 32 };
const ADDRESS = /<address>|\b\d{1,3}(?:\.\d{1,3}){3}\b|\b[\da-f]{1,4}::?[\da-f]{1,4}:[\da-f:]{3,30}|::1\b/u;

/** A program that turns a client away may log that without any of the usual words for an error. */
const TURNED_AWAY = /\b(?:aborted|denying)\b/iu;

export const newEchoes = (): Echoes => ({
  connectionsMs: new Map(),
  kinds: new Map(),
  sensitiveUnits: new Set(),
});

/** Notes a connection. Simultaneous ones to several ports of a unit count as one. */
export const addConnection = ({ connectionsMs }: Echoes, unit: UnitName, atMs: number): void => {
  const earlierMs = connectionsMs.get(unit) ?? [];
  if (Math.abs(atMs - (earlierMs.at(-1) ?? 0)) < NEAR_MS / 2) return;
  connectionsMs.set(unit, [...earlierMs, atMs].slice(-KEPT.connections));
};

/** Notes the lines that may be echoes, oldest first. `isReread` says that some of them may have been noted before. */
export const addPossibleEchoes = (
  { connectionsMs, kinds }: Echoes,
  lines: readonly LogLine[],
  isReread = false,
): void => {
  if (connectionsMs.size === 0) return;
  for (const line of lines) {
    const hasAddress = ADDRESS.test(line.text);
    // A line without an address can only be the sequel of one that has one.
    if (!hasAddress && !kinds.has(line.unit)) continue;
    const isError = reportsFailure(line) || TURNED_AWAY.test(line.text);
    if (!isError && !(hasAddress && connectionsMs.has(line.unit))) continue;
    const unitKinds = kinds.getOrInsertComputed(line.unit, () => new Map());
    const group = stemOf(line.text);
    if (!unitKinds.has(group) && unitKinds.size >= KEPT.kinds) continue;
    const earlierMs = unitKinds.get(group)?.timesMs ?? [];
    // A burst of lines must not displace the times of earlier ones.
    const gapMs = line.atMs - (earlierMs.at(-1) ?? 0);
    if (gapMs < BURST_MS && (isReread || gapMs > -BURST_MS)) continue;
    unitKinds.set(group, { isError, hasAddress, timesMs: [...earlierMs, line.atMs].slice(-KEPT.lines) });
  }
};

/**
 * How many of our connections were followed by a line. The result is 0 if a line was logged at another time as well, or
 * if most connections had none, so that a real error is not hidden by chance.
 */
const echoedConnections = (connectionsMs: readonly number[], linesMs: readonly number[]): number => {
  const spanMs = (connectionsMs.at(-1) ?? 0) - (connectionsMs[0] ?? 0);
  // The first two connections of a check may follow each other closely.
  if (spanMs < (connectionsMs.length - 2) * MIN_SPACING_MS) return 0;
  // Discovery has connected earlier, at times that are not known.
  const laterMs = linesMs.filter((ms) => ms > (connectionsMs[0] ?? Infinity) - NEAR_MS);
  const causesMs = laterMs.map((ms) => connectionsMs.find((atMs) => Math.abs(ms - atMs) < NEAR_MS));
  const count = new Set(causesMs).size;
  return causesMs.includes(undefined) || 2 * count < connectionsMs.length ? 0 : count;
};

/**
 * The units whose connections explain a kind of line that `writer` logs: the writer itself, or else others. Units whose
 * checks connect together cannot be told apart, and all count.
 */
const sourcesOf = (
  { timesMs }: Kind,
  writer: UnitName,
  checkedUnits: readonly { readonly unit: UnitName; readonly connectionsMs: readonly number[] }[],
) => {
  const sources = checkedUnits.flatMap(({ unit, connectionsMs }) => {
    const count = echoedConnections(connectionsMs, timesMs);
    return count > 0 ? { unit, isProven: count >= PROVING_CONNECTIONS } : [];
  });
  const ownSources = sources.filter(({ unit }) => unit === writer);
  return ownSources.length > 0 ? ownSources : sources;
};

/** Whether each line of a kind was logged in one burst with a line of the other. */
const accompanies = ({ timesMs }: Kind, other: Kind): boolean =>
  timesMs.every((ms) => other.timesMs.some((otherMs) => Math.abs(ms - otherMs) < BURST_MS));

/**
 * Returns a test for the lines that have so far come only with our connections, and notes the units that are sensitive.
 * The node's wall clock is `skewMs` ahead of ours.
 */
export const findEchoes = (echoes: Echoes, skewMs: number) => {
  const found = new Map<UnitName, Set<string>>();
  echoes.sensitiveUnits.clear();
  const checkedUnits = [...echoes.connectionsMs].map(([unit, timesMs]) => ({
    unit,
    connectionsMs: timesMs.map((ms) => ms + skewMs),
  }));
  for (const [unit, kinds] of echoes.kinds) {
    const explained: Kind[] = [];
    for (const kind of kinds.values().filter(({ hasAddress }) => hasAddress)) {
      const sources = sourcesOf(kind, unit, checkedUnits);
      if (sources.length > 0) explained.push(kind);
      for (const source of sources.filter(({ isProven }) => isProven && kind.isError))
        echoes.sensitiveUnits.add(source.unit);
    }
    const isEcho = (kind: Kind): boolean =>
      kind.hasAddress ? explained.includes(kind) : explained.some((other) => accompanies(kind, other));
    found.set(unit, new Set([...kinds].flatMap(([group, kind]) => (isEcho(kind) ? group : []))));
  }
  return ({ unit, text }: Pick<LogLine, 'unit' | 'text'>): boolean =>
    found.get(unit)?.has(stemOf(text)) === true;
};
