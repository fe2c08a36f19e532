/**
 * Computes the rows of the units view. The rows merge two sources: each node's list of all units, and the newer facts
 * about the watched units, which are those of the topology. Pure.
 */

import type { InstanceState, Verdict } from '../model/cluster.ts';
import { unanimous } from '../model/collections.ts';
import type { NodeName } from '../model/inventory.ts';
import { isSshUp, leadingCause, nodeByName } from '../model/lookup.ts';
import type { UnitUsage } from '../model/observation.ts';
import { parseResourceRef, splitInstanceId } from '../model/resource-ref.ts';
import { serviceByName } from '../model/topology/graph.ts';
import { byUnitName, expandUnitPatterns, unitNames } from '../model/topology/service-units.ts';
import { serviceAt } from '../model/topology/shared-unit-names.ts';
import type { ListedUnit, UnitLists, UnitSort } from '../model/unit-list.ts';
import { hasFailed, hasProcesses, isInactive, isLoaded, isRunning } from '../model/unit-state.ts';
import { displayedCluster, oncePer } from './derived.ts';
import { roleText } from './roles.ts';
import type { AppState, ResourceId } from './state.ts';
import { targetOf, unitSubject } from './subjects.ts';
import { filterOf } from './tree/filter.ts';

/** The fields of a unit that belongs to an instance. `label` is its short status, such as "exit 1" or "leader". */
type InstanceStatus = Partial<Pick<InstanceState, 'verdict' | 'label'>> & {
  readonly isCause?: boolean;
  /** The unit belongs to a watched service that is not part of the operating system. */
  readonly isApplication?: boolean;
};
type UnitOnNode = { readonly node: NodeName; readonly listed: ListedUnit & InstanceStatus };

/** One unit in one state. As in the tree, its memory and CPU are the sums over its nodes. */
export type UnitRow = UnitOnNode & {
  readonly id: ResourceId;
  readonly nodes: readonly NodeName[];
  /** Set on the row of one node below an unfolded row. */
  readonly parent?: ResourceId;
};

/** Returns the verdict of a listed unit; undefined for an inactive unit that is not expected to run. */
export const unitVerdict = (listed: UnitOnNode['listed']): Verdict | undefined => {
  if ((listed.verdict ?? 'ok') !== 'ok') return listed.verdict;
  if (hasFailed(listed)) return 'down';
  if (!['ok', 'running'].includes(listed.lastRun ?? 'ok')) return 'degraded';
  if (isRunning(listed)) return 'ok';
  return isInactive(listed) ? undefined : 'starting';
};

/** The order of the rows when they are sorted by state. The cause is first, because the cursor starts there. */
const RANK = {
  cause: 0,
  failed: 1,
  unhealthy: 2,
  application: 3,
  daemon: 4,
  timer: 5,
  other: 6,
  inactive: 7,
};

const rankOf = (listed: UnitOnNode['listed']): number => {
  const verdict = unitVerdict(listed);
  if (verdict === undefined) return RANK.inactive;
  if (verdict !== 'ok' && listed.isCause) return RANK.cause;
  if (verdict !== 'ok') return verdict === 'down' ? RANK.failed : RANK.unhealthy;
  if (listed.isApplication) return RANK.application;
  if (listed.unit.endsWith('.timer')) return RANK.timer;
  return hasProcesses(listed) && listed.unit.endsWith('.service') ? RANK.daemon : RANK.other;
};

/** The sort key for each column. The largest value comes first, and unknown values come last. */
const SORT_KEYS: Readonly<Record<UnitSort, (listed: ListedUnit) => number | undefined>> = {
  state: (listed) => -rankOf(listed),
  memory: ({ bytes }) => bytes,
  cpu: ({ cpu }) => cpu?.at(-1),
  since: ({ sinceMs }) => sinceMs,
  name: () => 0,
};

