/** Installs the npm package as an ordinary account does, and runs the program that npm has put there. */
import { chmod, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { serveDemo } from '../e2e/demo-cluster.ts';
import { healthySentence } from '../helpers/screen-text.ts';
import { releasePath, version } from './files.ts';

const tarball = releasePath(`plasmatop-${version}.tgz`);

describe('the npm package', () => {
  let prefix: string;
  const program = (): string => join(prefix, 'bin', 'plasmatop');
  beforeAll(async () => {
    prefix = await mkdtemp(join(tmpdir(), 'pt-npm-'));
    // Offline, with an empty cache: npm fails if it wants anything but the file.
    await execa('npm', ['install', '--global', '--offline', '--prefix', prefix, tarball], {
      env: { npm_config_cache: join(prefix, 'cache') },
    });
  });
  afterAll(() => rm(prefix, { recursive: true, force: true }));

  it('the npm package is smaller than 2 MB, has no dependencies and includes the manual page', async () => {
    expect((await stat(tarball)).size).toBeLessThan(2_000_000);
    const text = await readFile(join(prefix, 'lib/node_modules/plasmatop/package.json'), 'utf8');
    const manifest = JSON.parse(text);
    // npm ignores `devDependencies` in a package, and runs no scripts of a packed file but these three.
    expect(Object.keys(manifest).filter((field) => /dependencies/iu.test(field))).toEqual([
      'devDependencies',
    ]);
    expect(Object.keys(manifest.scripts).filter((name) => /^(?:pre|post)?install$/u.test(name))).toEqual([]);
    expect(await readFile(join(prefix, 'share/man/man1/plasmatop.1'), 'utf8')).toContain('.TH PLASMATOP');
  });

  it('the program installed from npm serves the demo and prints its status without any other package', async () => {
    const demo = await serveDemo(process.execPath, program(), 'demo', '--headless');
    try {
      const { stdout } = await execa(process.execPath, [program(), 'status', '--config', demo.configFile]);
      expect(stdout).toContain(healthySentence(9, 3));
      expect(stdout).not.toContain('ssh');
    } finally {
      await demo.stop();
    }
  });

  it('the npm package exits with upgrade advice on an unsupported Node version', async () => {
    const oldNodeShim = join(prefix, 'old.cjs');
    await writeFile(
      oldNodeShim,
      "Object.defineProperty(process, 'versions', { value: { node: '12.22.12' } });\n",
    );
    const { exitCode, stderr } = await execa(
      process.execPath,
      ['--require', oldNodeShim, program(), 'status'],
      {
        reject: false,
      },
    );
    expect(exitCode).toBe(70);
    expect(stderr).toContain('needs Node 26 or newer, and this is 12.22.12');
    expect(stderr).toContain('Install a newer Node, or use the single executable');
  });

  it('the npm package keeps the compile cache in the home directory, not in the shared temporary directory', async () => {
    const home = join(prefix, 'home');
    const sharedTmp = await mkdtemp(join(prefix, 'tmp-'));
    await chmod(sharedTmp, 0o1777);
    await execa(process.execPath, [program(), '--version'], {
      extendEnv: false,
      env: { HOME: home, TMPDIR: sharedTmp },
    });
    await expect(stat(join(home, '.cache/plasmatop'))).resolves.toBeDefined();
    await expect(stat(join(sharedTmp, 'node-compile-cache'))).rejects.toThrow('ENOENT');
  });
});
