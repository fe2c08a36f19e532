/** Computes the rows of the view of all units. Pure. */

import type { InstanceState, Verdict } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { isLinkUp, leadingCause, nodeByName } from '../model/lookup.ts';
import type { UnitUsage } from '../model/observation.ts';
import { unanimous } from '../model/pick.ts';
import { partsOf, refOf } from '../model/resource-ref.ts';
import { serviceByName } from '../model/topology/graph.ts';
import { serviceAt } from '../model/topology/same-unit.ts';
import { byUnitName, unitNames, unitsThere } from '../model/topology/service-units.ts';
import { hasFailed, hasProcesses, isInactive, isLoaded, isRunning } from '../model/unit.ts';
import type { ListedUnit, UnitLists, UnitSort } from '../model/unit-list.ts';
import { oncePer, shownCluster } from './derived.ts';
import { roleText } from './roles.ts';
import type { AppState, ResourceId } from './state.ts';
import { targetOf, unitSubject } from './subjects.ts';
import { filterOf } from './tree/filter.ts';

/** The fields of a unit that belongs to an instance. `word` is its short status, such as "exit 1" or "leader". */
type Judged = Partial<Pick<InstanceState, 'verdict' | 'word'> & Record<'isCause' | 'isSystem', boolean>>;
type Placed = { readonly node: NodeName; readonly listed: ListedUnit & Judged };

/** One unit in one state. As in the tree, its memory and CPU are the sums over its nodes. */
export type UnitRow = Placed & {
  readonly id: ResourceId;
  readonly nodes: readonly NodeName[];
  /** Set on the row of one node below an unfolded row. */
  readonly parent?: ResourceId;
};

/** Returns the verdict of a listed unit; undefined for an inactive unit that is not expected to run. */
export const unitVerdict = (listed: Placed['listed']): Verdict | undefined => {
  if ((listed.verdict ?? 'ok') !== 'ok') return listed.verdict;
  if (hasFailed(listed)) return 'down';
  return isRunning(listed) ? 'ok' : isInactive(listed) ? undefined : 'starting';
};

/** Order: the cause (where the cursor starts), failed, unhealthy, services, daemons, timers, others, inactive. */
const rankOf = (listed: Placed['listed']): number => {
  const verdict = unitVerdict(listed);
  if (verdict === undefined) return 7;
  if (verdict !== 'ok') return listed.isCause ? 0 : verdict === 'down' ? 1 : 2;
  if (listed.isSystem === false) return 3;
  if (listed.unit.endsWith('.timer')) return 5;
  return hasProcesses(listed) && listed.unit.endsWith('.service') ? 4 : 6;
};

/** The sort key for each column. The largest value comes first, and unknown values come last. */
const WEIGHTS: Readonly<Record<UnitSort, (listed: ListedUnit) => number | undefined>> = {
  state: (listed) => -rankOf(listed),
  memory: ({ bytes }) => bytes,
  cpu: ({ cpu }) => cpu?.at(-1),
  since: ({ sinceMs }) => sinceMs,
  name: () => 0,
};

/** The watched units of each connected node. Their state is newer than the unit list, and is known without it. */
const watchedOf = oncePer(shownCluster, (state) => {
  const cluster = shownCluster(state);
  const cause = leadingCause(cluster);
  const byUnit = Map.groupBy(cluster.instances.values(), ({ node, unit }) => `${node} ${unit?.unit}`);
  const connected = state.inventory.nodes.filter(({ name }) => isLinkUp(cluster, name));
  const nodes = connected.map(({ name: node, tags }) => {
    const watched = cluster.facts.units.get(node)?.units.flatMap(({ unit, id = unit, load, active, sub }) => {
      const [instance] = byUnit.get(`${node} ${unit}`) ?? [];
      const { verdict, service = '' } = instance ?? {};
      if (verdict === undefined && (!isLoaded({ load }) || unit.endsWith('.target'))) return [];
      const word = instance?.verdict === 'ok' ? roleText(state.topology, instance) : instance?.word;
      const usage = cluster.facts.units.get(node)?.usage?.find((one) => one.unit === unit);
      const isCause = cause?.services.includes(service) && cause.nodes.includes(node);
      const isSystem = verdict && serviceByName(state.topology, service)?.system === true;
      return { unit, id, active, sub, verdict, word, isCause, isSystem, usage, isWatchable: true };
    });
    return { node, tags, watched };
  });
  return { nodes, key: JSON.stringify(nodes) };
});

