/**
 * The parts of the benchmark that need real hosts. Each boots the lab's `shop` cluster, and gives the console only the
 * names of the nodes.
 */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa, execaSync } from 'execa';
import { healthyPattern } from '../test/helpers/screen-text.ts';
import { labHome, labScript } from '../test/lab/script.ts';
import { type Command, healthyOn, inTurn, type Setting, withCleanup, withConsole } from './builds.ts';
import { type Figure, mean, median } from './statistics.ts';
import { sum } from './usage.ts';

const NODES = ['node01', 'node02', 'node03'];
const NAMES = ['--nodes', NODES.join(',')];
const SETTLE_MS = 120_000;
const SCRAPE_MS = 15_000;

type Shop = {
  /** Runs a command as root on a node. */
  readonly root: (node: string, ...args: readonly string[]) => Promise<{ readonly stdout: string }>;
  /** Wraps a command so that it runs in the namespaces of the lab's jump host. */
  readonly onJumpHost: (...args: readonly string[]) => Command;
  /** Creates an empty folder for configuration and state. */
  readonly newHome: () => string;
};

const withShop = async <T>(name: string, use: (shop: Shop) => Promise<T>): Promise<T> => {
  const env = { LAB_CLUSTER: 'shop', LAB_NAME: `${process.env.LAB_NAME ?? ''}${name}`, LAB_DIR: labHome };
  const lab = execa({ env });
  const check = await lab(labScript, ['check'], { reject: false });
  if (check.failed) throw new Error(`no lab can run here: ${check.stdout.replaceAll('\n', '; ')}`);
  const homes = mkdtempSync(join(tmpdir(), 'plasmatop-bench-'));
  const settle = async (): Promise<void> => {
    const endMs = performance.now() + SETTLE_MS;
    while ((await lab(labScript, ['settled'], { reject: false })).failed) {
      if (performance.now() > endMs) throw new Error('the shop does not become healthy');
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
      newHome: () => mkdtempSync(join(homes, 'home-')),
    }).finally(() => jumpProcess.stdin.end());
  });
};

const envOf = (home: string) => ({ XDG_CONFIG_HOME: home, XDG_STATE_HOME: home });

const timed = async (run: () => Promise<unknown>): Promise<number> => {
  const fromMs = performance.now();
  await run();
  return performance.now() - fromMs;
};

const run = ([file, ...args]: Command, env = {}) =>
  execa(file, args, { env, stdin: 'ignore', timeout: SETTLE_MS });

const byHand = ({ onJumpHost }: Shop): Promise<number> =>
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

const status = ({ onJumpHost, newHome }: Shop, build: Command): Promise<number> =>
  timed(async () => {
    const { stdout } = await run(onJumpHost(...build, 'status', ...NAMES), envOf(newHome()));
    if (!EXPECTED_STATUS.every((line) => line.test(stdout)))
      throw new Error(`${build.at(-1)} is wrong:\n${stdout}`);
  });

export const measureStatus = ({ builds, rounds }: Setting): Promise<readonly Figure[]> =>
  withShop('b1', async (shop) => {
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
const nodeCpu = async ({ root }: Shop) => {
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
const cpuDuring = async (shop: Shop, during: () => Promise<unknown>) => {
  const before = await nodeCpu(shop);
  const fromMs = performance.now();
  await during();
  const minutes = (performance.now() - fromMs) / 60_000;
  const { total, scraped } = await nodeCpu(shop);
  return { total: (total - before.total) / minutes, scraped: (scraped - before.scraped) / minutes };
};

/** Scrapes a node with gzip, as Prometheus does. Debian's node_exporter has the systemd collector enabled. */
const scrape = async ({ onJumpHost }: Shop, node: string): Promise<void> => {
  const { stdout } = await run(
    onJumpHost('curl', '-fsS', '--compressed', '--noproxy', '*', `${node}:9100/metrics`),
  );
  if (!stdout.includes('\nnode_systemd_unit_state{')) throw new Error('node_exporter does not read systemd');
};

/** Each build watches a shop of its own, at the same time, so that other load affects both. */
export const measureNode = async ({ builds, windowMs, rounds }: Setting): Promise<readonly Figure[]> => {
  let warning: string | undefined;
  const cost = async (shop: Shop, build: Command) => {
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
    booted: readonly (readonly [Shop, Command])[],
  ): Promise<Awaited<ReturnType<typeof cost>>[]> => {
    const build = builds[booted.length];
    if (build === undefined) return Promise.all(booted.map((pair) => cost(...pair)));
    return withShop(`b${booted.length + 1}`, (shop) => bootAndMeasure([...booted, [shop, build]]));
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
