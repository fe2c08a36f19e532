/** Finds the configuration of a cluster by its name, in real folders. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { clusterNames, requestedFile } from '../../../src/config/named-configs.ts';
import type { Environment } from '../../../src/config/paths.ts';

const OWN = '.config/plasmatop';

const homeWith = (files: Readonly<Record<string, string>>): Environment => {
  const home = mkdtempSync(join(tmpdir(), 'plasmatop-named-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(home, name)), { recursive: true, mode: 0o700 });
    writeFileSync(join(home, name), text, { mode: 0o600 });
  }
  return { env: {}, home, cwd: join(home, 'work') };
};

it.each([
  ['the own folder before the current one', [`${OWN}/staging.yaml`, 'work/staging.yaml']],
  ['a file with exactly that name first', ['work/staging', `${OWN}/staging.yaml`]],
])('a name means %s', (_, names) => {
  const environment = homeWith(Object.fromEntries(names.map((name) => [name, 'nodes: [a]'])));
  const expected = join(environment.home, names[0] ?? '');
  expect(requestedFile('staging', environment)).toBe(expected);
  expect(requestedFile(undefined, { ...environment, env: { PLASMATOP_CONFIG: 'staging' } })).toBe(expected);
});

it('a name never means a file of the current folder that nobody has named', () => {
  const environment = homeWith({ 'work/staging.yaml': 'nodes: [a]' });
  expect(requestedFile('staging', environment)).not.toBe(join(environment.cwd, 'staging.yaml'));
});

it('a path is never looked up in the standard folders', () => {
  const environment = homeWith({ [`${OWN}/staging.yaml`]: 'nodes: [a]' });
  expect(requestedFile('staging.yaml', environment)).toBe(join(environment.cwd, 'staging.yaml'));
});

it('the names of clusters leave out topologies and the current folder', () => {
  const environment = homeWith({
    [`${OWN}/staging.yaml`]: 'nodes: [a]',
    [`${OWN}/topology.yaml`]: 'services: []',
    'work/stranger.yaml': 'nodes: [b]',
  });
  expect(clusterNames(environment)).toContain('staging');
  expect(clusterNames(environment)).not.toContain('topology');
  expect(clusterNames(environment)).not.toContain('stranger');
});
