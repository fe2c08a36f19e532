/** Validates with an independent library, as editors do: the published schemas agree with the loader. */
import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { configSchema } from '../../../src/config/schema.ts';
import { builtinTopology } from '../../../src/config/topology/builtin.ts';
import { topologySchema } from '../../../src/config/topology/schema.ts';
import { demoConfig } from '../../../src/demo/files.ts';
import { createSchemaValidator } from '../../helpers/schema-validator.ts';

const root = new URL('../../../', import.meta.url);
const read = (path: string): string => readFileSync(new URL(path, root), 'utf8');
const validators = {
  config: createSchemaValidator('plasmatop'),
  topology: createSchemaValidator('topology'),
} as const;

type Block = { readonly name: string; readonly value: unknown };

/** Every block of YAML in the documents. */
const yamlBlocks: readonly Block[] = [
  'README.md',
  ...readdirSync(new URL('docs/', root)).map((file) => `docs/${file}`),
]
  .filter((path) => path.endsWith('.md'))
  .flatMap((path) =>
    [...read(path).matchAll(/```yaml\n([\s\S]*?)```/gu)].map(([, text = ''], index) => ({
      name: `${path} ${index + 1}`,
      value: parse(text),
    })),
  );

const hasKey = ({ value }: Block, key: string): boolean =>
  value !== null && typeof value === 'object' && key in value;
const configs = yamlBlocks.filter((block) => hasKey(block, 'nodes') || hasKey(block, 'prometheus'));
/** A document may show services alone, without the name of their topology. */
const topologies = yamlBlocks
  .filter((block) => hasKey(block, 'services') && !configs.includes(block))
  .map(({ name, value }): Block => ({ name, value: { name: 'part', ...(value as object) } }));

describe('the YAML of this project', () => {
  it('every documented YAML example is a configuration, topology, software definition, scrape configuration or Ansible play', () => {
    const isPlay = ({ value }: Block): boolean =>
      Array.isArray(value) && value.every((play) => 'hosts' in play);
    const others = yamlBlocks.filter(
      (block) => !configs.includes(block) && !hasKey(block, 'services') && !isPlay(block),
    );
    expect(
      others.filter(
        (block) => block.value !== null && !hasKey(block, 'scrape_configs') && !hasKey(block, 'units'),
      ),
    ).toEqual([]);
    expect(configs.length).toBeGreaterThan(1);
    expect(topologies.length).toBeGreaterThan(0);
  });

  it.each(configs)('the example configuration in $name matches the published schema', ({ value }) => {
    expect(validators.config(value)).toEqual([]);
  });

  it.each(topologies)('the example topology in $name matches the published schema', ({ value }) => {
    expect(validators.topology(value)).toEqual([]);
  });

  it('the built-in topology matches the published schema', () => {
    expect(validators.topology(parse(read('src/config/topology/plasmacloud.yaml')))).toEqual([]);
  });

  it('the demo configuration matches the published schema', () => {
    const nodes = ['node01', 'node02'].map((name, index) => ({
      name,
      services: index === 0 ? builtinTopology().services.map((one) => one.name) : ['chainfire'],
      ports: new Map([[2379, 21379 + index]]),
      sshPort: 2222 + index,
      hostPublicKey: 'ssh-ed25519 AAAA demo',
    }));
    expect(validators.config(parse(demoConfig('/tmp/demo "1"', builtinTopology(), nodes)))).toEqual([]);
  });
});

const expectRefusedByLoaderAndSchema = (text: string, kind: 'config' | 'topology'): void => {
  const value: unknown = parse(text);
  const schema = kind === 'config' ? configSchema : topologySchema;
  expect(schema.safeParse(value).success, 'by the loader').toBe(false);
  expect(validators[kind](value), 'by the published schema').not.toEqual([]);
};

describe('a wrong configuration', () => {
  it.each([
    'cluster: 5',
    'nodes: node01',
    'nodes: []',
    'nodes: [{ address: 10.0.0.1 }]',
    'nodes: ["-oProxyCommand=x"]',
    'nodes: [{ name: a, ssh: true }]',
    'nodes: [{ name: a, ports: { http: 80 } }]',
    'nodes: [{ name: a, ports: { 2379: 70000 } }]',
    'nodes: [{ name: a, tags: rack }]',
    'poll: { interval: soon }',
    'poll: { interval: 0 }',
    'poll: { interval: 90000000 }',
    'services: { iam: { timeout: true } }',
    'services: { iam: { slwo: 5s } }',
    'tls: { insecure: "no" }',
    'ssh: { options: [ServerAliveInterval] }',
    'ssh: { user: "-l" }',
    'theme: neon',
    'keys: { restart: [] }',
    'recordHours: -1',
    'readOnly: "yes"',
    'nodez: [a]',
  ])('the loader and the published schema both refuse an invalid configuration: %s', (text) =>
    expectRefusedByLoaderAndSchema(text, 'config'),
  );
});

describe('a wrong topology', () => {
  it.each([
    ['a unit name without a suffix', 'unit: store.service', 'unit: store'],
    ['a port above 65535', /port: \d+/u, 'port: 70000'],
    ['a check of an unknown kind', 'kind: https', 'kind: http3'],
    ['an unknown key', 'longName:', 'nickname:'],
    ['an unknown severity', /severity: \w+/u, 'severity: awful'],
  ])('the loader and the published schema both refuse an invalid topology: %s', (_, from, to) => {
    const [text = ''] =
      /(?<=```yaml\n)(?:(?!```)[\s\S])*longName:[\s\S]*?(?=```)/u.exec(read('docs/topology.md')) ?? [];
    const broken = text.replace(from, to);
    expect(broken).not.toBe(text);
    expectRefusedByLoaderAndSchema(broken, 'topology');
  });
});
