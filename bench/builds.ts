/** Finds the builds that are measured, and runs their consoles. */
import { existsSync, mkdirSync, mkdtempSync, renameSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { startDemoCluster } from '../test/e2e/demo-cluster.ts';
import { type LaunchOptions, launch, type ProcessSession, repository } from '../test/e2e/driver.ts';
import { healthyPattern } from '../test/helpers/screen-text.ts';
import { median } from './statistics.ts';

export type Command = readonly [string, ...string[]];

/**
 * The input of every part of the benchmark. With `--quick`, `windowMs` and `rounds` reduce the durations and the counts
 * of rounds and nodes to a quarter.
 */
export type Setting = {
  /** This checkout and, with `--against`, the baseline. */
  readonly builds: readonly Command[];
  readonly windowMs: (seconds: number) => number;
  readonly rounds: (count: number) => number;
};

/** Like `map`, but each call ends before the next begins. */
export const inTurn = async <T, R>(
  items: readonly T[],
  run: (one: T) => Promise<R>,
): Promise<readonly R[]> => {
  const results: R[] = [];
  for (const item of items) results.push(await run(item));
  return results;
};

/**
 * Measures each build in turn, and resolves with the figures of each. A baseline that fails is reported and has none,
 * so that this checkout keeps its own.
 */
export const measureBuilds = (
  builds: readonly Command[],
  measure: (build: Command) => Promise<readonly number[]>,
): Promise<readonly (readonly number[])[]> =>
  inTurn(builds, (build) =>
    measure(build).catch((error: Error) => {
      if (build === builds[0]) throw error;
      console.error(`bench: the baseline has failed: ${error.message}`);
      process.exitCode = 1;
      return [];
    }),
  );

/**
 * The command that starts a built checkout, without flags for Node, as an operator would. Throws if it is not built.
 */
export const commandOf = (folder: string): Command => {
  if (!existsSync(join(folder, 'dist', 'cli.js'))) throw new Error(`${folder} is not built: npm run build`);
  // Older revisions had a Node of their own among their packages, and ran on that one.
  const bundledNode = join(folder, 'node_modules', 'node', 'bin', 'node');
  return [existsSync(bundledNode) ? bundledNode : process.execPath, join(folder, 'bin', 'plasmatop.js')];
};

/**
 * Returns the folder of the baseline. A checkout is used as it is. A git revision is exported to the cache and built
 * there once. Rejects if `against` is neither.
 */
export const checkoutOf = async (against: string): Promise<string> => {
  // npm runs scripts in the project's folder, wherever it was called.
  const givenFolder = resolve(process.env.INIT_CWD ?? '', against);
  if (existsSync(join(givenFolder, 'bin', 'plasmatop.js'))) return givenFolder;
  const git = execa({ cwd: repository });
  const { stdout: commit, failed } = await git({ reject: false })`git rev-parse --verify ${against}^{commit}`;
  if (failed) throw new Error(`${against} is neither a checkout nor a revision of this clone`);
  const cache = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'plasmatop-bench');
  const folder = join(cache, commit);
  if (!existsSync(folder)) {
    mkdirSync(cache, { recursive: true });
    const partialFolder = mkdtempSync(`${folder}-`);
    await git({ buffer: false })`git archive ${commit}`.pipe`tar -x -C ${partialFolder}`;
    renameSync(partialFolder, folder);
  }
  await execa(process.execPath, [join(folder, 'scripts', 'setup.mjs')], { stdio: ['ignore', 2, 2] });
  return folder;
};

/** Clears the variables that the test driver sets, so that the console behaves as it does for an operator. */
const AS_FOR_OPERATORS = { PLASMATOP_TEST_ACK_KEYS: '', PLASMATOP_TEST_NO_STRETCH: '' };

/** Keeps a console open until `use` has finished. `sinceMs` returns the time since the console was started. */
export const withConsole = async <T>(
  command: Command,
  options: Omit<LaunchOptions, 'args'>,
  use: (session: ProcessSession, sinceMs: () => number) => Promise<T>,
): Promise<T> => {
  const fromMs = performance.now();
  const session = launch({ ...options, env: { ...AS_FOR_OPERATORS, ...options.env }, args: [], command });
  try {
    return await use(session, () => performance.now() - fromMs);
  } catch (error) {
    console.error(`bench: the last screen of ${command.join(' ')}:\n${session.text()}`);
    throw error;
  } finally {
    session.kill('SIGTERM');
    await session.exited;
    session.dispose();
  }
};

/** Runs `use`, and then `end`. If the process exits in between, only the synchronous part of `end` runs. */
export const withCleanup = async <T>(end: () => unknown, use: () => Promise<T>): Promise<T> => {
  process.once('exit', end);
  try {
    return await use();
  } finally {
    process.off('exit', end);
    await end();
  }
};

export const healthyOn = (nodes: number): RegExp => healthyPattern({ nodes });

/** The terminal in which every program is measured. */
export const SIZE = { columns: 120, rows: 40 };

/** A program that watches the demo. `ready` matches its screen once it shows the state of the cluster. */
export type Program = {
  readonly command: Command;
  readonly ready: RegExp;
  readonly env?: Readonly<Record<string, string>>;
};

/** The simplest program that polls and draws; see minimal.mjs. */
export const minimalProgram = (configFile: string): Program => ({
  command: [process.execPath, join(import.meta.dirname, 'minimal.mjs'), configFile],
  ready: /200 in/u,
  env: { NODE_ENV: 'production' },
});

/** The header while the second node of the demo is lost. */
export const LOST_NODE = /node0+2 (?:is unreachable|does not answer)/u;

/** Serves the demo from another process until `use` has finished. In `node-loss`, the node is lost before `use` begins. */
export const withDemo = async <T>(
  nodes: number,
  scenario: 'steady' | 'node-loss',
  use: (configFile: string) => Promise<T>,
): Promise<T> => {
  const { configFile, stop } = await startDemoCluster('--nodes', String(nodes), '--scenario', scenario);
  return withCleanup(stop, async () => {
    if (scenario === 'node-loss') await sleep(5000);
    return use(configFile);
  });
};

/** The medians of each build's figures. The builds take turns, because the speed of a shared machine drifts. */
export const mediansInTurns = async (
  { builds, rounds }: Setting,
  measure: (build: Command) => Promise<readonly number[]>,
): Promise<readonly (readonly number[])[]> => {
  const results = await inTurn(Array.from({ length: rounds(3) }), () => measureBuilds(builds, measure));
  const figureCount = results[0]?.[0]?.length ?? 0;
  return builds.map((_, build) =>
    Array.from({ length: figureCount }, (__, at) =>
      median(results.map((round) => round[build]?.[at] ?? Number.NaN)),
    ),
  );
};
