/** Measures what an open console costs while nobody touches it, on the demo over ssh and HTTPS. */

import { setTimeout as sleep } from 'node:timers/promises';
import {
  healthyOn,
  LOST_NODE,
  minimalProgram,
  type Program,
  type Setting,
  SIZE,
  withConsole,
  withDemo,
} from './builds.ts';
import type { Figure } from './statistics.ts';
import { cpuOf, memoryOf } from './usage.ts';

const READY_MS = 120_000;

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

/** The builds and the minimal program run at the same time, so that other load affects all alike. */
const measureOn = (
  nodes: number,
  scenario: 'steady' | 'node-loss',
  setting: Setting,
): Promise<readonly Figure[]> =>
  withDemo(nodes, scenario, async (configFile) => {
    const allReady = barrierFor(setting.builds.length + 1);
    const ready = scenario === 'steady' ? healthyOn(nodes) : LOST_NODE;
    const open = (program: Program) => leaveOpen(program, allReady, setting);
    const [minimal, ...consoles] = await Promise.all([
      open(minimalProgram(configFile)),
      ...setting.builds.map((build) => open({ command: [...build, '--config', configFile], ready })),
    ]);
    return (['percent', 'memory'] as const).map((key) => ({
      values: consoles.map((usage) => usage[key]),
      references: { 'minimal program': minimal[key] },
    }));
  });

export const measureIdle = (setting: Setting) => measureOn(3, 'steady', setting);

export const measureIncident = (setting: Setting) => measureOn(setting.rounds(50), 'node-loss', setting);
