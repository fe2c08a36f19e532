/**
 * Defines inspections: commands that only read, need root, and run only when the operator asks for them. They
 * answer the questions that watching cannot, because it has no root. Those of a program are in its file in `known/`.
 */

import type { CustomCommand } from './actions/custom-command.ts';
import type { Inspections } from './topology-blocks.ts';

export type InspectionName = Exclude<keyof Inspections, 'user' | 'check'>;

/** An argument of each inspection, by which it is recognised in sudo's log. */
export const INSPECTION_MARK = 'plasmatop-inspection';

/** Whether a command in sudo's log is an inspection, with its time limit. Anybody who may use sudo can imitate one. */
export const isInspection = ([program, ...args]: readonly string[]): boolean =>
  program === 'timeout' && args.includes(INSPECTION_MARK);

const inspection = (name: string, run: readonly string[], timeoutMs: number): CustomCommand => ({
  name,
  services: [],
  // Another account may not enter the home folder of the ssh account, and programs complain about that.
  run: ['sh', '-c', 'cd / && exec "$@"', INSPECTION_MARK, ...run],
  changes: false,
  oneNode: false,
  reboots: false,
  timeoutMs,
});

const QUERY_TIMEOUT_MS = 10_000;

/** Returns the command of a program's inspection, to be run as root. `port` is the port of the service. */
export const programInspection = (
  name: InspectionName,
  inspections: Inspections,
  port: number,
): CustomCommand => {
  const args = (inspections[name] ?? []).map((arg) => arg.replaceAll('{port}', String(port)));
  return inspection(name, ['runuser', '-u', inspections.user, '--', ...args], QUERY_TIMEOUT_MS);
};

const DU_LIMIT_S = 45;
const LARGEST_FOLDERS = 15;

/** Prints the mount points. In a container, the root is an overlay, or df lists it under another of its names. */
const LOCAL_DISKS =
  '{ echo /; df -l -x tmpfs -x devtmpfs -x overlay -x squashfs --output=target 2>/dev/null | ' +
  "grep ^/ | grep -Ev '^/(run|sys)/'; } | sort -u";
const FOR_EACH_LINE = String.raw`xargs -d '\n'`;

/** du has a limit of its own, so that the sizes which it has found by then are still sorted and shown. */
const DISK_USAGE_SCRIPT = [
  'renice -n 19 -p $$ >/dev/null 2>&1; ionice -c 3 -p $$ 2>/dev/null',
  `disks() { ${LOCAL_DISKS}; }`,
  `disks | ${FOR_EACH_LINE} df -h --output=target,size,used,avail,pcent,ipcent`,
  'echo; echo "The largest folders:"',
  `{ disks | timeout ${DU_LIMIT_S} ${FOR_EACH_LINE} -n 1 du -xh -d 4 2>/dev/null`,
  `[ $? != 124 ] || echo "This list is incomplete, because counting took more than ${DU_LIMIT_S} s." >&2; } | ` +
    `sort -rh | head -n ${LARGEST_FOLDERS}`,
].join('; ');

/** Prints how full the local file systems are, and their largest folders. */
export const DISK_USAGE = inspection('disk usage', ['sh', '-c', DISK_USAGE_SCRIPT], (DU_LIMIT_S + 15) * 1000);
