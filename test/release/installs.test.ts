/** Installs plasmatop in each of npm's ordinary ways, outside the checkout, and runs what npm has installed. */
import { globSync, readdirSync, readFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { serveDemo } from '../e2e/demo-cluster.ts';
import { createTestDirectory } from '../e2e/test-resources.ts';
import { healthySentence } from '../helpers/screen-text.ts';
import { releasePath, version } from './files.ts';
import { commitWorkingTree } from './working-tree.ts';

/** With an empty cache, a build first downloads its packages. */
const BUILD_TIMEOUT_MS = 600_000;
const TOP_LEVEL = 'CHANGELOG.md LICENSE README.md bin dist docs known man nix package.json share'.split(' ');

let gitFolder: string;
beforeAll(async () => {
  gitFolder = await mkdtemp(join(tmpdir(), 'pt-git-'));
  await commitWorkingTree(gitFolder);
});
afterAll(() => rm(gitFolder, { recursive: true, force: true }));

/** Runs npm in the folder `cwd`. `log` is the debug log of that npm and of each npm that it has started. */
const npm = async (cwd: string, ...args: readonly string[]) => {
  const logs = createTestDirectory();
  const env = { npm_config_logs_dir: logs, npm_config_prefer_offline: 'true' };
  const { stdout } = await execa('npm', args, { cwd, env });
  return {
    stdout,
    log: readdirSync(logs)
      .map((name) => readFileSync(join(logs, name), 'utf8'))
      .join(''),
  };
};

/** The names of the packages for which npm has run an install script. Such a script compiles an add-on. */
const packagesWithScripts = (log: string): string[] =>
  log.match(/(?<=^\d+ info run )\S+(?= \w*install )/gmu) ?? [];

/** Returns the folder with the installed packages, the installed command, and npm's log. */
const install = async (folder: string, source: string, scope: 'global' | 'local') => {
  if (scope === 'global') {
    const { log } = await npm(folder, 'install', '--global', '--prefix', folder, source);
    return { log, packages: join(folder, 'lib/node_modules'), command: join(folder, 'bin/plasmatop') };
  }
  await writeFile(join(folder, 'package.json'), '{}\n');
  const { log } = await npm(folder, 'install', source);
  return {
    log,
    packages: join(folder, 'node_modules'),
    command: join(folder, 'node_modules/.bin/plasmatop'),
  };
};

const expectOnlyTheProgram = (packages: string): void => {
  expect(globSync('*', { cwd: packages })).toEqual(['plasmatop']);
  const folder = join(packages, 'plasmatop');
  expect(readdirSync(folder).sort()).toEqual(TOP_LEVEL);
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  expect(files).toEqual(expect.arrayContaining(['dist/cli.js', 'dist/licences.txt', 'man/plasmatop.1']));
  expect(files.filter((file) => /\.(?:map|node|tsx?|jsonl|gz|zst)$|(?:^|\/)\./u.test(file))).toEqual([]);
};

const expectStatusOfDemo = async (command: string): Promise<void> => {
  const cwd = createTestDirectory();
  const demo = await serveDemo('env', `--chdir=${cwd}`, command, 'demo', '--headless');
  onTestFinished(demo.stop);
  const { stdout } = await execa(command, ['status', '--config', demo.configFile], { cwd });
  expect(stdout).toContain(healthySentence(9, 3));
};

const SOURCES = {
  'the file of npm pack': () => releasePath(`plasmatop-${version}.tgz`),
  'a git URL': () => `git+file://${gitFolder}`,
};

describe.each(['global', 'local'] as const)(
  'a %s install',
  { tags: ['gate'], timeout: BUILD_TIMEOUT_MS },
  (scope) => {
    it.each(Object.entries(SOURCES))(
      'from %s holds only the program, which prints the status of the demo',
      async (_name, source) => {
        const { log, packages, command } = await install(createTestDirectory(), source(), scope);
        expect(packagesWithScripts(log)).toEqual([]);
        expectOnlyTheProgram(packages);
        await expectStatusOfDemo(command);
      },
    );
  },
);

describe('a fresh clone', { timeout: BUILD_TIMEOUT_MS }, () => {
  const clone = async (): Promise<string> => {
    const folder = createTestDirectory();
    await execa('git', ['clone', '--depth=1', `file://${gitFolder}`, folder]);
    return folder;
  };

  it('npm pack in a fresh clone makes a package that works', async () => {
    const folder = await clone();
    const { stdout } = await npm(folder, 'pack', '--silent');
    expect(stdout).toBe(`plasmatop-${version}.tgz`);
    const { packages, command } = await install(createTestDirectory(), join(folder, stdout), 'global');
    expectOnlyTheProgram(packages);
    await expectStatusOfDemo(command);
  });

  it.each(['ci', 'install'])(
    'npm %s in a fresh clone installs once, compiles nothing and builds',
    async (subcommand) => {
      const folder = await clone();
      const { log } = await npm(folder, subcommand);
      expect(log.match(/(?<=^\d+ verbose title ).*/gmu)).toEqual([`npm ${subcommand}`]);
      expect(packagesWithScripts(log)).toEqual([]);
      await expectStatusOfDemo(join(folder, 'bin/plasmatop.js'));
    },
  );
});

it('a global install from a git URL replaces an earlier install of the same version', {
  timeout: BUILD_TIMEOUT_MS,
}, async () => {
  const folder = createTestDirectory();
  const earlier = await install(folder, SOURCES['the file of npm pack'](), 'global');
  await writeFile(
    join(earlier.packages, 'plasmatop/dist/cli.js'),
    "throw new Error('the earlier install');\n",
  );
  const { packages, command } = await install(folder, SOURCES['a git URL'](), 'global');
  expectOnlyTheProgram(packages);
  await expectStatusOfDemo(command);
});
