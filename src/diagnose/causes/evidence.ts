/** Builds the chain of evidence for an instance with a problem: the symptom first, the cause last. */

import type { CauseId, Evidence, RootCause } from '../../model/cause.ts';
import type { ClusterFacts, ClusterState, InstanceState } from '../../model/cluster.ts';
import type { InstanceId, NodeName } from '../../model/inventory.ts';
import { stepOn } from '../../model/lookup.ts';
import { plural } from '../../model/text/durations.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import { isIdle } from '../../model/unit.ts';
import { reasonText } from '../reasons/text.ts';
import { stepId, unitOfInstance, withoutSuffix } from './judgement.ts';
import { pathEvidence } from './network-path.ts';
import { type CauseTracer, rootKey, type TracedCause, tracerOf } from './trace-cause.ts';
import { causeText } from './words.ts';

export type EvidenceInput = {
  readonly topology: Topology;
  /** If absent, neither log lines nor poll results are quoted. */
  readonly facts?: ClusterFacts | undefined;
  readonly cluster: ClusterState;
};

/** A limit against endless chains; no real chain is as long as this. */
const MOST_LINKS = 12;
/** syslog priority: warning and worse. */
const WARNING = 4;

/**
 * The most telling log line since the unit's newest start: its own last warning, else any last warning, else the last
 * line.
 */
const lastLog = (facts: EvidenceInput['facts'], node: NodeName, unit: UnitName | undefined): string => {
  const lines = facts?.pushed.get(node)?.logs.get(unit ?? '') ?? [];
  const newest = lines.findLast(({ invocation }) => invocation !== undefined)?.invocation;
  const own = lines.filter(({ invocation }) => newest === undefined || invocation === newest);
  const complaints = own.filter(({ priority }) => priority <= WARNING);
  const logLine = complaints.findLast(({ from }) => from === 'unit') ?? complaints.at(-1) ?? own.at(-1);
  return logLine === undefined ? '' : `, last log: ${logLine.text}`;
};

/** What the instance itself reports, whatever the cause is. */
const ownWords = ({ verdict, reason, checks, blockedBy, unit }: InstanceState): string => {
  if (verdict !== 'blocked') return reasonText(reason);
  if (unit !== undefined && isIdle(unit)) {
    return `${unit.inactiveEnterMs ? 'stopped with' : 'not started without'} ${blockedBy?.service ?? 'it'}`;
  }
  const reasons = checks.map((check) => reasonText(check.reason)).filter((text) => text !== '');
  return reasons.join(', ') || reasonText(reason);
};

type Chain = {
  readonly input: EvidenceInput;
  readonly tracer: CauseTracer;
  readonly causeOf: (root: string) => RootCause | undefined;
};

const instanceLink = (instance: InstanceState, { input }: Chain, cause: CauseId | undefined): Evidence => ({
  subject: instance.id,
  words: `${ownWords(instance)}${cause === undefined ? '' : lastLog(input.facts, instance.node, unitOfInstance(input.topology, input.cluster, instance.service, instance.node))}`,
  cause,
});

const causeLink = (cause: RootCause): Evidence => ({
  subject: cause.where,
  words: causeText(cause),
  cause: cause.id,
});

const stepLink = ({ input }: Chain, node: NodeName, unit: UnitName, cause: CauseId | undefined): Evidence => {
  const step = stepOn(input.cluster, node, unit);
  const behind = step?.by === undefined ? '' : ` behind ${withoutSuffix(step.by)}`;
  const log = cause === undefined ? '' : lastLog(input.facts, node, unit);
  return {
    subject: stepId(unit, node),
    words: `${reasonText(step?.reason)}${behind}${log}`,
    cause,
  };
};

/** The link for a group that lacks votes, or serves nobody. */
const groupLink = ({ input }: Chain, service: string): Evidence => {
  const { quorum, reason } = input.cluster.services.get(service) ?? {};
  const words =
    quorum === undefined
      ? reasonText(reason)
      : `${quorum.votes} of ${plural(quorum.expected, 'vote')}, ${quorum.needed} needed`;
  return { subject: service, words };
};

const linksOf = (
  traced: TracedCause,
  chain: Chain,
  self: InstanceState,
  depth: number,
): readonly Evidence[] => {
  const { cluster } = chain.input;
  switch (traced.kind) {
    case 'instance': {
      const next = cluster.instances.get(traced.id);
      return next === undefined || depth > MOST_LINKS ? [] : chainOf(next, chain, depth + 1);
    }
    case 'step':
      return [
        stepLink(chain, traced.node, traced.unit, undefined),
        ...linksOf(traced.then, chain, self, depth + 1),
      ];
    case 'members': {
      const group = groupLink(chain, traced.service);
      const causes = new Map(
        traced.ids.flatMap((id) => {
          const cause = chain.causeOf(rootKey(chain.tracer.rootOf(id)));
          return cause === undefined ? [] : [[cause.id, cause] as const];
        }),
      );
      return [group, ...[...causes.values()].map((cause) => fullEvidence(cause, chain))];
    }
    case 'root': {
      const cause = chain.causeOf(rootKey(traced.root));
      if (cause === undefined) return [];
      if (traced.root.kind === 'step') return [stepLink(chain, traced.root.node, traced.root.unit, cause.id)];
      if (traced.root.kind === 'path') {
        const evidence = pathEvidence(traced.root.node, cluster, chain.input.facts, cause.overdue?.withinMs);
        return [...evidence, causeLink(cause)];
      }
      return cause.subjects.includes(self.id) ? [] : [causeLink(cause)];
    }
    default: {
      const never: never = traced;
      return never;
    }
  }
};

/** The link for a cause; if the cause is a single instance, with that instance's last log line. */
const fullEvidence = (cause: RootCause, chain: Chain): Evidence => {
  const only = chain.input.cluster.instances.get(cause.subjects[0] as InstanceId);
  return cause.subjects.length === 1 && only !== undefined
    ? instanceLink(only, chain, cause.id)
    : causeLink(cause);
};

const chainOf = (instance: InstanceState, chain: Chain, depth: number): readonly Evidence[] => {
  const { cluster } = chain.input;
  const cause = cluster.causes.find(({ id }) => id === instance.because);
  const isSubject = cause?.subjects.includes(instance.id) === true;
  const link = instanceLink(instance, chain, isSubject ? cause.id : undefined);
  return [link, ...linksOf(chain.tracer.traceInstance(instance), chain, instance, depth)];
};

/** The chain from an instance to its cause; empty if the instance has no problem. */
export const evidenceOf = (input: EvidenceInput, id: InstanceId): readonly Evidence[] => {
  const { cluster, topology } = input;
  const instance = cluster.instances.get(id);
  if (instance?.because === undefined) return [];
  const tracer = tracerOf(topology, cluster);
  const byRoot = new Map<string, RootCause>();
  const note = (one: InstanceState): void => {
    const cause = cluster.causes.find((other) => other.id === one.because);
    if (cause !== undefined) byRoot.set(rootKey(tracer.rootOf(one.id)), cause);
  };
  for (const one of cluster.instances.values()) if (one.because !== undefined) note(one);
  return chainOf(instance, { input, tracer, causeOf: (root) => byRoot.get(root) }, 0);
};
