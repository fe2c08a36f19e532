/** Formats the cluster's state as plain text, for people and pipes. Pure. */

import { plannedSteps } from '../../act/plan/steps.ts';
import { blindSpotsOn } from '../../diagnose/blind-spots.ts';
import { cluesOf, evidenceOfHeadline } from '../../diagnose/clues/clues.ts';
import { diagnosticsRows } from '../../diagnose/clues/diagnostics.ts';
import { evidenceChainOf } from '../../diagnose/clues/evidence.ts';
import { unitDiagnosticsOf } from '../../diagnose/health/diagnostics.ts';
import { isAnyOnCall } from '../../diagnose/health/on-call.ts';
import { capabilityLabel } from '../../diagnose/impact/capabilities.ts';
import { requestPath } from '../../diagnose/impact/request-path.ts';
import { claimOf } from '../../diagnose/link/claims.ts';
import {
  byService,
  causeText,
  evidenceText,
  isAgeUnknown,
  uncertaintySeconds,
} from '../../diagnose/reasons/cause-text.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { sentenceWithCauseNote } from '../../diagnose/summary/headline.ts';
import type { NewsEntry } from '../../history/news-entry.ts';
import { newsOfSnapshot, newsWindowOf, topNews } from '../../history/what-is-new.ts';
import { actionCommand } from '../../model/actions/action-name.ts';
import type { Cluster, Verdict } from '../../model/cluster.ts';
import { isCheckedByDocker } from '../../model/containers.ts';
import type { Finding } from '../../model/finding.ts';
import { observedCondition } from '../../model/health-conditions.ts';
import { checkRouteOf, instancesAmong, instancesOf, isStandby } from '../../model/lookup.ts';
import { maintenanceLines } from '../../model/maintenance-windows.ts';
import { alignColumns } from '../../model/text/columns.ts';
import { formatAge, formatDateTime, formatTimeOfDay } from '../../model/text/durations.ts';
import { listNodes, nodesPhrase } from '../../model/text/name-lists.ts';
import { plural } from '../../model/text/phrases.ts';
import type { TimeZone } from '../../model/text/time-zone.ts';
import { isFolded, isPortOnly, serviceByName } from '../../model/topology/graph.ts';
import { primaryNodesOf } from '../../state/roles.ts';
import { shownHealthIn } from '../../state/shown-health.ts';
import { newsRows, plainCells } from '../../views/news-text.ts';
import { exitCode } from '../command.ts';
import { jobTable } from './jobs.ts';

/** Exit code of `plasmatop status`: blocked counts as down, starting and late as degraded. */
export const VERDICT_EXITS: Readonly<Record<Verdict, number>> = {
  ok: exitCode.ok,
  degraded: exitCode.degraded,
  starting: exitCode.degraded,
  late: exitCode.degraded,
  down: exitCode.down,
  blocked: exitCode.down,
  unknown: exitCode.unknown,
};

