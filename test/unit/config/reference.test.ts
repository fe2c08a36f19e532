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

const readDoc = (name: string): string =>
  readFileSync(new URL(`../../../docs/${name}`, import.meta.url), 'utf8');

describe('the published files', () => {
  it.each([
    ['plasmatop.schema.json', fileSchemas.config],
    ['topology.schema.json', fileSchemas.topology],
  ] as const)('the published schema %s matches the generated schema', (file, schema) => {
    expect(JSON.parse(readDoc(file)), 'run npm run generate').toEqual(JSON.parse(JSON.stringify(schema())));
  });
});

const directory = mkdtempSync(join(tmpdir(), 'plasmatop-reference-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const loadFromText = (text: string): Config => {
  const file = join(directory, 'plasmatop.yaml');
  writeFileSync(file, text);
  const result = loadConfig({ env: {}, cwd: directory, home: directory, file });
  if (!result.ok) throw new Error(formatProblems(result.problems));
  // needsDiscovery depends on which keys are present and not on their values, so it is not compared.
  const { needsDiscovery: _needsDiscovery, ...config } = result.config;
  return config;
};

type KeyWithPath = ConfigKey & { readonly path: string };
const keys: readonly KeyWithPath[] = configBlocks().flatMap(({ path, keys: blockKeys }) =>
  blockKeys.map((key) => ({ ...key, path: path === '' ? key.name : `${path}.${key.name}` })),
);

const blockOf = (path: string): string => path.split('.').slice(0, -1).join('.');

/** The other required keys of the same block, with their example values, as YAML. */
const requiredSiblingsYaml = (path: string): string =>
  keys
    .filter(
      (key) => key.needed && key.path !== path && blockOf(path) !== '' && blockOf(key.path) === blockOf(path),
    )
    .map((key) => `${key.name}: ${key.example}`)
    .join(', ');

/** YAML that sets the key at the dotted `path`. Without a value, only its required siblings are set. */
const yamlForKey = (path: string, value?: string): string => {
  const [outer = '', ...inner] = path.split('.');
  const [name = '', ...parentBlocks] = inner.toReversed();
  const entries = [value === undefined ? '' : `${name}: ${value}`, requiredSiblingsYaml(path)]
    .filter(Boolean)
    .join(', ');
  if (name === '') return value === undefined ? '' : `${outer}: ${value}\n`;
  return entries === ''
    ? ''
    : `${outer}: ${parentBlocks.reduce((text, block) => `{ ${block}: ${text} }`, `{ ${entries} }`)}\n`;
};

it('the configuration has at most 76 settings, including blocks', () => {
  expect(keys.length).toBeLessThanOrEqual(76);
});

describe('every configuration key', () => {
  it('every configuration key has a row or a section in docs/settings.md', () => {
    const text = readDoc('settings.md');
    const isListed = (path: string) => text.includes(`\n| \`${path}\` |`) || text.includes(`\n## ${path}\n`);
    expect(keys.map(({ path }) => path).filter((path) => !isListed(path))).toEqual([]);
  });

  it('every configuration key is described in full sentences', () => {
    expect(keys.length).toBeGreaterThan(40);
    expect(keys.filter(({ about }) => !/^[A-Za-z0-9].*\.$/u.test(about)).map(({ path }) => path)).toEqual([]);
  });

  it.each(keys.filter((key) => key.default !== undefined))(
    'omitting the setting $path is the same as giving the documented default $default',
    (key) => {
      const base = 'nodes: [node01]\n';
      expect(loadFromText(`${base}${yamlForKey(key.path, key.default ?? '')}`)).toEqual(
        loadFromText(`${base}${yamlForKey(key.path)}`),
      );
    },
  );

  it.each(keys.filter((key) => key.example !== undefined && !key.path.includes('[]')))(
    'the setting $path accepts the documented example $example',
    (key) => {
      expect(configSchema.safeParse(parse(yamlForKey(key.path, key.example ?? ''))).error).toBeUndefined();
    },
  );

  it.each(keys.filter((key) => key.example !== undefined && key.path.startsWith('nodes[].')))(
    'the node setting $name accepts the documented example $example',
    (key) => {
      const name = key.name === 'name' ? '' : 'name: node01, ';
      const text = `nodes: [{ ${name}${key.name}: ${key.example} }]`;
      expect(configSchema.safeParse(parse(text)).error).toBeUndefined();
    },
  );
});
