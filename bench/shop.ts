/** The parts that need real hosts. Each boots the lab's shop, which the console knows by the names of its nodes alone. */
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa, execaSync } from 'execa';
import { labHome, labScript } from '../test/lab/script.ts';
import {
  both,
  type Command,
  ending,
  healthyOn,
  inTurn,
  type Pair,
  type Setting,
  withConsole,
} from './builds.ts';
import { type Figure, median } from './statistics.ts';
import { cpuOfTree, perMinute, sum } from './usage.ts';

const NODES = ['node01', 'node02', 'node03'];
const NAMES = ['--nodes', NODES.join(',')];
const SETTLE_MS = 120_000;
const OUTAGE_MS = 12_000;
/** systemd keeps the manager of an account for 10 s after its last login. */
const LOGOUT_MS = 12_000;

type Shop = {
  readonly root: (node: string, ...words: readonly string[]) => Promise<{ readonly stdout: string }>;
  readonly settle: () => Promise<void>;
  /** The command line that runs another beside the hosts. */
  readonly beside: (...words: readonly string[]) => Command;
  /** An empty folder. */
  readonly newHome: () => string;
};

const withShop = async <T>(name: string, use: (shop: Shop) => Promise<T>): Promise<T> => {
  const env = { LAB_CLUSTER: 'shop', LAB_NAME: name, LAB_DIR: labHome };
  const lab = execa({ env });
  const check = await lab(labScript, ['check'], { reject: false });
  if (check.failed) throw new Error(`no lab can run here: ${check.stdout.replaceAll('\n', '; ')}`);
  const homes = mkdtempSync(join(tmpdir(), 'plasmatop-bench-'));
  const settle = async (): Promise<void> => {
    const endMs = performance.now() + SETTLE_MS;
    while ((await lab(labScript, ['settled'], { reject: false })).failed) {
      if (performance.now() > endMs) throw new Error('the shop does not become whole');
      await sleep(1000);
    }
  };
  const down = (): void => {
    rmSync(homes, { recursive: true, force: true });
    execaSync(labScript, ['down'], { env });
  };
  return ending(down, async () => {
    await lab(labScript, ['down']);
    await lab(labScript, ['up']);
    await settle();
    // The lab's script takes a tenth of the time by hand. To join a process that is there already takes nothing.
    const door = lab(labScript, ['jump', 'sh', '-c', 'echo; exec cat'], { reject: false });
    await once(door.stdout, 'data');
    return use({
      root: (node, ...words) => lab(labScript, ['exec', node, ...words]),
      settle,
      beside: (...words) => [
        'nsenter',
        '-t',
        String(door.pid),
        '--net',
        '--mount',
        `--wd=${homes}`,
        ...words,
      ],
      newHome: () => mkdtempSync(join(homes, 'home-')),
    }).finally(() => door.stdin.end());
  });
};

const envOf = (home: string) => ({ XDG_CONFIG_HOME: home, XDG_STATE_HOME: home });

const timed = async (run: () => Promise<unknown>): Promise<number> => {
  const begunMs = performance.now();
  await run();
  return performance.now() - begunMs;
};

const run = ([file, ...words]: Command, env = {}) =>
  execa(file, words, { env, stdin: 'ignore', timeout: SETTLE_MS });

const byHand = ({ beside }: Shop): Promise<number> =>
  timed(() =>
    Promise.all(
      NODES.map((node) => run(beside('ssh', '-o', 'ControlPath=none', node, 'systemctl --failed'))),
    ),
  );

/** A quick answer counts only if it is whole. */
const RIGHT = [
  /All 8 services on 3 nodes are healthy/u,
  /^etcd +ok +3\/3 leader/mu,
  /^patroni +ok +3\/3 leader/mu,
];

const status = ({ beside }: Shop, build: Command, home: string): Promise<number> =>
  timed(async () => {
    const { stdout } = await run(beside(...build, 'status', ...NAMES), envOf(home));
    if (!RIGHT.every((line) => line.test(stdout))) throw new Error(`${build.at(-1)} is wrong:\n${stdout}`);
  });

/** The times of one build in one round: with an empty state folder, with a used one, and by hand. */
type Round = { readonly first: number; readonly again: number; readonly hand: readonly number[] };

