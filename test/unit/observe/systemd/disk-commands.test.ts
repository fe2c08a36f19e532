/** Tests which questions about disks are asked while some of them hang. */
import { describe, expect, it } from 'vitest';
import {
  type DiskCommand,
  faultyDiskCommands,
  type HangingCommands,
  hangingAfter,
  planDisks,
} from '../../../../src/observe/host/disk-commands.ts';
import { mountsToQuery, timedOutDiskCommands } from '../../../../src/observe/host/host-command.ts';

const node = { mounts: ['/', '/mnt'], folders: ['/mnt/a', '/var/b'], isBusybox: false };
const names = (questions: readonly DiskCommand[]): string =>
  questions
    .map(({ part, path = 'all' }) => `${path === 'all' ? part : ''}${path === 'all' ? '' : path}`)
    .join(' ');
const needsMnt = ({ argv }: DiskCommand): boolean =>
  argv.includes('-l') || argv.some((word) => word.startsWith('/mnt'));

/** Asks a node whose /mnt hangs until `backMs`, every 12 s for an hour. */
const hour = (isKillable: boolean, backMs = Number.POSITIVE_INFINITY) => {
  let hanging: HangingCommands = new Map();
  let processes: readonly string[] = [];
  const rounds: string[] = [];
  const hung: DiskCommand[] = [];
  for (let nowMs = 0; nowMs < 3_600_000; nowMs += 12_000) {
    if (nowMs >= backMs) processes = [];
    const plan = planDisks({ ...node, processes, hanging, nowMs });
    const late = nowMs < backMs ? plan.toRun.filter(needsMnt) : [];
    if (!isKillable) processes = [...processes, ...late.map(({ argv }) => `7 ${argv.join(' ')}`)];
    hanging = hangingAfter(hanging, plan, late, nowMs);
    rounds.push(names(plan.toRun));
    hung.push(...late);
  }
  return { rounds, hung, processes };
};

describe('while a mount hangs', () => {
  it('no question is asked twice whose process cannot be killed, and the others go on', () => {
    const { rounds, hung } = hour(false);
    expect(names(hung)).toBe('disks folders /mnt /mnt/a');
    expect(new Set(rounds.slice(2))).toEqual(new Set(['/ /var/b']));
  });

  it('the next console leaves no further process', () => {
    const { processes } = hour(false);
    expect(names(planDisks({ ...node, processes, hanging: new Map(), nowMs: 0 }).toRun)).toBe('/ /var/b');
  });

  it('a question that can be killed is asked ever more rarely', () => {
    expect(hour(true).hung.filter(({ path }) => path === '/mnt')).toHaveLength(9);
  });

  it.each([true, false])('all are asked together again once it is back; killable: %s', (isKillable) => {
    expect(hour(isKillable, 100_000).rounds[20]).toBe('disks folders');
  });
});

describe('while the question about all mounts is left out', () => {
  const { processes } = hour(false);
  const detached = { ...node, mounts: ['/'], folders: [], hanging: new Map(), nowMs: 0 };

  it('its old process is no fault once every mount answers', () => {
    expect(faultyDiskCommands(planDisks({ ...detached, processes }), [])).toEqual([]);
  });

  it('a mount that still hangs is a fault', () => {
    expect(names(faultyDiskCommands(planDisks({ ...detached, mounts: node.mounts, processes }), []))).toBe(
      '/mnt',
    );
  });

  it('it is a fault if no mount could be asked instead', () => {
    expect(names(faultyDiskCommands(planDisks({ ...detached, mounts: [], processes }), []))).toBe('disks');
  });

  it('it is a fault if it was killed and rests', () => {
    const first = planDisks({ ...detached, processes: [] });
    const hanging = hangingAfter(new Map(), first, first.toRun, 0);
    expect(names(faultyDiskCommands(planDisks({ ...detached, processes: [], hanging }), []))).toBe('disks');
  });
});

it('a question hangs if it has used up its time without a word, not if it fails or is slow', () => {
  const asked = ['/fails', '/hangs', '/slow'].map((path): DiskCommand => ({ part: 'disks', argv: [], path }));
  const answer = [
    'time',
    '10.9',
    'disks',
    'time',
    '11.0',
    'disks',
    'time',
    '13.0',
    'disks',
    'a table',
    'time',
    '15.0',
  ]
    .map((line) => (line === 'time' || line === 'disks' ? `plasmatop:${line}` : line))
    .join('\n');
  expect(names(timedOutDiskCommands(answer, asked))).toBe('/hangs');
});

it('each file system that may hold data is asked about once, and no path with odd characters', () => {
  const mounts = [
    '28 1 254:1 / / rw - ext4 /dev/vda1 rw',
    '29 28 254:1 /srv /var/lib/app rw - ext4 /dev/vda1 rw',
    '30 28 0:5 / /proc rw - proc proc rw',
    '31 28 0:31 / /var/log rw - tmpfs small rw',
    '32 28 0:32 / /run/user/1000 rw - tmpfs tmpfs rw',
    '33 28 0:33 / /mnt/s3 rw - fuse.s3fs s3fs rw',
    '34 28 0:34 / /mnt/a;b rw - fuse.s3fs s3fs rw',
  ];
  expect(mountsToQuery(mounts)).toEqual(['/', '/mnt/s3', '/var/log']);
});
