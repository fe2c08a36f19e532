/**
 * Finds an access log by its content. Syslog may write it to any file, and the configuration of most programs is not
 * parsed, so no name leads to it. Files that belong to no unit are therefore sampled for the requests that are missing.
 */

import type { UnitName } from '../../model/topology.ts';
import type { NodeShell } from '../collect/shell.ts';
import { type FoundLogs, isSystemLog } from './finder.ts';
import { readContents } from './follow.ts';
import type { LogFormat } from './log-formats.ts';

/** A unit of which no request has been found. */
export type UnitWithoutRequests = {
  readonly unit: UnitName;
  /** The formats from its configuration. */
  readonly formats: readonly LogFormat[];
  /** It logs to syslog over UDP, so the system's own log files may have lines that the journal lacks. */
  readonly logsOverUdp: boolean;
};

const SAMPLE_BYTES = 16 * 1024;
const MAX_SAMPLED_FILES = 12;
/** A file that has not been written for this long holds no current requests, ms. */
const ACTIVE_MS = 15 * 60_000;

export const isRecentlyWritten = ({ writtenMs }: { readonly writtenMs: number }, nowMs: number): boolean =>
  nowMs - writtenMs < ACTIVE_MS;

/**
 * Resolves with the path of a file for each unit whose requests were found. A file goes to the first unit whose formats
 * fit it. No line leaves the node.
 */
export const findByContent = async (
  shell: NodeShell,
  foundLogs: FoundLogs,
  units: readonly UnitWithoutRequests[],
) => {
  const activeFiles = foundLogs.unowned
    .filter((file) => file.isReadable && file.bytes > 0 && isRecentlyWritten(file, foundLogs.nowMs))
    // A file of its own is better than a copy in the system's log.
    .toSorted(
      (a, b) => Number(isSystemLog(a.path)) - Number(isSystemLog(b.path)) || b.writtenMs - a.writtenMs,
    )
    .slice(0, MAX_SAMPLED_FILES);
  const ranges = units.flatMap(({ unit, formats, logsOverUdp }) =>
    activeFiles
      .filter(({ path }) => logsOverUdp || !isSystemLog(path))
      .map(({ path, bytes }) => {
        const from = Math.max(0, bytes - SAMPLE_BYTES);
        return {
          unit,
          source: path,
          formats,
          from,
          bytes: bytes - from,
          isMidLine: from > 0,
          hidesText: true,
        };
      }),
  );
  const paths = new Map<UnitName, string>();
  for (const { range, content } of (await readContents(shell, ranges)) ?? []) {
    const isTaken = paths.has(range.unit) || [...paths.values()].includes(range.source);
    if (content.understood > 0 && !isTaken) paths.set(range.unit, range.source);
  }
  return paths;
};
