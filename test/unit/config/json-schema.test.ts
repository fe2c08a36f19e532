/** The published JSON Schemas accept valid files and refuse files of a wrong shape, as the loader does. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import * as z from 'zod';

const readDoc = (name: string): string =>
  readFileSync(new URL(`../../../docs/${name}`, import.meta.url), 'utf8');
const validatorOf = (name: string) =>
  z.fromJSONSchema(JSON.parse(readDoc(name)) as z.core.JSONSchema.JSONSchema);
const firstYamlExample = (name: string): unknown =>
  parse(/```yaml\n([\s\S]*?)```/u.exec(readDoc(name))?.[1] ?? '');

const configValidator = validatorOf('plasmatop.schema.json');
const isValidConfig = (value: unknown): boolean => configValidator.safeParse(value).success;

describe('the schema of plasmatop.yaml', () => {
  it('the configuration schema accepts the documented example', () => {
    expect(configValidator.safeParse(firstYamlExample('configuration.md')).error).toBeUndefined();
  });

  it.each([
    'nodes: [node01, { name: node02 }]',
    'poll: { interval: 500, timeout: "1.5 s" }',
    'nodes: [{ name: a, ssh: false, ports: { 2379: 12379 } }]',
  ])('the configuration schema accepts the valid setting %s', (text) => {
    expect(isValidConfig(parse(text))).toBe(true);
  });

  it.each([
    'nodez: [node01]',
    'nodes: []',
    'nodes: [{ address: 10.0.0.1 }]',
    'nodes: ["-oProxyCommand=x"]',
    'nodes: [{ name: a, ssh: true }]',
    'nodes: [{ name: a, ports: { 2379: 70000 } }]',
    'poll: { interval: soon }',
    'poll: { interval: 0 }',
    'poll:',
    'readOnly: "yes"',
    'ssh: { options: [ServerAliveInterval] }',
  ])('the configuration schema refuses the invalid setting %s', (text) => {
    expect(isValidConfig(parse(text))).toBe(false);
  });
});

describe('the schema of a topology', () => {
  const topologyValidator = validatorOf('topology.schema.json');

  it('the topology schema accepts the built-in topology and the documented example', () => {
    const builtin = readFileSync(
      new URL('../../../src/config/topology/plasmacloud.yaml', import.meta.url),
      'utf8',
    );
    for (const value of [parse(builtin), firstYamlExample('topology.md')]) {
      expect(topologyValidator.safeParse(value).error).toBeUndefined();
    }
  });

  it('the topology schema refuses a unit name without a suffix', () => {
    const broken = readDoc('topology.md').replace('unit: store.service', 'unit: store');
    expect(
      topologyValidator.safeParse(parse(/```yaml\n([\s\S]*?)```/u.exec(broken)?.[1] ?? '')).success,
    ).toBe(false);
  });
});
