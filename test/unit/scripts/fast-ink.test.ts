/** Compares the modules that stand in for hot ones of Ink with the published ones. */
import { createRequire } from 'node:module';
import { styledCharsFromTokens, tokenize } from '@alcalzone/ansi-tokenize';
import { Chalk } from 'chalk';
import fc from 'fast-check';
import type stringWidth from 'string-width';
import { expect, it } from 'vitest';
import { cases } from '../../helpers/cases.ts';

// By their paths: under their names, the tests get the stand-ins, too.
const load = createRequire(import.meta.url);
const published = (path: string) => load(`../../../node_modules/${path}.js`);
const standIn = (name: string) => load(`../../../scripts/fast-ink/${name}.mjs`);

const chalk = new Chalk({ level: 3 });
const style = fc.constantFrom(
  String,
  chalk.dim,
  chalk.red.bold,
  chalk.inverse,
  chalk.bgHex('#af0000').ansi256(231),
);
const NARROW = [...'ab  ─│╭█▁●◐◌◔✖⊘◆★·▸▾❯›–…±←→✓\u00a0'];
const unit = fc.oneof(
  { arbitrary: fc.constantFrom(...NARROW), weight: 20 },
  fc.constantFrom('日', '⚠️', '👍🏽', 'e\u0301', '\u200b'),
);
const line = fc
  .array(fc.tuple(style, fc.string({ unit, maxLength: 8 })), { maxLength: 3 })
  .map((parts) => parts.map(([paint, text]) => paint(text)).join(''));

it('measures and cuts up text as the published modules do', () => {
  const publishedWidth: typeof stringWidth = published('string-width/index').default;
  const publishedTokens: typeof tokenize = published('@alcalzone/ansi-tokenize/build/tokenize').tokenize;
  fc.assert(
    fc.property(line, (text) => {
      expect(standIn('string-width').default(text)).toBe(publishedWidth(text));
      expect(standIn('tokenize').tokenize(text)).toEqual(publishedTokens(text));
    }),
    { numRuns: cases(2000), examples: [[NARROW.join('')]] },
  );
});

const range = (most: number) =>
  fc.tuple(fc.nat(most), fc.nat(most)).map((pair) => pair.toSorted((one, other) => one - other));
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

it('puts together the same frames as Ink, whichever rows it has kept from the frame before', () => {
  fc.assert(
    fc.property(fc.array(write, { maxLength: 6 }), (writes) => {
      for (const count of [...writes.keys(), 0]) {
        const some = writes.slice(0, count + 1);
        expect(frameOf(standIn('output'), some)).toEqual(frameOf(published('ink/build/output'), some));
      }
    }),
    { numRuns: cases(300) },
  );
});

it('keeps no row for a frame of another width', () => {
  const writes = [2, 16].map((x) => ({ x, y: 0, lines: ['ab'], paint: String, clips: [] }));
  frameOf(standIn('output'), writes, 10);
  expect(frameOf(standIn('output'), writes)).toEqual(frameOf(published('ink/build/output'), writes));
});

it('stops a build in which a stand-in matched no import', () => {
  const { requireStandIns } = standIn('index');
  const bundled = (renderer: string) =>
    ['string-width', '@alcalzone/ansi-tokenize', './output.js'].flatMap(
      (name) => standIn('index').standIn(name, renderer) ?? [],
    );
  expect(() => requireStandIns(bundled('/node_modules/ink/build/renderer.js'))).not.toThrow();
  expect(() => requireStandIns(bundled('/node_modules/ink/build/moved.js'))).toThrow(
    'output.mjs matched no import',
  );
});
