/**
 * Detects file systems that accept no more writes, because they are full, out of inodes or read-only. Such a disk
 * explains the services that still run on it, and their dependents. A unit that has failed on it is a separate cause.
 * A file system that is only nearly full is a warning.
 */

import type { ClusterHealth, NodeState } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import { instanceAt } from '../../model/lookup.ts';
import { listNames } from '../../model/text/name-lists.ts';
import { diskUsageText } from '../follow-ups/disks.ts';
import { nearlyFullDisks, runsOnFaultyDisk, takesNoWrites } from '../health/host-faults.ts';
import { reasonText } from '../reasons/text.ts';
import { diskObstacle } from '../steps/obstacles.ts';
import type { Detection, Detector } from './detector.ts';
import { singleDetector } from './detector.ts';

/** A disk that is shared by more services than this is reported as a fault of the node. */
const NAMED_SERVICES_MAX = 2;

/** A node's faulty disks with the instances `running` on them. With `blamesInstances`, those are the subjects. */
const faultyDisksOn = ({ name: node, hostFaults }: NodeState, cluster: ClusterHealth) => {
  const disks = hostFaults.filter(takesNoWrites).flatMap((fault) => {
    const instances = fault.services.flatMap((service) => instanceAt(cluster, { service, node }) ?? []);
    const running = instances.filter(runsOnFaultyDisk);
    if (running.length === 0 && instances.some(({ reason }) => reason?.kind === 'host')) return [];
    return {
      node,
      fault,
      running,
      blamesInstances: running.length > 0 && fault.services.length <= NAMED_SERVICES_MAX,
    };
  });
  // The node itself can be the subject of only one cause.
  const nodeWideDisks = disks.filter(({ blamesInstances }) => !blamesInstances);
  return [
    ...disks.filter(({ blamesInstances }) => blamesInstances),
    ...nodeWideDisks
      .slice(0, 1)
      .map((first) => ({ ...first, running: nodeWideDisks.flatMap(({ running }) => running) })),
  ];
};

export const disk: Detector = {
  kind: 'disk-unwritable',
  title: 'Disk accepts no writes',
  condition: 'A file system is full, out of inodes or unexpectedly read-only.',
  detect: (cluster) => {
    const disks = [...cluster.nodes.values()].flatMap((node) => faultyDisksOn(node, cluster));
    const groups = groupsOf(disks, ({ fault, running, blamesInstances }) =>
      [fault.kind, fault.mount, ...(blamesInstances ? running.map(({ service }) => service) : [])].join(' '),
    );
    return groups.map((group): Detection => {
      const [first] = group;
      const covers = group.flatMap(({ running }) => running);
      const reason = { kind: 'host', fault: first.fault } as const;
      const baseDetection: Detection = {
        subjects: covers.map(instanceSubject),
        services: covers.map(({ service }) => service),
        covers,
        reason,
        // A restart frees no space, and the service may fail to start on a full disk.
        advice: ({ nodes }) => `${diskObstacle(reason)?.remedy} on ${nodes}`,
      };
      if (first.blamesInstances) return baseDetection;
      return {
        ...baseDetection,
        subjects: group.map(({ node }) => nodeSubject(node)),
        summary: ({ place }) => `${reasonText(reason)} on ${place}.`,
        impact: 'Writes to that disk fail. The impact on users is not known.',
      };
    });
  },
};

/** The nearly full mounts of a node, without those that are already reported as accepting no writes. */
const nearlyFullOn = ({ name: node, reachable, hostFaults }: NodeState, { facts, atMs }: ClusterHealth) =>
  (reachable ? nearlyFullDisks(facts.hosts.get(node), atMs) : [])
    .map(({ mounts: [mount = '/'] }) => ({ node, mount }))
    .filter(({ mount }) => !hostFaults.some((fault) => takesNoWrites(fault) && fault.mount === mount));

export const nearlyFullDisk: Detector = singleDetector(
  {
    kind: 'disk-nearly-full',
    title: 'Disk nearly full',
    condition: 'A writable file system, which may be a tmpfs, has little free space.',
  },
  'warning',
  (cluster) => {
    const disks = [...cluster.nodes.values()].flatMap((node) => nearlyFullOn(node, cluster));
    const [first, ...otherGroups] = groupsOf(disks, ({ mount }) => mount);
    if (first === undefined) return undefined;
    const [{ mount, node }] = first;
    const usage = diskUsageText(cluster.facts, node, mount);
    const otherMounts = otherGroups.flat().map((other) => `${other.mount} on ${other.node}`);
    const moreText = otherMounts.length === 0 ? '' : ` Also nearly full: ${listNames(otherMounts)}.`;
    return {
      subjects: first.map((one) => nodeSubject(one.node)),
      why: `${mount} is nearly full`,
      summary: ({ place }) => `${mount} is nearly full on ${place}.${moreText}`,
      impact: `Writes there fail when no space is left.${usage ? ` On ${node}, ${usage}.` : ''}`,
      advice: ({ nodes }) => `free up space in ${mount} on ${nodes}`,
    };
  },
);
