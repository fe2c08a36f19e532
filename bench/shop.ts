/**
 * The parts of the benchmark that need real hosts. Each boots the lab's `shop` cluster, and gives the console only the
 * names of the nodes.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { healthyPattern } from '../test/helpers/screen-text.ts';
import { type Command, healthyOn, inTurn, type Setting, withConsole } from './builds.ts';
import { envOf, type Lab, NAMES, NODES, run, SETTLE_MS, timed, withLab } from './lab.ts';
import { type Figure, mean, median } from './statistics.ts';
import { sum } from './usage.ts';

const SCRAPE_MS = 15_000;

const byHand = ({ onJumpHost }: Lab): Promise<number> =>
  timed(() =>
    Promise.all(
      NODES.map((node) => run(onJumpHost('ssh', '-o', 'ControlPath=none', node, 'systemctl --failed'))),
    ),
  );

/** The output of `status` must match all of these, so that a fast but incomplete answer does not count. */
const EXPECTED_STATUS = [
  healthyPattern({ services: 8, nodes: 3 }),
  /^etcd +ok .*leader/mu,
  /^patroni +ok .*leader/mu,
];

const status = ({ onJumpHost, newHome }: Lab, build: Command): Promise<number> =>
  timed(async () => {
    const { stdout } = await run(onJumpHost(...build, 'status', ...NAMES), envOf(newHome()));
    if (!EXPECTED_STATUS.every((line) => line.test(stdout)))
      throw new Error(`${build.at(-1)} is wrong:\n${stdout}`);
  });

export const measureStatus = ({ builds, rounds }: Setting): Promise<readonly Figure[]> =>
  withLab('shop', 'b1', async (shop) => {
    // Fills the compile cache and the page cache.
    await inTurn(builds, (build) => status(shop, build));
    const byHandMs: number[] = [];
    const roundsMs: (readonly number[])[] = [];
    const statusAfterManualCheck = async (build: Command): Promise<number> => {
      byHandMs.push(await byHand(shop));
      return status(shop, build);
    };
    while (roundsMs.length < rounds(3)) roundsMs.push(await inTurn(builds, statusAfterManualCheck));
    const values = builds.map(
      (_, at) => median(roundsMs.flatMap((round) => round[at] ?? [])) / median(byHandMs),
    );
    return [{ values, note: `by hand: ${median(byHandMs).toFixed(0)} ms` }];
  });

/**
 * The cgroups that do the work of a scrape. They are otherwise idle, so they show its cost without the noise of the
 * other services.
 */
const SCRAPED = ['init.scope', 'system.slice/dbus.service', 'system.slice/prometheus-node-exporter.service'];

/**
 * The CPU time so far in seconds, averaged over the nodes: `total` for all processes, and `scraped` for those in
 * `SCRAPED`.
 */
const nodeCpu = async ({ root }: Lab) => {
  const files = ['.', ...SCRAPED].map((group) => `/sys/fs/cgroup/${group}/cpu.stat`);
  const stats = await Promise.all(NODES.map((node) => root(node, 'grep', '-h', 'usage_usec', ...files)));
  const seconds = stats.map(({ stdout }) =>
    stdout.split('\n').map((line) => Number(line.split(' ')[1]) / 1e6),
  );
  return {
    total: mean(seconds.map(([total = Number.NaN]) => total)),
    scraped: mean(seconds.map(([, ...groups]) => sum(groups))),
  };
};

/** The values of `nodeCpu` in seconds per minute, measured while `during` runs. */
const cpuDuring = async (shop: Lab, during: () => Promise<unknown>) => {
  const before = await nodeCpu(shop);
  const fromMs = performance.now();
  await during();
  const minutes = (performance.now() - fromMs) / 60_000;
  const { total, scraped } = await nodeCpu(shop);
  return { total: (total - before.total) / minutes, scraped: (scraped - before.scraped) / minutes };
};

/** Scrapes a node with gzip, as Prometheus does. Debian's node_exporter has the systemd collector enabled. */
const scrape = async ({ onJumpHost }: Lab, node: string): Promise<void> => {
  const { stdout } = await run(
    onJumpHost('curl', '-fsS', '--compressed', '--noproxy', '*', `${node}:9100/metrics`),
  );
  if (!stdout.includes('\nnode_systemd_unit_state{')) throw new Error('node_exporter does not read systemd');
};

/** Each build watches a shop of its own, at the same time, so that other load affects both. */
export const measureNode = async ({ builds, windowMs, rounds }: Setting): Promise<readonly Figure[]> => {
  let warning: string | undefined;
  const cost = async (shop: Lab, build: Command) => {
    const env = envOf(shop.newHome());
    const watched = await withConsole(shop.onJumpHost(...build, ...NAMES), { env }, async (session) => {
      // The first scan for connections takes about 35 s, and the console polls less often 30 s after that.
      await Promise.all([session.until(healthyOn(3), SETTLE_MS), sleep(windowMs(90))]);
      const used = await cpuDuring(shop, () => sleep(windowMs(60)));
      const screen = await session.until(healthyOn(3), SETTLE_MS);
      // A console that has slowed its checks because the host is overloaded would seem misleadingly cheap.
      if (/too (?:slow|busy)/u.test(screen)) warning = 'not comparable: this host was too busy';
      return used;
    });
    const scrapeAll = () => Promise.all([...NODES.map((node) => scrape(shop, node)), sleep(SCRAPE_MS)]);
    // The first scrape costs more than later ones, so it is not measured. In that time, systemd also stops the user
    // manager of the console's ssh account.
    await scrapeAll();
    const { total, scraped } = await cpuDuring(shop, async () => {
      for (let count = 0; count < rounds(4); count++) await scrapeAll();
    });
    const baseline = total - scraped;
    return { console: watched.total - baseline, exporter: scraped, baseline };
  };
  const bootAndMeasure = (
    booted: readonly (readonly [Lab, Command])[],
  ): Promise<Awaited<ReturnType<typeof cost>>[]> => {
    const build = builds[booted.length];
    if (build === undefined) return Promise.all(booted.map((pair) => cost(...pair)));
    return withLab('shop', `b${booted.length + 1}`, (shop) => bootAndMeasure([...booted, [shop, build]]));
  };
  const costs = await bootAndMeasure([]);
  const exporter = mean(costs.map((each) => each.exporter));
  return [
    {
      values: costs.map((each) => each.console),
      references: { node_exporter: exporter },
      note: `beyond its own ${mean(costs.map(({ baseline }) => baseline)).toFixed(2)} s`,
    },
    { values: costs.map((each) => each.console / exporter), note: warning },
  ];
};
