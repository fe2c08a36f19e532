/** Root causes on our side: this host, the network or the configuration keeps services from being checked. */

import type { RootCause } from '../../model/cause.ts';
import type { InstanceState } from '../../model/cluster.ts';
import type { CheckTarget } from '../../model/inventory.ts';
import type { EndFault, ReasonOf } from '../../model/reason.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { firstThatFits, onNodes } from '../../model/text/fit-line.ts';
import { dependentsOf, isHard } from '../../model/topology/graph.ts';
import { END_FAULTS, endFaultOf } from '../reasons/our-side.ts';
import { reasonText } from '../reasons/text.ts';
import type { CauseInput, Draft } from './draft.ts';
import { RANK } from './headline-candidate.ts';
import { type Judged, type Subject, unique } from './judgement.ts';
import { instanceChange } from './timing.ts';
import type { CauseTracer, Root } from './trace-cause.ts';

const targetsOf = (instances: readonly InstanceState[], { facts }: CauseInput): readonly CheckTarget[] =>
  instances.flatMap(({ checks }) =>
    checks.flatMap(({ id, verdict }) => (verdict === 'ok' ? [] : (facts.checks.get(id)?.target ?? []))),
  );

const reasonOf = (
  fault: EndFault,
  instances: readonly InstanceState[],
  input: CauseInput,
): ReasonOf<'end-fault'> => {
  const targets = targetsOf(instances, input);
  const [first] = instances;
  return {
    kind: 'end-fault',
    fault,
    hosts: unique(targets.map(({ host }) => host)),
    ports: unique(targets.map(({ port }) => port)),
    because: first?.reason?.kind === 'this-end' ? first.reason.because : undefined,
  };
};

/** One draft for each kind of fault on our side. */
export const thisEndDrafts = (input: CauseInput, { rootOf }: CauseTracer): Draft[] => {
  const unchecked = [...input.state.instances.values()].filter(
    (one) => one.verdict === 'unknown' && rootOf(one.id).kind === 'this-end',
  );
  return [...Map.groupBy(unchecked, ({ reason }) => endFaultOf(reason))].flatMap(
    ([fault, instances]): Draft[] => {
      if (fault === undefined) return [];
      const services = unique(instances.map(({ service }) => service));
      const nodes = unique(instances.map(({ node }) => node));
      const root: Root = { kind: 'this-end', fault };
      return [
        {
          kind: 'this-end',
          fault,
          subjects: services.length === 1 ? instances.map(({ id }) => id) : nodes,
          instances,
          nodes: new Map(
            instances.map((one) => [one.node, instanceChange(one, input.facts, input.options)] as const),
          ),
          what: services.length === 1 ? (services[0] ?? '') : '',
          reason: reasonOf(fault, instances, input),
          sinceMs: Math.min(...instances.map(({ sinceMs }) => sinceMs)),
          roots: [root],
        },
      ];
    },
  );
};

/** Shown instead of the effect on users if it cannot be seen from here. */
export const OTHERS_MAY_SEE = 'If the cloud works for others, the fault is between this host and the nodes.';

type CandidateInput = {
  readonly topology: CauseInput['topology'];
  readonly inventory: CauseInput['inventory'];
  readonly state: Judged;
  readonly subjects: readonly Subject[];
};

type CauseSentence = { readonly rank: number; readonly sentence: string; readonly users: string };

/** Healthy services that require the ones that cannot be checked, which suggests that those work, too. */
const witnesses = ({ services }: RootCause, { topology, subjects }: CandidateInput): readonly string[] =>
  unique(
    services.flatMap((name) =>
      dependentsOf(topology, name).flatMap((dependent) => {
        const found = subjects.find((one) => one.service.name === dependent.service);
        return isHard(dependent) && found?.state.verdict === 'ok' ? [found.service.title] : [];
      }),
    ),
  );

const sentencesOf = (cause: RootCause, input: CandidateInput): readonly string[] => {
  const { nodes, explains, services, fault = 'port', reason } = cause;
  const { hosts = [], ports = [], because } = reason?.kind === 'end-fault' ? reason : {};
  const where = onNodes(nodes, input.inventory.nodes.length);
  const count = services.length === 1 ? cause.subjects.length : explains.length;
  const unseen = `${count} ${count === 1 ? 'instance is' : 'instances are'} not checked.`;
  const subject = input.subjects.find(({ service }) => service.name === services[0]);
  const only = services.length === 1 ? (subject?.service.title ?? '') : undefined;
  return END_FAULTS[fault].sentences({ hosts, ports, said: reasonText(because), where, only, unseen });
};

/** The headline for such a cause: what cannot be checked, and which services suggest that it works. */
export const thisEndCandidate = (cause: RootCause, input: CandidateInput): CauseSentence => {
  const healthy = witnesses(cause, input);
  const isAll = cause.services.length > 1;
  return {
    rank: RANK.unchecked,
    sentence: firstThatFits(sentencesOf(cause, input)),
    users:
      isAll || healthy.length === 0
        ? OTHERS_MAY_SEE
        : `${sentenceList(healthy)}, which ${healthy.length === 1 ? 'needs' : 'need'} it, ${healthy.length === 1 ? 'is' : 'are'} healthy: no known outage.`,
  };
};
