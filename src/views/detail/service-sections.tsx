/** The sections of a service's page: dependencies, quorum, instances, and what its stop would mean. */

import { concurrentLeadersOf } from '../../diagnose/health/split.ts';
import { concurrentLeadersText } from '../../diagnose/reasons/group-text.ts';
import type { Cascade } from '../../diagnose/what-if/forecast-types.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { InstanceState, QuorumFault, ServiceState } from '../../model/cluster.ts';
import { isCheckedByDocker, managerName } from '../../model/containers.ts';
import { instancesOf } from '../../model/lookup.ts';
import { formatLatency } from '../../model/text/durations.ts';
import { plural, sentenceList } from '../../model/text/phrases.ts';
import { withClusterFlags } from '../../model/text/shell-quote.ts';
import {
  type Dependency,
  dependenciesOf,
  dependentsOf,
  predecessorsOf,
  serviceByName,
} from '../../model/topology/graph.ts';
import { hasUnit, unitNames } from '../../model/topology/service-units.ts';
import type { Service } from '../../model/topology.ts';
import { markOf, shownHealthOf, wordOf } from '../../state/shown-health.ts';
import { whatIfOf } from '../../state/what-if.ts';
import { Field, Section, useIsPreview } from '../parts/page.tsx';
import { instanceText, stateText } from '../tree/tree-text.ts';
import { Dependencies, ItemsField, Note, type VerdictRow, VerdictTable } from './fields.tsx';

type Props = { readonly service: Service };

const DEPENDENCY_KINDS: Readonly<Record<Dependency['by'], string>> = {
  requires: '(Requires=)',
  wants: '(Wants=)',
  needs: '(at run time)',
  'may need': '(a guess)',
};

export const DependsSection = ({ service }: Props) => {
  const topology = useSelector((state) => state.topology);
  const { services } = useSelector(shownHealthOf);
  const rowOf = ({ service: name, by }: Dependency): VerdictRow => {
    const { verdict = 'unknown', reason, mark } = services.get(name) ?? {};
    return {
      verdict: markOf({ verdict, mark }),
      name,
      detail: DEPENDENCY_KINDS[by],
      reason: verdict === 'ok' ? '' : stateText({ verdict, reason, mark }),
    };
  };
  const needs = dependenciesOf(topology, service.name).map(rowOf);
  const neededBy = dependentsOf(topology, service.name).map(rowOf);
  // The order of the start is static information, for which a preview has no space.
  const predecessors = useIsPreview() ? [] : predecessorsOf(topology, service.unit);
  if (needs.length + neededBy.length + predecessors.length === 0) return null;
  return (
    <Section title="Dependencies">
      <Dependencies label="depends on" rows={needs} />
      <ItemsField label="comes after" items={[...new Set(predecessors)].map(unitLabel)} />
      <Dependencies label="dependants" rows={neededBy} />
    </Section>
  );
};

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
  }
};

const QUORUM_STATUS_TEXTS = {
  held: 'the quorum holds',
  lost: 'the quorum is lost',
  forming: 'the quorum is forming',
  unknown: 'whether the quorum holds is not known',
} as const;

