/** Replays the recording of each release, in which nginx fails on node01, is restarted, and is then rolled. */

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { constants, gunzipSync } from 'node:zlib';
import { beforeAll, describe, expect, it } from 'vitest';
import { planRequest } from '../../../src/act/rollout/fix.ts';
import { jsonWriter } from '../../../src/commands/act/writers.ts';
import { statusJson } from '../../../src/commands/status/json.ts';
import { evaluateCluster } from '../../../src/diagnose/evaluate.ts';
import { createFileDecoder } from '../../../src/history/recording/decode.ts';
import { beginFile } from '../../../src/history/recording/encode.ts';
import { findIncidents } from '../../../src/history/recording/find-incidents.ts';
import type { Moment } from '../../../src/history/recording/moment.ts';
import { momentsOf } from '../../../src/history/recording/play.ts';
import { openRecording } from '../../../src/history/recording/reader.ts';
import { collectUnreadable } from '../../../src/lib/unreadable-data.ts';
import { targetName } from '../../../src/model/actions/action-name.ts';
import { actionsOf } from '../../../src/model/actions/rollouts.ts';
import { isJsonObject } from '../../../src/model/json.ts';
import {
  install,
  type Json,
  jsonLinesOf,
  lostFields,
  RELEASES,
  RELEASES_FOLDER,
  storedText,
} from '../../releases/releases.ts';

type Pairs = readonly (readonly [string, unknown])[];

/** The part of a value that a delta has. The items of a list have their indexes as names. */
const valueIn = (delta: unknown): unknown => {
  const { v, s = [], c = [] } = delta as { readonly v?: unknown; readonly s?: Pairs; readonly c?: Pairs };
  const pairs = [...s, ...c.map(([name, inner]) => [name, valueIn(inner)] as const)];
  if (pairs.length === 0) return v;
  return pairs.every(([name]) => /^\d+$/u.test(name))
    ? pairs.map(([, value]) => value)
    : Object.fromEntries(pairs);
};

/** Everything in the text of a file, with the same paths for a value whether it is stored whole or as a delta. */
const contentOf = (text: string): readonly Json[] =>
  jsonLinesOf(text).map(({ m, e, j, p, o = [], ...line }) => ({
    ...{ memory: m && valueIn(m), events: e, actions: j, rollouts: p },
    ...line,
    observations: (o as readonly unknown[]).map((entry) =>
      isJsonObject(entry) ? { [String(entry.kind)]: entry } : observationIn(entry as Pairs[number]),
    ),
  }));

const observationIn = ([subject, delta]: Pairs[number]): Json => ({
  [subject.split(' ')[0] ?? '']: valueIn(delta),
});

/** fields.test.ts says why these are not written any more. */
const DROPPED_FIELDS: readonly RegExp[] = [
  /\.(?:incidentBeganMs|isOrdinary)$/u,
  /\.changes(?:\.response|\[\]\[\])\.account$/u,
  /\.memory\.instances\[\]\.(?:service|node)$/u,
  /\.memory\.nodes\[\]\.steps\[\]\.name$/u,
  /\.memory\.services\[\]\.(?:missingDependency|blockedBy)/u,
];