const timesByHand = (rounds: readonly Pair<Round>[]): readonly Figure[] => {
  const handMs = median(rounds.flat().flatMap(({ hand }) => hand));
  return (['first', 'again'] as const).map((key) => ({
    values: both([0, 1] as const, (side) => median(rounds.map((round) => round[side][key])) / handMs),
    note: `by hand: ${handMs.toFixed(0)} ms`,
  }));
};

const round = async (
  shop: Shop,
  first: () => Promise<number>,
  again: () => Promise<number>,
): Promise<Round> => {
  const [before, firstMs, between] = [await byHand(shop), await first(), await byHand(shop)];
  return { first: firstMs, again: await again(), hand: [before, between] };
};

export const measureStatus = ({ builds, rounds }: Setting): Promise<readonly Figure[]> =>
  withShop('bench1', async (shop) => {
    // Fills the compile cache and the page cache.
    await inTurn(builds, (build) => status(shop, build, shop.newHome()));
    const all: Pair<Round>[] = [];
    while (all.length < rounds(3)) {
      const twice = (build: Command): Promise<Round> => {
        const home = shop.newHome();
        const ask = () => status(shop, build, home);
        return round(shop, ask, ask);
      };
      all.push(await inTurn(builds, twice));
    }
    return timesByHand(all);
  });

export const measureQuorum = ({ builds, rounds }: Setting): Promise<readonly Figure[]> =>
  withShop('bench1', async (shop) => {
    const etcd = (verb: string) =>
      Promise.all(NODES.slice(1).map((node) => shop.root(node, 'systemctl', verb, 'etcd')));
    const open = (build: Command, home: string, until: RegExp): Promise<number> =>
      withConsole(shop.beside(...build, ...NAMES), { env: envOf(home) }, (session, sinceMs) =>
        session.until(until).then(sinceMs),
      );
    const known = await inTurn(builds, async (build) => {
      const used = shop.newHome();
      // Fills the compile cache of the console.
      await open(build, shop.newHome(), /node01/u);
      await status(shop, build, used);
      return { build, used };
    });
    const twice = ({ build, used }: (typeof known)[0]): Promise<Round> => {
      // A copy, so that no console knows of an outage before.
      const copy = shop.newHome();
      cpSync(used, copy, { recursive: true });
      const cause = (home: string) => () => open(build, home, /etcd has lost its quorum/u);
      return round(shop, cause(shop.newHome()), cause(copy));
    };
    const all: Pair<Round>[] = [];
    while (all.length < rounds(3)) {
      if (all.length > 0) await etcd('start').then(shop.settle);
      await etcd('stop');
      await sleep(OUTAGE_MS);
      all.push(await inTurn(known, twice));
    }
    return timesByHand(all);
  });

/** Seconds so far, of an average node with all its processes. */
const nodeCpu = async ({ root }: Shop): Promise<number> => {
  const stats = await Promise.all(NODES.map((node) => root(node, 'cat', '/sys/fs/cgroup/cpu.stat')));
  return sum(stats.map(({ stdout }) => Number(/usage_usec (\d+)/u.exec(stdout)?.[1]))) / 1e6 / NODES.length;
};

/** Each build watches a shop of its own, at the same time, so that other load affects both. */
export const measureCost = ({ builds, windowMs }: Setting): Promise<readonly Figure[]> => {
  const cost = async (shop: Shop, build: Command) => {
    const ofNode = () => perMinute(() => nodeCpu(shop), windowMs(60));
    const env = envOf(shop.newHome());
    const [watched, here] = await withConsole(shop.beside(...build, ...NAMES), { env }, async (session) => {
      // The first search for connections takes about 35 s.
      await Promise.all([session.until(healthyOn(3)), sleep(windowMs(45))]);
      const used = await Promise.all([ofNode(), perMinute(() => cpuOfTree(session.pid), windowMs(60))]);
      await session.until(healthyOn(3));
      return used;
    });
    await sleep(LOGOUT_MS);
    return { watched, here, alone: await ofNode() };
  };
  return withShop('bench1', (one) =>
    withShop('bench2', async (other) => {
      const costs = await Promise.all([cost(one, builds[0]), cost(other, builds[1])]);
      return [
        {
          values: both(costs, ({ watched, alone }) => watched - alone),
          note: `alone: ${both(costs, ({ alone }) => alone.toFixed(2)).join(' and ')}`,
        },
        { values: both(costs, ({ here }) => here) },
      ];
    }),
  );
};