/** An empty line, a heading and its lines; nothing without lines. */
export const section = (heading: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : ['', heading, ...lines];

/**
 * Lines like `  New VMs  lost  chainfire: quorum lost, 1 of 3 votes  Existing VMs run`, for each capability that does
 * not fully work.
 */
const impactLines = (cluster: Cluster): readonly string[] => {
  const affectedCapabilities = cluster.capabilities.filter(({ state }) => state !== 'works');
  // If every capability is unknown, the lines would all be the same.
  const hasNoData = cluster.capabilities.every(({ state }) => state === 'unknown');
  if (affectedCapabilities.length === 0 || hasNoData) return [];
  const rows = affectedCapabilities.map(({ title, state, causes, mitigation }) => [
    `  ${title}`,
    capabilityLabel(state),
    `${causes.map(({ service, message }) => `${service}: ${message}`).join('; ')}${mitigation === undefined ? '' : `  ${mitigation}.`}`,
  ]);
  const { sentence } = requestPath(cluster);
  return ['', 'Impact', ...alignColumns(rows), ...(sentence === '' ? [] : [`  ${sentence}`])];
};

/** Lists the diagnostics from the node of the cause's first instance. */
const diagnosticsLines = (cluster: Cluster, { subjects, explains }: Finding): readonly string[] => {
  const [instance] = [
    ...instancesAmong(cluster, subjects),
    ...explains.flatMap((id) => cluster.instances.get(id) ?? []),
  ];
  const diagnostics =
    instance === undefined || !unitDiagnosticsOf(instance, cluster)?.sockets
      ? []
      : diagnosticsRows(instance, cluster);
  const rows = diagnostics.map(([label, value]) => [`      ${label}`, value]);
  return rows.length === 0 ? [] : [`    diagnostics of ${instance?.id}`, ...alignColumns(rows)];
};

const causeLines = (cluster: Cluster): readonly string[] => {
  const { causes, atMs, facts } = cluster;
  const lines = causes.flatMap((cause) => {
    const { changeInterval, where } = cause;
    const age = formatAge(atMs - (changeInterval.fromMs + changeInterval.toMs) / 2);
    const startText = isAgeUnknown(cause, facts)
      ? 'start time unknown'
      : `began ${age} ago, ± ${uncertaintySeconds(changeInterval)} s`;
    const claim = claimOf(cause);
    const affectedText = byService(cause.explains).join(', ');
    const chain = evidenceChainOf(cluster, cause).map(evidenceText).join(' <- ');
    return [
      `  ${where}: ${causeText(cause)}, ${startText}${claim === 'cause' ? '' : ` (a ${claim})`}`,
      ...(cause.log === undefined ? [] : [`    log: ${cause.log}`]),
      ...cluesOf(cause, cluster).map(({ label, text }) => `    ${label}: ${text}`),
      ...(affectedText === ''
        ? []
        : [`    affects ${plural(cause.explains.length, 'instance')}: ${affectedText}`]),
      ...(chain === '' ? [] : [`    symptom to cause: ${chain}`]),
      ...diagnosticsLines(cluster, cause),
    ];
  });
  // The headline already shows the first finding and its note.
  const notes = cluster.findings
    .slice(1)
    .filter(({ role, verdict }) => verdict === 'ok' || (role === 'warning' && verdict === 'degraded'))
    .flatMap(({ summary }) => (summary === cluster.headline.cause ? [] : `  ${summary}`));
  const title = causes.some((cause) => claimOf(cause) === 'cause') ? 'Causes' : 'Symptoms and suspects';
  return [...section(title, lines), ...section('Warnings and notes', notes)];
};

const durationText = (expectedMs: number | undefined): string =>
  expectedMs ? `about ${Math.ceil(expectedMs / 1000)} s` : '-';

/**
 * Returns the next steps in order, each with its number, text, duration and reason, and below an action its command.
 */
const nextStepLines = (cluster: Cluster): readonly string[] => {
  const steps = plannedSteps(cluster);
  const rows = steps.map(({ action, message, why, expectedMs, lastResort }, index) => [
    `  ${index + 1}`,
    message,
    action === undefined ? 'manual' : durationText(expectedMs),
    lastResort ? `${why}; last resort` : why,
  ]);
  const lines = alignColumns(rows).flatMap((line, index) => {
    const action = steps[index]?.action;
    return action ? [line, `       ${actionCommand(action, cluster.options.clusterFlags)}`] : [line];
  });
  return section('Next', lines);
};

const failedUnitLines = ({ nodes }: Cluster): readonly string[] => {
  const rows = [...nodes.values()].flatMap(({ name, failedUnits = [] }) =>
    failedUnits.map((unit) => [`  ${name}`, unit]),
  );
  const advice =
    '  For the reason, run systemctl status UNIT on the node. To hide a unit, add it to ignoreUnits.';
  return rows.length === 0 ? [] : ['', 'Other failed units', ...alignColumns(rows), advice];
};

const blindSpotLines = (cluster: Cluster): readonly string[] => {
  const spots = [...cluster.nodes.keys()].flatMap((node) =>
    blindSpotsOn(cluster, node).map((spot) => ({ node, ...spot })),
  );
  const lines = [...Map.groupBy(spots, ({ message, remedy }) => `${message}\n${remedy}`).values()].flatMap(
    (group) => [
      `  ${listNodes(group.map(({ node }) => node))}  ${group[0]?.message}`,
      `    ${group[0]?.remedy}`,
    ],
  );
  return section('Blind spots', lines);
};

const headlineLines = (cluster: Cluster, zone: TimeZone): readonly string[] => {
  const { headline, inventory } = cluster;
  const lines = [
    ...(headline.localProblem === undefined ? [] : [headline.localProblem]),
    `${inventory.cluster}: ${sentenceWithCauseNote(headline)}`,
  ];
  if (headline.users) lines.push(`  users  ${headline.users}`);
  if (headline.evidenceLimits) lines.push(`  limits ${headline.evidenceLimits}`);
  if (headline.cause) lines.push(`  ${(headline.causeLabel ?? 'note').padEnd(6)} ${headline.cause}`);
  lines.push(...evidenceOfHeadline(cluster).map(({ label, text }) => `  ${label.padEnd(6)} ${text}`));
  lines.push(...maintenanceLines(cluster, zone).map((line) => `  note   ${line}`));
  if (headline.remedy) lines.push(`  next   ${headline.remedy}`);
  return lines;
};

/** The most entries of the list of what is new, during a problem and on a quiet day. */
const NEWS_MAX = { problem: 15, quiet: 5 };

const newsLines = (cluster: Cluster, news: readonly NewsEntry[], zone: TimeZone): readonly string[] => {
  const entries = topNews(news, newsWindowOf(cluster) ? NEWS_MAX.problem : NEWS_MAX.quiet);
  const rows = newsRows(entries, (atMs) => `  ${formatTimeOfDay(atMs, cluster.atMs, zone)}`);
  return section('What is new', alignColumns(rows.map(plainCells)));
};

/**
 * What is wrong, why, and what to do next, with the time. It has no table of services, so that it fits into a chat.
 * `news` are ranked.
 */
export const diagnosisText = (cluster: Cluster, zone: TimeZone, news = newsOfSnapshot(cluster)): string =>
  [
    formatDateTime(cluster.atMs, zone),
    ...headlineLines(cluster, zone),
    ...causeLines(cluster),
    ...newsLines(cluster, news, zone),
    ...nextStepLines(cluster),
  ].join('\n');

/** A larger cluster gets no columns for its nodes. */
const MAX_NODE_COLUMNS = 12;

/** One row for each service. Healthy system services are folded into one last row. */
const serviceTable = (cluster: Cluster): readonly string[] => {
  const { inventory, topology } = cluster;
  const nodes = inventory.nodes.length <= MAX_NODE_COLUMNS ? inventory.nodes : [];
  const rows = [['SERVICE', 'STATE', 'REASON', ...nodes.map(({ name }) => name)]];
  const foldedServices = new Set(topology.services.filter(isFolded).map(({ name }) => name));
  const { services, instances } = shownHealthIn(cluster);
  for (const service of services.values()) {
    if (service.verdict === 'ok' && foldedServices.has(service.name)) continue;
    foldedServices.delete(service.name);
    const primaryNodes = primaryNodesOf(topology, service, instancesOf(cluster, service.name));
    const cells = nodes.map((node) => {
      const instance = instances.get(`${service.name}@${node.name}`);
      const state = isStandby(instance) ? (instance?.label ?? '') : (instance?.verdict ?? '-');
      return primaryNodes.includes(node.name) ? `${state} (primary)` : state;
    });
    const caveat =
      service.verdict === 'ok' &&
      isPortOnly(serviceByName(topology, service.name)) &&
      !isCheckedByDocker(instancesOf(cluster, service.name)) &&
      'only its port is checked';
    const onCall = isAnyOnCall(instancesOf(cluster, service.name), cluster.facts) && 'on call, not checked';
    const reason = [reasonText(service.reason), onCall || caveat].filter(Boolean).join('; ');
    rows.push([service.name, service.verdict, reason || '-', ...cells]);
  }
  if (foldedServices.size > 0) rows.push(['(system)', 'ok', plural(foldedServices.size, 'unit')]);
  return alignColumns(rows);
};

const sshProblemLines = ({ nodes }: Cluster): readonly string[] =>
  [...nodes.values()].flatMap(({ name, connection }) => {
    if (connection.state === 'failed')
      return [`  ${name}  ${connection.failure.detail}\n    ${connection.failure.remedy}`];
    return connection.state === 'connecting' ? [`  ${name}  not connected in time`] : [];
  });

/**
 * The whole state in lines without colour or escape codes: the headline, a row per service with a column per node, then
 * impact, causes, failures and next steps.
 */
export const statusText = (cluster: Cluster, zone: TimeZone = 0): string => {
  const { inventory, facts } = cluster;
  const failingRows = [...cluster.instances.values()]
    .map((instance) => ({ id: instance.id, ...observedCondition(instance) }))
    .filter(({ verdict }) => verdict !== 'ok' && verdict !== 'blocked' && verdict !== 'unknown')
    .map(({ id, verdict, reason }) => [`  ${id}`, verdict, reasonText(reason)]);
  const nodesOverSsh = inventory.nodes
    .filter(({ name, via }) => via === undefined && checkRouteOf(name, facts) === 'ssh')
    .map(({ name }) => name);
  return [
    ...headlineLines(cluster, zone),
    ...(cluster.services.size === 0 ? [] : ['', ...serviceTable(cluster)]),
    ...jobTable(cluster),
    ...impactLines(cluster),
    ...causeLines(cluster),
    ...section('Failing', alignColumns(failingRows)),
    ...failedUnitLines(cluster),
    ...newsLines(cluster, newsOfSnapshot(cluster), zone),
    ...nextStepLines(cluster),
    ...blindSpotLines(cluster),
    ...section('No ssh, so no data from systemd', sshProblemLines(cluster)),
    ...(nodesOverSsh.length > 0
      ? [
          '',
          `Checked over ssh, as there is no direct route: ${nodesPhrase(nodesOverSsh, inventory.nodes.length)}`,
        ]
      : []),
    '',
  ].join('\n');
};
