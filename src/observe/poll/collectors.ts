/** The list of all collectors, in the order in which they first run. Each reads one subject from a node. */
import { logFilesCollector } from '../files/collector.ts';

import { hostCollector } from '../systemd/ask-host.ts';
import { backendsCollector } from '../systemd/backends.ts';
import { changesCollector } from '../systemd/changes.ts';
import type { Collector } from '../systemd/collector.ts';
import { conditionsCollector } from '../systemd/conditions.ts';
import { diagnosticsCollector } from '../systemd/diagnostics.ts';
import { limitsCollector } from '../systemd/limits.ts';
import { logErrorsCollector } from '../systemd/log-errors.ts';
import { backlogCollector, logSamplesCollector } from '../systemd/log-samples.ts';
import { manifestCollector } from '../systemd/manifest.ts';
import { processStatsCollector } from '../systemd/process-stats.ts';
import { programsCollector } from '../systemd/programs.ts';
import { queuesCollector } from '../systemd/queues.ts';
import { relationsCollector } from '../systemd/relations.ts';
import { restartsCollector } from '../systemd/restarts.ts';
import { rightsCollector } from '../systemd/rights.ts';
import { shutdownCollector } from '../systemd/shutdown.ts';
import { startsCollector, sudoLogCollector } from '../systemd/sudo-log.ts';
import { titlesCollector } from '../systemd/titles.ts';
import { unitHistoryCollector } from '../systemd/unit-changes.ts';
import { unitContentsCollector } from '../systemd/unit-contents.ts';
import { unitListCollector } from '../systemd/unit-list.ts';
import { unitSettingsCollector } from '../systemd/unit-settings.ts';
import { accountsCollector } from '../systemd/user-units.ts';
import { waitsCollector } from '../systemd/waits.ts';

export const COLLECTORS: readonly Collector[] = [
  relationsCollector,
  unitSettingsCollector,
  conditionsCollector,
  shutdownCollector,
  unitContentsCollector,
  startsCollector,
  restartsCollector,
  hostCollector,
  processStatsCollector,
  titlesCollector,
  programsCollector,
  backendsCollector,
  rightsCollector,
  accountsCollector,
  diagnosticsCollector,
  logSamplesCollector,
  logErrorsCollector,
  logFilesCollector,
  queuesCollector,
  waitsCollector,
  limitsCollector,
  manifestCollector,
  changesCollector,
  backlogCollector,
  unitHistoryCollector,
  sudoLogCollector,
  unitListCollector,
];
