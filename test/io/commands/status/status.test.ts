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

const service = (name: string, check: string): string => `
  - name: ${name}
    title: ${name}
    level: 1
    purpose: is asked
    unit: ${name}.service
    type: simple
    start: 5s
    checks: [{ id: health, ${check} }]`;

const statusOf = async (config: string, topology: string) => {
  writeFileSync(join(directory, 'topology.yaml'), topology);
  writeFileSync(join(directory, 'plasmatop.yaml'), config);
  let said = '';
  const write = (text: string): boolean => {
    said += text;
    return true;
  };
  const context = {
    flags: { config: join(directory, 'plasmatop.yaml'), json: true },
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
  return said.startsWith('{') ? JSON.parse(said) : said;
};

test('a service that hangs is down, although another one on its node answers', async () => {
  const well = await servers.tcp(() => {});
  const hangs = await servers.tcp(() => {});
  const told = await statusOf(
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
services:${service('well', `kind: tcp, port: ${well.port}`)}${service('hangs', `kind: https, port: ${hangs.port}, path: /, text: ok`)}
`,
  );
  expect(told).toMatchObject({
    instances: [
      { id: 'well@node01', verdict: 'ok' },
      { id: 'hangs@node01', verdict: 'down', reason: 'timeout' },
    ],
  });
});
