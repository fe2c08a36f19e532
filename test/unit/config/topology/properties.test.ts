/** Edits the built-in topology at random. The result is either accepted and usable, or refused with reasons. */
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { loadTopology } from '../../../../src/config/topology/load.ts';
import { evaluateCluster } from '../../../../src/diagnose/evaluate.ts';
import { emptyFacts } from '../../../../src/facts/fold-facts.ts';
import { formatProblems } from '../../../../src/model/config-problem.ts';
import type { Inventory } from '../../../../src/model/inventory.ts';
import { expectedTargets } from '../../../../src/model/topology/graph.ts';
import { caseCount, minMatchingCases } from '../../../helpers/cases.ts';
import { EVALUATION_OPTIONS, START_MS } from '../../diagnose/world.ts';

const lines = readFileSync(
  new URL('../../../../src/config/topology/plasmacloud.yaml', import.meta.url),
  'utf8',
).split('\n');

type Edit = (text: readonly string[]) => readonly string[];
const lineIndex = fc.nat(lines.length - 1);
const oddValues = fc.oneof(
  fc.constant('"\u001b[2J"'),
  fc.constantFrom(
    '~',
    '[]',
    '{}',
    '-1',
    '1e99',
    '0x10',
    'true',

    'chainfire',
    '*a',
    '!!binary x',
  ),
  fc.string({ maxLength: 6 }),
);
/** Deletes, duplicates or moves a line, replaces its value, or overwrites one of its characters. */
const randomEdit: fc.Arbitrary<Edit> = fc.oneof(
  lineIndex.map(
    (index): Edit =>
      (text) =>
        text.toSpliced(index, 1),
  ),
  lineIndex.map(
    (index): Edit =>
      (text) =>
        text.toSpliced(index, 0, text[index] ?? ''),
  ),
  fc.tuple(lineIndex, lineIndex).map(
    ([from, to]): Edit =>
      (text) => {
        const [moved = ''] = text.slice(from, from + 1);
        return text.toSpliced(from, 1).toSpliced(to, 0, moved);
      },
  ),
  fc.tuple(lineIndex, oddValues).map(
    ([index, value]): Edit =>
      (text) =>
        text.with(
          index % text.length,
          (text[index % text.length] ?? '').replace(/: .*/u, () => `: ${value}`),
        ),
  ),
  fc.tuple(lineIndex, fc.nat(40), fc.string({ maxLength: 2 })).map(
    ([index, column, insertedText]): Edit =>
      (text) => {
        const line = text[index % text.length] ?? '';
        return text.with(
          index % text.length,
          `${line.slice(0, column)}${insertedText}${line.slice(column + 1)}`,
        );
      },
  ),
);

it('a randomly edited topology is either evaluated without an error or refused with printable reasons', async () => {
  const counts = { accepted: 0, refused: 0 };
  await fc.assert(
    fc.property(fc.array(randomEdit, { minLength: 1, maxLength: 3 }), (edits) => {
      const text = edits.reduce<readonly string[]>((current, change) => change(current), lines).join('\n');
      const loaded = loadTopology({ path: 'any.yaml', text });
      if (!loaded.ok) {
        counts.refused += 1;
        expect(loaded.problems.length).toBeGreaterThan(0);
        expect(formatProblems(loaded.problems)).not.toMatch(/[\u0000-\u0009\u000b-\u001f\u007f-\u009f]/u);
        for (const problem of loaded.problems) {
          expect(problem.message).not.toBe('');
          expect(problem.remedy).not.toBe('');
        }
        return;
      }
      counts.accepted += 1;
      const { topology } = loaded;
      const services = topology.services.map(({ name }) => name);
      const inventory: Inventory = {
        cluster: 'any',
        nodes: [{ name: 'node01', address: '10.0.0.1', services, ports: new Map(), tags: [] }],
      };
      const facts = emptyFacts(expectedTargets(topology, inventory), inventory.nodes, START_MS);
      const input = { topology, inventory, facts, options: EVALUATION_OPTIONS, nowMs: START_MS + 60_000 };
      const cluster = evaluateCluster({ ...input, previous: undefined });
      expect([...cluster.services.keys()]).toEqual(services);
    }),
    { numRuns: caseCount(60) },
  );
  // With fewer files of either kind, the test would prove nothing.
  expect(Math.min(counts.accepted, counts.refused)).toBeGreaterThan(minMatchingCases(5));
});
