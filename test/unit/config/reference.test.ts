/** Compares the schema of the configuration with the loader and the published files. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { type ConfigKey, configBlocks } from '../../../scripts/config-settings.ts';
import { fileSchemas } from '../../../scripts/file-schemas.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { configSchema } from '../../../src/config/schema.ts';
import type { Config } from '../../../src/config/types.ts';
import { formatProblems } from '../../../src/model/config-problem.ts';

const docs = (name: string): string =>
  readFileSync(new URL(`../../../docs/${name}`, import.meta.url), 'utf8');

describe('the published files', () => {
  it.each([
    ['plasmatop.schema.json', fileSchemas.config],
    ['topology.schema.json', fileSchemas.topology],
  ] as const)('include an up-to-date %s', (file, schema) => {
    expect(JSON.parse(docs(file)), 'run npm run generate').toEqual(JSON.parse(JSON.stringify(schema())));
  });
});

const directory = mkdtempSync(join(tmpdir(), 'plasmatop-reference-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const loaded = (text: string): Config => {
  const file = join(directory, 'plasmatop.yaml');
  writeFileSync(file, text);
  const result = loadConfig({ env: {}, cwd: directory, home: directory, file });
  if (!result.ok) throw new Error(formatProblems(result.problems));
  // That nothing is said of the services is kept beside the values.
  const { needsDiscovery: _needsDiscovery, ...config } = result.config;
  return config;
};

type Placed = ConfigKey & { readonly path: string };
const keys: readonly Placed[] = configBlocks().flatMap(({ path, keys: own }) =>
  own.map((key) => ({ ...key, path: path === '' ? key.name : `${path}.${key.name}` })),
);

const blockOf = (path: string): string => path.split('.').slice(0, -1).join('.');

/** What else its block cannot do without. */
const neededWith = (path: string): string =>
  keys
    .filter(
      (key) => key.needed && key.path !== path && blockOf(path) !== '' && blockOf(key.path) === blockOf(path),
    )
    .map((key) => `${key.name}: ${key.example}`)
    .join(', ');

/** The YAML of one key of the file, with its value; without one, of its block. */
const written = (path: string, value?: string): string => {
  const [outer = '', ...inner] = path.split('.');
  const [name = '', ...around] = inner.toReversed();
  const own = [value === undefined ? '' : `${name}: ${value}`, neededWith(path)].filter(Boolean).join(', ');
  if (name === '') return value === undefined ? '' : `${outer}: ${value}\n`;
  return own === ''
    ? ''
    : `${outer}: ${around.reduce((text, block) => `{ ${block}: ${text} }`, `{ ${own} }`)}\n`;
};

it('has at most 74 settings, blocks included: a new one must replace an old one', () => {
  expect(keys.length).toBeLessThanOrEqual(74);
});

describe('every configuration key', () => {
  it('has a row or a section in docs/settings.md', () => {
    const text = docs('settings.md');
    const isListed = (path: string) => text.includes(`\n| \`${path}\` |`) || text.includes(`\n## ${path}\n`);
    expect(keys.map(({ path }) => path).filter((path) => !isListed(path))).toEqual([]);
  });

  it('is described in full sentences', () => {
    expect(keys.length).toBeGreaterThan(40);
    expect(keys.filter(({ about }) => !/^[A-Za-z0-9].*\.$/u.test(about)).map(({ path }) => path)).toEqual([]);
  });

  it.each(keys.filter((key) => key.default !== undefined))(
    '$path is $default unless it says otherwise',
    (key) => {
      const base = 'nodes: [node01]\n';
      expect(loaded(`${base}${written(key.path, key.default ?? '')}`)).toEqual(
        loaded(`${base}${written(key.path)}`),
      );
    },
  );

  it.each(keys.filter((key) => key.example !== undefined && !key.path.includes('[]')))(
    '$path may be $example',
    (key) => {
      expect(configSchema.safeParse(parse(written(key.path, key.example ?? ''))).error).toBeUndefined();
    },
  );

  it.each(keys.filter((key) => key.example !== undefined && key.path.startsWith('nodes[].')))(
    'of a node: $name may be $example',
    (key) => {
      const name = key.name === 'name' ? '' : 'name: node01, ';
      const text = `nodes: [{ ${name}${key.name}: ${key.example} }]`;
      expect(configSchema.safeParse(parse(text)).error).toBeUndefined();
    },
  );
});
