/** Tests the whole `plasmatop status` command against test servers. It reports once, so no later poll corrects it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import type { CommandContext } from '../../../../src/commands/command.ts';
import { command } from '../../../../src/commands/status/status.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { createServers } from '../../../helpers/servers.ts';

const servers = createServers();
const directory = mkdtempSync(join(tmpdir(), 'pt-status-'));
afterEach(async () => {
  await servers.closeAll();
  rmSync(directory, { recursive: true, force: true });
});

const serviceYaml = (name: string, check: string): string => `
  - name: ${name}
    title: ${name}
    level: 1
    purpose: test service
    unit: ${name}.service
    type: simple
    start: 5s
    checks: [{ id: health, ${check} }]`;

/** Runs `status --json` with these files. Returns the parsed JSON, or else the error text. */
const statusOf = async (config: string, topology: string) => {
  writeFileSync(join(directory, 'topology.yaml'), topology);
  writeFileSync(join(directory, 'plasmatop.yaml'), config);
  let output = '';
  const write = (text: string): boolean => {
    output += text;
    return true;
  };
  const context = {
    flags: { config: join(directory, 'plasmatop.yaml'), json: true },
    args: [],
    env: {},
    cwd: directory,
    home: directory,
    stdout: { write },
    stderr: { write },
    clock: systemClock,
    random: Math.random,
    stopped: new AbortController().signal,
  } as unknown as CommandContext;
  await command.run(context);
  return output.startsWith('{') ? JSON.parse(output) : output;
};

test('reports a hanging service as down although another service on its node responds', async () => {
  const healthy = await servers.tcp(() => {});
  const hanging = await servers.tcp(() => {});
  const status = await statusOf(
    `cluster: test
topology: topology.yaml
ssh: { enabled: false }
poll: { timeout: 300ms }
nodes: [{ name: node01, address: 127.0.0.1 }]
`,
    `name: test
title: Test
levels: [{ number: 1, title: Base, description: all }]
capabilities: []
services:${serviceYaml('healthy', `kind: tcp, port: ${healthy.port}`)}${serviceYaml('hangs', `kind: https, port: ${hanging.port}, path: /, text: ok`)}
`,
  );
  expect(status).toMatchObject({
    instances: [
      { id: 'healthy@node01', verdict: 'ok' },
      { id: 'hangs@node01', verdict: 'down', reason: 'timeout' },
    ],
  });
});
