/** Takes systemd snapshots of the simulated nodes, with the console's real command and parser. */
import type { World } from '../../src/demo/sim/world.ts';
import type { NodeName } from '../../src/model/inventory.ts';
import type { NodeUnits } from '../../src/model/observation.ts';
import type { UnitName } from '../../src/model/topology.ts';
import { parseSnapshot, snapshotCommand } from '../../src/observe/systemd/snapshot.ts';
import { runScriptOn } from '../unit/demo/shells.ts';

const MAX_AGE_MS = 27_000;

/** Like the console, the returned function reads again only after a change, or if its last snapshot is old. */
export const createSnapshotReader = (world: World) => {
  const lastSnapshots = new Map<NodeName, { readonly changes: number; readonly snapshot: NodeUnits }>();
  return (node: NodeName, units: readonly UnitName[], atMs: number): NodeUnits => {
    const last = lastSnapshots.get(node);
    const ageMs = atMs - (last?.snapshot.atMs ?? 0);
    if (last?.changes === world.changes && ageMs < MAX_AGE_MS)
      return { ...last.snapshot, atMs, monotonicMs: (last.snapshot.monotonicMs ?? 0) + ageMs };
    const parsed = parseSnapshot(runScriptOn(world, node, snapshotCommand(units)).out, units, atMs);
    if (!parsed.ok) throw new Error(parsed.detail);
    lastSnapshots.set(node, { changes: world.changes, snapshot: parsed.snapshot });
    return parsed.snapshot;
  };
};
