/** Tests which arrays of /proc/mdstat are faults. The lines have the format of `md_seq_show` in drivers/md/md.c. */

import { expect, it } from 'vitest';
import { statusSchema } from '../../../../scripts/status-schema.ts';
import { statusJson } from '../../../../src/commands/status/json.ts';
import { parseHost } from '../../../../src/observe/host/host-command.ts';
import { afterPolls, evaluateWorld, withObservations, worldWithNodes } from '../../diagnose/world.ts';

const MIRROR = 'md0 : active raid1 sdb1[1] sda1[0]';
const size = (rest: string): string => `      976630464 blocks super ${rest}`;
const progress = (action: string, percent: string): string =>
  `      [==>..................]  ${action} =${percent}% (123055424/976630464) finish=71.2min speed=199680K/sec`;

const clusterWith = (lines: readonly string[], poolLines: readonly string[] = []) => {
  const world = afterPolls(worldWithNodes(3), 3);
  const stdout = ['Personalities : [raid1] ', ...lines].map((line) => `/proc/mdstat:${line}\n`).join('');
  const host = parseHost(stdout + poolLines.join('\n'), world.nowMs, world.nowMs);
  return evaluateWorld(withObservations(world, [{ kind: 'host', node: 'node02', host }]));
};

it.each([
  ['a complete mirror', [MIRROR, size('1.2 [2/2] [UU]'), '      bitmap: 2/8 pages [8KB], 65536KB chunk']],
  ['a routine check', [MIRROR, size('1.2 [2/2] [UU]'), progress('check', ' 12.6')]],
  ['a first resync', [MIRROR, size('1.2 [2/2] [UU]'), progress('resync', ' 12.6')]],
  [
    'an unused array with a spare',
    ['md1 : active (auto-read-only) raid1 sdc[2](S) sdb[1](W) sda[0]', size('1.2 [2/2] [UU]')],
  ],
  ['a stripe', ['md2 : active raid0 nvme1n1[1] nvme0n1[0]', size('1.2 512k chunks')]],
  ['the container of a firmware RAID', ['md127 : inactive sdb[1](S) sda[0](S)', size('external:imsm')]],
])('%s is no fault', (_, lines) => {
  expect(clusterWith(lines).headline.verdict).toBe('ok');
});

it('does not claim that a new RAID 5 has lost a disk during its first build', () => {
  const { causes } = clusterWith([
    'md0 : active raid5 sdc[3] sdb[1] sda[0]',
    size('1.2 level 5, 512k chunk, algorithm 2 [3/2] [UU_]'),
    progress('recovery', ' 12.6'),
  ]);
  expect(causes).toMatchObject([
    { summary: 'RAID array md0 is degraded on node02: 2 of 3 disks in sync, 12% rebuilt.' },
  ]);
  expect(JSON.stringify(causes)).not.toMatch(/another disk|lost disk|failed disk|replace/u);
});

it.each([
  [
    ['md0 : active raid1 sda1[0]', size('1.2 [2/1] [U_]')],
    'md0 is degraded on node02: 1 of 2 disks in sync.',
  ],
  [
    [
      'md0 : active raid1 sdc1[2] sdb1[1](W)(F) sda1[0]',
      size('1.2 [2/1] [U_]'),
      progress('recovery', '  2.6'),
    ],
    'md0 is degraded on node02: 1 of 2 disks in sync, sdb1 failed, 2% rebuilt.',
  ],
  [
    [
      'md3 : active raid5 sdd[3] sdc[2] sdb[1](F) sda[0]',
      size('1.2 level 5, 512k chunk, algorithm 2 [3/3] [UUU]'),
    ],
    'md3 has a failed disk on node02: 3 of 3 disks in sync, sdb failed.',
  ],
  [
    [MIRROR, size('1.2 [2/2] [UU]'), 'md127 : inactive sdc[0](S)', size('1.2')],
    'md127 is inactive on node02.',
  ],
  [['md2 : broken raid0 sdb[1] sda[0]', size('1.2 512k chunks')], 'md2 is broken on node02.'],
])('%j is a cause', (lines, summary) => {
  const cluster = clusterWith(lines);
  expect(cluster.causes).toMatchObject([{ kind: 'array-degraded', summary: `RAID array ${summary}` }]);
  expect(cluster.headline.verdict).toBe('degraded');
  expect(statusSchema.parse(JSON.parse(statusJson(cluster))).nodes[1]?.hostFaults).toMatchObject([
    { kind: 'array' },
  ]);
});

const UUID = '0b7e5c1a-9d43-4f0e-8a55-2f6d1c3b7e90';
const zfs = (state: string): readonly string[] => [`/proc/spl/kstat/zfs/tank/state:${state}`];
const btrfs = (...missing: readonly number[]): readonly string[] =>
  missing.map((value, index) => `/sys/fs/btrfs/${UUID}/devinfo/${index + 1}/missing:${value}`);
const errors = (count: string): string => `/sys/fs/btrfs/${UUID}/devinfo/2/error_stats:${count}`;

it.each([
  [[...zfs('ONLINE'), ...btrfs(0, 0)], []],
  [zfs('TRANSITIONING'), []],
  [[...btrfs(0, 0), errors('write_errs 0'), errors('corruption_errs 2')], []],
  [
    [...btrfs(0, 0), errors('write_errs 12'), errors('flush_errs 1')],
    [{ summary: expect.stringMatching(/1 of 2 disks/u) }],
  ],
  [
    zfs('DEGRADED'),
    [{ summary: 'ZFS pool tank is degraded on node02.', impact: expect.stringMatching(/another disk/u) }],
  ],
  [
    zfs('SUSPENDED'),
    [{ summary: 'ZFS pool tank is broken on node02.', impact: expect.stringMatching(/cannot be used/u) }],
  ],
  [btrfs(0, 1), [{ summary: `btrfs file system ${UUID} is degraded on node02: 1 of 2 disks in sync.` }]],
])('judges the pools in %j', (lines, causes) => {
  const cluster = clusterWith([], lines);
  expect(cluster.causes).toMatchObject(causes);
});
