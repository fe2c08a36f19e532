/** Ends each command with SIGINT and SIGTERM while no node answers. endless.test.ts ends those that have connected. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ownDirectory } from './owned.ts';
import { expectEndAtSignals, RUNS } from './signals.ts';

/** A configuration whose ssh waits for a proxy that never answers, and does not end when its input is closed. */
const silentCluster = (settings: object): string => {
  const directory = ownDirectory();
  const config = { nodes: ['node01'], ssh: { config: 'ssh_config' }, ...settings };
  writeFileSync(join(directory, 'ssh_config'), 'ProxyCommand sleep 100\nConnectTimeout 100\n');
  writeFileSync(join(directory, 'plasmatop.yaml'), JSON.stringify(config), { mode: 0o600 });
  return join(directory, 'plasmatop.yaml');
};

const DESCRIBED = { topology: 'plasmacloud' };

const runs = Object.entries(RUNS).flatMap(([name, { connects, searches = connects }]) => [
  ...(connects ? [[name, 'connects', connects, DESCRIBED] as const] : []),
  ...(searches ? [[name, 'searches for services', searches, {}] as const] : []),
]);

it.each(runs)('%s ends at a signal while it %s, and leaves nothing behind', (name, _, args, settings) =>
  expectEndAtSignals([name, ...args, '--config', silentCluster(settings)], ({ processes }) =>
    expect(processes).toContain('sleep 100'),
  ),
);
