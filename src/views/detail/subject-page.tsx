/** The page of an instance, a first-boot step, a service, a level or a node. */

import type { PropsWithChildren } from 'react';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { InstanceState, LevelState, NodeState, ServiceState } from '../../model/cluster.ts';
import { instanceId } from '../../model/inventory.ts';
import { checkRouteOf, nodeByName } from '../../model/lookup.ts';
import { parseResourceRef } from '../../model/resource-ref.ts';
import { formatAge, formatClock } from '../../model/text/durations.ts';
import { serviceByName, stepByName } from '../../model/topology/graph.ts';
import { isUp } from '../../model/unit-state.ts';
import { bootOf } from '../../state/boot.ts';
import { displayedCluster } from '../../state/derived.ts';
import { JOBS_HEADING_ID, jobWithId } from '../../state/job-summaries.ts';
import { uptimeAtSnapshotMs } from '../../state/node-meters.ts';
import { roleText } from '../../state/roles.ts';
import { fleetRowsOf, instanceOfSubject, selectedSubject } from '../../state/rows.ts';
import { repeatsHeadline } from '../../state/said-once.ts';
import { markOf, type Shown, shownHealthOf, wordOf } from '../../state/shown-health.ts';
import { type AppState, displayedData, isOneHost, isThisHost, type ResourceId } from '../../state/state.ts';
import { isUnnamedLevel } from '../../state/tree/rows.ts';
import { graphSpanOf, spanText } from '../../state/trends.ts';
import { rebootReasonOf } from '../../state/versions.ts';
import { Curves, hostCharts } from '../curves.tsx';
import { Field, FullPageOnly, Page, Section, useIsPreview } from '../parts/page.tsx';
import { Status } from '../parts/status.tsx';
import { Label } from '../parts/text.tsx';
import { levelName } from '../tree/tree-text.ts';
import { BootOrderSection } from './boot-order-section.tsx';
import { CheckSection } from './check-section.tsx';
import { EndpointsSection } from './endpoints-section.tsx';
import { ExcerptSection, Note, Title, VerdictTable } from './fields.tsx';
import { FlowSection, ImpactSections } from './impact-sections.tsx';
import { JobPage, JobSection, JobsPage } from './job-page.tsx';
import { InstanceLogs } from './log-section.tsx';
import { FeedFields, HostSection } from './node-sections.tsx';
import {
  AboutSection,
  DependsSection,
  InstanceList,
  QuorumSection,
  StopSection,
} from './service-sections.tsx';
import { StepPage } from './step-page.tsx';
import { ProcessSection, TrafficSections, VersionSection } from './table-sections.tsx';
import { SshProblem, UnitSection } from './unit-section.tsx';
import { DiagnosticsSection, ServiceWhySection, WhySection } from './why-section.tsx';

type PageSubject = Pick<InstanceState, 'verdict' | 'reason' | 'sinceMs'>;

/** Says since when the verdict holds. One from the first polls may be much older, and so gets "or earlier". */
const sinceText = (state: AppState, { verdict, sinceMs }: PageSubject): string => {
  const { nowMs, facts } = displayedData(state);
  const clock = formatClock(sinceMs, state.timeZone);
  const isFromFirstPoll = verdict !== 'unknown' && sinceMs - facts.startedAtMs < state.options.firstPollMs;
  return isFromFirstPoll ? `${clock} or earlier` : `${clock}, for ${formatAge(nowMs - sinceMs)}`;
};

/** A page that begins with the verdict, its reason and its age. A preview does not repeat the headline. */
const VerdictPage = ({
  name,
  subject,
  children,
}: PropsWithChildren<{ readonly name: string; readonly subject: Shown<PageSubject> }>) => {
  const text = reasonText(subject.reason);
  const isPreview = useIsPreview();
  const isRepetition = useSelector((state) => isPreview && repeatsHeadline(state, text));
  return (
    <Page
      title={
        <Title name={name}>
          <Status verdict={markOf(subject)}>{wordOf(subject)}</Status>
        </Title>
      }
    >
      <Field label="state" tone={markOf(subject)}>
        {!isRepetition && text}
      </Field>
      <Field label="since">{useSelector((state) => sinceText(state, subject))}</Field>
      {children}
    </Page>
  );
};

