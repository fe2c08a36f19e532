/** Checks that the files in share/ are what their generator writes. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { expect, it } from 'vitest';
import { nodeFiles } from '../../../scripts/generate-node-files.ts';

const folder = new URL('../../../share/', import.meta.url);
const files = nodeFiles();

it.each(files)('share/$name is up to date; if not, run npm run generate', ({ name, text, isExecutable }) => {
  const file = new URL(name, folder);
  expect(readFileSync(file, 'utf8')).toBe(text);
  expect((statSync(file).mode & 0o100) !== 0).toBe(isExecutable);
});

it('share/ has no other files', () => {
  expect(readdirSync(folder).toSorted()).toEqual(files.map(({ name }) => name).toSorted());
});
