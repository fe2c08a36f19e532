/**
 * Defines inspections: commands that only read, but need root or take long, so that they cannot be polled. All but the
 * search for replaced libraries run only when the operator asks. Those of a program are in its file in `known/`.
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

/**
 * Prints, for each process, one library that it has mapped for execution and that is no longer on the disk. Other
 * folders do not count, because programs such as Java delete the libraries that they have unpacked there.
 */
export const REPLACED_LIBRARIES = inspection(
  'replaced libraries',
  [
    'sh',
    '-c',
    "grep -sE -m 1 ' r-xp [^/]*/(usr/(local/)?)?lib(32|64|exec)?/.* [(]deleted[)]$' /proc/[0-9]*/maps",
  ],
  20_000,
);

const LISTED_UPDATES = 40;
const APT_LISTS = '/var/lib/apt/lists';
const UPDATES_TIMEOUT_MS = 30_000;

/** Without package lists, apt reports no update, so their absence is an error here. */
const UPDATES_SCRIPT = String.raw`
command -v apt >/dev/null || { echo "This node has no apt, and no other package manager is supported."; exit 1; }
ls ${APT_LISTS} | grep -q _Packages || { echo "This node has no package lists. Run apt-get update there."; exit 1; }
all=$(LC_ALL=C apt -qq -o Apt::Cmd::Disable-Script-Warning=true list --upgradable) || exit
security() { printf '%s\n' "$all" | grep . | grep "$@" '^[^ ]*-security[, ]'; }
echo "Pending updates: $(printf %s "$all" | grep -c .), of which security updates: $(security -c)."
ls ${APT_LISTS} | grep -q -e '-security_.*_Packages' || echo "The node has no list of security updates, so some may be missing."
echo "The package lists last changed on $(date -r ${APT_LISTS} +%F), and were not refreshed now."
[ ! -e /run/reboot-required ] || echo "An installed update needs a reboot."
{ security; security -v; } | awk 'NR <= ${LISTED_UPDATES}; END { if (NR > ${LISTED_UPDATES}) print NR - ${LISTED_UPDATES} " more are not listed." }'
`.trim();

/** Prints the pending updates according to apt's present lists, with the security updates first. It needs no root. */
export const UPDATES = inspection(
  'updates',
  ['sh', '-c', UPDATES_SCRIPT.replaceAll('\n', '; ')],
  UPDATES_TIMEOUT_MS,
);
