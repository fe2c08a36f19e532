/** Checks an existing Prometheus: whether it answers, and which of its series belong to the topology. */

import type { Config } from '../../config/types.ts';
import { evaluateFleet } from '../../diagnose/fleet/evaluate-fleet.ts';
import type { Fleet } from '../../model/fleet.ts';
import { plural } from '../../model/text/phrases.ts';
import { createPrometheusClient } from '../../observe/prometheus/client.ts';
import { scrapeQuery, unlabelledNodesQuery, unmatchedProbesQuery } from '../../observe/prometheus/queries.ts';
import type { CommandContext } from '../command.ts';
import { type CheckResult, failed, ok, warning } from './check-result.ts';

const MAX_NAMES = 10;
/** Recording rules are recommended for at least this many nodes. */
const RULES_FROM_NODES = 1000;
/** The measured scrape interval may exceed the configured one by this factor, because scrapes are never on time. */
const SCRAPE_TOLERANCE = 1.5;

const firstFew = (names: readonly string[]): string => names.slice(0, MAX_NAMES).join(', ');

const scrapeResult = (configuredMs: number, seconds: number): CheckResult => {
  const summary = `each node every ${Math.round(seconds)} s`;
  if (seconds * 1000 <= configuredMs * SCRAPE_TOLERANCE) return ok('its scrapes', summary);
  const message = `${summary}, which is less often than prometheus.scrape specifies: healthy nodes may count as stale`;
  return warning('its scrapes', message, `set prometheus.scrape to ${Math.round(seconds)}s`);
};

type QueryResponse = Awaited<ReturnType<ReturnType<typeof createPrometheusClient>['runQuery']>>;

const firstValue = (response: QueryResponse): number | undefined =>
  response.ok ? response.samples[0]?.value : undefined;

const nodesResult = ({ nodes, groups }: Fleet, job: string): CheckResult => {
  if (nodes !== 0) return ok('its nodes', `${plural(nodes, 'node')} in ${plural(groups.length, 'group')}`);
  return failed(
    'its nodes',
    `no node exporter in job "${job}"`,
    'set prometheus.job, and check prometheus.select',
  );
};

const nodeLabelResults = (unlabelledNodes: QueryResponse, label: string): readonly CheckResult[] => {
  const count = firstValue(unlabelledNodes) ?? 0;
  if (count === 0) return [];
  const remedy = 'set prometheus.node to a label that every exporter has, such as instance';
  return [warning('their names', `${plural(count, 'node')} without the label "${label}"`, remedy)];
};

const servicesResult = (fleet: Fleet, topology: Config['topology']): CheckResult => {
  const scrapedServices = new Set(fleet.services.map(({ name }) => name));
  const missingUnits = topology.services
    .filter(({ name }) => !scrapedServices.has(name))
    .map(({ unit }) => unit);
  if (missingUnits.length === 0) return ok('its services', `all ${scrapedServices.size} of the topology`);
  const remedy = 'start the node exporters with --collector.systemd, or probe these services';
  return warning('its services', `no series of ${firstFew(missingUnits)}`, remedy);
};

const probeResults = (unmatchedProbes: QueryResponse): readonly CheckResult[] => {
  const names = unmatchedProbes.ok
    ? unmatchedProbes.samples.flatMap(({ labels }) => labels.instance ?? [])
    : [];
  if (names.length === 0) return [];
  const remedy = 'set prometheus.node to a label that exporters and probes share';
  return [warning('its probes', `probes that match no known node: ${firstFew(names)}`, remedy)];
};

/** Checks the configured Prometheus and its series. Resolves with no results if the configuration names none. */
export const prometheusResults = async (
  { prometheus, topology, cluster }: Config,
  { clock }: Pick<CommandContext, 'clock'>,
): Promise<readonly CheckResult[]> => {
  if (prometheus === undefined) return [];
  const queryScope = { prometheus, topology, cluster };
  const client = createPrometheusClient(prometheus);
  try {
    const startedMs = clock.monotonic();
    const result = await client.pollFleet(queryScope);
    const tookMs = clock.monotonic() - startedMs;
    if (!result.ok) return [failed('Prometheus', result.problem, result.remedy, tookMs)];
    const { node, group } = prometheus;
    const fleet = evaluateFleet({ topology, labels: { node, group }, results: result.answers });
    const findings: CheckResult[] = [];
    if (fleet.nodes >= RULES_FROM_NODES && !result.isRecorded) {
      const summary = 'without recording rules, each refresh costs Prometheus seconds of CPU time';
      const remedy = 'load these rules into Prometheus: plasmatop metrics --rules > plasmatop.rules.yaml';
      findings.push(warning('Prometheus', summary, remedy, tookMs));
    } else {
      const rules = result.isRecorded ? ', with recording rules' : '';
      findings.push(ok('Prometheus', `${prometheus.url}${rules}`, tookMs));
    }
    const unlabelledNodes = await client.runQuery(unlabelledNodesQuery(queryScope));
    const scrapeInterval = await client.runQuery(scrapeQuery(queryScope));
    const unmatchedProbes = await client.runQuery(unmatchedProbesQuery(queryScope));
    findings.push(
      nodesResult(fleet, prometheus.job),
      ...nodeLabelResults(unlabelledNodes, node),
      servicesResult(fleet, topology),
      ...probeResults(unmatchedProbes),
    );
    const seconds = firstValue(scrapeInterval) ?? Number.NaN;
    return Number.isFinite(seconds) ? [...findings, scrapeResult(prometheus.scrapeMs, seconds)] : findings;
  } finally {
    await client.close();
  }
};
