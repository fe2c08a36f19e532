/** Lists all detectors. Add a new one to the `*_DETECTORS` array of the file for its topic, or to `DETECTORS`. */

import type { Finding, Grade } from '../../model/finding.ts';
import { backendServers } from './backends.ts';
import { certificate } from './certificate.ts';
import type { Description, Detector } from './detector.ts';
import { DIAGNOSTIC_DETECTORS } from './diagnosed.ts';
import { disk, nearlyFullDisk } from './disk.ts';
import { failedStep, lateStep, leftBehind } from './first-boot.ts';
import { GROUP_DETECTORS } from './groups.ts';
import { INSIDE_DETECTORS } from './inside.ts';
import { LIMIT_DETECTORS } from './limits.ts';
import { localFault } from './local-faults.ts';
import { logErrors, loggedCause } from './log-errors.ts';
import { NETWORK_DETECTORS } from './network.ts';
import { NODE_DETECTORS } from './nodes.ts';
import { PROGRESS_DETECTORS } from './progress.ts';
import { recurring } from './recurring.ts';
import { REQUEST_DETECTORS } from './requests.ts';
import { CHECK_DETECTORS, PROCESS_DETECTORS } from './running.ts';
import { serviceLoss } from './service-loss.ts';
import { stalledService } from './stalls.ts';
import { TRAFFIC_DETECTORS } from './traffic.ts';
import { UNIT_DETECTORS } from './units.ts';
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
  ...DIAGNOSTIC_DETECTORS,
  ...UNIT_DETECTORS,
  certificate,
  leftBehind,
  failedStep,
  lateStep,
  ...GROUP_DETECTORS,
  ...INSIDE_DETECTORS,
  ...LIMIT_DETECTORS,
  stalledService,
  loggedCause,
  ...CHECK_DETECTORS,
  recurring,
  serviceLoss,
  ...TRAFFIC_DETECTORS,
  ...REQUEST_DETECTORS,
  ...PROGRESS_DETECTORS,
  backendServers,
  logErrors,
  ...WARNING_DETECTORS,
  nearlyFullDisk,
  ...NOTICE_DETECTORS,
];

const BY_KIND = new Map(DETECTORS.map((detector) => [detector.kind, detector]));

/** Returns a finding's detector. Callers should branch on its `DetectorFlags`, and never on the finding's kind. */
export const detectorOf = ({ kind }: Pick<Finding, 'kind'>): Omit<Detector, keyof Description | 'detect'> =>
  BY_KIND.get(kind) ?? {};

/** Returns `seen` if a node or a check reported the problem, and `inferred` if it follows from several facts. */
export const gradeOf = (finding: Finding): Exclude<Grade, 'guessed'> =>
  detectorOf(finding).isInferred ? 'inferred' : 'seen';
