/** Asks a node's journal one short question. */
import type { Link } from '../ssh/types.ts';
import { refusalAtEnd } from './journal.ts';

const TIMEOUT_MS = 8000;
const MAX_BYTES = 2 * 1024 * 1024;

export type JournalLink = Pick<Link, 'node' | 'run' | 'state'>;

export type JournalQuery = {
  readonly since: string;
  /** Leaves out what is from before the present boot. */
  readonly isThisBoot?: true;
  readonly fields: readonly string[];
  /** `FIELD=VALUE`, with `+` between alternatives. */
  readonly matches: readonly string[];
  /** `sudo -n` may be tried where the user may not read the journal. */
  /** At most so many, the newest. */
  readonly lines?: number;
  readonly sudo: boolean;
  readonly signal?: AbortSignal;
};

/** The entries as lines of JSON, newest first, so that a cut-off answer loses the oldest. */
export const queryCommand = ({
  since,
  isThisBoot,
  lines,
  fields,
  matches,
}: Omit<JournalQuery, 'sudo'>): readonly string[] => [
  'journalctl',
  ...(isThisBoot ? ['--boot'] : []),
  `--since=${since}`,
  ...(lines === undefined ? [] : [`--lines=${lines}`]),
  '--reverse',
  '--output=json',
  '--no-pager',
  `--output-fields=${fields.join(',')}`,
  ...matches,
];

/** Undefined where the node is not connected or its journal cannot be read. Never rejects. */
export const queryJournal = async (link: JournalLink, query: JournalQuery): Promise<string | undefined> => {
  const { signal } = query;
  const words = queryCommand(query);
  for (const way of query.sudo ? [words, ['sudo', '-n', ...words]] : [words]) {
    if (signal?.aborted || link.state().state !== 'up') return undefined;
    const ran = await link.run(way, { timeoutMs: TIMEOUT_MS, maxBytes: MAX_BYTES, signal });
    if (!ran.ok) return undefined;
    const { exitCode, stderr, stdout } = ran;
    if (refusalAtEnd({ kind: 'exited', exitCode, stderr }) !== undefined) continue;
    return exitCode === 0 ? stdout : undefined;
  }
  return undefined;
};
