/** Tests services that fail because their host denies them something: a disk that takes their data, or their port. */
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeEach, describe, expect, inject, it, onTestFinished } from 'vitest';
import type { ProcessSession } from '../../e2e/driver.ts';
import { calm, desk, healthy, onHost } from '../hosts.ts';
import { labDirectory } from '../script.ts';

const node = 'node02';
const sh = (script: string): Promise<string> => onHost(node, 'sh', '-c', script);

/** The first step of the view that lists them, in full. */
const firstStep = async (session: ProcessSession): Promise<string | undefined> => {
  session.press('N');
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
    make: `mv ${folder} ${folder}.before; mkdir -p ${elsewhere}; mount -t tmpfs -o nr_inodes=3 tmpfs ${elsewhere}
      touch ${elsewhere}/small1 ${elsewhere}/small2; ln -s ${elsewhere} ${folder}`,
    remedy: `delete small files on ${elsewhere}`,
    mend: `rm ${elsewhere}/small?`,
  },
  {
    mount: folder,
    fault: 'has no inodes left',
    // The folder itself takes one.
    make: `mount -t tmpfs -o nr_inodes=3 tmpfs ${folder}; touch ${folder}/small1 ${folder}/small2`,
    remedy: `delete small files on ${folder}`,
    mend: `rm ${folder}/small?`,
  },
  {
    mount: folder,
    fault: 'is read-only',
    // A container has no loop devices of its own.
    make: `[ -e /dev/loop-control ] || mknod /dev/loop-control c 10 237
      for i in $(seq 0 15); do [ -e /dev/loop$i ] || mknod /dev/loop$i b 7 $i; done
      mount -o loop ${disk} ${folder}; mount -o remount,ro ${folder}`,
    remedy: `make ${folder} writable (dmesg, fsck)`,
    mend: `mount -o remount,rw ${folder}`,
  },
] as const;

describe.skipIf(inject('whyNoLab') !== '')('a service is down', () => {
  beforeEach(calm);

  it.each(disks)(
    'because $mount, with its data, $fault, until the first step is done',
    async ({ mount, fault, make, remedy, mend }) => {
      const settings = '/run/systemd/system/plasmavmc.service.d';
      onTestFinished(async () => {
        await sh(`rm -rf ${settings}; systemctl daemon-reload; umount ${mount}; rm -f ${disk}
        [ ! -L ${folder} ] || { rm ${folder}; mv ${folder}.before ${folder}; }`);
      });
      // The hosts have no program for that.
      await execa('mkfs.ext4', ['-q', join(labDirectory(), 'nodes', node, 'merged', disk), '4M']);
      await sh(`mkdir -p ${folder} ${settings}; ${make}
      printf '[Service]\\nExecStartPre=touch ${folder}/lock\\n' >${settings}/lock.conf
      systemctl daemon-reload; systemctl restart --no-block plasmavmc`);
      const session = await desk().open(80, 24);
      await session.until(new RegExp(`PlasmaVMC is down on node02: ${mount} ${fault}\\.`), 40_000);
      expect(await firstStep(session)).toBe(`${remedy}: plasmavmc@node02`);
      await sh(`${mend}; systemctl reset-failed plasmavmc; systemctl restart --no-block plasmavmc`);
      await session.until(healthy, 40_000);
    },
  );

  it('because a command before it fails, which says nothing itself', async () => {
    const settings = '/run/systemd/system/plasmavmc.service.d';
    onTestFinished(async () => {
      await sh(`rm -rf ${settings}; systemctl daemon-reload; systemctl reset-failed plasmavmc
        systemctl restart --no-block plasmavmc`);
    });
    await sh(`mkdir -p ${settings}; printf '[Service]\\nExecStartPre=false\\n' >${settings}/false.conf
      systemctl daemon-reload; systemctl restart --no-block plasmavmc`);
    const at = desk();
    const session = await at.open(80, 24);
    await session.until(/ExecStartPre=false: exit 1/, 40_000);
    await expect
      .poll(async () => (await at.status()).headline.cause, { timeout: 40_000 })
      .toMatch(/ExecStartPre=false: exit 1/);
  });

  it('because another process uses its port, until that process has ended', async () => {
    onTestFinished(async () => {
      await sh('systemctl stop squatter');
    });
    await sh(`systemctl stop fiberlb; systemd-run --unit=squatter python3 -m http.server 9092
      until ss -ltn | grep -q :9092; do sleep .1; done
      systemctl restart --no-block fiberlb`);
    const session = await desk().open(80, 24);
    await session.until(/FiberLB is down on node02: another process uses its port\./, 40_000);
    expect(await firstStep(session)).toBe('stop the process on its port (ss -ltnp): fiberlb@node02');
    await sh('systemctl stop squatter; systemctl reset-failed fiberlb; systemctl restart --no-block fiberlb');
    await session.until(healthy, 40_000);
  });
});
