/** Runs a subcommand in this process: same arguments, output and exit code, at half the cost of a separate process. */

import { homedir } from 'node:os';
import { Readable, Writable } from 'node:stream';
import { runArgs } from '../../src/commands/run-args.ts';
import { systemClock } from '../../src/lib/clock.ts';
import { newStateHome } from '../helpers/state-home.ts';
import type { ProgramResult } from './demo-cluster.ts';
import { repository } from './driver.ts';

const TIMEOUT_MS = 120_000;

/** Collects what is written, as a pipe does. */
const sink = (): { readonly stream: NodeJS.WriteStream; readonly text: () => string } => {
  const chunks: Buffer[] = [];
  const stream = new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      chunks.push(chunk);
      done();
    },
  });
  return {
    stream: stream as NodeJS.WriteStream,
    text: () => Buffer.concat(chunks).toString().replace(/\n$/u, ''),
  };
};

/** Runs without a terminal. Tests that end the program by a signal or check what it leaves behind need `runProgram`. */
export const runInProcess = async (
  args: readonly string[],
  { cwd = repository, env = {} }: { readonly cwd?: string; readonly env?: NodeJS.ProcessEnv } = {},
): Promise<ProgramResult> => {
  const out = sink();
  const err = sink();
  const environment = {
    ...{
      env: { ...process.env, XDG_STATE_HOME: newStateHome(), PLASMATOP_TEST_NO_STRETCH: '1', ...env },
      cwd,
      home: homedir(),
    },
    ...{ stdout: out.stream, stderr: err.stream },
  };
  const exitCode = await runArgs(args, {
    ...environment,
    version: 'inside',
    begin: () => ({
      ...environment,
      stdin: Readable.from([]) as unknown as NodeJS.ReadStream,
      clock: systemClock,
      random: Math.random,
      stopped: AbortSignal.timeout(TIMEOUT_MS),
      finishBeforeExit: async () => {},
      setCrashHandler: () => {},
      setInterruptHandler: () => {},
    }),
  });
  return { exitCode, stdout: out.text(), stderr: err.text() };
};
