/**
 * Compares the dependencies that systemd has loaded on the nodes with those of the topology, for services and
 * first-boot steps. Pure.
 */

import { unitLabel } from '../model/actions/action-name.ts';
import type { Inventory, NodeName } from '../model/inventory.ts';
import type { UnitRelations } from '../model/observation.ts';
import { onNodes } from '../model/text/name-lists.ts';
import { closure, isSystemOrJob, predecessorsOf, watchedUnits } from '../model/topology/graph.ts';
import { topologyOn } from '../model/topology/same-unit.ts';
import type { Topology, UnitName } from '../model/topology.ts';

/** How a unit depends on another, weakest first; `after` only sets the order. */
const TIES = ['wants', 'part-of', 'requires', 'requisite', 'binds-to'] as const;
type Tie = (typeof TIES)[number];
type Relation = Tie | 'after';

type DriftKind = 'missing' | 'extra' | 'weaker' | 'stronger';

/** One dependency that differs from the topology, the same on all of `nodes`. */
export type Drift = {
  readonly unit: UnitName;
  /** The unit that it depends on. */
  readonly on: UnitName;
  readonly kind: DriftKind;
  /** The dependency in the topology; absent when extra. */
  readonly expected?: Relation;
  /** The dependency on the nodes; absent when missing. */
  readonly found?: Relation;
  /** In the inventory's order. */
  readonly nodes: readonly NodeName[];
  /** How many nodes have the unit. */
  readonly of: number;
};

const isWeaker = (one: Tie, other: Tie): boolean => TIES.indexOf(one) < TIES.indexOf(other);

/** The dependencies of one unit in the topology. */
type Expected = {
  readonly ties: ReadonlyMap<UnitName, Tie>;
  readonly after: ReadonlySet<UnitName>;
  /** All units that it starts after, directly or through others: an explicit After= to one of them changes nothing. */
  readonly afterAll: ReadonlySet<UnitName>;
};

const ownersIn = (topology: Topology) => [...topology.services, ...topology.firstBoot.steps];

/** The strongest dependency on each unit. */
const tiesOf = (lists: Readonly<Partial<Record<Tie, readonly UnitName[]>>>): ReadonlyMap<UnitName, Tie> =>
  new Map(TIES.flatMap((tie) => (lists[tie] ?? []).map((name) => [name, tie] as const)));

/** For each service and step. */
const expectations = (topology: Topology): ReadonlyMap<UnitName, Expected> => {
  const order = new Map(
    ownersIn(topology).map(({ unit }) => [unit, new Set(predecessorsOf(topology, unit))]),
  );
  return new Map(
    ownersIn(topology).map(({ unit, requires, wants }): [UnitName, Expected] => [
      unit,
      {
        ties: tiesOf({ wants, requires }),
        after: order.get(unit) ?? new Set(),
        afterAll: new Set(closure(order.get(unit) ?? [], (before) => order.get(before) ?? [])),
      },
    ]),
  );
};

type Finding = Pick<Drift, 'unit' | 'on' | 'kind' | 'expected' | 'found'>;

const compareTie = (expected: Tie | undefined, found: Tie | undefined): DriftKind | undefined => {
  if (expected === undefined) return found === undefined ? undefined : 'extra';
  if (found === undefined) return 'missing';
  if (expected === found) return undefined;
  return isWeaker(found, expected) ? 'weaker' : 'stronger';
};

/**
 * The differences of one unit. `here` holds the units of the node: a dependency on a unit that the node does not have
 * is ignored.
 */
const findingsOf = (
  relations: UnitRelations,
  expected: Expected,
  here: ReadonlySet<UnitName>,
): readonly Finding[] => {
  const { unit } = relations;
  const ties = tiesOf({ ...relations, 'part-of': relations.partOf, 'binds-to': relations.bindsTo });
  const after = new Set(relations.after);
  const isHere = (name: UnitName): boolean => here.has(name) || name.endsWith('.target');
  const names = new Set([...expected.ties.keys(), ...expected.after, ...ties.keys(), ...after]);
  return [...names].flatMap((on): Finding[] => {
    if (on === unit || !isHere(on)) return [];
    const [should, is] = [expected.ties.get(on), ties.get(on)];
    const kind = compareTie(should, is);
    const isTarget = on.endsWith('.target');
    const tie =
      kind === undefined || (isTarget && kind === 'extra')
        ? []
        : [{ unit, on, kind, expected: should, found: is }];
    // When the dependency itself is missing, its missing order is not reported as well.
    if (kind === 'missing' && !after.has(on)) return tie;
    if (expected.after.has(on) && !after.has(on)) {
      return [...tie, { unit, on, kind: 'missing', expected: 'after' }];
    }
    const isExtra = after.has(on) && !expected.afterAll.has(on) && !isTarget && kind !== 'extra';
    return isExtra ? [...tie, { unit, on, kind: 'extra', found: 'after' }] : tie;
  });
};

