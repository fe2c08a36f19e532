/** The sections of a service's page that say what its failure would mean, and what its part in a request is. */

import { capabilityLabel } from '../../diagnose/impact/capabilities.ts';
import { useServiceTitle } from '../../hooks/use-service-title.ts';
import { useSelector } from '../../hooks/use-store.ts';
import type { FlowHop, ImpactRow, Mitigation, Service } from '../../model/topology.ts';
import { displayedCluster } from '../../state/derived.ts';
import { Field, Section } from '../parts/page.tsx';

type Props = { readonly service: Service };

type FailureProps = {
  readonly title: string;
  readonly rows?: readonly ImpactRow[] | undefined;
  readonly mitigations?: readonly Mitigation[] | undefined;
};

/** Lists the effects and mitigations of a possible failure, without colours, as those show the current state. */
const FailureSection = ({ title, rows = [], mitigations = [] }: FailureProps) =>
  rows.length + mitigations.length > 0 && (
    <Section title={title}>
      {[...rows.entries()].map(([index, { severity, text, guess, isDerived }]) => (
        <Field key={index} label={guess ? 'may mean' : capabilityLabel(severity)}>
          {isDerived ? `${text} (derived from the request flow)` : text}
        </Field>
      ))}
      <Field label="mitigation">{mitigations.map(({ text }) => `${text}.`).join(' ')}</Field>
    </Section>
  );

/** What a failure would mean for users. Each mitigation is listed under the kind of failure in which it helps. */
export const ImpactSections = ({ service: { name, title, impact, mitigations } }: Props) => {
  const hasPeers = useSelector(
    (state) => (displayedCluster(state).services.get(name)?.instances.length ?? 0) > 1,
  );
  const { loss, quorum, instances } = Object.groupBy(
    mitigations.filter(({ when }) => hasPeers || when === 'loss'),
    ({ when }) => when,
  );
  // What works without the service also works without one instance, and is shown beside what is lost then.
  const isPerNode = ({ perNode, severity }: ImpactRow) =>
    perNode || (severity === 'works' && impact.some((row) => row.perNode));
  const { oneNode, everywhere } = Object.groupBy(impact, (row) =>
    isPerNode(row) ? 'oneNode' : 'everywhere',
  );
  return (
    <>
      <FailureSection title={`When ${title} fails on one node`} rows={oneNode} mitigations={instances} />
      <FailureSection title={`When ${title} loses a member but keeps its quorum`} mitigations={quorum} />
      <FailureSection title={`When ${title} fails everywhere`} rows={everywhere} mitigations={loss} />
    </>
  );
};

/** "HTTPS, port 8080", "Validate token (Token store)". */
const hopText = ({ label, port, returns = label }: FlowHop): string =>
  `${label}${port === undefined ? '' : `, port ${port}`}${returns === label ? '' : ` (${returns})`}`;

/** The hops of the documented request that lead to the service and from it. Renders nothing without any. */
export const FlowSection = ({ service: { name } }: Props) => {
  const { flow, request = 'request' } = useSelector((state) => state.topology);
  const titleOf = useServiceTitle();
  const hops = (end: 'from' | 'to', kind: FlowHop['kind']) =>
    flow.filter((hop) => hop[end] === name && hop.kind === kind);
  const lines = (end: 'from' | 'to', kind: FlowHop['kind']): string =>
    hops(end, kind)
      .map((hop) => `${titleOf(end === 'to' ? hop.from : hop.to)}: ${hopText(hop)}`)
      .join('\n');
  if (!flow.some(({ from, to }) => from === name || to === name)) return null;
  return (
    <Section title={`In a ${request}`}>
      <Field label="role">
        {hops('to', 'forward')
          .flatMap(({ role }) => role ?? [])
          .join(', ')}
      </Field>
      <Field label="comes from">{lines('to', 'forward')}</Field>
      <Field label="called by">{lines('to', 'call')}</Field>
      <Field label="calls">{lines('from', 'call')}</Field>
      <Field label="goes on to">{lines('from', 'forward')}</Field>
    </Section>
  );
};
