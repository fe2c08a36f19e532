// Builds all release files in release/. docs/install.md describes each file.
// With --quick, it builds only for this machine's architecture, leaves out the .rpm, and compresses less.
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { ARCHITECTURES, makeExecutables } from './release/executable.mjs';
import { makeLinuxPackages } from './release/linux-packages.mjs';
import { fail, root, run, runNpm } from './shell.mjs';

const { quick } = parseArgs({ options: { quick: { type: 'boolean' } } }).values;
const { machines, formats, gzipLevel } = quick
  ? { machines: [process.arch], formats: ['.deb'], gzipLevel: 1 }
  : { machines: ARCHITECTURES, formats: ['.deb', '.rpm'], gzipLevel: 6 };

const releaseFolder = join(root, 'release');
rmSync(releaseFolder, { recursive: true, force: true });
mkdirSync(releaseFolder);
const workFolder = mkdtempSync(join(tmpdir(), 'plasmatop-release-'));
process.once('exit', () => rmSync(workFolder, { recursive: true, force: true }));

if (runNpm(['pack', '--pack-destination', releaseFolder, '--loglevel=error']) !== 0)
  fail('npm pack failed', 'Its error is above.');

const nodeLicence = makeExecutables(machines, workFolder, releaseFolder);

// The files for the nodes get their own archive, for users who download only the single executable.
const owner = ['--owner=0', '--group=0', '--numeric-owner'];
if (run('tar', ['-czf', join(releaseFolder, 'plasmatop-share.tar.gz'), ...owner, 'share']) !== 0)
  fail('tar failed', 'Its error is above.');

const licences = join(releaseFolder, 'licences.txt');
const texts = [join(root, 'LICENSE'), join(root, 'dist', 'licences.txt'), nodeLicence];
writeFileSync(licences, texts.map((file) => readFileSync(file, 'utf8')).join(`\n${'='.repeat(80)}\n\n`));
makeLinuxPackages({ machines, formats, gzipLevel, licences, work: workFolder, out: releaseFolder });

const sums = readdirSync(releaseFolder).map((name) => {
  const sum = createHash('sha256').update(readFileSync(join(releaseFolder, name)));
  return `${sum.digest('hex')}  ${name}\n`;
});
writeFileSync(join(releaseFolder, 'SHA256SUMS'), sums.join(''));
process.stdout.write(`\nIn ${releaseFolder}:\n${sums.join('')}`);
