import { describe, expect, it } from 'vitest';
import { builtinTopology } from '../../../src/config/topology/builtin.ts';
import {
  clockFaultsOf,
  commonClockMs,
  diskFaultsOf,
  isOverloaded,
  memoryFaultsOf,
} from '../../../src/diagnose/health/host-faults.ts';
import { nextSteps } from '../../../src/diagnose/next-steps.ts';
import { reasonText } from '../../../src/diagnose/reasons/text.ts';
import { withReading } from '../../../src/facts/host-samples.ts';
import type { FileSystem, HostFacts, HostHistory } from '../../../src/model/host.ts';
import { formatAge } from '../../../src/model/text/durations.ts';
import { degradedSentence, NO_USER_IMPACT, pattern } from '../../helpers/screen-text.ts';
import {
  type Answers,
  instanceIn,
  judged,
  looked,
  rounds,
  seen,
  sick,
  silentOn,
  unit,
  type World,
  worldOf,
} from './world.ts';

const services = builtinTopology().services.filter(({ name }) => name === 'flaredb' || name === 'iam');
const root: FileSystem = { mounts: ['/'], sizeKib: 1000, freeKib: 500, freeInodes: 10 };
const data: FileSystem = {
  mounts: ['/srv/data', '/var/lib/flaredb'],
  sizeKib: 1000,
  freeKib: 500,
  freeInodes: 10,
};
const facts = (...fileSystems: readonly FileSystem[]): HostFacts => ({ atMs: 0, fileSystems });
const faults = (...fileSystems: readonly FileSystem[]) =>
  diskFaultsOf({ now: facts(...fileSystems) }, services, 0).map(({ kind, mount, services: of }) => [
    kind,
    mount,
    of,
  ]);

describe('the disks of a node', () => {
  it('are no matter while there is space, and without facts', () => {
    expect(faults(root, data)).toEqual([]);
    expect(faults()).toEqual([]);
    expect(diskFaultsOf(undefined, services, 0)).toEqual([]);
  });

  it('are blamed for the services whose data they hold, also through a bind mount', () => {
    expect(faults(root, { ...data, freeKib: 0 })).toEqual([['full', '/srv/data', ['flaredb']]]);
    expect(faults({ ...root, freeInodes: 0 }, data)).toEqual([['no-inodes', '/', ['iam']]]);
    expect(faults(root, { ...data, isReadOnly: true })).toEqual([['read-only', '/srv/data', ['flaredb']]]);
  });

  it('are no matter if no service keeps data there, such as a full installation medium', () => {
    expect(faults(root, data, { mounts: ['/media/cd'], sizeKib: 700, freeKib: 0, isReadOnly: true })).toEqual(
      [],
    );
  });

  it('are a matter where all services write, whoever keeps data there', () => {
    const tmp = { mounts: ['/tmp'], sizeKib: 700, freeKib: 0 };
    const log = { mounts: ['/var/log'], sizeKib: 700, freeKib: 300, freeInodes: 0 };
    expect(faults(root, data, tmp, log)).toEqual([
      ['full', '/tmp', []],
      ['no-inodes', '/var/log', []],
    ]);
    expect(faults({ ...root, freeKib: 0 }, data)).toEqual([['full', '/', ['iam']]]);
  });

  it('are blamed for data that a link leads to them', () => {
    const full = { mounts: ['/mnt/full'], sizeKib: 1000, freeKib: 0 };
    const linkedFolders = [{ folder: '/var/lib/iam', mount: '/mnt/full' }];
    expect(diskFaultsOf({ now: { ...facts(root, full), linkedFolders } }, services, 0)).toMatchObject([
      { kind: 'full', mount: '/mnt/full', services: ['iam'] },
    ]);
    const elsewhere = [{ folder: '/var/lib/iam', mount: '/mnt/nfs' }];
    const now = { ...facts({ ...root, freeKib: 0 }), linkedFolders: elsewhere };
    expect(diskFaultsOf({ now }, services, 0)).toMatchObject([{ services: ['flaredb'] }]);
  });

  it('are not blamed for data on another host', () => {
    const full = { ...root, freeKib: 0 };
    const now = { ...facts(full), remoteMounts: ['/var/lib/iam'] };
    expect(diskFaultsOf({ now }, services, 0)).toMatchObject([{ services: ['flaredb'] }]);
  });

  it('are full when what is left is of no use, and say nothing when the facts are old', () => {
    const large = { ...data, sizeKib: 40_000_000 };
    expect(faults(root, { ...large, freeKib: 100 })).toEqual([['full', '/srv/data', ['flaredb']]]);
    expect(faults(root, { ...large, freeKib: 100_000 })).toEqual([]);
    // As left on a btrfs that refuses to write.
    const small = { ...data, sizeKib: 131_072 };
    expect(faults(root, { ...small, freeKib: 1500 })).toEqual([['full', '/srv/data', ['flaredb']]]);
    expect(faults(root, { ...small, freeKib: 8000 })).toEqual([]);
    const full = { now: facts(root, { ...data, freeKib: 0 }) };
    expect(diskFaultsOf(full, services, 240_000)).toHaveLength(1);
    expect(diskFaultsOf(full, services, 360_000)).toEqual([]);
  });

  it('are expected to be full by the slope of the last minutes, without a gap until they are', () => {
    const minute = 60_000;
    const told: string[] = [];
    let readings = withReading(undefined, facts(root, data));
    for (let at = 1; at <= 100; at += 1) {
      const now = { atMs: at * minute, fileSystems: [root, { ...data, freeKib: 500 - 5 * at }] };
      readings = withReading(readings, now);
      const [fault] = diskFaultsOf(readings, services, now.atMs);
      told.push(fault?.kind === 'filling' ? formatAge(fault.ms ?? 0) : (fault?.kind ?? 'well'));
    }
    expect(told.filter((text, at) => text !== told[at - 1])).toEqual([
      ...['well', '1 h', '50 min', '40 min', '30 min', '20 min', '10 min', 'full'],
    ]);
  });
});

