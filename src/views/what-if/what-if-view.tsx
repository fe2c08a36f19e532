/**
 * The what-if page: what a stop would do, according to current data. A cascade lists the units that would stop on one
 * node.
 */

import { capabilityLabel } from '../../diagnose/impact/capabilities.ts';
import type {
  Cascade,
  Loss,
  QuorumChange,
  Stop,
  StoppedUnit,
  StopSeverity,
  WhatIf,
} from '../../diagnose/what-if/forecast-types.ts';
import { leftDownText, newEffects, noImpactText, votersText } from '../../diagnose/what-if/sentence.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { targetPhrase, unitLabel } from '../../model/actions/action-name.ts';
import { nodesPhrase } from '../../model/text/name-lists.ts';
import { plural } from '../../model/text/phrases.ts';
import { serviceTitle } from '../../model/topology/graph.ts';
import { selectedSubject } from '../../state/rows.ts';
import { stopOf, whatIfOf } from '../../state/what-if.ts';
import { ItemsField, Note, Title } from '../detail/fields.tsx';
import { Stack } from '../parts/boxes.tsx';
import { type Columns, StaticTable } from '../parts/data-table.tsx';
import { Field, Page, Section } from '../parts/page.tsx';
import { Cell, Label } from '../parts/text.tsx';

const stopNote = ({ kind, from }: StoppedUnit): string =>
  ({ runs: kind === 'step' ? 'first-boot step' : '', coming: 'starting now', unseen: 'no data' })[from];

/** Groups the cascades that differ only in their node. Returns one cascade of each group, with the group's nodes. */
const groupEqualCascades = (cascades: readonly Cascade[]) =>
  [...Map.groupBy(cascades, ({ node: _node, ...effects }) => JSON.stringify(effects)).values()].flatMap(
    (group) => group.slice(-1).map((cascade) => ({ cascade, nodes: group.map(({ node }) => node) })),
  );

const STOP_COLUMNS: Columns<StoppedUnit> = [
  { width: 'fit', gap: 2, cell: ({ name }) => name },
  { tone: 'faint', cell: stopNote },
];

/** "4 units stop on node02, in this order", "4 units per node stop on all 3 nodes, in this order" */
const titleText = (units: number, nodes: readonly string[], total: number): string => {
  const unitsText = `${plural(units, 'unit')}${nodes.length > 1 ? ' per node' : ''}`;
  const nodesText = nodesPhrase(nodes, total);
  return units === 1
    ? `${unitsText} stops on ${nodesText}`
    : `${unitsText} stop on ${nodesText}, in this order`;
};

/** A section for each group of nodes on which the same happens. */
const CascadeSections = ({ stop, cascades }: Pick<WhatIf, 'stop' | 'cascades'>) => {
  const total = useSelector(({ inventory }) => inventory.nodes.length);
  return groupEqualCascades(cascades).map(({ cascade, nodes }) => (
    <Section key={cascade.node} title={titleText(cascade.stops.length, nodes, total)}>
      <StaticTable columns={STOP_COLUMNS} items={cascade.stops} />
      <ItemsField label="unaffected" items={cascade.stays.map(unitLabel)} />
      <ItemsField label="already down" items={cascade.idle.map(unitLabel)} />
      <Field label="afterwards">{leftDownText(stop, cascade)}</Field>
    </Section>
  ));
};

/** Possible effects are written in plain text on this page: marks and colours show the current state. */
const SEVERITY_LABELS: Readonly<Record<StopSeverity, string>> = {
  nothing: 'no change',
  unseen: 'not known',
  safe: 'safe',
  risk: 'at risk',
  harm: 'harmful',
};

const pageTitle = (stop: Stop): string =>
  stop.kind === 'service'
    ? `What if ${stop.service} stopped everywhere?`
    : `What if ${targetPhrase(stop)} stopped?`;