/** A topology that never says what starts after what is not wrong about it. The same holds for each kind of dependency. */
const describedIn = (topology: Topology): ((one: Finding) => boolean) => {
  const units = ownersIn(topology);
  const described = {
    order: units.some(({ after }) => after.length > 0),
    weak: units.some(({ wants }) => wants.length > 0),
    strong: units.some(({ requires }) => requires.length > 0),
  };
  const minor = new Set(topology.services.filter(isSystemOrJob).map(({ unit }) => unit));
  return ({ kind, found, unit, on }) => {
    // Nobody writes down all ties of the operating system.
    if (kind === 'extra' && (minor.has(unit) || minor.has(on))) return false;
    if (kind !== 'extra' || found === undefined) return true;
    if (found === 'after') return described.order;
    return isWeaker(found, 'requires') ? described.weak : described.strong;
  };
};

const keyOf = ({ unit, on, kind, expected, found }: Finding): string =>
  [unit, on, kind, expected, found].join(' ');

type DriftInput = {
  readonly topology: Topology;
  readonly inventory: Inventory;
  /** By node; a node without an entry was not asked. */
  readonly relations: ReadonlyMap<NodeName, readonly UnitRelations[]>;
};

/** Every dependency that differs, once for all nodes that share it, in the topology's order of units. */
export const findDrift = ({ topology, inventory, relations }: DriftInput): readonly Drift[] => {
  const having = new Map<UnitName, number>();
  const isDescribed = describedIn(topology);
  const found = inventory.nodes.flatMap((node) => {
    const here = new Set(watchedUnits(topology, node));
    const expected = expectations(topologyOn(topology, node));
    for (const unit of here) having.set(unit, (having.get(unit) ?? 0) + 1);
    return (relations.get(node.name) ?? []).flatMap((relation) => {
      const should = here.has(relation.unit) ? expected.get(relation.unit) : undefined;
      const findings = should === undefined ? [] : findingsOf(relation, should, here).filter(isDescribed);
      return findings.map((finding) => ({ finding, node: node.name }));
    });
  });
  const order = new Map(ownersIn(topology).map(({ unit }, index) => [unit, index]));
  const place = (unit: UnitName): number => order.get(unit) ?? -1;
  return [...Map.groupBy(found, ({ finding }) => keyOf(finding)).values()]
    .flatMap((same): Drift[] => {
      const one = same[0]?.finding;
      return one ? [{ ...one, nodes: same.map(({ node }) => node), of: having.get(one.unit) ?? 0 }] : [];
    })
    .toSorted((a, b) => place(a.unit) - place(b.unit) || place(a.on) - place(b.on));
};

/** How to fix any difference. */
export const DRIFT_REMEDY = 'correct the unit file or the topology; then systemctl daemon-reload on the node';

const RELATION_WORDS: Readonly<Record<Relation, string>> = {
  wants: 'wants',
  'part-of': 'is part of',
  requires: 'requires',
  requisite: 'requires beforehand',
  'binds-to': 'binds to',
  after: 'starts after',
};

/**
 * "flaredb requires chainfire: missing on node02"; `where` is "on node02", or empty when the context already names the
 * node.
 */
export const driftText = ({ unit, on, kind, expected, found }: Drift, where = ''): string => {
  const place = where === '' ? '' : ` ${where}`;
  const words = (relation: Relation | undefined) => (relation ? RELATION_WORDS[relation] : 'depends on');
  const tie = `${unitLabel(unit)} ${words(expected ?? found)} ${unitLabel(on)}`;
  if (kind === 'missing') return `${tie}: missing${place}`;
  if (kind === 'extra') return `${tie}${place}: not in the topology`;
  return `${tie}: ${kind === 'weaker' ? 'only ' : ''}${words(found)} it${place}`;
};

/** The same with its nodes: "iam requires flaredb: only wants it on all 3 nodes". */
export const driftLine = (drift: Drift): string => driftText(drift, `on ${onNodes(drift.nodes, drift.of)}`);

/** The first difference and how many more there are; empty when there is none. */
export const driftSummary = (drifts: readonly Drift[]): string => {
  const [first, ...others] = drifts;
  if (first === undefined) return '';
  return others.length === 0 ? driftLine(first) : `${driftLine(first)} · +${others.length} more`;
};
