/** Reads the refusals with which commands end. */
import { Refusal } from '../../src/commands/command.ts';

/** "WHAT IS WRONG. REMEDY" in one line. Other errors are thrown on. */
export const refusalText = (error: unknown): string => {
  if (!(error instanceof Refusal)) throw error;
  return error.message.replace(/^plasmatop: /u, '').replace('\n  ', '. ');
};

/** What `work` returns, or the text of its refusal. */
export const resultOrRefusalText = <Result>(work: () => Result): Result | string => {
  try {
    return work();
  } catch (error) {
    return refusalText(error);
  }
};
