// Helpers that all scripts share. They run before any package is installed, and must load on an old Node.
import { spawnSync } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The folder of the checkout. */
export const root = dirname(dirname(fileURLToPath(import.meta.url)));

/**
 * Runs a program in the checkout, with our input and output, and returns its exit code: 127 if it cannot be started,
 * and 128 if a signal has ended it. `options` are those of `spawnSync`.
 */
export const run = (command, args, options = {}) => {
  const { status, signal, error } = spawnSync(command, args, { cwd: root, stdio: 'inherit', ...options });
  if (error) process.stderr.write(`plasmatop: ${command} could not be started: ${error.message}\n`);
  if (error) return 127;
  return signal ? 128 : (status ?? 1);
};

/** Runs the npm that has started this script, or else the one in the PATH, and returns its exit code. */
export const runNpm = (args, options = {}) => {
  const npm = process.env.npm_execpath;
  return npm?.endsWith('.js') ? run(process.execPath, [npm, ...args], options) : run('npm', args, options);
};

/** Prints a problem with its remedy, and exits with 1. */
export const fail = (problem, remedy) => {
  process.stderr.write(`plasmatop: ${problem}\n  ${remedy}\n`);
  process.exit(1);
};

/** Whether a file exists, and holds exactly this text. */
export const hasContent = (file, text) => existsSync(file) && readFileSync(file, 'utf8') === text;

/**
 * Runs the synchronous `work` while no other process sets up this checkout, and returns its result. Calls must not be
 * nested. Where `flock` is missing or the file system has no locks, the work runs without one.
 */
export const withLock = (work) => {
  // flock locks the descriptor that it shares with us, so the kernel releases the lock however this process ends.
  const descriptor = openSync(root, 'r');
  const flock = (...flags) =>
    spawnSync('flock', [...flags, '3'], { stdio: ['ignore', 'ignore', 'ignore', descriptor] }).status;
  if (flock('-n') === 1) {
    process.stderr.write('Waiting for another set-up in this checkout\n');
    flock();
  }
  try {
    return work();
  } finally {
    closeSync(descriptor);
  }
};
