// Runs the tier of tests that the first argument names. The quick tier also runs the static checks.
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { missingToolReason } from '../test/helpers/tool.ts';
import { root, run } from './shell.mjs';

const bin = (name) => join(root, 'node_modules', '.bin', name);
const QUICK = ['unit', 'smoke'];
const SIMULATED = ['sim', 'pictures'];
const TIERS = {
  quick: QUICK,
  sim: SIMULATED,
  deep: ['deep'],
  io: ['io'],
  e2e: ['e2e'],
};

const [name, ...filters] = process.argv.slice(2);
const project = TIERS[name];

// Files that are named on the command line run without the static checks. `npm test` looks for them in all tiers, but
// in `deep` only if a path asks for it, so that property tests run once, with few cases.
if (filters.length > 0 || !project.includes('unit')) {
  const isDeep = filters.some((filter) => filter.includes('deep/'));
  const anywhere = Object.values(TIERS)
    .flat()
    .filter((tier) => tier !== 'deep' || isDeep);
  const projects = (name === 'quick' ? anywhere : project).map((tier) => `--project=${tier}`);
  process.exit(run(process.execPath, [bin('vitest'), 'run', ...projects, ...filters]));
}

/** Runs a check and buffers its output, so that it is not mixed with that of the tests. */
const check = async (title, ...command) => {
  const child = spawn('/bin/sh', ['-c', 'exec "$@" 2>&1', 'check', process.execPath, ...command], {
    cwd: root,
    env: { ...process.env, ...(process.stdout.isTTY && { FORCE_COLOR: '1' }) },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = new Promise((resolve) => child.once('close', (code) => resolve(code ?? 1)));
  return { title, output: await text(child.stdout), code: await ended };
};

const hasShellCheck = missingToolReason('shellcheck') === undefined;
const checks = [
  check('lint', bin('biome'), 'check', '--error-on-warnings', '.'),
  // With several threads, tsc needs twice the CPU time, which would slow down the tests that run in parallel.
  check('types', bin('tsc'), '-p', '.', '--singleThreaded'),
  check('patterns', join(root, 'scripts', 'lint-patterns.ts')),
  check('dead code', bin('knip')),
  ...(hasShellCheck ? [check('shell scripts', join(root, 'scripts', 'lint-shell.ts'))] : []),
];
const failed = new Promise((resolve) => {
  for (const one of checks) one.then((end) => end.code !== 0 && resolve(end));
});

/** A failed check cancels the tests. Tests that are running still clean up. */
const cancelOnFailedCheck = {
  onInit: (vitest) => {
    cancelOnFailedCheck.onTestRunStart = () =>
      void failed.then(() => vitest.cancelCurrentRun('test-failure'));
  },
};
const reporters = ['default', ...(process.env.GITHUB_ACTIONS ? ['github-actions'] : []), cancelOnFailedCheck];

const { startVitest } = await import('vitest/node');
await startVitest([], { root, run: true, project, reporters });
const testsFailed = process.exitCode;

const results = await Promise.all(checks);
const first = await Promise.race([failed, results]);
if (first !== results) {
  process.stderr.write(
    `\n── ${first.title}\n${first.output}\nplasmatop: ${first.title} failed (exit ${first.code})\n`,
  );
  process.exit(first.code);
}
process.stdout.write(`\n${results.map(({ title }) => title).join(', ')}: passed\n`);
if (testsFailed) process.stderr.write(`\nplasmatop: tests failed (exit ${testsFailed})\n`);
process.exit(testsFailed);
