/** A fault that comes again and again is one cause, and the cluster is not green in between. */
import { describe, expect, test } from 'vitest';
import { NO_ALERTS, nextAlert } from '../../../src/commands/console/alerts.ts';
import { diffEvents } from '../../../src/history/events.ts';
import type { Cluster } from '../../../src/model/cluster.ts';
import type { LogLine } from '../../../src/model/observation.ts';
import { KILLED, pattern } from '../../helpers/screen-text.ts';
import { startIncident } from '../../unit/diagnose/situations/incident.ts';
import {
  type Answers,
  fail,
  judged,
  looked,
  round,
  rounds,
  START,
  seen,
  silentOn,
  unit,
  worldOf,
} from '../../unit/diagnose/world.ts';

const ID = 'fiberlb@node02';
const refused = silentOn(ID);
const dark: Answers = ({ node }, atMs) => (node === 'node02' ? fail(atMs, 'timeout') : undefined);

/** The judgements of a cluster that has each of these faults for 10 s of half a minute, and then two quiet minutes. */
const watch = (faults: readonly Answers[], nodes = 3, isRestarted = false): readonly Cluster[] => {
  let world = rounds(worldOf(nodes, ['fiberlb']), 8);
  return [...faults, undefined, undefined, undefined, undefined].flatMap((fault) =>
    Array.from({ length: 15 }, (_, poll) => {
      const onNodeMs = world.nowMs - START + 900_000;
      if (isRestarted && fault && poll === 5)
        world = looked(world, 'node02', [unit('fiberlb', { inactiveExitMs: onNodeMs })], onNodeMs);
      world = round(world, poll < 5 ? fault : undefined);
      return world.previous as Cluster;
    }),
  );
};

const times = (count: number, fault: Answers): readonly Answers[] =>
  Array.from({ length: count }, () => fault);

describe('a fault that only polls see', () => {
  test.each([
    ['a check', refused, 'fiberlb on node02 · refused, 5 times in 2 min, last 26 s ago'],
    ['a link', dark, '5 times in 2 min, last 2'],
  ])('is one cause from its third time on, until it stays away: %s', (_, fault, line) => {
    const all = watch(times(5, fault));
    const story = all.slice(35, 90);
    expect(new Set(story.map(({ causes }) => causes.map(({ id }) => id).join())).size).toBe(1);
    expect(new Set(story.map(({ headline }) => headline.verdict))).toEqual(new Set(['degraded']));
    expect(all[74]?.headline.cause).toContain(line);
    expect(all[100]?.verdict).toBe('ok');
  });

  test('is over at once if it came once, was another each time, or was a restart by hand', () => {
    expect(watch([refused])[10]?.verdict).toBe('ok');
    expect(watch([refused, dark, silentOn('fiberlb@node01')])[40]?.verdict).toBe('ok');
    expect(watch(times(3, refused), 3, true)[40]?.verdict).toBe('ok');
  });

  test('is none while its node boots', () => {
    const countAt = (upMs: number) =>
      times(3, refused).reduce(
        (world, fault) => rounds(rounds(world, 3, fault), 7),
        looked(rounds(worldOf(3, ['fiberlb']), 8), 'node02', [unit('fiberlb')], upMs),
      ).previous?.series?.[0]?.count;
    expect([countAt(5000), countAt(900_000)]).toEqual([undefined, 3]);
  });

  test('makes no more events and alerts for coming more often', () => {
    const told = (count: number) => {
      const all = watch(times(count, silentOn('fiberlb@node01')), 1);
      let before = NO_ALERTS;
      const alerts = all.flatMap((cluster) => {
        const { state: told, alert } = nextAlert(before, cluster);
        before = told;
        return alert?.verdict ?? [];
      });
      return {
        alerts,
        events: all.flatMap((one, at) => diffEvents(all[at - 1], one, 0)).map(({ to }) => to),
      };
    };
    expect(told(10)).toEqual(told(5));
    expect(told(10).alerts.at(-1)).toBe('ok');
  });
});

describe('a service that systemd starts again after each crash', () => {
  test('is one cause, and works in between', () => {
    const { kill, wait, state } = startIncident();
    const causes = new Set<string>();
    for (let crash = 1; crash <= 3; crash += 1) {
      kill('fiberlb.service', 'node02');
      for (let polls = 0; polls < 14; polls += 1) {
        wait(2);
        if (crash >= 2) causes.add(`${state().verdict} ${state().causes.map(({ id }) => id)}`);
      }
    }
    expect([...causes]).toEqual([`degraded failed:${ID}`]);
    expect(state().instances.get(ID)?.verdict).toBe('ok');
    expect(state().headline.cause).toMatch(
      pattern`keeps crashing, ${KILLED}, 3 times in 1 min.*, last 2\d s ago`,
    );
    wait(46);
    expect(state().verdict).toBe('ok');
  });

  const openedAfter = (quietMs: number, agoMs: readonly number[], last?: string): Cluster => {
    const lines = agoMs.map(
      (ms): LogLine => ({
        unit: 'fiberlb.service',
        atMs: START - ms,
        priority: 4,
        from: 'systemd',
        text: "fiberlb.service: Failed with result 'oom-kill'.",
      }),
    );
    if (last) lines.push({ unit: 'fiberlb.service', atMs: START, priority: 6, from: 'systemd', text: last });
    const facts = { restarts: 3, activeExitMs: 9_000_000, activeEnterMs: 9_000_100 };
    const world = looked(
      round(worldOf(3, ['fiberlb'])),
      'node02',
      [unit('fiberlb', facts)],
      9_000_000 + quietMs,
    );
    return judged(seen(world, [{ kind: 'log', node: 'node02', lines, dropped: 0 }]));
  };

  test('is none after a restart by hand, although systemd keeps its count', () => {
    const crashes = [240_000, 120_000, 60_000];
    expect(openedAfter(50_000, crashes, 'fiberlb.service: Scheduled restart job').verdict).toBe('degraded');
    expect(openedAfter(50_000, crashes, 'Stopping fiberlb.service...').verdict).toBe('ok');
    expect(openedAfter(5000, crashes, 'Stopping fiberlb.service...').verdict).toBe('ok');
  });

  test('is known in a quiet gap, from the count of restarts and the journal', () => {
    expect(openedAfter(50_000, []).headline.cause).toContain('keeps crashing, 3 times, last 50 s ago');
    expect(openedAfter(200_000, [240_000, 120_000, 0]).headline.cause).toMatch(/memory.*3 times in 7 min/u);
    expect(openedAfter(50_000, [20_000, 10_000, 0]).verdict).toBe('ok');
    expect(openedAfter(50_000, [7_200_000, 3_600_000, 0]).verdict).toBe('ok');
  });
});
