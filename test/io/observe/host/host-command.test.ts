/**
 * Tests parsing the output of the host command (load, memory, disks, mounts, clock), and runs the host collector in
 * a real shell.
 */

import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, statfsSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { usedUpDisks } from '../../../../src/diagnose/health/host-faults.ts';
import { remoteCommand } from '../../../../src/model/text/shell-quote.ts';
import { shellOn } from '../../../../src/observe/collect/shell.ts';
import { hostCollector } from '../../../../src/observe/host/host-collector.ts';
import { parseHost } from '../../../../src/observe/host/host-command.ts';
import type { SshConnection } from '../../../../src/observe/ssh/types.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { missingToolReason, toolPath } from '../../../helpers/tool.ts';

const NOW_MS = 7;

/** The output of a Debian 13 host with extra disks. */
const HOST_OUTPUT = `/proc/loadavg:0.52 0.58 0.59 2/389 12345
/proc/meminfo:MemTotal:        8048560 kB
/proc/meminfo:MemAvailable:    5931024 kB
/proc/meminfo:SwapTotal:       1048572 kB
/proc/meminfo:SwapFree:         524284 kB
/proc/stat:cpu  1805471 72586 695277 744834 14718 0 16272 19218 0 0
/proc/pressure/cpu:some avg10=42.50 avg60=0.31 avg300=0.28 total=91237712
/proc/pressure/io:some avg10=0.05 avg60=0.02 avg300=0.01 total=7312044
/proc/vmstat:oom_kill 4
plasmatop:disks
Filesystem     1K-blocks     Avail  Inodes   IFree Mounted on
udev             4012340   4012340 1003085 1002700 /dev
/dev/vda1       41151808  28311552 2621440 2498112 /
/dev/vdb1       10255636         0  655360       0 /srv/data
/dev/vdc1       10255636   9000000       0       0 /srv/btrfs
plasmatop:mounts
28 1 254:1 / / rw,relatime shared:1 - ext4 /dev/vda1 rw
27 24 0:25 / /dev/pts rw,relatime - devpts devpts rw,mode=600,ptmxmode=000
31 28 254:17 / /srv/data rw,relatime shared:8 - ext4 /dev/vdb1 rw,errors=remount-ro,emergency_ro
32 28 254:17 / /var/lib/flaredb rw,relatime shared:8 - ext4 /dev/vdb1 rw,errors=remount-ro,emergency_ro
33 28 0:40 / /srv/btrfs rw,relatime shared:9 - btrfs /dev/vdc1 rw,space_cache=v2,subvol=/
34 28 11:0 / /media/cd\\040rom ro,relatime shared:10 - iso9660 /dev/sr0 ro
plasmatop:failed
backup.service loaded failed failed Nightly backup
`;

