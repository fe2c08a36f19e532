/** Shows what the topology knows about a service, together with its state: dependencies, quorum, impact. */
import { concurrentLeadersOf } from '../../diagnose/health/split.ts';
import { capabilityWord } from '../../diagnose/impact/words.ts';
import { concurrentLeadersText } from '../../diagnose/reasons/group-text.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { QuorumFault, ServiceState } from '../../model/cluster.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { type Dependency, dependenciesOf, dependentsOf } from '../../model/topology/graph.ts';
import { unitNames } from '../../model/topology/service-units.ts';
import type { Service } from '../../model/topology.ts';
import { Row } from '../parts/boxes.tsx';
import { Field, Section } from '../parts/page.tsx';
import { Glyph } from '../parts/status.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { ItemsField, Note } from './fields.tsx';

/** From this width on, the reason of an unhealthy neighbour is shown beside it. */
const REASONS_FROM_COLUMNS = 60;

const Neighbour = ({ service, by }: Pick<Dependency, 'service' | 'by'>) => {
  const { verdict = 'unknown', reason } = useCluster().services.get(service) ?? {};
  const isWide = useViewport().columns >= REASONS_FROM_COLUMNS;
  return (
    <Row gap={1}>
      <Glyph verdict={verdict} />
      <Cell minWidth={13}>{service}</Cell>
      <Cell tone={by === 'wants' ? 'faint' : 'plain'} marginRight={1}>
        {by}
      </Cell>
      {isWide && verdict !== 'ok' && <Label tone={verdict}>{reasonText(reason) || verdict}</Label>}
    </Row>
  );
};

const Neighbours = ({ label, all }: { readonly label: string; readonly all: readonly Dependency[] }) => (
  <Field label={label}>
    {all.length > 0 &&
      all.map(({ service, by }) => <Neighbour key={`${service} ${by}`} service={service} by={by} />)}
  </Field>
);

type Props = { readonly service: Service };

/** What the service needs and what needs it, with hard and soft dependencies marked. */
export const DependsSection = ({ service }: Props) => {
  const topology = useSelector((state) => state.topology);
  const needs = dependenciesOf(topology, service.name);
  const neededBy = dependentsOf(topology, service.name);
  if (needs.length + neededBy.length === 0) return null;
  return (
    <Section title="Depends">
      <Neighbours label="needs" all={needs} />
      <Neighbours label="needed by" all={neededBy} />
    </Section>
  );
};

/** What a failure would mean for users. It is plain text, because marks and colours show the current state. */
export const ImpactSection = ({ service: { title, impact, mitigations } }: Props) =>
  impact.length + mitigations.length > 0 && (
    <Section title={`When ${title} fails ${impact.some((row) => row.perNode) ? 'on a node' : 'everywhere'}`}>
      {[...impact.entries()].map(([place, { severity, text }]) => (
        <Field key={place} label={capabilityWord(severity)} labelWidth={10}>
          {text}
        </Field>
      ))}
      <ItemsField label="mitigation" items={mitigations.map(({ text }) => text)} />
    </Section>
  );

const faultText = (fault: QuorumFault): string => {
  switch (fault.kind) {
    case 'no-leader':
      return 'no leader';
    case 'two-leaders':
      return concurrentLeadersText(fault.nodes);
    case 'size-disagreement':
      return `members see different sizes: ${[...fault.sizes].map(([node, size]) => `${node} ${size}`).join(', ')}`;
    case 'beyond-inventory':
      return `${fault.size} members have a vote, ${fault.watched} of them in this inventory`;
    case 'leader-elsewhere':
      return 'these members follow a leader that is not in this inventory';
    default:
      return fault satisfies never;
  }
};

/** Votes, leader and faults of a quorum service; nothing for the others. */
export const QuorumSection = ({ service }: { readonly service: ServiceState }) => {
  if (service.quorum === undefined) return null;
  const { standing, votes, expected, needed, leader = 'none', voteless, faults } = service.quorum;
  const leaders = concurrentLeadersOf(service);
  // Members do not report which leader a follower votes for, so the sum of the votes may belong to neither side.
  const isSplit = leaders.length > 0 && standing !== 'lost';
  return (
    <Section title="Quorum">
      <Field label={isSplit ? 'disputed' : standing} tone={isSplit || standing === 'lost' ? 'down' : 'plain'}>
        {`${votes} of ${expected} votes, ${isSplit ? 'but not from one cluster' : `${needed} needed`}`}
      </Field>
      <Field label="leader">{isSplit ? sentenceList(leaders) : leader}</Field>
      <Field label="no vote">{voteless?.join(', ')}</Field>
      {faults.map((fault) => {
        const isHarmless = fault.kind === 'beyond-inventory' || fault.kind === 'leader-elsewhere';
        return (
          <Field key={fault.kind} label={isHarmless ? 'size' : 'fault'} tone={isHarmless ? 'plain' : 'down'}>
            {faultText(fault)}
          </Field>
        );
      })}
    </Section>
  );
};

/** The purpose of the service, and its fixed properties from the topology. */
export const AboutSection = ({ service }: Props) => {
  const isFound = useSelector(({ topology }) => topology.isFound);
  const { critical, type, ports, startMs, startAfter, backend } = service;
  return (
    <Section title={`About ${service.title}`}>
      <Note>{service.purpose}</Note>
      <Field label="source">
        {isFound && 'found on the nodes, partly guessed; plasmatop discover writes a file to correct'}
      </Field>
      <Field label="critical">{critical.value ? (critical.why ?? 'yes') : 'no'}</Field>
      <Field label="unit">{[...unitNames(service), ...(type ? [`type ${type}`] : [])].join(', ')}</Field>
      <ItemsField
        label="ports"
        items={ports.map(({ port, protocol, name }) => `${port}/${protocol} ${name}`)}
      />
      <Field label="data">{service.dataDir}</Field>
      <Field label="starts in">{`about ${Math.round(startMs / 1000)} s${startAfter === undefined ? '' : ` after ${startAfter}`}`}</Field>
      <Field label="stores in">{backend && `${backend.service}: ${backend.stores}`}</Field>
    </Section>
  );
};
