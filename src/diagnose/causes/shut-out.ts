/** The cause where a service works, but new clients do not get to it. A restart would only end what still works. */

import { instancesAmong } from '../../model/lookup.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { manualStep } from '../next-steps/proposal.ts';
import type { CauseRule } from './parts/rule.ts';
import { instancesHeadline } from './parts/sentences.ts';

export const shutOut: CauseRule = {
  kind: 'shut-out',
  isOfNetwork: true,
  fault: ({ reason }) => {
    const own = reason?.kind === 'checks' ? reason.first?.because : reason;
    return own?.kind === 'shut-out' ? { reason: own } : undefined;
  },
  headline: instancesHeadline,
  steps: (cause, cluster) => {
    const instances = instancesAmong(cluster, cause.subjects);
    const ports = instances.flatMap(({ checks }) =>
      checks.flatMap(({ id, reason }) =>
        reason?.kind === 'shut-out' ? (cluster.facts.checks.get(id)?.target.port ?? []) : [],
      ),
    );
    const firewall = `check the firewall of ${listNodes(cause.nodes)} for port ${[...new Set(ports)].join(', ')}`;
    // A server at its limit would not take the connection from its own node either.
    const isLocal = cause.reason?.kind === 'shut-out' && cause.reason.failure === 'only-local';
    const other = isLocal ? 'the address on which it listens' : "the server's limit of files or connections";
    return [manualStep(cause, cluster, `${firewall}, and ${other}`, instances)];
  },
};
