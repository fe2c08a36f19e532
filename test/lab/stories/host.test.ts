/** Tests services that fail because their host denies them something: a disk that takes their data, or their port. */

import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import type { ProcessSession } from '../../e2e/driver.ts';
import { palette } from '../../helpers/keys.ts';
import { downSentence, pattern, readLogStep } from '../../helpers/screen-text.ts';
import { desk, dropIn, healthy, sh } from '../hosts.ts';
import { labDirectory } from '../script.ts';

const node = 'node02';

/** The first step of the view that lists them, in full. */
const firstStep = async (session: ProcessSession): Promise<string | undefined> => {
  await session.press(...palette('next steps'));
  const text = await session.until(/❯1 [\s\S]*^ +why /m);
  return /^ (\S.*?) *\n +why /m.exec(text)?.[1];
};

const folder = '/var/lib/plasmavmc';
const disk = '/var/lib/lab/disk';
/** Where a link leads the data. */
const elsewhere = '/srv/elsewhere';
const disks = [
  {
    mount: elsewhere,
    fault: 'has no inodes left',
    make: `rm -r ${folder}; mkdir -p ${elsewhere}; mount -t tmpfs -o nr_inodes=3 tmpfs ${elsewhere}
      touch ${elsewhere}/small1 ${elsewhere}/small2; ln -s ${elsewhere} ${folder}`,
    remedy: `delete small files on ${elsewhere}`,
    fix: `rm ${elsewhere}/small?`,
  },
  {
    mount: folder,
    fault: 'has no inodes left',
    // The folder itself takes one.
    make: `mount -t tmpfs -o nr_inodes=3 tmpfs ${folder}; touch ${folder}/small1 ${folder}/small2`,
    remedy: `delete small files on ${folder}`,
    fix: `rm ${folder}/small?`,
  },
  {
    mount: folder,
    fault: 'is read-only',
    // A container has no loop devices of its own.
    make: `[ -e /dev/loop-control ] || mknod /dev/loop-control c 10 237
      for i in $(seq 0 15); do [ -e /dev/loop$i ] || mknod /dev/loop$i b 7 $i; done
      mount -o loop ${disk} ${folder}; mount -o remount,ro ${folder}`,
    remedy: `make ${folder} writable (dmesg, fsck)`,
    fix: `mount -o remount,rw ${folder}`,
  },
] as const;

describe('a service is down', () => {
  it.each(disks)(
    'because $mount, with its data, $fault, until the first step is done',
    async ({ mount, fault, make, remedy, fix }) => {
      // The hosts have no program for that.
      await execa('mkfs.ext4', ['-q', join(labDirectory(), 'nodes', node, 'merged', disk), '4M']);
      await dropIn(node, 'plasmavmc', `[Service]\nExecStartPre=touch ${folder}/lock`);
      await sh(node, `mkdir -p ${folder}; ${make}; systemctl restart --no-block plasmavmc`);
      const session = await desk().open(80, 24);
      await session.until(pattern`${downSentence('PlasmaVMC', 'node02', `${mount} ${fault}`)}`);
      expect(await firstStep(session)).toBe(`${remedy}: plasmavmc on node02`);
      await sh(node, `${fix}; systemctl reset-failed plasmavmc; systemctl restart --no-block plasmavmc`);
      await session.until(healthy);
    },
  );

  it('because a command before it fails, which says nothing itself', async () => {
    await dropIn(node, 'plasmavmc', '[Service]\nExecStartPre=false');
    await sh(node, 'systemctl restart --no-block plasmavmc');
    const session = await desk().open(80, 24);
    await session.until(/ExecStartPre=false: exit 1/);
  });

  it('because another process uses its port, until that process has ended', async () => {
    await sh(
      node,
      `systemctl stop fiberlb; systemd-run --unit=squatter python3 -m http.server 9092
      until ss -ltn | grep -q :9092; do sleep .1; done
      systemctl restart --no-block fiberlb`,
    );
    const session = await desk().open(80, 24);
    await session.until(/maybe +another process uses its port|held by squatter/);
    expect(await firstStep(session)).toMatch(
      pattern`^(?:${readLogStep('fiberlb on node02')}|free port 9092 on node02)`,
    );
    await sh(
      node,
      'systemctl stop squatter; systemctl reset-failed fiberlb; systemctl restart --no-block fiberlb',
    );
    await session.until(healthy);
  });
});
