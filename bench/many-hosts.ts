/**
 * Measures what grows with the size of a cluster and with its distance: on the 30 hosts of the lab's `fleet`, and on the
 * `shop` behind a slow link. The builds get only the names of the nodes, and take turns.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Command,
  healthyOn,
  measureBuilds,
  mediansInTurns,
  type Setting,
  SIZE,
  withConsole,
} from './builds.ts';
import { envOf, type Lab, NODES, run, SETTLE_MS, withLab } from './lab.ts';
import type { Figure } from './statistics.ts';

const FLEET = Array.from({ length: 30 }, (_, index) => `node${String(index + 1).padStart(2, '0')}`);
const ROUND_TRIP_MS = 80;
const TICKS_PER_SECOND = 100;

/** The CPU seconds, and the processes and threads that were started, of this whole machine so far; see proc_stat(5). */
const machineUsage = () => {
  const text = readFileSync('/proc/stat', 'utf8');
  const numbersOf = (name: string) =>
    new RegExp(`^${name} +(.*)`, 'mu').exec(text)?.[1]?.split(' ').map(Number) ?? [];
  const [user = 0, nice = 0, system = 0, , , irq = 0, softIrq = 0] = numbersOf('cpu');
  return {
    cpu: (user + nice + system + irq + softIrq) / TICKS_PER_SECOND,
    tasks: numbersOf('processes')[0] ?? Number.NaN,
  };
};

/** The seconds that `work` takes, and the usage of the machine meanwhile. The hosts run on it, so their work counts. */
const costOf = async (work: () => Promise<unknown>) => {
  const before = machineUsage();
  const fromMs = performance.now();
  await work();
  const { cpu, tasks } = machineUsage();
  return { seconds: (performance.now() - fromMs) / 1000, cpu: cpu - before.cpu, tasks: tasks - before.tasks };
};

/** The seconds of `status` on known hosts, and its tasks for each node. It must report that all nodes are healthy. */
const measureKnownStatus = (lab: Lab, nodes: readonly string[], setting: Setting) =>
  mediansInTurns(setting, async (build) => {
    const env = envOf(lab.newHome());
    const status = () => run(lab.onJumpHost(...build, 'status', ...nodes), env);
    // The first run discovers the services. On an overloaded machine, an older build ends it without a verdict.
    await status().catch(() => undefined);
    const { seconds, tasks } = await costOf(async () => {
      const { stdout } = await status();
      if (!healthyOn(nodes.length).test(stdout)) throw new Error(`${build.at(-1)} is wrong:\n${stdout}`);
    });
    return [seconds, tasks / nodes.length];
  });

/** The seconds until the first verdict, and the CPU seconds of a later minute for each node. */
const measureConsole = (lab: Lab, build: Command, { windowMs }: Setting) =>
  withConsole(
    lab.onJumpHost(...build, ...FLEET),
    { ...SIZE, env: envOf(lab.newHome()) },
    async (session, sinceMs) => {
      await session.until(healthyOn(FLEET.length), SETTLE_MS);
      const verdictSeconds = sinceMs() / 1000;
      // Discovery samples the connections for over a minute.
      await sleep(windowMs(90));
      const { cpu, seconds } = await costOf(() => sleep(windowMs(60)));
      return [verdictSeconds, (cpu / FLEET.length) * (60 / seconds)];
    },
  );

const figuresOf = (figuresByBuild: readonly (readonly number[])[]): readonly Figure[] =>
  (figuresByBuild[0] ?? []).map((_, at) => ({
    values: figuresByBuild.map((figures) => figures[at] ?? Number.NaN),
  }));

export const measureManyHosts = (setting: Setting): Promise<readonly Figure[]> =>
  withLab('fleet', 'b1', async (fleet) => [
    ...figuresOf(await measureKnownStatus(fleet, FLEET, setting)),
    ...figuresOf(await measureBuilds(setting.builds, (build) => measureConsole(fleet, build, setting))),
  ]);

export const measureDistantHosts = (setting: Setting): Promise<readonly Figure[]> =>
  withLab('shop', 'b1', async (shop) => {
    await shop.delayJumpHost(ROUND_TRIP_MS / 2);
    return figuresOf(await measureKnownStatus(shop, NODES, setting)).slice(0, 1);
  });
