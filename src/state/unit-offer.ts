/** Finds the target of a verb that fits one state of a unit, such as start, from the units below the selected row. */

import { isOffered } from '../act/plan/eligibility.ts';
import type { ActionTarget } from '../model/action.ts';
import { type Verb, type VerbSpec, verbs } from '../model/actions/verbs.ts';
import type { NodeName } from '../model/inventory.ts';
import { refOf } from '../model/resource-ref.ts';
import { sentenceList } from '../model/text/durations.ts';
import { serviceByName, stepByName, watchedUnits } from '../model/topology/graph.ts';
import { unitNames, unitSet, unitsThere } from '../model/topology/service-units.ts';
import { isUserUnit } from '../model/topology/user-units.ts';
import type { UnitName } from '../model/topology.ts';
import { isFailing } from '../model/unit.ts';
import { LISTED_MAX, type ResolvedTarget } from './offer-kinds.ts';
import { selectedSubject } from './rows.ts';
import { type AppState, shown } from './state.ts';
import { targetOf } from './subjects.ts';

type UnitState = NonNullable<VerbSpec['fits']>;

/** Why the verb does not apply: `not` for a single unit, `none` for all units below a row. */
type Texts = {
  readonly not: string;
  readonly none: string;
  /** Replaces both texts when systemd keeps restarting one of the units. */
  readonly retried?: string;
};

const TEXTS: Readonly<Record<UnitState, Texts>> = {
  down: {
    not: 'it is not down',
    none: 'nothing here is down',
    retried: 'systemd keeps restarting it: rerun it',
  },
  up: { not: 'it is already down', none: 'everything here is already down' },
  failed: { not: 'it has not failed', none: 'nothing here has failed' },
};

const UNSEEN: ResolvedTarget = { kind: 'none', words: 'no data from systemd yet' };

/** The units that the verb applies to; undefined without a systemd snapshot of the node. */
const fitting = (
  state: AppState,
  verb: Verb,
  node: NodeName,
  names: readonly UnitName[],
): readonly UnitName[] | undefined => {
  const snapshot = shown(state).facts.units.get(node);
  return (
    snapshot &&
    unitsThere(names, snapshot).filter((name) =>
      snapshot.units.some((unit) => unit.unit === name && isOffered(verb, unit)),
    )
  );
};

/** Why the verb applies to none of the units. */
const noneOf = (
  state: AppState,
  { none, retried }: Texts,
  nodes: readonly NodeName[],
  names: readonly UnitName[],
  otherwise = none,
): ResolvedTarget => {
  const units = nodes.flatMap((node) => shown(state).facts.units.get(node)?.units ?? []);
  const isOwn = unitSet(names);
  const isTried = units.some((unit) => isOwn.has(unit.unit) && isFailing(unit));
  return { kind: 'none', words: isTried && retried !== undefined ? retried : otherwise };
};

/** The target for a row that names one unit, or a node with all of its units. */
const selected = (state: AppState, verb: Verb, fits: UnitState, target: ActionTarget): ResolvedTarget => {
  const { topology, inventory } = state;
  switch (target.kind) {
    case 'instance':
    case 'step': {
      if (!verbs[verb].targets.includes(target.kind)) {
        return { kind: 'none', words: 'a step runs once: there is nothing to stop' };
      }
      const unit =
        target.kind === 'step' ? stepByName(topology, target.step) : serviceByName(topology, target.service);
      const names = unit === undefined ? [] : unitNames(unit);
      const found = fitting(state, verb, target.node, names);
      if (found === undefined) return UNSEEN;
      return found.length === 0
        ? noneOf(state, TEXTS[fits], [target.node], names, TEXTS[fits].not)
        : { kind: 'selected', target };
    }
    case 'node': {
      const node = inventory.nodes.find(({ name }) => name === target.node);
      const here = node === undefined ? [] : watchedUnits(topology, node);
      const services = here
        .filter((unit) => !isUserUnit(unit))
        .filter((unit) => verbs[verb].onNode === 'units' || !stepByName(topology, unit));
      const found = fitting(state, verb, target.node, services);
      if (found === undefined) return UNSEEN;
      return found.length === 0
        ? noneOf(state, TEXTS[fits], [target.node], services)
        : { kind: 'selected', target };
    }
    default:
      return target satisfies never;
  }
};

/** The target for a service's row: the only instance that the verb applies to, or all such instances. */
const ofService = (state: AppState, verb: Verb, fits: UnitState, service: string): ResolvedTarget => {
  const known = serviceByName(state.topology, service);
  const units = known === undefined ? [] : unitNames(known);
  const nodes = state.inventory.nodes.filter((node) => node.services.includes(service));
  if (units.length === 0 || nodes.length === 0) return { kind: 'none' };
  const polls = nodes.map((node) => [node, fitting(state, verb, node.name, units)] as const);
  if (polls.every(([, names]) => names === undefined)) return UNSEEN;
  const found = polls.flatMap(([node, names = []]) => (names.length > 0 ? [node] : []));
  const [one] = found;
  if (one === undefined)
    return noneOf(
      state,
      TEXTS[fits],
      nodes.map(({ name }) => name),
      units,
    );
  if (found.length === 1) {
    const why = nodes.length === 1 ? 'the only one' : `the only one of ${nodes.length} that is ${fits}`;
    return { kind: 'only', target: { kind: 'instance', service, node: one.name }, why };
  }
  const names = found.length > LISTED_MAX ? '' : `: ${sentenceList(found.map(({ name }) => name))}`;
  return {
    kind: 'several',
    words: `${found.length} of ${nodes.length} are ${fits}${names}`,
    of: { service, nodes: found.map(({ name }) => name) },
  };
};

/** The target of the verb on the selected row. */
export const resolveUnitTarget = (state: AppState, verb: Verb, fits: UnitState): ResolvedTarget => {
  const id = selectedSubject(state);
  const target = targetOf(id);
  if (target !== undefined) return selected(state, verb, fits, target);
  const ref = refOf(id);
  return ref?.kind === 'service' ? ofService(state, verb, fits, ref.service) : { kind: 'none' };
};
