/** Collects a node's disks, memory and load, and takes care not to pile up commands that hang there. */
import { isSilent } from '../../facts/host-samples.ts';
import { pause } from '../../lib/pause.ts';
import type { HostFacts } from '../../model/host.ts';
import { dataFolders } from '../../model/topology/graph.ts';
import { type CollectorRun, defineCollector } from './collector.ts';
import { HANG_S, type Hanging, hangingAfter, planDisks, unanswered } from './disk-commands.ts';
import { hostCommand, lateDiskCommands, mountsToAsk, parseHost, within } from './host.ts';
import type { NodeShell } from './shell.ts';
import { hasNoSignalSince } from './signal-feed.ts';

const TIMEOUT_MS = 5000;
const HANG_MS = HANG_S * 1000;
/** Three rounds are enough to detect that `df` is busybox's, that it hangs, and at which mount. */
const ROUNDS = 3;
const PROCESSES_KEPT = 500;

/** Lists the running disk commands and all mounts, without accessing any mount. */
export const LOOK_PARTS = {
  begin: [within('pgrep', '-a', '-x', 'df'), within('pgrep', '-a', '-x', 'stat')],
  mounts: [['cat', '/proc/self/mountinfo']],
};

/** The output of `LOOK_PARTS`. Each process is a line with its pid and its command line. */
type Survey = { readonly processes: readonly string[]; readonly mounts: readonly string[] };
const NOTHING_HANGS: Survey = { processes: [], mounts: [] };

const survey = async (shell: NodeShell): Promise<Survey | undefined> => {
  const { ran, parts } = await shell.parts(LOOK_PARTS);
  const processes = parts.begin.filter((line) => /^\d+ /u.test(line)).slice(0, PROCESSES_KEPT);
  return ran.ok ? { processes, mounts: mountsToAsk(parts.mounts) } : undefined;
};

/** A process hangs only if it was also seen a while before, because another console may be running it just now. */
const findHanging = async (shell: NodeShell, before: Survey): Promise<Survey | undefined> => {
  const first = await survey(shell);
  if (first === undefined || first.processes.every((line) => before.processes.includes(line))) return first;
  await pause(HANG_MS, shell.signal);
  const second = await survey(shell);
  return (
    second && { ...second, processes: second.processes.filter((line) => first.processes.includes(line)) }
  );
};

type State = {
  isBusybox: boolean;
  hanging: Hanging;
  survey: Survey;
  /** No command hung in the last round. False at first, because an earlier console may have left a process behind. */
  wasClean: boolean;
  /** systemd's last list of failed units, and when it was asked for, monotonic ms. */
  failed?: { readonly units: HostFacts['failedUnits']; readonly askedMs: number };
};

/** Runs the host command once. Unless `isComplete`, another round is needed. Undefined if ssh fails. */
const readRound = async ({ shell, node, topology, clock, signalFeed }: CollectorRun, state: State) => {
  const found = state.wasClean ? NOTHING_HANGS : await findHanging(shell, state.survey);
  if (found === undefined) return undefined;
  state.survey = found;
  state.wasClean = false;
  const [atMs, askedMs] = [clock.now(), clock.monotonic()];
  const plan = planDisks({ ...state, ...found, folders: dataFolders(topology, node), nowMs: askedMs });
  const asksSystemd = !hasNoSignalSince(signalFeed?.(), state.failed?.askedMs ?? -Infinity);
  const timeoutMs = TIMEOUT_MS + plan.ask.length * HANG_MS;
  const ran = await shell.run(hostCommand(plan.ask, asksSystemd), { timeoutMs });
  if (!ran.ok) return undefined;
  const late = lateDiskCommands(ran.stdout, plan.ask);
  state.hanging = hangingAfter(state.hanging, plan, late, clock.monotonic());
  const parsed = parseHost(ran.stdout, atMs, clock.now());
  if (asksSystemd) state.failed = parsed.failedUnits && { units: parsed.failedUnits, askedMs };
  const host = { ...parsed, failedUnits: state.failed?.units };
  const hung = [...plan.held, ...late];
  const usedWrongDf =
    host.fileSystems.length === 0 && !isSilent(host) && !hung.some(({ part }) => part === 'disks');
  if (usedWrongDf) state.isBusybox = !state.isBusybox;
  else state.wasClean = hung.length === 0;
  const faulty = unanswered(plan, late);
  const hangingPaths = [...new Set(faulty.flatMap(({ path }) => path ?? []))];
  return {
    host: faulty.length === 0 ? host : { ...host, hangingPaths },
    isComplete: !usedWrongDf && late.every(({ path }) => path !== undefined),
  };
};

export const hostCollector = defineCollector({
  name: 'host',
  sees: { subject: 'disks and memory', hides: 'faults' },
  // Disks and memory change slowly, and this collector costs the node more than a snapshot of its units.
  everyMs: 12_000,
  maySlowDown: () => true,
  changesRarely: true,
  dueAt: ['reload'],
  // The system state changes when the first unit fails and when the last one is fixed. This answer names those units.
  isDue: (now, before) => now.systemState !== before?.systemState,
  // A hanging mount has already taken several timeouts to find.
  isRoutine: (answer) => answer.kind === 'host' && !answer.host.hangingPaths,
  limits: { timeoutMs: TIMEOUT_MS, isShared: true },
  newState: (): State => ({ isBusybox: false, hanging: new Map(), survey: NOTHING_HANGS, wasClean: false }),
  read: async (run, state) => {
    let host: HostFacts | undefined;
    for (let round = 0; round < ROUNDS; round += 1) {
      const result = await readRound(run, state);
      host = result?.host ?? host;
      if (result?.isComplete !== false) break;
    }
    if (host?.fileSystems.length === 0 && !host.hangingPaths && !isSilent(host))
      run.shell.cannotSee({ subject: 'disks', why: 'df lists none', remedy: 'try df -kP there' });
    return host && { kind: 'host', node: run.node.name, host };
  },
});
