/**
 * Detects the causes that a node's diagnostics prove about a failing instance: a firewall, a wrong listening address or
 * port, a port that another unit holds, an exhausted task limit, or a name that does not resolve.
 */

import { instanceSubject } from '../../model/finding.ts';
import { instancesAmong, oncePerCluster } from '../../model/lookup.ts';
import { isActivating } from '../../model/unit.ts';
import type { DiagnosedFault } from '../health/diagnostics.ts';
import { diagnosedFaultOf, triesTo } from '../health/diagnostics.ts';
import { actionStep } from '../steps/proposal.ts';
import type { Detector, Template } from './detector.ts';
import { instanceDetector, suspectInstances } from './detector.ts';

/** Returns a short description of the fault, and the manual step that fixes it. */
const describe = (fault: DiagnosedFault): readonly [why: string, advice: Template] => {
  switch (fault.kind) {
    case 'filtered':
      return [
        filteredText(fault.port),
        ({ nodes }) => `check the firewall of ${nodes} for port ${fault.port}`,
      ];
    case 'loopback-only':
      return [
        `listens on port ${fault.port} of loopback only`,
        ({ instances }) => `correct the address on which it listens: ${instances}`,
      ];
    case 'other-port':
      return [
        `listens on port ${fault.other}, not ${fault.port}`,
        ({ instances }) => `correct the port on which it listens: ${instances}`,
      ];
    case 'no-tasks':
      return [
        `out of tasks, TasksMax=${fault.limit}`,
        ({ instances }) => `raise TasksMax=, or find what uses them: ${instances}`,
      ];
    case 'port-held':
      return [
        `port ${fault.port} is held by ${fault.unit}${fault.uid ? ` (uid ${fault.uid})` : ''}`,
        ({ nodes }) => `free port ${fault.port} on ${nodes}, held by ${fault.unit}`,
      ];
    case 'no-name':
      return [
        `the name of ${fault.node} does not resolve there`,
        ({ nodes }) => `check /etc/hosts and /etc/resolv.conf on ${nodes}`,
      ];
  }
};

export const filteredText = (port: number): string => `port ${port} is filtered by a firewall`;

const diagnosedFaults = oncePerCluster(
  (cluster) => new Map(suspectInstances(cluster).map((one) => [one, diagnosedFaultOf(one, cluster)])),
);

const detectorFor = (kind: DiagnosedFault['kind']): Detector =>
  instanceDetector({
    kind,
    isInferred: true,
    matches: (instance, cluster) => {
      const fault = diagnosedFaults(cluster).get(instance);
      if (fault?.kind !== kind) return false;
      const [why, advice] = describe(fault);
      // A firewall that blocks only this host, and no other node, harms no other service.
      const isHarmlessToOthers =
        fault.kind === 'filtered' &&
        triesTo(cluster, instance.node, fault.port).every((one) => one.isThrough);
      return { reason: undefined, why, obstacle: why, variant: why, advice, isHarmlessToOthers };
    },
  });

export const DIAGNOSTIC_DETECTORS: readonly Detector[] = [
  {
    ...detectorFor('port-held'),
    hasUnitsDown: true,
    // Once the port is free, a unit on which systemd has given up still needs a start.
    steps: (cause, cluster) =>
      instancesAmong(cluster, cause.subjects)
        .filter(({ unit }) => !isActivating(unit))
        .flatMap((instance) => actionStep(cause, cluster, 'rerun', instanceSubject(instance)) ?? []),
  },
  { ...detectorFor('filtered'), isNetworkFault: true },
  { ...detectorFor('no-name'), isNetworkFault: true },
  detectorFor('loopback-only'),
  { ...detectorFor('other-port'), suggestsUndo: true },
  detectorFor('no-tasks'),
];
