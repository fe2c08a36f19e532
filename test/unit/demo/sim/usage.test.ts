/** Tests the load, memory, disk and VM figures that the demo's simulated nodes report. */

import { describe, expect, it } from 'vitest';
import type { World } from '../../../../src/demo/sim/world.ts';
import { runScriptOn } from '../shells.ts';
import { healthBodyOf, nodeNames, simulatedWorld } from '../worlds.ts';

const POLL_MS = 2000;
const POLLS = 600;

/** Returns a function that runs a command on a node, and extracts a number from its output. */
const numberFromCommand = (command: string, pattern: RegExp) => (world: World, node: string) =>
  Number(pattern.exec(runScriptOn(world, node, command).out)?.[1]);

describe.each([
  ['the load', numberFromCommand('cat /proc/loadavg', /^(\S+)/u), 0.01, 2],
  ['available memory', numberFromCommand('cat /proc/meminfo', /MemAvailable: +(\d+)/u), 2e6, 7e6],
  ['free disk space', numberFromCommand('df', /vda1 +\d+ +(\d+)/u), 12e6, 35e6],
  [
    'the number of VMs',
    (world: World, node: string) => Number(healthBodyOf(world, node, 'plasmavmc').vms_running),
    20,
    70,
  ],
])('%s in the demo', (_, read, low, high) => {
  const series = (node: string): number[] => {
    const world = simulatedWorld('steady');
    return Array.from({ length: POLLS }, (_value, poll) => {
      world.advance(poll * POLL_MS);
      return read(world, node);
    });
  };

  it('a simulated usage figure changes in fewer than one poll in ten, and follows the same series in every run', () => {
    const values = series('node01');
    const changes = values.filter((value, poll) => poll > 0 && value !== values[poll - 1]);
    expect(changes.length).toBeGreaterThan(1);
    expect(changes.length).toBeLessThan(POLLS / 10);
    expect(series('node01')).toEqual(values);
  });

  it('a simulated usage figure differs between nodes and stays in a healthy range', () => {
    const world = simulatedWorld('steady', { nodes: 12 });
    const values = nodeNames(12).map((node) => read(world, node));
    expect(new Set(values.slice(0, 3)).size).toBe(3);
    expect(Math.min(...values)).toBeGreaterThan(low);
    expect(Math.max(...values)).toBeLessThan(high);
  });
});
