/** Lists all detectors. Add a new one to the `*_DETECTORS` array of the file for its topic, or to `DETECTORS`. */

import type { EvidenceGrade, Finding } from '../../model/finding.ts';
import { AFTER_ACTION_DETECTORS } from './after-actions.ts';
import { backendServers } from './backends.ts';
import { bootWait } from './boot-waits.ts';
import { certificate } from './certificate.ts';
import type { Detector, DetectorDescription } from './detector.ts';
import { DIAGNOSTIC_DETECTORS } from './diagnosed.ts';
import { disk, nearlyFullDisk } from './disk.ts';
import { ENTRY_POINT_DETECTORS } from './entry-points.ts';
import { failedStep, lateStep, stoppedWithDependency } from './first-boot.ts';
import { firstSigns } from './first-signs.ts';
import { groupChecks } from './group-checks.ts';
import { GROUP_DETECTORS } from './groups.ts';
import { INTERNAL_FAULT_DETECTORS } from './internal-faults.ts';
import { JOB_DETECTORS } from './jobs.ts';
import { LIMIT_DETECTORS } from './limits.ts';
import { localFault } from './local-faults.ts';
import { logErrors, loggedCause, silentLog } from './log-errors.ts';
import { nameFailure } from './names.ts';
import { NETWORK_DETECTORS } from './network.ts';
import { NODE_DETECTORS } from './nodes.ts';
import { ownChange } from './own-changes.ts';
import { PROGRESS_DETECTORS } from './progress.ts';
import { recovering } from './recovering.ts';
import { recurring } from './recurring.ts';
import { CHECK_DETECTORS, PROCESS_DETECTORS } from './running.ts';
import { serviceLoss } from './service-loss.ts';
import { failingSsh } from './ssh.ts';
import { stalledService } from './stalls.ts';
import { degradedArray, failedMount } from './storage.ts';
import { TRAFFIC_DETECTORS } from './traffic.ts';
import { UNIT_DETECTORS } from './unit-states.ts';
import { USER_DATA_DETECTORS } from './user-data.ts';
import { NOTICE_DETECTORS, WARNING_DETECTORS } from './warnings.ts';

/**
 * The order matters: if several causes cover the same failing instance, the earliest one explains it. The `unhealthy`
 * detector, last in `CHECK_DETECTORS`, matches every failing instance and is therefore the fallback.
 */
export const DETECTORS: readonly Detector[] = [
  ...NODE_DETECTORS,
  localFault,
  ...NETWORK_DETECTORS,
  ...PROCESS_DETECTORS,
  disk,
  failedMount,
  degradedArray,
  ...DIAGNOSTIC_DETECTORS,
  nameFailure,
  ...UNIT_DETECTORS,
  certificate,
  stoppedWithDependency,
  failedStep,
  lateStep,
  bootWait,
  ...USER_DATA_DETECTORS,
  groupChecks,
  ...GROUP_DETECTORS,
  ...INTERNAL_FAULT_DETECTORS,
  ...LIMIT_DETECTORS,
  stalledService,
  ownChange,
  loggedCause,
  ...CHECK_DETECTORS,
  recurring,
  recovering,
  serviceLoss,
  ...TRAFFIC_DETECTORS,
  ...ENTRY_POINT_DETECTORS,
  ...PROGRESS_DETECTORS,
  backendServers,
  logErrors,
  silentLog,
  firstSigns,
  ...JOB_DETECTORS,
  ...WARNING_DETECTORS,
  ...AFTER_ACTION_DETECTORS,
  failingSsh,
  nearlyFullDisk,
  ...NOTICE_DETECTORS,
];

const BY_KIND = new Map(DETECTORS.map((detector) => [detector.kind, detector]));

/** Returns a finding's detector. Callers should branch on its `DetectorFlags`, and never on the finding's kind. */
export const detectorOf = ({
  kind,
}: Pick<Finding, 'kind'>): Omit<Detector, keyof DetectorDescription | 'detect'> => BY_KIND.get(kind) ?? {};

/** Returns `observed` if a node or a check reported the problem, and `inferred` if it follows from several facts. */
export const gradeOf = (finding: Finding): Exclude<EvidenceGrade, 'guessed'> =>
  detectorOf(finding).isInferred ? 'inferred' : 'observed';
