/** Tests the course of an incident on a site whose database stops, and whose pages then fail. */
import { describe, expect, it } from 'vitest';
import { baselineOf, whyGateIsClosed } from '../../../src/act/rollout/health-gate.ts';
import { NO_ALERTS, nextAlert } from '../../../src/commands/console/alerts.ts';
import { type SteadyHeadline, steadyHeadline } from '../../../src/diagnose/incident/steady-headline.ts';
import { trackIncident } from '../../../src/diagnose/incident/track.ts';
import { nextSteps } from '../../../src/diagnose/next-steps.ts';
import { verdictSentence } from '../../../src/diagnose/summary/headline.ts';
import { diffEvents } from '../../../src/history/events.ts';
import { evidenceEvents } from '../../../src/history/evidence-events.ts';
import { splitIntoIncidents } from '../../../src/history/incident/incident-times.ts';
import type { Cluster, Verdict } from '../../../src/model/cluster.ts';
import { subjectName } from '../../../src/model/finding.ts';
import type { UnitFacts } from '../../../src/model/observation.ts';
import type { UnitTraffic } from '../../../src/model/traffic.ts';
import { headerState } from '../../../src/state/progress-banner.ts';
import type { AppState } from '../../../src/state/state.ts';
import { healthySite as healthy, pagesFail, pollSite as poll, sentenceOf } from './site-course.ts';
import { requestFailure, trafficOn } from './web-site.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  START_MS,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from './world.ts';

const outage = poll(healthy, 60, ['database'], pagesFail);
const repaired = poll(outage, 6, [], pagesFail);
const RECOVERING = 'database has been started, and the cluster is recovering.';

