/**
 * Describes the cluster managers: programs that decide on which node a unit runs, and start and stop it. Also lists the
 * units whose stop ends containers or virtual machines. Pure.
 */

import type { ManagerName, NodeUnits } from './observation.ts';
import type { UnitName } from './topology.ts';
import { isDownForGood, unitIn } from './unit-state.ts';

type Manager = {
  /** The manager's own units. */
  readonly units: readonly UnitName[];
  /** Other units that the manager depends on. */
  readonly supportingUnits?: readonly UnitName[];
  /** The manager's drop-in in `/run/systemd/system/UNIT.d`. Without one, nothing proves which units it places. */
  readonly dropIn?: string;
  /** The command that shows the manager's decisions to an operator. */
  readonly status: string;
};

export const MANAGERS: Readonly<Record<ManagerName, Manager>> = {
  // Pacemaker writes the drop-in before a start, and removes it before a stop (lib/services/systemd.c).
  Pacemaker: {
    units: ['pacemaker.service', 'pacemaker_remote.service'],
    supportingUnits: ['corosync.service'],
    dropIn: '50-pacemaker.conf',
    status: 'crm_mon -1rf',
  },
  // See drbd-reactor.promoter(5).
  'drbd-reactor': {
    units: ['drbd-reactor.service'],
    dropIn: 'reactor.conf',
    status: 'drbd-reactorctl status',
  },
  // Keepalived's notify scripts may start anything.
  Keepalived: { units: ['keepalived.service'], status: 'journalctl -u keepalived' },
};

export const MANAGER_NAMES = Object.keys(MANAGERS) as readonly ManagerName[];

/** The manager whose drop-in is among the `DropInPaths` of a unit; usually undefined. */
export const managerByDropIns = (paths = ''): ManagerName | undefined => {
  const files = paths
    .split(' ')
    .flatMap((path) => (path.startsWith('/run/systemd/system/') ? path.split('/').slice(-1) : []));
  return MANAGER_NAMES.find((name) => files.some((file) => file === MANAGERS[name].dropIn));
};

/** Whether the manager runs on the node, or is about to; undefined if its unit is not watched there. */
export const runsManager = (snapshot: NodeUnits | undefined, name: ManagerName): boolean | undefined => {
  const units = MANAGERS[name].units.flatMap((unit) => unitIn(snapshot, unit) ?? []);
  return units.length === 0 ? undefined : !units.every(isDownForGood);
};

/** The first manager that is watched on the node. Callers may guess that it places the node's disabled units. */
export const managerOn = (snapshot: NodeUnits | undefined): ManagerName | undefined =>
  MANAGER_NAMES.find((name) => runsManager(snapshot, name) !== undefined);

/**
 * The units whose stop ends containers or virtual machines outside their own cgroup, each with the pattern of those
 * workloads' scopes. No setting reveals this: containerd has `Delegate=` like Docker, but its containers outlive it.
 */
export const WORKLOAD_SCOPES: ReadonlyMap<UnitName, string> = new Map([
  ['docker.service', 'docker-*.scope'],
  ['podman-restart.service', 'libpod-*.scope'],
  ['libvirt-guests.service', 'machine-qemu*.scope'],
]);
