/** Tests the course of an incident on a site whose database stops, and whose pages then fail. */
import { describe, expect, it } from 'vitest';
import { baselineOf, whyGateIsClosed } from '../../../src/act/rollout/health-gate.ts';
import { NO_ALERTS, nextAlert } from '../../../src/commands/console/alerts.ts';
import { canHeadlineWait } from '../../../src/diagnose/incident/steady-headline.ts';
import { trackIncident } from '../../../src/diagnose/incident/track.ts';
import { nextSteps } from '../../../src/diagnose/next-steps.ts';
import { verdictSentence } from '../../../src/diagnose/summary/headline.ts';
import { diffEvents } from '../../../src/history/events.ts';
import { splitIntoIncidents } from '../../../src/history/incident/incident-times.ts';
import type { Cluster, Verdict } from '../../../src/model/cluster.ts';
import { subjectName } from '../../../src/model/finding.ts';
import { headerState } from '../../../src/state/progress-banner.ts';
import type { AppState } from '../../../src/state/state.ts';
import { requestFailure, siteWorldWith, trafficOn } from './web-site.ts';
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

const pagesFail: CheckResponder = ({ service }, atMs) =>
  service === 'web' ? failingProbe(atMs, 'timeout') : undefined;

/** Polls every two seconds. The units in `stopped` are inactive and refuse connections. */
const poll = (
  start: World,
  seconds: number,
  stopped: readonly string[],
  responder?: CheckResponder,
): World => {
  const units = ['database', 'pooler', 'app', 'web', 'proxy'].map((name) =>
    makeUnit(name, stopped.includes(name) ? { active: 'inactive', sub: 'dead' } : {}),
  );
  let world = start;
  for (let elapsed = 0; elapsed < seconds; elapsed += 2) {
    for (const node of ['node01', 'node02']) world = withSnapshot(world, node, units);
    world = afterPolls(world, 1, (target, atMs) =>
      stopped.includes(target.service) ? failingProbe(atMs, 'refused') : responder?.(target, atMs),
    );
  }
  return world;
};

const healthy = poll(siteWorldWith([]), 120, []);
const outage = poll(healthy, 60, ['database'], pagesFail);
const repaired = poll(outage, 6, [], pagesFail);
const RECOVERING = 'database has been started, and the cluster is recovering.';
const sentenceOf = (world: World): string => evaluateWorld(world).headline.sentence;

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
    expect(cluster.instances.get('web@node01')?.degradedBy).toBe('fault');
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
  const waitsFor = (ms: number, shown: Cluster, next: Cluster) =>
    canHeadlineWait(shown, { ...next, atMs: shown.atMs + ms });

  it('waits for two seconds with a fault that gets worse, and for six with one that shrinks', () => {
    expect([1900, 2000].map((ms) => waitsFor(ms, one, both))).toEqual([true, false]);
    expect([5900, 6000].map((ms) => waitsFor(ms, both, one))).toEqual([true, false]);
  });

  it('never waits with a first fault, a separate one, a repair or the end', () => {
    const changes = [
      [healthy, outage],
      [poll(healthy, 4, ['app']), outage],
      [outage, repaired],
      [outage, healthy],
    ] as const;
    for (const [shown, next] of changes)
      expect(waitsFor(0, evaluateWorld(shown), evaluateWorld(next))).toBe(false);
  });

  it('waits with an unknown state after the first failed checks, but not after a fault', () => {
    const early = evaluateWorld(poll(healthy, 2, [], pagesFail));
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
  const oneTimesOut: CheckResponder = (target, atMs) =>
    target.node === 'node01' ? pagesFail(target, atMs) : undefined;

  it('replace "healthy" without an alarm, unless only one poll has failed', () => {
    expect(sentenceOf(poll(healthy, 2, [], oneTimesOut))).toMatch(/healthy/u);
    expect(evaluateWorld(poll(healthy, 2, [], pagesFail)).headline).toMatchObject({
      verdict: 'ok',
      sentence: 'The checks of web have begun to fail.',
    });
  });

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
    ...{ subject: { kind: 'cluster' } as const, atMs: seconds * 1000, to, reason, incidentBeganMs: 0 },
  });
  const changes = [
    change(0, 'down', 'stopped'),
    change(60, 'ok', RECOVERING),
    change(90, 'down', 'not helped'),
  ];
  expect(splitIntoIncidents(changes)).toEqual([{ fromMs: 0, toMs: undefined }]);
  const { incident } = evaluateWorld(outage);
  expect(diffEvents(evaluateWorld(outage), evaluateWorld(repaired), 1).at(-1)).toHaveProperty(
    'incidentBeganMs',
    incident?.beganMs,
  );
});

it('a rollout does not go on past new failures that a recovery sums up', () => {
  const before = evaluateWorld(poll(healthy, 60, ['database']));
  const cluster = evaluateWorld(repaired);
  const baseline = {
    ...baselineOf(cluster),
    knownProblems: new Set(before.causes[0]?.subjects.map(subjectName)),
  };
  expect(whyGateIsClosed(baseline, cluster, 0, new Set(), [])).toMatch(/which is a new problem/u);
});