describe('after the repair', () => {
  it('pages that still fail keep the header red, but yield no new cause or advice', () => {
    const cluster = evaluateWorld(repaired);
    expect(cluster.headline).toMatchObject({ verdict: 'down', sentence: RECOVERING });
    expect(cluster.causes).toMatchObject([{ kind: 'recovering', services: ['database'] }]);
    expect(nextSteps(cluster).map(({ message }) => message)).toEqual(['wait for the recovery']);
  });

  it('the beginning of the recovery is an event, although the verdict stays the same', () => {
    const events = diffEvents(evaluateWorld(outage), evaluateWorld(repaired), 1);
    expect(events.at(-1)).toMatchObject({ from: 'down', to: 'down', reason: RECOVERING });
  });

  it('pages that keep failing become the cause, and the headline says for a while that the repair has not helped', () => {
    const later = poll(repaired, 50, [], pagesFail);
    expect(sentenceOf(later)).toMatch(/^The repair has not helped so far\. web /u);
    expect(evaluateWorld(later).causes).toMatchObject([{ services: ['web'] }]);
    expect(sentenceOf(poll(later, 300, [], pagesFail))).toMatch(/^web /u);
  });

  it.each([
    [2000, 'unresolved'],
    [12_000, 'recovering'],
  ])('when the time is up, a request that failed %i ms ago leaves the incident %s', (agoMs, phase) => {
    const { atMs } = evaluateWorld(repaired);
    const failures = [requestFailure({ sinceMs: atMs - 60_000, lastMs: atMs + 42_000 - agoMs })];
    const world = withObservations(repaired, [trafficOn('node01', { atMs, failedShare: 0.6, failures })]);
    expect(evaluateWorld(poll(world, 42, [])).incident?.phase).toBe(phase);
  });

  it('a short outage gets time for the requests that still fail while a pooler waits to reconnect', () => {
    const shortOutage = poll(healthy, 14, ['database'], pagesFail);
    const { atMs } = evaluateWorld(shortOutage);
    const phaseAfter = (lastFailureMs: number) => {
      const failures = [requestFailure({ sinceMs: atMs - 14_000, lastMs: atMs + lastFailureMs })];
      const traffic = [trafficOn('node01', { atMs, failedShare: 0.6, failures })];
      return evaluateWorld(poll(withObservations(shortOutage, traffic), 26, [])).incident?.phase;
    };
    expect([phaseAfter(18_000), phaseAfter(25_000)]).toEqual(['recovering', 'unresolved']);
  });

  it.each([
    [6000, /^No request has failed since/u],
    [30_000, /^60 % of requests fail/u],
  ])(
    'a rare path is judged with the busy ones that failed until %i ms ago and are cleared',
    (agoMs, users) => {
      const { atMs } = evaluateWorld(repaired);
      const failures = [requestFailure({ sinceMs: atMs - 60_000, lastMs: atMs - 6000, spared: 1 })];
      const endedOutage = { lastMs: atMs - agoMs, spared: 20 };
      const traffic = trafficOn('node01', { atMs, failedShare: 0.6, failures, endedOutage });
      expect(evaluateWorld(poll(withObservations(repaired, [traffic]), 2, [])).headline.users).toMatch(users);
    },
  );

  it('the old failures of a rare path do not end the recovery, even after a minute', () => {
    const { atMs } = evaluateWorld(repaired);
    const failures = [requestFailure({ sinceMs: atMs - 60_000, lastMs: atMs, spared: 1 })];
    const traffic = trafficOn('node01', { atMs, failedShare: 0.01, failures });
    const { headline } = evaluateWorld(poll(withObservations(repaired, [traffic]), 64, []));
    expect(headline.sentence).toBe(RECOVERING);
  });

  it.each([
    [12_000, 1000, 'closed'],
    [6000, 1000, 'recovering'],
    [12_000, 12_000, 'recovering'],
  ])(
    'if the last request failed %i ms ago and the last one came %i ms ago, the incident is %s',
    (agoMs, quietMs, phase) => {
      const world = poll(repaired, 10, [], pagesFail);
      const atMs = evaluateWorld(world).atMs + 2000;
      const failures = [requestFailure({ sinceMs: atMs - 70_000, lastMs: atMs - agoMs, spared: 20 })];
      const traffic = trafficOn('node01', { atMs: atMs + 20_000, failedShare: 0.3, failures, quietMs });
      const { incident, findings } = evaluateWorld(poll(withObservations(world, [traffic]), 2, []));
      expect([incident?.phase, findings.length === 0]).toEqual([phase, phase === 'closed']);
    },
  );

  it('a unit that stops is a new cause at once', () => {
    const { causes, incident } = evaluateWorld(poll(repaired, 2, ['pooler'], pagesFail));
    expect(incident?.phase).toBe('open');
    expect(causes[0]).toMatchObject({ kind: 'stopped', services: ['pooler'] });
  });

  it('pages that fail after they had recovered are a new fault', () => {
    const recovered = poll(repaired, 2, []);
    expect(evaluateWorld(recovered).incident?.phase).toBe('closed');
    expect(sentenceOf(poll(recovered, 6, [], pagesFail))).toMatch(/^web /u);
  });

  it('the alarm ends when the failed paths succeed, but the guard still sees the errors and no all-clear is sent', () => {
    const { atMs } = evaluateWorld(repaired);
    const withFailures = (spared: number) => {
      const failures = [requestFailure({ sinceMs: atMs - 60_000, lastMs: atMs - 6000, spared })];
      const world = withObservations(repaired, [trafficOn('node01', { atMs, failedShare: 0.6, failures })]);
      return evaluateWorld(poll(world, 2, []));
    };
    expect(withFailures(0).headline).toMatchObject({ verdict: 'down', sentence: RECOVERING });
    const cluster = withFailures(10);
    expect(cluster.headline).toMatchObject({ verdict: 'ok', sentence: RECOVERING });
    expect(cluster.headline.users).toMatch(/^No request has failed since/u);
    expect(cluster.instances.get('web@node01')?.conditions.work?.verdict).toBe('degraded');
    expect(nextAlert({ ...NO_ALERTS, grade: 'down' }, cluster).alert).toBeUndefined();
  });
});

it('pages that fail after a restart are diagnosed at once, because nothing was repaired', () => {
  expect(sentenceOf(poll(poll(healthy, 2, ['app']), 6, [], pagesFail))).toMatch(/^web /u);
});

it('a log that has stopped replaces "healthy" without an alarm, and its last line is quoted', () => {
  const { invocation } = makeUnit('app');
  const silences = [{ unit: 'app.service', invocation, sinceMs: START_MS, text: 'sending mail 812' }];
  const world = withObservations(healthy, [
    { kind: 'logErrors', node: 'node01', response: { errors: [], silences } },
  ]);
  expect(JSON.stringify(evidenceEvents(undefined, evaluateWorld(world), [], 1))).not.toContain(
    'sending mail',
  );
  expect(evaluateWorld(world).headline).toMatchObject({
    verdict: 'ok',
    sentence: 'app on node01 has logged nothing since 20:53:20, after a steady flow.',
    cause: 'its last line: sending mail 812',
  });
});

