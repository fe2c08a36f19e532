/**
 * Tests adaptive polling: a stable node gets its secondary queries (processes, disks) less often, and any sign of a
 * change restores the full rate. The whole program runs against the simulated demo cluster in virtual time.
 */
import { expect, it, vi } from 'vitest';
import { downOn, HEALTHY, pattern } from '../helpers/screen-text.ts';
import { openSimulated, type simulate } from './harness/simulated.ts';

const TWO_SLOW_INTERVALS_MS = 2 * 14_000;

const STABLE_AFTER_MS = 45_000;

type Simulation = ReturnType<typeof simulate>;

/** How often each node is asked for the state of its processes within the next `ms`. */
const countProcessQueries = async ({ fakeSsh, clock }: Simulation, ms: number) => {
  const before = fakeSsh.sent.length;
  await clock.advance(ms);
  const queries = fakeSsh.sent.slice(before).filter(({ line }) => line.includes('plasmatop:processes'));
  const countOn = (name: string): number => queries.filter(({ node }) => node === name).length;
  return { node01: countOn('node01'), node02: countOn('node02') };
};

const openStableCluster = async () => {
  const simulation = await openSimulated({ columns: 80, rows: 24 });
  await simulation.clock.advance(STABLE_AFTER_MS);
  return simulation;
};

it('queries the processes of a stable node every 14 s, while health checks still run every 2 s', async () => {
  const simulation = await openStableCluster();
  const responseSpy = vi.spyOn(simulation.world, 'response');
  expect(await countProcessQueries(simulation, TWO_SLOW_INTERVALS_MS)).toEqual({ node01: 2, node02: 2 });
  expect(
    responseSpy.mock.calls.filter(([node, service]) => node === 'node01' && service === 'iam'),
  ).toHaveLength(14);
});

it('polls the other nodes at the full rate while a unit is stopped, and slows down again after its repair', async () => {
  const simulation = await openStableCluster();
  const { world, screen, clock } = simulation;
  world.request('node02', 'stop', 'k8shost.service');
  await screen.until(pattern`${downOn('K8sHost', 'node02')}`, 5000);
  expect((await countProcessQueries(simulation, TWO_SLOW_INTERVALS_MS)).node01).toBeGreaterThan(5);
  world.request('node02', 'start', 'k8shost.service');
  await screen.until(HEALTHY);
  await clock.advance(2 * STABLE_AFTER_MS);
  expect((await countProcessQueries(simulation, TWO_SLOW_INTERVALS_MS)).node01).toBe(2);
});

it('polls the processes of a node at the fast rate while its detail page is open, and keeps other nodes at the slow rate', async () => {
  const simulation = await openStableCluster();
  await simulation.screen.press('2', 'g', 'enter');
  const { node01, node02 } = await countProcessQueries(simulation, TWO_SLOW_INTERVALS_MS);
  expect(node01).toBeGreaterThan(5);
  expect(node02).toBe(2);
});

it('reports a full disk within 30 s, even if it fills just after it was read', async () => {
  const { fakeSsh, screen, clock } = await openStableCluster();
  const diskReadCount = () =>
    fakeSsh.sent.filter(({ node, line }) => node === 'node02' && line.includes('df ')).length;
  const before = diskReadCount();
  await clock.until(() => expect(diskReadCount()).toBeGreaterThan(before));
  await clock.advance(100);
  fakeSsh.rewrite = (out, { node }) =>
    node === 'node02' ? out.replace(/^(\/dev\/vda1 +\d+) \d+/gmu, '$1 0') : out;
  await screen.until(/100 %|is full/u, 30_000);
});

it('resumes fast polling of a node when an unwatched unit fails on it', async () => {
  const simulation = await openStableCluster();
  const unit = 'systemd-networkd-wait-online.service';
  const heals = { by: 'reset-failed' } as const;
  const { world, fakeSsh, clock } = simulation;
  world.inject({ kind: 'exits', node: 'node02', unit, code: 1, afterMs: 0, line: 'x', kills: false, heals });
  const snapshotCount = () =>
    fakeSsh.sent.filter(({ node, line }) => node === 'node02' && line.includes('plasmatop:manager')).length;
  const before = snapshotCount();
  await clock.until(() => expect(snapshotCount()).toBeGreaterThan(before));
  // The next snapshot of a stable node would be 14 s away.
  world.request('node02', 'restart', unit);
  expect((await countProcessQueries(simulation, 8000)).node02).toBeGreaterThan(1);
});

it('one slow health check returns its node to the fast polling rate, while other nodes stay at the slow rate', async () => {
  const simulation = await openStableCluster();
  simulation.world.inject({ kind: 'slow', node: 'node02', service: 'iam', delayMs: 1200 });
  await simulation.clock.advance(2000);
  simulation.world.clearFaults();
  const { node01, node02 } = await countProcessQueries(simulation, TWO_SLOW_INTERVALS_MS);
  expect(node02).toBeGreaterThan(4);
  expect(node01).toBe(2);
});

it('speeds up polling only for the peers of a lost node in a large cluster, and only while the fault is new', async () => {
  const { world, fakeSsh, screen, clock } = await openSimulated({ nodes: 12, columns: 80, rows: 24 });
  const fastNodes = async () => {
    const before = fakeSsh.sent.length;
    await clock.advance(TWO_SLOW_INTERVALS_MS);
    const queries = fakeSsh.sent.slice(before).filter(({ line }) => line.includes('plasmatop:processes'));
    return [...Map.groupBy(queries, ({ node }) => node)]
      .flatMap(([node, all]) => (all.length > 3 ? node : []))
      .toSorted();
  };
  await clock.advance(STABLE_AFTER_MS);
  world.inject({ kind: 'vanish', node: 'node02' });
  await screen.until('node02 is unreachable', 10_000);
  expect(await fastNodes()).toEqual(['node01', 'node03', 'node04', 'node05']);
  await clock.advance(200_000);
  expect(await fastNodes()).toEqual([]);

  const responseSpy = vi.spyOn(world, 'response');
  await clock.advance(20_000);
  expect(
    responseSpy.mock.calls.filter(([node, service]) => node === 'node12' && service === 'novanet'),
  ).toHaveLength(10);
  world.request('node12', 'stop', 'k8shost.service');
  await screen.until(/k8shost .*10 of 12/u, 3000);
});
