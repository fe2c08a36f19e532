/** Renders the page of an instance, a first-boot step, a service, a level or a node. */

import { wayOf } from '../../core/facts/node-way.ts';
import type {
  InstanceState,
  LevelState,
  NodeState,
  ServiceState,
  Verdict,
} from '../../core/model/cluster.ts';
import { instanceId } from '../../core/model/inventory.ts';
import { type ResourceRef, refOf } from '../../core/model/resource-ref.ts';
import { reasonText } from '../../core/reason/text.ts';
import { formatAge, formatClock, formatLatency } from '../../core/text/durations.ts';
import { serviceByName } from '../../core/topology/graph.ts';
import { fleetRowsOf, instanceOfSubject, selectedSubject } from '../../store/rows.ts';
import { type AppState, shown, topFrame } from '../../store/state.ts';
import { hourSection } from '../old-host-hour.ts';
import { field, type Line, spacer, span } from '../paint.ts';
import type { PageRenderer, Viewport } from '../renderer.ts';
import { width } from '../text.ts';
import type { Theme } from '../theme.ts';
import { verdictPart } from '../verdict-words.ts';
import { checkSection } from './check-section.ts';
import { driftNote, nodeDriftLines, unitDriftLines } from './drift-section.ts';
import { feedSection } from './feed-section.ts';
import { hostSection } from './host-section.ts';
import { logSection, nodeLog } from './log-section.ts';
import { labelled, paragraph, section } from './page.ts';
import { impactSection, quorumSection, relationSection, topologySection } from './service-sections.ts';
import { stepPage } from './step-page.ts';
import { stopLines } from './stop-section.ts';
import { linkLines, unitSection } from './unit-section.ts';
import { whySection } from './why-section.ts';

/** If there are more instances than this, healthy ones are only counted. */
const ALL_SHOWN = 12;
/** From this width on, an instance with a reason has space for its latency, too. */
const LATENCY_FROM_COLUMNS = 60;

type Page = { readonly title: Line; readonly lines: readonly Line[] };

const titleOf = (words: string, verdict: Verdict, theme: Theme): Line => [
  spacer(1),
  span(words, 'strong'),
  spacer(2),
  ...verdictPart(verdict, theme),
];

/** What the first polls show may have been so for days. */
const sinceLines = (
  state: AppState,
  { verdict, sinceMs }: Pick<InstanceState, 'verdict' | 'sinceMs'>,
  columns: number,
): readonly Line[] => {
  const { nowMs, facts } = shown(state);
  const clock = formatClock(sinceMs, state.utcOffsetMinutes);
  const isFirst = verdict !== 'unknown' && sinceMs - facts.startedAtMs < state.options.firstPollMs;
  const text = isFirst ? `${clock} or earlier` : `${clock}, for ${formatAge(nowMs - sinceMs)}`;
  return labelled('since', text, columns);
};

const instancePage = (state: AppState, instance: InstanceState, viewport: Viewport, theme: Theme): Page => {
  const { columns } = viewport;
  const { facts } = shown(state);
  const service = serviceByName(state.topology, instance.service);
  const blocker = instance.blockedBy;
  const { node } = blocker ?? {};
  return {
    title: titleOf(`${instance.service} on ${instance.node}`, instance.verdict, theme),
    lines: [
      ...labelled('state', reasonText(instance.reason), columns, instance.verdict),
      ...sinceLines(state, instance, columns),
      ...labelled(
        'blocked by',
        blocker ? `${blocker.service}${node === undefined ? '' : ` on ${node}`}` : '',
        columns,
      ),
      ...labelled('raft', instance.raft ?? '', columns),
      ...driftNote(state, service?.unit, instance.node, columns),
      ...whySection(state, instance, columns, theme),
      ...(instance.checks.length === 0 ? [] : section(instance.checks.length === 1 ? 'Check' : 'Checks')),
      ...instance.checks.flatMap((check, index) => {
        const known = facts.checks.get(check.id);
        if (known === undefined) return [];
        const isOnly = instance.checks.length === 1;
        return [...(index === 0 ? [] : [[]]), ...checkSection(state, known, check, isOnly, columns, theme)];
      }),
      ...unitSection(state, instance, columns),
      ...logSection(state, instance, columns),
      ...(service === undefined
        ? []
        : [
            ...relationSection(state, service, columns, theme),
            ...unitDriftLines(state, service.unit, instance.node, columns),
            ...stopLines(state, instance, columns),
            ...impactSection(service, columns),
          ]),
    ],
  };
};

