/** Tests how discovery writes its files, and backs up the files that it overwrites. */

import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { checkDestination, saveFile } from '../../../../src/commands/discover/save.ts';
import { resultOrRefusalText } from '../../../helpers/refusal.ts';

let directory = '';
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'pt-former-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

/** Overwrites a file as `--force` does, and returns the output lines about backups. */
const overwrite = (name: string, text: string) => saveFile(join(directory, name), text, true).slice(1);
const read = (name: string): string => readFileSync(join(directory, name), 'utf8');

it('backs up each manually edited topology, and never overwrites an earlier backup', () => {
  expect(overwrite('topology.yaml', 'name: found')).toEqual([]);
  expect(overwrite('topology.yaml', 'name: found')).toEqual([]);
  for (const [text, copy] of [
    ['name: corrected', 'topology.yaml.old'],
    ['name: corrected again', 'topology.yaml.old2'],
  ] as const) {
    writeFileSync(join(directory, 'topology.yaml'), text);
    const lines = [`kept ${join(directory, copy)}`];
    expect(overwrite('topology.yaml', 'name: found')).toEqual(lines);
  }
  expect(read('topology.yaml.old')).toBe('name: corrected');
  expect(read('topology.yaml.old2')).toBe('name: corrected again');
  expect(readdirSync(directory)).toHaveLength(3);
});

it('backs up an invalid configuration before overwriting it', () => {
  const text = 'nodes: [node01]\nssh: { usr: ops }\n';
  writeFileSync(join(directory, 'plasmatop.yaml'), text);
  const lines = [`kept ${join(directory, 'plasmatop.yaml.old')}`];
  expect(overwrite('plasmatop.yaml', 'nodes: [node01]\n')).toEqual(lines);
  expect(read('plasmatop.yaml.old')).toBe(text);
});

it('overwrites nothing without --force, and leaves no temporary file', () => {
  const path = join(directory, 'new', 'plasmatop.yaml');
  expect(saveFile(path, 'mine', false)).toEqual([`wrote ${path}`]);
  expect(resultOrRefusalText(() => checkDestination(path, false))).toMatch(/already exists\. .*--force/u);
  expect(resultOrRefusalText(() => saveFile(path, 'other', false))).toContain('cannot be written');
  expect(resultOrRefusalText(() => saveFile(join(path, 'below.yaml'), 'other', true))).toContain(
    'cannot be written',
  );
  expect(resultOrRefusalText(() => checkDestination(directory, true))).toContain('is not a regular file');
  expect(read('new/plasmatop.yaml')).toBe('mine');
  expect(readdirSync(join(directory, 'new'))).toEqual(['plasmatop.yaml']);
});
