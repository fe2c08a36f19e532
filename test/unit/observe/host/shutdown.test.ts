/**
 * Tests the collector that finds what a reboot would interrupt: logind inhibitors, package manager locks and running
 * jobs. A fact that cannot be determined is undefined.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { Plan } from '../../../../src/model/action.ts';
import { shutdownCollector } from '../../../../src/observe/host/shutdown.ts';
import { nodeCollectors } from '../../../../src/observe/poll/node-collector.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { IDLE_NODE, inventoryOf, topology } from '../../act/world.ts';

const plans = [{} as Plan];
const PROC_LOCKS_STAT = '/proc/locks,22,4026532020';
/**
 * The command outputs of an idle node. `files` has lines of `path,device,inode`, and `inhibitors` comes from busctl.
 */
const IDLE_OUTPUTS = {
  inhibitors: 'a(ssssuu) 0',
  files: `${PROC_LOCKS_STAT}\n/var/lib/dpkg/lock,65025,1311`,
  locks: '',
  folders: '',
  mounts: '',
  tmpRules: '',
  tmpFiles: '',
  units: 'systemd-logind.service loaded active running User Login Management',
  properties: 'Type=simple\nTransient=no',
  stderr: '',
  bootId: 'another',
};

/** Runs the collector on a fake node whose outputs differ from those of an idle node by `changes`. */
const collectWith = (changes: Partial<typeof IDLE_OUTPUTS>) => {
  const { properties, stderr, bootId, ...parts } = { ...IDLE_OUTPUTS, ...changes };
  const listing = Object.entries({ ...parts, end: '' }).map(([name, text]) => `plasmatop:${name}\n${text}\n`);
  const runLine = async (line: string) => {
    const units = line.split(' -- ')[1]?.split(' ');
    const stdout = units?.map((unit) => properties && `Id=${unit}\n${properties}\n\n`) ?? listing;
    return { ok: true, exitCode: 0, stdout: stdout.join(''), stderr };
  };
  return collectorOn(shutdownCollector, { runLine })({ plans, snapshot: { atMs: 0, units: [], bootId } });
};

/** A line of /proc/locks for the file `major:minor:inode`. */
const lockLine = (file: string, kind = 'WRITE') => `1: POSIX  ADVISORY  ${kind} 712 ${file} 0 EOF`;
const runningUnitLines = (...units: readonly string[]) =>
  units.map((unit) => `${unit} loaded active running x`).join('\n');

it.each<[string, Partial<typeof IDLE_OUTPUTS>, object]>([
  ['an idle node', {}, {}],
  [
    'inhibitors that do not block a shutdown',
    { inhibitors: 'a(ssssuu) 2 "sleep" "a" "b" "block" 0 1 "shutdown" "a" "b" "delay" 0 2' },
    {},
  ],
  [
    'a weak inhibitor with quotes',
    { inhibitors: String.raw`a(ssssuu) 1 "shutdown" "a\" \"b" "f\303\274r" "block-weak" 0 1` },
    { inhibitors: [{ who: 'a" "b', why: 'für' }] },
  ],
  [
    'an inhibitor that is not understood',
    { inhibitors: 'a(ssssuu) 1 "shutdown"' },
    { inhibitors: undefined },
  ],
  ['a logind that does not answer', { inhibitors: '' }, { inhibitors: undefined }],
  ['a node without logind', { inhibitors: '', units: runningUnitLines('cron.service') }, {}],
  [
    'a systemd that does not answer',
    { inhibitors: '', units: '' },
    { inhibitors: undefined, jobs: undefined, unwatched: undefined },
  ],
  ['the lock of dpkg', { locks: lockLine('fe:01:1311') }, { packageManagers: ['dpkg'] }],
  ['the same inode on other disks', { locks: `${lockLine('fe:02:1311')}\n${lockLine('00:01:1311')}` }, {}],
  ['a read lock', { locks: lockLine('fe:01:1311', 'READ') }, {}],
  [
    'the lock of rpm on btrfs',
    { files: `${PROC_LOCKS_STAT}\n/var/lib/rpm/.rpm.lock,35,9`, locks: lockLine('00:1f:9') },
    { packageManagers: ['rpm'] },
  ],
  ['a stat that prints nothing', { files: '' }, { packageManagers: undefined }],
  ['hidden locks', { stderr: 'cat: /proc/locks: Permission denied' }, { packageManagers: undefined }],
  [
    'a oneshot that has ended',
    { units: 'setup.service loaded active exited x', properties: 'Type=oneshot' },
    {},
  ],
  [
    'transient units',
    {
      units: runningUnitLines('session-1.scope', 'dbus-:1.2-org.x@0.service', 'run-r1.scope'),
      properties: 'Transient=yes',
    },
    { jobs: ['run-r1.scope'] },
  ],
  [
    'a service that is not watched',
    { units: runningUnitLines('billing.service', 'chrony.service', 'getty@tty1.service') },
    { unwatched: { running: ['billing.service'], stopped: [] } },
  ],
  [
    'an enabled service that is not watched, and was stopped',
    {
      units: 'billing.service loaded inactive dead x',
      properties: 'Type=simple\nUnitFileState=enabled\nActiveExitTimestampMonotonic=5',
    },
    { unwatched: { running: [], stopped: ['billing.service'] } },
  ],
  ['a unit that cannot be shown', { properties: '' }, { jobs: undefined }],
])('reports the obstacles to a reboot, given %s', async (_, outputs, facts) => {
  expect(await collectWith(outputs)).toEqual({ ...IDLE_NODE, memoryFolders: [], ...facts });
});

const BOOT_ID = '/proc/sys/kernel/random/boot_id';

it.runIf(existsSync(BOOT_ID))(
  'does not mistake another container with the same boot ID for the local host',
  async () => {
    const bootId = readFileSync(BOOT_ID, 'utf8').trim();
    const isConsoleHost = async (inode: number) =>
      (await collectWith({ bootId, files: `/proc/self/ns/pid,4,${inode}` }))?.isConsoleHost;
    expect(await isConsoleHost(statSync('/proc/self/ns/pid').ino)).toBe(true);
    expect(await isConsoleHost(1)).toBe(false);
  },
);

it('returns an empty result instead of stale shutdown facts while ssh is down', async () => {
  const connection = {
    state: () => ({ state: 'connecting' }),
    spareChannels: () => 1,
    runLine: async () => ({ ok: false }),
  };
  const config = { topology, inventory: inventoryOf(1), ssh: { sudo: false } };
  const [node] = nodeCollectors(config, () => connection as never, {
    optInCollectors: [],
    clock: systemClock,
  });
  const collector = node?.collectors.find(({ name }) => name === 'shutdown');
  expect(await collector?.collect(new AbortController().signal, { plans })).toEqual({
    kind: 'shutdown',
    node: 'node01',
    response: { isConsoleHost: false },
  });
});
