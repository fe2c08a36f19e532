/**
 * Reads the logs of containers with `docker logs`. The lines become records of the journal's form, so that everything
 * which reads a unit's journal reads a container's log, too.
 */

import type { JournalRecord } from '../../logs/journal-record.ts';
import { containerName } from '../../model/containers.ts';
import type { UnitName } from '../../model/topology.ts';
import type { FeedProblem } from '../collect/feed.ts';
import { type Lines, marker, splitAtMarkers } from '../collect/parts.ts';
import { SCRIPT_TIMEOUT_MS, scriptCommand } from '../collect/scripts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { asOneLine } from '../files/awk-programs.ts';
import { DOCKER, DOCKER_RUNS } from './docker.ts';

/**
 * Takes the end time, the number of newest lines that Docker looks at, the number that are sent, and then a name and a
 * start time for each container. Docker reads its whole file unless it is given that first number.
 */
export const LOGS_SCRIPT = asOneLine(`
  until=$1 depth=$2 lines=$3; shift 3;
  while [ $# -ge 2 ] && ${DOCKER_RUNS}; do
    echo ${marker('log')};
    ${DOCKER} logs -t "--since=$2" "--until=$until" "--tail=$depth" -- "$1" 2>&1 | tail -n "$lines" | cut -c 1-4000;
    shift 2;
  done`);

/** A query with an end time, or a search, reaches back by at most this many lines. */
export const MAX_LOG_DEPTH = 20_000;
/** One command reads this many containers, so that it ends within its time limit on a busy node. */
const CONTAINERS_PER_COMMAND = 10;
const MAX_BYTES = 16 * 1024 ** 2;

/** Docker writes the time in UTC, with nine digits after the second. */
const DATED_LINE = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)\.(\d{9})Z ?/u;

const NOT_READ: FeedProblem = {
  kind: 'ended',
  detail: 'Docker does not run, or does not answer',
  remedy: 'the log of a container can be read only while Docker runs',
};

export type ContainerLogQuery = {
  /** The newest lines of each container. */
  readonly lines: number;
  /** Returns the start as Docker takes it: a duration such as `60s`, or seconds since the epoch. */
  readonly sinceOf?: (unit: UnitName) => string | undefined;
  /** On the node's wall clock. */
  readonly untilMs?: number | undefined;
};

const recordOf = (unit: UnitName, line: string): JournalRecord | [] => {
  const [prefix, date, nanoseconds = ''] = DATED_LINE.exec(line) ?? [];
  const secondMs = Date.parse(`${date}Z`);
  if (prefix === undefined || !(secondMs > 0)) return [];
  const atUs = secondMs * 1000 + Number(nanoseconds.slice(0, 6));
  const fields = {
    MESSAGE: line.slice(prefix.length),
    _SYSTEMD_UNIT: unit,
    CONTAINER_NAME: containerName(unit),
    __CURSOR: `${prefix}${unit}`,
  };
  return { fields, atUs, atMs: Math.floor(atUs / 1000) };
};

/** Docker's own error, such as that of a logging driver that keeps no lines, has no time. */
const problemIn = (lines: Lines | undefined): FeedProblem | undefined => {
  if (lines === undefined) return NOT_READ;
  const error = lines.find((line) => /^(?:Error|Cannot|permission denied)/u.test(line));
  if (error === undefined || /no such container/iu.test(error)) return undefined;
  return {
    kind: 'ended',
    detail: error,
    remedy: 'check its logging driver, and the rights of the ssh account',
  };
};

/** Resolves with the records of all containers, newest first, and with the first problem. Never rejects. */
export const readContainerLogs = async (
  shell: NodeShell,
  units: readonly UnitName[],
  { lines, sinceOf, untilMs }: ContainerLogQuery,
): Promise<{ readonly records: readonly JournalRecord[]; readonly problem: FeedProblem | undefined }> => {
  const until = untilMs === undefined ? '0' : (untilMs / 1000).toFixed(3);
  const limits = [until, `${untilMs === undefined ? lines : MAX_LOG_DEPTH}`, `${lines}`];
  const linesByUnit = new Map<UnitName, Lines | undefined>();
  for (let first = 0; first < units.length; first += CONTAINERS_PER_COMMAND) {
    const batch = units.slice(first, first + CONTAINERS_PER_COMMAND);
    const args = [...limits, ...batch.flatMap((unit) => [containerName(unit), sinceOf?.(unit) ?? '0'])];
    const options = { timeoutMs: SCRIPT_TIMEOUT_MS, maxBytes: MAX_BYTES };
    const stdout = await shell.stdout(scriptCommand(LOGS_SCRIPT, args), options);
    const [, ...sections] = splitAtMarkers(stdout, ['log']);
    for (const [index, unit] of batch.entries()) linesByUnit.set(unit, sections[index]?.lines);
  }
  const records = [...linesByUnit].flatMap(([unit, unitLines = []]) =>
    unitLines.flatMap((line) => recordOf(unit, line)),
  );
  return {
    records: records.toReversed().sort((a, b) => b.atUs - a.atUs),
    problem: [...linesByUnit.values()].map(problemIn).find(Boolean),
  };
};

/**
 * Returns a function that reads the new lines of some containers at each call, newest first. At the first call for a
 * container, those are its last `lines` since `since`.
 */
export const createLogCursor = (lines: number, since?: string) => {
  const newestUs = new Map<UnitName, number>();
  const sinceOf = (unit: UnitName): string | undefined => {
    const us = newestUs.get(unit);
    return us === undefined ? since : `${Math.floor(us / 1e6)}.${`${us % 1e6}`.padStart(6, '0')}`;
  };
  return async (shell: NodeShell, units: readonly UnitName[]) => {
    const { records, problem } = await readContainerLogs(shell, units, { lines, sinceOf });
    const unitOf = ({ fields }: JournalRecord): UnitName => `${fields._SYSTEMD_UNIT}`;
    const newRecords = records.filter((record) => record.atUs > (newestUs.get(unitOf(record)) ?? 0));
    for (const record of newRecords.toReversed()) newestUs.set(unitOf(record), record.atUs);
    return { records: newRecords, problem };
  };
};
