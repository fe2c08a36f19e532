/**
 * Chooses the active log files that belong to no known unit. Their errors are judged like those of any other log, and
 * are reported under the file's path. Pure.
 */

import { unrotatedPath } from '../../logs/file-lines.ts';
import { isRecentlyWritten } from './find-by-content.ts';
import { type FoundLogs, isSystemLog } from './finder.ts';
import { isNamedLikeAccessLog, type LogFile } from './follow.ts';

/** The records of logins, packages, the boot, the firewall and the audit system. Several are binary. */
const OS_RECORDS =
  /^\/var\/log\/(?:[bw]tmp|(?:last|fail|tally|mail)log|(?:cron|debug|dmesg|spooler)\b|apt\/|dpkg|alternatives|dnf|yum|hawkey|zypp|pacman|unattended-|dist-upgrade|installer|anaconda|boot|cloud-init|fontconfig|ubuntu-|landscape|apport|ufw|audit|sudo|sysstat|sa\/|atop|account|pcp\/|amazon|azure|waagent|vmware|pods\/|containers\/)/u;
/** Only so many of the most recently written logs are read, which bounds the cost for the node. */
const MAX_LOGS = 8;

export const strayFiles = ({ unowned, nowMs }: FoundLogs): readonly LogFile[] => {
  const candidates = unowned
    .filter(({ isReadable, bytes, path }) => isReadable && bytes > 0 && path.startsWith('/var/log/'))
    .filter(({ path }) => !isSystemLog(path) && !OS_RECORDS.test(path) && !isNamedLikeAccessLog(path))
    .toSorted((one, other) => other.writtenMs - one.writtenMs);
  // The earlier generations of a log show what is usual in it.
  return [...Map.groupBy(candidates, ({ path }) => unrotatedPath(path))]
    .filter(([, files]) => files.some((file) => isRecentlyWritten(file, nowMs)))
    .slice(0, MAX_LOGS)
    .flatMap(([log, files]) =>
      files.slice(0, 2).map((file) => ({
        ...file,
        unit: log,
        settings: [],
        formats: [],
        isAccessLog: false,
        hasOtherLines: true,
        isInTopology: false,
      })),
    );
};
