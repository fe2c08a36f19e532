// The npm scripts go through this file. It sets up what is missing, and then runs the named task. It runs before any
// package is installed, and must load on an old Node, so that set-up can report its version.
import { spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { buildIfStale, setUp, toolEnv } from './setup.mjs';
import { fail, root } from './shell.mjs';

const BIN = 'node_modules/.bin';
/** For each task, the script that Node runs, relative to the checkout, and its first arguments. */
const TASKS = {
  demo: ['bin/plasmatop.js', 'demo'],
  start: ['bin/plasmatop.js'],
  test: ['scripts/test.mjs'],
  lab: ['scripts/lab.mjs'],
  'test:lab': ['scripts/test-lab.mjs'],
  'test:mutation': ['test/mutation/run.mjs'],
  'test:release': [`${BIN}/vitest`, 'run', '--config', 'test/release/vitest.config.ts'],
  bench: ['bench/run.ts'],
  faults: ['bench/faults/run.ts'],
  trace: ['bench/traces/record.ts'],
  score: ['bench/traces/run.ts'],
  pictures: ['scripts/pictures.ts'],
  lint: [`${BIN}/biome`, 'check', '--error-on-warnings'],
  typecheck: [`${BIN}/tsc`, '-p', '.'],
  coverage: ['scripts/coverage.mjs'],
  format: [`${BIN}/biome`, 'check', '--write', '.'],
  release: ['scripts/release.mjs'],
  generate: ['scripts/generate.mjs'],
};

/** These tasks must also work on sources that do not build. */
const TASKS_WITHOUT_BUILD = ['format', 'lint', 'typecheck'];

const [name, ...args] = process.argv.slice(2);
if (name !== 'build' && !Object.hasOwn(TASKS, name))
  fail(`there is no task "${name}"`, `The tasks are: build, ${Object.keys(TASKS).join(', ')}`);

setUp(() => {
  if (name === 'build') rmSync(join(root, 'dist'), { recursive: true, force: true });
  if (!TASKS_WITHOUT_BUILD.includes(name)) buildIfStale();
});
if (name === 'build') process.exit(0);

const [script, ...firstArgs] = TASKS[name];
const child = spawn(process.execPath, [join(root, script), ...firstArgs, ...args], {
  stdio: 'inherit',
  env: toolEnv(),
});
// The terminal sends Ctrl-C to both processes, and the child decides what it means.
process.on('SIGINT', () => {});
for (const signal of ['SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal));
child.on('exit', (code, signal) => {
  if (signal) {
    // Our own handlers would swallow the signal, and the caller would see a success.
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  } else process.exit(code ?? 1);
});
