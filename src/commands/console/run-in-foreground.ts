/** Runs a program in the foreground of the console's terminal, and restores the terminal's modes afterwards. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import type { ChildEnd } from '../../act/run/shell.ts';
import type { Screen } from '../../app/terminal/render.tsx';
import { readHidden } from '../ask.ts';
import type { CommandContext } from '../command.ts';

const KILL_AFTER_MS = 500;
const CLOSING: ChildEnd = { kind: 'not-started', reason: 'the console is closing' };

export type Words = readonly [string, ...string[]];

export type ForegroundRun = {
  /** A line written before the program starts. */
  readonly says?: string;
  readonly env?: CommandContext['env'];
  /** Called when the program has ended, before the screen is back. */
  readonly after?: (ended: ChildEnd) => Promise<void> | void;
};

export type ForegroundRunner = ReturnType<typeof createForegroundRunner>;

export const createForegroundRunner = (
  screen: Screen,
  { stdout, env: baseEnv, takeInterrupts }: Pick<CommandContext, 'stdout' | 'env' | 'takeInterrupts'>,
) => {
  let child: ChildProcess | undefined;
  let closing = false;

  /** Ends the running program, and lets no other start. */
  const close = (): void => {
    closing = true;
    const ending = child;
    if (ending === undefined) return;
    ending.kill('SIGTERM');
    const timer = setTimeout(() => ending.kill('SIGKILL'), KILL_AFTER_MS);
    ending.once('exit', () => clearTimeout(timer));
  };

  const runToEnd = ([file, ...args]: Words, env: CommandContext['env']): Promise<ChildEnd> =>
    new Promise((resolve) => {
      if (closing) return resolve(CLOSING);
      child = spawn(file, args, { stdio: 'inherit', env });
      child.once('error', (error: NodeJS.ErrnoException) =>
        resolve({
          kind: 'not-started',
          reason: error.code === 'ENOENT' ? `${file}: not found` : error.message,
        }),
      );
      child.once('exit', (code, signal) =>
        resolve(code === null ? { kind: 'killed', signal: signal ?? '' } : { kind: 'exited', code }),
      );
    });

  /** Hands the terminal to `work`. Resolves with undefined if the console is closing or `work` fails. Never rejects. */
  const lend = async <Result>(work: () => Promise<Result>): Promise<Result | undefined> => {
    if (closing) return undefined;
    // Ctrl-C and Ctrl-\ may signal every process on the terminal, but they are meant for the child.
    takeInterrupts(() => {});
    try {
      return await screen.runInForeground(async () => {
        const modes = terminalModes();
        // A program that was killed has not restored the modes.
        return work().finally(() => {
          if (modes !== '') spawnSync('stty', [modes], { stdio: ['inherit', 'ignore', 'ignore'] });
        });
      });
    } catch {
      return undefined;
    } finally {
      takeInterrupts(undefined);
    }
  };

  return {
    close,
    lend,
    /** Prompts for a line without echo; undefined if the operator cancelled. Never rejects. */
    askHidden: (prompt: string) =>
      lend(async () => {
        const onChild = (reader: ChildProcess): void => {
          child = reader;
        };
        const typed = await readHidden(prompt, 1, onChild);
        child = undefined;
        return typed;
      }),
    /** Runs a program until it ends. Never rejects. */
    run: async (args: Words, { says, env = {}, after }: ForegroundRun = {}): Promise<ChildEnd> =>
      (await lend(async () => {
        if (says !== undefined) stdout.write(`${says}\n`);
        const ended = await runToEnd(args, { ...baseEnv, ...env });
        child = undefined;
        await after?.(ended);
        return ended;
      })) ?? CLOSING,
  };
};

/** The terminal's modes as `stty -g` prints them; empty when it fails. */
const terminalModes = (): string => {
  const { status, stdout } = spawnSync('stty', ['-g'], {
    stdio: ['inherit', 'pipe', 'ignore'],
    encoding: 'utf8',
  });
  return status === 0 ? stdout.trim() : '';
};
