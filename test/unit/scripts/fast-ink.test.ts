/**
 * The build replaces three slow modules of Ink with the faster stand-ins in scripts/fast-ink. These tests compare each
 * stand-in with the published module on random input.
 */

import { createRequire } from 'node:module';
import { styledCharsFromTokens, tokenize } from '@alcalzone/ansi-tokenize';
import { Chalk } from 'chalk';
import * as fc from 'fast-check';
import type stringWidth from 'string-width';
import { expect, it } from 'vitest';
import { caseCount } from '../../helpers/cases.ts';

// The published modules are loaded by path, because their package names resolve to the stand-ins in tests too.
const load = createRequire(import.meta.url);
const loadPublished = (path: string) => load(`../../../node_modules/${path}.js`);
const loadStandIn = (name: string) => load(`../../../scripts/fast-ink/${name}.mjs`);

const chalk = new Chalk({ level: 3 });
const style = fc.constantFrom(
  String,
  chalk.dim,
  chalk.red.bold,
  chalk.inverse,
  chalk.bgHex('#af0000').ansi256(231),
);
const NARROW = [...'ab  ─│╭█▁●◐◌◔✖⊘◆★·▸▾❯›–…±←→✓\u00a0'];
const character = fc.oneof(
  { arbitrary: fc.constantFrom(...NARROW), weight: 20 },
  fc.constantFrom('日', '⚠️', '👍🏽', 'e\u0301', '\u200b'),
);
const line = fc
  .array(fc.tuple(style, fc.string({ unit: character, maxLength: 8 })), { maxLength: 3 })
  .map((parts) => parts.map(([paint, text]) => paint(text)).join(''));

it('the faster replacements of string-width and ansi-tokenize return the same results as the originals', async () => {
  const publishedWidth: typeof stringWidth = loadPublished('string-width/index').default;
  const publishedTokens: typeof tokenize = loadPublished('@alcalzone/ansi-tokenize/build/tokenize').tokenize;
  await fc.assert(
    fc.property(line, (text) => {
      expect(loadStandIn('string-width').default(text)).toBe(publishedWidth(text));
      expect(loadStandIn('tokenize').tokenize(text)).toEqual(publishedTokens(text));
    }),
    { numRuns: caseCount(2000), examples: [[NARROW.join('')]] },
  );
});

const range = (max: number) =>
  fc.tuple(fc.nat(max), fc.nat(max)).map((pair) => pair.toSorted((one, other) => one - other));
const clip = fc
  .tuple(fc.option(range(20)), fc.option(range(4)))
  .map(([x, y]) => ({ x1: x?.[0], x2: x?.[1], y1: y?.[0], y2: y?.[1] }));
const write = fc.record({
  x: fc.nat(18),
  y: fc.integer({ min: -2, max: 4 }),
  lines: fc.array(line, { minLength: 1, maxLength: 3 }),
  paint: style,
  clips: fc.array(clip, { maxLength: 2 }),
});
type Write = typeof write extends fc.Arbitrary<infer Value> ? Value : never;

/** Applies the writes to an `Output` class, and returns each cell of the frame with its styles. */
const frameOf = (
  { default: Output }: ReturnType<typeof load>,
  writes: readonly Write[],
  width = 20,
): readonly string[] => {
  const output = new Output({ width, height: 4 });
  for (const { x, y, lines, paint, clips } of writes) {
    for (const one of clips) output.clip(one);
    output.write(x, y, lines.join('\n'), { transformers: [(text: string) => paint(text)] });
    for (const _ of clips) output.unclip();
  }
  // The order of a cell's styles makes no difference.
  return styledCharsFromTokens(tokenize(output.get().output)).map(({ value, styles }) =>
    JSON.stringify([value, ...styles.map(({ code }) => code).toSorted()]),
  );
};

it('the caching replacement of the Ink Output class renders the same frames as the original', async () => {
  await fc.assert(
    fc.property(fc.array(write, { maxLength: 6 }), (writes) => {
      for (const count of [...writes.keys(), 0]) {
        const firstWrites = writes.slice(0, count + 1);
        expect(frameOf(loadStandIn('output'), firstWrites)).toEqual(
          frameOf(loadPublished('ink/build/output'), firstWrites),
        );
      }
    }),
    { numRuns: caseCount(300) },
  );
});

it('the caching replacement of the Ink Output class does not reuse rows after the width changes', () => {
  const writes = [2, 16].map((x) => ({ x, y: 0, lines: ['ab'], paint: String, clips: [] }));
  frameOf(loadStandIn('output'), writes, 10);
  expect(frameOf(loadStandIn('output'), writes)).toEqual(frameOf(loadPublished('ink/build/output'), writes));
});

it('the build fails if a stand-in module replaces no import', () => {
  const { requireStandIns } = loadStandIn('index');
  const standInsFor = (renderer: string) =>
    ['string-width', '@alcalzone/ansi-tokenize', './output.js'].flatMap(
      (name) => loadStandIn('index').standIn(name, renderer) ?? [],
    );
  expect(() => requireStandIns(standInsFor('/node_modules/ink/build/renderer.js'))).not.toThrow();
  expect(() => requireStandIns(standInsFor('/node_modules/ink/build/moved.js'))).toThrow(
    'output.mjs matched no import',
  );
});
