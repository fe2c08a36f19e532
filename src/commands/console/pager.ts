/** Shows a text in the operator's pager, from a private file that is removed afterwards. */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ChildEnd } from '../../act/run/shell.ts';
import { reasonIn } from '../../lib/error-code.ts';
import { abandonedDirectories, makeProcessDirectory } from '../../lib/process-alive.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { ForegroundRunner, ProgramArgv } from './run-in-foreground.ts';

const PREFIX = 'plasmatop-page';
/** Characters that make a command line need a shell; git uses the same rule. */
const NEEDS_SHELL = /[|&;<>()$`\\"' \t\n*?[#~=%]/u;

/** The command that shows `file` in the pager `configuredPager`, or in less if none is set. */
export const pagerArgs = (configuredPager: string | undefined, file: string): ProgramArgv => {
  const pager = configuredPager?.trim() || 'less';
  // The file is passed as an argument, so that the shell parses only what the operator wrote.
  return NEEDS_SHELL.test(pager) ? ['sh', '-c', `${pager} "$@"`, pager, file] : [pager, file];
};

/** A file name made from the title, because pagers show it. It has no character that means something to a shell. */
const fileName = (title: string): string =>
  title
    .replace(/[^\w@.-]+/gu, '-')
    .replace(/^[-.]+/u, '')
    .slice(0, 80) || 'text';

export type PagerOptions = {
  readonly foregroundRunner: Pick<ForegroundRunner, 'run'>;
  readonly pager: string | undefined;
  /** The directory in which the private directory is created. */
  readonly runtimeDir: string;
  readonly onEnd: (exit: ChildEnd) => void;
};

/**
 * Shows the text until the pager ends, removes the file, and calls `onEnd` before the screen is back. Resolves with the
 * problem, or with undefined. Never rejects.
 */
export const showInPager = async (
  { title, text }: { readonly title: string; readonly text: string },
  { foregroundRunner, pager, runtimeDir, onEnd }: PagerOptions,
): Promise<string | undefined> => {
  let directory: string | undefined;
  const remove = async (): Promise<void> => {
    if (directory !== undefined) await rm(directory, { recursive: true, force: true }).catch(() => {});
  };
  try {
    // A console that was killed leaves its directory behind.
    for (const staleDirectory of await abandonedDirectories(runtimeDir, PREFIX))
      await rm(staleDirectory, { recursive: true, force: true });
    directory = makeProcessDirectory(runtimeDir, PREFIX);
    const file = join(directory, fileName(title));
    await writeFile(file, text, { mode: 0o600, flag: 'wx' });
    // The text comes from a node: less must not run a shell or an editor, or open other files, from within it.
    const env = { LESSSECURE: '1' };
    const end = await foregroundRunner.run(pagerArgs(pager, file), {
      env,
      onEnd: async (exit) => {
        await remove();
        onEnd(exit);
      },
    });
    return problemOf(end);
  } catch (error) {
    return sanitiseLine(`cannot write the text for the pager: ${reasonIn(error)}`, 200);
  } finally {
    await remove();
  }
};

const problemOf = (end: ChildEnd): string | undefined => {
  switch (end.kind) {
    case 'exited':
      return end.code === 0 ? undefined : `the pager ended with exit code ${end.code}`;
    case 'killed':
      return `the pager was ended by ${end.signal}`;
    case 'not-started':
      return `cannot start the pager: ${end.reason}; set PAGER to an installed one`;
    default:
      return end satisfies never;
  }
};
