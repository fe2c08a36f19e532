/** The list of all collectors, in the order in which they first run. Each reads one subject from a node. */

import { stopAnswersCollector } from '../checks/before-stop.ts';
import type { Collector } from '../collect/collector.ts';
import { certificateFilesCollector } from '../files/certificate-files.ts';
import { logFilesCollector } from '../files/log-files-collector.ts';
import { followUpsCollector } from '../follow-ups/follow-ups.ts';
import { cloudInitCollector } from '../host/cloud-init.ts';
import { hostCollector } from '../host/host-collector.ts';
import { shutdownCollector } from '../host/shutdown.ts';
import { jobsCollector } from '../jobs/jobs-collector.ts';
import { backendsCollector } from '../journal/balancer-backends.ts';
import { logErrorsCollector } from '../journal/log-errors.ts';
import { backlogCollector, logSamplesCollector } from '../journal/log-samples.ts';
import { namesCollector } from '../names/names-collector.ts';
import { diagnosticsCollector } from '../processes/diagnostics.ts';
import { limitsCollector } from '../processes/limits.ts';
import { programsCollector } from '../processes/managed-programs.ts';
import { processStatsCollector } from '../processes/process-stats.ts';
import { titlesCollector } from '../processes/titles.ts';
import { unitContentsCollector } from '../processes/unit-contents.ts';
import { poolsCollector } from '../servers/pools.ts';
import { queuesCollector } from '../sockets/accept-queues.ts';
import { waitsCollector } from '../sockets/waits.ts';
import { changesCollector } from '../software/changes.ts';
import { configTestsCollector } from '../software/config-tests.ts';
import { manifestCollector } from '../software/manifest.ts';
import { rightsCollector } from '../sudo/rights.ts';
import { startsCollector, sudoLogCollector } from '../sudo/sudo-log.ts';
import { conditionsCollector } from '../systemd/conditions.ts';
import { jobQueueCollector } from '../systemd/job-queue.ts';
import { relationsCollector } from '../systemd/relations.ts';
import { restartsCollector } from '../systemd/restarts.ts';
import { unitFoldersCollector } from '../systemd/unit-folders.ts';
import { unitHistoryCollector } from '../systemd/unit-history.ts';
import { unitListCollector } from '../systemd/unit-list.ts';
import { unitSettingsCollector } from '../systemd/unit-settings.ts';
import { accountsCollector } from '../systemd/user-units.ts';

export const COLLECTORS: readonly Collector[] = [
  relationsCollector,
  jobQueueCollector,
  cloudInitCollector,
  unitSettingsCollector,
  conditionsCollector,
  shutdownCollector,
  unitContentsCollector,
  unitFoldersCollector,
  configTestsCollector,
  startsCollector,
  restartsCollector,
  hostCollector,
  processStatsCollector,
  titlesCollector,
  stopAnswersCollector,
  programsCollector,
  backendsCollector,
  poolsCollector,
  rightsCollector,
  accountsCollector,
  diagnosticsCollector,
  logSamplesCollector,
  logErrorsCollector,
  logFilesCollector,
  queuesCollector,
  waitsCollector,
  limitsCollector,
  jobsCollector,
  manifestCollector,
  changesCollector,
  backlogCollector,
  followUpsCollector,
  certificateFilesCollector,
  namesCollector,
  unitHistoryCollector,
  sudoLogCollector,
  unitListCollector,
];
