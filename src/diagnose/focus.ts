/** Tells the collectors and the analysis of a node what the diagnosis needs to know next. Pure. */

import type { Plan } from '../model/action.ts';
import type { Cluster, InstanceState } from '../model/cluster.ts';
import type { Diagnostics } from '../model/diagnostics.ts';
import { hasSubject, instanceSubject } from '../model/finding.ts';
import type { Focus } from '../model/focus.ts';
import { passesChecks } from '../model/health-conditions.ts';
import type { NodeName } from '../model/inventory.ts';
import { instanceAt } from '../model/lookup.ts';
import type { NodeUnits, UnitFacts } from '../model/observation.ts';
import { startedUnits } from '../model/planned-change.ts';
import { isFailing, unitIn } from '../model/unit-state.ts';
import { nodesToDiagnose } from './clues/clues.ts';
import { awaitsCorrection } from './clues/failed-attempts.ts';
import { followUpRequests } from './follow-ups/requests.ts';
import {
  diagnosedFaultOf,
  needsDiagnostics,
  unitDiagnosticsOf,
  unreachablePartnersOf,
} from './health/diagnostics.ts';
import { isAgeUnknown } from './reasons/cause-text.ts';
import { instanceOfUnit } from './signals/delays.ts';
import { nameRequests } from './signals/names.ts';
import { portsToFollowUp } from './signals/peers.ts';
import { suspectUnitsOn, suspicionOf } from './signals/waits.ts';
import { stoppedSinceMs } from './steps/manual-stop.ts';

/** Whether other instances wait for this unit, with a delay that the diagnosis rates as harmful. */
const causesHarmfulDelay = (cluster: Cluster, node: NodeName, { unit }: UnitFacts): boolean =>
  cluster.delayedInstances.some(
    ({ id, isAwaited, isHarmful }) =>
      isAwaited && isHarmful && id === instanceOfUnit(cluster, node, unit)?.id,
  );

/** The node's units that have a fault, with its onset, and then the healthy peers of faulty units elsewhere. */
const unitsToSample = (cluster: Cluster, node: string, snapshot: NodeUnits) => {
  const causes = [...cluster.causes, ...cluster.warnings].filter((cause) =>
    nodesToDiagnose([cause], cluster).has(node),
  );
  return [...new Set(causes.flatMap(({ services }) => services))]
    .flatMap((service) => {
      const instance = instanceAt(cluster, { service, node });
      const unit = instance?.unit && unitIn(snapshot, instance.unit.unit);
      if (instance === undefined || unit === undefined) return [];
      const cause = causes.find((candidate) => hasSubject(candidate, instanceSubject(instance)));
      return cause !== undefined || passesChecks(instance) ? [{ unit, cause }] : [];
    })
    .toSorted((a, b) => Number(a.cause === undefined) - Number(b.cause === undefined))
    .map(({ unit, cause }) => ({
      unit,
      causeId: cause?.id,
      onset: cause && {
        run: unit.invocation,
        agoMs: isAgeUnknown(cause, cluster.facts) ? undefined : snapshot.atMs - cause.changeInterval.fromMs,
      },
    }));
};

/** Whether the plan starts a unit that went down after the changes of its node were last read. */
const undoesUnreadStop = (cluster: Cluster, { target: { node }, changes }: Plan): boolean =>
  startedUnits(changes).some(
    (unit) => (stoppedSinceMs(cluster, { node, unit }) ?? 0) > (cluster.facts.changes.get(node)?.atMs ?? 0),
  );

/** Whether earlier diagnostics have found a fault of the instance. */
const hasDiagnosedFault = (instance: InstanceState | undefined, cluster: Cluster): boolean =>
  instance !== undefined &&
  (diagnosedFaultOf(instance, cluster) !== undefined || unreachablePartnersOf(instance, cluster).length > 0);

const instancesToDiagnose = (cluster: Cluster, node: NodeName, lastResult: Diagnostics | undefined) => {
  const isNodeInvolved =
    // A failing unit is not listed as a cause while another process answers at its port.
    cluster.facts.units.get(node)?.units.some(isFailing) ||
    nodesToDiagnose(cluster.causes, cluster).has(node) ||
    // A diagnosis can move the node into a cause that has enough sample nodes without it.
    lastResult?.instances.some(({ service }) =>
      hasDiagnosedFault(instanceAt(cluster, { service, node }), cluster),
    );
  return isNodeInvolved ? [...cluster.instances.values()].filter(needsDiagnostics) : [];
};

/** No log announces an edited file, so the changes are read again after this time, ms. */
const CHANGES_MAX_AGE_MS = 300_000;

/** Whether the node's journal shows something that has happened since its changes were last read. */
const hasUnreadChanges = ({ facts, atMs }: Cluster, node: NodeName): boolean => {
  const { lastCommandMs, newLines } = facts.logErrors.get(node) ?? {};
  if (lastCommandMs === undefined) return false;
  const readMs = facts.changes.get(node)?.atMs ?? -Infinity;
  return readMs < Math.max(lastCommandMs, newLines?.at(-1)?.atMs ?? 0, atMs - CHANGES_MAX_AGE_MS);
};

export const focusOn = (cluster: Cluster, node: NodeName): Focus => ({
  suspicion: () => suspicionOf(cluster, node),
  suspectUnits: () => suspectUnitsOn(cluster, node),
  isDiagnosed: () => nodesToDiagnose([...cluster.causes, ...cluster.warnings], cluster).has(node),
  hasUnreadChanges: () => hasUnreadChanges(cluster, node),
  delaysRequests: (unit) => causesHarmfulDelay(cluster, node, unit),
  unitsToSample: (snapshot) => unitsToSample(cluster, node, snapshot),
  instancesToDiagnose: (lastResult) => instancesToDiagnose(cluster, node, lastResult),
  diagnosticsOf: (instance) => unitDiagnosticsOf(instance, cluster),
  hasDiagnosedFault: (instance) => hasDiagnosedFault(instance, cluster),
  followUpRequests: () => ({ ...followUpRequests(cluster, node), ports: portsToFollowUp(cluster, node) }),
  nameRequests: () => nameRequests(cluster, node),
  awaitsCorrection: () => awaitsCorrection(cluster, node),
  undoesUnreadStop: (plan) => undoesUnreadStop(cluster, plan),
});
