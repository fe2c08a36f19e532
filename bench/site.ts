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
  type Setting,
  SIZE,
  withCleanup,
  withConsole,
} from './builds.ts';
import { envOf, type Lab, NAMES, run, SETTLE_MS, timed, withLab } from './lab.ts';
import { type Figure, median } from './statistics.ts';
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
  const loops = Array.from({ length: BUSY_LOOPS }, () =>
    execa('sh', ['-c', 'while :; do :; done'], { reject: false }),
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
  withStoppedDatabase(site, () =>
    withBusyLoops(() =>
      openConsole(site, build, async (session, sinceMs) => {
        await session.until(STOPPED_DATABASE, 2 * SETTLE_MS);
        return sinceMs() / 1000;
      }),
    ),
  );

/** Runs a command of the build with this state folder, and resolves with its seconds. Rejects if it does not succeed. */
const secondsOf = async (site: Lab, build: Command, home: string, ...args: readonly string[]) =>
  (await timed(() => run(site.onJumpHost(...build, ...NAMES, ...args), envOf(home)))) / 1000;

/**
 * Measures the start and `status`, which change nothing on the site. The builds take turns on one site, because the
 * speed of a shared machine drifts. The first round fills the caches, and is not counted.
 */
const measureInTurns = async (site: Lab, { builds, rounds }: Setting) => {
  const turns = builds.map((build) => ({
    build,
    home: site.newHome(),
    samples: [] as (readonly number[])[],
  }));
  for (let round = 0; round <= rounds(3); round += 1) {
    const figures = await measureBuilds(builds, async (build) => {
      const { home = '' } = turns.find((turn) => turn.build === build) ?? {};
      return [...(await measureStart(site, build)), await secondsOf(site, build, home, 'status')];
    });
    if (round > 0) for (const [at, { samples }] of turns.entries()) samples.push(figures[at] ?? []);
  }
  return turns.map(({ samples }) =>
    [0, 1, 2].map((at) => median(samples.map((one) => one[at] ?? Number.NaN))),
  );
};

/** The outages come last, because the site needs minutes to recover from each. */
const measureDisturbed = async (site: Lab, build: Command, setting: Setting) => {
  const home = site.newHome();
  await secondsOf(site, build, home, 'status');
  const rolling = await secondsOf(site, build, home, ...ROLLING_RESTART);
  return [...(await measureConsole(site, build, setting)), await secondsToCause(site, build), rolling];
};

export const measureSite = async (setting: Setting): Promise<readonly Figure[]> => {
  const quiet = await withLab('site', 'b1', (site) => measureInTurns(site, setting));
  // Each build gets a site of its own, because the outages and restarts of one would be in the logs of the next.
  const disturbed = await measureBuilds(setting.builds, (build) =>
    withLab('site', 'b1', (site) => measureDisturbed(site, build, setting)),
  );
  return [quiet, disturbed].flatMap((figures) =>
    (figures[0] ?? []).map((_, at) => ({ values: figures.map((all) => all[at] ?? Number.NaN) })),
  );
};
