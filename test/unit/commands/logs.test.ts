/**
 * Tests how the arguments and flags of `plasmatop logs` select journals, on three nodes with the built-in topology.
 */

import { tmpdir } from 'node:os';
import { describe, expect, it } from 'vitest';
import { chooseJournals, journalQueryFromFlags } from '../../../src/commands/logs.ts';
import { loadConfig } from '../../../src/config/load.ts';
import type { Config } from '../../../src/config/types.ts';
import { localZone } from '../../../src/lib/clock.ts';
import { parsePastTime } from '../../../src/model/text/past-time.ts';
import { resultOrRefusalText } from '../../helpers/refusal.ts';

const buildConfig = (change: (buildConfig: Config) => Config = (same) => same): Config => {
  const loaded = loadConfig({ env: {}, cwd: tmpdir(), home: tmpdir(), nodes: 'node01,node02,node03' });
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  return change(loaded.config);
};
const journalsFor = (
  targets: readonly string[],
  nodes: readonly string[] = [],
  clusterConfig = buildConfig(),
) => chooseJournals(targets, nodes, clusterConfig);

describe('the target of plasmatop logs', () => {
  it('plasmatop logs selects the journal of a service on all nodes, unless @NODE or --node narrows the selection', () => {
    const unit = ['chainfire.service'];
    expect(journalsFor(['chainfire'])).toMatchObject({
      parts: ['node01', 'node02', 'node03'].map((node) => ({ node, units: unit })),
    });
    expect(journalsFor(['chainfire.service@node02'])).toMatchObject({
      parts: [{ node: 'node02', units: unit }],
    });
    expect(journalsFor(['chainfire', 'iam'], ['node03'])).toMatchObject({
      parts: [{ node: 'node03', units: ['chainfire.service', 'iam.service'] }],
    });
  });

  it('plasmatop logs accepts a first-boot step or a whole node as its target', () => {
    expect(journalsFor(['flaredb-cluster-join@node02'])).toMatchObject({
      parts: [{ node: 'node02', units: ['flaredb-cluster-join.service'] }],
    });
    const node = journalsFor(['node01']);
    expect(node.parts[0]?.units.length).toBeGreaterThan(9);
  });

  it.each([
    [['chainfir'], /is called "chainfir"/],
    [['iam@node09'], /no node is called "node09"/],
  ] as const)('plasmatop logs refuses an unknown target (arguments: %o)', (targets, message) => {
    expect(resultOrRefusalText(() => journalsFor(targets))).toMatch(message);
  });

  it('plasmatop logs leaves out nodes without ssh, and fails if no node remains', () => {
    const withoutSshOn = (nodes: readonly string[]) =>
      buildConfig((original) => ({
        ...original,
        inventory: {
          ...original.inventory,
          nodes: original.inventory.nodes.map(({ ssh, ...node }) =>
            nodes.includes(node.name) || ssh === undefined ? node : { ...node, ssh },
          ),
        },
      }));
    expect(journalsFor(['iam'], [], withoutSshOn(['node02']))).toMatchObject({
      parts: [{ node: 'node01' }, { node: 'node03' }],
      leftOut: ['node02'],
    });
    expect(() => journalsFor(['iam@node02'], [], withoutSshOn(['node02']))).toThrow(
      expect.objectContaining({ exitCode: 78 }),
    );
  });
});

describe('the journal query', () => {
  const part = { node: 'node01', units: ['iam.service'] };
  const twoHoursAgo = (nowMs: number): number => nowMs - 7_200_000;

  it('the journal query requests 100 lines by default, and up to 20,000 with --since', () => {
    expect(journalQueryFromFlags({}, 0).queryFor(part, 0)).toMatchObject({ lines: 100, since: undefined });
    expect(journalQueryFromFlags({ since: twoHoursAgo }, 0).lines).toBe(20_000);
    expect(journalQueryFromFlags({ since: twoHoursAgo, lines: 0 }, 0).lines).toBe(0);
  });

  it('the journal query expresses --since as an age that refers to the same moment, however late the query is sent', () => {
    const { queryFor } = journalQueryFromFlags({ since: twoHoursAgo }, 1e12);
    expect([queryFor(part, 1e12).since, queryFor(part, 1e12 + 4500).since]).toEqual(['-7200s', '-7205s']);
  });
});

describe('the times of plasmatop logs', () => {
  const at = (hours: number, date = 23) => new Date(2026, 10, date, hours).getTime();
  const spanOf = (since: string, until: string) =>
    resultOrRefusalText(() =>
      journalQueryFromFlags(
        { since: parsePastTime(since, localZone), until: parsePastTime(until, localZone) },
        at(10),
      ),
    );

  it('a time of day after --until is its last occurrence, or that of today if --since is later', () => {
    expect(spanOf('09:00', '12:00')).toMatchObject({ fromMs: at(9), untilMs: at(12) });
    expect(spanOf('yesterday', '09:00')).toMatchObject({ untilMs: at(9) });
    expect(spanOf('1h', '08:00')).toMatch(/--until is earlier than --since/u);
    expect(spanOf('23:00', '01:00')).toMatchObject({ fromMs: at(23, 22), untilMs: at(1) });
  });

  it('an end before the start is refused', () => {
    expect(spanOf('1h', '2h')).toMatch(/--until is earlier than --since/u);
  });
});
