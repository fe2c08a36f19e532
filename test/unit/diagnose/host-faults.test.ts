/**
 * Tests the faults of a host: full or read-only disks, lack of memory, CPU overload and clock skew. In the disk
 * tests, flaredb keeps its data on /srv/data, and iam on the root file system. Host facts expire after about five
 * minutes.
 */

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
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  instanceStateIn,
  makeUnit,
  refuseConnections,
  unhealthyResponse,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from './world.ts';

const services = builtinTopology().services.filter(({ name }) => name === 'flaredb' || name === 'iam');
const rootDisk: FileSystem = { mounts: ['/'], sizeKib: 1000, freeKib: 500, freeInodes: 10 };
const dataDisk: FileSystem = {
  mounts: ['/srv/data', '/var/lib/flaredb'],
  sizeKib: 1000,
  freeKib: 500,
  freeInodes: 10,
};
const hostFacts = (...fileSystems: readonly FileSystem[]): HostFacts => ({ atMs: 0, fileSystems });
/** Each disk fault as [kind, mount point, affected services]. */
const faults = (...fileSystems: readonly FileSystem[]) =>
  diskFaultsOf({ now: hostFacts(...fileSystems) }, services, 0).map(({ kind, mount, services: affected }) => [
    kind,
    mount,
    affected,
  ]);

describe('the disks of a node', () => {
  it('a node has no disk fault if its disks have free space or have not been read', () => {
    expect(faults(rootDisk, dataDisk)).toEqual([]);
    expect(faults()).toEqual([]);
    expect(diskFaultsOf(undefined, services, 0)).toEqual([]);
  });

  it('a full or read-only disk affects the services that store data there, including through a bind mount', () => {
    expect(faults(rootDisk, { ...dataDisk, freeKib: 0 })).toEqual([['full', '/srv/data', ['flaredb']]]);
    expect(faults({ ...rootDisk, freeInodes: 0 }, dataDisk)).toEqual([['no-inodes', '/', ['iam']]]);
    expect(faults(rootDisk, { ...dataDisk, isReadOnly: true })).toEqual([
      ['read-only', '/srv/data', ['flaredb']],
    ]);
  });

  it('a full disk without service data, such as an installation medium, is not a fault', () => {
    expect(
      faults(rootDisk, dataDisk, { mounts: ['/media/cd'], sizeKib: 700, freeKib: 0, isReadOnly: true }),
    ).toEqual([]);
  });

  it('a full shared location, such as /tmp or /var/log, is a fault', () => {
    const tmp = { mounts: ['/tmp'], sizeKib: 700, freeKib: 0 };
    const log = { mounts: ['/var/log'], sizeKib: 700, freeKib: 300, freeInodes: 0 };
    expect(faults(rootDisk, dataDisk, tmp, log)).toEqual([
      ['full', '/tmp', []],
      ['no-inodes', '/var/log', []],
    ]);
    expect(faults({ ...rootDisk, freeKib: 0 }, dataDisk)).toEqual([['full', '/', ['iam']]]);
  });

  it('a full disk affects a service whose data folder is a symlink to that disk', () => {
    const full = { mounts: ['/mnt/full'], sizeKib: 1000, freeKib: 0 };
    const linkedFolders = [{ folder: '/var/lib/iam', mount: '/mnt/full' }];
    expect(diskFaultsOf({ now: { ...hostFacts(rootDisk, full), linkedFolders } }, services, 0)).toMatchObject(
      [{ kind: 'full', mount: '/mnt/full', services: ['iam'] }],
    );
    const elsewhere = [{ folder: '/var/lib/iam', mount: '/mnt/nfs' }];
    const now = { ...hostFacts({ ...rootDisk, freeKib: 0 }), linkedFolders: elsewhere };
    expect(diskFaultsOf({ now }, services, 0)).toMatchObject([{ services: ['flaredb'] }]);
  });

  it('a full local disk does not affect a service whose data is on a remote mount', () => {
    const full = { ...rootDisk, freeKib: 0 };
    const now = { ...hostFacts(full), remoteMounts: ['/var/lib/iam'] };
    expect(diskFaultsOf({ now }, services, 0)).toMatchObject([{ services: ['flaredb'] }]);
  });

  it('a disk counts as full when its free space is unusably small, unless the reading is outdated', () => {
    const large = { ...dataDisk, sizeKib: 40_000_000 };
    expect(faults(rootDisk, { ...large, freeKib: 100 })).toEqual([['full', '/srv/data', ['flaredb']]]);
    expect(faults(rootDisk, { ...large, freeKib: 100_000 })).toEqual([]);
    // As left on a btrfs that refuses to write.
    const small = { ...dataDisk, sizeKib: 131_072 };
    expect(faults(rootDisk, { ...small, freeKib: 1500 })).toEqual([['full', '/srv/data', ['flaredb']]]);
    expect(faults(rootDisk, { ...small, freeKib: 8000 })).toEqual([]);
    const full = { now: hostFacts(rootDisk, { ...dataDisk, freeKib: 0 }) };
    expect(diskFaultsOf(full, services, 240_000)).toHaveLength(1);
    expect(diskFaultsOf(full, services, 360_000)).toEqual([]);
  });

  it('a disk that fills at a steady rate gets a forecast that counts down from "1 h" to "full" without gaps', () => {
    const minute = 60_000;
    const forecasts: string[] = [];
    let readings = withReading(undefined, hostFacts(rootDisk, dataDisk));
    for (let index = 1; index <= 100; index += 1) {
      const now = {
        atMs: index * minute,
        fileSystems: [rootDisk, { ...dataDisk, freeKib: 500 - 5 * index }],
      };
      readings = withReading(readings, now);
      const [fault] = diskFaultsOf(readings, services, now.atMs);
      forecasts.push(fault?.kind === 'filling' ? formatAge(fault.ms ?? 0) : (fault?.kind ?? 'healthy'));
    }
    expect(forecasts.filter((text, index) => text !== forecasts[index - 1])).toEqual([
      ...['healthy', '1 h', '50 min', '40 min', '30 min', '20 min', '10 min', 'full'],
    ]);
  });
});

