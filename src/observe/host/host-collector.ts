/**
 * Collects a node's disks, memory, load, clock and failed units. A `df` on a dead mount may hang for good, so the
 * collector looks for such processes first, and does not start their commands again.
 */

import { isEmptyHostReading } from '../../facts/host-samples.ts';
import { pause } from '../../lib/pause.ts';
import type { HostFacts } from '../../model/host.ts';
import { dataFolders } from '../../model/topology/graph.ts';
import { isSystemFaultless, isSystemUp } from '../../model/unit-state.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import type { NodeShell } from '../collect/shell.ts';
import { hasNoSignalSince } from '../systemd/signal-feed.ts';
import {
  faultyDiskCommands,
  HANG_S,
  type HangingCommands,
  hangingAfter,
  planDisks,
} from './disk-commands.ts';
import {
  hostCommand,
  hostPartsIn,
  parseHost,
  timedOutDiskCommands,
  withHangTimeout,
} from './host-command.ts';
import { mountsToQuery } from './mount-table.ts';
import { afterRound, fstabPartsDue, type MountWatch, NO_MOUNTS_SEEN } from './mount-watch.ts';

const TIMEOUT_MS = 5000;
const HANG_MS = HANG_S * 1000;
/**
 * Three rounds are enough to detect that `df` is busybox's, that it hangs, and at which mount. The mounts that it does
 * not list may take two more.
 */
const MAX_ROUNDS = 5;
const MAX_PROCESSES = 500;

/** Lists the running disk commands and all mounts, without accessing any mount. */
export const HANG_SURVEY_PARTS = {
  begin: [withHangTimeout('pgrep', '-a', '-x', 'df'), withHangTimeout('pgrep', '-a', '-x', 'stat')],
  mounts: [['cat', '/proc/self/mountinfo']],
};

/** Lists the names of all processes, also with busybox. That costs a fraction of the survey. */
export const PROGRAM_NAMES_COMMAND = ['ps', '-A', '-o', 'comm='];

/** The output of `HANG_SURVEY_PARTS`. Each process is a line with its pid and its command line. */
type Survey = { readonly processes: readonly string[]; readonly mounts: readonly string[] };
const NOTHING_HANGS: Survey = { processes: [], mounts: [] };

const surveyNode = async (shell: NodeShell): Promise<Survey | undefined> => {
  const { result, parts } = await shell.parts(HANG_SURVEY_PARTS);
  const processes = parts.begin.filter((line) => /^\d+ /u.test(line)).slice(0, MAX_PROCESSES);
  return result.ok ? { processes, mounts: mountsToQuery(parts.mounts) } : undefined;
};

/**
 * Surveys the node, and keeps only the processes that hang; undefined if ssh fails. A process hangs only if it was also
 * seen a while before, because another console may be running it just now.
 */
const findHanging = async (shell: NodeShell, previous: Survey): Promise<Survey | undefined> => {
  const first = await surveyNode(shell);
  if (first === undefined || first.processes.every((line) => previous.processes.includes(line))) return first;
  await pause(HANG_MS, shell.signal);
  const second = await surveyNode(shell);
  return (
    second && { ...second, processes: second.processes.filter((line) => first.processes.includes(line)) }
  );
};

/** Whether an earlier console may have left a disk command behind. */
const mayRunDiskCommand = async (shell: NodeShell): Promise<boolean> => {
  const names = await shell.lines(PROGRAM_NAMES_COMMAND);
  return !names?.includes('ps') || names.includes('df') || names.includes('stat');
};

type State = {
  isBusybox: boolean;
  hanging: HangingCommands;
  survey: Survey;
  mountWatch: MountWatch;
  /** No command hung in the last round; undefined before the first. */
  wasClean?: boolean;
  /** systemd's last list of failed units, and when it was asked for, monotonic ms. */
  failed?: { readonly units: HostFacts['failedUnits']; readonly queriedMs: number };
};

