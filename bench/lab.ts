/** Boots real hosts for the benchmark, and runs commands beside them. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa, execaSync } from 'execa';
import { labHome, labScript } from '../test/lab/script.ts';
import { type Command, withCleanup } from './builds.ts';

export const NODES = ['node01', 'node02', 'node03'];
export const NAMES = ['--nodes', NODES.join(',')];
export const SETTLE_MS = 120_000;

export type Lab = {
  /** Runs a command as root on a node. */
  readonly root: (node: string, ...args: readonly string[]) => Promise<{ readonly stdout: string }>;
  /** Wraps a command so that it runs in the namespaces of the lab's jump host. */
  readonly onJumpHost: (...args: readonly string[]) => Command;
  /** Delays each packet from or to the jump host, but none between the nodes. */
  readonly delayJumpHost: (eachWayMs: number) => Promise<unknown>;
  /** Creates an empty folder for configuration and state. */
  readonly newHome: () => string;
};

/** Boots a cluster of the lab, waits until it is whole, and removes it after `use`. */
export const withLab = async <T>(
  cluster: string,
  name: string,
  use: (lab: Lab) => Promise<T>,
): Promise<T> => {
  const env = { LAB_CLUSTER: cluster, LAB_NAME: `${process.env.LAB_NAME ?? ''}${name}`, LAB_DIR: labHome };
  const lab = execa({ env });
  const check = await lab(labScript, ['check'], { reject: false });
  if (check.failed) throw new Error(`no lab can run here: ${check.stdout.replaceAll('\n', '; ')}`);
  const homes = mkdtempSync(join(tmpdir(), 'plasmatop-bench-'));
  const settle = async (): Promise<void> => {
    const endMs = performance.now() + SETTLE_MS;
    while ((await lab(labScript, ['settled'], { reject: false })).failed) {
      if (performance.now() > endMs) throw new Error(`the ${cluster} does not become healthy`);
      await sleep(1000);
    }
  };
  const down = (): void => {
    rmSync(homes, { recursive: true, force: true });
    execaSync(labScript, ['down'], { env });
  };
  return withCleanup(down, async () => {
    await lab(labScript, ['down']);
    await lab(labScript, ['up']);
    await settle();
    // Starting each command through lab.sh would add a tenth to the time of the manual check. Instead, one process
    // stays on the jump host, and commands enter its namespaces with nsenter, which takes almost no time.
    const jumpProcess = lab(labScript, ['jump', 'sh', '-c', 'echo; exec cat'], { reject: false });
    await once(jumpProcess.stdout, 'data');
    return use({
      root: (node, ...args) => lab(labScript, ['exec', node, ...args]),
      onJumpHost: (...args) => [
        'nsenter',
        '-t',
        String(jumpProcess.pid),
        '--net',
        '--mount',
        `--wd=${homes}`,
        ...args,
      ],
      delayJumpHost: (eachWayMs) => lab(labScript, ['slow', 'jump', String(eachWayMs)]),
      newHome: () => mkdtempSync(join(homes, 'home-')),
    }).finally(() => jumpProcess.stdin.end());
  });
};

export const envOf = (home: string) => ({ XDG_CONFIG_HOME: home, XDG_STATE_HOME: home });

/** Resolves with the duration of `run`, ms. */
export const timed = async (run: () => Promise<unknown>): Promise<number> => {
  const fromMs = performance.now();
  await run();
  return performance.now() - fromMs;
};

export const run = ([file, ...args]: Command, env = {}) =>
  execa(file, args, { env, stdin: 'ignore', timeout: SETTLE_MS });
