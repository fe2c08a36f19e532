// Runs the tiers of tests that the first word names, and beside them lint, types and dead code.
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pinnedNode, root, run } from './setup.mjs';

const bin = (name) => join(root, 'node_modules', '.bin', name);
const QUICK = ['unit', 'smoke'];
const SIMULATED = ['sim', 'pictures'];
const TIERS = {
  quick: QUICK,
  sim: SIMULATED,
  all: [...QUICK, ...SIMULATED, 'deep', 'io', 'e2e'],
  deep: ['deep'],
  io: ['io'],
  e2e: ['e2e'],
};

const [name, ...filters] = process.argv.slice(2);
const project = TIERS[name];

// Named files run alone, in whichever tier they are. Property tests are in two tiers, and run with few cases.
if (filters.length > 0 || !project.includes('unit')) {
  const isDeep = filters.some((filter) => filter.includes('deep/'));
  const anywhere = TIERS.all.filter((tier) => tier !== 'deep' || isDeep);
  const projects = (name === 'quick' ? anywhere : project).map((tier) => `--project=${tier}`);
  process.exit(run(pinnedNode, [bin('vitest'), 'run', ...projects, ...filters]));
}

/** Keeps what the check says, so that it stands between no lines of the tests. */
const check = async (title, ...command) => {
  const child = spawn('/bin/sh', ['-c', 'exec "$@" 2>&1', 'check', pinnedNode, ...command], {
    cwd: root,
    env: { ...process.env, ...(process.stdout.isTTY && { FORCE_COLOR: '1' }) },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = new Promise((resolve) => child.once('close', (code) => resolve(code ?? 1)));
  return { title, said: await text(child.stdout), code: await ended };
};

const checks = [
  check('lint', bin('biome'), 'check', '--error-on-warnings', '.'),
  // With several threads it needs twice the CPU time, which the tests beside it would lack.
  check('types', bin('tsc'), '-p', '.', '--singleThreaded'),
  check('patterns', join(root, 'scripts', 'lint-patterns.ts')),
  check('dead code', bin('knip')),
];
const failed = new Promise((resolve) => {
  for (const one of checks) one.then((end) => end.code !== 0 && resolve(end));
});

/** A check that fails ends the tests: those under way still clean up behind them. */
const endWithTheChecks = {
  onInit: (vitest) => {
    endWithTheChecks.onTestRunStart = () => void failed.then(() => vitest.cancelCurrentRun('test-failure'));
  },
};
const reporters = ['default', ...(process.env.GITHUB_ACTIONS ? ['github-actions'] : []), endWithTheChecks];

const { startVitest } = await import('vitest/node');
await startVitest([], { root, run: true, project, reporters });
const testsFailed = process.exitCode;

const ends = await Promise.all(checks);
const first = await Promise.race([failed, ends]);
if (first !== ends) {
  process.stderr.write(
    `\n── ${first.title}\n${first.said}\nplasmatop: ${first.title} failed (exit ${first.code})\n`,
  );
  process.exit(first.code);
}
process.stdout.write(`\n${ends.map(({ title }) => title).join(', ')}: passed\n`);
if (testsFailed) process.stderr.write(`\nplasmatop: tests failed (exit ${testsFailed})\n`);
process.exit(testsFailed);
