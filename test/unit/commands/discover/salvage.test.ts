/** Tests which settings `discover --force` takes from a configuration that it cannot load. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import type { CommandContext } from '../../../../src/commands/command.ts';
import { salvageConfig } from '../../../../src/commands/discover/salvage.ts';

/** Salvages the configuration in a new current folder, whose topology.yaml is invalid. */
const salvage = (text: string, flags: CommandContext['flags'] = {}) => {
  const cwd = mkdtempSync(join(tmpdir(), 'plasmatop-salvage-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  writeFileSync(join(cwd, 'plasmatop.yaml'), text, { mode: 0o600 });
  writeFileSync(join(cwd, 'topology.yaml'), 'services: [', { mode: 0o600 });
  let messages = '';
  const stderr = {
    write: (message: string) => {
      messages += message;
    },
  };
  const context = { cwd, home: cwd, env: {}, flags, stdout: {}, stderr } as unknown as CommandContext;
  const salvaged = salvageConfig(join(cwd, 'plasmatop.yaml'), context);
  return { settings: salvaged && parse(salvaged), messages };
};

/** An ssh_config can run programs, so it needs trust. Any file that exists will do. */
const RUNS_PROGRAM = 'nodes: [a]\nssh: { config: topology.yaml }\n';

it('leaves a valid configuration alone, even if it is not trusted', () => {
  expect(salvage('nodes: [a]')).toEqual({ settings: undefined, messages: '' });
  expect(salvage(RUNS_PROGRAM, { nodes: 'a' })).toEqual({ settings: undefined, messages: '' });
});

it('keeps the nodes and read-only mode if the topology is invalid', () => {
  const { settings, messages } = salvage(
    'topology: topology.yaml\nreadOnly: true\nnodes: [a, { name: b, address: 10.0.0.2, services: [web] }]',
  );
  expect(settings).toEqual({ readOnly: true, nodes: ['a', { name: 'b', address: '10.0.0.2' }] });
  expect(messages).toContain('topology.yaml:1');
});

it('drops only the unknown keys of the settings that it keeps', () => {
  expect(salvage('nodes: [{ name: a, rack: 1 }]\nssh: { sudo: false, sudoAsks: true }').settings).toEqual({
    nodes: [{ name: 'a' }],
    ssh: { sudo: false },
  });
});

it('replaces a file that is not YAML only if a flag names the nodes', () => {
  expect(() => salvage('nodes: [a')).toThrow('--force --nodes a,b,c');
  expect(salvage('nodes: [a', { nodes: 'a' })).toEqual({
    settings: {},
    messages: expect.stringContaining('none of its settings is used'),
  });
});

it('neither uses nor drops a setting that runs a program, unless the file with errors is named', () => {
  const text = `${RUNS_PROGRAM}topology: topology.yaml`;
  expect(() => salvage(text)).toThrow('add --config plasmatop.yaml');
  expect(() => salvage(text, { nodes: 'a' })).toThrow('add --config plasmatop.yaml');
  expect(salvage(text, { config: 'plasmatop.yaml' }).settings).toHaveProperty('ssh.config');
});

it('keeps read-only mode even if the file is not YAML', () => {
  expect(salvage('readOnly: true\nnodes: [a', { nodes: 'a' }).settings).toEqual({ readOnly: true });
});
