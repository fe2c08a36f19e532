/** Warns about units whose dependencies in systemd differ from the topology. */
import { driftLine, driftText } from '../../diagnose/drift/words.ts';
import { useAppState } from '../../hooks/use-store.ts';
import type { NodeName } from '../../model/inventory.ts';
import { plural } from '../../model/text/durations.ts';
import type { UnitName } from '../../model/topology.ts';
import { driftOf } from '../../state/drift.ts';
import { Field } from '../parts/page.tsx';

/** What is left out does not narrow the differences down. */
type Props = { readonly unit?: UnitName; readonly node?: NodeName };

const useDrift = ({ unit, node }: Props) =>
  driftOf(useAppState()).filter(
    (drift) =>
      (unit === undefined || drift.unit === unit) && (node === undefined || drift.nodes.includes(node)),
  );

const countText = (count: number): string =>
  `${plural(count, 'dependency', 'dependencies')} different from the topology`;

/** A short warning for the top of a page; the details are in the section on dependencies. */
export const DriftWarning = (props: Props) => {
  const { length } = useDrift(props);
  return (
    <Field label="drift" tone="degraded">
      {length > 0 && `${countText(length)}, see Depends`}
    </Field>
  );
};

/** The differences of one unit, on one node or on all. */
export const UnitDrift = (props: Props) => (
  <Field label="drift" tone="degraded">
    {useDrift(props)
      .map((drift) => (props.node === undefined ? driftLine(drift) : driftText(drift)))
      .join('\n')}
  </Field>
);

/** The number of differences on a node, and each of them. */
export const NodeDrift = ({ node }: { readonly node: NodeName }) => {
  const found = useDrift({ node });
  return (
    <>
      <Field label="drift" tone="degraded">
        {found.length > 0 && countText(found.length)}
      </Field>
      <Field label="">{found.map((drift) => driftText(drift)).join('\n')}</Field>
    </>
  );
};
