/** Tests set-up in a copy of the checkout's scripts, with an empty script in place of npm. */
import { once } from 'node:events';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { createTestDirectory } from '../e2e/test-resources.ts';

const copyCheckout = (): string => {
  const folder = createTestDirectory();
  mkdirSync(join(folder, 'node_modules'));
  for (const path of ['scripts', 'package.json', 'package-lock.json'])
    cpSync(new URL(`../../${path}`, import.meta.url), join(folder, path), { recursive: true });
  writeFileSync(join(folder, 'npm.js'), '');
  return folder;
};

/** Runs set-up as if Node had this `version`. Instead of building, it runs the statements in `build`. */
const setUp = (folder: string, build = "console.log('built');", version = process.versions.node) => {
  const source = `import { setUp } from '${folder}/scripts/setup.mjs';
    Object.defineProperty(process, 'versions', { value: { node: '${version}' } });
    setUp(() => { ${build} });`;
  const env = { npm_execpath: join(folder, 'npm.js') };
  return execa(process.execPath, ['--input-type=module', '--eval', source], { env, reject: false });
};

it.each(['26.0.0', '100.0.0'])('accepts Node %s', async (version) => {
  expect(await setUp(copyCheckout(), undefined, version)).toMatchObject({ exitCode: 0, stdout: 'built' });
});

it('refuses an older Node before it builds, and names the version that it needs', async () => {
  expect(await setUp(copyCheckout(), undefined, '24.24.0')).toMatchObject({
    exitCode: 1,
    stdout: '',
    stderr: expect.stringContaining('needs Node 26 or newer, and this is 24.24.0'),
  });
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
  expect(await second).toMatchObject({ exitCode: 0, stdout: 'built' });
});
