/** Tests a service that uses more memory than its limit, on a host with a kernel of its own, which then kills it. */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, inject, it } from 'vitest';
import { downOn, FIRST_STEP, pattern } from '../../helpers/screen-text.ts';
import { lab, operatorWithConfig } from '../hosts.ts';
import { labDirectory, labScript } from '../script.ts';

const node = 'node04';

/** Why no host can have its own kernel here; empty if one can. */
const skipReason = (): string => {
  if (inject('whyNoLab') !== '') return inject('whyNoLab');
  const { status, stdout } = spawnSync(labScript, ['kernel', 'check'], { encoding: 'utf8' });
  const why = status === 0 ? '' : stdout.trim();
  if (process.env.CI === 'true' && why.includes('is missing')) throw new Error(why);
  if (why !== '') process.stderr.write(`plasmatop: no service can run out of memory here: ${why}\n`);
  return why;
};

describe('a service that exceeds its memory limit', () => {
  // Checked for each test, because the quick CI job also loads this file but does not install User-Mode Linux.
  beforeEach(({ skip }) => skip(skipReason() !== ''));

  it('when a service is killed at its memory limit, the first screen names the limit and advises raising MemoryMax', async () => {
    await lab('kernel', 'on', node);
    // The kernel is slow, and so are the logins there.
    const config = `topology: topology.yaml\nnodes: [${node}]\npoll: { interval: 5s }`;
    const files = {
      'topology.yaml': 'name: store\nservices: [{ name: cache, title: Cache, unit: cache.service }]',
    };
    await expect.poll(() => lab('ssh', node, 'systemctl', 'is-active', 'cache')).toBe('active');
    const session = await operatorWithConfig(config, files, 'options: [ConnectTimeout=30]').open(80, 24);
    await session.until(/healthy/);
    // The cache service starts to allocate memory when this file appears.
    writeFileSync(join(labDirectory(), 'nodes', node, 'merged', 'var', 'lib', 'lab', 'grow'), '');
    const screen = await session.until(pattern`${downOn('Cache', 'node04', 'failed, killed')} .*\d MiB`);
    // systemd 252 does not report the peak memory usage.
    expect(screen).toMatch(/killed (?:at its memory limit of|for lack of memory, limit) 32 MiB/);
    await session.until(pattern`${FIRST_STEP}raise MemoryMax=`);
  });
});
