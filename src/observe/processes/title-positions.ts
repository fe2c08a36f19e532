/**
 * Reads the positions in the write-ahead log from the process titles of one PostgreSQL: what a replica has received,
 * the segment that it replays, and what the server has sent to each of its own replicas.
 */

import type { TitlePositions, TitleRules } from '../../model/unit-internals.ts';
import {
  DEFAULT_SEGMENT_BYTES,
  isEarlyPosition,
  type Replay,
  replayedUpTo,
  sizesWithoutBacklog,
  walPosition,
} from '../../model/wal.ts';
import type { Command } from '../collect/parts.ts';
import { isScriptArgument, scriptCommand } from '../collect/scripts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { asOneLine } from '../files/awk-programs.ts';

const MAX_SENDERS = 20;
const HOST = /^[\w.:%-]{1,100}$/u;

type Process = { readonly pid: string; readonly title: string };
type Rules = NonNullable<TitleRules['positions']>;

const groupsIn = (processes: readonly Process[], source: string) => {
  const pattern = new RegExp(source, 'u');
  return processes.flatMap(({ pid, title }) => {
    const [match, first = '', second = ''] = pattern.exec(title) ?? [];
    return match === undefined ? [] : { pid, first, second };
  });
};

/**
 * The size of a segment, once it is certain. The default size is if it fits. Another size also fits by chance while a
 * replica stands still, so it must fit two segments.
 */
const segmentBytesOf = (replay: Replay, previous: TitlePositions['replay']): number | undefined => {
  if (previous?.segmentBytes !== undefined) return previous.segmentBytes;
  const [size, otherSize] = sizesWithoutBacklog(replay);
  if (otherSize !== undefined) return undefined;
  const hasFitBefore =
    previous && previous.segment !== replay.segment && sizesWithoutBacklog(previous)[0] === size;
  return size === DEFAULT_SEGMENT_BYTES || hasFitBefore ? size : undefined;
};

const replayAfter = (
  replay: Replay,
  previous: TitlePositions['replay'],
  atMs: number,
): NonNullable<TitlePositions['replay']> => {
  const segmentBytes = segmentBytesOf(replay, previous);
  // Among the first segments, a backlog often looks like another size.
  const fittingBytes = isEarlyPosition(replay.received) ? undefined : sizesWithoutBacklog(replay)[0];
  const replayed = replayedUpTo(replay, segmentBytes ?? fittingBytes ?? DEFAULT_SEGMENT_BYTES);
  const earlier = previous?.backlog;
  const backlog = earlier && replayed < earlier.received ? earlier : { ...replay, atMs };
  return { ...replay, ...(segmentBytes && { segmentBytes }), ...(replayed < replay.received && { backlog }) };
};

/** Undefined for a server that neither receives nor sends. `previous` is the last result for the same run. */
export const positionsIn = (
  processes: readonly Process[],
  rules: Rules,
  previous: TitlePositions | undefined,
  atMs: number,
): TitlePositions | undefined => {
  const received = walPosition(groupsIn(processes, rules.received)[0]?.first);
  const segment = groupsIn(processes, rules.replaying)[0]?.first ?? '';
  const sent = groupsIn(processes, rules.sent)
    .flatMap(({ first: host, second }) => {
      const position = walPosition(second);
      return position !== undefined && HOST.test(host) ? { host, position } : [];
    })
    .slice(0, MAX_SENDERS);
  const isReplaying = received !== undefined && /^[\dA-F]{24}$/u.test(segment);
  if (!isReplaying && sent.length === 0) return undefined;
  return {
    atMs,
    ...(isReplaying && { replay: replayAfter({ received, segment }, previous?.replay, atMs) }),
    ...(sent.length > 0 && { sent }),
  };
};

/**
 * Takes the id of the replaying process, and a folder below /etc. Prints the state of the process, and the names of the
 * files that set a delay. The filter share/plasmatop-read-only knows this script by its hash.
 */
export const REPLAY_SCRIPT = asOneLine(`
  case $1 in *[!0-9]*) exit 2 ;; esac;
  grep -s ^State: "/proc/$1/status";
  case $2 in /etc/*) grep -rlsE --include="*.conf" "^[[:space:]]*recovery_min_apply_delay[^#0-9]*[1-9]" "$2" ;; esac;
  exit 0`);

export const replayCommand = (pid: string, folder = ''): Command =>
  scriptCommand(REPLAY_SCRIPT, isScriptArgument(folder) ? [pid, folder] : [pid]);

/** Reads what may explain a backlog. A replica with a deliberate delay has the same titles as one that is stuck. */
export const readReplayProcess = async (
  shell: NodeShell,
  processes: readonly Process[],
  rules: Rules,
): Promise<TitlePositions['process']> => {
  const [replaying] = groupsIn(processes, rules.replaying);
  if (replaying === undefined) return undefined;
  const [folder] = groupsIn(processes, String.raw`config_file=(/etc/\S+)/[^\s/]+`);
  const stdout = await shell.stdout(replayCommand(replaying.pid, folder?.first), { isShared: true });
  const state = /^State:\s+([A-Za-z])/mu.exec(stdout)?.[1];
  return state === undefined ? undefined : { state, hasDelaySetting: /^\/etc\//mu.test(stdout) };
};
