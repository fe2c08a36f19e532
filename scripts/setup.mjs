// Makes a fresh clone ready: finds a Node that is new enough, installs the packages and builds. Each step is skipped if
// it has been done. This file must run on Node 20 before any package is installed.
import { createHash } from 'node:crypto';
import { lstatSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { installNode, isUsable } from './fetch-node.mjs';
import { fail, hasContent, root, run, runNpm, withLock } from './shell.mjs';

const at = (...parts) => join(root, ...parts);

const hashFiles = (files) => {
  const hash = createHash('sha256');
  for (const file of files)
    hash.update(file.slice(root.length)).update('\0').update(readFileSync(file)).update('\0');
  return hash.digest('hex');
};

const filesBelow = (folder) =>
  readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath ?? entry.path, entry.name))
    .sort();

/** The environment with the programs of the packages, and a Node that set-up has fetched, first in the PATH. */
export const toolEnv = () => ({
  ...process.env,
  PATH: [at('node_modules', '.bin'), process.env.PATH].filter(Boolean).join(delimiter),
});

const installPackages = (node) => {
  const stamp = at('node_modules', '.plasmatop-installed');
  const wanted = hashFiles([at('package-lock.json')]);
  if (hasContent(stamp, wanted)) return;
  process.stderr.write('Installing the packages into node_modules (about 260 MB). This is done only once.\n');
  // NODE_ENV=production would otherwise leave out the packages that build and test. No package needs its install script.
  const flags = ['--include=dev', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
  if (runNpm(['ci', ...flags], {}, node) !== 0)
    fail('npm ci failed', 'Its error is above. Check that the npm registry is reachable.');
  writeFileSync(stamp, wanted);
};

/** Builds dist/ with this Node, unless it was built from the present sources. Exits if the build fails. */
export const buildIfStale = (node = process.execPath) => {
  const stamp = at('dist', '.built-from');
  const wanted = hashFiles([
    ...['src', 'known', 'scripts/fast-ink'].flatMap((folder) => filesBelow(at(folder))),
    ...['scripts/build.mjs', 'package.json', 'package-lock.json'].map((file) => at(file)),
  ]);
  if (hasContent(stamp, wanted)) return;
  process.stderr.write('Building plasmatop\n');
  rmSync(at('dist'), { recursive: true, force: true });
  if (run(node, [at('scripts', 'build.mjs')]) !== 0) fail('the build failed', 'Its error is above.');
  writeFileSync(stamp, wanted);
};

/** Installs Node, if the user's is too old, and the packages. Returns the path of the Node to use. Exits at a failure. */
const install = () => {
  // This script may itself run on a fetched Node, through the link below. npm runs on the user's own.
  const candidates = [process.env.npm_node_execpath, process.execPath];
  const systemNode = candidates.find((path) => path && !path.startsWith(`${root}/`) && isUsable(path));
  const node = systemNode ?? installNode(at('.node'));
  // A worktree may link to the packages of another checkout. Installing would empty that checkout's folder.
  if (lstatSync(at('node_modules'), { throwIfNoEntry: false })?.isSymbolicLink()) return node;
  installPackages(node);
  // npm and npx put this folder first in the PATH, so that `npx vitest` also gets the fetched Node.
  const link = at('node_modules', '.bin', 'node');
  if (systemNode !== undefined) rmSync(link, { force: true });
  else if (!lstatSync(link, { throwIfNoEntry: false }))
    symlinkSync(join('..', '..', '.node', 'bin', 'node'), link);
  return node;
};

/**
 * Installs what is missing, and then calls `build` with the path of the Node to use, which it also returns. The lock lets
 * a new user start the demo and the tests in two terminals at once.
 */
export const setUp = (build = buildIfStale) =>
  withLock(() => {
    const node = install();
    build(node);
    return node;
  });

if (process.argv[1] === fileURLToPath(import.meta.url)) setUp();