describe('a disk that was mounted read-only', () => {
  const chosen: FileSystem = { ...root, isReadOnly: true, isChosen: true };
  const wellOn = (fileSystem: FileSystem): World => {
    const world = rounds(worldOf(3), 3);
    const host = { ...facts(fileSystem), atMs: world.nowMs };
    return seen(world, [{ kind: 'host', node: 'node02', host }]);
  };
  const stateOf = (world: World) => judged(world).nodes.get('node02');

  it('is no fault while all services work, unlike one that an error has made read-only', () => {
    expect(stateOf(wellOn(chosen))).toMatchObject({ verdict: 'ok', hostFaults: [] });
    expect(stateOf(wellOn({ ...root, isReadOnly: true }))).toMatchObject({ verdict: 'degraded' });
  });

  it('is the reason of a service that fails on it', () => {
    const down = rounds(wellOn(chosen), 3, silentOn('iam@node02'));
    const failed = unit('iam', { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1 });
    expect(reasonText(instanceIn(looked(down, 'node02', [failed]), 'iam@node02').reason)).toBe(
      '/ is read-only',
    );
  });
});

describe('a full disk below a program that goes on running', () => {
  it('is the reason of its wrong answers, and no restart is proposed', () => {
    const full: FileSystem = { ...root, mounts: ['/var/lib/iam'], freeKib: 0 };
    const running = looked(rounds(worldOf(3), 3), 'node02', [unit('iam')]);
    const host = { ...facts(root, full), atMs: running.nowMs };
    const world = rounds(seen(running, [{ kind: 'host', node: 'node02', host }]), 3, (target, atMs) =>
      target.service === 'iam' && target.node === 'node02'
        ? sick(atMs, { status: 'start failed' })
        : undefined,
    );
    const cluster = judged(world);
    expect(cluster.headline.sentence).toBe(degradedSentence('IAM', 'node02', '/var/lib/iam is full'));
    expect(nextSteps(cluster).map(({ message }) => message)).toEqual(['free space on /var/lib/iam: node02']);
  });

  const filled = (mount: string, answers?: Answers, more: Partial<FileSystem> = { freeKib: 0 }) => {
    const world = rounds(worldOf(3), 3);
    const fileSystems = [...(mount === '/' ? [] : [root]), { ...root, mounts: [mount], ...more }];
    const host = { atMs: world.nowMs, fileSystems };
    return judged(rounds(seen(world, [{ kind: 'host', node: 'node02', host }]), 3, answers));
  };

  it.each([
    ['/var/lib/iam', { freeKib: 0 }, 'iam on node02 · /var/lib/iam is full', 1],
    ['/var/lib/iam', { isReadOnly: true }, 'iam on node02 · /var/lib/iam is read-only', 1],
    ['/', { freeInodes: 0 }, 'node02 · / has no inodes left', 9],
    ['/var/lib/ldap', { freeKib: 0 }, 'node02 · /var/lib/ldap is full', 0],
  ] as const)('is one cause while all checks pass: %s, %j', (mount, more, line, degraded) => {
    const cluster = filled(mount, undefined, more);
    expect(cluster).toMatchObject({ verdict: 'degraded', counts: { degraded }, causes: [{ kind: 'disk' }] });
    expect(cluster.headline.cause?.slice(0, line.length)).toBe(line);
    expect(cluster.headline.users).not.toMatch(pattern`${NO_USER_IMPACT}`);
    expect(nextSteps(cluster).map(({ action }) => action)).toEqual([undefined]);
  });

  it('explains the wrong answers of what needs the service', () => {
    const { causes } = filled('/var/lib/flaredb', ({ instance }, atMs) =>
      instance === 'iam@node02' ? sick(atMs, { status: 'unhealthy' }) : undefined,
    );
    expect(causes).toMatchObject([{ where: 'flaredb on node02', explains: ['iam@node02'] }]);
  });

  it.each(['/sys/firmware/efi/efivars', '/run/user/1000'])('is no matter at %s', (mount) => {
    expect(filled(mount).verdict).toBe('ok');
  });
});

