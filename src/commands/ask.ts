/** Prompts the operator on the terminal: for a confirmation or a password. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { createQuietTimer } from '../lib/served.ts';
import type { CommandContext } from './command.ts';

/** Longer than the pause between two letters of a word that is being typed. */
const QUIET_MS = 400;
const CTRL_C = '\u0003';

/** Both ends are a terminal: a prompt can be read and answered. */
export const canAsk = ({ stdin, stderr }: CommandContext): boolean =>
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
const untilQuiet = ({ stdin, stopped }: CommandContext): Promise<void> =>
  new Promise((resolve) => {
    const timer = createQuietTimer();
    const end = (): void => {
      timer.stop();
      stdin.off('data', onData).pause();
      stdin.setRawMode(false);
      stopped.removeEventListener('abort', end);
      resolve();
    };
    const onData = (typed: Buffer | string): void => {
      timer.start(QUIET_MS, end);
      if (typed.includes(CTRL_C)) process.kill(process.pid, 'SIGINT');
    };
    stopped.addEventListener('abort', end, { once: true });
    stdin.setRawMode(true);
    stdin.on('data', onData).resume();
    timer.start(QUIET_MS, end);
  });

/**
 * Asks, and returns true only for an explicit yes, or for the exact word that the plan wants typed. `where`: the
 * environment's banner.
 */
export const askConfirmation = async (
  context: CommandContext,
  typed: string | undefined,
  why: string,
  where: string | undefined,
): Promise<boolean> => {
  const { stderr } = context;
  // The operator can read the plan meanwhile. The prompt appears only once an answer counts.
  await untilQuiet(context);
  const prompt = typed === undefined ? 'Continue? [y/N] ' : `${why}Type ${typed} to continue: `;
  stderr.write(where === undefined ? prompt : `[${where}] ${prompt}`);
  const answer = await readLine(context);
  if (answer === undefined) stderr.write('\n');
  return typed === undefined ? /^y(?:es)?$/iu.test(answer ?? '') : answer === typed;
};

/**
 * The prompt appears only when nothing typed is shown any more. `printf` is part of the shell, so the answer never
 * becomes the argument of a process.
 */
const READ_HIDDEN = [
  `trap 'stty echo; echo >&2' EXIT; trap 'exit 130' INT TERM`,
  'stty -echo; printf %s "$1" >&2',
  'IFS= read -r said && printf %s "$said"',
].join('; ');

/**
 * Reads a line without showing it; undefined when the operator cancelled, or without a terminal. Never rejects.
 * `terminal`: the file descriptor on which the prompt appears. `onChild` gets the process that reads.
 */
export const readHidden = async (
  prompt: string,
  terminal: 1 | 2,
  onChild?: (child: ChildProcess) => void,
): Promise<string | undefined> => {
  const child = spawn('sh', ['-c', READ_HIDDEN, 'sh', prompt], { stdio: ['inherit', 'pipe', terminal] });
  onChild?.(child);
  const ended = new Promise<boolean>((resolve) => {
    child.once('error', () => resolve(false));
    child.once('exit', (code) => resolve(code === 0));
  });
  const said = child.stdout === null ? '' : await text(child.stdout).catch(() => '');
  return (await ended) ? said : undefined;
};
