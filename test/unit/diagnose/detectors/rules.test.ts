/**
 * Tests two architecture rules by searching src/: only detectors may branch on the kind of a finding, and detectors
 * do not import each other.
 */

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { DETECTORS } from '../../../../src/diagnose/detectors/list.ts';

const src = fileURLToPath(new URL('../../../../src/', import.meta.url));
const KINDS = `'(?:${DETECTORS.map(({ kind }) => kind).join('|')})'`;
const FINDING_VARIABLE = '(?:cause|finding|warning|top|detector)';
/** Matches code that compares, switches on or indexes by the kind of a finding. */
const BRANCH_ON_KIND = new RegExp(
  [
    String.raw`\b${FINDING_VARIABLE}\??\.kind [!=]== ${KINDS}`,
    String.raw`(?:causes|findings|warnings)\.\w+\(\(\{ kind \}\) => kind [!=]==`,
    String.raw`switch \(${FINDING_VARIABLE}\.kind\)`,
    String.raw`\.(?:has|includes)\(${FINDING_VARIABLE}\.kind\)`,
    String.raw`\[${FINDING_VARIABLE}\.kind\]`,
  ].join('|'),
  'u',
);

test('detector kinds are unique, and the catch-all "unhealthy" is the last instance detector', () => {
  expect(new Set(DETECTORS.map(({ kind }) => kind)).size).toBe(DETECTORS.length);
  expect(DETECTORS.findLast(({ isCandidate }) => isCandidate)?.kind).toBe('unhealthy');
});

test.each([
  "cause.kind === 'stopped-with-dependency'",
  "causes.some(({ kind }) => kind !== 'unreachable')",
  'switch (cause.kind) {',
  'STOPPING.has(cause.kind)',
  'WORDS[cause.kind]',
])('the source scan for code that branches on a finding kind detects %s', (code) => {
  expect(code).toMatch(BRANCH_ON_KIND);
});

test('no file outside the detectors branches on the kind of a finding', () => {
  const violations = globSync('**/*.{ts,tsx}', { cwd: src })
    .filter((file) => !file.startsWith('diagnose/detectors/'))
    .flatMap(
      (file) =>
        BRANCH_ON_KIND.exec(readFileSync(join(src, file), 'utf8'))?.map((code) => `${file}: ${code}`) ?? [],
    );
  expect(violations, 'give the detector a trait, and read it with detectorOf').toEqual([]);
});

test('no detector imports another one', () => {
  const files = globSync('diagnose/detectors/*.ts', { cwd: src }).filter((file) => !file.endsWith('list.ts'));
  const importsPeer = (file: string) =>
    /from '\.\/(?!detector\.ts)/u.test(readFileSync(join(src, file), 'utf8'));
  expect(files.length).toBeGreaterThan(10);
  expect(files.filter(importsPeer)).toEqual([]);
});