/** The instances of a page, one per line. In a narrow page, the reason takes the place of the latency. */
const instanceLines = (
  instances: readonly InstanceState[],
  labelOf: (instance: InstanceState) => string,
  columns: number,
  theme: Theme,
): readonly Line[] => {
  const shownOnes =
    instances.length > ALL_SHOWN ? instances.filter((instance) => instance.verdict !== 'ok') : instances;
  const kept = shownOnes.slice(0, ALL_SHOWN);
  const label = Math.max(...kept.map((instance) => width(labelOf(instance))), 6) + 2;
  const lines = kept.map((instance): Line => {
    const { verdict, latencyMs, raft, reason } = instance;
    const words = [raft ?? '', reasonText(reason)].filter((word) => word !== '').join(', ');
    const isWithout = columns < LATENCY_FROM_COLUMNS && reason !== undefined;
    const latency = latencyMs === undefined ? theme.symbols.none : formatLatency(latencyMs);
    return [
      spacer(2),
      span(theme.glyph(verdict), verdict),
      spacer(1),
      field(labelOf(instance), label),
      field(verdict, 9, verdict),
      ...(isWithout ? [] : [field(latency, 7, 'faint', 'right'), spacer(2)]),
      span(words),
    ];
  });
  const healthyCount = instances.length - shownOnes.length;
  const rest = shownOnes.length - kept.length;
  return [
    ...lines,
    ...(rest === 0 ? [] : [[spacer(4), span(`${rest} more like these`, 'faint')]]),
    ...(healthyCount === 0
      ? []
      : [[spacer(2), span(theme.glyph('ok'), 'ok'), spacer(1), span(`${healthyCount} ok`, 'faint')]]),
  ];
};

const servicePage = (state: AppState, service: ServiceState, viewport: Viewport, theme: Theme): Page => {
  const { columns } = viewport;
  const { cluster } = shown(state);
  const known = serviceByName(state.topology, service.name);
  const level = state.topology.levels.find((other) => other.number === known?.level);
  return {
    title: titleOf(known?.title ?? service.name, service.verdict, theme),
    lines: [
      ...labelled('state', reasonText(service.reason), columns, service.verdict),
      ...sinceLines(state, service, columns),
      ...driftNote(state, known?.unit, undefined, columns),
      ...labelled('is', known?.longName ?? '', columns),
      ...labelled('level', level === undefined ? '' : `${level.number} ${level.title}`, columns),
      ...quorumSection(service, columns),
      ...section('Nodes'),
      ...instanceLines(
        service.instances.flatMap((id) => cluster.instances.get(id) ?? []),
        (instance) => instance.node,
        columns,
        theme,
      ),
      ...(known === undefined
        ? []
        : [
            ...relationSection(state, known, columns, theme),
            ...unitDriftLines(state, known.unit, undefined, columns),
            ...impactSection(known, columns),
            ...topologySection(known, state.topology, columns),
          ]),
    ],
  };
};

const levelPage = (state: AppState, level: LevelState, viewport: Viewport, theme: Theme): Page => {
  const { cluster } = shown(state);
  const known = state.topology.levels.find((other) => other.number === level.number);
  return {
    title: [
      spacer(1),
      span(`Level ${level.number}: ${level.title}`, 'strong'),
      spacer(2),
      ...verdictPart(level.verdict, theme),
    ],
    lines: [
      ...paragraph(known?.description ?? '', viewport.columns),
      ...section('Services'),
      ...level.services.flatMap((name) => {
        const service = cluster.services.get(name);
        if (service === undefined) return [];
        const words: Line = [
          spacer(2),
          span(theme.glyph(service.verdict), service.verdict),
          spacer(1),
          field(name, 14),
          field(service.verdict, 9, service.verdict),
          spacer(1),
          span(reasonText(service.reason)),
        ];
        return [words];
      }),
    ],
  };
};

