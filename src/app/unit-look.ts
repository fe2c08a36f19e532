/** Polls a node's systemd regularly. */

import type { Clock } from '../lib/clock.ts';
import type { ClusterNode } from '../model/inventory.ts';
import type { LinkState, Observation, UnitFacts } from '../model/observation.ts';
import { isUserUnit } from '../model/topology/user-units.ts';
import type { UnitName } from '../model/topology.ts';
import type { PollTask } from '../observe/poll/poller.ts';
import type { Link } from '../observe/ssh/types.ts';
import { createCommandQuestion } from '../observe/systemd/failed-command.ts';
import { instancesIn } from '../observe/systemd/instances.ts';
import { createMemoryQuestion } from '../observe/systemd/memory.ts';
import { takeSnapshot } from '../observe/systemd/systemd.ts';
import { triggerNames } from '../observe/systemd/triggers.ts';

export type UnitSnapshot = {
  readonly clock: Clock;
  readonly observe: (observation: Observation) => void;
  readonly onMoved: (units: ReadonlySet<UnitName>) => void;
  /** Called for the first snapshot. */
  readonly onFirst: () => void;
  /** Called when unit files were changed on the node's disk or reloaded by its systemd. */
  readonly onReloaded: () => void;
  /** The units that do not do their work, whatever systemd says of them. */
  readonly unwell: () => ReadonlySet<UnitName>;
};

/** Creates the task. It reports a snapshot or, as the state of the node's link, why there is none. */
export const unitPoll = (
  node: ClusterNode,
  link: Link,
  units: readonly UnitName[],
  { clock, observe, onMoved, onFirst, onReloaded, unwell }: UnitSnapshot,
): PollTask['run'] => {
  let before: ReadonlyMap<UnitName, string> | undefined;
  let stale: string | undefined;
  let triggers: readonly UnitName[] = [];
  let instances: readonly UnitName[] = [];
  const memory = createMemoryQuestion(link, clock);
  const commands = createCommandQuestion(link);
  // Set while the connection is up but systemd does not answer over it; this is also reported as a failure of the link.
  let withoutData = false;
  // A single timeout is not reported: systemd is asked again first.
  let late = false;
  return async (signal) => {
    const seen = await takeSnapshot(link, units, {
      ...{ clock, signal, isRepeated: true, triggers, instances },
    });
    if (signal.aborted) return false;
    if (seen.ok) {
      late = false;
      triggers = triggerNames(seen.snapshot.units.filter(({ unit }) => !isUserUnit(unit)));
      instances = instancesIn(seen.snapshot.units, units);
      const isKilled = ({ result }: UnitFacts): boolean => result === 'oom-kill';
      // Their reasons name the limit and the command from the start.
      await Promise.all([
        memory.ask(seen.snapshot.units.filter(isKilled), signal),
        commands.ask(seen.snapshot.units, signal),
      ]);
      if (signal.aborted) return false;
      const ill = unwell();
      const complete = seen.snapshot.units.map((unit) =>
        commands.complete(isKilled(unit) || ill.has(unit.unit) ? memory.complete(unit) : unit),
      );
      observe({ kind: 'units', node: node.name, snapshot: { ...seen.snapshot, units: complete } });
      const now = new Map(
        seen.snapshot.units.map(({ unit, active, sub, invocation }) => [
          unit,
          `${active} ${sub} ${invocation}`,
        ]),
      );
      const moved = [...now].filter(([unit, after]) => before !== undefined && before.get(unit) !== after);
      if (before === undefined) onFirst();
      if (moved.length > 0) onMoved(new Set(moved.map(([unit]) => unit)));
      before = now;
      const changed = seen.snapshot.units
        .flatMap(({ unit, needsReload }) => (needsReload ? [unit] : []))
        .join(' ');
      if (stale !== undefined && stale !== changed) onReloaded();
      stale = changed;
      if (withoutData) observe({ kind: 'link', node: node.name, link: link.state() });
      withoutData = false;
      // For the next snapshot, because nothing else waits for it.
      await memory.ask(
        seen.snapshot.units.filter(({ unit }) => ill.has(unit)),
        signal,
      );
      return true;
    }
    const isFirstLate = seen.failure.kind === 'timeout' && !late;
    late = seen.failure.kind === 'timeout';
    if (link.state().state === 'up' && !isFirstLate) {
      withoutData = true;
      const failed: LinkState = { state: 'failed', sinceMs: clock.now(), failure: seen.failure };
      observe({ kind: 'link', node: node.name, link: failed });
    }
    return false;
  };
};
