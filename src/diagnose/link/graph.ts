/**
 * A causal graph whose edges come from a table of rules. An edge leads from an effect to what explains it, and states
 * its basis. The causes are the roots. Edges are computed only for the vertices that are queried. Pure.
 */

import { groupsOf } from '../../model/collections.ts';
import type { Basis } from '../../model/finding.ts';

/** A vertex that may explain another one, with the observation that connects the two. */
export type Lead<Vertex> = { readonly to: Vertex; readonly evidence?: string };

export type Edge<Vertex> = Lead<Vertex> & { readonly from: Vertex; readonly basis: Basis };

export type Rule<Vertex> = {
  readonly basis: Basis;
  readonly find: (effect: Vertex) => readonly Lead<Vertex>[];
};

type Definition<Vertex, Root extends Vertex> = {
  /** The first rule whose leads reach a root gives the edges of a vertex. */
  readonly rules: readonly Rule<Vertex>[];
  readonly isRoot: (vertex: Vertex) => vertex is Root;
  /** The roots of a vertex that turns out to explain itself. The first vertex of such a cycle takes the blame. */
  readonly rootsInCycle: (vertex: Vertex) => readonly Root[];
};

/** Vertices are compared by identity. */
export const createGraph = <Vertex, Root extends Vertex>({
  rules,
  isRoot,
  rootsInCycle,
}: Definition<Vertex, Root>) => {
  const rootsByVertex = new Map<Vertex, readonly Root[]>();
  const edgesByVertex = new Map<Vertex, readonly Edge<Vertex>[]>();

  const findEdges = (from: Vertex): readonly Edge<Vertex>[] => {
    for (const { basis, find } of rules) {
      const leads = find(from).filter(({ to }) => rootsOf(to).length > 0);
      if (leads.length > 0) return leads.map((lead) => ({ ...lead, from, basis }));
    }
    return [];
  };

  /** The causes of a vertex, the most important first; empty if no rule explains it. */
  const rootsOf = (vertex: Vertex): readonly Root[] => {
    if (isRoot(vertex)) return [vertex];
    const cachedRoots = rootsByVertex.get(vertex);
    if (cachedRoots !== undefined) return cachedRoots;
    // This provisional entry ends the recursion if the rules lead back to the vertex.
    rootsByVertex.set(vertex, rootsInCycle(vertex));
    const outgoingEdges = findEdges(vertex);
    const vertexRoots = [...new Set(outgoingEdges.flatMap(({ to }) => rootsOf(to)))];
    edgesByVertex.set(vertex, outgoingEdges);
    rootsByVertex.set(vertex, vertexRoots);
    return vertexRoots;
  };

  /** The edges that lead towards each root, among those of the vertices that were queried so far. */
  const edgesByRoot = (): ReadonlyMap<Root, readonly Edge<Vertex>[]> => {
    const pairs = [...edgesByVertex.values()]
      .flat()
      .flatMap((edge) => rootsOf(edge.to).map((root) => ({ root, edge })));
    return new Map(
      groupsOf(pairs, ({ root }) => root).map((group) => [group[0].root, group.map(({ edge }) => edge)]),
    );
  };

  return { rootsOf, edgesByRoot };
};
