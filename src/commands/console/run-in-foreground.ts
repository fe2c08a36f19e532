/** Runs a program in the foreground of the console's terminal, and restores the terminal's modes afterwards. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import type { ChildEnd } from '../../act/run/shell.ts';
import type { Screen } from '../../app/terminal/render.tsx';
import type { CommandContext } from '../command.ts';
import { readHidden } from '../prompt.ts';

const KILL_AFTER_MS = 500;
const STDOUT_FD = 1;
const CLOSING: ChildEnd = { kind: 'not-started', reason: 'the console is closing' };

export type ProgramArgv = readonly [string, ...string[]];

export type ForegroundRun = {
  /** A line written before the program starts. */
  readonly introLine?: string;
  readonly env?: CommandContext['env'];
  /** Called when the program has ended, before the screen is back. */
  readonly onEnd?: (exit: ChildEnd) => Promise<void> | void;
};

export type ForegroundRunner = ReturnType<typeof createForegroundRunner>;

export const createForegroundRunner = (
  screen: Screen,
  {
    stdout,
    env: baseEnv,
    setInterruptHandler,
  }: Pick<CommandContext, 'stdout' | 'env' | 'setInterruptHandler'>,
) => {
  let child: ChildProcess | undefined;
  let isClosing = false;

  /** Ends the running program, and lets no other start. */
  const close = (): void => {
    isClosing = true;
    const runningChild = child;
    if (runningChild === undefined) return;
    runningChild.kill('SIGTERM');
    const timer = setTimeout(() => runningChild.kill('SIGKILL'), KILL_AFTER_MS);
    runningChild.once('exit', () => clearTimeout(timer));
  };

  const runToEnd = ([file, ...args]: ProgramArgv, env: CommandContext['env']): Promise<ChildEnd> =>
    new Promise((resolve) => {
      if (isClosing) return resolve(CLOSING);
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
  const withTerminal = async <Result>(work: () => Promise<Result>): Promise<Result | undefined> => {
    if (isClosing) return undefined;
    // Ctrl-C and Ctrl-\ may signal every process on the terminal, but they are meant for the child.
    setInterruptHandler(() => {});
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
      setInterruptHandler(undefined);
    }
  };

  return {
    close,
    withTerminal,
    /** Prompts for a line without echo; undefined if the operator cancelled. Never rejects. */
    promptHidden: (prompt: string) =>
      withTerminal(async () => {
        const onChild = (reader: ChildProcess): void => {
          child = reader;
        };
        const input = await readHidden(prompt, STDOUT_FD, onChild);
        child = undefined;
        return input;
      }),
    /** Runs a program until it ends. Never rejects. */
    run: async (args: ProgramArgv, { introLine, env = {}, onEnd }: ForegroundRun = {}): Promise<ChildEnd> =>
      (await withTerminal(async () => {
        if (introLine !== undefined) stdout.write(`${introLine}\n`);
        const exit = await runToEnd(args, { ...baseEnv, ...env });
        child = undefined;
        await onEnd?.(exit);
        return exit;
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
