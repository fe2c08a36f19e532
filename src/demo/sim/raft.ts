/** Simulates leader election among the members of one quorum service: terms, candidates, and partitions. */
import type { NodeName } from '../../model/inventory.ts';
import type { ServiceName } from '../../model/topology.ts';

export type RaftRole = 'leader' | 'follower' | 'candidate';

export type RaftEvent = { readonly node: NodeName; readonly line: string };

type Side = {
  /** The nodes that reach each other; undefined: all of them. */
  readonly nodes: ReadonlySet<NodeName> | undefined;
  leader: NodeName | undefined;
  electionAtMs: number | undefined;
};

const ELECTION_MIN_MS = 500;
const ELECTION_SPREAD_MS = 700;

export class Raft {
  readonly service: ServiceName;
  term = 0;
  readonly #random: () => number;
  readonly #joined = new Set<NodeName>();
  #sides: Side[] = [{ nodes: undefined, leader: undefined, electionAtMs: undefined }];

  constructor(service: ServiceName, random: () => number) {
    this.service = service;
    this.#random = random;
  }

  /** All current leaders: at most one, unless the cluster is split. */
  get leaders(): readonly NodeName[] {
    return this.#sides.flatMap((side) => side.leader ?? []);
  }

  get split(): boolean {
    return this.#sides.length > 1;
  }

  get joinedNodes(): readonly NodeName[] {
    return [...this.#joined];
  }

  isMember(node: NodeName): boolean {
    return this.#joined.has(node);
  }

  join(node: NodeName): void {
    this.#joined.add(node);
  }

  /**
   * Splits the cluster in two: the nodes in `isolatedNodes` no longer reach the others, and each side elects its own
   * leader.
   */
  splitOff(isolatedNodes: readonly NodeName[]): void {
    const isolatedSide = new Set(isolatedNodes);
    const otherSide = new Set([...this.#joined].filter((node) => !isolatedSide.has(node)));
    const leader = this.#sides[0]?.leader;
    this.#sides = [isolatedSide, otherSide].map((nodes) => ({
      nodes,
      leader: leader !== undefined && nodes.has(leader) ? leader : undefined,
      electionAtMs: undefined,
    }));
  }

  /** Reunites the sides; the one with more members keeps its leader. */
  heal(): void {
    const largest = [...this.#sides].sort((a, b) => (b.nodes?.size ?? 0) - (a.nodes?.size ?? 0))[0];
    this.#sides = [{ nodes: undefined, leader: largest?.leader, electionAtMs: undefined }];
  }

  /** The leader that `node` knows. A node that has not joined asks any side. */
  leaderSeenFrom(node: NodeName): NodeName | undefined {
    return (
      this.#joined.has(node) ? this.#sideOf(node) : this.#sides.find((side) => side.leader !== undefined)
    )?.leader;
  }

  role(node: NodeName): RaftRole {
    const leader = this.#joined.has(node) ? this.leaderSeenFrom(node) : undefined;
    if (leader === undefined) return 'candidate';
    return leader === node ? 'leader' : 'follower';
  }

  /**
   * How many members have a vote on the side of `node`, whether they run or not. A node that has not joined counts only
   * itself.
   */
  clusterSize(node: NodeName): number {
    if (!this.#joined.has(node)) return 1;
    const side = this.#sideOf(node);
    return [...this.#joined].filter((member) => side?.nodes?.has(member) ?? true).length;
  }

  nextMs(): number {
    return Math.min(...this.#sides.map((side) => side.electionAtMs ?? Number.POSITIVE_INFINITY));
  }

  /** Notes which nodes are alive at `nowMs`. A lost leader is replaced after an election, if there is a quorum. */
  update(nowMs: number, liveNodes: readonly NodeName[]): readonly RaftEvent[] {
    return this.#sides.flatMap((side) => this.#updateSide(side, nowMs, liveNodes));
  }

  #updateSide(side: Side, nowMs: number, liveNodes: readonly NodeName[]): readonly RaftEvent[] {
    const members = liveNodes.filter((node) => this.#joined.has(node) && (side.nodes?.has(node) ?? true));
    const votes = Math.floor(this.#joined.size / 2) + 1;
    const canElect = members.length > 0 && (this.split || members.length >= votes);
    const events: RaftEvent[] = [];
    if (side.leader !== undefined && !(canElect && members.includes(side.leader))) {
      const line = canElect
        ? `raft: leader ${side.leader} lost, starting election`
        : `raft: no quorum, ${members.length} of ${this.#joined.size} members, ${votes} votes needed`;
      side.leader = undefined;
      this.term += 1;
      for (const node of members) events.push({ node, line });
    }
    if (!canElect) side.electionAtMs = undefined;
    else if (side.leader === undefined) {
      side.electionAtMs ??= nowMs + ELECTION_MIN_MS + Math.floor(this.#random() * ELECTION_SPREAD_MS);
      if (side.electionAtMs <= nowMs) {
        side.electionAtMs = undefined;
        side.leader = members[Math.floor(this.#random() * members.length)];
        this.term += 1;
        const line = `raft: term ${this.term} leader ${side.leader} members ${members.join(',')}`;
        for (const node of members) events.push({ node, line });
      }
    }
    return events;
  }

  #sideOf(node: NodeName): Side | undefined {
    return this.#sides.find((side) => side.nodes?.has(node) ?? true);
  }
}
