/**
 * Detects the causes that a node's diagnostics prove about a failing instance: a firewall, a wrong listening address or
 * port, or a port that another unit holds.
 */

import { instanceSubject } from '../../model/finding.ts';
import { instancesAmong } from '../../model/lookup.ts';
import { isActivating } from '../../model/unit-state.ts';
import type { DiagnosedFault } from '../health/diagnostics.ts';
import { diagnosedFaults, testConnectionsTo } from '../health/diagnostics.ts';
import { filteredText, portInUseText } from '../reasons/host-text.ts';
import { actionStep } from '../steps/proposal.ts';
import type { Detector, DetectorDescription, Template } from './detector.ts';
import { instanceDetector } from './detector.ts';

/** `limits.ts` reports a task limit. */
type PortFault = Exclude<DiagnosedFault, { kind: 'task-limit' }>;

/** Returns a short description of the fault, and the manual step that fixes it. */
const describeFault = (fault: PortFault, ownUnit?: string): readonly [why: string, advice: Template] => {
  switch (fault.kind) {
    case 'port-filtered':
      return [
        filteredText(fault.port),
        ({ nodes }) => `check the firewall of ${nodes} for port ${fault.port}`,
      ];
    case 'loopback-only':
      return [
        `listens on port ${fault.port} of loopback only`,
        ({ instances }) => `correct the address on which it listens: ${instances}`,
      ];
    case 'port-mismatch':
      return [
        `listens on port ${fault.other}, not ${fault.port}`,
        ({ instances }) => `correct the port on which it listens: ${instances}`,
      ];
    case 'port-in-use': {
      const { why, remedy } = portInUseText(fault, ownUnit);
      return [why, ({ nodes }) => remedy.replace(',', ` on ${nodes},`)];
    }
  }
};

const detectorFor = (description: DetectorDescription & Pick<PortFault, 'kind'>): Detector =>
  instanceDetector({
    ...description,
    isInferred: true,
    matches: (instance, cluster) => {
      const fault = diagnosedFaults(cluster).get(instance);
      if (fault?.kind !== description.kind) return false;
      const [problemText, advice] = describeFault(fault, instance.unit?.unit);
      // A firewall that blocks only this host, and no other node, harms no other service.
      const isHarmlessToOthers =
        fault.kind === 'port-filtered' &&
        testConnectionsTo(cluster, instance.node, fault.port).every((one) => one.isThrough);
      return {
        reason: undefined,
        why: problemText,
        obstacle: problemText,
        variant: problemText,
        advice,
        isHarmlessToOthers,
      };
    },
  });

export const DIAGNOSTIC_DETECTORS: readonly Detector[] = [
  {
    ...detectorFor({
      kind: 'port-in-use',
      title: 'Port in use',
      condition: 'A unit fails while its port is held by another unit, a container or a process.',
    }),
    hasUnitsDown: true,
    // Once the port is free, a unit on which systemd has given up still needs a start.
    steps: (cause, cluster) =>
      instancesAmong(cluster, cause.subjects)
        .filter(({ unit }) => !isActivating(unit))
        .flatMap((instance) => actionStep(cause, cluster, 'rerun', instanceSubject(instance)) ?? []),
  },
  {
    ...detectorFor({
      kind: 'port-filtered',
      title: 'Port filtered',
      condition: 'A service listens and its accept queue is empty, but connections to it are dropped.',
    }),
    isNetworkFault: true,
  },
  detectorFor({
    kind: 'loopback-only',
    title: 'Listens on loopback only',
    condition: 'A check cannot connect, and the port is bound only to a loopback address.',
  }),
  {
    ...detectorFor({
      kind: 'port-mismatch',
      title: 'Listens on another port',
      condition: 'A check is refused, and the unit listens on a different port.',
    }),
    suggestsUndo: true,
  },
];
