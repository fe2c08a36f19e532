/**
 * Chooses the commands that read a node's disks. A `df` that waits for a mount often cannot be killed, so no command is
 * run again while its process still exists. Meanwhile each mount is queried separately, which identifies the one that
 * hangs and still gives figures for the others. Pure.
 */

/** After this long a command counts as hanging, and is killed if it can be. */
export const HANG_S = 2;
/** A hanging command that could be killed is run again after this time. The pause then doubles up to the maximum. */
const FIRST_BACKOFF_MS = 60_000;
const MAX_BACKOFF_MS = 600_000;

export type DiskCommand = {
  /** The part of the output that the command prints. */
  readonly part: 'disks' | 'inodes' | 'folders' | 'devices' | 'access';
  readonly argv: readonly string[];
  /** The mount or folder, if the command reads a single one. */
  readonly path?: string;
};

const COLUMNS = '--output=source,size,avail,itotal,iavail,used,target';

/** The commands for one mount, or for all. The `df` of busybox knows neither `--output` nor `-l`. */
const mountCommands = (isBusybox: boolean, path?: string): readonly DiskCommand[] => {
  const paths = path === undefined ? [] : [path];
  if (!isBusybox) return [{ part: 'disks', argv: ['df', ...(path ? [] : ['-l']), COLUMNS, ...paths], path }];
  return [
    { part: 'disks', argv: ['df', '-kP', ...paths], path },
    { part: 'inodes', argv: ['df', '-kPi', ...paths], path },
  ];
};

/** The commands that find the mounts of folders, following symlinks. busybox's `df` does not print the folder. */
const folderCommands = (isBusybox: boolean, folders: readonly string[]): readonly DiskCommand[] => {
  if (folders.length === 0) return [];
  const path = folders.length === 1 ? folders[0] : undefined;
  return isBusybox
    ? [{ part: 'devices', argv: ['stat', '-L', '-c', '%d,%n', ...folders], path }]
    : [{ part: 'folders', argv: ['df', '--output=file,target', ...folders], path }];
};

/** The command that tests whether mounts can be accessed. Its options differ from the others', which identifies it. */
export const accessCommand = (mounts: readonly string[], path?: string): DiskCommand => ({
  part: 'access',
  argv: ['df', '-Pk', ...mounts],
  path,
});

/** The hanging commands by command line: when each may run again (monotonic ms), and the length of its pause. */
export type HangingCommands = ReadonlyMap<string, { readonly untilMs: number; readonly backoffMs: number }>;

const keyOf = ({ argv }: DiskCommand): string => argv.join(' ');

export type DiskPlan = {
  readonly toRun: readonly DiskCommand[];
  /** The commands that are left out, because they hang. */
  readonly skipped: readonly DiskCommand[];
  /** The skipped commands whose process is still there. */
  readonly stuck: readonly DiskCommand[];
};

export type DiskSituation = {
  readonly mounts: readonly string[];
  readonly folders: readonly string[];
  /** The mounts that the command for all local ones has not listed. */
  readonly unlisted?: readonly string[];
  readonly isBusybox: boolean;
  /** The command lines of the processes that hang on the node, whichever console has started them. */
  readonly processes: readonly string[];
  readonly hanging: HangingCommands;
  readonly nowMs: number;
};

/** Decides which commands run now, and which are held back. */
export const planDisks = (situation: DiskSituation): DiskPlan => {
  const { mounts, folders, unlisted = [], isBusybox, processes, hanging, nowMs } = situation;
  const isStuck = (command: DiskCommand): boolean => processes.some((line) => line.endsWith(keyOf(command)));
  const isSkipped = (command: DiskCommand): boolean =>
    isStuck(command) || nowMs < (hanging.get(keyOf(command))?.untilMs ?? 0);
  /**
   * Chooses between the commands for all paths and those for each path. A command for all paths is not run until each
   * path that has hung has answered again.
   */
  const choose = (combinedCommands: readonly DiskCommand[], perPathCommands: readonly DiskCommand[]) => {
    const hasHangingPath = perPathCommands.some((command) => isStuck(command) || hanging.has(keyOf(command)));
    if (!combinedCommands.some(isSkipped) && !hasHangingPath) return combinedCommands;
    return [
      ...combinedCommands.filter((command) => command.path === undefined && isSkipped(command)),
      ...perPathCommands,
    ];
  };
  const commands = [
    ...choose(
      mountCommands(isBusybox),
      mounts.flatMap((mount) => mountCommands(isBusybox, mount)),
    ),
    ...choose(
      folderCommands(isBusybox, folders),
      folders.flatMap((folder) => folderCommands(isBusybox, [folder])),
    ),
    // Even a single mount must time out twice before it counts as hanging, because a file server may be busy.
    ...choose(
      unlisted.length > 0 ? [accessCommand(['--', ...unlisted])] : [],
      unlisted.map((mount) => accessCommand([mount], mount)),
    ),
  ];
  return {
    toRun: commands.filter((command) => !isSkipped(command)),
    skipped: commands.filter(isSkipped),
    stuck: commands.filter(isStuck),
  };
};

/**
 * Updates the hanging commands after a round in which some may have timed out. A stuck command may run again as soon
 * as its process has ended, because its mount is back then.
 */
export const hangingAfter = (
  previous: HangingCommands,
  { skipped, stuck }: DiskPlan,
  timedOutCommands: readonly DiskCommand[],
  nowMs: number,
): HangingCommands =>
  new Map(
    [...skipped, ...timedOutCommands].map((command) => {
      const backoff = previous.get(keyOf(command));
      if (stuck.includes(command)) return [keyOf(command), { untilMs: 0, backoffMs: 0 }];
      if (backoff !== undefined && skipped.includes(command)) return [keyOf(command), backoff];
      const backoffMs = Math.min(MAX_BACKOFF_MS, 2 * (backoff?.backoffMs ?? 0) || FIRST_BACKOFF_MS);
      return [keyOf(command), { untilMs: nowMs + backoffMs, backoffMs }];
    }),
  );

/**
 * Returns the commands that indicate a fault. A stuck process for all mounts or folders does not count if they were
 * queried separately instead: it may be waiting for a mount that was detached long ago.
 */
export const faultyDiskCommands = (
  { toRun, skipped, stuck }: DiskPlan,
  timedOutCommands: readonly DiskCommand[],
): readonly DiskCommand[] => {
  const isReplaced = (command: DiskCommand): boolean =>
    command.path === undefined && stuck.includes(command) && toRun.some(({ part }) => part === command.part);
  return [...skipped.filter((command) => !isReplaced(command)), ...timedOutCommands];
};
