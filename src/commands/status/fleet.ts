/** `plasmatop status` for a cluster whose nodes only Prometheus knows. */

import type { Config } from '../../config/types.ts';
import { evaluateFleet } from '../../diagnose/fleet/evaluate-fleet.ts';
import { pick } from '../../model/collections.ts';
import type { Fleet, Tally } from '../../model/fleet.ts';
import { alignColumns } from '../../model/text/columns.ts';
import { createPrometheusClient } from '../../observe/prometheus/client.ts';
import type { PrometheusConfig } from '../../observe/prometheus/queries.ts';
import { fleetRows } from '../../state/tree/fleet-rows.ts';
import { type CommandContext, exitCode, refusal } from '../command.ts';
import { section, VERDICT_EXITS } from './text.ts';

/** The text lists at most this many nodes, and counts the rest. */
const MAX_LISTED_NODES = 50;

const fleetText = (fleet: Fleet, { cluster, topology }: Config): string => {
  const rows = fleetRows(fleet, topology);
  const services = fleet.services.map(({ name, verdict, total, down, starting, unknown }) =>
    [name, verdict, total - down - starting - unknown, down, starting, unknown].map(String),
  );
  const nodes = rows
    .slice(0, MAX_LISTED_NODES)
    .map(({ node, group, message }) => [`  ${node}`, group || '-', message]);
  return [
    `${cluster}: ${fleet.sentence}`,
    ...(fleet.users === undefined ? [] : [`  users  ${fleet.users}`]),
    '',
    ...alignColumns([['SERVICE', 'STATE', 'WORK', 'DOWN', 'STARTING', 'UNKNOWN'], ...services]),
    ...section(
      'Causes',
      fleet.causes.map(({ sentence }) => `  ${sentence}`),
    ),
    ...section('Not healthy', alignColumns(nodes)),
    ...(rows.length > MAX_LISTED_NODES ? [`  and ${rows.length - MAX_LISTED_NODES} more nodes`] : []),
    '',
  ].join('\n');
};

const tallyJson = (tally: Tally) => pick(tally, 'total', 'down', 'starting', 'unknown');

const fleetJson = (fleet: Fleet, cluster: string, ageMs: number): string => {
  const fields = {
    schema: 1,
    cluster,
    ...pick(fleet, 'nodes', 'groups', 'verdict'),
    summary: fleet.sentence,
    userImpact: fleet.users,
    services: fleet.services.map((service) => ({
      ...pick(service, 'name', 'title', 'verdict'),
      ...tallyJson(service),
      byGroup: Object.fromEntries([...service.byGroup].map(([group, tally]) => [group, tallyJson(tally)])),
    })),
    faults: fleet.faults.map((fault) => pick(fault, 'service', 'group', 'node', 'count', 'kind')),
    nodeFaults: fleet.nodeFaults.map((fault) => pick(fault, 'group', 'node', 'count', 'kind')),
    causes: fleet.causes.map((cause) => ({
      summary: cause.sentence,
      ...pick(cause, 'verdict', 'count', 'services'),
    })),
    ageMs: Math.round(ageMs),
  };
  return `${JSON.stringify(fields, undefined, 2)}\n`;
};

export const fleetStatus = async (
  config: Config,
  prometheus: PrometheusConfig,
  context: CommandContext,
): Promise<number> => {
  const { topology, cluster } = config;
  const client = createPrometheusClient(prometheus);
  const result = await client.pollFleet({ prometheus, topology, cluster });
  await client.close();
  if (!result.ok) throw refusal(result.problem, result.remedy, exitCode.unknown);
  const { node, group } = prometheus;
  const fleet = evaluateFleet({ topology, labels: { node, group }, results: result.answers });
  const isJson = context.flags.json;
  context.stdout.write(isJson ? fleetJson(fleet, cluster, result.ageMs) : fleetText(fleet, config));
  return VERDICT_EXITS[fleet.verdict];
};
