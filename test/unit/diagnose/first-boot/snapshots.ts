/** Gives the snapshots that systemd 252 produced on a node during real boots, and the boot progress from them. */
import { readFileSync } from 'node:fs';
import type { BootEntry, BootProgress } from '../../../../src/diagnose/first-boot/boot-types.ts';
import { bootProgress } from '../../../../src/diagnose/first-boot/progress.ts';
import type { NodeUnits, UnitFacts } from '../../../../src/model/observation.ts';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';
import { evaluateWorld, withObservations, worldWithNodes } from '../world.ts';

export const recordedUnits = (name: string): UnitFacts[] =>
  parseShow(readFileSync(new URL(`../../../fixtures/systemd/${name}`, import.meta.url), 'utf8'));

/** The node's clock at each of the twelve snapshots of a first boot, s. */
const CLOCKS = [1342, 1344, 1349, 1351, 1353.4, 1355.5, 1357.6, 1359.7, 1361.8, 1364, 1366, 1368];

/** The n-th snapshot (1 to 12) of a real first boot, during which novanet's start job was cancelled by hand. */
export const firstBootSnapshot = (n: number): Omit<NodeUnits, 'atMs'> => ({
  monotonicMs: (CLOCKS[n - 1] ?? 0) * 1000,
  systemState: 'starting',
  units: recordedUnits(`firstboot-show-${String(n).padStart(2, '0')}.out`),
});

/** The boot progress of a cluster with these new snapshots, one for each node; undefined: no snapshot. */
export const progressOf = (...polls: readonly (Omit<NodeUnits, 'atMs'> | undefined)[]): BootProgress => {
  const world = worldWithNodes(polls.length);
  const facts = withObservations(
    world,
    polls.flatMap((snapshot, index) => {
      const node = world.inventory.nodes[index]?.name ?? '';
      return snapshot === undefined
        ? []
        : [{ kind: 'units' as const, node, snapshot: { ...snapshot, atMs: world.nowMs } }];
    }),
  );
  return bootProgress(evaluateWorld(facts));
};

export const entryOf = (progress: BootProgress, name: string, node = 0): BootEntry => {
  const found = progress.nodes[node]?.entries.find((entry) => entry.name === name);
  if (found === undefined) throw new Error(`no entry ${name}`);
  return found;
};

/** The name and state of every entry of a node, in order, such as "chainfire starting". */
export const statesOf = (progress: BootProgress, node = 0): string[] =>
  (progress.nodes[node]?.entries ?? []).map((entry) => `${entry.name} ${entry.state}`);
