/** Tests services that fail because of their lab host: the data disk is not writable, or the port is in use. */

import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import type { ProcessSession } from '../../e2e/driver.ts';
import { paletteKeys } from '../../helpers/keys.ts';
import { downSentence, pattern, readLogStep } from '../../helpers/screen-text.ts';
import { addDropIn, HEALTHY_HEADLINE, operatorHost, sh } from '../hosts.ts';
import { labDirectory } from '../script.ts';

const node = 'node02';

/** Opens the next steps, and returns the full text of the first one. */
const firstStep = async (session: ProcessSession): Promise<string | undefined> => {
  await session.press(...paletteKeys('next steps'));
  const text = await session.until(/❯1 [\s\S]*^ +why /m);
  return /^ (\S.*?) *\n +why /m.exec(text)?.[1];
};

const dataFolder = '/var/lib/plasmavmc';
const diskImage = '/var/lib/lab/disk';
/** The target of a symlink that replaces the data folder. */
const symlinkTarget = '/srv/elsewhere';
const diskFaults = [
  {
    mount: symlinkTarget,
    fault: 'has no inodes left',
    faultScript: `rm -r ${dataFolder}; mkdir -p ${symlinkTarget}; mount -t tmpfs -o nr_inodes=3 tmpfs ${symlinkTarget}
      touch ${symlinkTarget}/small1 ${symlinkTarget}/small2; ln -s ${symlinkTarget} ${dataFolder}`,
    remedy: `delete small files in ${symlinkTarget}`,
    repairScript: `rm ${symlinkTarget}/small?`,
  },
  {
    mount: dataFolder,
    fault: 'has no inodes left',
    // The folder itself uses one inode.
    faultScript: `mount -t tmpfs -o nr_inodes=3 tmpfs ${dataFolder}; touch ${dataFolder}/small1 ${dataFolder}/small2`,
    remedy: `delete small files in ${dataFolder}`,
    repairScript: `rm ${dataFolder}/small?`,
  },
  {
    mount: dataFolder,
    fault: 'is read-only',
    // A container has no loop devices of its own.
    faultScript: `[ -e /dev/loop-control ] || mknod /dev/loop-control c 10 237
      for i in $(seq 0 15); do [ -e /dev/loop$i ] || mknod /dev/loop$i b 7 $i; done
      mount -o loop ${diskImage} ${dataFolder}; mount -o remount,ro ${dataFolder}`,
    remedy: `make ${dataFolder} writable (dmesg, fsck)`,
    repairScript: `mount -o remount,rw ${dataFolder}`,
  },
] as const;

describe('a service that cannot start', () => {
  it.each(diskFaults)(
    'a service that cannot write its data is reported with the disk fault, and recovers after the advised repair: $mount $fault',
    async ({ mount, fault, faultScript, remedy, repairScript }) => {
      // The lab hosts have no mkfs.
      await execa('mkfs.ext4', ['-q', join(labDirectory(), 'nodes', node, 'merged', diskImage), '4M']);
      await addDropIn(node, 'plasmavmc', `[Service]\nExecStartPre=touch ${dataFolder}/lock`);
      await sh(node, `mkdir -p ${dataFolder}; ${faultScript}; systemctl restart --no-block plasmavmc`);
      const session = await operatorHost().open(80, 24);
      await session.until(pattern`${downSentence('PlasmaVMC', 'node02', `${mount} ${fault}`)}`);
      expect(await firstStep(session)).toBe(`${remedy}: plasmavmc on node02`);
      await sh(
        node,
        `${repairScript}; systemctl reset-failed plasmavmc; systemctl restart --no-block plasmavmc`,
      );
      await session.until(HEALTHY_HEADLINE);
    },
  );

  it('the console names an ExecStartPre command that fails without output', async () => {
    await addDropIn(node, 'plasmavmc', '[Service]\nExecStartPre=false');
    await sh(node, 'systemctl restart --no-block plasmavmc');
    const session = await operatorHost().open(80, 24);
    await session.until(/ExecStartPre=false: exit 1/);
  });

  it('a service whose port is held by another process is reported with that conflict, and recovers once the port is free', async () => {
    await sh(
      node,
      `systemctl stop fiberlb; systemd-run --unit=squatter python3 -m http.server 9092
      until ss -ltn | grep -q :9092; do sleep .1; done
      systemctl restart --no-block fiberlb`,
    );
    const session = await operatorHost().open(80, 24);
    await session.until(/maybe +another process uses its port|held by squatter/);
    expect(await firstStep(session)).toMatch(
      pattern`^(?:${readLogStep('fiberlb on node02')}|free port 9092 on node02)`,
    );
    await sh(
      node,
      'systemctl stop squatter; systemctl reset-failed fiberlb; systemctl restart --no-block fiberlb',
    );
    await session.until(HEALTHY_HEADLINE);
  });
});