/** The watched units of each connected node. Their state is newer than the unit list, and is known without it. */
const watchedUnitsOf = oncePer(displayedCluster, (state) => {
  const cluster = displayedCluster(state);
  const cause = leadingCause(cluster);
  const instancesByUnit = Map.groupBy(
    cluster.instances.values(),
    ({ node, unit }) => `${node} ${unit?.unit}`,
  );
  const connectedNodes = state.inventory.nodes.filter(({ name }) => isSshUp(cluster, name));
  const nodes = connectedNodes.map(({ name: node, tags }) => {
    const watched = cluster.facts.units.get(node)?.units.flatMap(({ unit, id = unit, load, active, sub }) => {
      const [instance] = instancesByUnit.get(`${node} ${unit}`) ?? [];
      const { verdict, service = '' } = instance ?? {};
      if (verdict === undefined && (!isLoaded({ load }) || unit.endsWith('.target'))) return [];
      const shortStatus = instance?.verdict === 'ok' ? roleText(state.topology, instance) : instance?.label;
      const usage = cluster.facts.units.get(node)?.usage?.find((one) => one.unit === unit);
      const isCause = cause?.services.includes(service) && cause.nodes.includes(node);
      const isApplication = verdict && serviceByName(state.topology, service)?.system !== true;
      return {
        unit,
        id,
        active,
        sub,
        verdict,
        label: shortStatus,
        isCause,
        isApplication,
        usage,
        isWatchable: true,
      };
    });
    return { node, tags, watched };
  });
  // The key lets the row cache compare these units by value.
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
const mergeUnits = (first: UnitOnNode['listed'], members: readonly UnitOnNode[]): UnitOnNode['listed'] => {
  const sum = (figureOf: (listed: ListedUnit) => number | undefined): number =>
    members.reduce((total, { listed }) => total + (figureOf(listed) ?? 0), 0);
  return {
    ...first,
    label: unanimous(members.map(({ listed }) => listed.label)),
    bytes: sum(({ bytes }) => bytes) || first.bytes,
    // The CPU histories may differ in length, so they are aligned at their newest sample.
    cpu: first.cpu?.map((_, index, { length }) => sum(({ cpu }) => cpu?.at(index - length))),
  };
};

/** Returns the units of all connected nodes that match the filter. Facts about watched units override the list. */
const filteredUnits = (state: AppState): readonly UnitOnNode[] => {
  const matches = filterOf(state.ui.filter.text);
  return watchedUnitsOf(state).nodes.flatMap(({ node, tags, watched = [] }) => {
    const units = new Map(state.unitLists.get(node)?.units.map((listed) => [listed.unit, listed]));
    for (const { usage, ...watchedUnit } of watched) {
      // The list has real names (`id`), while the topology may use an alias (`unit`).
      const listed = units.get(watchedUnit.id);
      // If the unit's state has changed since the list was read, the list's figures are outdated.
      const isListCurrent = listed?.sub === watchedUnit.sub;
      units.set(watchedUnit.id, withUsage({ ...(isListCurrent && listed), ...watchedUnit }, usage));
    }
    return [...units.values()]
      .filter(({ unit, active, sub }) => matches?.(`${unit} ${active} ${sub} ${node}`, tags) ?? true)
      .map((listed) => ({ node, listed }));
  });
};

/** The nodes on which one unit has the same state. */
type UnitGroup = UnitOnNode & { readonly id: ResourceId; readonly members: readonly UnitOnNode[] };

/** Groups the units by name and state. Both the groups and their members are sorted by `sort`. */
const sortedGroups = (units: readonly UnitOnNode[], sort: UnitSort): readonly UnitGroup[] => {
  const sortKeyOf = ({ listed }: UnitOnNode): number => SORT_KEYS[sort](listed) ?? -1;
  const largestFirst = (one: UnitOnNode, other: UnitOnNode): number => sortKeyOf(other) - sortKeyOf(one);
  const groups = [...Map.groupBy(units, ({ listed }) => listed.unit)].flatMap(([unit, unitOnNodes]) => {
    const byState = Map.groupBy(
      unitOnNodes,
      ({ listed }) => `${unitVerdict(listed)} ${listed.sub} ${listed.lastRun}`,
    );
    return [...byState.values()].flatMap((members) => {
      // The id names a node and no state, so that the cursor stays with a unit that is stopped or repaired.
      const id = `unit:${unit} ${members[0]?.node}`;
      members.sort(largestFirst);
      const [first] = members;
      return first ? { ...first, listed: mergeUnits(first.listed, members), id, members } : [];
    });
  });
  return groups.sort(
    (one, other) => largestFirst(one, other) || byUnitName(one.listed.unit, other.listed.unit),
  );
};

/** Returns a row for each group, and below an unfolded group a row for each of its nodes. */
const buildRows = (state: AppState): readonly UnitRow[] =>
  sortedGroups(filteredUnits(state), state.ui.unitSort).flatMap(({ members, ...row }): readonly UnitRow[] => {
    const visibleMembers = members.length > 1 && state.ui.unfolded.has(row.id) ? members : [];
    const children = visibleMembers.map((member) => ({
      ...member,
      id: `unit:${row.listed.unit} @${member.node}`,
      nodes: [member.node],
      parent: row.id,
    }));
    return [{ ...row, nodes: members.map(({ node }) => node) }, ...children];
  });

/** The rows are cached, because there may be 100,000 units and the state changes with every poll. */
const rowCache = new WeakMap<UnitLists, { inputs: readonly unknown[]; rows: readonly UnitRow[] }>();

export const unitRowsOf = (state: AppState): readonly UnitRow[] => {
  const inputs = [watchedUnitsOf(state).key, state.ui.filter.text, state.ui.unitSort, state.ui.unfolded];
  const cached = rowCache.get(state.unitLists);
  const rows = cached?.inputs.every((part, index) => part === inputs[index]) ? cached.rows : buildRows(state);
  rowCache.set(state.unitLists, { inputs, rows });
  return rows;
};

/** Returns the unit's row id on each node of the row: an instance, a step, or undefined where it is not watched. */
export const watchedSubjectIds = (
  state: AppState,
  { listed, nodes }: UnitRow,
): readonly (ResourceId | undefined)[] =>
  nodes.map((node) => {
    const id = unitSubject(state, listed.unit, node);
    const target = targetOf(id);
    const isWatchedOnlyElsewhere =
      target?.kind === 'instance' && !nodeByName(state.inventory, node)?.services.includes(target.service);
    return isWatchedOnlyElsewhere ? undefined : id;
  });

/** The instance or step of the row, or the service if it is the same on all nodes of the row. */
export const unitRowSubject = (state: AppState, row: UnitRow): ResourceId | undefined => {
  const ids = watchedSubjectIds(state, row);
  if (ids.length === 1) return ids[0];
  const names = new Set(ids.map((id) => splitInstanceId(id ?? '').name));
  const first = parseResourceRef(ids[0]);
  return names.size === 1 && first?.kind === 'instance' ? `service:${first.service}` : undefined;
};

/** Returns a refusal if the unit is one of several in its service, because an action would affect them all. */
export const siblingsRefusal = (
  state: AppState,
  { listed: { unit }, nodes }: UnitRow,
): string | undefined => {
  for (const node of nodes) {
    const service = serviceAt(state, node, unit);
    if (
      service &&
      expandUnitPatterns(unitNames(service), state.facts.units.get(node)).some((one) => one !== unit)
    )
      return `${unit} is one of several units of ${service.name}: act on that service in the tree`;
  }
  return undefined;
};
