/** Detects faults inside running units, and containers that fail although no watched unit runs them. */

import type { ClusterHealth } from '../../model/cluster.ts';
import { nodeSubject } from '../../model/finding.ts';
import { formatAge } from '../../model/text/durations.ts';
import { programLabel, programsFault } from '../health/inside.ts';
import { type Detector, instanceDetector } from './detector.ts';
import { readRunningLog } from './running.ts';

/** A program that was stopped longer ago has probably been removed, which its manager does not log. */
const STOPPED_MAX_AGE_MS = 3_600_000;
/** A fault began at most this long before the poll that found it, unless that was the first poll. */
const READ_EVERY_MS = 16_000;

/** The programs, such as containers, of each node whose ssh connection is up. */
const programsByNode = ({ facts }: ClusterHealth) =>
  [...facts.programs].filter(([node, all]) => all.length > 0 && facts.links.get(node)?.state === 'up');

/** Returns one line per recently stopped program, newest first. A stop may be intended, so it is not a fault. */
export const stoppedProgramLines = (cluster: ClusterHealth): readonly string[] =>
  programsByNode(cluster)
    .flatMap(([node, all]) => all.map((one) => ({ ...one, node, ageMs: cluster.atMs - (one.sinceMs ?? 0) })))
    .filter(({ state, ageMs }) => state === 'stopped' && ageMs < STOPPED_MAX_AGE_MS)
    .toSorted((a, b) => a.ageMs - b.ageMs)
    .map(({ node, ageMs, ...one }) => {
      const end = one.end ? ` (${one.end})` : '';
      return `${programLabel(one)} on ${node} stopped ${formatAge(ageMs)} ago${end}`;
    });

export const INSIDE_DETECTORS: readonly Detector[] = [
  instanceDetector({
    kind: 'inside',
    matches: ({ reason }, { facts: { startedAtMs } }) => {
      if (reason?.kind !== 'inside') return false;
      const { kind, impact, remedy, sinceMs = startedAtMs } = reason.fault;
      const changed = { fromMs: Math.max(startedAtMs, sinceMs - READ_EVERY_MS), toMs: sinceMs };
      return {
        variant: kind,
        impact,
        // The impact matrix describes the loss of the whole service.
        overridesMatrix: impact !== undefined,
        ...(sinceMs < startedAtMs ? { brokeAtMs: sinceMs } : { sinceMs, changed }),
        advice: ({ nodes }) => `on ${nodes}, ${remedy}`,
      };
    },
    inspect: readRunningLog,
  }),
  {
    kind: 'container',
    role: 'warning',
    detect: (cluster) =>
      programsByNode(cluster).flatMap(([node, all]) => {
        const fault = programsFault(all.filter(({ unit }) => unit === undefined));
        if (fault === undefined) return [];
        const { means, impact } = fault;
        return { subjects: [nodeSubject(node)], why: means, summary: `On ${node}, ${means}.`, impact };
      }),
  },
];
