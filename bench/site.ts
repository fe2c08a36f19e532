/**
 * Measures the console on real hosts with visitors: the lab's `site` cluster. The console is given only the names of
 * the nodes. The builds take turns, because each start and each outage needs the cores to itself.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import type { ProcessSession } from '../test/e2e/driver.ts';
import {
  type Command,
  healthyOn,
  measureBuilds,
  mediansInTurns,
  type Setting,
  SIZE,
  withCleanup,
  withConsole,
} from './builds.ts';
import { envOf, type Lab, NAMES, run, SETTLE_MS, timed, withLab } from './lab.ts';
import type { Figure } from './statistics.ts';
import { cpuOf, memoryOf } from './usage.ts';

const BUSY_LOOPS = 16;
const STOPPED_DATABASE = /PostgreSQL .*node03: stopped/u;
const ROLLING_RESTART = ['restart', 'php8.2-fpm', '--rolling', '--yes'];

const openConsole = <T>(
  site: Lab,
  build: Command,
  use: (session: ProcessSession, sinceMs: () => number) => Promise<T>,
): Promise<T> =>
  withConsole(site.onJumpHost(...build, ...NAMES), { ...SIZE, env: envOf(site.newHome()) }, use);

/** The share of a core that the process uses during the next `windowMs`, in percent. */
const cpuShare = async (pid: number, windowMs: number): Promise<number> => {
  const before = cpuOf(pid);
  await sleep(windowMs);
  return ((cpuOf(pid) - before) * 100_000) / windowMs;
};

const withStoppedDatabase = async <T>({ root }: Lab, use: () => Promise<T>): Promise<T> => {
  await root('node03', 'systemctl', 'stop', 'postgresql@15-main');
  return use().finally(() => root('node03', 'systemctl', 'start', 'postgresql@15-main'));
};

const withBusyLoops = <T>(use: () => Promise<T>): Promise<T> => {
  // With autogroups, Linux shares the CPU between sessions, so loops in one session would weigh only as much as one.
  const loops = Array.from({ length: BUSY_LOOPS }, () =>
    // Ctrl-C does not reach another session, so `timeout` ends the loop at the latest.
    execa('timeout', ['20m', 'sh', '-c', 'while :; do :; done'], { reject: false, detached: true }),
  );
  return withCleanup(() => loops.map((loop) => loop.kill()), use);
};

/** The seconds until the first verdict, and the CPU time until then. */
const measureStart = (site: Lab, build: Command) =>
  openConsole(site, build, async (session, sinceMs) => {
    await session.until(healthyOn(3), SETTLE_MS);
    return [sinceMs() / 1000, cpuOf(session.pid)];
  });

/** Opens the console on the healthy site, and keeps it open through an outage. */
const measureConsole = (site: Lab, build: Command, { windowMs }: Setting) =>
  openConsole(site, build, async (session) => {
    await session.until(healthyOn(3), SETTLE_MS);
    await sleep(windowMs(60));
    const healthy = await cpuShare(session.pid, windowMs(40));
    const outage = await withStoppedDatabase(site, () => cpuShare(session.pid, windowMs(40)));
    return [healthy, outage, memoryOf(session.pid, 'Rss')];
  });

const secondsToCause = (site: Lab, build: Command): Promise<number> =>
  openConsole(site, build, async (session, sinceMs) => {
    await session.until(STOPPED_DATABASE, 2 * SETTLE_MS);
    return sinceMs() / 1000;
  });

/** Runs a command of the build with this state folder, and resolves with its seconds. Rejects if it does not succeed. */
const secondsOf = async (site: Lab, build: Command, home: string, ...args: readonly string[]) =>
  (await timed(() => run(site.onJumpHost(...build, ...NAMES, ...args), envOf(home)))) / 1000;

/** Measures what the builds can share one site for: the start and `status`, and then the start during an outage. */
const measureStarts = async (site: Lab, setting: Setting) => {
  const homes = new Map(setting.builds.map((build) => [build, site.newHome()]));
  const measureHealthy = async (build: Command) => [
    ...(await measureStart(site, build)),
    await secondsOf(site, build, homes.get(build) ?? '', 'status'),
  ];
  // This round fills the caches.
  await measureBuilds(setting.builds, measureHealthy);
  const healthy = await mediansInTurns(setting, measureHealthy);
  const busy = await withStoppedDatabase(site, () =>
    withBusyLoops(() => mediansInTurns(setting, async (build) => [await secondsToCause(site, build)])),
  );
  return [healthy, busy];
};

/** The outages come last, because the site needs minutes to recover from each. */
const measureDisturbed = async (site: Lab, build: Command, setting: Setting) => {
  const home = site.newHome();
  await secondsOf(site, build, home, 'status');
  const rolling = await secondsOf(site, build, home, ...ROLLING_RESTART);
  return [...(await measureConsole(site, build, setting)), rolling];
};

export const measureSite = async (setting: Setting): Promise<readonly Figure[]> => {
  const starts = await withLab('site', 'b1', (site) => measureStarts(site, setting));
  // Each build gets a site of its own, because the outages and restarts of one would be in the logs of the next.
  const disturbed = await measureBuilds(setting.builds, (build) =>
    withLab('site', 'b1', (site) => measureDisturbed(site, build, setting)),
  );
  return [...starts, disturbed].flatMap((figures) =>
    (figures[0] ?? []).map((_, at) => ({ values: figures.map((all) => all[at] ?? Number.NaN) })),
  );
};
