/** Adds the watched containers of a node to the snapshots of its units. Docker sends no signals, so it is polled. */

import type { Clock } from '../../lib/clock.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import type { NodeShell } from '../collect/shell.ts';
import { unreadableUnit } from '../systemd/unit-facts.ts';
import { createUsageMeter } from '../systemd/usage.ts';
import { containerFacts, containerWithoutDocker, removedContainer } from './container-facts.ts';
import { type Container, type DockerReading, inspectContainers, replacedUnitOf } from './inspect.ts';
import { createUnservedReader } from './listeners.ts';
import { asBeingReplaced, createRedeploymentFilter } from './redeployment.ts';

/** A busy Docker may miss a reading. Its last answer is used for this long, ms. */
const KEEP_MS = 20_000;
/** The time of the boot is computed from two clocks. Smaller changes would only make every snapshot a new one, ms. */
const BOOT_TOLERANCE_MS = 2000;

/** Docker's work grows with the number of containers, so on a healthy node the interval does, too, ms. */
const CALM_INTERVAL_MS = { perContainer: 200, max: 10_000 };

/** A successor that has waited for longer is not about to replace its container, ms. */
const SUCCESSOR_MS = 30_000;

/** `failing` are a node's unhealthy units. `hasFailedCheck`: a check has failed, although its container counts as healthy. */
type NodeHealth = { readonly failing: readonly UnitName[]; readonly hasFailedCheck: boolean };

type Reading = Extract<DockerReading, { readonly kind: 'read' }>;

/** Returns the container of each unit. During a redeployment, that is its successor once it has stopped itself. */
const containersByUnit = ({ containers }: Reading): ReadonlyMap<UnitName, Container> => {
  const byUnit = new Map(containers.map((container) => [container.unit, container]));
  for (const successor of containers) {
    const unit = replacedUnitOf(successor);
    if (unit !== undefined && byUnit.get(unit)?.status !== 'running')
      byUnit.set(unit, { ...successor, unit });
  }
  return byUnit;
};

/** Creates the reader for these containers of one node. */
export const createContainerReader = (
  units: readonly UnitName[],
  clock: Pick<Clock, 'now' | 'monotonic'>,
) => {
  const withUsage = createUsageMeter();
  const acrossRedeployment = createRedeploymentFilter();
  const readUnserved = createUnservedReader();
  /** The containers that did not run at the last reading, and had no successor. */
  let lastDown = '';
  let bootMs = 0;
  let last: { readonly atMs: number; readonly facts: readonly UnitFacts[] } | undefined;
  let successorSearchMs = 0;

  /** Reads the watched containers. If one has just gone down, or may have, all are read to find its successor. */
  const inspect = async (shell: NodeShell, isSuspicious: boolean): Promise<DockerReading> => {
    const downIn = (reading: Reading, statuses: readonly string[]): string => {
      const byUnit = containersByUnit(reading);
      return units.filter((unit) => !statuses.includes(byUnit.get(unit)?.status ?? '')).join();
    };
    const upStatuses = ['running', 'paused', 'restarting', 'created'];
    const named = await inspectContainers(shell, units);
    if (named.kind !== 'read' || (!isSuspicious && downIn(named, upStatuses) === lastDown)) return named;
    const all = await inspectContainers(shell);
    if (all.kind !== 'read') return all;
    // An old container may be missing from the list of all.
    const older = named.containers.filter(({ createdMs = 0 }) =>
      all.containers.every((other) => (other.createdMs ?? 0) > createdMs),
    );
    const reading = { ...all, containers: [...older, ...all.containers] };
    lastDown = downIn(reading, upStatuses);
    return reading;
  };

  const factsIn = async (shell: NodeShell, reading: Reading): Promise<readonly UnitFacts[]> => {
    if (Math.abs(reading.bootMs - bootMs) > BOOT_TOLERANCE_MS) bootMs = reading.bootMs;
    const byUnit = containersByUnit(reading);
    const containers = units.flatMap((unit) => byUnit.get(unit) ?? []);
    const unservedPortOf = await readUnserved(shell, containers, reading.nowMs);
    const replacedUnits = new Set(
      reading.containers
        .filter(({ createdMs = 0 }) => reading.nowMs - createdMs < SUCCESSOR_MS)
        .map(replacedUnitOf),
    );
    return units.map((unit) => {
      const container = byUnit.get(unit);
      if (container === undefined) return removedContainer(unit);
      const facts = containerFacts(container, bootMs, reading.nowMs);
      // Docker calls a container running until it has cleaned up after it, which may take seconds.
      if (isUp(facts) && replacedUnits.has(unit)) return asBeingReplaced(facts);
      const unserved = isUp(facts) ? unservedPortOf(container) : undefined;
      return unserved && facts.container ? { ...facts, container: { ...facts.container, unserved } } : facts;
    });
  };

  const readFacts = async (
    shell: NodeShell,
    { failing, hasFailedCheck }: NodeHealth,
  ): Promise<readonly UnitFacts[]> => {
    const askedMs = clock.now();
    const reading = await inspect(shell, hasFailedCheck);
    const atMs = clock.monotonic();
    if (hasFailedCheck && reading.kind === 'read') successorSearchMs = askedMs;
    if (reading.kind === 'read')
      last = {
        atMs,
        facts: (await factsIn(shell, reading)).map((one) =>
          acrossRedeployment(one, atMs, failing.includes(one.unit)),
        ),
      };
    if (reading.kind === 'stopped') last = { atMs, facts: units.map(containerWithoutDocker) };
    return last !== undefined && atMs - last.atMs < KEEP_MS ? last.facts : units.map(unreadableUnit);
  };

  const calmIntervalMs = Math.min(units.length * CALM_INTERVAL_MS.perContainer, CALM_INTERVAL_MS.max);
  let containers: Pick<NodeUnits, 'units' | 'usage'> = { units: [] };

  /** Resolves with the snapshot that includes the containers. With `mayReuse`, a recent reading will do. Never rejects. */
  return async (
    shell: NodeShell,
    snapshot: NodeUnits,
    health: NodeHealth,
    mayReuse: boolean,
  ): Promise<NodeUnits> => {
    const { atMs, monotonicMs } = snapshot;
    const isRecent = last !== undefined && clock.monotonic() - last.atMs < calmIntervalMs;
    if (!mayReuse || health.failing.length > 0 || health.hasFailedCheck || !isRecent)
      containers = withUsage({ atMs, monotonicMs, units: await readFacts(shell, health) });
    const usage = [...(snapshot.usage ?? []), ...(containers.usage ?? [])];
    return {
      ...snapshot,
      units: [...snapshot.units, ...containers.units],
      successorSearchMs,
      ...(usage.length > 0 && { usage }),
    };
  };
};
