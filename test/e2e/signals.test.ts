/**
 * Sends SIGINT and SIGTERM to each command of the built program while its ssh connection hangs. long-running.test.ts
 * covers commands that have connected.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { expectCleanExitOnSignals, LONG_RUNS_BY_COMMAND } from './signals.ts';
import { createTestDirectory } from './test-resources.ts';

/** A configuration whose ssh waits for a proxy that never answers, and does not end when its input is closed. */
const writeHangingSshConfig = (settings: object): string => {
  const directory = createTestDirectory();
  const config = { nodes: ['node01'], ssh: { config: 'ssh_config' }, ...settings };
  writeFileSync(join(directory, 'ssh_config'), 'ProxyCommand sleep 100\nConnectTimeout 100\n');
  writeFileSync(join(directory, 'plasmatop.yaml'), JSON.stringify(config), { mode: 0o600 });
  return join(directory, 'plasmatop.yaml');
};

const WITH_TOPOLOGY = { topology: 'plasmacloud' };

/** Each command runs with a topology, and without one, in which case it first discovers the services. */
const runs = Object.entries(LONG_RUNS_BY_COMMAND).flatMap(([name, { connects, searches = connects }]) => [
  ...(connects ? [[name, 'connects', connects, WITH_TOPOLOGY] as const] : []),
  ...(searches ? [[name, 'searches for services', searches, {}] as const] : []),
]);

it.each(runs)(
  'plasmatop %s exits on a signal while it %s, and leaves no process or socket',
  (name, _, args, settings) =>
    expectCleanExitOnSignals([name, ...args, '--config', writeHangingSshConfig(settings)], ({ processes }) =>
      expect(processes).toContain('sleep 100'),
    ),
);
