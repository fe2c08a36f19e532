/** Checks an existing Prometheus: whether it answers, and which of its series belong to the topology. */
import type { Config } from '../../config/types.ts';
import { judgeFleet } from '../../diagnose/fleet/judge.ts';
import { plural } from '../../model/text/durations.ts';
import { createPrometheusClient } from '../../observe/prometheus/client.ts';
import { namelessQuery, scrapeQuery, strangersQuery } from '../../observe/prometheus/queries.ts';
import type { CommandContext } from '../command.ts';
import { bad, type Finding, ok } from './finding.ts';

const STRANGERS_SHOWN = 10;
/** Recording rules are worth their trouble from this number of nodes on. */
const RULES_FROM = 1000;
/** Scrapes are never exactly on time. */
const SAME_SCRAPE = 1.5;

const scrapeFinding = (configuredMs: number, seconds: number | undefined): readonly Finding[] => {
  if (seconds === undefined || !Number.isFinite(seconds)) return [];
  const words = `each node every ${Math.round(seconds)} s`;
  return seconds * 1000 <= configuredMs * SAME_SCRAPE
    ? [ok('its scrapes', words)]
    : [
        bad(
          'warning',
          'its scrapes',
          `${words}, which is rarer than prometheus.scrape says: healthy nodes may count as stale`,
          `set prometheus.scrape to ${Math.round(seconds)}s`,
        ),
      ];
};

/** Nothing if the configuration names no Prometheus. */
export const prometheusFindings = async (
  { prometheus, topology, cluster }: Config,
  { clock }: Pick<CommandContext, 'clock'>,
): Promise<readonly Finding[]> => {
  if (prometheus === undefined) return [];
  const watched = { prometheus, topology, cluster };
  const client = createPrometheusClient(prometheus);
  try {
    const begunMs = clock.monotonic();
    const looked = await client.look(watched);
    const tookMs = clock.monotonic() - begunMs;
    if (!looked.ok) return [bad('failed', 'Prometheus', looked.problem, looked.remedy, tookMs)];
    const { node, group } = prometheus;
    const fleet = judgeFleet({ topology, labels: { node, group }, answers: looked.answers });
    const found = new Set(fleet.services.map(({ name }) => name));
    const missing = topology.services.filter(({ name }) => !found.has(name)).map(({ unit }) => unit);
    const [nameless, scrape, strangers] = [
      await client.ask(namelessQuery(watched)),
      await client.ask(scrapeQuery(watched)),
      await client.ask(strangersQuery(watched)),
    ];
    const names = strangers.ok ? strangers.samples.flatMap(({ labels }) => labels.instance ?? []) : [];
    const unnamed = nameless.ok ? (nameless.samples[0]?.value ?? 0) : 0;
    const isLarge = fleet.nodes >= RULES_FROM && !looked.isRecorded;
    return [
      isLarge
        ? bad(
            'warning',
            'Prometheus',
            `without recording rules, each look costs it seconds of CPU time`,
            'plasmatop metrics --rules > plasmatop.rules.yaml, and load that file there',
            tookMs,
          )
        : ok('Prometheus', `${prometheus.url}${looked.isRecorded ? ', with recording rules' : ''}`, tookMs),
      fleet.nodes > 0
        ? ok('its nodes', `${plural(fleet.nodes, 'node')} in ${plural(fleet.groups.length, 'group')}`)
        : bad(
            'failed',
            'its nodes',
            `no node exporter in job "${prometheus.job}"`,
            'set prometheus.job, and check prometheus.select',
          ),
      ...(unnamed === 0
        ? []
        : [
            bad(
              'warning',
              'their names',
              `${plural(unnamed, 'node')} without the label "${node}"`,
              'set prometheus.node to a label that every exporter has, such as instance',
            ),
          ]),
      missing.length === 0
        ? ok('its services', `all ${found.size} of the topology`)
        : bad(
            'warning',
            'its services',
            `no series of ${missing.slice(0, STRANGERS_SHOWN).join(', ')}`,
            'start the node exporters with --collector.systemd, or probe these services',
          ),
      ...(names.length === 0
        ? []
        : [
            bad(
              'warning',
              'its probes',
              `of no known node: ${names.slice(0, STRANGERS_SHOWN).join(', ')}`,
              'set prometheus.node to a label that exporters and probes share',
            ),
          ]),
      ...scrapeFinding(prometheus.scrapeMs, scrape.ok ? scrape.samples[0]?.value : undefined),
    ];
  } finally {
    await client.close();
  }
};
