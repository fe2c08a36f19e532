/**
 * `node bench/soak.ts [MINUTES]`: keeps a console open on the demo while faults come and go and views are opened, and
 * prints its memory after each round of faults. Fails if the heap still grows in the last third of the run.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { builtinTopology } from '../src/config/topology/builtin.ts';
import type { Demo } from '../src/demo/start.ts';
import { startDemo } from '../src/demo/start.ts';
import { systemClock } from '../src/lib/clock.ts';
import { runsOn } from '../src/model/topology/graph.ts';
import { type ProcessSession, repository } from '../test/e2e/driver.ts';
import { commandOf, healthyOn, SIZE, withCleanup, withConsole } from './builds.ts';
import { median, tableLine } from './statistics.ts';

const MINUTES = Number(process.argv[2] ?? 90);
if (!(MINUTES >= 30)) throw new Error('MINUTES must be at least 30');

const NODES = 12;
const FAULT_MS = 40_000;
const RECOVERY_MS = 35_000;
/** The heap may grow by this factor from the middle third of the run to the last. */
const TOLERANCE = 1.05;
const KEYS = ['down', 'tab', 'enter', 'esc', 'L', 'esc', '2', '3', '4', '5', '1'];

type Fault = (world: Demo['world'], node: string) => void;

const FAULTS: readonly Fault[] = [
  (world, node) => world.inject({ kind: 'vanish', node }),
  (world) => {
    for (const node of ['node02', 'node03', 'node04']) world.request(node, 'stop', 'chainfire.service');
  },
  (world, node) => world.inject({ kind: 'slow', node, service: 'novanet', delayMs: 1200 }),
  (world, node) => {
    const crash = { kind: 'exits', unit: 'k8shost.service', code: 1, afterMs: 500, kills: true } as const;
    world.inject({
      ...crash,
      node,
      line: `FATAL lost lease ${world.nowMs}`,
      heals: { by: 'restart', times: 1 },
    });
  },
];
const ROUND_MINUTES = (FAULTS.length * (FAULT_MS + RECOVERY_MS)) / 60_000;

const repair = ({ world, advanceTo }: Demo): void => {
  const { services, firstBoot } = builtinTopology();
  for (const node of world.nodes())
    for (const owner of [...services, ...firstBoot.steps])
      if (runsOn(owner, node)) world.request(node.name, 'start', owner.unit);
  world.clearFaults();
  advanceTo(world.nowMs);
};

const injectAndRepair = async (
  fault: Fault,
  node: string,
  demo: Demo,
  session: ProcessSession,
): Promise<void> => {
  demo.advanceTo(demo.world.nowMs);
  fault(demo.world, node);
  demo.advanceTo(demo.world.nowMs);
  await session.until((screen) => !healthyOn(NODES).test(screen));
  for (const key of KEYS) await sleep(FAULT_MS / KEYS.length).then(() => session.type(key));
  repair(demo);
  // The header may still warn of a fault that keeps returning, but every service in the tree must have recovered.
  await sleep(RECOVERY_MS);
  await session.until(
    (screen) => screen.match(/─[▸▾] \w+ .*● ok/gu)?.length === builtinTopology().services.length,
    300_000,
  );
};

/** In bytes. `code` is the part of `heapUsed` that holds compiled code. */
type Memory = NodeJS.MemoryUsage & { readonly code: number };

const readMemory = async (session: ProcessSession, file: string): Promise<Memory> => {
  rmSync(file, { force: true });
  session.kill('SIGUSR2');
  for (let tries = 0; tries < 600 && !existsSync(file); tries++) await sleep(100);
  return JSON.parse(readFileSync(file, 'utf8'));
};

/** Resolves with the size of the heap after each round, in bytes. */
const soak = async (demo: Demo, session: ProcessSession, file: string): Promise<readonly number[]> => {
  const heaps: number[] = [];
  await session.until(healthyOn(NODES));
  console.log(tableLine(['minute', 'heap', 'of which code', 'buffers', 'resident', 'header'], true));
  for (let round = 1; round <= MINUTES / ROUND_MINUTES; round++) {
    for (const [at, fault] of FAULTS.entries())
      await injectAndRepair(fault, demo.nodes[(round + 3 * at) % NODES] ?? '', demo, session);
    const { heapUsed, code, external, rss } = await readMemory(session, file);
    const sizes = [heapUsed, code, external, rss].map((bytes) => `${(bytes / 1e6).toFixed(1)} MB`);
    console.log(tableLine([`${round * ROUND_MINUTES}`, ...sizes, session.screen()[1]?.slice(1, 60) ?? '']));
    heaps.push(heapUsed);
  }
  return heaps;
};

const demo = await startDemo({
  nodes: NODES,
  scenario: 'steady',
  speed: 1,
  hasRoutine: true,
  topology: builtinTopology(),
  clock: systemClock,
  random: Math.random,
});
const file = join(demo.directory, 'memory.json');
const [node, ...program] = commandOf(repository);
const probe = ['--expose-gc', '--import', join(import.meta.dirname, 'heap-probe.mjs')];
const heaps = await withCleanup(demo.stop, () =>
  withConsole(
    [node, ...probe, ...program, '--config', demo.configFile],
    { ...SIZE, env: { HEAP_PROBE_FILE: file } },
    (session) => soak(demo, session, file),
  ),
);
const third = Math.floor(heaps.length / 3);
const growth = median(heaps.slice(-third)) / median(heaps.slice(-2 * third, -third));
console.log(`\nThe heap in the last third was ${growth.toFixed(3)} times that in the middle third.`);
process.exit(growth <= TOLERANCE ? 0 : 1);
