/**
 * `node bench/recording.ts [NODES] [HOURS]`: records one hour of a healthy cluster, and measures the disk space and the
 * time for recording and for evaluating it. The remaining hours are copies with shifted timestamps. The script then
 * times opening the recording and seeking in it, relative to simply reading and parsing one file. The cluster's time is
 * simulated, but the files are real.
 */

import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { openRecording } from '../src/history/recording/reader.ts';
import { createRecorder } from '../src/history/recording/writer.ts';
import { systemClock } from '../src/lib/clock.ts';
import type { Observation } from '../src/model/observation.ts';
import { watchedUnits } from '../src/model/topology/graph.ts';
import { reduce } from '../src/state/reduce.ts';
import { createAppStore } from '../src/state/store.ts';
import { makeUnit, passingProbe, START_MS, worldWithNodes } from '../test/unit/diagnose/world.ts';
import { addShiftedCopies } from './copy-recording.ts';
import { median, table } from './statistics.ts';

const NODES = Number(process.argv[2] ?? 50);
const HOURS = Number(process.argv[3] ?? 24);
const MINUTES = 60;
const HOUR_MS = 3_600_000;
const ROUNDS = 25;
const HOST_MS = 12_000;
const POLL_MS = 2000;

const world = worldWithNodes(NODES);
const directory = mkdtempSync(join(tmpdir(), 'plasmatop-recording-'));
let nowMs = START_MS;
const recorder = createRecorder({
  directory,
  clock: { ...systemClock, now: () => nowMs, monotonic: () => nowMs, activeMs: () => nowMs },
  limits: () => ({ hours: 24, megabytes: 10_000 }),
  pid: process.pid,
  onStopped: (reason) => console.error(reason),
  onNotice: (text) => console.error(text),
});

/** The next due time of each check and collector. As in the real poller, the intervals vary by 10 %. */
const due = new Map<string, number>();
const isDue = (id: string, everyMs: number): number | undefined => {
  const atMs = due.get(id) ?? START_MS + Math.random() * everyMs;
  if (atMs > nowMs) {
    due.set(id, atMs);
    return undefined;
  }
  due.set(id, Math.round(atMs + everyMs * (0.9 + Math.random() / 5)));
  return Math.round(atMs);
};

const dueObservations = (): readonly Observation[] => {
  const observations: Observation[] = [];
  for (const target of world.targets) {
    const atMs = isDue(target.id, POLL_MS);
    const totalMs = Math.round(2000 + Math.random() * 6000) / 1000;
    if (atMs !== undefined)
      observations.push({ kind: 'probe', check: target.id, result: passingProbe(target, atMs, {}, totalMs) });
  }
  for (const node of world.inventory.nodes) {
    const atMs = isDue(`${node.name}#units`, POLL_MS);
    if (atMs !== undefined) {
      const units = watchedUnits(world.topology, node).map((name) =>
        makeUnit(name, { activeEnterMs: 90_000.123 }),
      );
      const monotonicMs = atMs - START_MS + 1_000_000 + Math.round(Math.random() * 9000) / 1000;
      observations.push({ kind: 'units', node: node.name, snapshot: { atMs, monotonicMs, units } });
    }
    const hostMs = isDue(`${node.name}#host`, HOST_MS);
    if (hostMs !== undefined) {
      const randomUpTo = (most: number): number => Math.round(Math.random() * most);
      observations.push({
        kind: 'host',
        node: node.name,
        host: {
          atMs: hostMs,
          fileSystems: [
            {
              mounts: ['/'],
              sizeKib: 5e8,
              freeKib: 3e8 - randomUpTo(1e6),
              freeInodes: 3e7 - randomUpTo(1e4),
            },
          ],
          memoryKib: { total: 6.4e7, available: 3e7 + randomUpTo(1e6) },
          load: randomUpTo(400) / 100,
          pressure: { cpu: randomUpTo(300) / 100, memory: 0, io: randomUpTo(100) / 100 },
          failedUnits: [],
        },
      });
    }
  }
  return observations;
};

let state = createAppStore({
  ...{ topology: world.topology, inventory: world.inventory, options: world.options, nowMs },
  mode: { readOnly: false, source: 'live' },
  timeZone: 0,
}).getState();
let evaluationMs = 0;
let recordingMs = 0;
let longestMs = 0;
for (let second = 0; second < MINUTES * 60; second += 1) {
  nowMs += 1000;
  const observations = dueObservations();
  const before = state;
  const start = performance.now();
  state = reduce(state, { kind: 'observed', observations, nowMs }).state;
  const middle = performance.now();
  recorder.record(observations, before, state);
  const tookMs = performance.now() - middle;
  evaluationMs += middle - start;
  recordingMs += tookMs;
  longestMs = Math.max(longestMs, tookMs);
  // Lets the disk keep up.
  if (second % 10 === 0) await new Promise(setImmediate);
}
await recorder.close();
const bytes = readdirSync(directory).reduce((sum, name) => sum + statSync(join(directory, name)).size, 0);

const firstHourFiles = readdirSync(directory).toSorted();
const textOf = (name: string): string => gunzipSync(readFileSync(join(directory, name))).toString();
addShiftedCopies(
  directory,
  Array.from({ length: HOURS - 1 }, (_, index) => (index + 1) * HOUR_MS),
);

const timed = async (work: () => unknown): Promise<number> => {
  const start = performance.now();
  await work();
  return performance.now() - start;
};
const readPlainly = (name: string): unknown[] =>
  textOf(name)
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as unknown);
const plain: number[] = [];
const opened: number[] = [];
const jumps: number[] = [];
const ends: number[] = [];
const changes: number[] = [];
const firstMs = await timed(async () =>
  (await openRecording([directory])).at(START_MS + HOURS * 30 * 60_000),
);
const lengthMs = HOURS * HOUR_MS;
for (let round = 0; round < ROUNDS; round += 1) {
  plain.push(await timed(() => readPlainly(firstHourFiles[round % firstHourFiles.length] ?? '')));
  opened.push(await timed(() => openRecording([directory])));
  const recording = await openRecording([directory]);
  jumps.push(await timed(() => recording.at(START_MS + Math.random() * lengthMs)));
  // Seeking to the last moment of a file is the worst case, because the whole file is read.
  ends.push(
    await timed(() => recording.at(START_MS + Math.floor(Math.random() * HOURS * 12) * 300_000 + 299_000)),
  );
  changes.push(await timed(() => recording.changesNewestFirst(START_MS + Math.random() * lengthMs).next()));
}
rmSync(directory, { recursive: true });

const ms = (value: number): string => `${value.toFixed(1)} ms`;
const plainMs = median(plain);
const times = (values: readonly number[]): string => {
  const middle = median(values);
  return `${(middle / plainMs).toFixed(1)}× (${middle.toFixed(0)} ms)`;
};
console.log(
  table(`${NODES} healthy nodes, ${HOURS} hours`, [
    { what: 'space an hour', value: `${(bytes / 1e6).toFixed(1)} MB` },
    { what: 'recording a second of it', value: ms(recordingMs / MINUTES / 60) },
    { what: 'the longest of these', value: ms(longestMs) },
    { what: 'evaluating a second of it', value: ms(evaluationMs / MINUTES / 60) },
    { what: 'a plain read of a file of 5 minutes', value: ms(plainMs) },
    { what: 'opening the recording', value: times(opened) },
    { what: 'a jump to any moment', value: times(jumps) },
    { what: 'a jump to the end of a file', value: times(ends) },
    { what: 'finding the last change', value: times(changes) },
    { what: 'the first jump of a process, with opening', value: times([firstMs]) },
  ]),
);
