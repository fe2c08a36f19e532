// Runs the stories, which are end-to-end tests on real hosts. They are not part of `npm test`, because they need root,
// namespaces and a few Debian packages.
import { spawn, spawnSync } from 'node:child_process';
import { ftruncateSync, openSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { labHome, labScript, runName, storyLabs } from '../test/lab/script.ts';
import { root } from './shell.mjs';

// If no lab can run here, the stories report the reason, and no lock is needed.
const hasLabs = spawnSync(labScript, ['check'], { stdio: 'ignore' }).status === 0;
if (hasLabs) {
  const file = join(labHome, `${runName}.lock`);
  const lock = openSync(file, 'a');
  // The lock belongs to the open file, so this process holds it until it exits. No later child process inherits the
  // descriptor.
  const { status } = spawnSync('flock', ['-n', '3'], { stdio: ['ignore', 'inherit', 'inherit', lock] });
  if (status !== 0) {
    process.stderr.write(
      `plasmatop: these labs are in use by process ${readFileSync(file, 'utf8')} (${file}): wait until it has ended, or set another LAB_NAME\n`,
    );
    process.exit(1);
  }
  ftruncateSync(lock);
  writeSync(lock, String(process.pid));
}

const config = join(root, 'test', 'lab', 'vitest.config.ts');
const child = spawn(
  process.execPath,
  [join(root, 'node_modules', '.bin', 'vitest'), 'run', '--config', config, ...process.argv.slice(2)],
  { stdio: 'inherit' },
);
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal));
child.on('exit', (code, signal) => {
  // The tests shut down their labs themselves, unless they were interrupted.
  for (const LAB_NAME of hasLabs ? storyLabs : [])
    spawnSync(labScript, ['down'], { stdio: 'inherit', env: { ...process.env, LAB_NAME } });
  process.exit(signal ? 1 : (code ?? 1));
});