it('a partition that is inferred just as a lost node returns is a part of its recovery', () => {
  const lost = evaluateWorld(
    afterPolls(afterPolls(worldWithNodes(3), 3), 15, ({ node }, atMs) =>
      node === 'node02' ? failingProbe(atMs, 'timeout') : undefined,
    ),
  );
  const back = { ...evaluateWorld(afterPolls(worldWithNodes(3), 3)), atMs: lost.atMs + 2000 };
  const partition = lost.causes.map((cause) => ({
    ...cause,
    id: 'partition',
    kind: 'network-partition' as const,
    sinceMs: back.atMs,
  }));
  expect(trackIncident(lost.incident, partition, back).findings[0]?.summary).toBe(
    'node02 is back, and the cluster is recovering.',
  );
});

it.each([
  ['no-stream', 'recovering'],
  ['failed', 'open'],
])('a fault of the kind %s inside a dependant leaves the incident %s', (kind, phase) => {
  const fault = { kind, message: 'it lags', remedy: 'look at it', sinceMs: evaluateWorld(outage).atMs };
  const world = withObservations(outage, [
    { kind: 'titles', node: 'node01', response: [{ unit: 'pooler.service', fault }] },
  ]);
  expect(evaluateWorld(poll(poll(world, 2, ['database']), 6, [])).incident?.phase).toBe(phase);
});

describe('the sentence in the header', () => {
  const inactive = [makeUnit('app', { active: 'inactive', sub: 'dead' })];
  const one = evaluateWorld(withSnapshot(healthy, 'node01', inactive));
  const both = evaluateWorld(poll(healthy, 4, ['app']));
  /** The sentences that the header shows for these evaluations, each of which comes so many ms after a healthy one. */
  const sentencesFor = (...evaluations: readonly (readonly [ms: number, cluster: Cluster])[]): string[] => {
    let previous = evaluateWorld(healthy);
    const startMs = previous.atMs;
    let state: SteadyHeadline = steadyHeadline({}, previous, previous);
    return evaluations.map(([ms, cluster]) => {
      const next = { ...cluster, atMs: startMs + ms };
      state = steadyHeadline(state, previous, next);
      previous = next;
      return (state.sentenceSource ?? next).headline.sentence;
    });
  };
  /** Whether the sentence of `shown` is still there when `next` has lasted for `ms`. */
  const waitsFor = (ms: number, shown: Cluster, next: Cluster): boolean =>
    sentencesFor([0, shown], [0, next], [ms, next]).at(-1) === shown.headline.sentence;
  const early = evaluateWorld(poll(healthy, 2, [], pagesFail));

  it('waits for three seconds with a fault that gets worse, and for ten with one that shrinks', () => {
    expect([2900, 3000].map((ms) => waitsFor(ms, one, both))).toEqual([true, false]);
    expect([9900, 10_000].map((ms) => waitsFor(ms, both, one))).toEqual([true, false]);
  });

  it('skips a wording that does not last, but shows a restless one in the end', () => {
    const reworded = (sentence: string): Cluster => ({ ...both, headline: { ...both.headline, sentence } });
    const first = one.headline.sentence;
    expect(
      sentencesFor(
        [0, one],
        [1000, reworded('A')],
        [3500, reworded('B')],
        [5500, reworded('C')],
        [6000, reworded('D')],
      ),
    ).toEqual([first, first, first, first, 'D']);
  });

  it('keeps the first sign for 15 seconds against a mere symptom, and for three against a fault', () => {
    const symptom = evaluateWorld(poll(healthy, 8, [], pagesFail));
    expect([14_900, 15_000].map((ms) => waitsFor(ms, early, symptom))).toEqual([true, false]);
    expect([2900, 3000].map((ms) => waitsFor(ms, early, both))).toEqual([true, false]);
  });

  it('does not keep the first sign of an unrelated service', () => {
    const unrelated = {
      ...early,
      findings: early.findings.map((finding) => ({ ...finding, services: ['mail'] })),
    };
    expect(waitsFor(6000, unrelated, evaluateWorld(poll(healthy, 8, [], pagesFail)))).toBe(false);
  });

  it('keeps the first sentence of a recovery', () => {
    const recovering = evaluateWorld(repaired);
    const later: Cluster = { ...recovering, headline: { verdict: 'degraded', sentence: 'It works again.' } };
    expect(waitsFor(60_000, recovering, later)).toBe(true);
  });

  it('never waits with a first fault, a repair or the end', () => {
    const changes = [
      [healthy, outage],
      [outage, repaired],
      [outage, healthy],
    ] as const;
    for (const [shown, next] of changes)
      expect(waitsFor(0, evaluateWorld(shown), evaluateWorld(next))).toBe(false);
  });

  it('does not keep the sentence about a unit that runs again', () => {
    expect(waitsFor(1000, both, evaluateWorld(outage))).toBe(false);
  });

  it('waits with a fault of another service only if both appear together', () => {
    // The database has taken the headline, and the app is still down.
    const other = { ...evaluateWorld(outage), instances: both.instances };
    expect([1000, 5000].map((ms) => sentencesFor([0, both], [ms, other]).at(-1))).toEqual(
      [both, other].map(({ headline }) => headline.sentence),
    );
  });

  it('waits with an unknown state after the first failed checks, but not after a fault', () => {
    const unknown: Cluster = {
      ...early,
      findings: [],
      headline: { verdict: 'unknown', sentence: 'No answer.' },
    };
    expect([early, one].map((shown) => waitsFor(0, shown, unknown))).toEqual([true, false]);
  });

  it('is the only part that waits', () => {
    const state = { cluster: both, sentenceSource: one } as AppState;
    expect(headerState(state).cluster.headline).toEqual({
      ...both.headline,
      sentence: one.headline.sentence,
    });
  });
});

