// Makes a fresh clone ready: installs the packages and builds, each only when it is not done already.
// Runs on the machine's own Node (20 or newer), so it uses nothing but node: modules.
import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = dirname(dirname(fileURLToPath(import.meta.url)));
const at = (...parts) => join(root, ...parts);
/** The Node that everything of this project runs on, pinned in package.json. */
export const pinnedNode = at('node_modules', '.bin', 'node');
/** Without them, garbage nearly doubles the console's memory. With less room, keys and many nodes are slower. */
export const nodeFlags = ['--max-semi-space-size=4', '--heap-growing-percent=60', '--no-parallel-scavenge'];

const installStamp = at('node_modules', '.plasmatop-installed');
const buildStamp = at('dist', '.built-from');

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

const stampIs = (file, value) => existsSync(file) && readFileSync(file, 'utf8') === value;

/** Environment in which `node` is the pinned one, whatever the machine has. */
export const pinnedEnv = () => ({
  ...process.env,
  PATH: [at('node_modules', '.bin'), process.env.PATH].filter(Boolean).join(delimiter),
});

export const run = (command, args, options = {}) => {
  const { status, signal, error } = spawnSync(command, args, { cwd: root, stdio: 'inherit', ...options });
  if (error) process.stderr.write(`plasmatop: ${command} could not be started: ${error.message}\n`);
  if (error) return 127;
  return signal ? 128 : (status ?? 1);
};

export const fail = (what, remedy) => {
  process.stderr.write(`plasmatop: ${what}\n  ${remedy}\n`);
  process.exit(1);
};

/** A worktree may borrow the packages of another checkout: installing through the link would empty that one's folder. */
const isBorrowed = (folder) => lstatSync(folder, { throwIfNoEntry: false })?.isSymbolicLink() ?? false;

/** Size of what is installed so far, MB. npm unpacks some of it twice for a while. */
const installedMb = () => {
  let bytes = 0;
  for (const entry of readdirSync(at('node_modules'), { withFileTypes: true, recursive: true })) {
    if (entry.isFile()) {
      bytes +=
        lstatSync(join(entry.parentPath ?? entry.path, entry.name), { throwIfNoEntry: false })?.size ?? 0;
    }
  }
  return Math.round(bytes / 1e6);
};

/** The command line of npm. Inside an npm script, npm_execpath is the very npm that the operator called. */
export const npmCommand = () => {
  const npm = process.env.npm_execpath;
  return npm?.endsWith('.js') ? [process.execPath, npm] : ['npm'];
};

/** Runs npm, and says every few seconds how far it is: on a slow line this takes minutes. */
const runNpm = async (args, wholeMb) => {
  const [command, ...first] = npmCommand();
  const timer = setInterval(() => {
    try {
      process.stderr.write(`  ${Math.min(installedMb(), wholeMb)} of about ${wholeMb} MB\n`);
    } catch {
      // npm has just moved the folder away.
    }
  }, 5000);
  const child = spawn(command, [...first, ...args], { cwd: root, stdio: 'inherit' });
  const status = await new Promise((resolve) => {
    child.once('error', ({ message }) => {
      process.stderr.write(`plasmatop: npm could not be started: ${message}\n`);
      resolve(127);
    });
    child.once('close', (code) => resolve(code ?? 128));
  });
  clearInterval(timer);
  return status;
};

/** Installs what `scope` needs: `run` is the program and its build, `all` also what tests and checks need. */
const install = async (scope) => {
  if (isBorrowed(at('node_modules'))) return;
  const packages = hashFiles([at('package.json'), at('package-lock.json')]);
  const isThere = [scope, 'all'].some((one) => stampIs(installStamp, `${packages} ${one}`));
  if (isThere && existsSync(pinnedNode)) return;
  const [title, wholeMb] =
    scope === 'all' ? ['Installing the packages for tests', 530] : ['Installing packages', 250];
  process.stderr.write(`${title} into node_modules: about ${wholeMb} MB, only this once\n`);
  // NODE_ENV=production would leave out what builds and tests.
  const args = ['ci', scope === 'all' ? '--include=dev' : '--omit=dev'];
  const status = await runNpm(
    [...args, '--no-audit', '--no-fund', '--no-progress', '--loglevel=error'],
    wholeMb,
  );
  if (status !== 0) fail('npm ci failed', 'Is the npm registry reachable? The error of npm is above.');
  if (run(pinnedNode, ['--version'], { stdio: 'ignore' }) !== 0) {
    fail(
      'the pinned Node was not installed',
      'Install scripts must be allowed for the package "node": npm ci --foreground-scripts shows why.',
    );
  }
  writeFileSync(installStamp, `${packages} ${scope}`);
};

const build = () => {
  const wanted = hashFiles([
    ...filesBelow(at('src')),
    ...filesBelow(at('known')),
    ...filesBelow(at('scripts', 'fast-ink')),
    at('scripts', 'build.mjs'),
    at('package.json'),
    at('package-lock.json'),
  ]);
  if (stampIs(buildStamp, wanted)) return;
  process.stderr.write('Building plasmatop\n');
  rmSync(at('dist'), { recursive: true, force: true });
  mkdirSync(at('dist'), { recursive: true });
  if (run(pinnedNode, [at('scripts', 'build.mjs')], { env: pinnedEnv() }) !== 0)
    fail('the build failed', 'The error is above.');
  writeFileSync(buildStamp, wanted);
};

export const setUp = async (scope) => {
  await install(scope);
  build();
};

if (process.argv[1] === fileURLToPath(import.meta.url)) await setUp('run');
