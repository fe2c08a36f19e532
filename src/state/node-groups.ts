/** Groups many nodes by their problems, so that the exceptions fit on one screen. Pure. */
import { isWorse } from '../diagnose/health/rollup.ts';
import { reasonText } from '../diagnose/reasons/text.ts';
import type { Cluster, NodeState, Verdict } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { nodeRanges } from '../model/text/name-lists.ts';
import { plural } from '../model/text/phrases.ts';
import type { ResourceId } from './state.ts';

export type NodeGroup = {
  /** The id stays the same while nodes join and leave. */
  readonly id: ResourceId;
  /** "node[062-065]", "196 others". */
  readonly name: string;
  readonly verdict: Verdict;
  /** The problem that the nodes have in common: "flashdns: timeout". */
  readonly message: string;
  readonly nodes: readonly NodeState[];
  /** True for the group of healthy nodes. */
  readonly isHealthy: boolean;
};

/** Returns a function that describes a node's problems ('' if none), without numbers that vary between polls. */
const createProblemDescriber = ({ instances }: Cluster): ((node: NodeState) => string) => {
  const unhealthyByNode = Map.groupBy(
    [...instances.values()].filter(({ verdict }) => verdict !== 'ok'),
    ({ node }): NodeName => node,
  );
  return ({ name, reachable, connection, steps, hostFaults, failedUnits = [] }) =>
    reachable
      ? [
          ...(unhealthyByNode.get(name) ?? []).map(({ service, verdict }) => `${service} ${verdict}`),
          ...steps.map((step) => `${step.name} not done`),
          ...hostFaults.map(({ kind }) => `host: ${kind}`),
          ...failedUnits.map((unit) => `${unit} failed`),
          ...(connection.state === 'failed' ? ['ssh fails'] : []),
        ].join(', ')
      : 'unreachable';
};

/** Groups nodes with the same problem, worst first and healthy last. Each group keeps the order of `nodes`. */
export const groupNodes = (nodes: readonly NodeState[], cluster: Cluster): readonly NodeGroup[] => {
  const describeProblems = createProblemDescriber(cluster);
  const nodesByProblem = Map.groupBy(nodes, (node) => `nodes:${node.verdict} ${describeProblems(node)}`);
  const groups = [...nodesByProblem].flatMap(([id, members]): NodeGroup | [] => {
    const [first] = members;
    if (first === undefined) return [];
    const { verdict } = first;
    const problems = describeProblems(first);
    const isHealthy = verdict === 'ok' && problems === '';
    const reason = reasonText(first.reason);
    const hasCommonReason = verdict !== 'ok' && members.every((node) => reasonText(node.reason) === reason);
    const problemText = hasCommonReason ? reason : problems;
    const ranges = nodeRanges(members.map(({ name }) => name));
    return {
      id,
      name: isHealthy ? plural(members.length, nodesByProblem.size === 1 ? 'node' : 'other') : ranges,
      verdict,
      message: isHealthy ? ranges : problemText,
      nodes: members,
      isHealthy,
    };
  });
  return groups.toSorted(
    (one, other) =>
      Number(one.isHealthy) - Number(other.isHealthy) ||
      Number(isWorse(other.verdict, one.verdict)) - Number(isWorse(one.verdict, other.verdict)),
  );
};
