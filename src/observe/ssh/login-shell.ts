/**
 * sshd passes each command to the account's login shell. Shells such as nushell and elvish have their own quoting and
 * their own `echo`, `date` and `ls`. With such a shell, the command line is sent to `sh` on stdin instead.
 */
import { remoteCommand } from '../../model/text/shell-quote.ts';
import type { ProcessResult } from './process.ts';

/**
 * Prints the path of the login shell. All shells parse this command and the next alike: the quoted argument has no
 * single quote, backslash or `!`.
 */
export const WHICH_SHELL = remoteCommand(['sh', '-c', 'echo; echo plasmatop:shell "$SHELL"']);
/** `read` consumes only one line, so the command gets the rest of the input. */
const THROUGH_SH = remoteCommand(['sh', '-c', 'IFS= read -r line; eval "$line"']);

const SHELL = /^plasmatop:shell (?:\S{0,200}\/)?([^\s/]{1,40})$/mu;
const POSIX = /^(?:sh|bash|dash|ash|m?ksh|zsh)$/u;

/** The command line for ssh, and the text to write to its input first. */
export type AdaptedLine = { readonly line: string; readonly input: string };

/**
 * Returns a function that adapts a line to the login shell. The shell is detected once with `run`, and again if ssh
 * failed. If a forced command refuses the detection, lines are sent unchanged so that it can check them.
 */
export const createLoginShellAdapter = (run: (line: string) => Promise<ProcessResult>) => {
  let isNonPosix: Promise<boolean> | undefined;
  return async (line: string): Promise<AdaptedLine> => {
    isNonPosix ??= run(WHICH_SHELL).then(({ stdout, exitCode = 255 }) => {
      if (exitCode === 255) isNonPosix = undefined;
      return !POSIX.test(SHELL.exec(stdout)?.[1] ?? 'sh');
    });
    const needsSh = (await isNonPosix) && !line.includes('\n');
    return needsSh ? { line: THROUGH_SH, input: `${line}\n` } : { line, input: '' };
  };
};
