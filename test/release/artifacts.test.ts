/** Checks the released files with the tools that users have: sha256sum, rpm, and an emulated arm64 machine. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { missingToolReason } from '../helpers/tool.ts';
import { packageArchitecture, releasePath, version } from './files.ts';

describe('the release', () => {
  it('the release has correct checksums in SHA256SUMS', async () => {
    const { stdout } = await execa('sha256sum', ['--check', 'SHA256SUMS'], { cwd: releasePath('') });
    expect(stdout.match(/: OK$/gmu)).toHaveLength(9);
  });

  it('the packages are upgrades of an earlier build of the same version', async ({ skip }) => {
    skip(missingToolReason('rpm') !== undefined);
    const deb = releasePath(`plasmatop_${version}_${packageArchitecture.deb}.deb`);
    const rpm = releasePath(`plasmatop-${version}-1.${packageArchitecture.rpm}.rpm`);
    const ofDeb = await execa('dpkg-deb', ['--field', deb, 'Version']);
    const ofRpm = await execa('rpm', ['--query', '--queryformat', '%{VERSION}-%{RELEASE}', '--package', rpm]);
    for (const earlier of [version, `${version}-1`, `${version}-1.20260101000000`]) {
      await execa('dpkg', ['--compare-versions', ofDeb.stdout, 'gt', earlier]);
      const order = await execa('rpm', [
        '--eval',
        `%{lua: print(rpm.vercmp('${ofRpm.stdout}', '${earlier}'))}`,
      ]);
      expect(order.stdout).toBe('1');
    }
  });

  it('the released .rpm passes the checks of rpm and installs a working executable', async ({ skip }) => {
    skip(missingToolReason('rpm') !== undefined);
    const file = releasePath(`plasmatop-${version}-1.${packageArchitecture.rpm}.rpm`);
    await execa('rpm', ['--checksig', '--nosignature', file]);
    const root = await mkdtemp(join(tmpdir(), 'pt-rpm-'));
    try {
      // This system has no rpm packages that could meet the requirements.
      await execa('rpm', ['--root', root, '--install', '--nodeps', file]);
      await execa('rpm', ['--root', root, '--verify', '--nodeps', 'plasmatop']);
      const { stdout } = await execa(join(root, 'usr/bin/plasmatop'), ['--version']);
      expect(stdout).toBe(`plasmatop ${version}`);
    } finally {
      await rm(root, { recursive: true, force: true });
    }
  });

  it('the release has an executable for arm64', async ({ skip }) => {
    skip(process.arch !== 'x64' || missingToolReason('qemu-aarch64-static') !== undefined);
    const run = async (...args: readonly string[]) => {
      const emulator = ['-L', '/usr/aarch64-linux-gnu', releasePath('plasmatop-linux-arm64')];
      return execa('qemu-aarch64-static', [...emulator, ...args], { reject: false });
    };
    expect((await run('--version')).stdout).toBe(`plasmatop ${version}`);
    expect((await run('status', '--nodes', '127.0.0.1', '--topology', 'plasmacloud')).stdout).toMatch(
      /chainfire .*\n.*flaredb/u,
    );
  });
});
