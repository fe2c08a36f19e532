/** Collects systemd's signals per unit until they are drained, so that many signals cost no more than one. Pure. */
import type { NodeName } from '../../model/inventory.ts';
import type { JobEnd, Observation, UnitFacts } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { type UnitSet, unitSet } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { MANAGER, PROPERTIES, UNIT_PATH } from './bus-client.ts';
import { type Message, nameOfLabel } from './dbus/message.ts';
import { factsOf, type Properties, type UNIT_PROPERTIES } from './show.ts';

type Property = (typeof UNIT_PROPERTIES)[number];

const INVOCATION_BYTES = 16;

/**
 * The text that `systemctl show` prints for a value from the bus; undefined for types that are not used. Time spans
 * stay in µs, a unit that `parseSpan` accepts.
 */
export const propertyText = (name: string, value: unknown): string | undefined => {
  if (typeof value === 'string') return value;
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  if (typeof value === 'number') return name.endsWith('USec') ? `${value}us` : String(value);
  if (Buffer.isBuffer(value)) return value.length === INVOCATION_BYTES ? value.toString('hex') : '';
  // A job is a pair of id and path; id 0 means that there is none.
  if (Array.isArray(value) && typeof value[0] === 'number') return value[0] === 0 ? '' : String(value[0]);
  return undefined;
};

/** The property behind each fact that comes from systemd. */
const SOURCE: {
  readonly [Fact in Exclude<
    keyof UnitFacts,
    | 'unit'
    | 'id'
    | 'account'
    | 'memory'
    | 'counters'
    | 'failedCommand'
    | 'crashes'
    | 'failedRun'
    | 'isSuspended'
    | 'isReadOnly'
  >]-?: Property;
} = {
  load: 'LoadState',
  active: 'ActiveState',
  sub: 'SubState',
  result: 'Result',
  type: 'Type',
  unitFile: 'UnitFileState',
  manager: 'DropInPaths',
  restarts: 'NRestarts',
  exitCode: 'ExecMainStatus',
  exitHow: 'ExecMainCode',
  mainPid: 'MainPID',
  statusText: 'StatusText',
  invocation: 'InvocationID',
  needsReload: 'NeedDaemonReload',
  isFrozen: 'FreezerState',
  canReload: 'CanReload',
  hasFailedReload: 'ReloadResult',
  job: 'Job',
  inactiveExitMs: 'InactiveExitTimestampMonotonic',
  activeEnterMs: 'ActiveEnterTimestampMonotonic',
  activeExitMs: 'ActiveExitTimestampMonotonic',
  inactiveEnterMs: 'InactiveEnterTimestampMonotonic',
  stateChangeMs: 'StateChangeTimestampMonotonic',
  timeoutStartMs: 'TimeoutStartUSec',
  restartMs: 'RestartUSec',
  nextRestartMs: 'RestartUSecNext',
  condition: 'ConditionResult',
  conditionMs: 'ConditionTimestampMonotonic',
  assertion: 'AssertResult',
  triggers: 'TriggeredBy',
};

/** Names of all properties in use. */
export const READ_PROPERTIES: ReadonlySet<string> = new Set(Object.values(SOURCE));

/** Updates `known` with the `changed` properties; the others keep their values. */
export const withProperties = (known: UnitFacts, changed: Properties): UnitFacts => {
  const fresh = factsOf(
    new Map([
      ['Id', known.unit],
      ['ActiveState', known.active],
      ['SubState', known.sub],
      ['ExecMainCode', String(known.exitHow ?? 0)],
      ...changed,
    ]),
  );
  if (fresh === undefined) return known;
  const kept = Object.entries(SOURCE).filter(([, property]) => !changed.has(property));
  const fromKnown = kept.flatMap(([fact]) => {
    const value = known[fact as keyof UnitFacts];
    return value === undefined ? [] : [[fact, value] as const];
  });
  return { ...fresh, ...Object.fromEntries(fromKnown), unit: known.unit, ...(known.id && { id: known.id }) };
};

/** How many job ends are kept per unit between two drains; the newest stay. */
const ENDS_KEPT = 8;
const RESULT_CHARS = 40;

type Pending = { readonly changed: Map<string, string>; ends: readonly Omit<JobEnd, 'atMs'>[] };

