/** Formats the cluster's state as plain text, for people and pipes. Pure. */

import { plannedSteps } from '../../act/plan/steps.ts';
import { blindSpotsOn } from '../../diagnose/blind-spots.ts';
import { blamesChange, cluesOf, headlineClues } from '../../diagnose/clues/clues.ts';
import { diagnosticsRows } from '../../diagnose/clues/diagnostics.ts';
import { chainOf } from '../../diagnose/clues/evidence.ts';
import { unitDiagnosticsOf } from '../../diagnose/health/diagnostics.ts';
import { capabilityWord } from '../../diagnose/impact/capabilities.ts';
import { asObserved } from '../../diagnose/impact/dependants.ts';
import { requestPath } from '../../diagnose/impact/request-path.ts';
import {
  byService,
  causeText,
  evidenceText,
  isAgeUnknown,
  uncertaintySeconds,
} from '../../diagnose/reasons/cause-text.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { wholeSentence } from '../../diagnose/summary/headline.ts';
import { actionCommand } from '../../model/actions/action-name.ts';
import type { Cluster, Verdict } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { checkRouteOf, instancesAmong, isStandby } from '../../model/lookup.ts';
import { maintenanceLines } from '../../model/maintenance.ts';
import { alignColumns } from '../../model/text/columns.ts';
import { formatAge, plural } from '../../model/text/durations.ts';
import { listNodes, onNodes } from '../../model/text/name-lists.ts';
import type { TimeZone } from '../../model/text/time-zone.ts';
import { isFolded, isPortOnly, serviceByName } from '../../model/topology/graph.ts';
import { exitCode } from '../command.ts';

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
  const affected = cluster.capabilities.filter(({ state }) => state !== 'works');
  // If every capability is unknown, the lines would all be the same.
  const hasNoData = cluster.capabilities.every(({ state }) => state === 'unknown');
  if (affected.length === 0 || hasNoData) return [];
  const rows = affected.map(({ title, state, causes, mitigation }) => [
    `  ${title}`,
    capabilityWord(state),
    `${causes.map(({ service, words }) => `${service}: ${words}`).join('; ')}${mitigation === undefined ? '' : `  ${mitigation}.`}`,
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
  const rows = diagnostics.map(([label, answer]) => [`      ${label}`, answer]);
  return rows.length === 0 ? [] : [`    diagnostics of ${instance?.id}`, ...alignColumns(rows)];
};

const causeLines = (cluster: Cluster): readonly string[] => {
  const { causes, atMs, facts } = cluster;
  const lines = causes.flatMap((cause) => {
    const { changed, where } = cause;
    const age = formatAge(atMs - (changed.fromMs + changed.toMs) / 2);
    const began = isAgeUnknown(cause, facts)
      ? 'start time unknown'
      : `began ${age} ago, ± ${uncertaintySeconds(changed)} s`;
    const affected = byService(cause.explains).join(', ');
    const chain = chainOf(cluster, cause).map(evidenceText).join(' <- ');
    return [
      `  ${where}: ${causeText(cause)}, ${began}`,
      ...(cause.log === undefined ? [] : [`    log: ${cause.log}`]),
      ...cluesOf(cause, cluster).map(({ label, text }) => `    ${label}: ${text}`),
      ...(affected === '' ? [] : [`    affects ${plural(cause.explains.length, 'instance')}: ${affected}`]),
      ...(chain === '' ? [] : [`    symptom to cause: ${chain}`]),
      ...diagnosticsLines(cluster, cause),
    ];
  });
  // The headline already shows the first finding and its note.
  const notes = cluster.findings
    .slice(1)
    .filter(({ role, verdict }) => verdict === 'ok' || (role === 'warning' && verdict === 'degraded'))
    .flatMap(({ summary }) => (summary === cluster.headline.cause ? [] : `  ${summary}`));
  return [...section('Causes', lines), ...section('Warnings and notes', notes)];
};

/**
 * Returns the next steps in order, each with its number, text, duration and reason, and below an action its command.
 */
const nextLines = (cluster: Cluster): readonly string[] => {
  const steps = plannedSteps(cluster);
  const rows = steps.map(({ action, words, why, expectedMs, lastResort }, index) => [
    `  ${index + 1}`,
    words,
    action === undefined ? 'manual' : expectedMs ? `about ${Math.ceil(expectedMs / 1000)} s` : '-',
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
  const all = [...cluster.nodes.keys()].flatMap((node) =>
    blindSpotsOn(cluster, node).map((spot) => ({ node, ...spot })),
  );
  const lines = [...Map.groupBy(all, ({ words, remedy }) => `${words}\n${remedy}`).values()].flatMap(
    (same) => [`  ${listNodes(same.map(({ node }) => node))}  ${same[0]?.words}`, `    ${same[0]?.remedy}`],
  );
  return section('Blind spots', lines);
};

/**
 * The whole state in lines without colour or escape codes: the headline, a row per service with a column per node, then
 * impact, causes, failures and next steps.
 */
export const statusText = (cluster: Cluster, zone: TimeZone = 0): string => {
  const { headline, inventory, topology, facts } = cluster;
  const clues = headlineClues(cluster);
  const hasLikelyChange = blamesChange(cluster, clues.slice(0, 2));
  const head = [
    ...(headline.here === undefined ? [] : [headline.here]),
    `${inventory.cluster}: ${wholeSentence(headline, hasLikelyChange)}`,
  ];
  if (headline.users) head.push(`  users  ${headline.users}`);
  if (headline.depth) head.push(`  limits ${headline.depth}`);
  if (headline.cause) head.push(`  ${(headline.causeLabel ?? 'note').padEnd(6)} ${headline.cause}`);
  if (cluster.warnings.length > 0 || hasLikelyChange)
    head.push(...clues.map(({ label, text }) => `  ${label.padEnd(6)} ${text}`));
  head.push(...maintenanceLines(cluster, zone).map((line) => `  note   ${line}`));
  if (headline.remedy) head.push(`  next   ${headline.remedy}`);
  const nodes = inventory.nodes.length <= 12 ? inventory.nodes : [];
  const rows = [['SERVICE', 'STATE', 'REASON', ...nodes.map(({ name }) => name)]];
  const folded = new Set(topology.services.filter(isFolded).map(({ name }) => name));
  for (const service of cluster.services.values()) {
    if (service.verdict === 'ok' && folded.has(service.name)) continue;
    folded.delete(service.name);
    const cells = nodes.map((node) => {
      const instance = cluster.instances.get(`${service.name}@${node.name}`);
      return isStandby(instance) ? (instance?.word ?? '') : (instance?.verdict ?? '-');
    });
    const limit =
      service.verdict === 'ok' &&
      isPortOnly(serviceByName(topology, service.name)) &&
      'only its port is checked';
    const reason = [reasonText(service.reason), limit].filter(Boolean).join('; ');
    rows.push([service.name, service.verdict, reason || '-', ...cells]);
  }
  if (folded.size > 0) rows.push(['(system)', 'ok', plural(folded.size, 'unit')]);
  const failing = [...cluster.instances.values()]
    .map(asObserved)
    .filter(({ verdict }) => verdict !== 'ok' && verdict !== 'blocked' && verdict !== 'unknown')
    .map(({ id, verdict, reason }) => [`  ${id}`, verdict, reasonText(reason)]);
  const links = [...cluster.nodes.values()].flatMap(({ name, link }) =>
    link.state === 'failed'
      ? [`  ${name}  ${link.failure.detail}\n    ${link.failure.remedy}`]
      : link.state === 'connecting'
        ? [`  ${name}  not connected in time`]
        : [],
  );
  const overSsh = inventory.nodes
    .filter(({ name, via }) => via === undefined && checkRouteOf(name, facts) === 'ssh')
    .map(({ name }) => name);
  return [
    ...head,
    ...(cluster.services.size === 0 ? [] : ['', ...alignColumns(rows)]),
    ...impactLines(cluster),
    ...causeLines(cluster),
    ...section('Failing', alignColumns(failing)),
    ...failedUnitLines(cluster),
    ...nextLines(cluster),
    ...blindSpotLines(cluster),
    ...section('No ssh, so no data from systemd', links),
    ...(overSsh.length > 0
      ? ['', `Checked over ssh, as there is no direct route: ${onNodes(overSsh, inventory.nodes.length)}`]
      : []),
    '',
  ].join('\n');
};
