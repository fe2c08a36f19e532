// Measures which parts of src/ the tests execute. vitest.config.ts has the settings of the reports.
import { join } from 'node:path';
import { root, run } from './shell.mjs';

const args = process.argv.slice(2);
const hasTier = args.some((arg) => arg.startsWith('--project'));
const tiers = hasTier ? [] : ['--project=unit'];
const vitest = join(root, 'node_modules', '.bin', 'vitest');
process.exit(run(process.execPath, [vitest, 'run', ...tiers, ...args, '--coverage.enabled']));
