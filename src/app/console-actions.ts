/**
 * Reads from the audit log what the consoles have done, so that their restarts and reboots are not taken for a fault.
 */

import { isReboot } from '../act/audit/own-changes.ts';
import { isOfCluster } from '../act/audit/records.ts';
import { readAuditSince } from '../act/audit-file/read.ts';
import type { Config } from '../config/types.ts';
import type { CollectorContext } from '../observe/collect/collector.ts';

/** An action without a recorded outcome is assumed to last this long, ms. */
const LONGEST_ACTION_MS = 120_000;

/**
 * Returns a function that lists the audited actions on a node since a time, each with its units and its period. If the
 * audit log cannot be read, the list is empty, so no restart is attributed to a console.
 */
export const consoleActionsReader =
  (config: Config): NonNullable<CollectorContext['readConsoleActions']> =>
  async (node, sinceMs) =>
    (await readAuditSince(config.audit.file, sinceMs - LONGEST_ACTION_MS)).entries
      .filter((entry) => entry.node === node && isOfCluster(entry, config.inventory))
      .map((entry) => ({
        units: [...entry.units, ...entry.propagatesTo, ...entry.starts],
        isReboot: isReboot(entry, config),
        fromMs: entry.atMs,
        toMs: entry.atMs + (entry.end?.durationMs ?? LONGEST_ACTION_MS),
      }));