const InstancePage = ({ instance }: { readonly instance: InstanceState }) => {
  const service = useSelector(({ topology }) => serviceByName(topology, instance.service));
  const { node, blockedBy } = instance;
  const shown = useSelector((state) => shownHealthOf(state).instances.get(instance.id));
  // The section that shows the fault comes first. The checks of a unit that is down only repeat that.
  const isUnitDown = instance.verdict !== 'ok' && instance.unit !== undefined && !isUp(instance.unit);
  const isCheckFirst = !isUnitDown && instance.checks.some(({ verdict }) => verdict !== 'ok');
  return (
    <VerdictPage name={`${instance.service} on ${node}`} subject={shown ?? instance}>
      <Field label="blocked by">{[blockedBy?.service, blockedBy?.node].filter(Boolean).join(' on ')}</Field>
      <Field label="role">{useSelector(({ topology }) => roleText(topology, instance))}</Field>
      <WhySection instance={instance} />
      <JobSection service={instance.service} node={node} />
      {isCheckFirst && <CheckSection checks={instance.checks} />}
      {isUnitDown && <UnitSection instance={instance} />}
      {isUnitDown && <InstanceLogs instance={instance} />}
      <TrafficSections />
      {!isCheckFirst && <CheckSection checks={instance.checks} />}
      {!isUnitDown && <UnitSection instance={instance} />}
      {!isUnitDown && <InstanceLogs instance={instance} />}
      <ProcessSection />
      <DiagnosticsSection instance={instance} />
      <VersionSection />
      {service && (
        <>
          <DependsSection service={service} />
          <FullPageOnly>
            <StopSection instance={instance} />
            <ImpactSections service={service} />
          </FullPageOnly>
        </>
      )}
    </VerdictPage>
  );
};

const ServicePage = ({ service }: { readonly service: ServiceState }) => {
  const { instances, services } = useSelector(shownHealthOf);
  const topology = useSelector((state) => state.topology);
  const spec = serviceByName(topology, service.name);
  const members = service.instances.flatMap((id) => instances.get(id) ?? []);
  // A job has no process and no check. Its unit says when it ran, and when it runs next.
  const onlyJob = spec?.job && members.length === 1 ? members[0] : undefined;
  const level = !useSelector(isOneHost) && topology.levels.find(({ number }) => number === spec?.level);
  return (
    <VerdictPage name={spec?.title ?? service.name} subject={services.get(service.name) ?? service}>
      <FullPageOnly>
        <Field label="name">{spec?.longName}</Field>
        <Field label="level">
          {level && `${level.number || ''} ${isUnnamedLevel(topology, level) ? '' : level.title}`.trim()}
        </Field>
      </FullPageOnly>
      <ServiceWhySection service={service} />
      <JobSection service={service.name} />
      <QuorumSection service={service} />
      <Section title="Nodes">
        <InstanceList instances={members} namedBy="node" />
      </Section>
      {onlyJob && <UnitSection instance={onlyJob} />}
      {spec && (
        <>
          <TrafficSections />
          <DependsSection service={spec} />
          <ProcessSection />
          <VersionSection />
          <FullPageOnly>
            <EndpointsSection service={spec} />
            <ImpactSections service={spec} />
            <FlowSection service={spec} />
            <AboutSection service={spec} />
            <ExcerptSection excerpt={spec.excerpt} />
          </FullPageOnly>
        </>
      )}
    </VerdictPage>
  );
};

const LevelPage = ({ level }: { readonly level: LevelState }) => {
  const { services } = useSelector(shownHealthOf);
  const spec = useSelector(({ topology }) => topology.levels.find(({ number }) => number === level.number));
  const rows = level.services
    .flatMap((name) => services.get(name) ?? [])
    .map((one) => ({
      verdict: markOf(one),
      name: one.name,
      state: wordOf(one),
      reason: reasonText(one.reason),
    }));
  return (
    <Page
      title={
        <Title name={levelName(level, ': ')}>
          <Status verdict={level.verdict} />
        </Title>
      }
    >
      <FullPageOnly>
        <Note>{spec?.description}</Note>
      </FullPageOnly>
      <Section title="Services">
        <VerdictTable rows={rows} />
      </Section>
      <TrafficSections />
      <ProcessSection />
      <VersionSection />
    </Page>
  );
};

const TALL_CURVES_FROM_ROWS = 34;
const PREVIEW_GRAPHS_FROM_ROWS = 24;

const AccessSection = ({ node }: { readonly node: NodeState }) => {
  const state = useAppState();
  const { facts, nowMs } = displayedData(state);
  const { name, connection } = node;
  const { address, tags = [] } = nodeByName(state.inventory, name) ?? {};
  const snapshot = facts.units.get(name);
  return (
    <Section title={isThisHost(state) ? 'Access' : 'ssh'}>
      {connection.state === 'up' && <Note>{`Connected for ${formatAge(nowMs - connection.sinceMs)}.`}</Note>}
      {(connection.state === 'connecting' || connection.state === 'failed') && (
        <SshProblem connection={connection} />
      )}
      <Field label="address">{address}</Field>
      <Field label="tags">{tags.join(', ')}</Field>
      <Field label="checks">{checkRouteOf(name, facts) === 'ssh' && 'made on the node, over ssh'}</Field>
      <Field label="systemd">
        {[snapshot?.systemdVersion, connection.state === 'up' && snapshot?.systemState]
          .filter(Boolean)
          .join(', ')}
      </Field>
    </Section>
  );
};

