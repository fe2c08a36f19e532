/** Finds units that will not start by themselves. A unit that systemd will try again is never among them. */

import type { NodeName } from '../../model/inventory.ts';
import { loadFault } from '../../model/load-faults.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import { serviceByUnit, stepByName } from '../../model/topology/graph.ts';
import type { Service, Step, Topology, UnitName } from '../../model/topology.ts';
import { hasJob, isStartDone, skippedBy } from '../../model/unit.ts';
import { failureOf } from '../health/unit-verdict.ts';
import { reasonText } from '../reasons/text.ts';
import { failedText } from '../reasons/units.ts';
import { freshPoll } from './is-current.ts';
import type { FinalFailure, WaitInput } from './model.ts';

/** A final failure in one snapshot; a second snapshot must confirm it. */
export type Suspect = FinalFailure & {
  /** Differs when the unit has changed since. */
  readonly mark: string;
  /** When the snapshot was taken. */
  readonly atMs: number;
  /** When the newest data of the node arrived, including units that it pushed after the snapshot. */
  readonly newestMs: number;
};

/** Suspects as they were first seen, by node and unit. */
export type WaitMemory = ReadonlyMap<string, Pick<Suspect, 'mark' | 'newestMs'>>;

const OVER_STATES: ReadonlySet<string> = new Set(['running', 'degraded']);

const documented = (topology: Topology, unit: UnitName): Service | Step | undefined =>
  serviceByUnit(topology, unit) ?? stepByName(topology, unit);

/** The unit and all units that `next` leads to from it, the furthest first. */
const closure = (
  topology: Topology,
  unit: UnitName,
  next: (of: Service | Step) => readonly UnitName[],
): UnitName[] => {
  const found = new Set([unit]);
  for (const name of found) {
    const of = documented(topology, name);
    if (of === undefined) continue;
    for (const other of next(of)) if (documented(topology, other) !== undefined) found.add(other);
  }
  return [...found].reverse();
};

/** The unit and everything that it requires, the required units first. */
export const withRequired = (topology: Topology, unit: UnitName): UnitName[] =>
  closure(topology, unit, ({ requires }) => requires);

/** systemd is working on the unit, or will. `failed-before-auto-restart` is a state of systemd ≥ 254. */
const isMoving = (unit: UnitFacts): boolean =>
  hasJob(unit) ||
  unit.sub.includes('auto-restart') ||
  !['active', 'inactive', 'failed'].includes(unit.active);

/**
 * The unit is down after a finished boot, and no unit that it depends on or comes after is still starting. While one
 * is, that one is the better place to look, although its end would not start this unit either.
 */
const isLeftBehind = (topology: Topology, unit: UnitFacts, snapshot: NodeUnits): boolean => {
  if (unit.active !== 'inactive' || !OVER_STATES.has(snapshot.systemState ?? '')) return false;
  const facts = new Map(snapshot.units.map((one) => [one.unit, one]));
  return closure(topology, unit.unit, ({ requires, after }) => [...requires, ...after]).every((name) => {
    const other = facts.get(name);
    return other === undefined || !isMoving(other);
  });
};

const loadKind = (load: string): FinalFailure['kind'] =>
  load === 'not-found' || load === 'masked' ? load : 'broken';

type Found = Pick<Suspect, 'kind' | 'words'>;

/** How a unit has finally failed in this snapshot; undefined when it is up or may still start. */
const finalOf = (
  { topology, nowMs }: WaitInput,
  unit: UnitFacts,
  snapshot: NodeUnits,
  leftBehind: boolean,
): Found | undefined => {
  if (unit.active === 'active' || isMoving(unit)) return undefined;
  if (isStartDone(unit) && stepByName(topology, unit.unit) !== undefined) return undefined;
  const unusable = loadFault(unit)?.words;
  if (unusable !== undefined) return { kind: loadKind(unit.load), words: unusable };
  const by = skippedBy(unit);
  if (by !== undefined) return { kind: 'skipped', words: reasonText({ kind: 'skipped', by }) };
  if (unit.active === 'failed') {
    return {
      kind: 'failed',
      words: failedText(failureOf(unit, snapshot, nowMs), false) || 'failed',
    };
  }
  return leftBehind && isLeftBehind(topology, unit, snapshot)
    ? { kind: 'left-behind', words: 'down, and nothing will start it' }
    : undefined;
};

/** True when systemd will not try a failed unit again. */
export const isFinal = (input: WaitInput, unit: UnitFacts, snapshot: NodeUnits): boolean =>
  finalOf(input, unit, snapshot, false) !== undefined;

/** The first of `units` on a node that has finally failed. With `leftBehind`, being down after the boot counts too. */
export const suspectAmong = (
  input: WaitInput,
  node: NodeName,
  units: readonly UnitName[],
  leftBehind: boolean,
): Suspect | undefined => {
  const snapshot = freshPoll(input, node);
  if (snapshot === undefined) return undefined;
  for (const name of units) {
    const unit = snapshot.units.find((one) => one.unit === name);
    const found = unit === undefined ? undefined : finalOf(input, unit, snapshot, leftBehind);
    if (unit === undefined || found === undefined) continue;
    return {
      ...found,
      node,
      unit: name,
      name: documented(input.topology, name)?.name ?? name,
      mark: [snapshot.bootId, found.kind, unit.stateChangeMs, unit.invocation].join(' '),
      atMs: snapshot.atMs,
      newestMs: Math.max(snapshot.atMs, ...(snapshot.pushedMs?.values() ?? [])),
    };
  }
  return undefined;
};

const keyOf = ({ node, unit }: Suspect): string => `${node} ${unit}`;

/**
 * The suspects whose current snapshot is at least half an interval newer than the data that first showed the same
 * failure, and the memory for the next call. An entry from the future is ignored: the clock was set back.
 */
export const confirm = (
  suspects: readonly Suspect[],
  memory: WaitMemory,
  intervalMs: number,
): { readonly confirmed: readonly Suspect[]; readonly memory: WaitMemory } => {
  const next = new Map<string, Pick<Suspect, 'mark' | 'newestMs'>>();
  const confirmed: Suspect[] = [];
  for (const suspect of suspects) {
    const { mark, atMs, newestMs } = suspect;
    const known = memory.get(keyOf(suspect));
    const first = known?.mark === mark && known.newestMs <= newestMs ? known : { mark, newestMs };
    next.set(keyOf(suspect), first);
    if (atMs - first.newestMs >= intervalMs / 2) confirmed.push(suspect);
  }
  return { confirmed, memory: next };
};
