/** The causes that the diagnostics collector has found. The step follows from the answer, and none of them is a guess. */

import { instanceSubject } from '../../model/cause.ts';
import { instancesAmong } from '../../model/lookup.ts';
import type { DiagnosticFinding } from '../../model/reason.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { isActivating } from '../../model/unit.ts';
import { findingOf } from '../health/findings.ts';
import { actionStep, before, firstAndOthers, manualStep } from '../next-steps/proposal.ts';
import { reasonText } from '../reasons/text.ts';
import { type CauseRule, instanceRoot } from './parts/rule.ts';
import { instancesHeadline } from './parts/sentences.ts';

const remedyOf = (found: DiagnosticFinding, where: string, who: string): string => {
  switch (found.kind) {
    case 'filtered':
      return `check the firewall of ${where} for port ${found.port}`;
    case 'loopback-only':
      return `correct the address on which it listens: ${who}`;
    case 'other-port':
      return `correct the port on which it listens: ${who}`;
    case 'no-tasks':
      return `raise TasksMax=, or find what uses them: ${who}`;
    case 'port-held':
      return `free port ${found.port} on ${where}, held by ${found.unit}`;
    case 'no-name':
      return `check /etc/hosts and /etc/resolv.conf on ${where}`;
  }
};

const ruleOf = (kind: DiagnosticFinding['kind']): CauseRule => ({
  kind,
  fault: (instance, cluster) => {
    const reason = findingOf(instance, cluster);
    return reason?.kind === kind ? { reason, variant: reasonText(reason) } : undefined;
  },
  // Otherwise a dispute in its group, which follows from it, would be taken for its cause.
  claims: {
    unexplained: (instance, cluster) =>
      findingOf(instance, cluster)?.kind === kind ? instanceRoot(instance) : undefined,
  },
  inspect: ({ reason }) => ({ obstacle: reasonText(reason) }),
  headline: instancesHeadline,
  steps: (cause, cluster) => {
    const instances = instancesAmong(cluster, cause.subjects);
    const found = instances[0] && findingOf(instances[0], cluster);
    if (found === undefined) return [];
    const words = remedyOf(found, listNodes(cause.nodes), firstAndOthers(instances));
    const fix = manualStep(cause, cluster, words, instances);
    // systemd may have given up.
    const reruns = (kind === 'port-held' ? instances : []).flatMap((one) =>
      isActivating(one.unit) ? [] : (actionStep(cause, cluster, 'rerun', instanceSubject(one)) ?? []),
    );
    return reruns.length === 0 ? [fix] : [{ ...fix, position: before([fix]), brings: [] }, ...reruns];
  },
});

export const FINDINGS: readonly CauseRule[] = [
  { ...ruleOf('port-held'), hasUnitsDown: true },
  { ...ruleOf('filtered'), isOfNetwork: true },
  { ...ruleOf('no-name'), isOfNetwork: true },
  ruleOf('loopback-only'),
  ruleOf('other-port'),
  ruleOf('no-tasks'),
];
