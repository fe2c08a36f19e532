// Makes everything that is released, in release/: docs/install.md says what each file is for.
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ARCHITECTURES, makeExecutables } from './release/executable.mjs';
import { makeLinuxPackages } from './release/linux-packages.mjs';
import { makeNpmPackage } from './release/npm-package.mjs';
import { fail, root, run } from './shell.mjs';

const out = join(root, 'release');
rmSync(out, { recursive: true, force: true });
mkdirSync(out);
const work = mkdtempSync(join(tmpdir(), 'plasmatop-release-'));
process.once('exit', () => rmSync(work, { recursive: true, force: true }));

makeNpmPackage(work, out);

const nodeLicence = makeExecutables(work, out);

// The files for the nodes, for those who have only the single executable.
const owner = ['--owner=0', '--group=0', '--numeric-owner'];
if (run('tar', ['-czf', join(out, 'plasmatop-share.tar.gz'), ...owner, 'share']) !== 0)
  fail('tar failed', 'Its error is above.');

const licences = join(out, 'licences.txt');
const texts = [join(root, 'LICENSE'), join(root, 'dist', 'licences.txt'), nodeLicence];
writeFileSync(licences, texts.map((file) => readFileSync(file, 'utf8')).join(`\n${'='.repeat(80)}\n\n`));
makeLinuxPackages(ARCHITECTURES, licences, work, out);

const sums = readdirSync(out).map((name) => {
  const sum = createHash('sha256').update(readFileSync(join(out, name)));
  return `${sum.digest('hex')}  ${name}\n`;
});
writeFileSync(join(out, 'SHA256SUMS'), sums.join(''));
process.stdout.write(`\nIn ${out}:\n${sums.join('')}`);
