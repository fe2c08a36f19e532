/** Sets up an action runner over real ssh. The node is a server on loopback. */
import { onTestFinished } from 'vitest';
import { systemClock } from '../../../src/lib/clock.ts';
import { createSshPool } from '../../../src/observe/ssh/pool.ts';
import {
  createRunnerFixture,
  type RunnerFixture,
  type RunnerFixtureOptions,
} from '../../helpers/runner-fixture.ts';
import { finishCommand, type SshServer, startSshServer } from '../../helpers/ssh-server.ts';
import { inventoryOf } from '../../unit/act/world.ts';

export type SshRunnerBench = RunnerFixture & {
  /** `handle` gets every command but those that clear the start limit, which succeed. */
  readonly server: SshServer;
};

export const startSshRunnerBench = async (options: RunnerFixtureOptions = {}): Promise<SshRunnerBench> => {
  const ssh = await startSshServer({ exec: (_command, channel) => finishCommand(channel, 0) });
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
      command.includes(' reset-failed ') ? finishCommand(channel, 0) : exec(command, channel),
    );
  return { ...(await createRunnerFixture(connections, options)), server: { ...ssh, handle } };
};
