/**
 * Detects a node whose user data cloud-init has skipped, although all its units have succeeded. That is a failed first
 * boot, unless the data are meant for another program, or the node has long been working without them.
 */

import type { CloudInitResult } from '../../model/boot-facts.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import { nodeSubject } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instanceAt } from '../../model/lookup.ts';
import { mainServices } from '../../model/topology/graph.ts';
import type { Detection, Detector } from './detector.ts';

const DAY_MS = 86_400_000;
/** A node that is this old has been set up in another way, ms. One without services may have waited over a holiday. */
const ESTABLISHED_MS = { withServices: DAY_MS, withoutServices: 14 * DAY_MS };

const isEstablished = (node: NodeName, { setUpMs }: CloudInitResult, cluster: ClusterHealth): boolean => {
  if (setUpMs === undefined) return false;
  const hasServices = mainServices(cluster.topology).some(({ name: service }) =>
    instanceAt(cluster, { service, node }),
  );
  return cluster.atMs - setUpMs > ESTABLISHED_MS[hasServices ? 'withServices' : 'withoutServices'];
};

/** One detection for each warning with which cloud-init has skipped user data, with harm or without. */
const skippedUserData = (cluster: ClusterHealth, wantsHarmless: boolean): readonly Detection[] => {
  const reports = [...cluster.facts.cloudInit].flatMap(([node, result]) => {
    const { ignoredUserData: warning, mayBeIntended } = result;
    if (warning === undefined || !cluster.nodes.has(node)) return [];
    const isHarmless = mayBeIntended ?? isEstablished(node, result, cluster);
    return isHarmless === wantsHarmless ? { node, warning } : [];
  });
  return groupsOf(reports, ({ warning }) => warning).map((group) => ({
    subjects: group.map(({ node }) => nodeSubject(node)),
    subjectLabel: 'cloud-init',
    why: group[0].warning,
  }));
};

export const USER_DATA_DETECTORS: readonly Detector[] = [
  {
    kind: 'user-data-ignored',
    title: 'User data ignored',
    condition:
      'cloud-init has skipped the user data of a new node, because they have a syntax error or lack a first line such as `#cloud-config`.',
    failsBoot: true,
    detect: (cluster) =>
      skippedUserData(cluster, false).map((detection) => ({
        ...detection,
        priority: 'minor',
        summary: ({ place }) => `cloud-init has ignored the user data of ${place}.`,
        advice: 'correct the user data (cloud-init schema --system), and provision the node again',
      })),
  },
  {
    kind: 'user-data-unknown',
    title: 'User data not used',
    condition:
      'cloud-init has skipped user data that are in the format of another program, such as JSON, or those of a node that was set up long ago.',
    role: 'notice',
    detect: (cluster) =>
      skippedUserData(cluster, true).map((detection) => ({
        ...detection,
        summary: ({ place }) => `cloud-init cannot read the user data of ${place}, and skips them.`,
      })),
  },
];
