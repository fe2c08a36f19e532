/** Takes a snapshot of a node's systemd: its units, jobs, boot and clock. One command over ssh usually suffices. */

import { unreadFailure } from '../../facts/unreadable-observations.ts';
import type { Clock } from '../../lib/clock.ts';
import { tryRead } from '../../lib/try-read.ts';
import { isContainer } from '../../model/containers.ts';
import type { NodeUnits, QueuedJob, SshFailure, UnitFacts } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { isUnitGlob, isUserUnit } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { EXIT_REFUSED } from '../collect/blind-spots.ts';
import { capturesIn, type Lines, parseParts, partsLine } from '../collect/parts.ts';
import { type NodeShell, type ShellOptions, shellOn } from '../collect/shell.ts';
import { unexpectedOutputFailure } from '../ssh/banner.ts';
import { forkFailure } from '../ssh/classify-failure.ts';
import type { RunResult, SshConnection } from '../ssh/types.ts';
import { instancesCommand, parseInstances, readPlaceholders, withUnloaded } from './instances.ts';
import {
  microsecondsAsMs,
  pairsIn,
  parseFields,
  positive,
  shortText,
  showCommand,
  showUnits,
} from './properties.ts';
import { parseTriggers, triggerNames, triggersCommand, withTriggers } from './triggers.ts';
import { factsOf, parseShow, UNIT_PROPERTIES, unreadableUnit } from './unit-facts.ts';
import { readUserUnits } from './user-units.ts';

const TIMEOUT_MS = 5000;
/** The length of an answer about a hundred units. A longer one is parsed with a time limit. */
const LONG_CHARS = 65_536;
/** A boot has a few hundred jobs, so a longer list is not a real queue. */
const MAX_JOBS = 1000;
/** A row of `list-jobs`, with id, unit, type and state: `42 nginx.service start waiting`. */
const JOB = /^ *(\d{1,10}) +(\S{1,255}\.[a-z]+) +([a-z-]{1,32}) +(waiting|running) *$/u;
const JOB_COUNT = /^(?:(\d{1,10}) jobs? listed|No jobs (?:running|listed))\.$/u;
/** The line of /proc/uptime: the uptime and the idle time, in seconds. */
const UPTIME = /^(\d{1,12}(?:\.\d+)?) \d+(?:\.\d+)?$/u;
const BOOT_ID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/u;

const CUT_SHORT = 'the answer was cut short';
const TRUNCATED_REMEDY =
  'plasmatop retries automatically; if that does not help, see what its login scripts print and what ends commands there';
const NO_SYSTEMD = 'systemctl did not answer';
const NO_SYSTEMD_REMEDY =
  'the node must run systemd and let this user call systemctl: try `ssh NODE systemctl show`';
/** The message of share/plasmatop-read-only. A shell that cannot execute a program has the same exit code. */
const FILTER_MESSAGE = 'only read-only commands are allowed';
const NOT_RUN = { kind: 'config', summary: 'it does not run the commands' } as const;
const NOT_EXECUTED_REMEDY =
  'check its memory and its limits on processes, and whether the key has a forced command';
const REFUSED_REMEDY =
  'the forced command of this key is older than this console: update plasmatop-read-only (docs/security.md)';

const MANAGER_PROPERTIES = {
  systemdVersion: ['Version', shortText],
  systemState: ['SystemState', shortText],
  softReboots: ['SoftRebootsCount', positive],
  bootStartedMs: ['UserspaceTimestampMonotonic', microsecondsAsMs],
  bootFinishedMs: ['FinishTimestampMonotonic', microsecondsAsMs],
} as const;

/**
 * Parses the output of `systemctl list-jobs`, from systemd 239 on. Undefined if the output is empty, or if its last
 * line states another number of jobs. Without that line, the list counts as complete.
 */
export const parseJobs = (lines: Lines): readonly QueuedJob[] | undefined => {
  const jobs = lines
    .flatMap((line): QueuedJob | [] => {
      const [, id, unit = '', type = '', state] = JOB.exec(line) ?? [];
      const job = { id: Number(id), unit: sanitiseLine(unit, 256), type };
      return state === 'running' || state === 'waiting' ? { ...job, state } : [];
    })
    .slice(0, MAX_JOBS);
  const footer = lines.map((line) => JOB_COUNT.exec(line)).findLast(Boolean);
  const isComplete = footer ? Number(footer[1] ?? 0) === jobs.length : jobs.length > 0;
  return isComplete ? jobs : undefined;
};

type Names = readonly UnitName[];

/**
 * The commands of a snapshot. `triggers`: the timers, sockets and paths that are known to start these units.
 * `patterns`: their units are listed.
 */
