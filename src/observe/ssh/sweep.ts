/** Closes the connections of a killed console, whose ssh processes would otherwise run as long as the nodes are up. */
import { spawn } from 'node:child_process';
import { abandonedDirectories } from '../../lib/process-alive.ts';
import { DETACHED } from './process.ts';

/**
 * Waits for the end of its input, asks the master behind each socket in its directory to exit, and removes the
 * directory. It signals no process, because a pid may have been reused. It ignores ssh_config, so that nothing in it is
 * run; ssh requires a host name, but does not use it.
 */
const CLEANUP_SCRIPT = `
while read -r _; do :; done
for socket in [0-9]*; do
  [ ! -S "$socket" ] || ssh -F none -S "$socket" -O exit -- node &
done
wait
rm -f [0-9]*
rmdir -- "$PWD"`;

const spawnCleanup = (directory: string, input: 'pipe' | 'ignore'): (() => void) => {
  const child = spawn('sh', ['-c', CLEANUP_SCRIPT], {
    cwd: directory,
    stdio: [input, 'ignore', 'ignore'],
    ...DETACHED,
  });
  // Without a shell, the connections remain until the nodes end them.
  child.on('error', () => {});
  child.stdin?.on('error', () => {});
  child.unref();
  return () => child.kill();
};

/**
 * Starts a process that ends all connections with sockets in `directory` as soon as this process has ended, however
 * that happens. Returns the function that stops it.
 */
export const guardConnections = (directory: string): (() => void) => spawnCleanup(directory, 'pipe');

/** Closes the connections of consoles that were killed together with their guard process. Never rejects. */
export const sweepConnections = async (runtimeDir: string, prefix: string): Promise<void> => {
  for (const directory of await abandonedDirectories(runtimeDir, prefix)) spawnCleanup(directory, 'ignore');
};
