/**
 * `npm run pictures` takes the pictures of docs/ anew. `npm run pictures -- FOLDER [SCENES [VIEWS]]` draws every
 * view into FOLDER instead, or those that match the patterns. Vitest runs both, because it provides the virtual time.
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
