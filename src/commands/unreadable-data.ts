/** Tells the operator which stored data cannot be read, with one sentence for each kind of data. */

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
        remedy: fault.remedy ?? `make readable or move away ${files}`,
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
  const takeUnprinted = (): readonly DataProblem[] => {
    const unprinted = files.list().filter(({ data }) => !printedData.has(data));
    for (const { data } of unprinted) printedData.add(data);
    return problemsOf(unprinted);
  };
  const print = (): void => {
    for (const problem of takeUnprinted()) stderr.write(`plasmatop: ${sentenceOf(problem)}\n`);
  };
  return {
    ...files,
    has: (data) => files.list().some((file) => file.data === data),
    sentences: () => problemsOf(files.list()).map(sentenceOf),
    takeUnprinted,
    print,
    printAtOnce: () => {
      print();
      return files.subscribe(print);
    },
  };
};
