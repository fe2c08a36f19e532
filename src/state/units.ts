/** Computes the rows of the view of all units. Pure. */

import { filterOf } from '../diagnose/tree/filter.ts';
import type { NodeName } from '../model/inventory.ts';
import { nodeByName } from '../model/lookup.ts';
import { partsOf, refOf } from '../model/resource-ref.ts';
import { serviceByUnit } from '../model/topology/graph.ts';
import { topologyAt } from '../model/topology/same-unit.ts';
import { byUnitName, unitNames, unitsThere } from '../model/topology/service-units.ts';
import { hasFailed, hasProcesses, isInactive, isRunning } from '../model/unit.ts';
import type { ListedUnit, UnitLists, UnitSort } from '../model/unit-list.ts';
import { oncePer } from './derived.ts';
import type { AppState, ResourceId } from './state.ts';
import { targetOf, unitSubject } from './subjects.ts';

type Placed = { readonly node: NodeName; readonly listed: ListedUnit };

/** One unit in one state. Its numbers are those of its first node, which is the first by the sorted column. */
export type UnitRow = Placed & {
  readonly id: ResourceId;
  readonly nodes: readonly NodeName[];
  /** Set on a row of several nodes. */
  readonly isFolded?: boolean;
  /** Set on the row of one of those nodes. */
  readonly parent?: ResourceId;
};

/** Failed, on its way, running, timers, active without a process, inactive. */
const rankOf = (listed: ListedUnit): number => {
  if (hasFailed(listed)) return 0;
  if (isInactive(listed)) return 5;
  if (!isRunning(listed)) return 1;
  if (listed.unit.endsWith('.timer')) return 3;
  return hasProcesses(listed) && listed.unit.endsWith('.service') ? 2 : 4;
};

/** The largest comes first, and what is not known last. */
const WEIGHTS: Readonly<Record<UnitSort, (listed: ListedUnit) => number | undefined>> = {
  state: (listed) => (hasFailed(listed) ? (listed.sinceMs ?? 0) : -rankOf(listed)),
  memory: ({ bytes }) => bytes,
  cpu: ({ cpu }) => cpu?.at(-1),
  since: ({ sinceMs }) => sinceMs,
  name: () => 0,
};

const rowsOf = ({ inventory, ui }: AppState, lists: UnitLists): readonly UnitRow[] => {
  const matches = filterOf(ui.filter.text);
  const weigh = ({ listed }: Placed): number => WEIGHTS[ui.unitSort](listed) ?? -1;
  const heavier = (one: Placed, other: Placed): number => weigh(other) - weigh(one);
  const all = inventory.nodes.flatMap(({ name: node, tags }) =>
    (lists.get(node)?.units ?? [])
      .filter(({ unit, active, sub }) => matches?.(`${unit} ${active} ${sub} ${node}`, tags) ?? true)
      .map((listed) => ({ node, listed })),
  );
  const groups = [...Map.groupBy(all, ({ listed }) => listed.unit)].flatMap(([unit, places]) =>
    [...Map.groupBy(places, ({ listed }) => `${listed.active} ${listed.sub}`).values()].flatMap(
      (equal, at) => {
        const members = equal.toSorted(heavier);
        // The id does not name the state, so that the cursor stays with a unit that is stopped or repaired.
        return members.slice(0, 1).map((first) => ({ ...first, id: `unit:${unit} ${at}`, members }));
      },
    ),
  );
  groups.sort((one, other) => heavier(one, other) || byUnitName(one.listed.unit, other.listed.unit));
  return groups.flatMap(({ members, ...group }): readonly UnitRow[] => {
    const row = { ...group, nodes: members.map(({ node }) => node) };
    if (members.length === 1) return [row];
    const isFolded = !ui.unfolded.has(row.id);
    const below = (isFolded ? [] : members).map((one) => ({
      ...one,
      id: `unit:${one.listed.unit} @${one.node}`,
      nodes: [one.node],
      parent: row.id,
    }));
    return [{ ...row, isFolded }, ...below];
  });
};

/** There may be a hundred thousand units, and the state changes with every poll. */
const known = new WeakMap<
  UnitLists,
  { readonly from: readonly unknown[]; readonly rows: readonly UnitRow[] }
>();

export const unitRowsOf = (state: AppState): readonly UnitRow[] => {
  const { unitLists, inventory, ui, mode } = state;
  if (unitLists === undefined || mode.source === 'past') return [];
  const from = [inventory, ui.filter.text, ui.unitSort, ui.unfolded];
  const before = known.get(unitLists);
  if (before?.from.every((part, at) => part === from[at])) return before.rows;
  const rows = rowsOf(state, unitLists);
  known.set(unitLists, { from, rows });
  return rows;
};

/** Each timer once, with its soonest run on any node (ms since the epoch); the soonest first. */
export const nextTimersOf = oncePer(
  (state) => state.unitLists,
  ({ unitLists }) => {
    const runs = [...unitLists]
      .flatMap(([node, { units }]) =>
        units.flatMap(({ unit, nextMs }) => (nextMs ? { unit, node, nextMs } : [])),
      )
      .sort((one, other) => one.nextMs - other.nextMs);
    return [...Map.groupBy(runs, ({ unit }) => unit).values()].flatMap((same) =>
      same[0] ? { ...same[0], nodes: same.map(({ node }) => node) } : [],
    );
  },
);

/** What the unit is on each node of the row: an instance, a step, or undefined where it is not watched. */
export const watchedAs = (state: AppState, { listed, nodes }: UnitRow): readonly (ResourceId | undefined)[] =>
  nodes.map((node) => {
    const id = unitSubject(state, listed.unit, node);
    const target = targetOf(id);
    const isElsewhere =
      target?.kind === 'instance' && !nodeByName(state.inventory, node)?.services.includes(target.service);
    return isElsewhere ? undefined : id;
  });

/** The instance or step of the row, or the service if it is the same on all nodes of the row. */
export const unitRowSubject = (state: AppState, row: UnitRow): ResourceId | undefined => {
  const ids = watchedAs(state, row);
  if (ids.length === 1) return ids[0];
  const names = new Set(ids.map((id) => partsOf(id ?? '').name));
  const first = refOf(ids[0]);
  return names.size === 1 && first?.kind === 'instance' ? `service:${first.service}` : undefined;
};

/** Why no verb may act on this row: an action is on a whole service, and would hit the unit's siblings. */
export const siblingsRefusal = (
  state: AppState,
  { listed: { unit }, nodes }: UnitRow,
): string | undefined => {
  for (const node of nodes) {
    const service = serviceByUnit(topologyAt(state, node), unit);
    if (service && unitsThere(unitNames(service), state.facts.units.get(node)).some((one) => one !== unit))
      return `${unit} is one of several units of ${service.name}: act on that service in the tree`;
  }
  return undefined;
};