export type Drained = {
  readonly observations: readonly Observation[];
  /** Units that started, stopped or changed their state. */
  readonly moved: ReadonlySet<UnitName>;
};

export class UnitSignals {
  readonly #node: NodeName;
  readonly #units: UnitSet;
  #pending = new Map<UnitName, Pending>();

  /** `units` may contain patterns. Signals about other units are ignored. */
  constructor(node: NodeName, units: readonly UnitName[]) {
    this.#node = node;
    this.#units = unitSet(units);
  }

  /** Returns true when the signal is about one of the units. Throws a DbusError when it cannot be decoded. */
  take(message: Message): boolean {
    if (message.interface === PROPERTIES && message.member === 'PropertiesChanged') {
      const unit = this.#unitOf(message.path ?? '');
      return unit !== undefined && this.#takeProperties(unit, message.body());
    }
    if (message.interface !== MANAGER) return false;
    if (message.member === 'JobNew') return this.#takeJob(message.body(), false);
    return message.member === 'JobRemoved' && this.#takeJob(message.body(), true);
  }

  /**
   * Applies all changes since the last drain to the `known` facts; without known facts there is no observation of the
   * unit's state.
   */
  drain(atMs: number, known: (unit: UnitName) => UnitFacts | undefined): Drained {
    const pending = this.#pending;
    this.#pending = new Map();
    const observations: Observation[] = [];
    const moved = new Set<UnitName>();
    const node = this.#node;
    for (const [unit, { changed, ends }] of pending) {
      const before = known(unit);
      // A replaced job ends after its replacement has begun, so only the end of the present job clears it.
      const hasJobEnded = before?.job !== undefined && ends.some(({ id }) => id === before.job);
      if (hasJobEnded && !changed.has('Job')) changed.set('Job', '');
      if (before !== undefined && changed.size > 0) {
        const after = withProperties(before, changed);
        observations.push({ kind: 'unit', node, atMs, unit: after });
        if (stateKey(before) !== stateKey(after)) moved.add(unit);
      }
      for (const end of ends) observations.push({ kind: 'job-end', node, end: { ...end, atMs } });
    }
    return { observations, moved };
  }

  #unitOf(path: string): UnitName | undefined {
    if (!path.startsWith(`${UNIT_PATH}/`)) return undefined;
    const name = nameOfLabel(path.slice(UNIT_PATH.length + 1));
    return name !== undefined && this.#units.has(name) ? name : undefined;
  }

  #of(unit: UnitName): Pending {
    const pending = this.#pending.get(unit) ?? { changed: new Map(), ends: [] };
    this.#pending.set(unit, pending);
    return pending;
  }

  #takeProperties(unit: UnitName, [, dict]: readonly unknown[]): boolean {
    const { changed } = this.#of(unit);
    for (const entry of Array.isArray(dict) ? dict : []) {
      // The sender chooses the signature, so the value may have any type.
      const [name, variant] = Array.isArray(entry) ? entry : [];
      // A variant may hold any type; values without a text form are skipped.
      const text = READ_PROPERTIES.has(name) ? propertyText(name, variant?.[1]?.[0]) : undefined;
      if (text !== undefined) changed.set(name, text);
    }
    return true;
  }

  #takeJob([id, , unit, result]: readonly unknown[], hasJobEnded: boolean): boolean {
    if (typeof id !== 'number' || typeof unit !== 'string' || !this.#units.has(unit)) return false;
    const pending = this.#of(unit);
    const { changed } = pending;
    if (!hasJobEnded) changed.set('Job', String(id));
    else if (changed.get('Job') === String(id)) changed.set('Job', '');
    if (hasJobEnded) {
      const end = { id, unit, result: sanitiseLine(String(result ?? ''), RESULT_CHARS) };
      pending.ends = [...pending.ends, end].slice(-ENDS_KEPT);
    }
    return true;
  }
}

/** `Reloading(false)`: a `daemon-reload` has finished. */
export const isReloaded = (message: Message): boolean =>
  message.interface === MANAGER && message.member === 'Reloading' && message.body()[0] === false;

const stateKey = ({ active, sub, invocation }: UnitFacts): string => `${active} ${sub} ${invocation}`;
