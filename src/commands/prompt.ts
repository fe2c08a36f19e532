/** Prompts the operator on the terminal: for a confirmation or a password. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { typeInstruction } from '../act/plan/risk.ts';
import { createInactivityTimer } from '../lib/active-time.ts';
import type { CommandContext } from './command.ts';

/** Longer than the pause between two letters of a word that is being typed. */
const QUIET_MS = 400;
const CTRL_C = '\u0003';

/** Returns true if stdin and stderr are both terminals, so that a prompt can be shown and answered. */
export const canPrompt = ({ stdin, stderr }: CommandContext): boolean =>
  stdin.isTTY === true && stderr.isTTY === true;

/** Reads one line and trims it; undefined when the input ended or a signal came. */
const readLine = async ({ stdin, stopped }: CommandContext): Promise<string | undefined> => {
  // Without terminal mode Ctrl-C stays a signal.
  const lines = createInterface({ input: stdin, terminal: false, signal: stopped });
  const first = await lines[Symbol.asyncIterator]().next();
  lines.close();
  return first.done ? undefined : first.value.trim();
};

/**
 * Reads and drops input until no key is pressed for a while: keys that were meant for something else must not answer
 * the prompt, even if they end in a y. Ctrl-C stays a signal.
 */
const discardTypeahead = ({ stdin, stopped }: CommandContext): Promise<void> =>
  new Promise((resolve) => {
    const timer = createInactivityTimer();
    const end = (): void => {
      timer.stop();
      stdin.off('data', onData).pause();
      stdin.setRawMode(false);
      stopped.removeEventListener('abort', end);
      resolve();
    };
    const onData = (input: Buffer | string): void => {
      timer.start(QUIET_MS, end);
      if (input.includes(CTRL_C)) process.kill(process.pid, 'SIGINT');
    };
    stopped.addEventListener('abort', end, { once: true });
    stdin.setRawMode(true);
    stdin.on('data', onData).resume();
    timer.start(QUIET_MS, end);
  });

/**
 * Prompts on stderr. Resolves with true only for an explicit yes or, if `requiredName` is set, for exactly that text.
 */
export const promptConfirmation = async (
  context: CommandContext,
  requiredName: string | undefined,
  riskText: string,
  banner: string | undefined,
): Promise<boolean> => {
  const { stderr } = context;
  // The operator can read the plan meanwhile. The prompt appears only when input is no longer discarded.
  await discardTypeahead(context);
  const prompt =
    requiredName === undefined ? 'Continue? [y/N] ' : `${riskText} ${typeInstruction(requiredName)} `;
  stderr.write(banner === undefined ? prompt : `[${banner}] ${prompt}`);
  const input = await readLine(context);
  if (input === undefined) stderr.write('\n');
  return requiredName === undefined ? /^y(?:es)?$/iu.test(input ?? '') : input === requiredName;
};

/**
 * A shell script that turns echo off before it shows the prompt. `printf` is a shell builtin, so the password never
 * appears in the arguments of a process.
 */
const READ_HIDDEN = [
  `trap 'stty echo; echo >&2' EXIT; trap 'exit 130' INT TERM`,
  'stty -echo; printf %s "$1" >&2',
  'IFS= read -r said && printf %s "$said"',
].join('; ');

/**
 * Reads a line without echo; undefined if the operator cancelled or there is no terminal. Never rejects. `terminal` is
 * the file descriptor for the prompt. `onChild` receives the reading process, so that the caller can kill it.
 */
export const readHidden = async (
  prompt: string,
  terminal: 1 | 2,
  onChild?: (child: ChildProcess) => void,
): Promise<string | undefined> => {
  const child = spawn('sh', ['-c', READ_HIDDEN, 'sh', prompt], { stdio: ['inherit', 'pipe', terminal] });
  onChild?.(child);
  const succeeded = new Promise<boolean>((resolve) => {
    child.once('error', () => resolve(false));
    child.once('exit', (code) => resolve(code === 0));
  });
  const input = child.stdout === null ? '' : await text(child.stdout).catch(() => '');
  return (await succeeded) ? input : undefined;
};