describe.each(RELEASES)('the recording of %s', (release) => {
  const texts = globSync(join(RELEASES_FOLDER, release, 'state/plasmatop/recordings/*/*.gz'))
    .toSorted()
    .map((path) => gunzipSync(readFileSync(path), { finishFlush: constants.Z_SYNC_FLUSH }).toString());
  const moments: Moment[] = [];
  const rewrittenTexts: string[] = [];

  beforeAll(() => {
    for (const text of texts) {
      const lines = text.trimEnd().split('\n');
      let before = createFileDecoder(lines).start;
      const { lines: firstLines, encoder } = beginFile(before);
      let rewritten = firstLines;
      for (const moment of momentsOf(lines)) {
        rewritten += encoder.moment(moment.observations, before, moment);
        moments.push(moment);
        before = moment;
      }
      rewrittenTexts.push(rewritten);
    }
  });

  it('is found by the configuration, and has the incident at the times of its events', async () => {
    using unreadable = collectUnreadable();
    const recording = await openRecording([install(release).config.record.directory]);
    const events = texts.flatMap(jsonLinesOf).flatMap(({ e = [] }) => e as readonly Json[]);
    const failure = events.find(({ to, reason }) => to === 'degraded' && /^nginx is down/u.test(`${reason}`));
    const incidents = await findIncidents(recording);
    expect(incidents).toContainEqual({ fromMs: failure?.atMs, toMs: expect.any(Number) });
    const changes = await Array.fromAsync(recording.changes());
    expect(changes).toHaveLength(events.length);
    expect(changes).toContainEqual(
      expect.objectContaining({
        atMs: failure?.atMs,
        incidentId: failure?.incidentId ?? failure?.incidentBeganMs,
      }),
    );
    expect([recording.cluster, recording.problems, unreadable.list()]).toEqual(['shop', [], []]);
  });

  it('shows the cause, the replicas, the maintenance and the actions', () => {
    const clusters = moments.map(({ cluster }) => cluster);
    const causes = clusters.flatMap(({ causes }) => causes);
    expect(causes).toContainEqual(
      expect.objectContaining({
        services: ['nginx'],
        nodes: ['node01'],
        log: expect.stringContaining('unknown directive "wrong"'),
      }),
    );
    expect(clusters.at(-1)?.services.get('redis-server')?.primaries).toMatchObject({ nodes: ['node03'] });
    expect(clusters.at(-1)?.services.get('etcd')?.quorum).toMatchObject({ votes: 3, needed: 2 });
    const windows = moments.flatMap(({ facts }) => [...facts.maintenance.values()].flat());
    expect(new Set(windows.map(({ reason }) => reason))).toEqual(new Set(['new kernel', 'bad release']));
    const actions = actionsOf(moments.at(-1)?.rollouts ?? []);
    expect(actions.map(({ plan, outcome }) => `${targetName(plan.target)} ${outcome}`).toSorted()).toEqual([
      'nginx@node01 succeeded',
      'nginx@node01 succeeded',
      'nginx@node02 succeeded',
    ]);
  });

  it('has the same fields when it is read and written again', () => {
    const lost = lostFields(texts.flatMap(contentOf), rewrittenTexts.flatMap(contentOf));
    expect(lost.filter((path) => !DROPPED_FIELDS.some((pattern) => pattern.test(path)))).toEqual([]);
  });

  it('gives every field that status --json had', () => {
    const documents = ['healthy', 'incident', 'maintenance'].map((name) =>
      JSON.parse(storedText(release, `output/status-${name}.json`)),
    );
    // Unlike the console, status began during the incident.
    const { cluster: _, ...incident } = moments.findLast(
      ({ cluster }) => cluster.causes[0]?.services[0] === 'nginx',
    )!;
    const firstLook = evaluateCluster({
      ...incident,
      facts: { ...incident.facts, startedAtMs: incident.nowMs },
    });
    const clusters = moments
      .filter(({ changes }, index) => changes.length > 0 || index % 10 === 0)
      .map(({ cluster }) => cluster);
    const replayed = [...clusters, firstLook].map((cluster) => JSON.parse(statusJson(cluster)));
    expect(lostFields(documents, replayed)).toEqual([]);
  });

  it('gives every field that restart --json had', () => {
    const writer = jsonWriter({
      verb: 'restart',
      requestedVerb: 'restart',
      title: 'etcd',
      targets: [],
      ascii: false,
    });
    const { cluster, rollouts } = moments.at(-1)!;
    const target = { kind: 'instance', service: 'etcd', node: 'node02' } as const;
    const plans = [
      planRequest({ verb: 'restart', target, cluster, sudo: true }),
      ...rollouts.map(({ plan }) => plan),
    ];
    const actions = actionsOf(rollouts);
    const replayed = [
      ...plans.map((plan) => writer.plan(plan, [], 0)),
      ...actions.map((action) => writer.change(action, 0)),
      writer.end({ outcome: 'succeeded', message: '', exitCode: 0, afterMs: 1, actions }, 0),
    ];
    const stored = jsonLinesOf(storedText(release, 'output/restart.jsonl'));
    // The keys of `runs` are the names of units.
    expect(
      lostFields(stored, jsonLinesOf(replayed.join(''))).filter((path) => !path.includes('.runs.')),
    ).toEqual([]);
  });
});

it('a new ordinary line that 5f328633 listed among the errors becomes a new line', () => {
  const [path = ''] = globSync(join(RELEASES_FOLDER, '5f328633/state/plasmatop/recordings/*/*.gz'));
  const text = gunzipSync(readFileSync(path), { finishFlush: constants.Z_SYNC_FLUSH }).toString();
  const [header, state] = jsonLinesOf(text) as [Json, { readonly facts: Json }];
  const line = { unit: 'nginx.service', text: 'cache is full', priority: 6 };
  const response = { errors: [{ ...line, sinceMs: 7, perMinute: 9, isNew: false, isOrdinary: true }] };
  const stateWithLine = { ...state, facts: { ...state.facts, logErrors: [['node01', response]] } };
  const { start, read } = createFileDecoder([header, stateWithLine].map((value) => JSON.stringify(value)));
  const migrated = { errors: [], newLines: [{ ...line, atMs: 7, count: 1 }] };
  expect(start.facts.logErrors.get('node01')).toEqual(migrated);
  const observation = { kind: 'logErrors', node: 'node01', response };
  expect(read(JSON.stringify({ t: 8, o: [observation] })).observations).toEqual([
    { ...observation, response: migrated },
  ]);
});
