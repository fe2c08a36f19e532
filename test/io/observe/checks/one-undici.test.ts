/** Checks which modules the https probe loads, because every command that polls a cluster has to load them. */
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, it } from 'vitest';

const probe = fileURLToPath(new URL('../../../../src/observe/checks/http.ts', import.meta.url));

it('the https probe does not load the undici of Node in addition to its own', async () => {
  const script = `await import(${JSON.stringify(probe)}); console.log(process.moduleLoadList.join('\\n'));`;
  const { stdout } = await execa(process.execPath, ['--input-type=module', '--eval', script]);
  const loaded = stdout.split('\n');
  expect(loaded).toContain('NativeModule http');
  expect(loaded.filter((name) => /undici/u.test(name))).toEqual([]);
});