/** Runs the host command once. Unless `isComplete`, another round is needed. Undefined if ssh fails. */
const readRound = async (
  { shell, node, topology, clock, signalFeed, snapshot }: CollectorRun,
  state: State,
) => {
  state.wasClean ??= !(await mayRunDiskCommand(shell));
  const latestSurvey = state.wasClean ? NOTHING_HANGS : await findHanging(shell, state.survey);
  if (latestSurvey === undefined) return undefined;
  state.survey = latestSurvey;
  state.wasClean = false;
  const atMs = clock.now();
  const queriedMs = clock.monotonic();
  const plan = planDisks({
    ...state,
    ...latestSurvey,
    folders: [...new Set([...dataFolders(topology, node), ...state.mountWatch.absent])],
    unlisted: state.mountWatch.unlisted,
    nowMs: queriedMs,
  });
  // The first failure changes the state of the system, which runs this collector again.
  const hasNoFailedUnit = snapshot !== undefined && isSystemFaultless(snapshot);
  if (hasNoFailedUnit) state.failed = { units: [], queriedMs: -Infinity };
  const listsFailedUnits =
    !hasNoFailedUnit && !hasNoSignalSince(signalFeed?.(), state.failed?.queriedMs ?? -Infinity);
  const timeoutMs = TIMEOUT_MS + plan.toRun.length * HANG_MS;
  // Mounts come and go during a boot or a shutdown.
  const isUp = snapshot !== undefined && isSystemUp(snapshot);
  const fstabParts = isUp ? fstabPartsDue(state.mountWatch, queriedMs) : [];
  const result = await shell.run(hostCommand(plan.toRun, listsFailedUnits, fstabParts), { timeoutMs });
  if (!result.ok) return undefined;
  const timedOutCommands = timedOutDiskCommands(result.stdout, plan.toRun);
  state.hanging = hangingAfter(state.hanging, plan, timedOutCommands, clock.monotonic());
  const parsedHost = parseHost(result.stdout, atMs, clock.now());
  if (listsFailedUnits) state.failed = parsedHost.failedUnits && { units: parsedHost.failedUnits, queriedMs };
  const host = { ...parsedHost, failedUnits: state.failed?.units };
  const hangingCommands = [...plan.skipped, ...timedOutCommands];
  // A node that responds but lists no disk has the other kind of `df`, so the next round uses that one's options.
  const usedWrongDf =
    host.fileSystems.length === 0 &&
    !isEmptyHostReading(host) &&
    !hangingCommands.some(({ part }) => part === 'disks');
  if (usedWrongDf) state.isBusybox = !state.isBusybox;
  else state.wasClean = hangingCommands.length === 0;
  const faultyCommands = faultyDiskCommands(plan, timedOutCommands);
  const hangingPaths = [...new Set(faultyCommands.flatMap(({ path }) => path ?? []))];
  const reading = faultyCommands.length === 0 ? host : { ...host, hangingPaths };
  if (usedWrongDf || timedOutCommands.some(({ path }) => path === undefined))
    return { host: reading, isComplete: false };
  const output = { linesOfPart: hostPartsIn(result.stdout), stderr: result.stderr };
  const next = afterRound(state.mountWatch, { ...output, host: reading, faultyCommands, isUp, queriedMs });
  state.mountWatch = next.watch;
  return next;
};

export const hostCollector = defineCollector({
  name: 'host',
  blindSpot: { subject: 'disks and memory', hides: 'faults' },
  // Disks and memory change slowly, and this collector costs the node more than a snapshot of its units.
  everyMs: 12_000,
  maySlowDown: () => true,
  changesRarely: true,
  dueAt: ['reload'],
  // The system state changes when the first unit fails and when the last one is fixed. This answer names those units.
  isDue: (current, previous) => current.systemState !== previous?.systemState,
  // A hanging mount has already taken several timeouts to find.
  isRoutine: (result) => result.kind === 'host' && !result.host.hangingPaths,
  limits: { timeoutMs: TIMEOUT_MS, isShared: true },
  keepsState: true,
  newState: (): State => ({
    isBusybox: false,
    hanging: new Map(),
    survey: NOTHING_HANGS,
    mountWatch: NO_MOUNTS_SEEN,
  }),
  read: async (run, state) => {
    let host: HostFacts | undefined;
    for (let round = 0; round < MAX_ROUNDS; round += 1) {
      const result = await readRound(run, state);
      host = result?.host ?? host;
      if (result === undefined || result.isComplete) break;
    }
    if (host?.fileSystems.length === 0 && !host.hangingPaths && !isEmptyHostReading(host))
      run.shell.reportBlindSpot({ subject: 'disks', why: 'df lists none', remedy: 'try df -kP there' });
    return host && { kind: 'host', node: run.node.name, host };
  },
});