const snapshotParts = (units: Names, triggers: Names = [], patterns: Names = []) => ({
  begin: [['cat', '/proc/uptime', '/proc/sys/kernel/random/boot_id']],
  manager: [
    [
      'systemctl',
      'show',
      '-p',
      Object.values(MANAGER_PROPERTIES)
        .map(([name]) => name)
        .join(','),
    ],
  ],
  instances: patterns.length === 0 ? undefined : [instancesCommand(patterns)],
  // Without units, `show` would print the properties of the manager again.
  units: units.length === 0 ? [] : [showCommand(UNIT_PROPERTIES, units)],
  triggers: triggers.length === 0 ? undefined : [triggersCommand(triggers)],
  // The legend states the number of jobs, so that a missing answer is not mistaken for an empty queue.
  jobs: [['systemctl', 'list-jobs', '--full', '--no-pager']],
});

export const snapshotCommand = (...scope: Parameters<typeof snapshotParts>): string =>
  partsLine(snapshotParts(...scope));

/** Renames a unit to the alias that was asked for. Its real name goes into commands, so it is kept only if valid. */
const withRequestedName = (facts: UnitFacts, unit: UnitName): UnitFacts => ({
  ...facts,
  unit,
  ...(facts.unit !== unit && /^\w[\w:.@\\-]*$/u.test(facts.unit) && { id: facts.unit }),
});

/** If every unit was answered, aliases are resolved by position. No more units are kept than were asked for. */
const matchToRequested = (facts: readonly UnitFacts[], units: Names): readonly UnitFacts[] => {
  if (facts.length < units.length) return facts;
  if (facts.length > units.length)
    return facts.filter(({ unit }) => units.includes(unit)).slice(0, units.length);
  return facts.map((fact, index) => withRequestedName(fact, units[index] ?? fact.unit));
};

/**
 * Parses the output of `snapshotCommand(units, triggers, patterns)`, which was sent at `atMs`. `listed` has the units
 * that match the patterns.
 */
export const parseSnapshot = (
  stdout: string,
  units: Names,
  atMs: number,
  triggers?: Names,
  patterns: Names = [],
): { ok: true; snapshot: NodeUnits; listed: Names } | { ok: false; detail: string } => {
  const { status, parts } = parseParts(stdout, snapshotParts(units, triggers, patterns));
  if (status === 'not-run') return { ok: false, detail: 'the node did not run the command' };
  if (status === 'cut-off') return { ok: false, detail: CUT_SHORT };
  const manager = pairsIn(parts.manager);
  if (manager.length === 0) return { ok: false, detail: NO_SYSTEMD };

  const facts = matchToRequested(parseShow(`${parts.units.join('\n')}\n`), units);
  const uptimeMs = Number(capturesIn(parts.begin, UPTIME)[0]) * 1000;
  const newestMs = Math.max(0, ...facts.map((fact) => fact.stateChangeMs ?? 0));
  const snapshot = {
    atMs,
    units: withTriggers(facts, parseTriggers(parts.triggers.join('\n'))),
    jobs: parseJobs(parts.jobs),
    bootId: parts.begin.find((line) => BOOT_ID.test(line)),
    // A container's uptime may count from its own start while systemd's times count from the host's. Then the uptime
    // cannot serve as the monotonic clock.
    monotonicMs: uptimeMs + 1000 >= newestMs ? uptimeMs : undefined,
    ...parseFields(MANAGER_PROPERTIES, manager),
  };
  return { ok: true, snapshot, listed: parseInstances(parts.instances, patterns) };
};

export type SnapshotResult =
  { readonly ok: true; readonly snapshot: NodeUnits } | { readonly ok: false; readonly failure: SshFailure };

type SnapshotOptions = ShellOptions & {
  readonly clock: Clock;
  /** The timers, sockets and paths that the last snapshot named. New ones need a second command. */
  readonly triggers?: Names;
  /** The units that the last snapshot found by patterns. New ones need a second command. */
  readonly instances?: Names;
};

const failedResult = (failure: SshFailure): SnapshotResult => ({ ok: false, failure });

const withLastError = (problem: string, stderr = ''): string => {
  const error = sanitiseLine(stderr.trim().split('\n').at(-1) ?? '', 200);
  return error === '' ? problem : `${problem}: ${error}`;
};

/** Explains why systemctl gives no facts on a node that runs commands. */
const systemctlFailure = async (shell: NodeShell, detail: string): Promise<SshFailure> => {
  // The bus is stopped in rescue and emergency mode, so only the link to the unit's invocation reveals them.
  const result = await shell.run(['ls', '/run/systemd/units'], { isShared: false });
  const mode = result.ok && /^invocation:(rescue|emergency)\.service$/mu.exec(result.stdout)?.[1];
  if (!mode) return { kind: 'no-systemd', detail, remedy: NO_SYSTEMD_REMEDY };
  const remedy = 'bring up the node; until then this connection may be the last way in';
  return { kind: 'no-systemd', detail: `the node is in ${mode} mode`, remedy };
};

