/**
 * Boots the lab's cloud cluster with a wrong etcd join address, corrects it, and finishes the boot with the fix key,
 * F.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, inject, it } from 'vitest';
import { confirmDialog } from '../../e2e/confirm.ts';
import { HEALTHY } from '../../helpers/screen-text.ts';
import { lab, nodes, sh, unwrapText } from '../hosts.ts';
import { BOOT_WAIT, openWithNodeNames } from './watching.ts';

const SETTINGS = '/etc/cluster/settings';

describe.runIf(process.env.LAB_CLUSTER === 'cloud')('a first boot with a wrong join address', () => {
  it('a first boot with a wrong join address shows the join error, and the F key completes the boot once the address is corrected', {
    timeout: 3 * BOOT_WAIT.timeout,
  }, async ({ skip }) => {
    skip(inject('whyNoLab') !== '', inject('whyNoLab'));
    await lab('down');
    await lab('prepare');
    const file = join(await lab('root', 'node03'), SETTINGS);
    const settings = readFileSync(file, 'utf8');
    writeFileSync(file, `${settings.replace('node01:2379', 'node01:2397')}ETCD_WAIT_SECONDS=5\n`);
    const { session } = await openWithNodeNames();
    for (const node of nodes) await lab('on', node);

    await session.until((text) =>
      /etcd-join failed, exit 1\..*cause etcd-join on node03 · .*node01:2397/u.test(unwrapText(text)),
    );
    await expect
      .poll(() => Promise.all(nodes.map((node) => sh(node, 'systemctl list-jobs -q'))), BOOT_WAIT)
      .toEqual(['', '', '']);
    await sh('node03', `sed -i 's/node01:2397/node01:2379/; /^ETCD_WAIT_SECONDS=5$/d' ${SETTINGS}`);
    await session.until(/F fix/u);
    await session.press('F');
    await session.until((text) => /rerun etcd-join on node03.*start etcd on node03/u.test(unwrapText(text)));
    await confirmDialog(session);

    await expect.poll(() => lab('settled'), BOOT_WAIT).toBe('');
    await session.until(HEALTHY);
  });
});
