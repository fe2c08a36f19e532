/** Shows the order in which a node boots, as the topology describes it, and what each target and step does. */

import { useAppState } from '../../hooks/use-store.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { NodeName } from '../../model/inventory.ts';
import { stepByName } from '../../model/topology/graph.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import { bootOf } from '../../state/boot.ts';
import { Field, Section } from '../parts/page.tsx';
import { width } from '../text.ts';

const tasksOf = (topology: Topology, unit: UnitName): string => {
  const { bootTargets, firstBoot } = topology;
  if (unit === firstBoot.ready.unit) return firstBoot.ready.title;
  const spec = stepByName(topology, unit) ?? bootTargets.find((target) => target.unit === unit);
  return spec?.tasks.join('\n') || (unit.endsWith('.target') ? 'is reached' : 'starts');
};

/** Lists the node's boot targets and its chain of units. Renders nothing if the topology describes no order. */
export const BootOrderSection = ({ node }: { readonly node: NodeName }) => {
  const state = useAppState();
  const { topology } = state;
  const entries = bootOf(state).nodes.find((boot) => boot.node === node)?.entries ?? [];
  const chain = entries.flatMap(({ unit, inChain }) => (inChain ? unit : []));
  const units = [...topology.bootTargets.flatMap(({ unit }) => (chain.includes(unit) ? [] : unit)), ...chain];
  // Every chain ends in the target that marks the node as ready.
  if (units.length <= 1) return null;
  const labelWidth = 2 + Math.max(...units.map((unit) => width(unitLabel(unit))));
  return (
    <Section title="Boot order">
      {units.map((unit) => (
        <Field key={unit} label={unitLabel(unit)} labelWidth={labelWidth}>
          {tasksOf(topology, unit)}
        </Field>
      ))}
    </Section>
  );
};
