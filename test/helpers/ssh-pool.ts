/** Opens real ssh connections for the running test. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { systemClock } from '../../src/lib/clock.ts';
import type { SshState } from '../../src/model/observation.ts';
import { createSshPool, type SshPool } from '../../src/observe/ssh/pool.ts';
import type { SshConnection } from '../../src/observe/ssh/types.ts';

/** All of these nodes are the host `node01` of the ssh_config. `connection` is that of the first; `states` are those of all. */
export const openSshPool = (
  configFile: string,
  names = ['node01'],
  connectTimeoutMs = 10_000,
): {
  readonly connections: SshPool;
  readonly connection: SshConnection;
  readonly runtimeDir: string;
  readonly states: readonly SshState[];
} => {
  const runtimeDir = mkdtempSync(join(tmpdir(), 'pt-run-'));
  const states: SshState[] = [];
  const connections = createSshPool({
    nodes: names.map((name) => ({ name, target: 'node01' })),
    ssh: { configFile, options: [], connectTimeoutMs, maxChannels: 4 },
    runtimeDir,
    clock: systemClock,
    onState: (_node, state) => states.push(state),
  });
  onTestFinished(async () => {
    await connections.close();
    rmSync(runtimeDir, { recursive: true, force: true });
  });
  const connection = connections.connection(names[0] ?? '');
  if (connection === undefined) throw new Error('no connection');
  return { connections, connection, runtimeDir, states };
};
