/** Detects mounts that cannot be used, and RAID arrays that have lost a disk. Every unit may keep running meanwhile. */

import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import { nodeSubject } from '../../model/finding.ts';
import type { ArrayFault, MountFault, RaidArray } from '../../model/host.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesOn } from '../../model/lookup.ts';
import { isWithin } from '../../model/mounts.ts';
import { listNames } from '../../model/text/name-lists.ts';
import { dataFolder, serviceByName } from '../../model/topology/graph.ts';
import { isUp } from '../../model/unit-state.ts';
import { isLostMount } from '../health/host-faults.ts';
import { arrayDetailText, arrayStateText, hostFaultText } from '../reasons/host-text.ts';
import type { Detection, Detector } from './detector.ts';

const isArrayUsable = ({ state }: RaidArray): boolean => state === 'active' || state === 'degraded';

type LostMount = MountFault & { readonly path: string };

/** The instances that keep their data on the mount, or whose repeating errors name a path on it or its error. */
const usersOf = (fault: LostMount, node: NodeName, cluster: ClusterHealth): readonly InstanceState[] => {
  const errors = (cluster.facts.logErrors.get(node)?.errors ?? []).filter(
    ({ text }) =>
      text.includes(`${fault.path}/`) || (fault.kind === 'broken-mount' && text.includes(fault.error)),
  );
  return instancesOn(cluster, node).filter(({ service, unit }) => {
    const definition = serviceByName(cluster.topology, service);
    const hasDataThere = definition !== undefined && isWithin(dataFolder(definition), fault.path);
    return hasDataThere || errors.some((error) => error.unit === unit?.unit);
  });
};

const mountTexts = (fault: LostMount): Pick<Detection, 'summary' | 'impact' | 'advice'> => {
  const { path } = fault;
  switch (fault.kind) {
    case 'broken-mount':
      return {
        summary: ({ place }) => `The mount ${path} is broken on ${place}: ${fault.error}.`,
        impact: 'Each access to its files fails.',
        advice: ({ nodes }) => `mount ${path} again on ${nodes} (umount -l, mount), and see dmesg`,
      };
    case 'hanging':
      return {
        summary: ({ place }) => `A mount hangs on ${place}: ${hostFaultText(fault)}.`,
        impact: 'Each access to its files waits.',
        advice: ({ nodes }) => `check the server or program of ${path} on ${nodes} (findmnt, dmesg)`,
      };
    case 'unmounted':
      return {
        summary: ({ place }) => `${path} is not mounted on ${place}, although /etc/fstab lists it.`,
        impact: 'Its files are missing, and new ones go to the disk below it.',
        advice: ({ nodes }) => `mount ${path} on ${nodes}, or remove it from /etc/fstab`,
      };
  }
};

export const failedMount: Detector = {
  kind: 'mount-failed',
  title: 'Mount unusable',
  condition: 'Each access to a mount fails or hangs, or an entry of `/etc/fstab` is not mounted.',
  detect: (cluster) => {
    // A node can be the subject of only one cause of a kind.
    const affectedNodes = [...cluster.nodes.values()].flatMap(({ name: node, hostFaults }) => {
      const [fault, ...others] = hostFaults.filter(isLostMount);
      return fault === undefined ? [] : { node, fault, others };
    });
    return groupsOf(affectedNodes, ({ fault }) => hostFaultText(fault)).map((group): Detection => {
      const [{ fault }] = group;
      const texts = mountTexts(fault);
      const otherPaths = [...new Set(group.flatMap(({ others }) => others.map(({ path }) => path)))];
      const users = group.flatMap((one) =>
        [one.fault, ...one.others].flatMap((lost) => usersOf(lost, one.node, cluster)),
      );
      return {
        ...texts,
        ...(otherPaths.length > 0 && { impact: `${texts.impact} Also unusable: ${listNames(otherPaths)}.` }),
        subjects: group.map(({ node }) => nodeSubject(node)),
        variant: fault.kind,
        why: hostFaultText(fault),
        // A unit that is down has a finding of its own, with the step that starts it again.
        coversUnexplained: users.filter(({ unit }) => isUp(unit)),
      };
    });
  },
};

const INSPECTIONS = {
  md: (name: string): string => `mdadm --detail /dev/${name}`,
  zfs: (name: string): string => `zpool status ${name}`,
  // btrfs keeps its counts of errors after a repair.
  btrfs: (): string => 'btrfs device stats; -z resets them after a scrub',
};

const arrayTexts = (fault: ArrayFault): Pick<Detection, 'impact' | 'advice'> => {
  const { name, system = 'md', members, rebuiltPercent } = fault;
  const inspection = INSPECTIONS[system](name);
  if (!isArrayUsable(fault))
    return {
      impact: 'The data on that array cannot be used.',
      advice: ({ nodes }) => `find the missing disks of ${name} on ${nodes} (${inspection})`,
    };
  const isComplete = members !== undefined && members.working >= members.expected;
  // The kernel shows the first build of a RAID 5 as a recovery, too, so no disk need have been lost.
  const risk =
    rebuiltPercent === undefined
      ? 'The loss of another disk may destroy its data.'
      : 'Until all its disks are in sync, the loss of one may destroy its data.';
  return {
    impact: isComplete ? 'Another disk has taken over.' : risk,
    advice: ({ nodes }) =>
      rebuiltPercent === undefined
        ? `replace the lost disk of ${name} on ${nodes} (${inspection})`
        : `wait for the rebuild of ${name} on ${nodes} (cat /proc/mdstat)`,
  };
};

export const degradedArray: Detector = {
  kind: 'array-degraded',
  title: 'RAID array degraded',
  condition:
    'An array in `/proc/mdstat` lacks a disk, has a failed one, or is inactive, a ZFS pool is not online, or btrfs misses a disk or could not write to one.',
  detect: ({ nodes }) =>
    [...nodes.values()].flatMap(({ name: node, hostFaults }): Detection | [] => {
      const [fault, ...others] = hostFaults
        .filter((one) => one.kind === 'array')
        .toSorted((a, b) => Number(isArrayUsable(a)) - Number(isArrayUsable(b)));
      if (fault === undefined) return [];
      const detail = arrayDetailText(fault);
      const more = others.length > 0 ? ` Also affected: ${listNames(others.map(({ name }) => name))}.` : '';
      return {
        ...arrayTexts(fault),
        subjects: [nodeSubject(node)],
        why: arrayStateText(fault),
        summary: `${arrayStateText(fault)} on ${node}${detail && `: ${detail}`}.${more}`,
        // An array may stay degraded for days, and must neither hide nor explain an outage meanwhile.
        ...(isArrayUsable(fault) && { priority: 'minor', isHarmlessToOthers: true }),
      };
    }),
};
