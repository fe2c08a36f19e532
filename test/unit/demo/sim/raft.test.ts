/** Tests the elections: one leader with a quorum, none without, two only in a split cluster. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Raft } from '../../../../src/demo/sim/raft.ts';
import { nodeNames, seededRandom } from '../worlds.ts';

const ELECTION_MS = 2000;

/** Creates a cluster of `count` nodes that has elected a leader. `update` takes the time and the live nodes. */
const electedCluster = (count: number, seed = 1): Raft => {
  const raft = new Raft('chainfire', seededRandom(seed));
  for (const node of nodeNames(count)) raft.join(node);
  raft.update(0, nodeNames(count));
  raft.update(ELECTION_MS, nodeNames(count));
  return raft;
};

describe('a simulated Raft cluster', () => {
  test('a lost Raft leader is replaced after an election, not immediately', () => {
    const raft = electedCluster(3);
    const [lostLeader = ''] = raft.leaders;
    const survivors = nodeNames(3).filter((node) => node !== lostLeader);
    const term = raft.term;
    raft.update(3000, survivors);
    expect(raft.leaders).toEqual([]);
    expect(survivors.map((node) => raft.role(node))).toEqual(['candidate', 'candidate']);
    raft.update(3000 + ELECTION_MS, survivors);
    expect(raft.leaders).toHaveLength(1);
    expect(survivors).toContain(raft.leaders[0]);
    expect(raft.term).toBeGreaterThan(term);
    // A node that is down still has its vote.
    expect(raft.clusterSize(survivors[0] ?? '')).toBe(3);
  });

  test('a Raft cluster without a quorum elects no leader, even after a long time', () => {
    const raft = electedCluster(3);
    raft.update(3000, ['node01']);
    raft.update(100_000, ['node01']);
    expect(raft.leaders).toEqual([]);
    expect(raft.nextMs()).toBe(Number.POSITIVE_INFINITY);
    expect(raft.role('node01')).toBe('candidate');
    expect(raft.clusterSize('node01')).toBe(3);
  });

  test('a split Raft cluster has two leaders until the split heals', () => {
    const raft = electedCluster(3);
    raft.splitOff(['node01']);
    raft.update(3000, nodeNames(3));
    raft.update(3000 + ELECTION_MS, nodeNames(3));
    expect(raft.leaders).toHaveLength(2);
    expect([raft.clusterSize('node01'), raft.clusterSize('node02')]).toEqual([1, 2]);
    raft.heal();
    raft.update(10_000, nodeNames(3));
    expect(raft.leaders).toHaveLength(1);
    expect(raft.leaders).not.toEqual(['node01']);
  });

  test('under random node failures, a Raft cluster has at most one leader, and no leader without a quorum', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 7 }),
        fc.integer({ min: 1, max: 10_000 }),
        fc.array(
          fc.tuple(fc.integer({ min: 0, max: 3000 }), fc.array(fc.boolean(), { minLength: 7, maxLength: 7 })),
        ),
        (count, seed, moments) => {
          const raft = electedCluster(count, seed);
          const needed = Math.floor(count / 2) + 1;
          let nowMs = ELECTION_MS;
          for (const [waitMs, alive] of moments) {
            nowMs += waitMs;
            const live = nodeNames(count).filter((_, index) => alive[index]);
            raft.update(nowMs, live);
            expect(raft.leaders.length).toBeLessThanOrEqual(live.length >= needed ? 1 : 0);
            for (const leader of raft.leaders) expect(live).toContain(leader);
          }
          raft.update(nowMs, nodeNames(count));
          raft.update(nowMs + ELECTION_MS, nodeNames(count));
          expect(raft.leaders).toHaveLength(1);
        },
      ),
    );
  });
});
