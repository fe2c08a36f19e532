/** The numbers of the demo, read as the console reads them. */
import { describe, expect, it } from 'vitest';
import type { World } from '../../../../src/demo/sim/world.ts';
import { run } from '../shells.ts';
import { bodyOf, nodeNames, worldOf } from '../worlds.ts';

const POLL_MS = 2000;
const POLLS = 600;

const printed = (command: string, pattern: RegExp) => (world: World, node: string) =>
  Number(pattern.exec(run(world, node, command).out)?.[1]);

describe.each([
  ['the load', printed('cat /proc/loadavg', /^(\S+)/u), 0.01, 2],
  ['available memory', printed('cat /proc/meminfo', /MemAvailable: +(\d+)/u), 2e6, 7e6],
  ['free disk space', printed('df', /vda1 +\d+ +(\d+)/u), 12e6, 35e6],
  [
    'the number of VMs',
    (world: World, node: string) => Number(bodyOf(world, node, 'plasmavmc').vms_running),
    20,
    70,
  ],
])('%s in the demo', (_, read, low, high) => {
  const series = (node: string): number[] => {
    const world = worldOf('steady');
    return Array.from({ length: POLLS }, (_value, poll) => {
      world.advance(poll * POLL_MS);
      return read(world, node);
    });
  };

  it('moves, but seldom, and the same way in each run', () => {
    const values = series('node01');
    const changes = values.filter((value, poll) => poll > 0 && value !== values[poll - 1]);
    expect(changes.length).toBeGreaterThan(1);
    expect(changes.length).toBeLessThan(POLLS / 10);
    expect(series('node01')).toEqual(values);
  });

  it('differs between nodes, and is healthy on all', () => {
    const world = worldOf('steady', { nodes: 12 });
    const values = nodeNames(12).map((node) => read(world, node));
    expect(new Set(values.slice(0, 3)).size).toBe(3);
    expect(Math.min(...values)).toBeGreaterThan(low);
    expect(Math.max(...values)).toBeLessThan(high);
  });
});
