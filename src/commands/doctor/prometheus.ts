/** Checks an existing Prometheus: whether it answers, and which of its series belong to the topology. */
import type { Config } from '../../config/types.ts';
import { judgeFleet } from '../../diagnose/fleet/judge.ts';
import { plural } from '../../model/text/durations.ts';
import { createPrometheusClient } from '../../observe/prometheus/client.ts';
import { namelessQuery, scrapeQuery, strangersQuery } from '../../observe/prometheus/queries.ts';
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
  const why = `${summary}, which is less often than prometheus.scrape specifies: healthy nodes may count as stale`;
  return warning('its scrapes', why, `set prometheus.scrape to ${Math.round(seconds)}s`);
};

/** Resolves with no results if the configuration names no Prometheus. */
export const prometheusResults = async (
  { prometheus, topology, cluster }: Config,
  { clock }: Pick<CommandContext, 'clock'>,
): Promise<readonly CheckResult[]> => {
  if (prometheus === undefined) return [];
  const watched = { prometheus, topology, cluster };
  const client = createPrometheusClient(prometheus);
  try {
    const begunMs = clock.monotonic();
    const result = await client.look(watched);
    const tookMs = clock.monotonic() - begunMs;
    if (!result.ok) return [failed('Prometheus', result.problem, result.remedy, tookMs)];
    const { node, group } = prometheus;
    const fleet = judgeFleet({ topology, labels: { node, group }, answers: result.answers });
    const found = new Set(fleet.services.map(({ name }) => name));
    const missing = topology.services.filter(({ name }) => !found.has(name)).map(({ unit }) => unit);
    const [nameless, scrape, strangers] = [
      await client.ask(namelessQuery(watched)),
      await client.ask(scrapeQuery(watched)),
      await client.ask(strangersQuery(watched)),
    ];
    const names = strangers.ok ? strangers.samples.flatMap(({ labels }) => labels.instance ?? []) : [];
    const unnamed = nameless.ok ? (nameless.samples[0]?.value ?? 0) : 0;
    const seconds = (scrape.ok ? scrape.samples[0]?.value : undefined) ?? Number.NaN;
    const findings: CheckResult[] = [];
    if (fleet.nodes >= RULES_FROM_NODES && !result.isRecorded) {
      const summary = 'without recording rules, each refresh costs Prometheus seconds of CPU time';
      const remedy = 'load these rules into Prometheus: plasmatop metrics --rules > plasmatop.rules.yaml';
      findings.push(warning('Prometheus', summary, remedy, tookMs));
    } else {
      const rules = result.isRecorded ? ', with recording rules' : '';
      findings.push(ok('Prometheus', `${prometheus.url}${rules}`, tookMs));
    }
    if (fleet.nodes === 0) {
      const remedy = 'set prometheus.job, and check prometheus.select';
      findings.push(failed('its nodes', `no node exporter in job "${prometheus.job}"`, remedy));
    } else
      findings.push(
        ok('its nodes', `${plural(fleet.nodes, 'node')} in ${plural(fleet.groups.length, 'group')}`),
      );
    if (unnamed !== 0) {
      const remedy = 'set prometheus.node to a label that every exporter has, such as instance';
      findings.push(warning('their names', `${plural(unnamed, 'node')} without the label "${node}"`, remedy));
    }
    if (missing.length > 0) {
      const remedy = 'start the node exporters with --collector.systemd, or probe these services';
      findings.push(warning('its services', `no series of ${firstFew(missing)}`, remedy));
    } else findings.push(ok('its services', `all ${found.size} of the topology`));
    if (names.length > 0) {
      const remedy = 'set prometheus.node to a label that exporters and probes share';
      findings.push(warning('its probes', `probes that match no known node: ${firstFew(names)}`, remedy));
    }
    return Number.isFinite(seconds) ? [...findings, scrapeResult(prometheus.scrapeMs, seconds)] : findings;
  } finally {
    await client.close();
  }
};
