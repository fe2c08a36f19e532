/** Asks a node on which TCP ports it listens. Needs no rights. */
import { remoteSequence } from '../../model/text/shell-quote.ts';
import type { Link } from '../ssh/types.ts';
import { linesOf } from './show.ts';

const TIMEOUT_MS = 5000;

export const LISTENERS_COMMAND = remoteSequence([
  ['echo', 'plasmatop:begin'],
  ['ss', '-n', '-l', '-t'],
  ['echo', 'plasmatop:end'],
]);

/** The local addresses of each port, as one text. A socket whose queue is full accepts nobody, and is left out. */
export type Listeners = ReadonlyMap<number, string>;

/** Undefined if `ss` has printed no table. */
const parseListeners = (stdout: string): Listeners | undefined => {
  const rows = linesOf(stdout).map((line) => line.slice(0, 200).split(/ +/u));
  if (!rows.some(([first]) => first === 'State')) return undefined;
  const sockets = rows.flatMap(([state, waiting, room, local = '']) =>
    state === 'LISTEN' && Number(waiting) <= Number(room) ? [local] : [],
  );
  const byPort = Map.groupBy(sockets, (local) => Number(local.slice(local.lastIndexOf(':') + 1)));
  return new Map([...byPort].map(([port, locals]) => [port, [...new Set(locals)].toSorted().join(' ')]));
};

/** `unanswered`: ssh has failed this time. `untold`: the node has no `ss`, or may not run it. Never rejects. */
export const askListeners = async (
  link: Link,
  signal: AbortSignal,
): Promise<Listeners | 'unanswered' | 'untold'> => {
  const ran = await link.runLine(LISTENERS_COMMAND, { timeoutMs: TIMEOUT_MS, signal, isRepeated: true });
  return ran.ok ? (parseListeners(ran.stdout) ?? 'untold') : 'unanswered';
};
