/**
 * Tests the `:diff` page, which compares the files of a service across nodes. Each node is a folder that a real
 * shell reads.
 */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { readPage } from '../../../src/app/remote-pages/read.ts';
import { remoteCommand } from '../../../src/model/text/shell-quote.ts';
import type { SshConnection } from '../../../src/observe/ssh/types.ts';
import { paletteKeys } from '../../helpers/keys.ts';
import { mount } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';

/** Returns the text of the diff page, given the content of app.conf on each node. */
const diffPageFor = async (...texts: readonly string[]): Promise<string> => {
  const root = mkdtempSync(join(tmpdir(), 'plasmatop-remotePage-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const connection = (node: string): SshConnection => {
    const folder = join(root, node);
    mkdirSync(folder);
    writeFileSync(join(folder, 'app.conf'), texts[Number(node.slice(-1)) - 1] ?? '');
    const script = `#!/bin/sh\necho Id=app.service; echo EnvironmentFiles=${folder}/app.conf\n`;
    writeFileSync(join(folder, 'systemctl'), script, { mode: 0o755 });
    const runLine: SshConnection['runLine'] = async (line) => {
      const env = { PATH: `${folder}:/usr/bin:/bin` };
      const {
        stdout,
        stderr,
        exitCode = 1,
      } = await execa('sh', ['-c', line], { env, reject: false, stripFinalNewline: false });
      return { ok: true, stdout, stderr, exitCode, truncated: false, durationMs: 0 };
    };
    return {
      node,
      spareChannels: () => 2,
      runLine,
      run: (argv, options) => runLine(remoteCommand(argv), options),
    } as SshConnection;
  };
  const store = sampleStore('healthy');
  const screen = mount(store, 120, 40);
  expect(screen.press(...paletteKeys('diff'))).toContain('Reading from the nodes');
  const { remotePage, cluster } = store.getState();
  if (remotePage === undefined) throw new Error('nothing is read');
  const lines = await readPage(remotePage.request, cluster, connection);
  store.dispatch({ kind: 'remote-page', remotePage: { ...remotePage, lines } });
  return screen.text();
};

it('the diff page shows differing lines with terminal escape sequences removed', async () => {
  const page = await diffPageFor('a\nb\n', 'a\n\x1b[2Jc\n', 'a\nb\n');
  expect(page).toMatch(/--- node01, node03\s+\+\+\+ node02\s+@@ -1,2 \+1,2 @@\s+a\s+-b\s+\+·c/u);
});

it('shows that a password differs, but not the password', async () => {
  const page = await diffPageFor('password=one\n', 'password=two\n', 'password=one\n');
  expect(page).toMatch(/-password=\*\*\*\s+\+password=\*\*\*/u);
});

it('the diff page reports a service that is identical on all nodes', async () => {
  expect(await diffPageFor('a', 'a', 'a')).toContain('The service is identical on all 3 nodes.');
});

it.each([
  '-----BEGIN PRIVATE KEY-----',
  '-----BEGIN PGP PRIVATE KEY BLOCK-----',
  '---- BEGIN SSH2 ENCRYPTED PRIVATE KEY ----',
  '-----BEGIN OpenVPN Static key V1-----',
  'PuTTY-User-Key-File-3: ssh-ed25519',
])('the diff page hides the content of a private key file that begins with %s', async (keyHeader) => {
  const page = await diffPageFor('a', 'a', `${keyHeader}\nsecret\n`);
  expect(page).toContain('A private key is not shown.');
  expect(page).not.toContain('secret');
});

it('the diff page does not hide a public key', async () => {
  expect(await diffPageFor('a', 'a', '-----BEGIN PGP PUBLIC KEY BLOCK-----\nopen\n')).toContain('+open');
});