describe('checks that have not failed often enough to count', () => {
  it('take the headline from a failed unit, which keeps its colour and remains the subject of a notification', () => {
    const host = { atMs: healthy.nowMs, fileSystems: [], failedUnits: ['backup.service'] };
    const cluster = evaluateWorld(
      withObservations(poll(healthy, 2, [], pagesFail), [{ kind: 'host', node: 'node01', host }]),
    );
    expect(cluster.headline).toMatchObject({
      verdict: 'degraded',
      sentence: 'The checks of web have begun to fail.',
    });
    expect(cluster.headline.cause).toContain('also: backup has failed on node01.');
    expect(verdictSentence(cluster)).toBe('backup has failed on node01.');
  });

  it('withhold "No user impact" beside a fault', () => {
    const refusing =
      (...instances: readonly string[]): CheckResponder =>
      ({ instance }, atMs) =>
        instances.includes(instance) ? failingProbe(atMs, 'refused') : undefined;
    const world = afterPolls(afterPolls(worldWithNodes(3), 3), 5, refusing('iam@node03'));
    expect(evaluateWorld(world).headline.users).toMatch(/^No user impact/u);
    const spreading = afterPolls(world, 1, refusing('iam@node03', 'iam@node02'));
    expect(evaluateWorld(spreading).headline.users).toBe('IAM works on 2 of 3 nodes.');
  });
});

it('the report keeps a repair that has not helped in its incident, although the header was green in between', () => {
  const change = (seconds: number, to: Verdict, reason: string) => ({
    ...{ subject: { kind: 'cluster' } as const, atMs: seconds * 1000, to, reason, incidentId: 0 },
  });
  const changes = [
    change(0, 'down', 'stopped'),
    change(60, 'ok', RECOVERING),
    change(90, 'down', 'not helped'),
  ];
  expect(splitIntoIncidents(changes)).toEqual([{ fromMs: 0, toMs: undefined }]);
  const { incident } = evaluateWorld(outage);
  expect(diffEvents(evaluateWorld(outage), evaluateWorld(repaired), 1).at(-1)).toHaveProperty(
    'incidentId',
    incident?.id,
  );
});

it('a rollout does not go on past new failures that a recovery sums up', () => {
  const cluster = evaluateWorld(repaired);
  const gateWith = (...knownProblems: readonly string[]) =>
    whyGateIsClosed(
      { ...baselineOf(cluster), knownProblems: new Set(knownProblems) },
      cluster,
      0,
      new Set(),
      [],
    );
  const { subjects = [], explains = [] } = cluster.causes[0] ?? {};
  const repairedNames = [...subjects.map(subjectName), ...cluster.warnings.map(({ id }) => id)];
  expect(gateWith(...repairedNames)).toMatch(/which is a new problem/u);
  expect(gateWith(...repairedNames, ...explains) ?? '').not.toMatch(/new problem/u);
});

it('"No user impact" is withheld until the access logs have been read since the fault, and show no failure', () => {
  const refuses: CheckResponder = ({ instance }, atMs) =>
    instance === 'iam@node03' ? failingProbe(atMs, 'refused') : undefined;
  const world = afterPolls(afterPolls(worldWithNodes(3), 3), 5, refuses);
  const usersWith = (traffic: Partial<UnitTraffic>) =>
    evaluateWorld(
      withObservations(world, [
        { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: START_MS } },
        trafficOn('node01', { unit: 'iam.service', atMs: world.nowMs, ...traffic }),
      ]),
    ).headline.users;
  expect(usersWith({})).toMatch(/^No user impact/u);
  expect(usersWith({ atMs: START_MS })).not.toMatch(/No user impact/u);
  expect(usersWith({ failures: [requestFailure({ novelty: 'suspected' })] })).not.toMatch(/No user impact/u);
});