describe('a disk that was mounted read-only', () => {
  const deliberatelyReadOnly: FileSystem = { ...rootDisk, isReadOnly: true, isDeliberate: true };
  const healthyWorldWithDisk = (fileSystem: FileSystem): World => {
    const world = afterPolls(worldWithNodes(3), 3);
    const host = { ...hostFacts(fileSystem), atMs: world.nowMs };
    return withObservations(world, [{ kind: 'host', node: 'node02', host }]);
  };
  const stateOf = (world: World) => evaluateWorld(world).nodes.get('node02');

  it('while all services work, a deliberately read-only disk is not a fault, but a disk made read-only by an error degrades its node', () => {
    expect(stateOf(healthyWorldWithDisk(deliberatelyReadOnly))).toMatchObject({
      verdict: 'ok',
      hostFaults: [],
    });
    expect(stateOf(healthyWorldWithDisk({ ...rootDisk, isReadOnly: true }))).toMatchObject({
      verdict: 'degraded',
    });
  });

  it('a deliberately read-only disk is given as the reason when a service on that disk fails', () => {
    const down = afterPolls(healthyWorldWithDisk(deliberatelyReadOnly), 3, refuseConnections('iam@node02'));
    const failed = makeUnit('iam', { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1 });
    expect(reasonText(instanceStateIn(withSnapshot(down, 'node02', [failed]), 'iam@node02').reason)).toBe(
      '/ is read-only',
    );
  });
});

