import { expect, it } from 'vitest';
import { erasedFoldersIn } from '../../../../src/observe/host/erased-at-boot.ts';

const STANDARD = {
  folders: ['/dev/shm/qb-712-730-9-x1YzAb', '/dev/shm/docker-client.8YdhUH', '/run/systemd'],
  mounts: [
    ' Used Mounted on',
    '    0 /dev',
    ' 1052 /dev/shm',
    '  164 /run',
    ' 9000 /run/user/0',
    '    0 /srv/empty',
  ],
  tmpRules: ['q /tmp 1777 root root 10d'],
  tmpFiles: [],
};

it('leaves out the folders that are meant to be temporary, or that a program fills at every start', () => {
  const mounts = [...STANDARD.mounts, '90000 /var/cache/nginx', '   28 /var/lib/ceph/osd/ceph-0'];
  expect(erasedFoldersIn({ ...STANDARD, mounts })).toEqual([]);
});

it('lists the other folders in memory, however little they hold', () => {
  const parts = { ...STANDARD, folders: ['/dev/shm/uploads'], mounts: ['    4 /srv/new files'] };
  expect(erasedFoldersIn(parts)).toEqual(['/dev/shm/uploads', '/srv/new files']);
});

it('lists /tmp if it has a file, and is in memory or is emptied at the boot', () => {
  const withFile = { ...STANDARD, tmpFiles: ['/tmp/orders.sql'] };
  expect([
    erasedFoldersIn(withFile),
    erasedFoldersIn({ ...withFile, tmpRules: ['D /tmp 1777 root root -'] }),
    erasedFoldersIn({ ...withFile, mounts: ['   12 /tmp'] }),
    erasedFoldersIn({ ...STANDARD, mounts: ['   12 /tmp'] }),
  ]).toEqual([[], ['/tmp'], ['/tmp'], []]);
});
