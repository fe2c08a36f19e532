/** Advises to wait, instead of a restart that may not help, while what a service needs has only just come back. */

import type { InstanceId, NodeName } from '../../model/inventory.ts';
import { listNodes } from '../../model/text/fit-line.ts';
import { hardClosure, serviceByName } from '../../model/topology/graph.ts';
import type { ServiceName } from '../../model/topology.ts';
import { elapsedOnNode, isUp } from '../../model/unit.ts';
import { recoversAfter, rejoinMs } from '../health/blocked.ts';
import type { Candidate, NextStepsInput } from './candidate.ts';

/** The nodes on which the service starts or has just started. */
const newOn = ({ topology, cluster, facts }: NextStepsInput, service: ServiceName): readonly NodeName[] => {
  const withinMs = rejoinMs(serviceByName(topology, service));
  return (cluster.services.get(service)?.instances ?? []).flatMap((id) => {
    const { node, unit, verdict } = cluster.instances.get(id) ?? {};
    if (node === undefined) return [];
    if (verdict === 'starting') return [node];
    const snapshot = facts.units.get(node);
    if (snapshot === undefined || unit === undefined || !isUp(unit)) return [];
    const upMs = elapsedOnNode(snapshot, unit.activeEnterMs, cluster.atMs);
    return upMs !== undefined && upMs < withinMs ? [node] : [];
  });
};

const whatFor = (input: NextStepsInput, service: ServiceName): Pick<Candidate, 'words' | 'why'> => {
  const after = recoversAfter(input.cluster.services.get(service));
  return after === undefined
    ? {
        words: `wait for ${service} on ${listNodes(newOn(input, service))}`,
        why: 'it has just started; what needs it follows',
      }
    : { words: `wait for ${service}`, why: `${after} is back; ${service} follows` };
};

const waitFor = (
  input: NextStepsInput,
  service: ServiceName,
  instead: readonly [Candidate, ...Candidate[]],
): Candidate => ({
  id: `wait ${service}`,
  cause: instead[0].cause,
  ...whatFor(input, service),
  lastResort: false,
  nodes: [...new Set(instead.flatMap((one) => one.nodes))],
  place: Math.min(...instead.map(({ place }) => place)),
  brings: [...new Set(instead.flatMap(({ brings }): readonly InstanceId[] => brings))],
});

/** Replaces each last resort whose service recovers, or where it or one that it needs has only just started. */
export const waitingFirst = (
  input: NextStepsInput,
  candidates: readonly Candidate[],
): readonly Candidate[] => {
  const awaited = new Map<ServiceName, [Candidate, ...Candidate[]]>();
  const rest = candidates.filter((one) => {
    const target = one.lastResort ? one.action?.target : undefined;
    if (target?.kind !== 'instance') return true;
    // What the others need comes last in the closure.
    const needs = [target.service, ...hardClosure(input.topology, target.service)];
    const isRecovering = recoversAfter(input.cluster.services.get(target.service)) !== undefined;
    const service = isRecovering ? target.service : needs.findLast((name) => newOn(input, name).length > 0);
    if (service === undefined) return true;
    const known = awaited.get(service);
    if (known === undefined) awaited.set(service, [one]);
    else known.push(one);
    return false;
  });
  const waits = [...awaited].map(([service, instead]) => waitFor(input, service, instead));
  const waited = new Map(waits.map((wait) => [wait.id, wait]));
  const merged = rest.map((one) => {
    const same = waited.get(one.id);
    return same === undefined ? one : { ...one, brings: [...new Set([...one.brings, ...same.brings])] };
  });
  return [...waits.filter(({ id }) => !rest.some((one) => one.id === id)), ...merged];
};
