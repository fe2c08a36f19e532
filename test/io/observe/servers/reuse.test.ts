/** Tests when the configuration of a running server is read again. The node is a temporary folder (ROOT). */

import { expect, it } from 'vitest';
import { listLogFiles } from '../../../../src/observe/files/finder.ts';
import { readServers } from '../../../../src/observe/servers/read-servers.ts';
import { configuredNode, systemctlShowOutput, UNIT } from '../../../helpers/configured-node.ts';

const runningSince = (microseconds: number): string =>
  systemctlShowOutput('nginx -c ROOT/nginx.conf', `ActiveEnterTimestampMonotonic=${microseconds}`);
const loggingTo = (name: string): string => `http { server { listen 80; access_log ROOT/${name}; } }`;

/** Returns a node whose nginx has been read once, as by discovery. `readsAgain`: whether a new reading parses it. */
const discoveredNginx = async () => {
  const node = configuredNode(runningSince(5_000_000), { 'nginx.conf': loggingTo('old.log') });
  // With a forced command, the node may print errors, as find does for a log that does not exist.
  const shell = node.shellWith(undefined, 'eval "$SSH_ORIGINAL_COMMAND"');
  await readServers(shell, [UNIT]);
  const readsAgain = async (): Promise<boolean> => {
    node.traffic.lines.length = 0;
    await readServers(shell, [UNIT]);
    return node.traffic.lines.some((line) => line.includes(' awk '));
  };
  return { node, shell, readsAgain };
};

it.each([
  ['a change of its file', 'nginx.conf', loggingTo('renamed.log')],
  ['a restart', '.shown', runningSince(9_000_000)],
])('reuses a configuration until %s', async (_, file, content) => {
  const { node, readsAgain } = await discoveredNginx();
  // A file that has changed within the last second is always read, because its times are whole seconds.
  await expect.poll(readsAgain).toBe(false);
  node.write(file, content);
  expect(await readsAgain()).toBe(true);
});

it('a later search for log files notices a changed configuration, also with an empty cache', async () => {
  const { node, shell } = await discoveredNginx();
  const expectedPaths = async () =>
    (await listLogFiles(shell, { units: [UNIT], proxies: [], topologyPaths: [] }))?.expectedLogs.map(
      ({ path }) => path,
    );
  expect(await expectedPaths()).toContain(`${node.root}/old.log`);

  node.write('nginx.conf', loggingTo('renamed.log'));
  expect(await expectedPaths()).toContain(`${node.root}/renamed.log`);
});
