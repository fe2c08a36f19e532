/** Reads an incident of a recording, so that `plasmatop demo --recording` can simulate it. */
import { isIP } from 'node:net';
import { isHostName } from '../../config/topology/names.ts';
import { createRecordedScenario } from '../../demo/sim/recorded-scenario.ts';
import { MAX_NODES } from '../../demo/start.ts';
import { openRecording, type Recording } from '../../history/recording/reader.ts';
import { troublesIn } from '../../history/recording/troubles.ts';
import { reasonIn } from '../../lib/error-code.ts';
import { formatDateTime } from '../../model/text/durations.ts';
import type { Topology } from '../../model/topology.ts';
import type { RecordedIncident } from './incident-text.ts';
import { startOf, type TimeOfDay, type Wrong } from './start-time.ts';

const AROUND_MS = 10_000;
/** Nobody practises for longer. */
const LONGEST_MS = 3_600_000;

/** The service that only one of the two has. */
const otherService = (one: Topology, other: Topology): string | undefined => {
  const [names, others] = [one, other].map(({ services }) => services.map(({ name }) => name));
  return [...new Set(names).symmetricDifference(new Set(others))][0];
};

/** The incident at the time `from`, or the next one; without that, the last one. */
export const readIncident = async (
  path: string,
  from: TimeOfDay | undefined,
  builtin: Topology,
  nowMs: number,
): Promise<RecordedIncident | Wrong> => {
  const replay = `plasmatop replay ${path} shows the recording`;
  let recording: Recording;
  try {
    recording = await openRecording([path], { nowMs });
  } catch (error) {
    return {
      problem: `${path}: ${reasonIn(error)}`,
      remedy: 'Name a recording: open consoles write theirs to ~/.local/state/plasmatop/recordings',
    };
  }
  const newest = await recording.at(recording.toMs);
  const offset = newest?.utcOffsetMinutes ?? 0;
  const fromMs = startOf(from, recording, offset);
  if (typeof fromMs !== 'number') return fromMs;
  const troubles = (await troublesIn(recording)).filter(({ toMs = recording.toMs }) => toMs >= fromMs);
  const span = from === undefined ? troubles.at(-1) : troubles[0];
  const { add, scenario } = createRecordedScenario();
  if (span !== undefined) {
    const toMs = Math.min(span.toMs ?? recording.toMs, span.fromMs + LONGEST_MS) + AROUND_MS;
    for await (const moment of recording.moments({ fromMs: span.fromMs - AROUND_MS, toMs })) add(moment);
  }
  const made = scenario(span);
  if (newest === undefined || span === undefined || made === undefined) {
    const [damage] = recording.problems;
    const asFar = damage === undefined ? '' : `, as far as it can be read: ${damage}`;
    const since = from === undefined ? '' : ` after ${from.text}`;
    return {
      problem: `${path}: nothing failed in this recording${since}${asFar}`,
      remedy: 'Name another recording, or choose an incident: plasmatop demo --scenario quorum-loss',
    };
  }
  const other = otherService(newest.topology, builtin);
  if (other !== undefined) {
    return {
      problem: `the demo simulates only PlasmaCloud, and the services differ in ${other}`,
      remedy: replay,
    };
  }
  const nodes = [...(made.scenario.services?.keys() ?? [])];
  const odd = nodes.find((name) => !isHostName(name) || isIP(name) !== 0);
  if (odd !== undefined) {
    const remedy = `plasmatop replay --anonymise DIR ${path} writes a copy with other names`;
    return { problem: `the demo can simulate no node with the name ${odd}`, remedy };
  }
  if (nodes.length > MAX_NODES) {
    return { problem: `the demo simulates at most ${MAX_NODES} nodes, not ${nodes.length}`, remedy: replay };
  }
  if (made.simulated.length === 0) {
    return { problem: `the demo can simulate nothing of this: ${made.leftOut.join('; ')}`, remedy: replay };
  }
  const unread = recording.problems.map((problem) => `what cannot be read: ${problem}`);
  return {
    ...made,
    leftOut: [...made.leftOut, ...unread],
    nodes,
    began: formatDateTime(span.fromMs, offset),
  };
};