/** Gives a watched unit the figures that the tree shows, because the list of all units is read at other moments. */
const withUsage = (listed: ListedUnit, usage: UnitUsage | undefined): ListedUnit =>
  usage === undefined || !isRunning(listed)
    ? listed
    : {
        ...listed,
        bytes: usage.memory ?? listed.bytes,
        cpu: usage.cpu === undefined ? listed.cpu : [...(listed.cpu ?? []).slice(0, -1), usage.cpu],
      };

/** The unit of a row with several nodes. A role or a status is kept only if all of them have it. */
const combined = (first: Placed['listed'], members: readonly Placed[]): Placed['listed'] => {
  const sum = (figureOf: (listed: ListedUnit) => number | undefined): number =>
    members.reduce((total, { listed }) => total + (figureOf(listed) ?? 0), 0);
  return {
    ...first,
    word: unanimous(members.map(({ listed }) => listed.word)),
    bytes: sum(({ bytes }) => bytes) || first.bytes,
    cpu: first.cpu?.map((_, at, { length }) => sum(({ cpu }) => cpu?.at(at - length))),
  };
};

const rowsOf = (state: AppState): readonly UnitRow[] => {
  const { ui, unitLists } = state;
  const matches = filterOf(ui.filter.text);
  const weigh = ({ listed }: Placed): number => WEIGHTS[ui.unitSort](listed) ?? -1;
  const heavier = (one: Placed, other: Placed): number => weigh(other) - weigh(one);
  const all = watchedOf(state).nodes.flatMap(({ node, tags, watched = [] }) => {
    const units = new Map(unitLists.get(node)?.units.map((one) => [one.unit, one]));
    // If the unit's state has changed since the list was read, the list's figures are outdated.
    for (const { usage, ...one } of watched)
      units.set(
        one.id,
        withUsage({ ...(units.get(one.id)?.sub === one.sub && units.get(one.id)), ...one }, usage),
      );
    return [...units.values()]
      .filter(({ unit, active, sub }) => matches?.(`${unit} ${active} ${sub} ${node}`, tags) ?? true)
      .map((listed) => ({ node, listed }));
  });
  const groups = [...Map.groupBy(all, ({ listed }) => listed.unit)].flatMap(([unit, places]) => {
    const byState = Map.groupBy(places, ({ listed }) => `${unitVerdict(listed)} ${listed.sub}`);
    return [...byState.values()].flatMap((members) => {
      // The id names a node and no state, so that the cursor stays with a unit that is stopped or repaired.
      const id = `unit:${unit} ${members[0]?.node}`;
      const [first] = members.sort(heavier);
      return first ? { ...first, listed: combined(first.listed, members), id, members } : [];
    });
  });
  groups.sort((one, other) => heavier(one, other) || byUnitName(one.listed.unit, other.listed.unit));
  return groups.flatMap(({ members, ...row }): readonly UnitRow[] => {
    const below = members.length > 1 && ui.unfolded.has(row.id) ? members : [];
    const idOn = (node: NodeName) => `unit:${row.listed.unit} @${node}`;
    const children = below.map((one) => ({ ...one, id: idOn(one.node), nodes: [one.node], parent: row.id }));
    return [{ ...row, nodes: members.map(({ node }) => node) }, ...children];
  });
};

/** The rows are cached, because there may be 100,000 units and the state changes with every poll. */
const rowCache = new WeakMap<UnitLists, { inputs: readonly unknown[]; rows: readonly UnitRow[] }>();

export const unitRowsOf = (state: AppState): readonly UnitRow[] => {
  const inputs = [watchedOf(state).key, state.ui.filter.text, state.ui.unitSort, state.ui.unfolded];
  const cached = rowCache.get(state.unitLists);
  const rows = cached?.inputs.every((part, at) => part === inputs[at]) ? cached.rows : rowsOf(state);
  rowCache.set(state.unitLists, { inputs, rows });
  return rows;
};

/** Returns the unit's row id on each node of the row: an instance, a step, or undefined where it is not watched. */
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

/** Returns a refusal if the unit is one of several in its service, because an action would affect them all. */
export const siblingsRefusal = (
  state: AppState,
  { listed: { unit }, nodes }: UnitRow,
): string | undefined => {
  for (const node of nodes) {
    const service = serviceAt(state, node, unit);
    if (service && unitsThere(unitNames(service), state.facts.units.get(node)).some((one) => one !== unit))
      return `${unit} is one of several units of ${service.name}: act on that service in the tree`;
  }
  return undefined;
};
