/**
 * Joins several commands into one shell line, and splits its output into named parts again. The node prints a marker
 * line before each part and one after the last, which shows that the output is complete.
 */
import { remoteSequence } from '../../model/text/shell-quote.ts';

export type Command = readonly string[];
export type Lines = readonly string[];
/** The commands of each part, in the order in which they run. A part that is undefined is not asked for. */
export type Parts = Readonly<Record<string, readonly Command[] | undefined>>;

/** A million empty lines fit into one output, and would take every parser a second. */
const LINES_MAX = 100_000;

/** Splits also at CRLF, which a terminal or a proxy may have inserted. An output with too many lines lacks its end. */
export const linesOf = (text: string): string[] => text.split(/\r?\n/u, LINES_MAX);

/** The first group of the pattern, from each line that matches. */
export const capturesIn = (lines: Lines, pattern: RegExp): string[] =>
  lines.flatMap((line) => pattern.exec(line)?.[1] ?? []);

/** The line that the node prints before the part of this name. */
export const marker = (name: string): string => `plasmatop:${name}`;

const namesOf = (parts: Parts): readonly string[] => Object.keys(parts).filter((name) => parts[name]);

/** The shell line that runs the commands of all parts; each runs even if the one before it fails. */
export const partsLine = (parts: Parts): string =>
  remoteSequence(
    [...namesOf(parts), 'end'].flatMap((name) => [['echo', marker(name)], ...(parts[name] ?? [])]),
  );

/**
 * Splits at each marker of these names, for outputs whose parts repeat or may be absent. The first section has the name
 * '' and holds what came before any marker.
 */
export const splitAtMarkers = (stdout: string, names: readonly string[]) => {
  const byMarker = new Map(names.map((name) => [marker(name), name]));
  const sections = [{ name: '', lines: [] as string[] }];
  for (const line of linesOf(stdout)) {
    const name = byMarker.get(line);
    if (name === undefined) sections.at(-1)?.lines.push(line);
    else sections.push({ name, lines: [] });
  }
  return sections;
};

type ParsedParts<Name extends PropertyKey> = {
  /** `not-run`: not even the first marker came, as when a forced command refuses the line. */
  readonly status: 'complete' | 'cut-off' | 'not-run';
  /** The lines of each part, not sanitised; none for a part that did not come. */
  readonly parts: Readonly<Record<Name, Lines>>;
};

/**
 * Parses the output of `partsLine(commands)`. Text that login scripts print before the first marker is ignored. A
 * marker that is out of order was printed by one of the commands, so the output counts as cut off there.
 */
export const parseParts = <Commands extends Parts>(
  stdout: string,
  commands: Commands,
): ParsedParts<keyof Commands> => {
  const expectedNames = [...namesOf(commands), 'end'];
  const sections = splitAtMarkers(stdout, expectedNames);
  const firstIndex = sections.findIndex(({ name }) => name === expectedNames[0]);
  const linesByName = new Map<string, Lines>();
  for (const { name, lines } of firstIndex === -1 ? [] : sections.slice(firstIndex)) {
    if (name !== expectedNames[linesByName.size]) break;
    linesByName.set(name, lines);
  }
  const parts = Object.fromEntries(Object.keys(commands).map((name) => [name, linesByName.get(name) ?? []]));
  const incompleteStatus = firstIndex === -1 ? 'not-run' : 'cut-off';
  return {
    status: linesByName.has('end') ? 'complete' : incompleteStatus,
    parts: parts as Record<keyof Commands, Lines>,
  };
};

/** One part for each command of a list, named `item0`, `item1` and so on. The number is the command's index. */
export const numberedParts = (commands: readonly Command[]): Record<`item${number}`, readonly Command[]> =>
  Object.fromEntries(commands.map((command, index) => [`item${index}`, [command]]));