describe('a full disk under a running service', () => {
  it('a full data disk is given as the reason for the 503 responses of a service, and no restart is proposed', () => {
    const full: FileSystem = { ...rootDisk, mounts: ['/var/lib/iam'], freeKib: 0 };
    const running = withSnapshot(afterPolls(worldWithNodes(3), 3), 'node02', [makeUnit('iam')]);
    const host = { ...hostFacts(rootDisk, full), atMs: running.nowMs };
    const world = afterPolls(
      withObservations(running, [{ kind: 'host', node: 'node02', host }]),
      3,
      (target, atMs) =>
        target.service === 'iam' && target.node === 'node02'
          ? unhealthyResponse(atMs, { status: 'start failed' })
          : undefined,
    );
    const cluster = evaluateWorld(world);
    expect(cluster.headline.sentence).toBe(degradedSentence('IAM', 'node02', '/var/lib/iam is full'));
    expect(nextSteps(cluster).map(({ message }) => message)).toEqual([
      'free up space in /var/lib/iam on node02',
    ]);
  });

  /** Evaluates three nodes, of which node02 has a file system at this mount point that is full by default. */
  const clusterWithDisk = (
    mount: string,
    responder?: CheckResponder,
    overrides: Partial<FileSystem> = { freeKib: 0 },
  ) => {
    const world = afterPolls(worldWithNodes(3), 3);
    const fileSystems = [
      ...(mount === '/' ? [] : [rootDisk]),
      { ...rootDisk, mounts: [mount], ...overrides },
    ];
    const host = { atMs: world.nowMs, fileSystems };
    return evaluateWorld(
      afterPolls(withObservations(world, [{ kind: 'host', node: 'node02', host }]), 3, responder),
    );
  };

  it.each([
    ['/var/lib/iam', { freeKib: 0 }, 'iam on node02 · /var/lib/iam is full', 1],
    ['/var/lib/iam', { isReadOnly: true }, 'iam on node02 · /var/lib/iam is read-only', 1],
    ['/', { freeInodes: 0 }, 'node02 · / has no inodes left', 9],
    ['/var/lib/ldap', { freeKib: 0 }, 'node02 · /var/lib/ldap is full', 0],
  ] as const)(
    'an unwritable disk degrades the cluster as a single cause, although all checks pass: %s, %j',
    (mount, overrides, line, degraded) => {
      const cluster = clusterWithDisk(mount, undefined, overrides);
      expect(cluster).toMatchObject({
        verdict: 'degraded',
        counts: { degraded },
        causes: [{ kind: 'disk-unwritable' }],
      });
      expect(cluster.headline.cause?.slice(0, line.length)).toBe(line);
      expect(cluster.headline.users).not.toMatch(pattern`${NO_USER_IMPACT}`);
      expect(nextSteps(cluster).map(({ action }) => action)).toEqual([undefined]);
    },
  );

  it('a full disk under a running service explains the 503 responses of a dependent service', () => {
    const { causes } = clusterWithDisk('/var/lib/flaredb', ({ instance }, atMs) =>
      instance === 'iam@node02' ? unhealthyResponse(atMs, { status: 'unhealthy' }) : undefined,
    );
    expect(causes).toMatchObject([{ where: 'flaredb on node02', explains: ['iam@node02'] }]);
  });

  it.each(['/sys/firmware/efi/efivars', '/run/user/1000'])(
    'a full virtual file system is not a fault: %s',
    (mount) => {
      expect(clusterWithDisk(mount).verdict).toBe('ok');
    },
  );
});

describe('the memory of a node', () => {
  it.each([
    ['a fault when 1 % is available', 1, undefined, 1],
    ['a fault when it is low and memory pressure is high', 8, 60, 1],
    ['not a fault when it is low without memory pressure', 8, 3, 0],
    ['not a fault when half is free, even under high memory pressure', 50, 90, 0],
  ])(
    'the memory of a node is evaluated by availability and pressure, and is %s',
    (_, available, memory, count) => {
      const now = {
        ...hostFacts(),
        memoryKib: { total: 100, available },
        ...(memory !== undefined && { pressure: { memory } }),
      };
      expect(memoryFaultsOf(withReading(undefined, now), 0)).toHaveLength(count);
      expect(memoryFaultsOf(withReading(undefined, now), 360_000)).toEqual([]);
    },
  );

  it('a node with 2 of 128 GiB available, as with a ZFS cache, has no memory fault unless there is memory pressure', () => {
    const now = { ...hostFacts(), memoryKib: { total: 134_217_728, available: 2_300_000 } };
    expect(memoryFaultsOf(withReading(undefined, now), 0)).toEqual([]);
    expect(memoryFaultsOf(withReading(undefined, { ...now, pressure: { memory: 60 } }), 0)).toHaveLength(1);
  });

  it('a node without memory data has no memory fault', () => {
    expect(memoryFaultsOf(withReading(undefined, hostFacts()), 0)).toEqual([]);
  });
});

