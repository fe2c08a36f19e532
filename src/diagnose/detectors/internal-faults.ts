/** Detects faults inside running units, and containers that fail although no watched unit runs them. */

import { nodeSubject } from '../../model/finding.ts';
import { programsFault } from '../health/internal-faults.ts';
import { readRunningLog } from '../signals/log-errors.ts';
import { programsByNode } from '../signals/programs.ts';
import { type Detector, instanceDetector } from './detector.ts';

/** A fault began at most this long before the poll that found it, unless that was the first poll. */
const MAX_POLL_GAP_MS = 16_000;

export const INTERNAL_FAULT_DETECTORS: readonly Detector[] = [
  instanceDetector({
    kind: 'internal-fault',
    title: 'Fault inside a unit',
    condition:
      'Process titles show a lock wait or broken replication, or a managed program or container fails.',
    matches: ({ reason }, { facts: { startedAtMs } }) => {
      if (reason?.kind !== 'internal-fault') return false;
      const { kind, impact, remedy, sinceMs = startedAtMs } = reason.fault;
      const changeInterval = { fromMs: Math.max(startedAtMs, sinceMs - MAX_POLL_GAP_MS), toMs: sinceMs };
      return {
        variant: kind,
        impact,
        // The impact matrix describes the loss of the whole service.
        overridesMatrix: impact !== undefined,
        ...(sinceMs < startedAtMs ? { brokeAtMs: sinceMs } : { sinceMs, changeInterval }),
        advice: ({ nodes }) => `on ${nodes}, ${remedy}`,
      };
    },
    inspect: readRunningLog,
  }),
  {
    kind: 'container-failed',
    title: 'Container fails',
    condition: 'A container that belongs to no watched unit keeps crashing or fails its health check.',
    role: 'warning',
    detect: (cluster) =>
      programsByNode(cluster).flatMap(([node, programs]) => {
        const fault = programsFault(programs.filter(({ unit }) => unit === undefined));
        if (fault === undefined) return [];
        const { message, impact } = fault;
        return { subjects: [nodeSubject(node)], why: message, summary: `On ${node}, ${message}.`, impact };
      }),
  },
];
