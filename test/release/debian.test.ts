/** Installs the .deb in a Debian chroot without Node, and uses the installed files there. Needs root. */

import { spawnSync } from 'node:child_process';
import { chmod, copyFile, cp, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type DemoCluster, serveDemo } from '../e2e/demo-cluster.ts';
import { launch } from '../e2e/driver.ts';
import { healthyPattern } from '../helpers/screen-text.ts';
import { labHome, labScript } from '../lab/script.ts';
import { packageArchitecture, releasePath, version } from './files.ts';

const HEALTHY = healthyPattern({ services: 9, nodes: 3 });
const NOBODY = '65534';

// The lab's script builds the root file systems, so these tests are skipped where the lab cannot run.
const labCheck = spawnSync(labScript, ['check'], { encoding: 'utf8' });
const skipReason = labCheck.status === 0 ? '' : `no Debian to install on: ${labCheck.stdout.trim()}`;
if (skipReason && process.env.CI === 'true') throw new Error(skipReason);
if (skipReason) process.stderr.write(`skipped: ${skipReason}\n`);

describe.skipIf(skipReason !== '').each(['bookworm', 'trixie'])('the package on Debian %s', (suite) => {
  const options = { tags: suite === 'bookworm' ? ['gate'] : [] };
  let root: string;
  let demo: Pick<DemoCluster, 'configFile' | 'stop'>;

  /** The command line that runs a command in `root`. Its mounts end with it. */
  const chrootArgv = (...command: readonly string[]): [string, ...string[]] => {
    const script = 'for at in proc dev; do mount --rbind /$at "$0/$at"; done; exec chroot "$0" "$@"';
    return ['unshare', '--mount', 'sh', '-ec', script, root, ...command];
  };
  const runInChroot = async (...command: readonly string[]) => {
    const [file, ...args] = chrootArgv(...command);
    return execa(file, args, { extendEnv: false, env: { PATH: process.env.PATH, HOME: '/root' }, all: true });
  };

  beforeAll(async () => {
    await execa(labScript, ['fetch'], { env: { LAB_SUITE: suite } });
    root = await mkdtemp(join(tmpdir(), 'pt-debian-'));
    await execa('cp', ['-a', `${join(labHome, suite)}/.`, root]);
    await cp(releasePath(`plasmatop_${version}_${packageArchitecture.deb}.deb`), join(root, 'plasmatop.deb'));
    await expect(runInChroot('sh', '-c', 'command -v node')).rejects.toThrow('exit code 127');
    await runInChroot('dpkg', '-i', '/plasmatop.deb');
    demo = await serveDemo(...chrootArgv('plasmatop', 'demo', '--headless'));
  });
  afterAll(async () => {
    await demo?.stop();
    await rm(root, { recursive: true, force: true });
  });

  it(
    'the program installed from the .deb serves the demo cluster and prints its status',
    options,
    async () => {
      const { all } = await runInChroot('plasmatop', 'status', '--config', demo.configFile);
      expect(all).toMatch(HEALTHY);
      expect(all).not.toMatch(/warning|ssh/iu);
    },
  );

  it('the program installed from the .deb opens the console', options, async () => {
    const session = launch({ args: [], command: chrootArgv('plasmatop', '--config', demo.configFile) });
    await session.until(HEALTHY);
    session.type('q');
    expect(await session.exited).toEqual({ code: 0, signal: undefined });
    session.dispose();
  });

  it('the bash completion installed from the .deb completes subcommands', options, async () => {
    const session = launch({
      args: [],
      command: chrootArgv('bash', '--norc', '--noprofile', '-i'),
      columns: 100,
    });
    session.type("source /usr/share/bash-completion/completions/plasmatop; PS1='> '; clear", 'enter');
    await session.until(/^>$/mu);
    session.type('plasmatop systemctl res', 'tab');
    await session.until(/^> plasmatop systemctl reset-failed/mu);
    session.dispose();
  });

  it('the .deb installs a manual page and a valid example configuration', options, async () => {
    const page = await execa('man', ['-M', join(root, 'usr/share/man'), 'plasmatop'], {
      env: { MANPAGER: 'cat' },
    });
    expect(page.stdout).toMatch(/plasmatop\s+-\s+watch\s+a\s+cluster/u);
    const example = '/usr/share/doc/plasmatop/examples/plasmatop.yaml';
    const { all } = await runInChroot('plasmatop', '__complete', `plasmatop logs --config ${example} `);
    expect(all).toContain('chainfire');
  });

  it(
    'the single executable runs from a read-only folder, as a user without a home directory',
    options,
    async () => {
      const folder = join(root, 'srv/tools');
      await mkdir(folder);
      await copyFile(releasePath(`plasmatop-linux-${process.arch}`), join(folder, 'plasmatop'));
      await chmod(folder, 0o555);
      const asNobody = [
        'setpriv',
        `--reuid=${NOBODY}`,
        `--regid=${NOBODY}`,
        '--clear-groups',
        'env',
        'HOME=/nonexistent',
      ];
      await runInChroot('dpkg', '--remove', 'plasmatop');
      const { all } = await runInChroot(...asNobody, '/srv/tools/plasmatop', '--version');
      expect(all).toBe(`plasmatop ${version}`);
    },
  );
});