const quorumStatusAfter = (change: QuorumChange): readonly [string, Tone] => {
  const { was, becomes } = change;
  if (becomes === 'held') return ['holds', 'plain'];
  if (becomes === 'lost') return was === 'lost' ? ['already lost', 'down'] : ['LOST', 'strong'];
  return [becomes === 'unknown' ? `holds only if ${votersText(change)}` : becomes, 'strong'];
};

const QuorumFields = ({ change }: { readonly change: QuorumChange }) => {
  const { service, before, during, expected, needed, becomes, leader } = change;
  const [status, tone] = quorumStatusAfter(change);
  return (
    <>
      <Field
        label={service}
        tone={tone}
      >{`${before} of ${expected} votes now, ${during} after the stop, ${needed} needed: ${status}`}</Field>
      <Field label="">
        {leader && becomes !== 'lost' && `${leader} leads now: the others elect a new leader`}
      </Field>
    </>
  );
};

/** One field for each service and reason. */
const LossSection = ({ losses }: { readonly losses: readonly Loss[] }) => {
  const { services } = useCluster();
  const groups = Map.groupBy(losses, ({ service, lostDependency }) => `${service} ${lostDependency}`);
  return (
    <Section title="Still running, but unable to work">
      {[...groups].map(([key, group]) => {
        const { service = '', lostDependency } = group[0] ?? {};
        const nodesText = nodesPhrase(
          group.map(({ node }) => node),
          services.get(service)?.instances.length ?? 0,
        );
        return (
          <Field
            key={key}
            label={service}
          >{`${nodesText}: ${service === lostDependency ? 'no quorum' : `without ${lostDependency}`}`}</Field>
        );
      })}
    </Section>
  );
};

const UserSection = ({ forecast }: { readonly forecast: WhatIf }) => {
  const topology = useSelector((state) => state.topology);
  const { arrow } = useTheme().symbols;
  const { columns } = useViewport();
  const { capabilities } = forecast;
  const effects = newEffects(forecast);
  const table: Columns<WhatIf['capabilities'][number]> = [
    { width: 'fit', maxWidth: Math.floor(columns / 2) - 2, gap: 2, cell: ({ title }) => title },
    {
      width: 20,
      gap: 0,
      tone: ({ during }) => (during === 'lost' ? 'strong' : 'plain'),
      cell: ({ before, during }) => `${capabilityLabel(before)} ${arrow} ${capabilityLabel(during)}`,
    },
    { tone: 'faint', cell: ({ because }) => because.map((name) => serviceTitle(topology, name)).join(', ') },
  ];
  return (
    <Section title="Users">
      <Note>
        {capabilities.length + effects.length === 0 ? noImpactText(topology, forecast) : effects.join('\n')}
      </Note>
      <StaticTable columns={table} items={capabilities} />
    </Section>
  );
};

export const WhatIfView = () => {
  const state = useAppState();
  const stop = stopOf(state, selectedSubject(state));
  if (stop === undefined) return <Page title={<Label tone="faint">It no longer exists.</Label>} />;
  const forecast = whatIfOf(state, stop);
  const { severity, sentence, cascades, quorums, losses, unreachable } = forecast;
  return (
    <Page
      title={
        <Title name={pageTitle(stop)}>
          <Cell tone="strong">{SEVERITY_LABELS[severity]}</Cell>
        </Title>
      }
    >
      <Note tone={severity === 'harm' ? 'strong' : 'plain'}>{sentence}</Note>
      <CascadeSections stop={forecast.stop} cascades={cascades} />
      {quorums.length > 0 && (
        <Section title="Quorum">
          {quorums.map((change) => (
            <QuorumFields key={change.service} change={change} />
          ))}
        </Section>
      )}
      {losses.length > 0 && <LossSection losses={losses} />}
      {cascades.length > 0 && <UserSection forecast={forecast} />}
      {unreachable.length > 0 && (
        <Section title="No data">
          <Note tone="degraded">{`${nodesPhrase(unreachable, state.inventory.nodes.length)}: unreachable, not counted.`}</Note>
        </Section>
      )}
      <Stack marginTop={1}>
        <Note tone="faint">No node was contacted.</Note>
      </Stack>
    </Page>
  );
};
