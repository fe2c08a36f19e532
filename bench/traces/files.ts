/** Reads and writes the files in test/fixtures/traces. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { decodeTrace } from './codec.ts';
import type { Trace, Truth } from './format.ts';
import { truthSchema } from './format.ts';
import { FIGURES, type Score } from './score.ts';

const TRACES_FOLDER = join(import.meta.dirname, '../../test/fixtures/traces');
const SCORES_FILE = join(TRACES_FOLDER, 'scores.tsv');
const NEEDS_FILE = join(TRACES_FOLDER, 'needs.tsv');
const SUFFIX = '.jsonl.br';

/** Readings repeat at distances of many kilobytes, which only a large window reaches. */
const COMPRESSION = { params: { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 } };

export const compress = (text: string): Buffer => brotliCompressSync(text, COMPRESSION);

export const decompress = (data: Buffer): string => brotliDecompressSync(data).toString();

export const traceNames = (): readonly string[] =>
  readdirSync(TRACES_FOLDER)
    .flatMap((file) => (file.endsWith(SUFFIX) ? basename(file, SUFFIX) : []))
    .toSorted();

/** Whether the trace is in the third on which nobody tunes. Its name decides, so that nobody chooses. */
export const isSetAside = (name: string): boolean =>
  createHash('sha256').update(name).digest().readUInt32BE() % 3 === 0;

export const readTrace = (name: string): Trace => {
  const path = join(TRACES_FOLDER, name);
  return {
    truth: truthSchema.parse(JSON.parse(readFileSync(`${path}.json`, 'utf8'))),
    ...decodeTrace(decompress(readFileSync(path + SUFFIX))),
  };
};

/** `text` is a result of `encodeTrace`. */
export const writeTrace = (name: string, truth: Truth, text: string): void => {
  const path = join(TRACES_FOLDER, name);
  writeFileSync(`${path}.json`, `${JSON.stringify(truth, undefined, 2)}\n`);
  writeFileSync(path + SUFFIX, compress(text));
};

export type Scores = ReadonlyMap<string, Score>;

/** The rows of a table, without its titles. */
const readRows = (path: string): readonly string[][] =>
  readFileSync(path, 'utf8')
    .trim()
    .split('\n')
    .slice(1)
    .map((line) => line.split('\t'));

export const readAcceptedScores = (): Scores => {
  const rows = readRows(SCORES_FILE);
  return new Map(
    rows.map(([name = '', ...cells]) => [
      name,
      Object.fromEntries(FIGURES.map((figure, at) => [figure, Number(cells[at])])) as Score,
    ]),
  );
};

export const writeAcceptedScores = (scores: Scores): void => {
  const rows = [...scores].map(([name, score]) =>
    [name, ...FIGURES.map((figure) => score[figure])].join('\t'),
  );
  writeFileSync(SCORES_FILE, [['trace', ...FIGURES].join('\t'), ...rows.toSorted(), ''].join('\n'));
};

/** For each detector and link rule, the name of a trace that needs it, or a sentence on why there is none. */
export const readNeeds = (): ReadonlyMap<string, string> =>
  new Map(readRows(NEEDS_FILE).map(([part = '', need = '']) => [part, need]));

export const isSentence = (need: string): boolean => need.endsWith('.');
