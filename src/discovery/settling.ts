/**
 * Decides whether discovery has seen a cluster in its usual state. What it learns during a boot or an outage is
 * provisional: ports and connections are missing, and others exist only for a moment. Pure.
 */

import { hasFailed, isRunning } from '../model/unit-state.ts';
import {
  isDaemon,
  isPulledInDaemon,
  isServiceCandidate,
  isWrittenByAdmin,
  mayBeBootStep,
} from './classify-units.ts';
import type { DiscoveryResult } from './discovery-result.ts';
import type { FoundUnit } from './found-unit.ts';
import type { NodeFindings } from './node-findings.ts';

/**
 * Returns true while a service or a boot step (a one-shot setup unit) of the node awaits its first start. A step from a
 * package is ignored, because its service is queued while it runs.
 */
export const isBooting = ({ units }: Pick<NodeFindings, 'units'>): boolean =>
  units.some(
    (unit) =>
      unit.isStartingAtBoot &&
      unit.isPulledIn &&
      (isServiceCandidate(unit) || (mayBeBootStep(unit) && isWrittenByAdmin(unit))),
  );

/** Returns the node's boot steps that had failed when its units were last read. */
export const failedSteps = ({ units }: NodeFindings): readonly FoundUnit[] =>
  units.filter((unit) => mayBeBootStep(unit) && hasFailed(unit));

/** The unit is meant to run all the time. */
const shouldRun = (unit: FoundUnit): boolean =>
  isServiceCandidate(unit) && unit.triggers.length === 0 && (isDaemon(unit) || isPulledInDaemon(unit));

/**
 * Returns true if every node has answered, every service is up, no step has failed, and every check has passed once.
 */
export const isSettled = ({ nodes, silent, checks }: DiscoveryResult): boolean =>
  silent.length === 0 &&
  !nodes.some(isBooting) &&
  nodes.every((node) => failedSteps(node).length === 0) &&
  nodes.every(({ units }) => units.filter(shouldRun).every(isRunning)) &&
  [...checks.values()].flat().every(({ isProvisional }) => !isProvisional);
