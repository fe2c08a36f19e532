/** Distributes trials among labs, and removes the labs afterwards. */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { labHome, labScript } from '../../test/lab/script.ts';
import type { Setting } from './rig.ts';

/** Says why no trial can run on this machine; undefined if they can. */
export const labObstacle = (): string | undefined => {
  const check = spawnSync(labScript, ['check'], { encoding: 'utf8' });
  if (check.status !== 0) return `no lab can run here:\n${check.stdout}`;
  return spawnSync('nft', ['--version']).status === 0
    ? undefined
    : 'nft is missing: apt-get install nftables';
};

const labsFolder = join(labHome, 'labs');

/** Removes the labs of this run, and those that killed runs left behind. A lab's name contains the pid of its run. */
const removeLabs = (): void => {
  for (const name of existsSync(labsFolder) ? readdirSync(labsFolder) : []) {
    const pid = /^faults(\d+)x\d+$/u.exec(name)?.[1];
    if (pid === undefined || (Number(pid) !== process.pid && existsSync(`/proc/${pid}`))) continue;
    if (spawnSync(labScript, ['down'], { env: { ...process.env, LAB_NAME: name } }).status === 0)
      spawnSync('rm', ['-rf', '--one-file-system', join(labsFolder, name)]);
  }
};

/** Runs each trial in the next free lab. Resolves with false if a signal has stopped the run. */
export const runInLabs = async <T>(
  trials: readonly T[],
  labs: number,
  run: (trial: T, place: Pick<Setting, 'lab' | 'signal'>) => Promise<void>,
): Promise<boolean> => {
  const stop = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop.abort());
  const waiting = [...trials];
  const work = async (lab: string): Promise<void> => {
    while (!stop.signal.aborted) {
      const next = waiting.shift();
      if (next === undefined) return;
      await run(next, { lab, signal: stop.signal });
    }
  };
  removeLabs();
  await Promise.all(Array.from({ length: labs }, (_, at) => work(`faults${process.pid}x${at + 1}`)));
  removeLabs();
  return !stop.signal.aborted;
};
