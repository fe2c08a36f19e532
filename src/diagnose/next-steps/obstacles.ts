/**
 * Finds what a restart does not fix, and puts it before the restart: the unit's last log lines name it, or systemd has
 * already restarted the unit in vain.
 */

import { targetName } from '../../model/actions/action-name.ts';
import type { Cluster, ClusterFacts } from '../../model/cluster.ts';
import type { DiskFault, HostReadings } from '../../model/host.ts';
import type { NodeName } from '../../model/inventory.ts';
import { unitOn } from '../../model/lookup.ts';
import { reachedLimit } from '../../model/memory-limit.ts';
import type { LogLine, UnitFacts, UnitMemory } from '../../model/observation.ts';
import type { Reason } from '../../model/reason.ts';
import { plural } from '../../model/text/durations.ts';
import type { UnitName } from '../../model/topology.ts';
import {
  exitedWithError,
  hasFailed,
  hasTimedOut,
  hitStartLimit,
  isActivating,
  isBetweenTries,
  isInactive,
  lackedDependency,
  ranOutOfMemory,
  unitIn,
} from '../../model/unit.ts';
import { clockFaultsOf, commonClockMs, usedUpDisks } from '../health/host-faults.ts';
import { knownError, type Obstacle, setupError } from '../logs/known-errors.ts';
import { hasWorked, linesOfFailure } from '../logs/runs.ts';
import { hostFaultText } from '../reasons/host-text.ts';
import { resultText } from '../reasons/unit-end.ts';
import { type Proposal, proposedUnit } from './proposal.ts';

/** After this many failed starts in a row systemd gives up by default (`StartLimitBurst=`). */
const STARTS_IN_VAIN = 5;
/** A process logs what ends it shortly before its end, though it may say much about how it ends. */
const LAST_LINES = 8;
const LAST_MS = 1000;

const lastOf = (lines: readonly LogLine[]): readonly LogLine[] => {
  const endMs = lines.at(-1)?.atMs ?? 0;
  return lines.filter(({ atMs }, at) => at >= lines.length - LAST_LINES || atMs > endMs - LAST_MS);
};

/** A program that has worked for long logs errors about its clients, too: also about the connections of a check. */
const RECENT_MS = 30_000;
const ENDED = /Main process exited/u;

/** The lines that may say why a unit has ended. One that hung was ended long after its last words. */
const lastWords = (unit: UnitFacts, lines: readonly LogLine[]): readonly LogLine[] => {
  const own = lastOf(linesOfFailure(unit, lines));
  const run = own.at(-1)?.invocation;
  const end = lines.find(
    ({ from, invocation, text }) => from === 'systemd' && invocation === run && ENDED.test(text),
  );
  if (end === undefined || !hasWorked(unit) || hasTimedOut(unit)) return own;
  return own.filter(({ atMs }) => atMs > end.atMs - RECENT_MS);
};

/** Another start does not help a unit that needs more memory than it gets. */
const memoryFirst = (memory: UnitMemory | undefined): string => {
  const reached = reachedLimit(memory);
  if (reached !== undefined) {
    return reached.slice === undefined ? 'raise MemoryMax=' : `raise MemoryMax= of ${reached.slice}`;
  }
  // Until systemd 255, nothing tells which of the two was used up.
  const isOpen = memory?.limit !== undefined && memory.peak === undefined;
  return isOpen
    ? 'raise MemoryMax=, or free memory on its node'
    : 'free memory on its node (ps aux --sort -rss)';
};

const HOST_FIRST: Readonly<Record<DiskFault['kind'], (mount: string) => string>> = {
  full: (mount) => `free space on ${mount}`,
  'no-inodes': (mount) => `delete small files on ${mount}`,
  'read-only': (mount) => `make ${mount} writable (dmesg, fsck)`,
  filling: (mount) => `free space on ${mount}`,
};

const diskFirst = (fault: DiskFault): Obstacle => ({
  why: hostFaultText(fault),
  first: HOST_FIRST[fault.kind](fault.mount),
});

/** With less, hardly any certificate is refused. */
const REFUSED_CLOCK_MS = 60_000;

/** By a wrong clock, good certificates are not valid yet, or no longer. */
const wrongClock = (host: HostReadings, hosts: Iterable<HostReadings>): Obstacle | undefined => {
  const { atMs } = host.now;
  const [fault] = clockFaultsOf(host, commonClockMs(hosts, atMs), atMs);
  return fault === undefined || Math.abs(fault.ms) < REFUSED_CLOCK_MS
    ? undefined
    : { why: hostFaultText(fault), first: 'correct the clock of its node (timedatectl)' };
};

/**
 * What the log of its last run, or an exit code of systemd itself, tells in plain words about a unit that failed;
 * undefined if it is not a known error. `host`: tells which disk is full. `hosts`: tell whether its clock is right.
 */
export const knownFailure = (
  unit: UnitFacts,
  lines: readonly LogLine[],
  host?: HostReadings,
  hosts: Iterable<HostReadings> = [],
): Obstacle | undefined => {
  const { exitCode = 0, exitHow = 1 } = unit;
  const hasExited = exitedWithError(unit) || (hitStartLimit(unit) && exitHow === 1);
  const found = (hasExited ? setupError(exitCode) : undefined) ?? knownError(lastWords(unit, lines));
  if (found?.ask === undefined || host === undefined) return found;
  if (found.ask === 'clock') return wrongClock(host, hosts) ?? found;
  const [disk, ...others] = usedUpDisks(host.now);
  return disk === undefined || others.length > 0 ? found : diskFirst(disk);
};

