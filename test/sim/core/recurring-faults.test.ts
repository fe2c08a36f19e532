/**
 * Tests that a recurring fault is reported as one lasting cause, so that the cluster is not shown as healthy between
 * its occurrences. Polls are 2 s apart.
 */
import { describe, expect, test } from 'vitest';
import { NO_ALERTS, nextAlert } from '../../../src/commands/console/alerts.ts';
import { diffEvents } from '../../../src/history/events.ts';
import type { Cluster } from '../../../src/model/cluster.ts';
import type { LogLine } from '../../../src/model/observation.ts';
import { KILLED, pattern } from '../../helpers/screen-text.ts';
import { startIncident } from '../../unit/diagnose/situations/incident.ts';
import {
  afterPoll,
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  refuseConnections,
  START_MS,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../../unit/diagnose/world.ts';

const POLLS_PER_CYCLE = 15;

const INSTANCE = 'fiberlb@node02';
const refused = refuseConnections(INSTANCE);
const node02TimesOut: CheckResponder = ({ node }, atMs) =>
  node === 'node02' ? failingProbe(atMs, 'timeout') : undefined;

/**
 * Returns the cluster state after each poll. Each fault gets a cycle of 15 polls (30 s), and is present in the first
 * 5. Four cycles without a fault follow.
 */
const statesDuring = (
  faults: readonly CheckResponder[],
  nodes = 3,
  isRestarted = false,
): readonly Cluster[] => {
  let world = afterPolls(worldWithNodes(nodes, ['fiberlb']), 8);
  return [...faults, undefined, undefined, undefined, undefined].flatMap((fault) =>
    Array.from({ length: POLLS_PER_CYCLE }, (_, poll) => {
      const onNodeMs = world.nowMs - START_MS + 900_000;
      if (isRestarted && fault && poll === 5)
        world = withSnapshot(world, 'node02', [makeUnit('fiberlb', { inactiveExitMs: onNodeMs })], onNodeMs);
      world = afterPoll(world, poll < 5 ? fault : undefined);
      return world.previous as Cluster;
    }),
  );
};

const repeated = (count: number, fault: CheckResponder): readonly CheckResponder[] =>
  Array.from({ length: count }, () => fault);

describe('a fault that only health checks detect', () => {
  test.each([
    ['a refused check', refused, 'fiberlb on node02 · refused, 5 times in 2 min, last 26 s ago'],
    ['an unreachable node', node02TimesOut, '5 times in 2 min, last 2'],
  ])(
    'a recurring health check failure is reported as one lasting cause from the third occurrence until the failures stop: %s',
    (_, fault, expectedCause) => {
      const states = statesDuring(repeated(5, fault));
      const whileRecurring = states.slice(2 * POLLS_PER_CYCLE + 5, 6 * POLLS_PER_CYCLE);
      expect(new Set(whileRecurring.map(({ causes }) => causes.map(({ id }) => id).join())).size).toBe(1);
      expect(new Set(whileRecurring.map(({ headline }) => headline.verdict))).toEqual(new Set(['degraded']));
      expect(states[5 * POLLS_PER_CYCLE - 1]?.headline.cause).toContain(expectedCause);
      expect(states[6 * POLLS_PER_CYCLE + 10]?.verdict).toBe('ok');
    },
  );

  test('a single failure, three different failures, or three manual restarts do not count as a recurring fault', () => {
    expect(statesDuring([refused])[10]?.verdict).toBe('ok');
    expect(
      statesDuring([refused, node02TimesOut, refuseConnections('fiberlb@node01')])[2 * POLLS_PER_CYCLE + 10]
        ?.verdict,
    ).toBe('ok');
    expect(statesDuring(repeated(3, refused), 3, true)[2 * POLLS_PER_CYCLE + 10]?.verdict).toBe('ok');
  });

  test('repeated health check failures do not count as a recurring fault while the node boots', () => {
    const recurrencesAtUptime = (upMs: number) =>
      repeated(3, refused).reduce(
        (world, fault) => afterPolls(afterPolls(world, 3, fault), 7),
        withSnapshot(afterPolls(worldWithNodes(3, ['fiberlb']), 8), 'node02', [makeUnit('fiberlb')], upMs),
      ).previous?.memory.series[0]?.count;
    expect([recurrencesAtUptime(5000), recurrencesAtUptime(900_000)]).toEqual([undefined, 3]);
  });

  test('a recurring fault causes the same events and alerts for ten occurrences as for five', () => {
    const alertsAndEvents = (count: number) => {
      const states = statesDuring(repeated(count, refuseConnections('fiberlb@node01')), 1);
      let before = NO_ALERTS;
      const alerts = states.flatMap((cluster) => {
        const { state: nextState, alert } = nextAlert(before, cluster);
        before = nextState;
        return alert?.verdict ?? [];
      });
      return {
        alerts,
        events: states.flatMap((one, index) => diffEvents(states[index - 1], one, 0)).map(({ to }) => to),
      };
    };
    expect(alertsAndEvents(10)).toEqual(alertsAndEvents(5));
    expect(alertsAndEvents(10).alerts.at(-1)).toBe('ok');
  });
});

describe('a service that systemd starts again after each crash', () => {
  test('a service that keeps crashing is reported as one lasting cause, although its instance is ok between the crashes', () => {
    const { kill, wait, state } = startIncident();
    const causes = new Set<string>();
    for (let crash = 1; crash <= 3; crash += 1) {
      kill('fiberlb.service', 'node02');
      for (let polls = 0; polls < 14; polls += 1) {
        wait(2);
        if (crash >= 2) causes.add(`${state().verdict} ${state().causes.map(({ id }) => id)}`);
      }
    }
    expect([...causes]).toEqual([`degraded failed:${INSTANCE}`]);
    expect(state().instances.get(INSTANCE)?.verdict).toBe('ok');
    expect(state().headline.cause).toMatch(
      pattern`keeps crashing, ${KILLED}, 3 times in 1 min.*, last 2\d s ago`,
    );
    wait(46);
    expect(state().verdict).toBe('ok');
  });

  /** The state that a new console finds `quietMs` after the last restart, with crashes in the journal at `agoMs`. */
  const stateAfterCrashes = (quietMs: number, agoMs: readonly number[], lastLogLine?: string): Cluster => {
    const lines = agoMs.map(
      (ms): LogLine => ({
        unit: 'fiberlb.service',
        atMs: START_MS - ms,
        priority: 4,
        from: 'systemd',
        text: "fiberlb.service: Failed with result 'oom-kill'.",
      }),
    );
    if (lastLogLine)
      lines.push({
        unit: 'fiberlb.service',
        atMs: START_MS,
        priority: 6,
        from: 'systemd',
        text: lastLogLine,
      });
    const facts = { restarts: 3, activeExitMs: 9_000_000, activeEnterMs: 9_000_100 };
    const world = withSnapshot(
      afterPoll(worldWithNodes(3, ['fiberlb'])),
      'node02',
      [makeUnit('fiberlb', facts)],
      9_000_000 + quietMs,
    );
    return evaluateWorld(withObservations(world, [{ kind: 'log', node: 'node02', lines, dropped: 0 }]));
  };

  test('a service that kept crashing is healthy after a manual restart, although systemd keeps its restart count', () => {
    const crashes = [240_000, 120_000, 60_000];
    expect(stateAfterCrashes(50_000, crashes, 'fiberlb.service: Scheduled restart job').verdict).toBe(
      'degraded',
    );
    expect(stateAfterCrashes(50_000, crashes, 'Stopping fiberlb.service...').verdict).toBe('ok');
    expect(stateAfterCrashes(5000, crashes, 'Stopping fiberlb.service...').verdict).toBe('ok');
  });

  test('a console opened between two crashes detects the crash loop from the restart count and the journal', () => {
    expect(stateAfterCrashes(50_000, []).headline.cause).toContain('keeps crashing, 3 times, last 50 s ago');
    expect(stateAfterCrashes(200_000, [240_000, 120_000, 0]).headline.cause).toMatch(
      /memory.*3 times in 7 min/u,
    );
    expect(stateAfterCrashes(50_000, [20_000, 10_000, 0]).verdict).toBe('ok');
    expect(stateAfterCrashes(50_000, [7_200_000, 3_600_000, 0]).verdict).toBe('ok');
  });
});
