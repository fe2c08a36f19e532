/** Simulates the symbolic links in a node's /dev/shm. All accounts share it, and a boot empties it. */
import { done, failed, type Reply, type Shell } from './reply.ts';

const SHM_FOLDER = '/dev/shm';

/** The name of a file in the folder; undefined for any other path. */
const nameOf = (path = ''): string | undefined =>
  path.startsWith(`${SHM_FOLDER}/`) ? path.slice(SHM_FOLDER.length + 1) : undefined;

/** `ln -sfT -- TEXT /dev/shm/NAME`. */
export const ln = ({ manager, world }: Shell, [, , text = '', path]: readonly string[]): Reply => {
  const name = nameOf(path);
  if (name === undefined) return failed(`ln: the demo has only ln -sfT -- TEXT ${SHM_FOLDER}/NAME\n`, 1);
  manager.shared.set(name, { text, atMs: world.nowMs });
  return done('');
};

/** `rm -f -- /dev/shm/NAME`. */
export const rm = ({ manager }: Shell, args: readonly string[]): Reply => {
  const name = nameOf(args.at(-1));
  if (name === undefined) return failed(`rm: the demo has only rm -f -- ${SHM_FOLDER}/NAME\n`, 1);
  manager.shared.delete(name);
  return done('');
};

/** `find /dev/shm … -name 'PREFIX*' -printf '%T@ %f %l\n'`, and the searches of the collectors. */
export const find = (shell: Shell, args: readonly string[]): Reply => {
  const valueAfter = (option: string): string => args[args.indexOf(option) + 1] ?? '';
  // No search is needed, because the simulated systemd reports changed unit files itself.
  if (args.includes('-cnewer')) return done('');
  // The simulated /dev/shm has no folders, and /tmp is empty.
  if (args[0] === '/tmp/' || (args[0] === `${SHM_FOLDER}/` && valueAfter('-type') === 'd')) return done('');
  if (args.includes('-ctime')) {
    const files = [...shell.manager.written];
    return done(files.map(([path, atMs]) => `${(shell.wallMs(atMs) / 1000).toFixed(9)} ${path}\n`).join(''));
  }
  if (args[0] !== SHM_FOLDER || !args.includes('-name') || !args.includes('-printf')) {
    return failed(`find: the demo has find ${SHM_FOLDER} -name 'NAME*' -printf FORMAT alone\n`, 1);
  }
  const prefix = valueAfter('-name').replace(/\*$/u, '');
  const symlinks = [...shell.manager.shared].filter(([name]) => name.startsWith(prefix));
  const lines = symlinks.map(
    ([name, { text, atMs }]) => `${(shell.wallMs(atMs) / 1000).toFixed(9)} ${name} ${text}\n`,
  );
  return done(lines.join(''));
};