describe('the memory of a node', () => {
  it.each([
    ['nearly gone', 1, undefined, 1],
    ['low, and everything waits for it', 8, 60, 1],
    ['low, but nothing waits for it', 8, 3, 0],
    ['free, while one service waits at a limit of its own', 50, 90, 0],
  ])('is %s', (_, available, memory, count) => {
    const now = {
      ...facts(),
      memoryKib: { total: 100, available },
      ...(memory !== undefined && { pressure: { memory } }),
    };
    expect(memoryFaultsOf(withReading(undefined, now), 0)).toHaveLength(count);
    expect(memoryFaultsOf(withReading(undefined, now), 360_000)).toEqual([]);
  });

  it('is no fault beside the cache of ZFS, while nothing waits for it', () => {
    const now = { ...facts(), memoryKib: { total: 134_217_728, available: 2_300_000 } };
    expect(memoryFaultsOf(withReading(undefined, now), 0)).toEqual([]);
    expect(memoryFaultsOf(withReading(undefined, { ...now, pressure: { memory: 60 } }), 0)).toHaveLength(1);
  });

  it('is no fault where it is not known', () => {
    expect(memoryFaultsOf(withReading(undefined, facts()), 0)).toEqual([]);
  });
});

describe('a lack of memory or processors', () => {
  /** What is found after each answer. */
  const told = (pressures: readonly number[], find: (readings: HostHistory) => boolean, available = 8) => {
    let readings: HostHistory | undefined;
    return pressures.map((percent) => {
      const pressure = { cpu: percent, memory: percent };
      readings = withReading(readings, { ...facts(), memoryKib: { total: 100, available }, pressure });
      return find(readings);
    });
  };

  it('does not come and go while the node is near a limit, and ends when it is clearly over', () => {
    const busy = (readings: HostHistory) => isOverloaded(readings, 0);
    expect(told([80, 91, 88, 95, 75, 91, 30, 80], busy)).toEqual([
      false,
      true,
      true,
      true,
      true,
      true,
      false,
      false,
    ]);
    const full = (readings: HostHistory) => memoryFaultsOf(readings, 0).length > 0;
    expect(told([35, 41, 38, 35, 45, 10, 38], full)).toEqual([false, true, true, true, true, false, false]);
  });

  it('is judged anew after the node has been silent for long', () => {
    const at = (atMs: number, cpu: number) => ({ ...facts(), atMs, pressure: { cpu } });
    const busy = withReading(undefined, at(0, 95));
    expect(isOverloaded(withReading(busy, at(30_000, 80)), 30_000)).toBe(true);
    expect(isOverloaded(withReading(busy, at(3_600_000, 80)), 3_600_000)).toBe(false);
  });
});

describe('the clock of a node', () => {
  /** The faults of each node, in seconds; `offsets` are in seconds, too. */
  const wrong = (...offsets: readonly (number | undefined)[]) => {
    const hosts = offsets.map((seconds) => ({
      now: { ...facts(), ...(seconds !== undefined && { clockMs: seconds * 1000 }) },
    }));
    const common = commonClockMs(hosts, 0);
    return hosts.map((host) => clockFaultsOf(host, common, 0).map(({ ms }) => ms / 1000)[0]);
  };

  it.each([
    ['differs from 5 s on', [0, 4, 5, -60], [undefined, undefined, 5, -60]],
    ['is compared with this host if there is no other', [60], [60]],
    ['is right if all nodes agree: then this host is wrong', [60, 61, 60], [undefined, undefined, undefined]],
    [
      'is judged among nodes that all differ from this host',
      [60, 60, 60, 0],
      [undefined, undefined, undefined, -60],
    ],
    ['is no matter where the node did not tell it', [undefined, 0, 30], [undefined, undefined, 30]],
  ])('%s', (_, offsets, faults) => {
    expect(wrong(...offsets)).toEqual(faults);
  });
});

describe('a nearly full file system', () => {
  const clusterWith = (more: Partial<FileSystem>) => {
    const world = rounds(worldOf(3), 3);
    const tmpfs = { mounts: ['/tmp'], sizeKib: 100_000, freeKib: 5000, ...more };
    return judged(
      seen(world, [{ kind: 'host', node: 'node02', host: { ...facts(root, tmpfs), atMs: world.nowMs } }]),
    );
  };

  it.each(['/tmp', '/run', '/dev/shm', '/var/lib/iam'])('is a warning, and no outage: %s', (mount) => {
    const { headline, causes, counts } = clusterWith({ mounts: [mount] });
    expect(headline).toMatchObject({
      verdict: 'degraded',
      sentence: `${mount} is nearly full on node02.`,
      remedy: `free space in ${mount} on node02`,
    });
    expect([causes, counts.degraded]).toEqual([[], 0]);
  });

  it.each<[string, Partial<FileSystem>]>([
    ['has more than a tenth free', { freeKib: 10_001 }],
    ['has gigabytes free', { sizeKib: 1e9, freeKib: 5e7 }],
    ['is read-only', { isReadOnly: true, isChosen: true }],
    ['belongs to a login', { mounts: ['/run/user/1000'] }],
    ['is already reported as full', { freeKib: 0 }],
  ])('is not reported if it %s', (_, more) => {
    expect(clusterWith(more).findings.map(({ kind }) => kind)).not.toContain('nearly-full');
  });
});
