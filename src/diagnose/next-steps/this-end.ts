/**
 * Steps for faults on our side: this host, the network or the configuration. None of them changes anything on a node.
 */

import type { RootCause } from '../../model/cause.ts';
import { onNodes } from '../../model/text/fit-line.ts';
import { END_FAULTS, endFaultOf } from '../reasons/our-side.ts';
import type { Candidate, NextStepsInput } from './candidate.ts';

/** A single step, no matter how many services cannot be checked because of the fault. */
export const thisEndCandidates = (
  { cluster, facts, inventory }: NextStepsInput,
  cause: RootCause,
): readonly Candidate[] => {
  const { fault, nodes, services } = cause;
  if (fault === undefined) return [];
  const unchecked = [...cluster.instances.values()].filter((one) => endFaultOf(one.reason) === fault);
  const check = unchecked.flatMap(({ checks }) => checks.flatMap(({ id }) => facts.checks.get(id) ?? []))[0];
  const isOnSsh = nodes.every((node) => facts.links.get(node)?.state === 'up');
  const where = onNodes(nodes, inventory.nodes.length);
  const [words, why] = END_FAULTS[fault].remedy({
    where,
    whose: services.length === 1 ? (services[0] ?? '') : where,
    host: check?.target.host ?? '',
    detail: check?.last?.ok === false ? check.last.failure.detail : '',
    canCarry: isOnSsh && check?.last?.fromNode === undefined,
  });
  return [
    {
      id: cause.id,
      cause: cause.id,
      words,
      why,
      nodes,
      lastResort: false,
      place: 0,
      brings: unchecked.map(({ id }) => id),
    },
  ];
};
