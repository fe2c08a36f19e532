/**
 * Entry point of the bundle: runs the command that the arguments name and exits with its code. Only this file calls
 * process.exit.
 */
import { enableCompileCache } from 'node:module';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { type ProcessAccess, runArgs } from './commands/run-args.ts';
import { systemClock } from './lib/clock.ts';
import { limitHeapGrowth } from './lib/heap.ts';

declare const PLASMATOP_VERSION: string;

// A command in a pipe keeps the defaults, which are faster.
if (process.stdout.isTTY) limitHeapGrowth();
// Nothing here uses the global fetch. Ink's layout engine would read its embedded code with it, which loads a second
// copy of undici.
Reflect.deleteProperty(globalThis, 'fetch');
// This must follow the flags, because Node keeps a cache for each set of them. Its default folder is in /tmp, where
// another user could leave compiled code for us to run.
enableCompileCache(join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'plasmatop'));

/** Prints only the stack: Node itself would first print the source line, which in a bundle is very long. */
const crash = (error: unknown): void => {
  process.stderr.write(
    `plasmatop: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`,
  );
  process.exit(1);
};
let onCrash = crash;
process.on('uncaughtException', (error) => onCrash(error));

/** Aborted to end the running command. The first reason sets the exit code. */
const stopController = new AbortController();
let stopCode: number | undefined;
const stopCommand = (code: number): void => {
  stopCode ??= code;
  stopController.abort();
};

/** By the shell's convention, the exit code after a signal is this plus the signal's number. */
const SIGNAL_EXIT_BASE = 128;
/** The exit code of sysexits.h for an internal error. */
const EX_SOFTWARE = 70;
const SIGHUP = 1;
const SIGINT = 2;
const SIGPIPE = 13;
const SIGTERM = 15;
/** The exit code to use when the reader of stdout closes the pipe. */
let brokenPipeCode = 0;

/** Resolved by SIGINT and a second SIGTERM, but not by the loss of the terminal. */
const termination = Promise.withResolvers<void>();
const terminate = (signal: number): void => {
  stopCommand(SIGNAL_EXIT_BASE + signal);
  termination.resolve();
};

/** timeout(1) signals its command and then its process group, and npm forwards a signal. That is one request, ms. */
const SAME_SIGTERM_MS = 1000;
let firstSigtermMs: number | undefined;
/** A logout and a cancelled CI job send SIGTERM, so the first one lets the running step put its server back. */
const handleSigterm = (): void => {
  firstSigtermMs ??= performance.now();
  if (performance.now() - firstSigtermMs > SAME_SIGTERM_MS) terminate(SIGTERM);
  else stopCommand(SIGNAL_EXIT_BASE + SIGTERM);
};
const explainDelay = (): void => {
  if (firstSigtermMs !== undefined)
    process.stderr.write(
      'plasmatop: the running step finishes first; a second SIGTERM or Ctrl-C exits now\n',
    );
};

/** The work that the command has asked to finish before the process exits. */
let lastWork: Promise<unknown> = Promise.resolve();

let onInterrupt: (() => void) | undefined;
const handleInterrupt = (): void => {
  if (onInterrupt === undefined) terminate(SIGINT);
  else onInterrupt();
};

const { env, stdout, stderr } = process;
const environment = { env, cwd: process.cwd(), home: homedir(), stdout, stderr };

const begin: ProcessAccess['begin'] = (command) => {
  // The caller has not read the result: what follows `wait | head` must not take exit code 0 for success.
  if (command.reportsByExitCode) brokenPipeCode = SIGNAL_EXIT_BASE + SIGPIPE;
  process.on('SIGINT', handleInterrupt);
  process.on('SIGTERM', handleSigterm);
  process.on('SIGHUP', () => stopCommand(SIGNAL_EXIT_BASE + SIGHUP));
  return {
    ...environment,
    stdin: process.stdin,
    clock: systemClock,
    random: Math.random,
    stopped: stopController.signal,
    finishBeforeExit: async (work) => {
      lastWork = Promise.race([work, termination.promise]);
      const explanation = setTimeout(explainDelay, SAME_SIGTERM_MS);
      await lastWork;
      clearTimeout(explanation);
    },
    setCrashHandler: (handler) => {
      onCrash = handler ?? crash;
    },
    setInterruptHandler: (handler) => {
      onInterrupt = handler;
      // SIGQUIT is caught only while a handler is set. Otherwise it ends the process at once, as by default.
      if (handler === undefined) process.off('SIGQUIT', handleInterrupt);
      else process.on('SIGQUIT', handleInterrupt);
    },
  };
};

/** The time allowed for a clean shutdown, which closes connections and removes directories. */
const SHUTDOWN_MS = 2000;
const exitAfterLastWork = async (): Promise<void> => {
  const isPending = (await Promise.race([lastWork, setImmediate('pending')])) === 'pending';
  if (!isPending) process.exit(stopCode);
  await lastWork;
  setTimeout(exitAfterLastWork, SHUTDOWN_MS).unref();
};
// A closed pipe or terminal (`plasmatop | head -1`) is not an error. The command still shuts down cleanly, because
// exiting at once would leave the connections to all nodes and their sockets behind.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  stopCommand(error.code === 'EPIPE' || error.code === 'EIO' ? brokenPipeCode : EX_SOFTWARE);
  setTimeout(exitAfterLastWork, SHUTDOWN_MS).unref();
});
// Errors of stderr are ignored: there is nowhere to report them.
process.stderr.on('error', () => {});

const runCommand = async (): Promise<number> => {
  // Temporal is an option of Node's build, which some distributors leave out.
  if (!('Temporal' in globalThis)) await import('temporal-polyfill/global');
  return runArgs(process.argv.slice(2), { ...environment, version: PLASMATOP_VERSION, begin });
};

runCommand().then((commandCode) => {
  const code = stopCode ?? commandCode;
  // Pipes are written asynchronously: exit once all output is written, or after a while if a full pipe is not read.
  process.stdout.write('', () => process.exit(code));
  setTimeout(() => process.exit(code), SHUTDOWN_MS);
}, crash);
