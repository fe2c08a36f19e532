/** Tests which files scripts/lint-shell.ts gives to ShellCheck, in a repository without any commit. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeEach, expect, it } from 'vitest';
import { createTestDirectory } from '../e2e/test-resources.ts';
import { missingToolReason } from '../helpers/tool.ts';

const linter = join(import.meta.dirname, '../../scripts/lint-shell.ts');
const UNQUOTED = 'rm $1\n';

const lint = async (files: Record<string, string>, exempt: readonly string[] = []) => {
  const cwd = createTestDirectory();
  await execa('git', ['init'], { cwd });
  mkdirSync(join(cwd, 'scripts'));
  writeFileSync(join(cwd, 'scripts/shellcheck-exempt.txt'), ['# A comment.', ...exempt, ''].join('\n'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  return execa(process.execPath, [linter], { cwd, reject: false });
};

beforeEach(({ skip }) => skip(missingToolReason('shellcheck') !== undefined));

it('finds new shell scripts by their extension or shebang', async () => {
  const { exitCode, stdout } = await lint({
    'library.sh': `# shellcheck shell=sh\n${UNQUOTED}`,
    posix: `#!/bin/sh -e\n${UNQUOTED}`,
    bash: `#!/usr/bin/env bash\n${UNQUOTED}`,
  });
  expect(stdout.match(/(?<=^In )\S+/gmu)?.sort()).toEqual(['bash', 'library.sh', 'posix']);
  expect(exitCode).toBe(1);
});

it('passes correct scripts, and leaves out exempt scripts, ignored files and other languages', async () => {
  const files = {
    'new.sh': '#!/bin/sh\nrm "$1"\n',
    'old.sh': `#!/bin/sh\n${UNQUOTED}`,
    '.gitignore': 'ignored.sh\n',
    'ignored.sh': `#!/bin/sh\n${UNQUOTED}`,
    fish: `#!/usr/bin/fish\n${UNQUOTED}`,
  };
  expect(await lint(files, ['old.sh'])).toMatchObject({ exitCode: 0, stdout: '' });
});

it('fails if an exempt script no longer exists', async () => {
  expect(await lint({}, ['old.sh'])).toMatchObject({
    exitCode: 1,
    stdout: 'scripts/shellcheck-exempt.txt: there is no shell script old.sh. Delete its line.',
  });
});
