import { tmpdir } from 'node:os';
import { describe, expect, it } from 'vitest';
import { chooseJournals, journalQueryFromFlags } from '../../../src/commands/logs.ts';
import { loadConfig } from '../../../src/config/load.ts';
import type { Config } from '../../../src/config/types.ts';
import { orRefusal } from '../../helpers/refusal.ts';

const config = (change: (config: Config) => Config = (same) => same): Config => {
  const loaded = loadConfig({ env: {}, cwd: tmpdir(), home: tmpdir(), nodes: 'node01,node02,node03' });
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  return change(loaded.config);
};
const parse = (words: readonly string[], nodes: readonly string[] = [], of = config()) =>
  chooseJournals(words, nodes, of);

describe('the target of plasmatop logs', () => {
  it('is a service on all nodes, on one node or on the named nodes', () => {
    const unit = ['chainfire.service'];
    expect(parse(['chainfire'])).toMatchObject({
      parts: ['node01', 'node02', 'node03'].map((node) => ({ node, units: unit })),
    });
    expect(parse(['chainfire.service@node02'])).toMatchObject({
      parts: [{ node: 'node02', units: unit }],
    });
    expect(parse(['chainfire', 'iam'], ['node03'])).toMatchObject({
      parts: [{ node: 'node03', units: ['chainfire.service', 'iam.service'] }],
    });
  });

  it('is a first-boot step, or all watched units of a node', () => {
    expect(parse(['flaredb-cluster-join@node02'])).toMatchObject({
      parts: [{ node: 'node02', units: ['flaredb-cluster-join.service'] }],
    });
    const node = parse(['node01']);
    expect(node.parts[0]?.units.length).toBeGreaterThan(9);
  });

  it.each([
    [[], /needs a target/],
    [['chainfir'], /is called "chainfir"/],
    [['iam@node09'], /no node is called "node09"/],
  ] as const)('is refused for %o', (words, message) => {
    expect(orRefusal(() => parse(words))).toMatch(message);
  });

  it('leaves out nodes without ssh, and is refused when none is left', () => {
    const without = (nodes: readonly string[]) =>
      config((whole) => ({
        ...whole,
        inventory: {
          ...whole.inventory,
          nodes: whole.inventory.nodes.map(({ ssh, ...node }) =>
            nodes.includes(node.name) || ssh === undefined ? node : { ...node, ssh },
          ),
        },
      }));
    expect(parse(['iam'], [], without(['node02']))).toMatchObject({
      parts: [{ node: 'node01' }, { node: 'node03' }],
      leftOut: ['node02'],
    });
    expect(() => parse(['iam@node02'], [], without(['node02']))).toThrow(
      expect.objectContaining({ exitCode: 78 }),
    );
  });
});

describe('the question to a journal', () => {
  const part = { node: 'node01', units: ['iam.service'] };
  const twoHoursAgo = (nowMs: number): number => nowMs - 7_200_000;

  it('wants 100 lines, or all since a time', () => {
    expect(journalQueryFromFlags({}, 0).queryFor(part, 0)).toMatchObject({ lines: 100, since: undefined });
    expect(journalQueryFromFlags({ since: twoHoursAgo }, 0).lines).toBe(20_000);
    expect(journalQueryFromFlags({ since: twoHoursAgo, lines: 0 }, 0).lines).toBe(0);
  });

  it('names the same moment as an age, however late it is asked', () => {
    const { queryFor } = journalQueryFromFlags({ since: twoHoursAgo }, 1e12);
    expect([queryFor(part, 1e12).since, queryFor(part, 1e12 + 4500).since]).toEqual(['-7200s', '-7205s']);
  });
});
