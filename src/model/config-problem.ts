/** Problems in a file or flag that the operator wrote: what is wrong, where, and what to do about it. */
import { sanitiseLine } from './text/sanitise.ts';

export type Problem = {
  /** The file, or the flag (`--nodes`); absent if neither is at fault. */
  readonly file?: string;
  /** 1-based; absent if the place has no line, as for a flag. */
  readonly line?: number;
  readonly column?: number;
  /** Where in the document: `nodes[1].address`. Empty for the whole document. */
  readonly path: string;
  readonly message: string;
  readonly remedy: string;
};

/** At most this many problems are printed, because an unrelated file would have one in every line. */
const PRINTED_MAX = 50;

/** The problems as text, two lines each: `file:line:column: path: message`, then the remedy, indented. */
export const formatProblems = (problems: readonly Problem[]): string => {
  const omittedCount = problems.length - PRINTED_MAX;
  const entries = problems.slice(0, PRINTED_MAX).map(formatProblem);
  return [...entries, ...(omittedCount > 0 ? [`and ${omittedCount} more`] : [])].join('\n');
};

/** One problem on one line, with the last part of its file's name: `plasmatop.yaml:4: poll.timeout: …`. */
export const problemLine = ({ file, line, path, message }: Problem): string => {
  const location = [file?.split('/').at(-1), line].filter((part) => part !== undefined).join(':');
  return sanitiseLine([location, path, message].filter((part) => part !== '').join(': '));
};

const formatProblem = ({ file, line, column, path, message, remedy }: Problem): string => {
  const location = [file, line, column].filter((part) => part !== undefined).join(':');
  // Problems quote the file, and a file may hold escape codes.
  const parts = [location, path, message].filter((part) => part !== '').map((part) => sanitiseLine(part));
  return `${parts.join(': ')}\n  remedy: ${sanitiseLine(remedy)}`;
};
