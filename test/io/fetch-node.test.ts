/** Tests how set-up downloads Node, with the real npm and a local registry whose "Node" is a shell script. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { createTestDirectory } from '../e2e/test-resources.ts';

const script = new URL('../../scripts/fetch-node.mjs', import.meta.url).href;

/** Starts a registry that answers for every package with the same tarball. */
const startRegistry = async () => {
  const folder = createTestDirectory();
  mkdirSync(join(folder, 'package/bin'), { recursive: true });
  writeFileSync(join(folder, 'package/bin/node'), '#!/bin/sh\necho v99\n', { mode: 0o755 });
  writeFileSync(join(folder, 'package/LICENSE'), '');
  writeFileSync(join(folder, 'package/package.json'), '{"name": "node", "version": "1.0.0"}');
  await execa('tar', ['-czf', 'node.tgz', 'package'], { cwd: folder });
  const tarball = readFileSync(join(folder, 'node.tgz'));
  const { NPM_COPIES } = await import(script);
  const { version } = NPM_COPIES.setup;
  const server = createServer(({ url = '', headers }, response) => {
    const name = url.slice(1);
    const dist = { tarball: `http://${headers.host}/node.tgz` };
    response.end(
      name === 'node.tgz'
        ? tarball
        : JSON.stringify({ name, versions: { [version]: { name, version, dist } } }),
    );
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server[Symbol.asyncDispose]());

  const env = {
    PATH: `${folder}:${process.env.PATH}`,
    npm_config_registry: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    npm_config_noproxy: '127.0.0.1',
    npm_config_cache: join(folder, 'cache'),
    npm_config_update_notifier: 'false',
  };
  /** Evaluates an expression in which `setup` is scripts/fetch-node.mjs, and prints its value. */
  const evaluate = (expression: string) => {
    const source = `import * as setup from '${script}'; console.log(${expression});`;
    return execa(process.execPath, ['--input-type=module', '--eval', source], { env, reject: false });
  };
  const sha256 = createHash('sha256').update(tarball).digest('hex');
  return { folder, target: join(folder, 'node'), evaluate, copy: JSON.stringify({ version, x64: sha256 }) };
};

it('unpacks a download that has the pinned checksum', async () => {
  const { evaluate, copy, target } = await startRegistry();
  const { stdout: node } = await evaluate(`setup.fetchNpmCopy(${copy}, 'x64', '${target}')`);
  expect((await execa(node)).stdout).toBe('v99');
});

it('falls back to npm if micromamba fails, and keeps nothing of a download with another checksum', async () => {
  const { evaluate, folder, target } = await startRegistry();
  writeFileSync(join(folder, 'micromamba'), '#!/bin/sh\n[ "$1" = --version ]\n', { mode: 0o755 });
  const { exitCode, stderr } = await evaluate(`setup.installNode('${target}')`);
  expect(stderr).toMatch(/from conda-forge.*could not install.*from npm.*has the SHA-256 .* was expected/su);
  expect(exitCode).toBe(1);
  expect(existsSync(target) ? readdirSync(target) : []).toEqual([]);
});

it('accepts Node versions from 22.19.0 upward', async () => {
  const { isNewEnough } = await import(script);
  const versions = ['20.20.2', '22.9.0', '22.18.0', '22.19.0', '22.100.0', '24.0.0', '100.0.0'];
  expect(versions.filter((version) => isNewEnough(version))).toEqual(versions.slice(3));
});
