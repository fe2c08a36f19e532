/**
 * `npm run pictures` regenerates the pictures in docs/. `npm run pictures -- FOLDER [SCENES [VIEWS]]` instead draws
 * every view into FOLDER, or only the scenes and views that match the patterns. Both run in Vitest, because they need
 * its fake timers.
 */
import { spawnSync } from 'node:child_process';
import { join, resolve } from 'node:path';

const root = join(import.meta.dirname, '..');
const [folder, scene = '.', views = '.'] = process.argv.slice(2);
const env =
  folder === undefined
    ? { PICTURES_RETAKE: '1' }
    : { PICTURES_GALLERY: resolve(process.env.INIT_CWD ?? '.', folder), PICTURES_VIEWS: views };

const { status } = spawnSync(
  process.execPath,
  [join(root, 'node_modules', '.bin', 'vitest'), 'run', '--project=pictures', '-t', scene],
  { cwd: root, stdio: 'inherit', env: { ...process.env, ...env } },
);
process.exitCode = status ?? 1;
