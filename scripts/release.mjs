// Builds all release files in release/. docs/install.md describes each file.
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ARCHITECTURES, makeExecutables } from './release/executable.mjs';
import { makeLinuxPackages } from './release/linux-packages.mjs';
import { makeNpmPackage } from './release/npm-package.mjs';
import { fail, root, run } from './shell.mjs';

const releaseFolder = join(root, 'release');
rmSync(releaseFolder, { recursive: true, force: true });
mkdirSync(releaseFolder);
const workFolder = mkdtempSync(join(tmpdir(), 'plasmatop-release-'));
process.once('exit', () => rmSync(workFolder, { recursive: true, force: true }));

makeNpmPackage(workFolder, releaseFolder);

const nodeLicence = makeExecutables(workFolder, releaseFolder);

// The files for the nodes get their own archive, for users who download only the single executable.
const owner = ['--owner=0', '--group=0', '--numeric-owner'];
if (run('tar', ['-czf', join(releaseFolder, 'plasmatop-share.tar.gz'), ...owner, 'share']) !== 0)
  fail('tar failed', 'Its error is above.');

const licences = join(releaseFolder, 'licences.txt');
const texts = [join(root, 'LICENSE'), join(root, 'dist', 'licences.txt'), nodeLicence];
writeFileSync(licences, texts.map((file) => readFileSync(file, 'utf8')).join(`\n${'='.repeat(80)}\n\n`));
makeLinuxPackages(ARCHITECTURES, licences, workFolder, releaseFolder);

const sums = readdirSync(releaseFolder).map((name) => {
  const sum = createHash('sha256').update(readFileSync(join(releaseFolder, name)));
  return `${sum.digest('hex')}  ${name}\n`;
});
writeFileSync(join(releaseFolder, 'SHA256SUMS'), sums.join(''));
process.stdout.write(`\nIn ${releaseFolder}:\n${sums.join('')}`);
