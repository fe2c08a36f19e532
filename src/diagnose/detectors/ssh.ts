/** Detects that ssh to a node fails. How much that matters depends on what the node's checks still show. */

import { lagText } from '../../facts/console-lag.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import { nodeSubject } from '../../model/finding.ts';
import { nodesPhrase } from '../../model/text/name-lists.ts';
import { sshFailures, sshFailureText } from '../reasons/ssh-text.ts';
import { ownRebootOf } from '../signals/own-changes.ts';
import type { Detection, Detector } from './detector.ts';

/** Detects nodes whose state is unknown because ssh fails and no check gives an answer. */
const unreadableNodes = ({ nodes }: ClusterHealth): Detection | undefined => {
  const failures = sshFailures([...nodes.values()].filter(({ verdict }) => verdict === 'unknown'));
  // A refused login says more than a timeout, and the operator can fix it from here.
  const { name, failure } = failures.find((one) => one.failure.kind !== 'timeout') ?? failures[0] ?? {};
  if (failure === undefined) return undefined;
  const names = failures.map((one) => one.name);
  const opening =
    names.length === nodes.size && nodes.size > 1
      ? 'No node can be read over ssh'
      : `${nodesPhrase(names, nodes.size)} cannot be read over ssh`;
  return {
    subjects: names.map(nodeSubject),
    verdict: 'unknown',
    role: 'symptom',
    priority: 'no-ssh',
    summary: `${opening}: ${sshFailureText(failure)}.`,
    overridesMatrix: true,
    detail: `ssh to ${name} · ${failure.detail}`,
    advice: failure.remedy,
  };
};

/** Reports the nodes whose ssh server has stopped or hangs, provided that ssh to another node works. */
const deadSshd = ({ nodes, options }: ClusterHealth): Detection | undefined => {
  // A busy console causes timeouts by itself.
  const isBusy = lagText(options.lag, nodes.size) !== undefined;
  const reachableNodes = [...nodes.values()].filter(({ reachable }) => reachable);
  const deadServers = sshFailures(reachableNodes.filter(({ verdict }) => verdict !== 'unknown')).filter(
    ({ failure: { kind, atJump, isHostUp } }) =>
      !atJump && (kind === 'refused' || isHostUp || (kind === 'timeout' && !isBusy)),
  );
  if (deadServers.length === 0 || !reachableNodes.some(({ connection }) => connection.state === 'up'))
    return undefined;
  return {
    subjects: deadServers.map(({ name }) => nodeSubject(name)),
    role: 'warning',
    why: 'ssh does not answer',
    summary: ({ place }) => `The services answer, but ssh does not on ${place}.`,
    impact: 'Units and disks cannot be seen there, and no action can run.',
  };
};

/**
 * One line for each reason why ssh fails, the most common first. Without ssh, the node's disks cannot be read and no
 * action can run there.
 */
const sshLines = ({ nodes }: Pick<ClusterHealth, 'nodes'>): readonly string[] =>
  [...Map.groupBy(sshFailures([...nodes.values()]), ({ failure }) => sshFailureText(failure))]
    .toSorted(([, a], [, b]) => b.length - a.length)
    .map(([text, group]) => {
      const names = group.map(({ name }) => name);
      return `ssh to ${nodes.size === 1 ? 'the node' : nodesPhrase(names, nodes.size)} fails · ${text}`;
    });

export const failingSsh: Detector = {
  kind: 'ssh-failed',
  title: 'ssh fails',
  condition:
    'The ssh connection to a node fails. That is a warning if its services answer and ssh to another node works, and a symptom if no check shows the state of the node.',
  role: 'notice',
  detect: (wholeCluster) => {
    const nodes = new Map([...wholeCluster.nodes].filter(([name]) => !ownRebootOf(wholeCluster, name)));
    const cluster = nodes.size === wholeCluster.nodes.size ? wholeCluster : { ...wholeCluster, nodes };
    const [summary] = sshLines(cluster);
    return summary === undefined
      ? []
      : [unreadableNodes(cluster) ?? [], deadSshd(cluster) ?? [], { subjects: [], summary }].flat();
  },
};