/** A node cannot have been healthy since before its boot, even if the reboot fell between two polls. */
const sinceBoot = (state: AppState, node: Shown<NodeState>): Shown<NodeState> => {
  const snapshot = displayedData(state).facts.units.get(node.name);
  const uptimeMs = snapshot && uptimeAtSnapshotMs(snapshot);
  if (node.verdict !== 'ok' || snapshot === undefined || uptimeMs === undefined) return node;
  return { ...node, sinceMs: Math.max(node.sinceMs, snapshot.atMs - uptimeMs) };
};

const NodePage = ({ node }: { readonly node: NodeState }) => {
  const state = useAppState();
  const { name, connection } = node;
  const charts = hostCharts(state, name);
  const shown = shownHealthOf(state);
  const { services = [] } = nodeByName(state.inventory, name) ?? {};
  const instances = services.flatMap((service) => shown.instances.get(instanceId(service, name)) ?? []);
  const rebootReason = rebootReasonOf(state, name);
  // What is wrong comes first: the access, the host or a service. Otherwise the busiest processes follow the host.
  const hasAccessProblem = connection.state !== 'up';
  const hasServiceProblem = instances.some(({ verdict }) => verdict !== 'ok');
  // The pane has the graphs as a tab, too.
  const { rows } = useViewport();
  const rowsForGraphs = PREVIEW_GRAPHS_FROM_ROWS + (hasServiceProblem ? instances.length : 0);
  const wouldCutGraphs = useIsPreview() && (hasAccessProblem || rows < rowsForGraphs);
  const serviceSection = (
    <Section title="Services">
      <InstanceList instances={instances} namedBy="service" />
    </Section>
  );
  return (
    <VerdictPage name={`Node ${name}`} subject={sinceBoot(state, shown.nodes.get(name) ?? node)}>
      <Field label="reboot" tone="degraded">
        {rebootReason && `needed, because ${rebootReason}`}
      </Field>
      {hasAccessProblem && <AccessSection node={node} />}
      <FeedFields node={node} />
      <HostSection node={name} />
      {hasServiceProblem && serviceSection}
      <ProcessSection />
      {charts.length > 0 && !wouldCutGraphs && (
        <Section title={`Usage, ${spanText(state, graphSpanOf(state))}`}>
          <Curves charts={charts} rows={state.ui.bodyRows >= TALL_CURVES_FROM_ROWS ? 6 : 2} />
        </Section>
      )}
      {!hasServiceProblem && serviceSection}
      <TrafficSections />
      {!hasAccessProblem && <AccessSection node={node} />}
      <VersionSection />
      <FullPageOnly>
        <BootOrderSection node={name} />
      </FullPageOnly>
    </VerdictPage>
  );
};

/** A node that only Prometheus knows, until ssh and its checks have answered. */
const UnwatchedPage = ({ node }: { readonly node: string }) => (
  <Page title={<Title name={`Node ${node}`} />}>
    <Field label="Prometheus">{fleetRowsOf(useAppState()).find((row) => row.node === node)?.message}</Field>
    <Note>This node is watched directly from now on. Waiting for its first data …</Note>
  </Page>
);

/** The page of any subject, or a note if the subject no longer exists. */
export const SubjectPage = ({ id }: { readonly id: ResourceId | undefined }) => {
  const state = useAppState();
  const cluster = displayedCluster(state);
  const ref = parseResourceRef(id);
  const instance = instanceOfSubject({ ...displayedData(state), cluster }, id);
  if (instance) return <InstancePage instance={instance} />;
  if (id === JOBS_HEADING_ID) return <JobsPage />;
  const job = jobWithId(cluster, id);
  if (job) return <JobPage job={job} />;
  if (ref?.kind === 'step') {
    const step = stepByName(state.topology, ref.step);
    const entries = bootOf(state).nodes.find(({ node }) => node === ref.node)?.entries ?? [];
    const entry = entries.find(({ unit }) => unit === step?.unit);
    if (step && entry) return <StepPage step={step} node={ref.node} entry={entry} entries={entries} />;
  }
  const service = ref?.kind === 'service' && cluster.services.get(ref.service);
  if (service) return <ServicePage service={service} />;
  const level =
    ref?.kind === 'level' && shownHealthOf(state).levels.find(({ number }) => number === ref.level);
  if (level) return <LevelPage level={level} />;
  const node = ref?.kind === 'node' && cluster.nodes.get(ref.node);
  if (node) return <NodePage node={node} />;
  if (ref?.kind === 'node' && state.fleet) return <UnwatchedPage node={ref.node} />;
  return <Page title={<Label tone="faint">Nothing is selected.</Label>} />;
};

export const DetailView = () => <SubjectPage id={useSelector(selectedSubject)} />;