it('errors that have ended with the repair are no longer reported half a minute later, unlike those that go on', () => {
  const sentenceWith = (lastMs: number, sinceMs = outage.nowMs - 50_000): string => {
    const error = { unit: 'pooler.service', text: 'error: connection reset' };
    const errors = [{ ...error, priority: 3, isNew: true, perMinute: 4, sinceMs }];
    const patterns = [{ ...error, count: 4, firstMs: sinceMs, lastMs }];
    const world = withObservations(outage, [
      { kind: 'logErrors', node: 'node01', response: { errors, patterns } },
    ]);
    return sentenceOf(poll(world, 70, []));
  };
  expect(sentenceWith(outage.nowMs)).toMatch(/are healthy/u);
  expect(sentenceWith(outage.nowMs, outage.nowMs - 170_000)).toMatch(/are healthy/u);
  expect(sentenceWith(outage.nowMs + 60_000)).toBe('pooler logs new errors on node01.');
});

it('a log that stops at the repair is reported, unless its lines began with the fault', () => {
  const sentenceWith = (flowBeganMs: number): string => {
    const { invocation } = makeUnit('pooler');
    const silences = [{ unit: 'pooler.service', invocation, sinceMs: outage.nowMs, flowBeganMs }];
    const world = withObservations(outage, [
      { kind: 'logErrors', node: 'node01', response: { errors: [], silences } },
    ]);
    return sentenceOf(poll(world, 70, []));
  };
  expect(sentenceWith(START_MS)).toMatch(/^pooler on node01 has logged nothing/u);
  expect(sentenceWith(healthy.nowMs + 3000)).toMatch(/are healthy/u);
});

describe('a crash that systemd restarts', () => {
  const UPTIME_MS = 900_000;
  const withPooler = (world: World, state: Partial<UnitFacts>, monotonicMs: number): World => {
    const units = ['database', 'pooler', 'app', 'web', 'proxy'].map((name) =>
      makeUnit(name, name === 'pooler' ? state : {}),
    );
    return afterPolls(withSnapshot(world, 'node01', units, monotonicMs), 2, (target, atMs) =>
      state.active && target.instance === 'pooler@node01' ? failingProbe(atMs, 'refused') : undefined,
    );
  };
  const crash = (world: World, restarts: number, atMs: number): World => {
    const end = {
      result: 'exit-code',
      exitCode: 1,
      stateChangeMs: atMs,
      activeExitMs: atMs,
      inactiveEnterMs: atMs,
    };
    return withPooler(
      world,
      { ...end, active: 'activating', sub: 'auto-restart', restarts, invocation: `run${restarts}` },
      atMs,
    );
  };
  const restart = (world: World, restarts: number, atMs: number): World =>
    withPooler(
      world,
      { restarts, invocation: `run${restarts}`, inactiveExitMs: atMs, activeEnterMs: atMs },
      atMs,
    );

  it('has one sentence while the unit is down and afterwards, and another from the second crash on', () => {
    const down = crash(
      withPooler(healthy, { restarts: 0, invocation: 'run0' }, UPTIME_MS - 4000),
      0,
      UPTIME_MS,
    );
    const back = restart(down, 1, UPTIME_MS + 4000);
    const downAgain = crash(back, 1, UPTIME_MS + 8000);
    const backAgain = restart(downAgain, 2, UPTIME_MS + 12_000);
    expect([down, back, downAgain, backAgain].map(sentenceOf)).toEqual([
      ...Array(2).fill('pooler has just crashed on node01.'),
      ...Array(2).fill('pooler on node01 fails repeatedly: keeps crashing, exit 1.'),
    ]);
  });
});

it('a failed unit is not repaired because another program answers at its port', () => {
  const failed = [makeUnit('pooler', { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1 })];
  const withFailedPooler = (world: World, isRefused: boolean): World =>
    afterPolls(withSnapshot(world, 'node01', failed), 6, ({ instance }, atMs) =>
      isRefused && instance === 'pooler@node01' ? failingProbe(atMs, 'refused') : undefined,
    );
  const { incident } = evaluateWorld(
    withFailedPooler(withFailedPooler(withFailedPooler(healthy, true), true), false),
  );
  expect(incident?.repairedMs).toBeUndefined();
});
