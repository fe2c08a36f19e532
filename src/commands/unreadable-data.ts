/** Tells the operator which stored data cannot be read, with one sentence for each kind of data. */

import { ownerRemedy } from '../lib/state-folder.ts';
import {
  collectUnreadable,
  STORED_DATA,
  type StoredData,
  type UnreadableFile,
  type UnreadableFiles,
} from '../lib/unreadable-data.ts';
import { plural } from '../model/text/phrases.ts';
import { sanitiseLine } from '../model/text/sanitise.ts';

export type DataProblem = { readonly problem: string; readonly remedy: string };

/** The path comes last, because a narrow terminal cuts off the end of the line. */
const describe = ({ data, path, fault }: UnreadableFile, otherFileCount: number): DataProblem => {
  const { name } = STORED_DATA[data];
  const files = otherFileCount === 0 ? path : `${path} and ${plural(otherFileCount, 'more file')}`;
  switch (fault.kind) {
    case 'damaged':
      return {
        problem: `${name} is damaged, or has an unknown format`,
        remedy:
          fault.line === undefined
            ? `restore or move away ${files}`
            : `repair or remove line ${fault.line} of ${files}`,
      };
    case 'newer':
      return {
        problem: `${name} is from a newer version of plasmatop`,
        remedy: `upgrade plasmatop, or move away ${files}`,
      };
    case 'inaccessible':
      return {
        problem: `${name} cannot be read (${fault.reason})`,
        remedy: fault.remedy ?? ownerRemedy(path) ?? `make readable or move away ${files}`,
      };
    case 'unused':
      return {
        problem: `what earlier runs have stored is not used, because ${fault.reason}`,
        remedy: fault.remedy,
      };
  }
};

const problemsOf = (files: readonly UnreadableFile[]): readonly DataProblem[] =>
  [...Map.groupBy(files, ({ data }) => data).values()].flatMap(([first, ...others]) => {
    if (first === undefined) return [];
    const { problem, remedy } = describe(first, others.length);
    return { problem: sanitiseLine(problem, Infinity), remedy: sanitiseLine(remedy, Infinity) };
  });

const sentenceOf = ({ problem, remedy }: DataProblem): string => `${problem}: ${remedy}`;

export type UnreadableData = UnreadableFiles & {
  readonly has: (data: StoredData) => boolean;
  readonly sentences: () => readonly string[];
  /** Says that stored files are not used on purpose; undefined if there are none. */
  readonly unusedSentence: () => string | undefined;
  /** Returns the problems that have not been printed, which the caller must then do. */
  readonly takeUnprinted: () => readonly DataProblem[];
  /** Prints the problems that have not been printed. */
  readonly print: () => void;
  /** Prints each problem as soon as it is known, until the returned function is called. */
  readonly printAtOnce: () => () => void;
};

/** Follows the stored data that one command fails to read, until it is disposed of. */
export const watchUnreadableData = (stderr: NodeJS.WritableStream): UnreadableData => {
  const files = collectUnreadable();
  const printedData = new Set<StoredData>();
  let hasPrintedUnused = false;
  const has = (data: StoredData): boolean => files.list().some((file) => file.data === data);
  /** The files share their folder, so one sentence stands for all. */
  const unusedProblems = (): readonly DataProblem[] => problemsOf(files.unused().slice(0, 1));
  const takeUnprinted = (): readonly DataProblem[] => {
    // A fault that has passed is printed again if it returns.
    for (const data of printedData) if (!has(data)) printedData.delete(data);
    const unprinted = files.list().filter(({ data }) => !printedData.has(data));
    for (const { data } of unprinted) printedData.add(data);
    const unused = hasPrintedUnused ? [] : unusedProblems();
    hasPrintedUnused ||= unused.length > 0;
    return [...unused, ...problemsOf(unprinted)];
  };
  const print = (): void => {
    for (const problem of takeUnprinted()) stderr.write(`plasmatop: ${sentenceOf(problem)}\n`);
  };
  return {
    ...files,
    has,
    sentences: () => problemsOf(files.list()).map(sentenceOf),
    unusedSentence: () => unusedProblems().map(sentenceOf)[0],
    takeUnprinted,
    print,
    printAtOnce: () => {
      print();
      return files.subscribe(print);
    },
  };
};
