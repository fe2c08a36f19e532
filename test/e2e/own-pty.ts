/** Opens a pty with both ends in this process. The program finds a terminal there without a process of its own. */
import { constants, openSync } from 'node:fs';
import { homedir } from 'node:os';
import tty from 'node:tty';
import * as nodePty from '@lydell/node-pty';
import { runArgs } from '../../src/commands/run-words.ts';
import { systemClock } from '../../src/lib/clock.ts';

/** Marks the end of the output. Terminals ignore it, and the program never writes it. */
const NUL = '\0';

/** The library exports `open`, but its types do not declare it. */
const { open } = nodePty as unknown as {
  readonly open: (size: { readonly cols: number; readonly rows: number }) => {
    readonly master: tty.ReadStream;
    readonly slave: tty.ReadStream;
    readonly ptsName: string;
    readonly resize: (columns: number, rows: number) => void;
  };
};

export type OwnPty = {
  readonly onData: (hear: (text: string) => void) => void;
  readonly write: (text: string) => void;
  readonly resize: (columns: number, rows: number) => void;
  readonly stdin: tty.ReadStream;
  readonly stdout: tty.WriteStream;
  /** Resolves when all output has arrived at the other end. */
  readonly heard: () => Promise<void>;
  readonly close: () => void;
};

export const openPty = (columns: number, rows: number, env: NodeJS.ProcessEnv): OwnPty => {
  const pty = open({ cols: columns, rows });
  const fd = (): number => openSync(pty.ptsName, constants.O_RDWR | constants.O_NOCTTY);
  const stdin = new tty.ReadStream(fd());
  const stdout = new tty.WriteStream(fd());
  // The library's own reader would take the keys away.
  pty.slave.destroy();
  // Node blocks on a write to a terminal until all is read, and the reader is this same thread.
  (stdout as unknown as { readonly _handle: { setBlocking: (is: boolean) => void } })._handle.setBlocking(
    false,
  );
  stdout.getColorDepth = () => tty.WriteStream.prototype.getColorDepth.call(stdout, env);
  return {
    stdin,
    stdout,
    onData: (hear) => pty.master.on('data', (text: string) => hear(text.replace(NUL, ''))),
    write: (text) => pty.master.write(text),
    resize: (newColumns, newRows) => {
      pty.resize(newColumns, newRows);
      // Node does the same for the streams of the process itself.
      (stdout as unknown as { readonly _refreshSize: () => void })._refreshSize();
      process.emit('SIGWINCH');
    },
    heard: () =>
      new Promise((resolve) => {
        pty.master.on('data', (text: string) => {
          if (text.includes(NUL)) resolve();
        });
        stdout.write(NUL);
      }),
    close: () => {
      stdin.destroy();
      stdout.destroy();
      pty.master.destroy();
    },
  };
};

/** Runs a command line of the program in the pty, and resolves with the exit code. */
export const runInPty = async (
  words: readonly string[],
  { stdin, stdout, heard }: OwnPty,
  {
    env,
    cwd,
    stopped,
  }: { readonly env: NodeJS.ProcessEnv; readonly cwd: string; readonly stopped: AbortSignal },
): Promise<number> => {
  const environment = { ...{ env, cwd, home: homedir() }, ...{ stdout, stderr: stdout } };
  const code = await runArgs(words, {
    ...environment,
    version: 'inside',
    begin: () => ({
      ...environment,
      ...{ stdin, clock: systemClock, random: Math.random, stopped },
      takeCrashes: () => {},
      takeInterrupts: () => {},
    }),
  });
  await heard();
  return code;
};
