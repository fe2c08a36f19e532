/** Tests the host data in `status --json`: disks, memory, clock and scheduled shutdown. */

import { expect, test } from 'vitest';
import { statusSchema } from '../../../../scripts/status-schema.ts';
import { statusJson } from '../../../../src/commands/status/json.ts';
import type { HostFacts } from '../../../../src/model/host.ts';
import { afterPolls, evaluateWorld, withObservations, worldWithNodes } from '../../diagnose/world.ts';

test('the JSON status has all facts and faults of a host as its schema describes them', () => {
  const world = afterPolls(worldWithNodes(3), 3);
  const host: Required<
    Omit<HostFacts, 'cpuTicks' | 'areUnitsReadOnly' | 'mountErrors' | 'absentMounts' | 'arrays'>
  > = {
    atMs: world.nowMs,
    fileSystems: [
      { mounts: ['/'], sizeKib: 1000, freeKib: 0, freeInodes: 9 },
      { mounts: ['/usr'], sizeKib: 1000, freeKib: 9, isReadOnly: true, isDeliberate: true },
    ],
    hangingPaths: ['/mnt/share', '/mnt/share/iam'],
    remoteMounts: ['/home'],
    linkedFolders: [{ folder: '/var/lib/iam', mount: '/' }],
    memoryKib: { total: 1000, available: 1 },
    swapKib: { total: 1000, free: 0 },
    load: 9.5,
    pressure: { cpu: 1, memory: 96 },
    oomKills: 3,
    clockMs: 600_000,
    failedUnits: ['backup.service'],
    changedUnits: ['iam.service'],
    shutdown: { isReboot: true, atMs: world.nowMs + 1_200_000 },
  };
  const worldWithHostFacts = withObservations(world, [
    { kind: 'host', node: 'node02', host },
    { kind: 'units', node: 'node02', snapshot: { atMs: world.nowMs, units: [], softReboots: 1 } },
  ]);
  const status = statusSchema.parse(JSON.parse(statusJson(evaluateWorld(worldWithHostFacts))));
  expect(status.nodes.map((node) => node.host)).toEqual([
    undefined,
    { ...host, clockMs: undefined, clockOffsetMs: 600_000, softReboots: 1 },
    undefined,
  ]);
  expect(status.nodes[1]?.hostFaults.map(({ kind }) => kind)).toEqual([
    'memory',
    'full',
    'hanging',
    'shutdown',
    'clock',
  ]);
});
