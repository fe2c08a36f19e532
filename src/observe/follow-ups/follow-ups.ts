/** Collects the follow-ups that the diagnosis asks for. While it asks for none, no command is sent. */

import type { DiskFollowUp, PortFollowUp, UnitFollowUp } from '../../model/follow-up-schema.ts';
import { addressesInCommand, type FollowUpRequest, portsInCommand } from '../../model/follow-ups.ts';
import type { NodeUnits } from '../../model/observation.ts';
import { isSystemUnit } from '../../model/topology/service-units.ts';
import { elapsedOnNode, isInactive, unitIn } from '../../model/unit-state.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import { logLinesOf } from '../journal/journal-line.ts';
import { queryJournal } from '../journal/journal-query.ts';
import {
  accountIn,
  addressFactsIn,
  cycleIn,
  diskIn,
  idleServerIn,
  pathFactsIn,
  portFactsIn,
  portHolderIn,
  quadletErrorIn,
  rejectionIn,
} from './answers.ts';
import { type Answers, ask, type Question } from './script.ts';
import { readStartSettings, type UnitStart } from './start-settings.ts';

const MAX_UNITS = 12;
const MAX_PATHS = 12;
const MAX_MOUNTS = 2;
const MAX_PORTS = 8;
/** Only a new reading shows a repair. Those that make the node read all unit files or a whole disk are rare, ms. */
const REPEAT_MS = { ports: 5000, usual: 15_000, costly: 300_000 };

const SHELL_AND_SCRIPT = /^\S*\/(?:ba|da)?sh (\/\S+)/u;
const BACKGROUND_OPTION =
  /(?:^| )(?:--?daemon(?:i[sz]e)?|--detach|--fork|--background|-dm\w*|(?:up|run|new|new-session) -d|&)(?: |$)/u;

const BOOT_TARGET = 'default.target';

/** A request, with the settings of its unit. */
type Subject = FollowUpRequest & { readonly start: UnitStart | undefined };

/** The file that the unit runs: its program, or the script that it passes to a shell. */
const scriptOf = ({ command, settings }: UnitStart): string | undefined =>
  SHELL_AND_SCRIPT.exec(command)?.[1] ?? settings.program;

const pathsOf = ({ paths, start }: Subject): readonly string[] => {
  const { program, workingDirectory, environmentFiles = [], sandboxPaths = [] } = start?.settings ?? {};
  return [...new Set([...paths, program, workingDirectory, ...environmentFiles, ...sandboxPaths])]
    .flatMap((path) => (path?.startsWith('/') ? path : []))
    .slice(0, MAX_PATHS);
};

const verification = ({ unit, verify }: Subject): Question | undefined => {
  if (verify === undefined || !isSystemUnit(unit)) return undefined;
  if (verify === 'quadlet') return ['quadlet', unit.replace(/\.service$/u, '.container')];
  return ['verify', verify === 'boot' ? BOOT_TARGET : unit];
};

const questionsFor = (subject: Subject): readonly Question[] => {
  const { start, ports, addresses, paths, server } = subject;
  const about = (kind: Question[0], subjects: readonly (string | undefined)[]): readonly Question[] =>
    subjects.flatMap((one) => (one === undefined ? [] : [[kind, one] as const]));
  return [
    ...about('sockets', [ports && 'all']),
    ...about('processes', [ports && 'all']),
    ...about('addresses', [addresses && 'all']),
    ...about('server', [server]),
    ...about('user', [start?.user]),
    ...about('group', start?.groups ?? []),
    ...about('path', pathsOf(subject)),
    ...about('program', start ? [start.settings.program, scriptOf(start), ...paths] : []),
  ];
};

const verificationIn = (answers: Answers, subject: Subject): Pick<UnitFollowUp, 'rejection' | 'cycle'> => {
  const question = verification(subject);
  const lines = question && answers(...question);
  if (lines === undefined) return {};
  if (subject.verify === 'boot') return { cycle: cycleIn(lines, subject.unit) };
  return {
    rejection: subject.verify === 'quadlet' ? quadletErrorIn(lines) : rejectionIn(lines, subject.unit),
  };
};

const startFactsIn = (answers: Answers, start: UnitStart): Partial<UnitFollowUp> => {
  const { settings, command, user, groups } = start;
  const startsInBackground =
    BACKGROUND_OPTION.test(command) || answers('program', scriptOf(start) ?? '')?.includes('background');
  return {
    settings,
    ...(user !== undefined && accountIn(answers, user, groups)),
    ...(startsInBackground && { startsInBackground }),
  };
};

const followUpIn = (answers: Answers, subject: Subject, snapshot: NodeUnits, nowMs: number): UnitFollowUp => {
  const { unit, start, ports, addresses, server } = subject;
  const command = start?.command ?? '';
  const startAgoMs = elapsedOnNode(snapshot, unitIn(snapshot, unit)?.inactiveExitMs, nowMs) ?? 0;
  return {
    unit,
    ...(start && startFactsIn(answers, start)),
    paths: pathsOf(subject).flatMap((path) => pathFactsIn(answers, path, startAgoMs) ?? []),
    // Many programs do not say which port or address they wanted.
    ports: ports && portHolderIn(answers, ports.length > 0 ? ports : portsInCommand(command), snapshot),
    addresses:
      addresses && addressFactsIn(answers, addresses.length > 0 ? addresses : addressesInCommand(command)),
    ...(server && { idleServer: idleServerIn(answers, server) }),
    ...verificationIn(answers, subject),
  };
};

