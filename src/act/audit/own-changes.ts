/**
 * Derives from the audit log the reloads and restarts that a later fault may be blamed on, and the reboots that are
 * under way. All consoles and `status` thereby know the same ones. Pure.
 */

import { type CustomCommand, REBOOT } from '../../model/actions/custom-command.ts';
import type { AppliedChange, OwnReboot } from '../../model/attempt-schema.ts';
import type { Inventory, NodeName } from '../../model/inventory.ts';
import { type AuditEntry, isAboutMachineOf, personOf } from './records.ts';

/** The fault that an action has caused may last this long after it, ms. */
const KEPT_MS = 86_400_000;

type Configured = { readonly inventory: Inventory; readonly commands?: readonly CustomCommand[] };

export const isReboot = ({ customCommand }: AuditEntry, { commands = [] }: Configured): boolean =>
  [...commands, REBOOT].find(({ name }) => name === customCommand)?.reboots === true;

/** After any other outcome, the command may not have been sent, or the program may have kept its old configuration. */
const APPLIED_OUTCOMES: readonly string[] = ['succeeded', 'unverified', 'not-healthy'];

/**
 * Returns, for each unit, the last reload or restart before which it worked. `entries` are oldest first. `isUnderWay`
 * tells whether the console of an entry without an end still works on it.
 */
export const appliedChangesIn = (
  entries: readonly AuditEntry[],
  { inventory }: Configured,
  nowMs: number,
  isUnderWay: (entry: AuditEntry) => boolean,
): ReadonlyMap<NodeName, readonly AppliedChange[]> => {
  const changes = new Map<string, AppliedChange & { readonly node: NodeName }>();
  for (const entry of entries) {
    const { verb, node, atMs, end, user, changedFiles } = entry;
    if ((verb !== 'reload' && verb !== 'restart') || nowMs - atMs >= KEPT_MS) continue;
    const wasApplied = end === undefined ? isUnderWay(entry) : APPLIED_OUTCOMES.includes(end.outcome);
    if (!wasApplied || !isAboutMachineOf(entry, inventory)) continue;
    for (const [unit, paths] of changedFiles ?? []) {
      const times = { beganMs: atMs, endedMs: end?.atMs };
      changes.set(`${unit} ${node}`, { node, unit, verb, by: personOf(user), paths: [...paths], ...times });
    }
  }
  return Map.groupBy(changes.values(), ({ node }) => node);
};

/** Returns the reboots that are under way. */
export const ownRebootsIn = (
  entries: readonly AuditEntry[],
  config: Configured,
  isUnderWay: (entry: AuditEntry) => boolean,
): ReadonlyMap<NodeName, readonly OwnReboot[]> =>
  new Map(
    entries
      .filter((entry) => !entry.end && isReboot(entry, config) && isAboutMachineOf(entry, config.inventory))
      .filter(isUnderWay)
      .map(({ node, user, atMs }) => [node, [{ by: personOf(user), sinceMs: atMs }]]),
  );
