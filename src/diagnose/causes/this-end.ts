/** The cause where nothing is known of a service, because this host, the network or the configuration is at fault. */

import { instanceSubject, nodeSubject, type RootCause } from '../../model/cause.ts';
import type { InstanceState, JudgedCluster } from '../../model/cluster.ts';
import { isLinkUp, sshFailureOf } from '../../model/lookup.ts';
import type { OurSideFault, ReasonOf } from '../../model/reason.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { onNodes } from '../../model/text/name-lists.ts';
import { dependentsOf, isHard } from '../../model/topology/graph.ts';
import { atService } from '../next-steps/proposal.ts';
import { OUR_SIDE_FAULTS, ourSideFaultOf } from '../reasons/our-side.ts';
import { reasonText } from '../reasons/text.ts';
import { type CauseRule, RANK, type Root, ruleRoot } from './parts/rule.ts';
import { OTHERS_MAY_SEE, placedService } from './parts/sentences.ts';
import { earliestSince, instanceChange } from './parts/timing.ts';

const faultRoot = (fault: OurSideFault): Root => ruleRoot('this-end', fault);

/** The checks hang because ssh does, so its server is named and not theirs. */
const isSshdSilent = (fault: OurSideFault, nodes: readonly string[], { facts }: JudgedCluster): boolean =>
  fault === 'ssh' &&
  nodes.every((node) => {
    const failure = sshFailureOf(facts.links.get(node));
    return failure?.kind === 'timeout' && !failure.atJump;
  });

const NO_SSHD = {
  kind: 'bad-answer',
  failure: 'ssh',
  detail: 'no answer: it hangs, or its port is filtered',
} as const;

const faultReason = (
  fault: OurSideFault,
  instances: readonly InstanceState[],
  { facts }: JudgedCluster,
): ReasonOf<'end-fault'> => {
  const targets = instances.flatMap(({ checks }) =>
    checks.flatMap(({ id, verdict }) => (verdict === 'ok' ? [] : (facts.checks.get(id)?.target ?? []))),
  );
  const [first] = instances;
  return {
    kind: 'end-fault',
    fault,
    hosts: [...new Set(targets.map(({ host }) => host))],
    ports: [...new Set(targets.map(({ port }) => port))],
    because: first?.reason?.kind === 'this-end' ? first.reason.because : undefined,
  };
};

/** Healthy services that require the one that cannot be checked suggest that it works, too. */
const dependentsText = ({ services: [name = '', ...others] }: RootCause, cluster: JudgedCluster): string => {
  const titles = new Set(
    dependentsOf(cluster.topology, name).flatMap((dependent) => {
      const found = placedService(cluster, dependent.service);
      return isHard(dependent) && found?.verdict === 'ok' ? [found.title] : [];
    }),
  );
  if (others.length > 0 || titles.size === 0) return OTHERS_MAY_SEE;
  const which = titles.size === 1 ? 'which needs it, is' : 'which need it, are';
  return `${sentenceList([...titles])}, ${which} healthy: no known outage.`;
};

export const thisEnd: CauseRule<{ readonly fault: OurSideFault }> = {
  kind: 'this-end',

  claims: {
    instance: ({ reason }) => {
      const fault = ourSideFaultOf(reason);
      return fault && faultRoot(fault);
    },
  },

  // One cause for each kind of fault on our side.
  find: (cluster, { rootOf }) => {
    const unknown = [...cluster.instances.values()].filter(({ verdict }) => verdict === 'unknown');
    return [...Map.groupBy(unknown, ({ reason }) => ourSideFaultOf(reason))].flatMap(([fault, all]) => {
      if (fault === undefined) return [];
      const root = faultRoot(fault);
      // A rule before this one may have claimed some.
      const instances = all.filter((one) => rootOf(one).key === root.key);
      const [service, ...others] = new Set(instances.map((one) => one.service));
      if (service === undefined) return [];
      const nodes = new Map(instances.map((one) => [one.node, instanceChange(one, cluster)]));
      const isSshd = isSshdSilent(fault, [...nodes.keys()], cluster);
      return {
        subjects: others.length === 0 ? instances.map(instanceSubject) : [...nodes.keys()].map(nodeSubject),
        instances,
        nodes,
        what: isSshd ? 'sshd' : others.length === 0 ? service : '',
        reason: { ...faultReason(fault, instances, cluster), ...(isSshd && { because: NO_SSHD }) },
        sinceMs: earliestSince(instances),
        roots: [root],
        isOurs: true,
        details: { fault },
      };
    });
  },

  headline: (cause, cluster) => {
    const { nodes, subjects, explains, services, reason, details } = cause;
    const { hosts = [], ports = [], because } = reason?.kind === 'end-fault' ? reason : {};
    const count = services.length === 1 ? subjects.length : explains.length;
    const sentence = OUR_SIDE_FAULTS[details.fault].sentences({
      hosts,
      ports,
      checkText: reasonText(because),
      where: onNodes(nodes, cluster.nodes.size),
      only: services.length === 1 ? placedService(cluster, services[0])?.title : undefined,
      unseen: `${count} ${count === 1 ? 'instance is' : 'instances are'} not checked.`,
    });
    return { rank: RANK.unchecked, sentence, users: dependentsText(cause, cluster) };
  },

  // A single step, however many services cannot be checked. It changes nothing on a node.
  steps: ({ id, nodes, services, details: { fault } }, cluster) => {
    const unchecked = [...cluster.instances.values()].filter((one) => ourSideFaultOf(one.reason) === fault);
    const [check] = unchecked.flatMap(({ checks }) =>
      checks.flatMap((one) => cluster.facts.checks.get(one.id) ?? []),
    );
    const where = onNodes(nodes, cluster.nodes.size);
    const [words, why] = OUR_SIDE_FAULTS[fault].remedy({
      where,
      whose: services.length === 1 ? (services[0] ?? '') : where,
      host: check?.target.host ?? '',
      detail: check?.last?.ok === false ? check.last.failure.detail : '',
      canCarry: nodes.every((node) => isLinkUp(cluster, node)) && check?.last?.fromNode === undefined,
    });
    const first = isSshdSilent(fault, nodes, cluster) ? `check sshd and the firewall of ${where}` : words;
    const position = atService(0);
    return [{ id, cause: id, words: first, why, nodes, lastResort: false, position, brings: unchecked }];
  },
};
