/** `plasmatop status SERVICE`: tells services from nodes among the arguments, and reports on their instances. */

import { existsSync } from 'node:fs';
import { worst } from '../../diagnose/health/rollup.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { anomalyOf, reportedVerdict, undiscoveredNodes } from '../../diagnose/summary/reported-verdict.ts';
import type { Cluster, InstanceState, Verdict } from '../../model/cluster.ts';
import { instancesAmong, instancesOf } from '../../model/lookup.ts';
import { alignColumns } from '../../model/text/columns.ts';
import { formatAge } from '../../model/text/durations.ts';
import type { TimeZone } from '../../model/text/time-zone.ts';
import { elapsedOnNode } from '../../model/unit-state.ts';
import { roleText } from '../../state/roles.ts';
import { shownHealthIn } from '../../state/shown-health.ts';
import { type CommandContext, refusal } from '../command.ts';
import { hasConfig, tryConfig } from '../load-config.ts';
import { parseUnitArg, readTargets } from '../targets.ts';
import { diagnosisText } from './text.ts';

/** A tag, a range, a list or an IP address. */
const NODE_SYNTAX = /^@|[[,:]|^[\d.]+$/u;

const isLocalUnit = (name: string): boolean =>
  ['/etc', '/usr/lib', '/lib'].some((root) =>
    existsSync(`${root}/systemd/system/${name.replace(/\.service$/u, '')}.service`),
  );

/**
 * Returns the arguments that name services; the others name nodes. A word is a service if the cluster is known without
 * it and has no such node. Without a cluster, it must be a unit of this host.
 */
export const serviceArguments = (context: CommandContext, args: readonly string[]): readonly string[] => {
  const loaded = args.length > 0 ? tryConfig(context) : undefined;
  if (!loaded?.ok || loaded.config.isFleet) return [];
  const { nodes, inventory } = context.flags;
  if ((nodes ?? inventory) === undefined && !hasConfig(context)) return args.filter(isLocalUnit);
  const isNode = (arg: string): boolean =>
    NODE_SYNTAX.test(arg) ||
    loaded.config.inventory.nodes.some(({ name, address }) => arg === name || arg === address);
  return args.filter((arg) => !isNode(arg));
};

/** The instances that the arguments name, and their worst verdict. Throws a `Refusal`. */
export const selectInstances = (cluster: Cluster, args: readonly string[]) => {
  const { targets } = readTargets('start', args, [], cluster);
  if (targets.some(({ kind }) => kind === 'step'))
    throw refusal('status does not report on a first-boot step', 'Run plasmatop status without it.');
  const shown = shownHealthIn(cluster);
  const instances = instancesAmong(cluster, targets).map((one) => shown.instances.get(one.id) ?? one);
  // As in the tree, a whole service may be degraded although one of its instances is down.
  const verdicts = [...Map.groupBy(instances, ({ service }) => service)].flatMap(
    ([name, members]): readonly Verdict[] =>
      members.length === instancesOf(cluster, name).length
        ? [shown.services.get(name)?.verdict ?? 'unknown']
        : members.map(({ verdict }) => verdict),
  );
  const namesWholeService = args.some((arg) => parseUnitArg(arg, cluster).node === undefined);
  const unread = namesWholeService ? undiscoveredNodes(cluster) : [];
  const isInDoubt = unread.length > 0 || instances.some((instance) => anomalyOf(cluster, instance));
  const verdict = worst(verdicts);
  return { instances, unread, verdict: verdict === 'ok' && isInDoubt ? 'unknown' : verdict };
};

export type Selection = ReturnType<typeof selectInstances>;

const instanceRow = ({ topology, facts, atMs }: Cluster, instance: InstanceState): readonly string[] => {
  const { service, node, verdict, reason, unit } = instance;
  const snapshot = facts.units.get(node);
  const ageMs = snapshot && elapsedOnNode(snapshot, unit?.stateChangeMs, atMs);
  return [
    service,
    node,
    verdict,
    unit ? `${unit.active} (${unit.sub})` : '-',
    ageMs === undefined ? '-' : formatAge(ageMs),
    `${unit?.mainPid || '-'}`,
    [roleText(topology, instance), reasonText(reason)].filter(Boolean).join('; ') || '-',
  ];
};

/** A row for each instance, and the diagnosis of the cluster if one of them or anything else has a fault. */
export const selectionText = (cluster: Cluster, { instances, unread }: Selection, zone: TimeZone): string => {
  const headings = ['SERVICE', 'NODE', 'STATE', 'UNIT', 'FOR', 'PID', 'DETAILS'];
  const table = alignColumns([
    headings,
    ...instances.map((instance) => instanceRow(cluster, instance)),
    ...unread.map((node) => ['?', node, 'unknown', '-', '-', '-', 'it is not known what runs on this node']),
  ]);
  const isAllWell = reportedVerdict(cluster) === 'ok' && instances.every(({ verdict }) => verdict === 'ok');
  return [...table, ...(isAllWell ? [] : ['', diagnosisText(cluster, zone)]), ''].join('\n');
};
