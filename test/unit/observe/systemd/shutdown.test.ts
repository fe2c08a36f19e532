import { existsSync, readFileSync, statSync } from 'node:fs';
import { expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { Plan } from '../../../../src/model/action.ts';
import { shutdownCollector } from '../../../../src/observe/host/shutdown.ts';
import { nodeCollectors } from '../../../../src/observe/poll/node-collector.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { IDLE_NODE, inventoryOf, topology } from '../../act/world.ts';

const plans = [{} as Plan];
const PROC = '/proc/locks,22,4026532020';
const IDLE = {
  inhibitors: 'a(ssssuu) 0',
  files: `${PROC}\n/var/lib/dpkg/lock,65025,1311`,
  locks: '',
  memory: '',
  units: 'systemd-logind.service loaded active running User Login Management',
  properties: 'Type=simple\nTransient=no',
  stderr: '',
  bootId: 'another',
};

const read = (changes: Partial<typeof IDLE>) => {
  const { properties, stderr, bootId, ...parts } = { ...IDLE, ...changes };
  const listing = Object.entries({ ...parts, end: '' }).map(([name, text]) => `plasmatop:${name}\n${text}\n`);
  const runLine = async (line: string) => {
    const units = line.split(' -- ')[1]?.split(' ');
    const stdout = units?.map((unit) => properties && `Id=${unit}\n${properties}\n\n`) ?? listing;
    return { ok: true, exitCode: 0, stdout: stdout.join(''), stderr };
  };
  return collectorOn(shutdownCollector, { runLine })({ plans, snapshot: { atMs: 0, units: [], bootId } });
};

const lock = (file: string, kind = 'WRITE') => `1: POSIX  ADVISORY  ${kind} 712 ${file} 0 EOF`;
const running = (...units: readonly string[]) =>
  units.map((unit) => `${unit} loaded active running x`).join('\n');

it.each<[string, Partial<typeof IDLE>, object]>([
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
  ['a node without logind', { inhibitors: '', units: running('cron.service') }, {}],
  [
    'a systemd that does not answer',
    { inhibitors: '', units: '' },
    { inhibitors: undefined, jobs: undefined },
  ],
  ['the lock of dpkg', { locks: lock('fe:01:1311') }, { packageManagers: ['dpkg'] }],
  ['the same inode on other disks', { locks: `${lock('fe:02:1311')}\n${lock('00:01:1311')}` }, {}],
  ['a read lock', { locks: lock('fe:01:1311', 'READ') }, {}],
  [
    'the lock of rpm on btrfs',
    { files: `${PROC}\n/var/lib/rpm/.rpm.lock,35,9`, locks: lock('00:1f:9') },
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
      units: running('session-1.scope', 'dbus-:1.2-org.x@0.service', 'run-r1.scope'),
      properties: 'Transient=yes',
    },
    { jobs: ['run-r1.scope'] },
  ],
  ['a unit that cannot be shown', { properties: '' }, { jobs: undefined }],
])('reads %s', async (_, answer, facts) => {
  expect(await read(answer)).toEqual({ ...IDLE_NODE, memoryFolders: [], ...facts });
});

const BOOT_ID = '/proc/sys/kernel/random/boot_id';

it.runIf(existsSync(BOOT_ID))(
  'does not take another container with our boot ID for the own host',
  async () => {
    const bootId = readFileSync(BOOT_ID, 'utf8').trim();
    const isOwn = async (inode: number) =>
      (await read({ bootId, files: `/proc/self/ns/pid,4,${inode}` }))?.isConsoleHost;
    expect(await isOwn(statSync('/proc/self/ns/pid').ino)).toBe(true);
    expect(await isOwn(1)).toBe(false);
  },
);

it('replaces the last answer while ssh is down', async () => {
  const link = {
    state: () => ({ state: 'connecting' }),
    spareChannels: () => 1,
    runLine: async () => ({ ok: false }),
  };
  const config = { topology, inventory: inventoryOf(1), ssh: { sudo: false } };
  const [node] = nodeCollectors(config, () => link as never, { optInCollectors: [], clock: systemClock });
  const collector = node?.collectors.find(({ name }) => name === 'shutdown');
  expect(await collector?.collect(new AbortController().signal, { plans })).toEqual({
    kind: 'shutdown',
    node: 'node01',
    response: { isConsoleHost: false },
  });
});
