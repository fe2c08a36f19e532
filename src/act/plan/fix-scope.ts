/**
 * Decides what belongs to the present outage: the causes of the headline, and what waits for them. The automatic fix
 * leaves everything else alone, such as an old failed job or a service that a colleague has stopped. Pure.
 */

import { detectorOf } from '../../diagnose/detectors/list.ts';
import { isPeripheral } from '../../diagnose/rank.ts';
import type { NextStep } from '../../diagnose/steps/proposal.ts';
import type { Cluster } from '../../model/cluster.ts';
import { type Finding, instanceSubject, type Subject, subjectNode } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { explainedBy, subjectUnitName } from '../../model/lookup.ts';
import { allHardDependencies, requiredBy, serviceByName } from '../../model/topology/graph.ts';
import { expandUnitPatterns, unitNames } from '../../model/topology/service-units.ts';
import { topologyAt } from '../../model/topology/shared-unit-names.ts';
import type { UnitName } from '../../model/topology.ts';

/** Returns the causes and suspects that the header gives for its sentence. */
const headlineCauses = ({ causes, headline, findings: [top] }: Cluster): readonly Finding[] => {
  const ids =
    headline.causes?.flatMap(({ id, label }) => (label === 'also' ? [] : id)) ?? top?.suspects ?? [];
  return causes.filter(({ id }) => ids.includes(id));
};

const isFailedStep = ({ kind }: Finding): boolean => kind === 'boot-step-failed';

/** Whether the repair of `root` ends its outage only if `other` is repaired too, or `other` has failed for want of it. */
const belongsWith = ({ topology }: Cluster, root: Finding, other: Finding): boolean => {
  if (detectorOf(other).isDeliberate || isPeripheral([other], topology)) return false;
  // The steps of a first boot wait for each other across nodes, without declaring it.
  if (isFailedStep(root) && isFailedStep(other)) return true;
  const dependsOn = (dependant: Finding, { services }: Finding): boolean =>
    dependant.services
      .flatMap((name) => [name, ...allHardDependencies(topology, name)])
      .some((name) => services.includes(name));
  // A dependency that still works in part may have made `root` fail, but has not stopped it.
  const mayHoldRootBack = other.causesOutage === true || !detectorOf(root).isDeliberate;
  return dependsOn(other, root) || (mayHoldRootBack && dependsOn(root, other));
};

/** Returns the causes that the automatic fix may repair. */
export const outageCauses = (cluster: Cluster): readonly Finding[] => {
  const roots = headlineCauses(cluster);
  return cluster.causes.filter((cause) =>
    roots.some((root) => root === cause || belongsWith(cluster, root, cause)),
  );
};

/** Returns the units on a node that are subjects of these causes. */
const subjectUnitsOn = (
  cluster: Cluster,
  subjects: readonly Subject[],
  node: NodeName,
): readonly UnitName[] =>
  subjects
    .filter((subject) => subjectNode(subject) === node)
    .flatMap((subject) => {
      const service = subject.kind === 'instance' && serviceByName(cluster.topology, subject.service);
      return service ? unitNames(service) : (subjectUnitName(cluster, subject) ?? []);
    });

/** Returns the units on a node that are down because of the outage, and those that require them. */
export const outageUnitsOn = (
  cluster: Cluster,
  causes: readonly Finding[],
  node: NodeName,
): readonly UnitName[] => {
  const topology = topologyAt(cluster, node);
  const unitsOf = (findings: readonly Finding[]): readonly UnitName[] => {
    const subjects = findings.flatMap((cause) => [
      ...cause.subjects,
      ...explainedBy(cause, cluster).map(instanceSubject),
    ]);
    const units = subjectUnitsOn(cluster, subjects, node).flatMap((unit) => [
      unit,
      ...requiredBy(topology, unit),
    ]);
    return expandUnitPatterns([...new Set(units)], cluster.facts.units.get(node));
  };
  const stoppedOnPurpose = unitsOf(
    cluster.causes.filter((cause) => !causes.includes(cause) && detectorOf(cause).isDeliberate),
  );
  return unitsOf(causes).filter((unit) => !stoppedOnPurpose.includes(unit));
};

/** One bring-up serves all causes on its node, but names only one of them. */
export const isStepFor = (causes: readonly Finding[], { cause, action }: NextStep): boolean =>
  causes.some(
    ({ id, nodes }) => id === cause || (action?.verb === 'bring-up' && nodes.includes(action.target.node)),
  );

/** Moves the actions for other problems behind the repair of the outage, so that the next step is what the fix does. */
export const withOutageFirst = (cluster: Cluster, steps: readonly NextStep[]): readonly NextStep[] => {
  const causes = steps.length > 1 ? outageCauses(cluster) : [];
  const end = steps.findLastIndex((step) => isStepFor(causes, step) && step.action && !step.lastResort) + 1;
  const earlierSteps = steps.slice(0, end).filter((step) => !step.action || isStepFor(causes, step));
  return [...new Set([...earlierSteps, ...steps])];
};