describe('parseHost', () => {
  it('parses the host metrics, and lists each file system once with all its mount points', () => {
    expect(parseHost(HOST_OUTPUT, NOW_MS, NOW_MS)).toEqual({
      atMs: NOW_MS,
      load: 0.52,
      cpuTicks: { total: 3_368_376, idle: 759_552 },
      memoryKib: { total: 8_048_560, available: 5_931_024 },
      swapKib: { total: 1_048_572, free: 524_284 },
      pressure: { cpu: 42.5, io: 0.05 },
      oomKills: 4,
      failedUnits: ['backup.service'],
      fileSystems: [
        { mounts: ['/dev'], sizeKib: 4_012_340, freeKib: 4_012_340, freeInodes: 1_002_700 },
        { mounts: ['/'], sizeKib: 41_151_808, freeKib: 28_311_552, freeInodes: 2_498_112 },
        {
          mounts: ['/srv/data', '/var/lib/flaredb'],
          ...{ sizeKib: 10_255_636, freeKib: 0, freeInodes: 0, isReadOnly: true },
        },
        { mounts: ['/srv/btrfs'], sizeKib: 10_255_636, freeKib: 9_000_000 },
      ],
    });
  });

  /** Parses these lines of `df` and of /proc/self/mountinfo. */
  const parseDisks = (disks: readonly string[], mounts: readonly string[]) =>
    parseHost(['plasmatop:disks', ...disks, 'plasmatop:mounts', ...mounts, ''].join('\n'), NOW_MS, NOW_MS);

  const ROOT = '/dev/vda1  1000 500 100 50 /';

  it.each([
    ['read-only after an error', 'rw,relatime', 'ro,errors=remount-ro', { isReadOnly: true }],
    ['deliberately read-only', 'ro,relatime', 'ro', { isReadOnly: true, isDeliberate: true }],
    ['writable', 'rw,relatime', 'rw,errors=remount-ro', {}],
  ])('recognizes a file system that is %s', (_, mount, fileSystem, readOnly) => {
    const { fileSystems } = parseDisks(
      [ROOT],
      [`28 1 254:1 / / ${mount} shared:1 - ext4 /dev/vda1 ${fileSystem}`],
    );
    expect(fileSystems).toEqual([
      { mounts: ['/'], sizeKib: 1000, freeKib: 500, freeInodes: 50, ...readOnly },
    ]);
  });

  it('lists the read-only and writable mounts of one device separately', () => {
    const { fileSystems } = parseDisks(
      ['/dev/vda3  1000 500 0 0 /', '/dev/vda3  1000 500 0 0 /var'],
      [
        '28 1 0:24 /root/.snapshots/1/snapshot / ro,relatime - btrfs /dev/vda3 rw,subvol=/root',
        '35 28 0:24 /var /var rw,relatime - btrfs /dev/vda3 rw,subvol=/var',
      ],
    );
    const usage = { sizeKib: 1000, freeKib: 500 };
    expect(fileSystems).toEqual([
      { mounts: ['/'], ...usage, isReadOnly: true, isDeliberate: true },
      { mounts: ['/var'], ...usage },
    ]);
  });

  it('lists network mounts separately from local file systems', () => {
    const remote = '41 28 0:52 / /var/lib/iam rw,relatime shared:3 - nfs4 10.0.0.9:/iam rw,vers=4.2,hard';
    const ntfs = '42 28 8:1 / /mnt rw shared:4 - fuseblk /dev/sda1 rw';
    expect(parseDisks([ROOT], [remote, ntfs])).toMatchObject({ remoteMounts: ['/var/lib/iam'] });
    expect(
      parseDisks([ROOT, 'mergerfs 9 9 9 9 /pool'], ['43 28 0:53 / /pool rw - fuse.mergerfs a:b rw']),
    ).not.toHaveProperty('remoteMounts');
    // Unlike GNU df, busybox df lists network mounts.
    const shares = ['10.0.0.9:/iam  1000 1000 0 100% /var/lib/iam', '//nas/iam  1000 1000 0 100% /mnt/iam'];
    const cifs = '44 28 0:54 / /mnt/iam rw - cifs //nas/iam rw';
    expect(parseDisks(shares, [remote, cifs])).toMatchObject({
      ...{ fileSystems: [], remoteMounts: ['/var/lib/iam', '/mnt/iam'] },
    });
  });

  it('omits metrics that are missing from the output', () => {
    const busybox = 'plasmatop:disks\nplasmatop:mounts\nplasmatop:failed\n';
    expect(parseHost(busybox, NOW_MS, NOW_MS)).toEqual({ atMs: NOW_MS, fileSystems: [], failedUnits: [] });
    expect(parseHost('', NOW_MS, NOW_MS)).toEqual({ atMs: NOW_MS, fileSystems: [] });
  });

  it.each([
    ['lies between request and response', '1700000003.500000000', 0],
    ['is after the response', '1700000020.000000000', 10_000],
    ['is before the request', '1699999990.000000000', -10_000],
    ['has only whole seconds, as with busybox', '1699999990.', -9001],
  ])('computes the clock offset when the node time %s', (_, date, clockMs) => {
    expect(parseHost(`${date}\n${HOST_OUTPUT}`, 1_700_000_000_000, 1_700_000_010_000)).toMatchObject({
      clockMs,
    });
  });

  it('treats a disk with only root-reserved space left as full, in busybox df output', () => {
    // As busybox 1.35 answers about an ext4 that nobody but root can write to any more.
    const { fileSystems } = parseDisks(
      [
        'Filesystem           1024-blocks    Used Available Capacity Mounted on',
        '/dev/loop0              186299    171919        44 100% /srv/of test',
        'plasmatop:inodes',
        'Filesystem              Inodes      Used Available Capacity Mounted on',
        '/dev/loop0               51200     51200         0 100% /srv/of test',
      ],
      [],
    );
    expect(fileSystems).toEqual([
      { mounts: ['/srv/of test'], sizeKib: 186_299, usedKib: 171_919, freeKib: 44, freeInodes: 0 },
    ]);
    expect(usedUpDisks({ atMs: NOW_MS, fileSystems })).toMatchObject([{ kind: 'full' }]);
  });

  it('does not treat a read-only root image as a full disk, unlike a writable overlay', () => {
    const composefs = parseDisks(
      ['composefs               4        0        -        - /'],
      ['227 619 0:58 / / ro,relatime - overlay composefs ro,lowerdir=/mnt/meta:/'],
    );
    expect(composefs.fileSystems).toMatchObject([{ mounts: ['/'], isDeliberate: true }]);
    expect(usedUpDisks(composefs)).toEqual([]);
    const overlay = parseDisks(['lab-node01 264212084       84 16777216 16209379 /'], []);
    expect(usedUpDisks(overlay)).toMatchObject([{ kind: 'full', mount: '/' }]);
  });

  it('removes control characters from mount points', () => {
    const hostile = HOST_OUTPUT.replace('/srv/data\n', '/srv/\u001b[2Jdata\n');
    expect(JSON.stringify(parseHost(hostile, NOW_MS, NOW_MS))).not.toMatch(/\\u001b/u);
  });
});