/** Explains an answer that `parseSnapshot` has rejected with `problem`. */
const rejectionFailure = async (shell: NodeShell, result: RunResult & { ok: true }, problem: string) => {
  const noFork = forkFailure(result.stderr);
  if (noFork) return noFork;
  if (result.truncated || problem === CUT_SHORT) {
    const detail = result.truncated ? 'the answer is too large' : problem;
    return { kind: 'closed', detail, remedy: TRUNCATED_REMEDY } as const;
  }
  const detail = withLastError(problem, result.stderr);
  if (problem === NO_SYSTEMD) return systemctlFailure(shell, detail);
  if (result.exitCode === EXIT_REFUSED) {
    const remedy = result.stderr.includes(FILTER_MESSAGE) ? REFUSED_REMEDY : NOT_EXECUTED_REMEDY;
    return { ...NOT_RUN, detail, remedy };
  }
  const message = unexpectedOutputFailure(`${result.stdout}\n${result.stderr}`);
  return message ?? { ...NOT_RUN, detail, remedy: NO_SYSTEMD_REMEDY };
};

/** Reads the state of triggers that no earlier snapshot has named. Without an answer, they count as active. */
const withNewTriggers = async (shell: NodeShell, units: readonly UnitFacts[]) => {
  const newTriggers = triggerNames(units, ({ active }) => active === undefined);
  const result = newTriggers.length > 0 ? await shell.run(triggersCommand(newTriggers)) : undefined;
  return result?.ok ? withTriggers(units, parseTriggers(result.stdout)) : units;
};

/** Takes the snapshot of the system units. Further commands read the units and triggers that the first one missed. */
const takeSystemSnapshot = async (
  shell: NodeShell,
  watchedUnits: Names,
  { clock, triggers, instances = [] }: SnapshotOptions,
): Promise<SnapshotResult> => {
  const startWallMs = clock.now();
  const startMonotonicMs = clock.monotonic();
  const patterns = watchedUnits.filter(isUnitGlob);
  const names = [...new Set([...watchedUnits.filter((unit) => !isUnitGlob(unit)), ...instances])];
  const result = await shell.run(snapshotCommand(names, triggers, patterns));
  if (!result.ok) return failedResult(unexpectedOutputFailure(result.partialStdout ?? '') ?? result.failure);
  // The node reads its clock only after the wait for the login and for a free channel, which may take seconds.
  const atMs =
    startWallMs + Math.max(0, Math.floor(clock.monotonic() - startMonotonicMs - result.durationMs));
  const parse = () => parseSnapshot(result.stdout, names, atMs, triggers, patterns);
  const parsed = tryRead(parse, result.stdout.length > LONG_CHARS);
  if (!parsed.ok) return failedResult(unreadFailure(parsed.why));
  if (!parsed.value.ok) return failedResult(await rejectionFailure(shell, result, parsed.value.detail));
  const { snapshot, listed } = parsed.value;

  // The answer lacks new instances, and all units from the first one that systemctl could not print.
  const receivedNames = new Set(snapshot.units.map(({ unit }) => unit));
  const missingNames = [...new Set([...names, ...listed]).difference(receivedNames)];
  const { fieldsByUnit, failure, stderr } = await showUnits(shell, UNIT_PROPERTIES, missingNames);
  if (failure !== undefined) return failedResult(failure);
  // systemctl may fail for a single unit. If it fails for all, systemd itself is not answering.
  if (receivedNames.size + fieldsByUnit.size === 0 && missingNames.length > 1)
    return failedResult(await systemctlFailure(shell, withLastError('systemctl shows no unit', stderr)));
  const addedUnits = missingNames.map((unit) => {
    const fields = fieldsByUnit.get(unit);
    return withRequestedName((fields && factsOf(fields)) ?? unreadableUnit(unit), unit);
  });

  const units = withUnloaded([...snapshot.units, ...addedUnits], patterns, listed);
  const placeholders = await readPlaceholders(shell, units, patterns);
  if (placeholders.failure !== undefined) return failedResult(placeholders.failure);
  const allUnits = await withNewTriggers(shell, [...units, ...placeholders.units]);
  return { ok: true, snapshot: { ...snapshot, units: allUnits } };
};

/**
 * Takes a snapshot of `units`, dated when the command was sent. `units` may contain user units, and patterns, in whose
 * place the snapshot has the matching units. Each command has 5 s unless the options say otherwise. Never rejects.
 */
export const takeSnapshot = async (connection: SshConnection, units: Names, options: SnapshotOptions) => {
  const { timeoutMs = TIMEOUT_MS, signal } = options;
  const shell = shellOn(connection, { timeoutMs, signal, isShared: true });
  // systemd would take the name of a container for a path, and answer with another unit.
  const systemUnits = units.filter((unit) => !isUserUnit(unit) && !isContainer(unit));
  const result = await takeSystemSnapshot(shell, systemUnits, options).catch((error) =>
    failedResult(unreadFailure(error)),
  );
  if (!result.ok || !units.some(isUserUnit)) return result;
  // The user units are read afterwards, so that both commands use the same ssh session.
  const allUnits = [...result.snapshot.units, ...(await readUserUnits(shell, units.filter(isUserUnit)))];
  return { ...result, snapshot: { ...result.snapshot, units: allUnits } };
};
