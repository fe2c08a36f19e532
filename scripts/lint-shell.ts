/** Runs ShellCheck on the shell scripts of the repository in the current folder, except for those that are exempt. */
import { execFileSync, spawnSync } from 'node:child_process';
import { closeSync, lstatSync, openSync, readFileSync, readSync } from 'node:fs';

const EXEMPT_LIST = 'scripts/shellcheck-exempt.txt';
const SHELL_EXTENSION = /\.(?:sh|bash)$/u;
const SHELL_SHEBANG = /^#!.*[/ ](?:a|ba|da|k)?sh(?:\s|$)/u;

const beginningOf = (file: string): string => {
  const buffer = Buffer.alloc(128);
  const descriptor = openSync(file, 'r');
  const length = readSync(descriptor, buffer);
  closeSync(descriptor);
  return buffer.toString('utf8', 0, length);
};

const isShellScript = (file: string): boolean =>
  // git also lists links, and files whose deletion has not been staged.
  lstatSync(file, { throwIfNoEntry: false })?.isFile() === true &&
  (SHELL_EXTENSION.test(file) || SHELL_SHEBANG.test(beginningOf(file)));

const files = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
  encoding: 'utf8',
});
const scripts = new Set(files.split('\0').filter(isShellScript));
const exempt = new Set(readFileSync(EXEMPT_LIST, 'utf8').match(/^[^#\n].*/gmu));

// A line that outlived its script would exempt the next script of that name.
for (const file of exempt.difference(scripts)) {
  process.stdout.write(`${EXEMPT_LIST}: there is no shell script ${file}. Delete its line.\n`);
  process.exitCode = 1;
}

const linted = [...scripts.difference(exempt)];
if (linted.length > 0) {
  const flags = ['--external-sources', '--source-path=SCRIPTDIR'];
  const { status, error } = spawnSync('shellcheck', [...flags, '--', ...linted], { stdio: 'inherit' });
  if (error) throw error;
  if (status !== 0) process.exitCode = 1;
}
