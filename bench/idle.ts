/** Measures what an open console costs while nothing happens, on the healthy demo over ssh and HTTPS. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { startDemoCluster } from '../test/e2e/demo-cluster.ts';
import { both, type Command, ending, healthyOn, type Setting, withConsole } from './builds.ts';
import type { Figure } from './statistics.ts';
import { cpuOf, memoryOf } from './usage.ts';

const SIZE = { columns: 120, rows: 40 };
const READY_MS = 120_000;

type Program = { readonly command: Command; readonly ready: RegExp; readonly env?: Record<string, string> };

/** Returns a function that resolves for all its callers once it has been called `count` times. */
const barrierFor = (count: number): (() => Promise<void>) => {
  const { promise, resolve } = Promise.withResolvers<void>();
  let arrived = 0;
  return () => {
    arrived += 1;
    if (arrived === count) resolve();
    return promise;
  };
};

/** Returns the program's CPU as a percentage of one core, and its resident memory in MB. */
const leaveOpen = ({ command, ready, env }: Program, allReady: () => Promise<void>, { windowMs }: Setting) =>
  withConsole(command, { ...SIZE, env }, async (session) => {
    await session.until(ready, READY_MS).finally(allReady);
    await sleep(windowMs(60));
    const before = cpuOf(session.pid);
    await sleep(windowMs(60));
    const percent = ((cpuOf(session.pid) - before) * 100_000) / windowMs(60);
    const memory = memoryOf(session.pid, 'Rss');
    // Verify that the program still works: a console that has lost its nodes would use misleadingly little CPU.
    await session.until(ready);
    return { percent, memory };
  });

/** Both builds, the minimal program and htop run at the same time, so that other load affects all alike. */
const measureOn = async (nodes: number, setting: Setting) => {
  const { configFile, stop } = await startDemoCluster('--nodes', String(nodes));
  const hasHtop = !(await execa({ reject: false })`htop --version`).failed;
  const allReady = barrierFor(hasHtop ? 4 : 3);
  const open = (program: Program) => leaveOpen(program, allReady, setting);
  const openConsole = (build: Command) =>
    open({ command: [...build, '--config', configFile], ready: healthyOn(nodes) });
  const [ours, theirs, minimal, htop] = await ending(stop, () =>
    Promise.all([
      openConsole(setting.builds[0]),
      openConsole(setting.builds[1]),
      open({
        command: [process.execPath, join(import.meta.dirname, 'minimal.mjs'), configFile],
        ready: /200 in/u,
        env: { NODE_ENV: 'production' },
      }),
      hasHtop ? open({ command: ['htop'], ready: /Load average/u, env: { HTOPRC: '/dev/null' } }) : undefined,
    ]),
  );
  return (key: 'percent' | 'memory'): Figure => ({
    values: both([ours, theirs], (usage) => usage[key]),
    beside: { 'minimal program': minimal[key], ...(htop && { htop: htop[key] }) },
  });
};

export const measureIdle = async (setting: Setting): Promise<readonly Figure[]> => {
  const few = await measureOn(3, setting);
  const many = await measureOn(setting.rounds(50), setting);
  return [few('percent'), many('percent'), few('memory'), many('memory')];
};
