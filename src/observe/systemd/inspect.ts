/** Asks a node on which ports it listens, what some of its units have logged last, and which workers they have. */

import type { Socket } from '../../model/diagnostics.ts';
import type { LogLine } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import type { Link } from '../ssh/types.ts';
import { parseJournalLine } from './journal-line.ts';
import { type JournalQuery, queryJournal } from './journal-query.ts';
import { listSockets } from './sockets.ts';

const TIMEOUT_MS = 8000;
const LINES = 500;
const WITHIN_MS = 7 * 86_400_000;

/** A part is undefined if the node did not answer it. `sockets`: of the whole node. `lines`: newest first. */
export type Inspection = {
  readonly sockets: readonly Socket[] | undefined;
  readonly lines: readonly LogLine[] | undefined;
  /** The command lines of `mainPid` and its children, by pid. They may hold secrets: never show or keep them. */
  readonly processes?: ReadonlyMap<number, string>;
};

export type InspectOptions = Pick<JournalQuery, 'signal'> & { readonly mainPid?: number | undefined };

/** `units`: by the names that the journal has for them. Never rejects. */
export const inspectUnits = async (
  link: Link,
  units: readonly UnitName[],
  { mainPid, ...how }: InspectOptions & Pick<JournalQuery, 'sudo'>,
): Promise<Inspection> => {
  const list = () => listSockets(link, { timeoutMs: TIMEOUT_MS, signal: how.signal });
  const first = await list();
  const log = await queryJournal(link, { ...how, withinMs: WITHIN_MS, lines: LINES, units });
  const wanted = new Set(units);
  // A resolver has a UDP socket for the moment of each query.
  const lasting = new Set((await list())?.map(({ port }) => port));
  const ps = ['ps', '-ww', '-o', 'pid,args', '-p', `${mainPid}`, '--ppid', `${mainPid}`];
  const ran = mainPid ? await link.run(ps, { timeoutMs: TIMEOUT_MS, signal: how.signal }) : undefined;
  const rows = ran?.ok && !ran.truncated ? [...ran.stdout.matchAll(/^ {0,9}(\d{1,9}) (.+)/gmu)] : [];
  return {
    processes: new Map(rows.map(([, pid, args = '']) => [Number(pid), args])),
    sockets: first?.filter(({ protocol, port }) => protocol === 'tcp' || lasting.has(port)),
    lines: log?.split('\n', LINES).flatMap((text) => parseJournalLine(text, wanted)?.line ?? []),
  };
};
