/** Detects faults inside running units, and containers that fail although no watched unit runs them. */

import { statusFaultOf } from '../../facts/health-response.ts';
import { messageOf } from '../../logs/message.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import { instancesAmong } from '../../model/lookup.ts';
import { serviceTitle } from '../../model/topology/graph.ts';
import { innerWarningsOf } from '../health/inner-readings.ts';
import { programsFault } from '../health/internal-faults.ts';
import { readRunningLog } from '../signals/log-errors.ts';
import { programsByNode } from '../signals/programs.ts';
import { type Detection, type Detector, instanceDetector } from './detector.ts';

/** A fault began at most this long before the poll that found it, unless that was the first poll. */
const MAX_POLL_GAP_MS = 16_000;

/** One detection for each warning of an instance. A fault that the program reports to a check says more. */
const internalWarnings = ({ instances, facts, topology }: ClusterHealth): readonly Detection[] =>
  [...instances.values()].flatMap((instance) => {
    const faults = instance.conditions.reachability ? [] : innerWarningsOf(instance, facts);
    if (faults.length === 0 || instance.checks.some(({ reason }) => statusFaultOf(reason))) return [];
    const { service, node } = instance;
    return faults.map(({ kind, message, impact, remedy, log, sinceMs }) => ({
      subjects: [instanceSubject(instance)],
      variant: kind,
      summary: `${serviceTitle(topology, service)} on ${node}: ${message}.`,
      reason: { kind: 'warning', text: message, label: kind },
      impact,
      log: log && messageOf(log),
      sinceMs,
      advice: `on ${node}, ${remedy}`,
    }));
  });

export const INTERNAL_FAULT_DETECTORS: readonly Detector[] = [
  instanceDetector({
    kind: 'internal-fault',
    title: 'Fault inside a unit',
    condition:
      'Process titles or a known log line show a fault, such as a lock wait or a replica that is behind, or a managed program or container fails.',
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
    inspect: (subject, cluster) => {
      const { reason } = instancesAmong(cluster, [subject])[0] ?? {};
      const log = reason?.kind === 'internal-fault' ? reason.fault.log : undefined;
      return log === undefined ? readRunningLog(subject, cluster) : { log };
    },
  }),
  {
    kind: 'internal-warning',
    title: 'Fault beside the service',
    condition:
      'A known log line or a process title shows a fault that leaves clients served, such as a failing WAL archive.',
    role: 'warning',
    isKnownLine: true,
    detect: internalWarnings,
  },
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
