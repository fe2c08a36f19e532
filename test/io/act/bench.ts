/** Sets up an action runner over real ssh. The node is a server on loopback. */
import { onTestFinished } from 'vitest';
import { systemClock } from '../../../src/lib/clock.ts';
import { createSshPool } from '../../../src/observe/ssh/pool.ts';
import { type BenchOptions, type RunnerBench, runnerBench } from '../../helpers/runner-bench.ts';
import { answer, type SshServer, startSshServer } from '../../helpers/ssh-server.ts';
import { inventoryOf } from '../../unit/act/world.ts';

export type Bench = RunnerBench & {
  /** `handle` gets every command but those that clear the start limit, which succeed. */
  readonly server: SshServer;
};

export const bench = async (options: BenchOptions = {}): Promise<Bench> => {
  const ssh = await startSshServer({ exec: (_command, channel) => answer(channel, 0) });
  onTestFinished(() => ssh.close());
  const connections = createSshPool({
    // Every node is the same server; only the connection matters here.
    nodes: inventoryOf(3).nodes.map(({ name }) => ({ name, target: 'node01' })),
    ssh: { configFile: ssh.configFile, options: [], connectTimeoutMs: 30_000, maxChannels: 4 },
    runtimeDir: ssh.directory,
    clock: systemClock,
    onState: () => {},
  });
  onTestFinished(() => connections.close());
  const handle: SshServer['handle'] = (exec) =>
    ssh.handle((command, channel) =>
      command.includes(' reset-failed ') ? answer(channel, 0) : exec(command, channel),
    );
  return { ...(await runnerBench(connections, options)), server: { ...ssh, handle } };
};
