/**
 * Tests which disk usage commands run while a mount hangs. Normally two combined commands ('disks' and 'folders')
 * cover all paths. After a hang, each path gets a separate command.
 */
import { describe, expect, it } from 'vitest';
import {
  type DiskCommand,
  faultyDiskCommands,
  type HangingCommands,
  hangingAfter,
  planDisks,
} from '../../../../src/observe/host/disk-commands.ts';
import { timedOutDiskCommands } from '../../../../src/observe/host/host-command.ts';
import { mountsToQuery } from '../../../../src/observe/host/mount-table.ts';

const node = { mounts: ['/', '/mnt'], folders: ['/mnt/a', '/var/b'], isBusybox: false };
/** Labels each command with its path, or with 'disks' or 'folders' if it is a combined command. */
const labelsOf = (commands: readonly DiskCommand[]): string =>
  commands
    .map(({ part, path = 'all' }) => `${path === 'all' ? part : ''}${path === 'all' ? '' : path}`)
    .join(' ');
const touchesMnt = ({ argv }: DiskCommand): boolean =>
  argv.includes('-l') || argv.some((argument) => argument.startsWith('/mnt'));

/** Polls a node every 12 s for an hour. Its /mnt hangs until `recoveryMs`. */
const simulateHour = ({
  isKillable,
  recoveryMs = Number.POSITIVE_INFINITY,
}: {
  isKillable: boolean;
  recoveryMs?: number;
}) => {
  let hanging: HangingCommands = new Map();
  let processes: readonly string[] = [];
  const rounds: string[] = [];
  const hung: DiskCommand[] = [];
  for (let nowMs = 0; nowMs < 3_600_000; nowMs += 12_000) {
    if (nowMs >= recoveryMs) processes = [];
    const plan = planDisks({ ...node, processes, hanging, nowMs });
    const timedOut = nowMs < recoveryMs ? plan.toRun.filter(touchesMnt) : [];
    if (!isKillable) processes = [...processes, ...timedOut.map(({ argv }) => `7 ${argv.join(' ')}`)];
    hanging = hangingAfter(hanging, plan, timedOut, nowMs);
    rounds.push(labelsOf(plan.toRun));
    hung.push(...timedOut);
  }
  return { rounds, hung, processes };
};

describe('while a mount hangs', () => {
  it('an unkillable disk command on a hung mount is not repeated, while the other paths continue to be queried', () => {
    const { rounds, hung } = simulateHour({ isKillable: false });
    expect(labelsOf(hung)).toBe('disks folders /mnt /mnt/a');
    expect(new Set(rounds.slice(2))).toEqual(new Set(['/ /var/b']));
  });

  it('a newly started console skips the disk commands that are already hanging on the node', () => {
    const { processes } = simulateHour({ isKillable: false });
    expect(labelsOf(planDisks({ ...node, processes, hanging: new Map(), nowMs: 0 }).toRun)).toBe('/ /var/b');
  });

  it('a killable disk command on a hung mount is retried with backoff', () => {
    expect(simulateHour({ isKillable: true }).hung.filter(({ path }) => path === '/mnt')).toHaveLength(9);
  });

  it.each([true, false])(
    'the combined disk commands resume after a hung mount recovers (killable: %s)',
    (isKillable) => {
      expect(simulateHour({ isKillable, recoveryMs: 100_000 }).rounds[20]).toBe('disks folders');
    },
  );
});

describe('after the disk query that covers all mounts has hung', () => {
  const { processes } = simulateHour({ isKillable: false });
  const withoutMnt = { ...node, mounts: ['/'], folders: [], hanging: new Map(), nowMs: 0 };

  it('the leftover process of a hung combined disk query is not a fault once every mount responds', () => {
    expect(faultyDiskCommands(planDisks({ ...withoutMnt, processes }), [])).toEqual([]);
  });

  it('when the combined disk query and the query of one mount both hang, the fault is reported for that mount', () => {
    expect(
      labelsOf(faultyDiskCommands(planDisks({ ...withoutMnt, mounts: node.mounts, processes }), [])),
    ).toBe('/mnt');
  });

  it('a hung combined disk query is reported as a fault if no mount can be queried separately', () => {
    expect(labelsOf(faultyDiskCommands(planDisks({ ...withoutMnt, mounts: [], processes }), []))).toBe(
      'disks',
    );
  });

  it('a combined disk query that hung and was killed is reported as a fault while awaiting a retry', () => {
    const first = planDisks({ ...withoutMnt, processes: [] });
    const hanging = hangingAfter(new Map(), first, first.toRun, 0);
    expect(labelsOf(faultyDiskCommands(planDisks({ ...withoutMnt, processes: [], hanging }), []))).toBe(
      'disks',
    );
  });
});

it('a disk command counts as hanging only if it times out without output', () => {
  const commands = ['/fails', '/hangs', '/slow'].map(
    (path): DiskCommand => ({ part: 'disks', argv: [], path }),
  );
  const output = [
    'begin',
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
    .map((line) => (['begin', 'time', 'disks'].includes(line) ? `plasmatop:${line}` : line))
    .join('\n');
  expect(labelsOf(timedOutDiskCommands(output, commands))).toBe('/hangs');
});

it('queries each data file system once, and skips paths with shell metacharacters', () => {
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

it('a mount that df does not list counts as hanging only after a second timeout', () => {
  const situation = { ...node, folders: [], unlisted: ['/net/share'], processes: [], nowMs: 0 };
  const first = planDisks({ ...situation, hanging: new Map() });
  const timedOut = first.toRun.filter(({ part }) => part === 'access');
  expect(timedOut.map(({ path }) => path)).toEqual([undefined]);
  const second = planDisks({ ...situation, hanging: hangingAfter(new Map(), first, timedOut, 0) });
  expect(second.toRun.filter(({ part }) => part === 'access').map(({ path }) => path)).toEqual([
    '/net/share',
  ]);
});
