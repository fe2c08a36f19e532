// Makes a fresh clone ready: checks the version of Node, installs the packages and builds. Each step is skipped if it
// has been done. This file runs before any package is installed, and must load on an old Node to report its version.
import { createHash } from 'node:crypto';
import { existsSync, lstatSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { fail, hasContent, root, run, runNpm, withLock } from './shell.mjs';

const at = (...parts) => join(root, ...parts);

const readJson = (file) => JSON.parse(readFileSync(file, 'utf8'));

const hashFiles = (files) => {
  const hash = createHash('sha256');
  for (const file of files)
    hash.update(file.slice(root.length)).update('\0').update(readFileSync(file)).update('\0');
  return hash.digest('hex');
};

const filesBelow = (folder) =>
  readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();

/** The environment with the programs of the packages first in the PATH. */
export const toolEnv = () => ({
  ...process.env,
  PATH: [at('node_modules', '.bin'), process.env.PATH].filter(Boolean).join(delimiter),
});

const requireCurrentNode = () => {
  const minimum = readJson(at('package.json')).engines.node.replace('>=', '');
  if (process.versions.node.localeCompare(minimum, 'en', { numeric: true }) < 0)
    fail(
      `needs Node ${minimum} or newer, and this is ${process.versions.node} (${process.execPath})`,
      'Install a newer Node, and run the command again.',
    );
};

/** Whether node_modules has the versions of package-lock.json, whichever command of npm has installed them. */
const hasLockedPackages = () => {
  // npm writes this file last, so an install that was interrupted lacks it.
  if (!existsSync(at('node_modules', '.package-lock.json'))) return false;
  const { '': _checkout, ...packages } = readJson(at('package-lock.json')).packages;
  return Object.entries(packages).every(([folder, { version, optional }]) => {
    const manifest = at(folder, 'package.json');
    return existsSync(manifest) ? readJson(manifest).version === version : optional;
  });
};

const CI_FLAGS = [
  // NODE_ENV=production would otherwise leave out all packages.
  '--include=dev',
  // No package needs its install script, and our own `prepare` would wait forever for the lock that we hold.
  '--ignore-scripts',
  // The npm that runs `prepare` passes on its own flags in the environment, as in `npm pack --dry-run`.
  '--global=false',
  '--location=project',
  '--dry-run=false',
  '--no-audit',
  '--no-fund',
  '--loglevel=error',
];

const installPackages = () => {
  // A worktree may link to the packages of another checkout. Installing would empty that checkout's folder.
  if (lstatSync(at('node_modules'), { throwIfNoEntry: false })?.isSymbolicLink()) return;
  if (hasLockedPackages()) return;
  process.stderr.write('Installing the packages into node_modules (about 260 MB). This is done only once.\n');
  // The standard output belongs to the task, such as the file name that `npm pack` prints.
  if (runNpm(['ci', ...CI_FLAGS], { stdio: ['inherit', process.stderr, 'inherit'] }) !== 0)
    fail('npm ci failed', 'Its error is above. Check that the npm registry is reachable.');
};

/** Builds dist/, unless it was built from the present sources. Exits if the build fails. */
export const buildIfStale = () => {
  const stamp = at('dist', '.built-from');
  const wanted = hashFiles([
    ...['src', 'known', 'scripts/fast-ink'].flatMap((folder) => filesBelow(at(folder))),
    ...['scripts/build.mjs', 'package.json', 'package-lock.json'].map((file) => at(file)),
  ]);
  if (hasContent(stamp, wanted)) return;
  process.stderr.write('Building plasmatop\n');
  rmSync(at('dist'), { recursive: true, force: true });
  if (run(process.execPath, [at('scripts', 'build.mjs')]) !== 0)
    fail('the build failed', 'Its error is above.');
  writeFileSync(stamp, wanted);
};

/**
 * Installs what is missing, and then calls `build`. Exits at a failure. The lock lets a new user start the demo and the
 * tests in two terminals at once.
 */
export const setUp = (build = buildIfStale) => {
  requireCurrentNode();
  withLock(() => {
    installPackages();
    build();
  });
};

// An old Node has no `import.meta.main`, and would exit without a word.
if (process.argv[1] === fileURLToPath(import.meta.url)) setUp();
