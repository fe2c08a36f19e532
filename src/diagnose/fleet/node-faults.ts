/** Finds the nodes that do not answer Prometheus, and tells a dead node from a dead exporter. Pure. */
import type { NodeFault, Sample } from './model.ts';
import { type FleetInput, placeOf, probedNode } from './read.ts';

/** What is wrong with nodes, whatever runs there. */
export const nodeFaults = (input: FleetInput): readonly NodeFault[] => {
  const { labels, answers } = input;
  const nodesIn = (probes: readonly Sample[]) => new Set(probes.map((sample) => probedNode(sample, labels)));
  const [failing, answering] = [nodesIn(answers.failedProbeList), nodesIn(answers.answeringProbeList)];
  /** The nodes of a group on which the same service fails its probe; only known while nodes are counted. */
  const failingIn = (group: string): number => {
    const places = answers.failedProbeList.map((sample) => placeOf(sample, input));
    return Math.max(0, ...places.filter((place) => place.group === group).map(({ count }) => count));
  };
  const silent = answers.silentNodeList.map((sample): NodeFault => {
    const place = placeOf(sample, input);
    // A dead exporter alone says nothing of its node.
    const isSilent =
      place.node === undefined
        ? answers.isCounted && failingIn(place.group) >= place.count
        : failing.has(place.node) && !answering.has(place.node);
    return { ...place, kind: isSilent ? 'silent' : 'exporter' };
  });
  const known = new Set(silent.map(({ node }) => node));
  const others = (samples: readonly Sample[], kind: NodeFault['kind']): readonly NodeFault[] =>
    samples
      .map((sample) => ({ ...placeOf(sample, input), kind }))
      .filter(({ node }) => node === undefined || !known.has(node));
  return [...silent, ...others(answers.lostNodeList, 'lost'), ...others(answers.staleNodeList, 'stale')];
};
