/** The cause where a file system takes no more writes. A unit that has failed on it is a cause of its own. */

import { instanceSubject, nodeSubject } from '../../model/cause.ts';
import type { InstanceState, JudgedCluster } from '../../model/cluster.ts';
import type { DiskFault } from '../../model/host.ts';
import { explainedBy, instanceAt, instancesAmong, membersOf } from '../../model/lookup.ts';
import { listNames, listNodes } from '../../model/text/name-lists.ts';
import { hardClosure } from '../../model/topology/graph.ts';
import { exitedWithError, isUp } from '../../model/unit.ts';
import { takesNoWrites } from '../health/host-faults.ts';
import { diskObstacle } from '../next-steps/obstacles.ts';
import { manualStep } from '../next-steps/proposal.ts';
import { reasonText } from '../reasons/text.ts';
import { type CauseDraft, type CauseRule, RANK, type Root, ruleRoot } from './parts/rule.ts';
import { instancesHeadline, placeText } from './parts/sentences.ts';
import { earliestSince, pollBefore } from './parts/timing.ts';

/** A disk that more services than this share is reported as a fault of the node. */
const NAMED_MAX = 2;

const diskRoot = (node: string, { mount }: DiskFault): Root => ruleRoot('disk', `${node} ${mount}`);

/** The root for an instance that runs on a disk that takes no writes; else undefined. */
const rootBelow = ({ verdict, reason, unit, node }: InstanceState): Root | undefined =>
  reason?.kind === 'host' &&
  takesNoWrites(reason.fault) &&
  (verdict === 'degraded' || (unit !== undefined && isUp(unit)))
    ? diskRoot(node, reason.fault)
    : undefined;

/** The disk of something that the instance needs: of its neighbour, of the leader, or of every member. */
const rootOfNeeded = (
  { service, node, verdict, unit }: InstanceState,
  cluster: JudgedCluster,
): Root | undefined => {
  // No disk of another service kills or stops it.
  if (verdict !== 'degraded' && !(unit && exitedWithError(unit))) return undefined;
  const [used] = hardClosure(cluster.topology, service).flatMap((name) => {
    const members = membersOf(cluster, name);
    const full = members.filter(rootBelow);
    return full.filter((one) => one.node === node || one.raft === 'leader' || full.length === members.length);
  });
  return used && rootBelow(used);
};

const faultyDisks = (cluster: JudgedCluster) =>
  [...cluster.nodes.values()].flatMap((node) => {
    const disks = node.hostFaults.filter(takesNoWrites).flatMap((fault) => {
      const here = fault.services.flatMap(
        (service) => instanceAt(cluster, { service, node: node.name }) ?? [],
      );
      const running = here.filter(rootBelow);
      if (running.length === 0 && here.some(({ reason }) => reason?.kind === 'host')) return [];
      const named = fault.services.length > NAMED_MAX ? [] : running;
      return [{ node, fault, running, named, roots: [diskRoot(node.name, fault)] }];
    });
    // The node itself is the subject of one cause only.
    const shared = disks.filter(({ named }) => named.length === 0);
    return [
      ...disks.filter(({ named }) => named.length > 0),
      ...shared.slice(0, 1).map((first) => ({ ...first, roots: shared.flatMap(({ roots }) => roots) })),
    ];
  });

export const disk: CauseRule = {
  kind: 'disk',
  claims: { instance: rootBelow, unexplained: rootOfNeeded },

  find: (cluster) => {
    const alike = Map.groupBy(faultyDisks(cluster), ({ fault, named }) =>
      [fault.kind, fault.mount, ...named.map(({ service }) => service)].join(' '),
    );
    return [...alike.values()].flatMap((same): CauseDraft | [] => {
      const [first] = same;
      if (first === undefined) return [];
      const instances = same.flatMap(({ running }) => running);
      const nodes = same.map(({ node }) => node);
      const isNamed = first.named.length > 0;
      return {
        subjects: isNamed ? instances.map(instanceSubject) : nodes.map(({ name }) => nodeSubject(name)),
        instances,
        nodes: new Map(nodes.map(({ name, sinceMs }) => [name, pollBefore(sinceMs, cluster.options)])),
        what: isNamed ? listNames(first.named.map(({ service }) => service)) : '',
        reason: { kind: 'host', fault: first.fault },
        sinceMs: earliestSince(instances.length > 0 ? instances : nodes),
        roots: same.flatMap(({ roots }) => roots),
      };
    });
  },

  headline: (cause, cluster) =>
    instancesHeadline(cause, cluster) ?? {
      rank: RANK.degraded,
      sentence: `${reasonText(cause.reason)} on ${placeText(cause, cluster.nodes.size)}.`,
      users: 'What writes there fails. Whether users notice is not known.',
    },

  // A restart makes no room, and may not come back without it.
  steps: (cause, cluster) => {
    const explained = explainedBy(cause, cluster);
    const words = `${diskObstacle(cause.reason)?.first}: ${listNodes(cause.nodes)}`;
    return [manualStep(cause, cluster, words, [...instancesAmong(cluster, cause.subjects), ...explained])];
  },
};
