/**
 * Decides what the detail pane below the service tree and the node list describes: the instances (one service on one
 * node) that the operator has marked, or else the selected row. Pure.
 */

import { targetPhrase } from '../../model/actions/action-name.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesAmong, instancesOf } from '../../model/lookup.ts';
import type { ResourceRef } from '../../model/resource-ref.ts';
import { parseResourceRef } from '../../model/resource-ref.ts';
import { plural } from '../../model/text/phrases.ts';
import { SYSTEM_LEVEL } from '../../model/topology.ts';
import { displayedCluster, oncePerState } from '../derived.ts';
import { JOBS_HEADING_ID, jobWithId } from '../job-summaries.ts';
import { markedTargets } from '../resolve-target.ts';
import { selectedGroup, selectedSubject } from '../rows.ts';
import type { AppState, ResourceId } from '../state.ts';
import { topFrame } from '../state.ts';
import { nodeRowId } from '../subjects.ts';

export type PaneScope = {
  /** "haproxy", "node02", "3 marked nodes". */
  readonly name: string;
  /** The selected row; absent if the scope consists of marks. */
  readonly subject?: ResourceId;
  /** Those with a problem come first. */
  readonly instances: readonly InstanceState[];
  /** The nodes that are meant as a whole. */
  readonly wholeNodes: readonly NodeName[];
};

const problemsFirst = (instances: readonly InstanceState[]): readonly InstanceState[] =>
  instances.toSorted((a, b) => Number(a.verdict === 'ok') - Number(b.verdict === 'ok'));

const instancesBelow = (cluster: Cluster, ref: ResourceRef): readonly InstanceState[] => {
  switch (ref.kind) {
    case 'level':
      return (cluster.levels.find(({ number }) => number === ref.level)?.services ?? []).flatMap((name) =>
        instancesOf(cluster, name),
      );
    case 'service':
      return instancesOf(cluster, ref.service);
    case 'instance':
      return instancesAmong(cluster, [ref]);
    case 'node':
      return [...cluster.instances.values()].filter(({ node }) => node === ref.node);
    default:
      return [];
  }
};

const nameOf = (ref: ResourceRef): string => {
  if (ref.kind === 'level') return ref.level === SYSTEM_LEVEL ? 'system' : `level ${ref.level}`;
  if (ref.kind === 'service') return ref.service;
  return 'node' in ref ? targetPhrase(ref) : '';
};

/** The scope of one row, or of its page. */
const scopeOf = (state: AppState, subject: ResourceId | undefined): PaneScope => {
  const ref = parseResourceRef(subject);
  const jobName = subject === JOBS_HEADING_ID ? 'jobs' : jobWithId(displayedCluster(state), subject)?.name;
  if (jobName !== undefined) return { name: jobName, subject, instances: [], wholeNodes: [] };
  if (ref === undefined) return { name: '', instances: [], wholeNodes: [] };
  const instances = problemsFirst(instancesBelow(displayedCluster(state), ref));
  return { name: nameOf(ref), subject, instances, wholeNodes: ref.kind === 'node' ? [ref.node] : [] };
};

export const nodesIn = (instances: readonly InstanceState[]): readonly NodeName[] => [
  ...new Set(instances.map(({ node }) => node)),
];

/** The scope of the pane, or of the open page. A group of nodes with one problem has the details of its first node. */
export const paneScopeOf = oncePerState((state): PaneScope => {
  const cluster = displayedCluster(state);
  const marked = problemsFirst(instancesAmong(cluster, markedTargets(state)));
  if (marked.length > 0) {
    const wholeNodes = topFrame(state.ui).view === 'nodes' ? nodesIn(marked) : [];
    const name =
      wholeNodes.length > 0
        ? plural(wholeNodes.length, 'marked node')
        : plural(marked.length, 'marked instance');
    return { name, instances: marked, wholeNodes };
  }
  const group = selectedGroup(state);
  if (group === undefined) return scopeOf(state, selectedSubject(state));
  const wholeNodes = group.nodes.map(({ name }) => name);
  const instances = [...cluster.instances.values()].filter(({ node }) => wholeNodes.includes(node));
  const subject = group.isHealthy ? undefined : nodeRowId(wholeNodes[0] ?? '');
  return { name: plural(wholeNodes.length, 'node'), subject, instances, wholeNodes };
});
