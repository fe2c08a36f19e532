/**
 * Reads from the audit log what the consoles have done, so that their restarts and reboots are not taken for a fault.
 */

import { isOfCluster } from '../act/audit/records.ts';
import { readAuditSince } from '../act/audit-file/read.ts';
import type { Config } from '../config/types.ts';
import { REBOOT } from '../model/actions/custom-command.ts';
import type { CollectorContext } from '../observe/collect/collector.ts';

/** An action without a recorded outcome is assumed to last this long, ms. */
const LONGEST_ACTION_MS = 120_000;

/**
 * Returns a function that lists the audited actions on a node since a time, each with its units and its period. If the
 * audit log cannot be read, the list is empty, so no restart is attributed to a console.
 */
export const consoleActionsReader =
  ({ audit, inventory, commands = [] }: Config): NonNullable<CollectorContext['readConsoleActions']> =>
  async (node, sinceMs) =>
    (await readAuditSince(audit.file, sinceMs - LONGEST_ACTION_MS)).entries
      .filter((entry) => entry.node === node && isOfCluster(entry, inventory))
      .map(({ units, propagatesTo, starts, customCommand, atMs, end }) => ({
        units: [...units, ...propagatesTo, ...starts],
        isReboot: [...commands, REBOOT].find(({ name }) => name === customCommand)?.reboots === true,
        fromMs: atMs,
        toMs: atMs + (end?.durationMs ?? LONGEST_ACTION_MS),
      }));
