/**
 * Asks `systemctl show` for each unit by itself. Asked for several, it ends at the first whose command line has a byte that
 * is not UTF-8, and the units after it are missing in its answer.
 */
import type { SshFailure } from '../../model/observation.ts';
import { remoteSequence } from '../../model/text/shell-quote.ts';
import type { UnitName } from '../../model/topology.ts';
import type { Link, RunOptions } from '../ssh/types.ts';
import { linesOf } from './show.ts';

const MARK = 'plasmatop:unit';

export type Singly =
  /** The answer for each unit, empty for one that systemctl cannot show. */
  | { readonly ok: true; readonly answers: ReadonlyMap<UnitName, string>; readonly stderr: string }
  | { readonly ok: false; readonly failure: SshFailure };

/** `commandFor`: the `systemctl show` command for one unit. */
export const askSingly = async (
  link: Link,
  units: readonly UnitName[],
  commandFor: (unit: UnitName) => readonly string[],
  options: RunOptions,
): Promise<Singly> => {
  const mark = ['echo', MARK];
  const line = remoteSequence([...units.flatMap((unit) => [mark, commandFor(unit)]), mark]);
  const ran = await link.runLine(line, options);
  if (!ran.ok) return ran;
  const parts: string[][] = [];
  for (const text of linesOf(ran.stdout)) {
    if (text === MARK) parts.push([]);
    else parts.at(-1)?.push(text);
  }
  if (parts.length <= units.length) {
    const detail = 'the answer about single units was cut short';
    return { ok: false, failure: { kind: 'closed', detail, remedy: 'it is asked again by itself' } };
  }
  return {
    ok: true,
    stderr: ran.stderr,
    answers: new Map(units.map((unit, index) => [unit, `${parts[index]?.join('\n')}\n`])),
  };
};
