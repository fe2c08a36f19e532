/** Compares the boot progress, second by second, with the real end of a simulated first boot. */
import { describe, expect, test } from 'vitest';
import type { BootProgress } from '../../../src/diagnose/first-boot/boot-types.ts';
import { bootProgress } from '../../../src/diagnose/first-boot/progress.ts';
import { watchBoot } from '../../helpers/boot-cluster.ts';

type Moment = { readonly atMs: number; readonly progress: BootProgress };

const progressEachSecond = (options: Parameters<typeof watchBoot>[0], untilMs: number): Moment[] => {
  const boot = watchBoot(options);
  const moments: Moment[] = [];
  for (let atMs = 1000; atMs <= untilMs; atMs += 1000) {
    boot.advanceTo(atMs);
    moments.push({ atMs, progress: bootProgress(boot.store.getState().cluster) });
  }
  return moments;
};

describe.each([
  { nodes: 1, seed: 3 },
  { nodes: 3, seed: 1 },
  { nodes: 3, seed: 2 },
  { nodes: 7, seed: 5 },
])('a boot of $nodes nodes, seed $seed', (options) => {
  const moments = progressEachSecond(options, 80_000);
  const readyMoment = moments.find(({ progress }) => progress.phase === 'ready');
  const readyAtMs = readyMoment?.atMs ?? 0;
  const momentsBeforeReady = moments.filter(({ atMs }) => atMs < readyAtMs);

  test('a boot without faults reaches the phase "ready" and stays in that phase', () => {
    expect(readyAtMs).toBeGreaterThan(40_000);
    for (const { progress } of moments.filter(({ atMs }) => atMs >= readyAtMs)) {
      expect(progress).toMatchObject({ phase: 'ready', done: progress.total });
      // The nodes begin to boot within the first five seconds of the simulation.
      expect(Math.abs((progress.tookMs ?? 0) - readyAtMs)).toBeLessThan(3000);
    }
  });

  test('during a boot without faults, the count of finished steps never falls, and no step is failed, late or not-started', () => {
    let done = 0;
    for (const { progress } of moments) {
      expect(progress.done).toBeGreaterThanOrEqual(done);
      done = progress.done;
      const states = progress.nodes.flatMap((node) => node.entries.map((entry) => entry.state));
      expect(states).not.toContain('failed');
      expect(states).not.toContain('late');
      expect(states).not.toContain('not-started');
    }
  });

  test('the boot steps begin in the documented order on every node', () => {
    for (const { entries } of readyMoment?.progress.nodes ?? []) {
      const begin = (name: string): number => entries.find((entry) => entry.name === name)?.beginMs ?? -1;
      const chain = entries.filter((entry) => entry.inChain && entry.name !== 'flaredb');
      const begins = chain.map((entry) => entry.beginMs ?? -1);
      expect(begins).toEqual(begins.toSorted((a, b) => a - b));
      if (begin('flaredb') >= 0) expect(begin('flaredb')).toBeGreaterThanOrEqual(begin('chainfire'));
      expect(begin('k8shost')).toBeGreaterThan(begin('plasmavmc'));
    }
  });

  test('after the first third of a boot, the estimated remaining time is accurate to within 20 % or 3 s', () => {
    for (const { atMs, progress } of momentsBeforeReady.filter((moment) => moment.atMs >= readyAtMs / 3)) {
      const leftMs = readyAtMs - atMs;
      // Snapshots are one second apart, so no estimate can be more precise.
      expect(Math.abs((progress.etaMs ?? Infinity) - leftMs), `at ${atMs}`).toBeLessThan(
        Math.max(0.2 * leftMs, 3000),
      );
    }
  });

  test('during a boot, the progress always names a starting or waiting unit as the cause of the delay', () => {
    for (const { progress } of momentsBeforeReady.filter((moment) => moment.progress.phase === 'booting')) {
      const { node, unit } = progress.heldBy ?? {};
      const blockingEntry = progress.nodes
        .find((one) => one.node === node)
        ?.entries.find((one) => one.unit === unit);
      expect(blockingEntry?.state).toMatch(/starting|waiting/u);
    }
  });
});

test('a failed join step holds its node back, and the boot has no estimated end', () => {
  const moments = progressEachSecond({ scenario: 'join-failure' }, 60_000);
  const last = moments.at(-1)?.progress;
  expect(last?.phase).not.toBe('ready');
  expect(last?.etaMs).toBeUndefined();
  expect(last?.heldBy?.message).toMatch(
    /^flaredb-cluster-join on node03: exit 1, \d restarts, next try in \d s$/u,
  );
  expect(last?.nodes.map((node) => node.blockingEntry?.name)).toEqual([
    undefined,
    undefined,
    'flaredb-cluster-join',
  ]);
});

test('the boot progress of a cluster that has been up for days is complete, and marked as long past', () => {
  const boot = watchBoot({ scenario: 'steady' });
  boot.advanceTo(1000);
  const progress = bootProgress(boot.store.getState().cluster);
  expect(progress).toMatchObject({ phase: 'ready', isLongPast: true });
  expect(progress.done).toBe(progress.total);
});
