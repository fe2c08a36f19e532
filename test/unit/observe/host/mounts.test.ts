/** Tests the way from a node's answers about its mounts to the findings. The answers are those of Debian 13. */

import { expect, it } from 'vitest';
import { statusSchema } from '../../../../scripts/status-schema.ts';
import { statusJson } from '../../../../src/commands/status/json.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { hostCollector } from '../../../../src/observe/host/host-collector.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { afterPolls, evaluateWorld, withObservations, worldWithNodes } from '../../diagnose/world.ts';

const SSHFS =
  '2530 740 0:249 / /mnt/a\\040b rw,nosuid,nodev - fuse.sshfs nas:/srv rw,user_id=0,group_id=0,allow_other';
const NFS = '41 28 0:52 / /net/share rw,relatime shared:3 - nfs4 10.0.0.9:/share rw,vers=4.2,hard';
const autofs = (timeout: number): string =>
  `40 28 0:51 / /net rw - autofs auto.net rw,fd=7,timeout=${timeout},indirect`;
const dataDisk = (mode: string): string =>
  `31 28 254:17 / /srv/data ${mode},relatime - ext4 /dev/vdb1 ${mode}`;
const DATA_USAGE = '/dev/vdb1 10255636 9000000 655360 655000 1255636 /srv/data';

/** The lines of each part of the answer, and the errors of `df`. */
type Answer = Partial<
  Record<'disks' | 'folders' | 'mounts' | 'fstab' | 'optional' | 'errors', readonly string[]>
>;

/** Returns a function that reads node02 once more, and resolves with the evaluation and the commands that it took. */
const watchNode = (systemState = 'running') => {
  const world = afterPolls(worldWithNodes(3), 3);
  let answer: Answer = {};
  const sent: string[] = [];
  const runLine = async (line: string) => {
    sent.push(line);
    const disks = ['/dev/vda1 41151808 28311552 2621440 2498112 12840256 /', ...(answer.disks ?? [])];
    const parts: Record<string, readonly string[]> = { ...answer, disks };
    const stdout = [...line.matchAll(/plasmatop:(\w+)/gu)].flatMap(([marker, name = '']) => [
      marker,
      ...(parts[name] ?? []),
    ]);
    return { ok: true, exitCode: 0, stdout: stdout.join('\n'), stderr: (answer.errors ?? []).join('\n') };
  };
  const run = async () => ({ ok: true, exitCode: 0, stdout: 'ps\n', stderr: '' });
  const collect = collectorOn(
    hostCollector,
    { run, runLine },
    {
      node: { name: 'node02', services: [] } as never,
      snapshot: { atMs: 0, units: [], systemState },
      clock: { ...systemClock, now: () => world.nowMs },
    },
  );
  return async (next: Answer) => {
    answer = next;
    sent.length = 0;
    const result = await collect();
    const cluster = evaluateWorld(withObservations(world, result?.kind === 'host' ? [result] : []));
    statusSchema.parse(JSON.parse(statusJson(cluster)));
    return { causes: cluster.causes.map(({ summary }) => summary), cluster, sent };
  };
};

it.each(['Transport endpoint is not connected', 'Stale file handle', 'Input/output error', 'Host is down'])(
  'a mount that fails with "%s" is a cause at the first reading, and none after its repair',
  async (error) => {
    const read = watchNode();
    const { causes, cluster } = await read({ mounts: [SSHFS], errors: [`df: '/mnt/a b': ${error}`] });
    expect(causes).toEqual([`The mount /mnt/a b is broken on node02: ${error}.`]);
    expect(cluster.headline.verdict).toBe('degraded');
    expect((await read({ mounts: [SSHFS] })).causes).toEqual([]);
  },
);

it('a mount that the account may not enter is no fault', async () => {
  const { cluster } = await watchNode()({ mounts: [NFS], errors: ['df: /net/share: Permission denied'] });
  expect(cluster.nodes.get('node02')?.hostFaults).toEqual([]);
});

it('a node with only local disks needs one command, and its /etc/fstab is not read each time', async () => {
  const read = watchNode();
  const answer = { disks: [DATA_USAGE], mounts: [dataDisk('rw')], fstab: ['/srv/data/ ext4 ', 'none swap '] };
  expect((await read(answer)).sent).toEqual([expect.stringContaining('--fstab')]);
  expect((await read(answer)).sent).toEqual([expect.not.stringMatching(/--fstab|-Pk/u)]);
});

it('a mount is not accessed if that would keep it from expiring', async () => {
  expect((await watchNode()({ mounts: [autofs(300), NFS] })).sent.join()).not.toContain('/net/share');
  expect((await watchNode()({ mounts: [autofs(0), NFS] })).sent.join()).toContain('df -Pk -- /net/share');
});

const UNMOUNTED = '/srv/data is not mounted on node02, although /etc/fstab lists it.';
const FSTAB = ['/srv/data ext4 '];

it('an entry of /etc/fstab that is not mounted is a cause until it is removed, but not during a boot', async () => {
  const read = watchNode();
  expect((await read({ fstab: FSTAB })).causes).toEqual([UNMOUNTED]);
  expect((await read({})).causes).toEqual([]);
  expect((await watchNode('starting')({ fstab: FSTAB })).causes).toEqual([]);
});

it('an entry whose path is a symbolic link to its mount is no fault', async () => {
  const answer = {
    fstab: ['/data ext4 '],
    disks: [DATA_USAGE],
    mounts: [dataDisk('rw')],
    folders: ['/data /srv/data'],
  };
  expect((await watchNode()(answer)).cluster.nodes.get('node02')?.hostFaults).toEqual([]);
});

it('a missing entry with nofail is only a notice, unless it was seen mounted', async () => {
  const read = watchNode();
  const absent = { fstab: FSTAB, optional: FSTAB };
  expect((await read(absent)).cluster.findings).toMatchObject([{ kind: 'host-problem', role: 'notice' }]);
  await read({ ...absent, disks: [DATA_USAGE], mounts: [dataDisk('rw')] });
  expect((await read(absent)).causes).toEqual([UNMOUNTED]);
});

it('a read-only mount is a cause if /etc/fstab wants it to be writable', async () => {
  const answer = { disks: [DATA_USAGE], mounts: [dataDisk('ro')] };
  expect((await watchNode()({ ...answer, fstab: FSTAB })).causes).toEqual([
    '/srv/data is read-only on node02.',
  ]);
  expect((await watchNode()({ ...answer, fstab: ['/srv/data ext4 ro'] })).causes).toEqual([]);
});
