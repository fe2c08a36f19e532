/** Asks a node on which ports it listens, and what some of its units have logged last. */

import type { Socket } from '../../model/inquiry.ts';
import type { LogLine } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import type { Link } from '../ssh/types.ts';
import { socketsIn } from './inquiry.ts';
import { unitOption } from './journal.ts';
import { JOURNAL_FIELDS, parseJournalLine } from './journal-line.ts';
import { type JournalQuery, queryJournal } from './journal-query.ts';
import { linesOf } from './show.ts';

const TIMEOUT_MS = 8000;
const LINES = 500;
const WITHIN_MS = 7 * 86_400_000;

/** A part is undefined if the node did not answer it. `sockets`: of the whole node. `lines`: newest first. */
export type Inspection = {
  readonly sockets: readonly Socket[] | undefined;
  readonly lines: readonly LogLine[] | undefined;
};

/** `units`: by the names that the journal has for them. Never rejects. */
export const inspectUnits = async (
  link: Link,
  units: readonly UnitName[],
  how: Pick<JournalQuery, 'sudo' | 'signal'>,
): Promise<Inspection> => {
  const listed = await link.run(['ss', '-H', '-n', '-l', '-t', '-u', '-e'], {
    timeoutMs: TIMEOUT_MS,
    signal: how.signal,
  });
  const matches = units.map(unitOption);
  const log = await queryJournal(link, {
    ...how,
    withinMs: WITHIN_MS,
    lines: LINES,
    fields: JOURNAL_FIELDS,
    matches,
  });
  const wanted = new Set(units);
  const isListed = listed.ok && listed.exitCode === 0 && !listed.truncated;
  return {
    sockets: isListed ? socketsIn(linesOf(listed.stdout)) : undefined,
    lines: log?.split('\n', LINES).flatMap((text) => parseJournalLine(text, wanted)?.line ?? []),
  };
};
