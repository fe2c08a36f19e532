// `npm run test:mutation`: installs Stryker if it is missing or out of date, and runs it with the given arguments.
import { execFileSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { join } from 'node:path';

const here = import.meta.dirname;
const changedMs = (file) => statSync(join(here, file), { throwIfNoEntry: false })?.mtimeMs ?? 0;

if (changedMs('node_modules/.package-lock.json') < changedMs('package-lock.json'))
  execFileSync('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd: here, stdio: 'inherit' });

process.chdir(join(here, '../..'));
Object.assign(process.env, { TEST_CASES: 'few', TZ: 'UTC' });
const { StrykerCli } = await import('@stryker-mutator/core');
new StrykerCli(process.argv.toSpliced(2, 0, 'run', join(here, 'stryker.config.mjs'))).run();