const nodePage = (state: AppState, node: NodeState, viewport: Viewport, theme: Theme): Page => {
  const { columns } = viewport;
  const { cluster, facts, nowMs } = shown(state);
  const known = state.inventory.nodes.find((other) => other.name === node.name);
  const snapshot = facts.units.get(node.name);
  return {
    title: titleOf(`Node ${node.name}`, node.verdict, theme),
    lines: [
      ...labelled('state', reasonText(node.reason), columns, node.verdict),
      ...sinceLines(state, node, columns),
      ...labelled('address', known?.address ?? '', columns),
      ...labelled('tags', known?.tags.join(', ') ?? '', columns),
      ...section('ssh'),
      ...(node.link.state === 'up'
        ? paragraph(`Connected for ${formatAge(nowMs - node.link.sinceMs)}.`, columns)
        : node.link.state === 'none'
          ? []
          : linkLines(node.link, columns)),
      ...labelled('checks', wayOf(node.name, facts) === 'ssh' ? 'made on the node, over ssh' : '', columns),
      ...labelled(
        'systemd',
        [snapshot?.systemdVersion, snapshot?.systemState].filter(Boolean).join(', '),
        columns,
      ),
      ...hostSection(state, node.name, columns),
      ...(topFrame(state.ui).view === 'nodes' && !state.ui.roomy
        ? []
        : hourSection(state, node.name, columns, theme)),
      ...feedSection(state, node, columns),
      ...nodeDriftLines(state, node.name, columns),
      ...section('Services'),
      ...instanceLines(
        (known?.services ?? []).flatMap(
          (service) => cluster.instances.get(instanceId(service, node.name)) ?? [],
        ),
        (instance) => instance.service,
        columns,
        theme,
      ),
      ...(state.ui.roomy ? nodeLog(state, node.name, columns) : []),
    ],
  };
};

/** A node that only Prometheus knows, until ssh and its checks have answered. */
const unwatchedPage = (
  state: AppState,
  ref: ResourceRef | undefined,
  { columns }: Viewport,
): Page | undefined => {
  if (ref?.kind !== 'node' || state.fleet === undefined) return undefined;
  const row = fleetRowsOf(state).find(({ node }) => node === ref.node);
  return {
    title: [spacer(1), span(`Node ${ref.node}`, 'strong')],
    lines: [
      ...labelled('Prometheus', row?.words ?? '', columns),
      ...paragraph('Opened, and watched directly from now on: one moment.', columns),
    ],
  };
};

/** The page of any subject, or a note if the subject no longer exists. */
export const subjectPage = (
  state: AppState,
  id: string | undefined,
  viewport: Viewport,
  theme: Theme,
): Page => {
  const { cluster } = shown(state);
  const ref = refOf(id);
  const instance = instanceOfSubject(shown(state), id);
  if (instance !== undefined) return instancePage(state, instance, viewport, theme);
  const step = ref?.kind === 'step' ? stepPage(state, ref, viewport, theme) : undefined;
  if (step !== undefined) return step;
  const service = ref?.kind === 'service' ? cluster.services.get(ref.service) : undefined;
  if (service !== undefined) return servicePage(state, service, viewport, theme);
  const node = ref?.kind === 'node' ? cluster.nodes.get(ref.node) : undefined;
  if (node !== undefined) return nodePage(state, node, viewport, theme);
  const level = ref?.kind === 'level' ? cluster.levels.find(({ number }) => number === ref.level) : undefined;
  if (level !== undefined) return levelPage(state, level, viewport, theme);
  return (
    unwatchedPage(state, ref, viewport) ?? {
      title: [spacer(1), span('Nothing is selected.', 'faint')],
      lines: [],
    }
  );
};

export const detailLines: PageRenderer = (state, viewport, theme) =>
  subjectPage(state, selectedSubject(state), viewport, theme);
