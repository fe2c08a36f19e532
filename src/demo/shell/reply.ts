/**
 * Defines the context of a command on a simulated node, and its reply: all output at once, or parts of it over time.
 */

import type { NodeName } from '../../model/inventory.ts';
import { isUnitGlob, matchesUnitPattern } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import type { Manager } from '../sim/manager.ts';
import type { Polkit } from '../sim/scenarios.ts';
import type { World } from '../sim/world.ts';

/** The text since the last poll. A `code` means that the command has ended. */
export type Output = { readonly out: string; readonly err: string; readonly code?: number };

export type Reply =
  | { readonly kind: 'done'; readonly out: string; readonly err: string; readonly code: number }
  /** Polled whenever the world has changed, until it gives a code. */
  | { readonly kind: 'pending'; readonly poll: () => Output };

/** The node and the account for which a command runs. */
export type Shell = {
  readonly world: World;
  readonly node: NodeName;
  readonly manager: Manager;
  /** The account that is logged in. */
  readonly user: string;
  /** Wall time, ms since the epoch, of a world time. */
  readonly wallMs: (worldMs: number) => number;
};

export const done = (out: string, code = 0): Reply => ({ kind: 'done', out, err: '', code });
export const failed = (err: string, code: number, out = ''): Reply => ({ kind: 'done', out, err, code });

/** Ends a command with exit code 1. The message goes to stderr. */
export class UsageError extends Error {}

/** `chainfire` means chainfire.service, as systemctl reads it. */
export const unitName = (name: string): UnitName =>
  /\.(?:service|target|socket|mount|timer|path|slice|scope)$/u.test(name) ? name : `${name}.service`;

/** The node's monotonic clock at a world time, ms. The kernel took 1.8 s before systemd began. */
export const monotonicMs = (manager: Manager, worldMs: number): number => worldMs - manager.bootAtMs + 1800;

/** The monotonic clock in whole µs, as systemd reports it; 0 for an event that has never happened. */
export const monotonicUs = (manager: Manager, worldMs: number | undefined): number =>
  worldMs === undefined ? 0 : Math.round(monotonicMs(manager, worldMs) * 1000);

/** `Mon 2026-11-23 09:38:37 UTC`. */
export const systemdDate = (wallMs: number): string => {
  const iso = new Date(wallMs).toISOString();
  return `${new Date(wallMs).toUTCString().slice(0, 3)} ${iso.slice(0, 10)} ${iso.slice(11, 19)} UTC`;
};

/** Expands each pattern, such as `worker@*.service`, to the loaded units that match it. */
export const loadedUnits = ({ manager }: Shell, names: readonly UnitName[]): readonly UnitName[] =>
  names.flatMap((name) =>
    isUnitGlob(name)
      ? manager
          .units()
          .flatMap(({ definition }) => (matchesUnitPattern(name, definition.name) ? [definition.name] : []))
      : [name],
  );

/** systemd allows root everything. Other accounts are subject to polkit. */
export const isRoot = ({ user }: Shell): boolean => user === 'root';

export const polkitOf = ({ world, node }: Shell): Polkit => world.scenario.polkit?.get(node) ?? 'open';
