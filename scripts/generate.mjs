// Runs every scripts/generate-*.ts in turn, and stops at the first failure. `npm run pictures` generates the pictures.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { root, run } from './shell.mjs';

const scripts = readdirSync(join(root, 'scripts')).filter((name) => /^generate-.*\.ts$/.test(name));

for (const name of scripts.toSorted()) {
  process.stdout.write(`── ${name}\n`);
  const status = run(process.execPath, [join(root, 'scripts', name)]);
  if (status !== 0) process.exit(status);
}