describe('a memory or CPU overload', () => {
  /** Whether the fault is detected after each of these pressure readings, in percent. */
  const detectedAfterEach = (
    pressures: readonly number[],
    isDetected: (readings: HostHistory) => boolean,
    available = 8,
  ) => {
    let readings: HostHistory | undefined;
    return pressures.map((percent) => {
      const pressure = { cpu: percent, memory: percent };
      readings = withReading(readings, { ...hostFacts(), memoryKib: { total: 100, available }, pressure });
      return isDetected(readings);
    });
  };

  it('a memory or CPU overload does not flap near the threshold, and ends when the pressure is clearly lower', () => {
    const busy = (readings: HostHistory) => isOverloaded(readings, 0);
    expect(detectedAfterEach([80, 91, 88, 95, 75, 91, 30, 80], busy)).toEqual([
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
    expect(detectedAfterEach([35, 41, 38, 35, 45, 10, 38], full)).toEqual([
      false,
      true,
      true,
      true,
      true,
      false,
      false,
    ]);
  });

  it('a CPU overload continues if CPU pressure falls from 95 to 80 percent within 30 s, but ends if the two readings are an hour apart', () => {
    const cpuReading = (atMs: number, cpu: number) => ({ ...hostFacts(), atMs, pressure: { cpu } });
    const busy = withReading(undefined, cpuReading(0, 95));
    expect(isOverloaded(withReading(busy, cpuReading(30_000, 80)), 30_000)).toBe(true);
    expect(isOverloaded(withReading(busy, cpuReading(3_600_000, 80)), 3_600_000)).toBe(false);
  });
});

describe('the clock of a node', () => {
  /** The faults of each node, in seconds; `offsets` are in seconds, too. */
  const reportedSkews = (...offsets: readonly (number | undefined)[]) => {
    const hosts = offsets.map((seconds) => ({
      now: { ...hostFacts(), ...(seconds !== undefined && { clockMs: seconds * 1000 }) },
    }));
    const common = commonClockMs(hosts, 0);
    return hosts.map((host) => clockFaultsOf(host, common, 0).map(({ ms }) => ms / 1000)[0]);
  };

  it.each([
    ['is a fault from an offset of 5 s', [0, 4, 5, -60], [undefined, undefined, 5, -60]],
    ["is compared with the console's clock if there is only one node", [60], [60]],
    [
      'is not a fault if all nodes have the same offset from the console',
      [60, 61, 60],
      [undefined, undefined, undefined],
    ],
    [
      'is compared with the majority of nodes if they differ from the console',
      [60, 60, 60, 0],
      [undefined, undefined, undefined, -60],
    ],
    ['is not a fault if the node did not report it', [undefined, 0, 30], [undefined, undefined, 30]],
  ])('the clock of a node is checked for skew, and %s', (_, offsets, faults) => {
    expect(reportedSkews(...offsets)).toEqual(faults);
  });
});

describe('a nearly full file system', () => {
  const clusterWith = (overrides: Partial<FileSystem>) => {
    const world = afterPolls(worldWithNodes(3), 3);
    const tmpfs = { mounts: ['/tmp'], sizeKib: 100_000, freeKib: 5000, ...overrides };
    return evaluateWorld(
      withObservations(world, [
        { kind: 'host', node: 'node02', host: { ...hostFacts(rootDisk, tmpfs), atMs: world.nowMs } },
      ]),
    );
  };

  it.each(['/tmp', '/run', '/dev/shm', '/var/lib/iam'])(
    'a nearly full file system is a warning, not an outage: %s',
    (mount) => {
      const { headline, causes, counts } = clusterWith({ mounts: [mount] });
      expect(headline).toMatchObject({
        verdict: 'degraded',
        sentence: `${mount} is nearly full on node02.`,
        remedy: `free up space in ${mount} on node02`,
      });
      expect([causes, counts.degraded]).toEqual([[], 0]);
    },
  );

  it.each<[string, Partial<FileSystem>]>([
    ['has more than a tenth free', { freeKib: 10_001 }],
    ['has gigabytes free', { sizeKib: 1e9, freeKib: 5e7 }],
    ['is read-only', { isReadOnly: true, isDeliberate: true }],
    ['belongs to a login', { mounts: ['/run/user/1000'] }],
    ['is already reported as full', { freeKib: 0 }],
  ])(
    'no "nearly full" warning is given for a harmless or already reported file system: the file system %s',
    (_, overrides) => {
      expect(clusterWith(overrides).findings.map(({ kind }) => kind)).not.toContain('disk-nearly-full');
    },
  );
});