describe('the host collector in a real shell', () => {
  let directory: string;
  const commandLines: string[] = [];
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'plasmatop-host-'));
  });
  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  /** Runs the host collector for services with these data folders. `path` is prepended to PATH. */
  const collectHost = async (
    folders: readonly string[],
    path = directory,
    runCollector = collectorOn(hostCollector, {}),
  ) => {
    const env = { PATH: `${path}:${process.env.PATH}` };
    const runLine = (line: string) =>
      new Promise((resolve) => {
        commandLines.push(line);
        execFile('/bin/sh', ['-c', line], { env }, (_, stdout) => resolve({ ok: true, exitCode: 0, stdout }));
      });
    const run = (argv: string[]) => runLine(remoteCommand(argv));
    const services = folders.map((dataDir, index) => ({
      name: `s${index}`,
      unit: `s${index}.service`,
      dataDir,
    }));
    const topology = { services } as never;
    const node = { services: services.map(({ name }) => name) } as never;
    const result = await runCollector({
      shell: shellOn({ run, runLine } as unknown as SshConnection),
      topology,
      node,
    });
    return result?.kind === 'host' ? result.host : undefined;
  };

  it('the host collector reports the mount behind a symlinked data folder, and omits plain or missing folders', async () => {
    const linked = join(directory, 'linked data');
    const plain = join(directory, 'data');
    symlinkSync('/dev/shm', linked);
    mkdirSync(plain);
    expect(await collectHost([linked, plain, join(directory, 'missing')])).toMatchObject({
      linkedFolders: [{ folder: linked, mount: '/dev/shm' }],
    });
  });

  it.skipIf(missingToolReason('busybox'))(
    'the host collector reads disks and symlinked folders with busybox df, using one command from the second poll on',
    async () => {
      const bin = join(directory, 'busybox');
      mkdirSync(bin);
      for (const name of ['df', 'stat', 'timeout']) symlinkSync(toolPath('busybox') ?? '', join(bin, name));
      const linked = join(directory, 'linked');
      const plain = join(directory, 'plain');
      symlinkSync('/dev/shm', linked);
      mkdirSync(plain);
      const runCollector = collectorOn(hostCollector, {});
      await collectHost([], bin, runCollector);
      commandLines.length = 0;
      const { fileSystems = [], linkedFolders } =
        (await collectHost([linked, plain, '/missing'], bin, runCollector)) ?? {};
      expect(commandLines).toHaveLength(1);
      expect(linkedFolders).toEqual([{ folder: linked, mount: '/dev/shm' }]);
      const shared = fileSystems.find(({ mounts }) => mounts.includes('/dev/shm'));
      const { bavail, bsize, ffree } = statfsSync('/dev/shm');
      expect(shared?.freeKib).toBeCloseTo((bavail * bsize) / 1024, -5);
      expect(shared?.freeInodes).toBeCloseTo(ffree, -3);
    },
  );
});