/** Votes, leader and faults of a quorum service; nothing for the others. */
export const QuorumSection = ({ service }: { readonly service: ServiceState }) => {
  if (service.quorum === undefined) return null;
  const { status, votes, expected, needed, leader = 'none', nonVoting, faults } = service.quorum;
  const leaders = concurrentLeadersOf(service);
  // Members do not report which leader a follower votes for, so the sum of the votes may belong to neither side.
  const isSplit = leaders.length > 0 && status !== 'lost';
  return (
    <Section title="Quorum">
      <Field label="votes" tone={isSplit || status === 'lost' ? 'down' : 'plain'}>
        {`${votes} of ${expected}, ${isSplit ? 'but not from one cluster' : `${needed} needed: ${QUORUM_STATUS_TEXTS[status]}`}`}
      </Field>
      <Field label="leader">{isSplit ? sentenceList(leaders) : leader}</Field>
      <Field label="no vote">{nonVoting?.join(', ')}</Field>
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

const DISCOVERED_NOTE = 'found on the nodes, partly guessed; for a file to edit, run: plasmatop discover';

const missingCheckText = ({ checks, unit }: Service): string | undefined =>
  checks.every(({ kind }) => kind === 'tcp')
    ? `no health check: only ${checks.length > 0 ? 'its open port' : `its state in ${managerName(unit)}`} is checked`
    : undefined;

/** The purpose of the service, and its fixed properties from the topology. */
export const AboutSection = ({ service }: Props) => {
  const isDiscovered = useSelector(({ topology }) => topology.isDiscovered);
  const clusterFlags = useSelector(({ cluster }) => cluster.options.clusterFlags);
  const hasDockerCheck = useSelector(({ cluster }) => isCheckedByDocker(instancesOf(cluster, service.name)));
  const { critical, type, ports, startMs, startAfter, backend } = service;
  return (
    <Section title={`About ${service.title}`}>
      <Note>{service.purpose}</Note>
      <Field label="source">{isDiscovered && withClusterFlags(DISCOVERED_NOTE, clusterFlags)}</Field>
      <Field label="health">
        {hasDockerCheck ? "Docker runs the container's own health check" : missingCheckText(service)}
      </Field>
      {[...(service.blindSpots ?? []), ...(service.limitations ?? [])].map((text) => (
        <Field key={text} label="not known">
          {text}
        </Field>
      ))}
      <Field label="critical">{critical.value && ['yes', critical.reason].filter(Boolean).join(': ')}</Field>
      <Field label="unit">{[...unitNames(service), ...(type ? [`type ${type}`] : [])].join(', ')}</Field>
      <ItemsField
        label="ports"
        items={ports.map(
          ({ port, protocol, name }) =>
            `${port}/${protocol}${isDiscovered && name === 'open' ? '' : ` ${name}`}`,
        )}
      />
      <Field label="quorum">
        {service.quorum?.documented &&
          `the documentation requires ${service.quorum.documented.replace(/^(\d+)\/(\d+)$/u, '$1 of $2 members')}`}
      </Field>
      <Field label="data">{service.dataDir}</Field>
      <Field label="start time">
        {!isDiscovered &&
          `expected to be about ${Math.round(startMs / 1000)} s${startAfter === undefined ? '' : ` after ${startAfter}`}`}
      </Field>
      <Field label="stores in">{backend && `${backend.service}: ${backend.stores}`}</Field>
    </Section>
  );
};

/** If there are more instances than this, healthy ones are only counted. */
const LISTED_INSTANCES_MAX = 12;

type InstanceListProps = {
  readonly instances: readonly InstanceState[];
  readonly namedBy: 'node' | 'service';
};

/** Lists instances with their verdicts. A preview omits the latencies, which would cause a redraw with every poll. */
export const InstanceList = ({ instances, namedBy }: InstanceListProps) => {
  const isPreview = useIsPreview();
  const state = useAppState();
  const notableInstances =
    instances.length > LISTED_INSTANCES_MAX ? instances.filter(({ verdict }) => verdict !== 'ok') : instances;
  const rows = notableInstances.slice(0, LISTED_INSTANCES_MAX).map((instance): VerdictRow => {
    const { latencyMs } = instance;
    const latency = latencyMs === undefined ? '' : `answers in ${formatLatency(latencyMs)}`;
    const text = instanceText(state, instance, { isBrief: isPreview });
    return {
      verdict: markOf(instance),
      name: instance[namedBy],
      state: wordOf(instance),
      detail: isPreview ? '' : latency,
      reason: text,
    };
  });
  const unlistedCount = notableInstances.length - rows.length;
  const healthyCount = instances.length - notableInstances.length;
  return (
    <>
      <VerdictTable rows={rows} />
      {unlistedCount > 0 && <Note tone="faint">{`${unlistedCount} more like these`}</Note>}
      {healthyCount > 0 && (
        <VerdictTable rows={[{ verdict: 'ok', name: `${healthyCount} ok`, reason: '' }]} />
      )}
    </>
  );
};

/** "flaredb, iam and 3 first-boot steps would stop too."; nearest first. */
const propagatedStopsText = ({ stops, leftDown }: Cascade): string => {
  const stopped = stops.filter(({ unit }) => leftDown.includes(unit));
  const services = stopped.filter(({ kind }) => kind === 'service').map(({ name }) => name);
  const steps = stopped.length - services.length;
  const names = [...services.toReversed(), ...(steps === 0 ? [] : [plural(steps, 'first-boot step')])];
  if (names.length === 0) return 'No other unit would stop.';
  return `${sentenceList(names)} would stop too.`;
};

/** Shows what a stop of the instance would do. Renders nothing if its unit does not run. */
export const StopSection = ({ instance: { service, node } }: { readonly instance: InstanceState }) => {
  const state = useAppState();
  const { sentence, cascades } = whatIfOf(state, { kind: 'instance', service, node });
  const [cascade] = cascades;
  const spec = serviceByName(state.topology, service);
  if (spec === undefined || !cascade?.stops.some(({ unit }) => hasUnit(spec, unit))) return null;
  return (
    <Section title="If this instance is stopped">
      <Note>{`${propagatedStopsText(cascade)} ${sentence}`}</Note>
    </Section>
  );
};
