/** Builds the lines from which the operator decides whether a one-shot unit may run: its command, result and node. */

import { oneShotRuns } from '../../act/plan/one-shots.ts';
import { unknownCommandRuns } from '../../act/plan/start-hazards.ts';
import { runGuard } from '../../act/plan/steps.ts';
import { joinWithCommas } from '../../diagnose/reasons/row.ts';
import { resultText } from '../../diagnose/reasons/unit-end.ts';
import type { Plan } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import { wasExitAccepted } from '../../model/exit-status.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesOn } from '../../model/lookup.ts';
import type { UnitChange } from '../../model/planned-change.ts';
import { formatAge } from '../../model/text/durations.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
import {
  elapsedOnNode,
  isActivating,
  isFailing,
  isInactive,
  isUp,
  skippedBy,
  unitIn,
} from '../../model/unit-state.ts';
import { roleText } from '../../state/roles.ts';
import { type Detail, type Entry, labelledEntries, optionalEntry } from './entry.ts';

const MAX_DESCRIBED_UNITS = 3;

const lastResultText = ({ facts, atMs }: Cluster, { node, unit: name }: UnitChange): string => {
  const snapshot = facts.units.get(node);
  const unit = unitIn(snapshot, name);
  if (snapshot === undefined || unit === undefined) return 'not known';
  if (isActivating(unit) && !isFailing(unit)) return 'still running';
  if (skippedBy(unit) !== undefined) return 'skipped because of a condition';
  const agoMs = elapsedOnNode(snapshot, unit.inactiveExitMs, atMs);
  if (agoMs === undefined && !isFailing(unit)) return 'no run is recorded since the boot';
  const age = agoMs === undefined ? '' : `, ${formatAge(agoMs)} ago`;
  if (isFailing(unit))
    return `${joinWithCommas('failed', resultText(unit))}${age}; it may have done a part of its work`;
  return `${unit.exitCode && isInactive(unit) && !wasExitAccepted(unit) ? `exit ${unit.exitCode}` : 'succeeded'}${age}`;
};

/** Lists the running services of a node, those with a role first: "postgresql (primary) and nginx". */
const runningServicesText = (cluster: Cluster, node: NodeName): string => {
  const names = instancesOn(cluster, node)
    .toSorted((a, b) => Number(a.memberRole === undefined) - Number(b.memberRole === undefined))
    .flatMap((instance) => {
      const { service: name, unit } = instance;
      const service = serviceByName(cluster.topology, name);
      if (service === undefined || isSystemOrJob(service) || !isUp(unit)) return [];
      const role = roleText(cluster.topology, instance);
      return role === undefined ? name : `${name} (${role})`;
    });
  return `${node} runs ${sentenceList(names) || 'no watched service'}`;
};

const unprovedRuns = (cluster: Cluster, plan: Plan): readonly UnitChange[] => {
  const changes = plan.changes.filter(({ isSafe }) => !isSafe);
  return changes.length === 0 ? [] : oneShotRuns({ ...runGuard(cluster, plan).changeSet, changes });
};

/** Describes the one-shot units of the plans that are not known to be safe to run; empty if there are none. */
export const oneShotEntries = (
  plans: readonly Plan[],
  cluster: Cluster,
  detail: Detail,
): readonly Entry[] => {
  const allRuns = plans.flatMap((plan) => unprovedRuns(cluster, plan));
  const runs = detail === 'full' ? allRuns : allRuns.slice(0, MAX_DESCRIBED_UNITS);
  const prefixOf = ({ unit, node }: UnitChange): string =>
    runs.length > 1 ? `${unitLabel(unit)}@${node}: ` : '';
  const serviceRuns = plans
    .filter(({ hazards }) => hazards?.length)
    .slice(0, 1)
    .flatMap((plan) => unknownCommandRuns(runGuard(cluster, plan).changeSet));
  const commands = [...runs, ...serviceRuns].flatMap((run) => {
    const settings = cluster.facts.unitSettings.get(run.node)?.find(({ unit }) => unit === run.unit);
    return (settings?.commands ?? ['not read']).map((command) => `${prefixOf(run)}${command}`);
  });
  const results = runs.map((run) => `${prefixOf(run)}${lastResultText(cluster, run)}`);
  const services = [...new Set(runs.map(({ node }) => node))].map((node) =>
    runningServicesText(cluster, node),
  );
  const hint = 'If a repeat can never do harm, set "safeToRepeat: true" for the unit in the topology.';
  return [
    ...labelledEntries('command', commands, 'plain'),
    ...labelledEntries('last run', results, 'plain'),
    ...labelledEntries('node', services, 'plain'),
    ...optionalEntry('note', commands.length > 0 && detail === 'full' ? hint : undefined),
  ];
};
