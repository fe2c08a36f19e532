// Makes the npm package. Everything is bundled, so it depends on nothing: npm only unpacks it.
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fail, root, runNpm } from '../shell.mjs';

const COPIED = ['bin', 'docs', 'known', 'man', 'nix', 'share', 'README.md', 'CHANGELOG.md', 'LICENSE'];

/** The released part of dist/: the bundles and their licences, without source maps. */
const bundles = readdirSync(join(root, 'dist')).filter((name) => /\.(js|txt)$/.test(name));

/** Fields that only a checkout needs. The dependencies are already in the bundles. */
const CHECKOUT_FIELDS = ['private', 'scripts', 'dependencies', 'devDependencies'];

/** Writes the package's folder below `work` and packs it into `out`. */
export const makeNpmPackage = (work, out) => {
  const folder = join(work, 'npm');
  mkdirSync(join(folder, 'dist'), { recursive: true });
  for (const name of COPIED) cpSync(join(root, name), join(folder, name), { recursive: true });
  for (const name of bundles) cpSync(join(root, 'dist', name), join(folder, 'dist', name));
  const fields = Object.entries(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')));
  const published = Object.fromEntries(fields.filter(([name]) => !CHECKOUT_FIELDS.includes(name)));
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(published, null, 2)}\n`);
  if (runNpm(['pack', folder, '--pack-destination', out, '--silent']) !== 0)
    fail('npm pack failed', 'The error of npm is above.');
};
