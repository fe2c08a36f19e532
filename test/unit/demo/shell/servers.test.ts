/** Tests that a simulated node supports the script with which the console reads the server programs of its units. */

import { expect, test } from 'vitest';
import { shellOn } from '../../../../src/observe/collect/shell.ts';
import { readServers } from '../../../../src/observe/servers/read-servers.ts';
import type { SshConnection } from '../../../../src/observe/ssh/types.ts';
import { runScriptOn } from '../shells.ts';
import { simulatedWorld } from '../worlds.ts';

test('readServers lists only the running units of a simulated node, and reports no blind spot', async () => {
  const world = simulatedWorld('steady');
  runScriptOn(world, 'node01', 'sudo systemctl stop fiberlb');
  const runLine = async (line: string) => {
    const { out, err, code } = runScriptOn(world, 'node01', line);
    return { ok: true, exitCode: code, stdout: out, stderr: err, truncated: false };
  };
  const blindSpots: unknown[] = [];
  const shell = shellOn({ runLine } as unknown as SshConnection, {}, (found) => blindSpots.push(...found));
  const servers = await readServers(shell, ['iam.service', 'fiberlb.service']);
  expect([...(servers?.keys() ?? [])]).toEqual(['iam.service']);
  expect(blindSpots).toEqual([]);
});
