/** Tests set-up in a copy of the checkout's scripts, with an empty script in place of npm. */
import { once } from 'node:events';
import { cpSync, existsSync, lstatSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { createTestDirectory } from '../e2e/test-resources.ts';

const copyCheckout = (): string => {
  const folder = createTestDirectory();
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true });
  for (const path of ['scripts', 'package.json', 'package-lock.json'])
    cpSync(new URL(`../../${path}`, import.meta.url), join(folder, path), { recursive: true });
  writeFileSync(join(folder, 'npm.js'), '');
  return folder;
};

/** Runs set-up, and prints the Node that it has chosen. Instead of building, it runs the statements in `build`. */
const setUp = (folder: string, build = '') => {
  const source = `import { setUp } from '${folder}/scripts/setup.mjs'; console.log(setUp(() => { ${build} }));`;
  const env = { npm_node_execpath: process.execPath, npm_execpath: join(folder, 'npm.js') };
  return execa(process.execPath, ['--input-type=module', '--eval', source], { env, reject: false });
};

it("uses the user's Node once it is new enough, instead of one that was fetched earlier", async () => {
  const folder = copyCheckout();
  const link = join(folder, 'node_modules/.bin/node');
  symlinkSync('../../.node/bin/node', link);
  expect(await setUp(folder)).toMatchObject({ exitCode: 0, stdout: process.execPath });
  expect(lstatSync(link, { throwIfNoEntry: false })).toBeUndefined();
  expect(existsSync(join(folder, '.node'))).toBe(false);
});

it('waits for another set-up in the same checkout, and goes on if that one is killed', async () => {
  const folder = copyCheckout();
  const first = setUp(
    folder,
    "console.log('building'); process.getBuiltinModule('fs').readSync(0, Buffer.alloc(1));",
  );
  await once(first.stdout, 'data');
  const second = setUp(folder);
  expect(String(await once(second.stderr, 'data'))).toContain('Waiting for another set-up');
  first.kill('SIGKILL');
  expect(await second).toMatchObject({ exitCode: 0, stdout: process.execPath });
});