/** Finds the failed unit that keeps an inactive one from starting, and reads the last message of its program. */
const readFailedRequirement = async (
  { shell, cluster, node, snapshot }: CollectorRun,
  { unit: name, start }: Subject,
): Promise<UnitFollowUp['failedRequirement']> => {
  const failedUnits = cluster?.facts.hosts.get(node.name)?.now.failedUnits ?? [];
  const unit = start?.settings.requires.find((required) => failedUnits.includes(required));
  if (unit === undefined || !isInactive(unitIn(snapshot, name))) return undefined;
  const records = await queryJournal(shell, { units: [unit], lines: 20, boot: 0 });
  const lines = logLinesOf(records ?? [], [unit]).toReversed();
  // mount(8) ends with a line of advice.
  return { unit, error: lines.find(({ from, text }) => from === 'unit' && !text.includes('dmesg'))?.text };
};

const readUnits = async (run: CollectorRun, snapshot: NodeUnits, requests: readonly FollowUpRequest[]) => {
  const runtimeDir = snapshot.units.find(({ account }) => account?.runtimeDir)?.account?.runtimeDir;
  const names = requests.map(({ unit }) => unit);
  const starts = await readStartSettings(run.shell, names, runtimeDir);
  const subjects = requests.map((request) => ({ ...request, start: starts.get(request.unit) }));
  // The slow questions come last, so that the time limit cuts off only those.
  const slowQuestions = subjects.map(verification).filter((question) => question !== undefined);
  const answers = await ask(run.shell, [...subjects.flatMap(questionsFor), ...slowQuestions]);
  const followUps: UnitFollowUp[] = [];
  for (const subject of subjects) {
    const failedRequirement = await readFailedRequirement(run, subject);
    followUps.push({ ...followUpIn(answers, subject, snapshot, run.clock.now()), failedRequirement });
  }
  return followUps;
};

/** A reading, with a key of what was asked, and the monotonic time at which it is to be repeated, ms. */
type Reading<Result> = { readonly key: string; readonly dueMs: number; readonly result: Result };

type State = {
  readonly units: Map<string, Reading<UnitFollowUp>>;
  readonly disks: Map<string, Reading<DiskFollowUp | undefined>>;
  ports?: Reading<readonly PortFollowUp[] | undefined> | undefined;
};

const keepOnly = (readings: Map<string, unknown>, names: readonly string[]): void => {
  for (const name of readings.keys()) if (!names.includes(name)) readings.delete(name);
};

const repeatMsOf = ({ isOnce, verify }: FollowUpRequest): number => {
  if (isOnce) return Infinity;
  return verify === 'boot' ? REPEAT_MS.costly : REPEAT_MS.usual;
};

const updateUnits = async (run: CollectorRun, requests: readonly FollowUpRequest[], { units }: State) => {
  const { snapshot, clock } = run;
  keepOnly(
    units,
    requests.map(({ unit }) => unit),
  );
  const isDue = (request: FollowUpRequest): boolean => {
    const last = units.get(request.unit);
    return last?.key !== JSON.stringify(request) || clock.monotonic() >= last.dueMs;
  };
  const due = requests.filter(isDue);
  if (due.length === 0 || snapshot === undefined) return;
  const results = await readUnits(run, snapshot, due);
  for (const [index, request] of due.entries()) {
    const result = results[index];
    const dueMs = clock.monotonic() + repeatMsOf(request);
    if (result !== undefined) units.set(request.unit, { key: JSON.stringify(request), dueMs, result });
  }
};

const updateDisks = async ({ shell, clock }: CollectorRun, mounts: readonly string[], { disks }: State) => {
  keepOnly(disks, mounts);
  for (const mount of mounts.filter((one) => clock.monotonic() >= (disks.get(one)?.dueMs ?? -Infinity))) {
    // The names of files may imitate a marker, so each disk has a command of its own.
    const result = diskIn(await ask(shell, [['disk', mount]]), mount);
    disks.set(mount, { key: mount, dueMs: clock.monotonic() + REPEAT_MS.costly, result });
  }
};

const updatePorts = async ({ shell, clock }: CollectorRun, ports: readonly number[], state: State) => {
  const key = ports.join();
  if (key === state.ports?.key && clock.monotonic() < state.ports.dueMs) return;
  const result = ports.length === 0 ? undefined : portFactsIn(await ask(shell, [['sockets', 'all']]), ports);
  state.ports = { key, dueMs: clock.monotonic() + REPEAT_MS.ports, result };
};

export const followUpsCollector = defineCollector({
  name: 'followUps',
  everyMs: 2000,
  maySlowDown: () => true,
  dueAt: ['fault'],
  needsLogs: true,
  priority: 0,
  newState: (): State => ({ units: new Map(), disks: new Map() }),
  read: async (run, state) => {
    const requests = run.focus?.followUpRequests();
    if (requests === undefined) return undefined;
    await updateUnits(run, requests.units.slice(0, MAX_UNITS), state);
    await updateDisks(run, requests.mounts.slice(0, MAX_MOUNTS), state);
    await updatePorts(run, requests.ports.slice(0, MAX_PORTS), state);
    return {
      units: [...state.units.values()].map(({ result }) => result),
      disks: [...state.disks.values()].flatMap(({ result }) => result ?? []),
      ...(state.ports?.result && { ports: state.ports.result }),
    };
  },
});
