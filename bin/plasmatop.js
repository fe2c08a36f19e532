#!/usr/bin/env node
// Finds a Node that is new enough, then hands over to dist/.
// CommonJS, and nothing newer than Node 10: an old Node must be able to read this file and say what it lacks.
const { spawn } = require('child_process');
const { existsSync } = require('fs');
const { homedir } = require('os');
const { dirname, join } = require('path');
const { isatty } = require('tty');
const { pathToFileURL } = require('url');

const root = dirname(__dirname);
const [major, minor] = process.versions.node.split('.').map(Number);
const newEnough = major > 22 || (major === 22 && minor >= 19);
const bundle = join(root, 'dist', 'cli.js');
const ownNode = join(root, 'node_modules', 'node', 'bin', 'node');

// As in scripts/setup.mjs. Only Node's command line can set them.
const nodeFlags = ['--max-semi-space-size=4', '--heap-growing-percent=60', '--no-parallel-scavenge'];
const nodeWords = nodeFlags.concat(__filename, process.argv.slice(2));
// They are worth a second start of Node only on a terminal, and only if nobody has given Node flags of their own.
const startsAnew =
  isatty(0) &&
  isatty(1) &&
  process.execve !== undefined &&
  // A Node that does not know one of V8's flags would not start at all.
  major <= 24 &&
  process.execArgv.length === 0 &&
  !process.env.NODE_OPTIONS &&
  // That start closes inherited files, such as those of `<(…)`.
  !process.argv.concat(Object.values(process.env)).some((word) => /\/fd\/\d/.test(word));

const refuse = (text) => {
  process.stderr.write(text);
  process.exit(70);
};

if (!existsSync(bundle)) {
  refuse('plasmatop: not built yet. Run: npm run setup\n');
} else if (newEnough && startsAnew) {
  // Before 22.21.1, Node passes on no environment by default.
  process.execve(process.execPath, [process.execPath].concat(nodeWords), process.env);
} else if (newEnough) {
  // Not in /tmp, where Node puts it by default: there, another user could leave compiled code for us to run.
  require('module').enableCompileCache(
    join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'plasmatop'),
  );
  import(pathToFileURL(bundle).href);
} else if (existsSync(ownNode) && !process.env.PLASMATOP_REEXEC) {
  const child = spawn(ownNode, nodeWords, {
    stdio: 'inherit',
    env: Object.assign({}, process.env, { PLASMATOP_REEXEC: '1' }),
  });
  // The terminal sends Ctrl-C to both; the child decides what it means.
  process.on('SIGINT', () => {});
  for (const signal of ['SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal));
  child.on('error', (error) => refuse(`plasmatop: ${ownNode} could not be started: ${error.message}\n`));
  child.on('exit', (code, signal) => {
    if (signal) {
      // Our own handlers would swallow it, and the caller would see a success.
      process.removeAllListeners(signal);
      process.kill(process.pid, signal);
    } else process.exit(code === null ? 70 : code);
  });
} else {
  refuse(
    `plasmatop: needs Node 22.19 or newer, and this is ${process.versions.node} (${process.execPath}).\n` +
      '  Install a newer Node, or use the plasmatop that needs none: the single file, the .deb or the .rpm.\n',
  );
}