/** The obstacle that keeps a unit down; undefined when another start may help. */
export const obstacleOf = (
  unit: UnitFacts,
  lines: readonly LogLine[],
  host?: HostReadings,
  hosts: Iterable<HostReadings> = [],
): Obstacle | undefined => {
  if (!hasFailed(unit) && !isBetweenTries(unit)) return undefined;
  if (ranOutOfMemory(unit)) {
    return { why: `it was ${resultText(unit)}`, first: memoryFirst(unit.memory) };
  }
  const known = knownFailure(unit, lines, host, hosts);
  if (known !== undefined) return known;
  const { restarts = 0 } = unit;
  if (restarts < STARTS_IN_VAIN || hasWorked(unit)) return undefined;
  const how = hitStartLimit(unit) ? '' : resultText(unit);
  return {
    why: `${restarts + 1} starts by systemd failed${how === '' ? '' : `, ${how}`}`,
    first: 'read its log',
  };
};

/** A disk on which a service cannot write; undefined if that is not what ails it. */
export const diskObstacle = (reason: Reason | undefined): Obstacle | undefined =>
  reason?.kind === 'host' ? diskFirst(reason.fault) : undefined;

const DROPPED = /^Dependency failed for |failed with result 'dependency'/u;

/**
 * Why systemd did not even try to start a unit: something that it requires, such as the mount of its disk, did not
 * start. `systemctl show` reports such a unit as stopped, and every start of it ends in the same way.
 */
export const missingUnit = (
  facts: Pick<ClusterFacts, 'units' | 'pushed' | 'hosts'>,
  node: NodeName,
  name: UnitName,
): Obstacle | undefined => {
  const unit = unitIn(facts.units.get(node), name);
  const { logs, jobEnds } = facts.pushed.get(node) ?? {};
  const said = logs?.get(name)?.findLast(({ from }) => from === 'systemd')?.text ?? '';
  const isDropped = lackedDependency(jobEnds?.get(name)) || DROPPED.test(said);
  if (!isInactive(unit) || !isDropped) return undefined;
  const failed = facts.hosts.get(node)?.now.failedUnits ?? [];
  const [mount, ...others] = failed.filter((one) => one.endsWith('.mount'));
  return mount === undefined || others.length > 0
    ? {
        why: 'a unit that it requires did not start',
        first: 'start what it requires (systemctl list-dependencies)',
      }
    : {
        // systemd does not say what it was.
        why: `a requirement failed, perhaps ${mount}`,
        first: `repair ${mount} (systemctl status)`,
      };
};

/** What keeps a unit of a node down, whether systemd has tried to start it or not. */
export const obstacleOn = (
  facts: Pick<ClusterFacts, 'units' | 'pushed' | 'hosts'>,
  node: NodeName,
  name: UnitName,
): Obstacle | undefined => {
  const unit = unitIn(facts.units.get(node), name);
  const lines = facts.pushed.get(node)?.logs.get(name) ?? [];
  return (
    (unit && obstacleOf(unit, lines, facts.hosts.get(node), facts.hosts.values())) ??
    missingUnit(facts, node, name)
  );
};

type Held = { readonly one: Proposal; readonly obstacle: Obstacle; readonly isTried: boolean };

const heldBy = (cluster: Cluster, one: Proposal): Held | undefined => {
  const [node = ''] = one.nodes;
  const unit = proposedUnit(cluster, one);
  const disk = diskObstacle(one.brings[0]?.reason);
  const obstacle = disk ?? (unit === undefined ? undefined : obstacleOn(cluster.facts, node, unit));
  if (obstacle === undefined) return undefined;
  return { one, obstacle, isTried: isActivating(unitOn(cluster, node, unit ?? '')) };
};

const nameOf = ({ action }: Proposal): string => (action === undefined ? '' : targetName(action.target));

/** Puts each obstacle once before the reruns that it holds up. Where systemd keeps restarting a unit by itself, no rerun is needed. */
export const withObstacles = (cluster: Cluster, reruns: readonly Proposal[]): readonly Proposal[] => {
  const held = reruns.flatMap((one) => heldBy(cluster, one) ?? []);
  const first = [...Map.groupBy(held, ({ obstacle }) => obstacle.first)].flatMap(
    ([words, found]): Proposal[] => {
      const [{ one, obstacle } = {}] = found;
      if (one === undefined || obstacle === undefined) return [];
      const more = found.length === 1 ? '' : ` and ${plural(found.length - 1, 'other')}`;
      return [
        {
          id: `first ${one.id}`,
          cause: one.cause,
          ...(one.action && { about: one.action.target }),
          words: `${words}: ${nameOf(one)}${more}`,
          why: obstacle.why,
          lastResort: false,
          nodes: found.flatMap((each) => each.one.nodes),
          place: Math.min(...found.map((each) => each.one.place)) - 0.01,
          brings: found.flatMap((each) => (each.isTried ? each.one.brings : [])),
        },
      ];
    },
  );
  const tried = new Set(held.flatMap(({ one, isTried }) => (isTried ? [one] : [])));
  return [...first, ...reruns.filter((one) => !tried.has(one))];
};
