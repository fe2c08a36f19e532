/** Tests how discovery writes its files, and which it copies before it replaces them. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { checkDestination, saveFile } from '../../../../src/commands/discover/save.ts';
import { orRefusal } from '../../../helpers/refusal.ts';

let directory = '';
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'pt-former-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

/** Replaces a file as discovery does, and returns what it says about copies. */
const replace = (name: string, text: string) => saveFile(join(directory, name), text, true).slice(1);
const read = (name: string): string => readFileSync(join(directory, name), 'utf8');

it('keeps each corrected topology, and never replaces an earlier copy', () => {
  expect(replace('topology.yaml', 'name: found')).toEqual([]);
  expect(replace('topology.yaml', 'name: found')).toEqual([]);
  for (const [text, copy] of [
    ['name: corrected', 'topology.yaml.old'],
    ['name: corrected again', 'topology.yaml.old2'],
  ] as const) {
    writeFileSync(join(directory, 'topology.yaml'), text);
    const lines = [`kept ${join(directory, copy)}`];
    expect(replace('topology.yaml', 'name: found')).toEqual(lines);
  }
  expect(read('topology.yaml.old')).toBe('name: corrected');
  expect(read('topology.yaml.old2')).toBe('name: corrected again');
  expect(readdirSync(directory)).toHaveLength(3);
});

it('keeps a configuration that is not valid', () => {
  const text = 'nodes: [node01]\nssh: { usr: ops }\n';
  writeFileSync(join(directory, 'plasmatop.yaml'), text);
  const lines = [`kept ${join(directory, 'plasmatop.yaml.old')}`];
  expect(replace('plasmatop.yaml', 'nodes: [node01]\n')).toEqual(lines);
  expect(read('plasmatop.yaml.old')).toBe(text);
});

it('replaces nothing without force, and leaves no draft', () => {
  const path = join(directory, 'new', 'plasmatop.yaml');
  expect(saveFile(path, 'mine', false)).toEqual([`wrote ${path}`]);
  expect(orRefusal(() => checkDestination(path, false))).toMatch(/already exists\. .*--force/u);
  expect(orRefusal(() => saveFile(path, 'other', false))).toContain('cannot be written');
  expect(orRefusal(() => saveFile(join(path, 'below.yaml'), 'other', true))).toContain('cannot be written');
  expect(orRefusal(() => checkDestination(directory, true))).toContain('is not a regular file');
  expect(read('new/plasmatop.yaml')).toBe('mine');
  expect(readdirSync(join(directory, 'new'))).toEqual(['plasmatop.yaml']);
});
