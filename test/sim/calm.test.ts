/** A calm node is asked its secondary questions less often, and any sign of a change ends that at once. */
import { expect, it, vi } from 'vitest';
import { downOn, HEALTHY, pattern } from '../helpers/screen-text.ts';
import { openSimulated, type simulate } from './harness/simulated.ts';

const CALM_AFTER_MS = 45_000;

type Simulation = ReturnType<typeof simulate>;

/** How often each node is asked for the state of its processes within the next `ms`. */
const processQuestions = async ({ wires, clock }: Simulation, ms: number) => {
  const before = wires.sent.length;
  await clock.advance(ms);
  const asked = wires.sent.slice(before).filter(({ line }) => line.includes('plasmatop:processes'));
  const on = (name: string): number => asked.filter(({ node }) => node === name).length;
  return { node01: on('node01'), node02: on('node02') };
};

const openCalm = async () => {
  const simulation = await openSimulated({ columns: 80, rows: 24 });
  await simulation.clock.advance(CALM_AFTER_MS);
  return simulation;
};

it('asks secondary questions every 14 s, while the main checks keep their 2 s', async () => {
  const simulation = await openCalm();
  const answers = vi.spyOn(simulation.world, 'response');
  expect(await processQuestions(simulation, 28_000)).toEqual({ node01: 2, node02: 2 });
  expect(answers.mock.calls.filter(([node, service]) => node === 'node01' && service === 'iam')).toHaveLength(
    14,
  );
});

it('shows a stopped unit at once, asks all nodes at full speed, and calms down after the repair', async () => {
  const simulation = await openCalm();
  const { world, screen, clock } = simulation;
  world.request('node02', 'stop', 'k8shost.service');
  await screen.until(pattern`${downOn('K8sHost', 'node02')}`, 5000);
  expect((await processQuestions(simulation, 28_000)).node01).toBeGreaterThan(5);
  world.request('node02', 'start', 'k8shost.service');
  await screen.until(HEALTHY);
  await clock.advance(2 * CALM_AFTER_MS);
  expect((await processQuestions(simulation, 28_000)).node01).toBe(2);
});

it('asks only the node whose page is open at full speed', async () => {
  const simulation = await openCalm();
  await simulation.screen.press('2', 'g', 'enter');
  const { node01, node02 } = await processQuestions(simulation, 28_000);
  expect(node01).toBeGreaterThan(5);
  expect(node02).toBe(2);
});

it('reports a full disk within 30 s, even if it fills just after it was read', async () => {
  const { wires, screen, clock } = await openCalm();
  const reads = () => wires.sent.filter(({ node, line }) => node === 'node02' && line.includes('df ')).length;
  const before = reads();
  await clock.until(() => expect(reads()).toBeGreaterThan(before));
  await clock.advance(100);
  wires.rewrite = (out, { node }) =>
    node === 'node02' ? out.replace(/^(\/dev\/vda1 +\d+) \d+/gmu, '$1 0') : out;
  await screen.until(/100 %|is full/u, 30_000);
});

it('wakes a node on which a unit fails that is not watched', async () => {
  const simulation = await openCalm();
  const unit = 'systemd-networkd-wait-online.service';
  const heals = { by: 'reset-failed' } as const;
  const { world, wires, clock } = simulation;
  world.inject({ kind: 'exits', node: 'node02', unit, code: 1, afterMs: 0, line: 'x', kills: false, heals });
  const snapshots = () =>
    wires.sent.filter(({ node, line }) => node === 'node02' && line.includes('plasmatop:manager')).length;
  const before = snapshots();
  await clock.until(() => expect(snapshots()).toBeGreaterThan(before));
  // The next snapshot of a calm node would be 14 s away.
  world.request('node02', 'restart', unit);
  expect((await processQuestions(simulation, 8000)).node02).toBeGreaterThan(1);
});

it('wakes a node whose check answers slowly once, and leaves the others calm', async () => {
  const simulation = await openCalm();
  simulation.world.inject({ kind: 'slow', node: 'node02', service: 'iam', delayMs: 1200 });
  await simulation.clock.advance(2000);
  simulation.world.clearFaults();
  const { node01, node02 } = await processQuestions(simulation, 28_000);
  expect(node02).toBeGreaterThan(4);
  expect(node01).toBe(2);
});

it('speeds up only the peers of a lost node in a large cluster, and only while the fault is new', async () => {
  const { world, wires, screen, clock } = await openSimulated({ nodes: 12, columns: 80, rows: 24 });
  const fastNodes = async () => {
    const before = wires.sent.length;
    await clock.advance(28_000);
    const asked = wires.sent.slice(before).filter(({ line }) => line.includes('plasmatop:processes'));
    return [...Map.groupBy(asked, ({ node }) => node)]
      .flatMap(([node, all]) => (all.length > 3 ? node : []))
      .toSorted();
  };
  await clock.advance(CALM_AFTER_MS);
  world.inject({ kind: 'vanish', node: 'node02' });
  await screen.until('node02 is unreachable', 10_000);
  expect(await fastNodes()).toEqual(['node01', 'node03', 'node04', 'node05']);
  await clock.advance(200_000);
  expect(await fastNodes()).toEqual([]);

  const answers = vi.spyOn(world, 'response');
  await clock.advance(20_000);
  expect(
    answers.mock.calls.filter(([node, service]) => node === 'node12' && service === 'novanet'),
  ).toHaveLength(10);
  world.request('node12', 'stop', 'k8shost.service');
  await screen.until(/k8shost .*10 of 12/u, 3000);
});
