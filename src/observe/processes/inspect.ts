/** Reads the state that is compared before and after an action: listening ports, and the log and processes of units. */

import { errorLogOf } from '../../analyse/log-history/error-patterns.ts';
import { reportsFailure } from '../../logs/error-line.ts';
import { redactLogLine } from '../../logs/file-lines.ts';
import { messageOf } from '../../logs/message.ts';
import { recordsOf } from '../../logs/records.ts';
import type { ListeningSocket } from '../../model/diagnostics.ts';
import type { UnitInspection } from '../../model/inspection-schema.ts';
import { withInvocations } from '../../model/invocations.ts';
import type { LogLine } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import { FRESH_TABLE, type NodeShell, shellOn } from '../collect/shell.ts';
import { logLinesOf } from '../journal/journal-line.ts';
import { queryJournal } from '../journal/journal-query.ts';
import { listSockets } from '../sockets/sockets.ts';
import type { SshConnection } from '../ssh/types.ts';
import { readProcesses, topLevelProcesses } from './table.ts';

const LOG_QUERY = { withinMs: 7 * 86_400_000, lines: 500 };

/** A part is undefined if the node did not answer it. `lines` come oldest first. */
export type RawInspection = {
  readonly sockets: readonly ListeningSocket[] | undefined;
  readonly lines: readonly LogLine[] | undefined;
  /** The command lines of the main process and its children, by pid. They may hold secrets. */
  readonly processes: ReadonlyMap<number, string>;
  readonly topProcesses?: UnitInspection['topProcesses'];
};

/** `units` are the real names, as in the journal. With `mainPid`, the workers of that process are listed. */
export type InspectionRequest = {
  readonly units: readonly UnitName[];
  readonly mainPid?: number | undefined;
  readonly listsTopProcesses?: true;
};

/** The children that run the main process's program and are not shutting down. No command line is kept. */
const workersOf = (processes: RawInspection['processes'], mainPid = 0): UnitInspection['workers'] => {
  const [program] = processes.get(mainPid)?.split(' ', 1) ?? [];
  return [...processes]
    .filter(
      ([pid, args]) =>
        pid !== mainPid && args.split(' ', 1)[0] === program && !args.includes('shutting down'),
    )
    .map(([pid, args]) => {
      const [, pids = ''] = / -s[ft]((?: \d{1,9})+)/u.exec(args) ?? [];
      return { pid, namedPids: pids.split(' ').filter(Boolean).map(Number) };
    });
};

const lastErrorOf = (lines: readonly LogLine[]): UnitInspection['lastError'] => {
  const record = recordsOf(withInvocations(lines)).findLast(({ from }) => from === 'unit');
  return record && reportsFailure(record)
    ? { invocation: record.invocation, message: messageOf(redactLogLine(record).text) }
    : undefined;
};

/** Reduces a reading to the fact. Pure. */
export const inspectionOf = (
  { units, mainPid }: InspectionRequest,
  atMs: number,
  { sockets, lines, processes, topProcesses }: RawInspection,
): UnitInspection => ({
  units,
  atMs,
  sockets,
  log: lines && errorLogOf(lines),
  lastError: lines && lastErrorOf(lines),
  workers: workersOf(processes, mainPid),
  ...(topProcesses && { topProcesses }),
});

/** Resolves with undefined if the account does not see the processes of other accounts, such as systemd's own. */
const readTopProcesses = async (
  shell: NodeShell,
  units: readonly UnitName[],
): Promise<UnitInspection['topProcesses']> => {
  const processes = await readProcesses(shell, FRESH_TABLE);
  if (!processes?.some(({ pid }) => pid === 1)) return undefined;
  return units.flatMap((unit) =>
    topLevelProcesses(processes.filter((one) => one.unit === unit)).map(({ seconds }) => ({
      unit,
      ageMs: 1000 * seconds,
    })),
  );
};

/** Never rejects. */
export const inspectUnits = async (
  connection: SshConnection,
  { units, mainPid, listsTopProcesses }: InspectionRequest,
  { signal, sudo }: { readonly signal: AbortSignal; readonly sudo: boolean },
): Promise<RawInspection> => {
  const shell = shellOn(connection, { signal });
  const topProcesses = listsTopProcesses && (await readTopProcesses(shell, units));
  const sockets = await listSockets(shell);
  const records = await queryJournal(shell, { ...LOG_QUERY, units, sudo });
  // A resolver opens a short-lived UDP socket for each query, so a UDP port counts only if it is listed twice.
  const secondPorts = new Set((await listSockets(shell))?.map(({ port }) => port));
  const psCommand = ['ps', '-ww', '-o', 'pid,args', '-p', `${mainPid}`, '--ppid', `${mainPid}`];
  const result = mainPid ? await shell.run(psCommand) : undefined;
  const rows = result?.ok && !result.truncated ? [...result.stdout.matchAll(/^ {0,9}(\d{1,9}) (.+)/gmu)] : [];
  return {
    topProcesses,
    processes: new Map(rows.map(([, pid, args = '']) => [Number(pid), args])),
    sockets: sockets?.filter(({ protocol, port }) => protocol === 'tcp' || secondPorts.has(port)),
    lines: records && logLinesOf(records, units),
  };
};
