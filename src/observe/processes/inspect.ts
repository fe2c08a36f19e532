/** Reads the state that is compared before and after an action: listening ports, and the log and processes of units. */

import type { ListeningSocket } from '../../model/diagnostics.ts';
import type { LogLine } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import { shellOn } from '../collect/shell.ts';
import { entriesOf } from '../journal/journal-line.ts';
import { queryJournal } from '../journal/journal-query.ts';
import { listSockets } from '../sockets/sockets.ts';
import type { SshConnection } from '../ssh/types.ts';

const LOG_QUERY = { withinMs: 7 * 86_400_000, lines: 500 };

/** A part is undefined if the node did not answer it. `sockets`: of the whole node. `lines`: newest first. */
export type Inspection = {
  readonly sockets: readonly ListeningSocket[] | undefined;
  readonly lines: readonly LogLine[] | undefined;
  /** The command lines of `mainPid` and its children, by pid. They may hold secrets: never show or keep them. */
  readonly processes?: ReadonlyMap<number, string>;
};

export type InspectOptions = { readonly signal?: AbortSignal; readonly mainPid?: number | undefined };

/** `units` are the real names, as in the journal, not aliases. Never rejects. */
export const inspectUnits = async (
  connection: SshConnection,
  units: readonly UnitName[],
  { mainPid, signal, sudo }: InspectOptions & { readonly sudo: boolean },
): Promise<Inspection> => {
  const shell = shellOn(connection, { signal });
  const readSockets = () => listSockets(connection, { timeoutMs: 8000, signal });
  const sockets = await readSockets();
  const records = await queryJournal(shell, { ...LOG_QUERY, units, sudo });
  // A resolver opens a short-lived UDP socket for each query, so a UDP port counts only if it is listed twice.
  const secondPorts = new Set((await readSockets())?.map(({ port }) => port));
  const psCommand = ['ps', '-ww', '-o', 'pid,args', '-p', `${mainPid}`, '--ppid', `${mainPid}`];
  const result = mainPid ? await shell.run(psCommand) : undefined;
  const rows = result?.ok && !result.truncated ? [...result.stdout.matchAll(/^ {0,9}(\d{1,9}) (.+)/gmu)] : [];
  return {
    processes: new Map(rows.map(([, pid, args = '']) => [Number(pid), args])),
    sockets: sockets?.filter(({ protocol, port }) => protocol === 'tcp' || secondPorts.has(port)),
    lines: records && entriesOf(records, new Set(units)).map(({ line }) => line),
  };
};
