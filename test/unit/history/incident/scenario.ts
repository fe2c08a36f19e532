/** Plays a scenario of healthy and failing polls through the real diagnosis, and returns the incident that results. */

import { readFileSync } from 'node:fs';
import { diffEvents } from '../../../../src/history/events.ts';
import { createIncident } from '../../../../src/history/incident/incident.ts';
import type { OperatorAction } from '../../../../src/history/incident/operator-actions.ts';
import type { ClusterEvent } from '../../../../src/model/cluster.ts';
import type { Change } from '../../../../src/model/node-changes.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';
import {
  afterPoll,
  type CheckResponder,
  evaluateWorld,
  refuseConnections,
  START_MS,
  withObservations,
  worldWithNodes,
} from '../../diagnose/world.ts';

export const POLL_MS = 2000;

/** One phase of a scenario. */
export type Phase = {
  readonly seconds: number;
  readonly answers?: CheckResponder;
  /** The units that systemd reports on node02 and node03, and the id of their boot. */
  readonly units?: readonly UnitFacts[];
  readonly bootId?: string;
  /** The log line of every finding. */
  readonly log?: string;
  /** The changes that node02 reports from this phase on. */
  readonly changes?: readonly Change[];
  readonly isUnrecorded?: true;
};

export const HEALTHY_PHASE: Phase = { seconds: 20 };
export const QUORUM_MAJORITY = ['chainfire@node02', 'chainfire@node03'];

/** These instances refuse connections. */
export const refusingPhase = (seconds: number, ...ids: readonly string[]): Phase => ({
  seconds,
  answers: refuseConnections(...ids),
});

/** A time of the scenario, on our clock and on the monotonic clock of the nodes. */
export const timeAtSecond = (seconds: number): number => START_MS + seconds * 1000;
export const nodeTimeAtSecond = (seconds: number): number => 980_000 + seconds * 1000;

/** The units of a real host after `systemctl stop chainfire`, which also stopped the units that require it. */
export const UNITS_AFTER_STOP = parseShow(
  readFileSync(new URL('../../../fixtures/systemd/show-after-stop.out', import.meta.url), 'utf8'),
);

/** The same units, all running except for these changes, by the name of the unit without its suffix. */
export const runningUnits = (changes: Readonly<Record<string, Partial<UnitFacts> | 'stopped'>> = {}) =>
  UNITS_AFTER_STOP.map((unit): UnitFacts => {
    const change = changes[unit.unit.replace('.service', '')];
    const active = { active: 'active', sub: 'running', inactiveExitMs: 970_700, activeEnterMs: 973_750 };
    return change === 'stopped' ? unit : { ...unit, ...active, ...change };
  });

/** Polls through the phases. Returns the incident, the events and the final cluster state. */
export const playPhases = (phases: readonly Phase[], start = worldWithNodes()) => {
  const { add, finish } = createIncident();
  const events: ClusterEvent[] = [];
  let world = start;
  for (const { seconds, answers, units, bootId = 'first', log, changes, isUnrecorded } of phases) {
    if (changes) {
      const reported = new Map([['node02', { atMs: world.nowMs, hasJournal: false, changes }]]);
      world = { ...world, facts: { ...world.facts, changes: reported } };
    }
    if (isUnrecorded) world = { ...world, nowMs: world.nowMs + seconds * 1000 };
    for (let poll = 0; !isUnrecorded && poll < (seconds * 1000) / POLL_MS; poll += 1) {
      const { nowMs: atMs, previous } = world;
      const snapshot = units && {
        atMs,
        monotonicMs: nodeTimeAtSecond((atMs - START_MS) / 1000),
        bootId,
        units,
      };
      if (snapshot)
        world = withObservations(
          world,
          ['node02', 'node03'].map((node) => ({ kind: 'units', node, snapshot })),
        );
      world = afterPoll(world, answers);
      const cluster = world.previous ?? evaluateWorld(world);
      events.push(...diffEvents(previous, cluster, 1));
      add({ ...cluster, causes: cluster.causes.map((cause) => ({ ...cause, log })) });
    }
  }
  const incident = finish();
  if (incident === undefined) throw new Error('nothing was wrong');
  return { incident, events, cluster: evaluateWorld(world) };
};

export const incidentOf = (...phases: readonly Phase[]) => playPhases(phases).incident;

/** A successful restart by mara that takes 6 s. */
export const restartAction = (
  target: string,
  seconds: number,
  more: Partial<OperatorAction> = {},
): OperatorAction => ({
  id: target,
  atMs: timeAtSecond(seconds),
  operator: 'mara',
  description: `restart ${target}`,
  verb: 'restart',
  targets: [target],
  end: { atMs: timeAtSecond(seconds + 6), outcome: 'done', detail: 'recovered in 6 s' },
  ...more,
});
