/** A kind of finding lives in its detector: no other file of src/ tells findings apart by their kind. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { DETECTORS } from '../../../../src/diagnose/detectors/list.ts';

const src = fileURLToPath(new URL('../../../../src/', import.meta.url));
const KINDS = `'(?:${DETECTORS.map(({ kind }) => kind).join('|')})'`;
const FINDING = '(?:cause|finding|warning|top|detector)';
const BY_KIND = new RegExp(
  [
    String.raw`\b${FINDING}\??\.kind [!=]== ${KINDS}`,
    String.raw`(?:causes|findings|warnings)\.\w+\(\(\{ kind \}\) => kind [!=]==`,
    String.raw`switch \(${FINDING}\.kind\)`,
    String.raw`\.(?:has|includes)\(${FINDING}\.kind\)`,
    String.raw`\[${FINDING}\.kind\]`,
  ].join('|'),
  'u',
);

test('each detector has a kind of its own, and the last one for instances takes every failure', () => {
  expect(new Set(DETECTORS.map(({ kind }) => kind)).size).toBe(DETECTORS.length);
  expect(DETECTORS.findLast(({ isCandidate }) => isCandidate)?.kind).toBe('unhealthy');
});

test.each([
  "cause.kind === 'left-behind'",
  "causes.some(({ kind }) => kind !== 'unreachable')",
  'switch (cause.kind) {',
  'STOPPING.has(cause.kind)',
  'WORDS[cause.kind]',
])('the search for kinds notices %s', (code) => {
  expect(code).toMatch(BY_KIND);
});

test('no file outside the detectors names a kind', () => {
  const named = globSync('**/*.{ts,tsx}', { cwd: src })
    .filter((file) => !file.startsWith('diagnose/detectors/'))
    .flatMap(
      (file) => BY_KIND.exec(readFileSync(join(src, file), 'utf8'))?.map((code) => `${file}: ${code}`) ?? [],
    );
  expect(named, 'give the detector a trait, and read it with detectorOf').toEqual([]);
});

test('no detector imports another one', () => {
  const files = globSync('diagnose/detectors/*.ts', { cwd: src }).filter((file) => !file.endsWith('list.ts'));
  const importsPeer = (file: string) =>
    /from '\.\/(?!detector\.ts)/u.test(readFileSync(join(src, file), 'utf8'));
  expect(files.length).toBeGreaterThan(10);
  expect(files.filter(importsPeer)).toEqual([]);
});
