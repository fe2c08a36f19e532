/**
 * Accumulates systemd's D-Bus signals per unit until they are drained, so that a burst costs no more than one. Pure.
 *
 * The bodies of the signals are:
 * - PropertiesChanged: `[interface, entries]`. An entry is `[name, variant]`, and a variant is `[signature, [value]]`.
 * - JobNew: `[id, path, unit]`.
 * - JobRemoved: `[id, path, unit, result]`.
 */
import { isDeepStrictEqual } from 'node:util';
import type { NodeName } from '../../model/inventory.ts';
import type { JobEnd, Observation, UnitFacts } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { type UnitSet, unitSet } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { MANAGER, PROPERTIES, UNIT_PATH } from './bus-client.ts';
import { type Message, nameOfLabel } from './dbus/message.ts';
import { STATE_PROPERTIES, withProperties } from './unit-facts.ts';

const INVOCATION_BYTES = 16;
/** How many job ends are kept per unit between two drains; the newest stay. */
const ENDS_KEPT = 8;
const RESULT_CHARS = 40;
const WANTED_PROPERTIES: ReadonlySet<string> = new Set(
  Object.values(STATE_PROPERTIES).map(([property]) => property),
);

/** Converts a value from the bus to text that parses like that of `systemctl show`; undefined for unused types. */
export const propertyText = (name: string, value: unknown): string | undefined => {
  if (typeof value === 'string') return value;
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  if (typeof value === 'number') return name.endsWith('USec') ? `${value}us` : String(value);
  if (Buffer.isBuffer(value)) return value.length === INVOCATION_BYTES ? value.toString('hex') : '';
  // A job is a pair of id and path; id 0 means that there is none.
  if (Array.isArray(value) && typeof value[0] === 'number') return value[0] === 0 ? '' : String(value[0]);
  return undefined;
};

/** A text that changes when the unit starts, stops or enters another state. */
export const runState = ({ unit, active, sub, invocation }: UnitFacts): string =>
  `${unit} ${active} ${sub} ${invocation}`;

const NO_STATUS = new Map([['StatusText', '']]);

/** Whether only the unit's status text has changed, which programs such as PHP-FPM update every few seconds. */
const isStatusUpdate = (previous: UnitFacts, updated: UnitFacts): boolean =>
  previous.statusText !== updated.statusText &&
  isDeepStrictEqual(withProperties(previous, NO_STATUS), withProperties(updated, NO_STATUS));

/** True if the signal says that a unit has failed, whether it is watched or not. Throws a DbusError as `take` does. */
export const reportsFailedUnit = (message: Message): boolean => {
  const [, changed] = message.member === 'PropertiesChanged' ? message.body() : [];
  return (
    Array.isArray(changed) &&
    changed.some((entry) => entry?.[0] === 'ActiveState' && entry[1]?.[1]?.[0] === 'failed')
  );
};

/** Whether the message is `Reloading(false)`, which means that a daemon-reload has finished. */
export const isReloaded = (message: Message): boolean =>
  message.interface === MANAGER && message.member === 'Reloading' && message.body()[0] === false;

/** The undrained signals of a unit: its changed properties as text, and its ended jobs. An empty `Job` means none. */
type Pending = { readonly changed: Map<string, string>; ends: readonly Omit<JobEnd, 'atMs'>[] };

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
    const { member, path = '' } = message;
    if (message.interface === PROPERTIES && member === 'PropertiesChanged') {
      const unit = path.startsWith(`${UNIT_PATH}/`) && nameOfLabel(path.slice(UNIT_PATH.length + 1));
      if (!unit || !this.#units.has(unit)) return false;
      this.#takeProperties(unit, message.body());
      return true;
    }
    const isAboutJob = message.interface === MANAGER && (member === 'JobNew' || member === 'JobRemoved');
    return isAboutJob && this.#takeJob(message.body(), member);
  }

  /**
   * Applies all changes since the last drain to the facts that `factsOf` returns. The state of a unit without known
   * facts is not reported. The result also names the units whose `runState` has changed. `isRoutine`: nothing but
   * status texts has changed.
   */
  drain(atMs: number, factsOf: (unit: UnitName) => UnitFacts | undefined) {
    const pending = this.#pending;
    this.#pending = new Map();
    const observations: Observation[] = [];
    const changedUnits = new Set<UnitName>();
    const node = this.#node;
    let statusUpdates = 0;
    for (const [unit, { changed, ends }] of pending) {
      const previous = factsOf(unit);
      // A replaced job ends after its replacement has begun, so only the end of the current job clears it.
      if (!changed.has('Job') && ends.some(({ id }) => id === previous?.job)) changed.set('Job', '');
      if (previous !== undefined && changed.size > 0) {
        const updated = withProperties(previous, changed);
        observations.push({ kind: 'unit', node, atMs, unit: updated });
        if (runState(previous) !== runState(updated)) changedUnits.add(unit);
        if (isStatusUpdate(previous, updated)) statusUpdates += 1;
      }
      for (const end of ends) observations.push({ kind: 'job-end', node, end: { ...end, atMs } });
    }
    const isRoutine = statusUpdates === pending.size && statusUpdates === observations.length;
    return { observations, changedUnits, isRoutine };
  }

  #pendingOf(unit: UnitName): Pending {
    return this.#pending.getOrInsertComputed(unit, () => ({ changed: new Map(), ends: [] }));
  }

  #takeProperties(unit: UnitName, [, dict]: readonly unknown[]): void {
    const { changed } = this.#pendingOf(unit);
    for (const entry of Array.isArray(dict) ? dict : []) {
      // The sender chooses the signature, so the entry and its variant may have any type.
      const [name, variant] = Array.isArray(entry) ? entry : [];
      const text = WANTED_PROPERTIES.has(name) ? propertyText(name, variant?.[1]?.[0]) : undefined;
      if (text !== undefined) changed.set(name, text);
    }
  }

  #takeJob([id, , unit, result]: readonly unknown[], signal: 'JobNew' | 'JobRemoved'): boolean {
    if (typeof id !== 'number' || typeof unit !== 'string' || !this.#units.has(unit)) return false;
    const pending = this.#pendingOf(unit);
    if (signal === 'JobRemoved') {
      if (pending.changed.get('Job') === String(id)) pending.changed.set('Job', '');
      const end = { id, unit, result: sanitiseLine(String(result ?? ''), RESULT_CHARS) };
      pending.ends = [...pending.ends, end].slice(-ENDS_KEPT);
    } else pending.changed.set('Job', String(id));
    return true;
  }
}
