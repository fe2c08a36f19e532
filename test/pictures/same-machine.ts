/** Hides from the program what differs between machines and between runs, so that a picture always has the same bytes. */
import * as fs from 'node:fs';
import { vi } from 'vitest';

vi.mock('node:os', async (original) => ({
  ...(await original<object>()),
  hostname: () => 'jump',
  userInfo: () => ({ username: 'ops' }),
}));

// The files are real, but each access ends at once. In the thread pool, the load would decide which one ends first.
vi.mock('node:fs/promises', async (original) => {
  const viaSyncCall =
    (name: string, ...first: readonly unknown[]) =>
    async (...rest: readonly unknown[]) =>
      Reflect.get(fs, `${name}Sync`)(...first, ...rest);
  const real = await original<object>();
  const names = Object.keys(real).filter((name) => `${name}Sync` in fs);
  const open = async (...args: Parameters<typeof fs.openSync>) => {
    const fd = fs.openSync(...args);
    return {
      stat: viaSyncCall('fstat', fd),
      sync: viaSyncCall('fsync', fd),
      close: viaSyncCall('close', fd),
      readFile: viaSyncCall('readFile', fd),
      write: async (bytes: Buffer) => ({ bytesWritten: fs.writeSync(fd, bytes) }),
      read: async (buffer: Buffer, ...where: [number, number, number]) => ({
        buffer,
        bytesRead: fs.readSync(fd, buffer, ...where),
      }),
    };
  };
  return { ...real, ...Object.fromEntries(names.map((name) => [name, viaSyncCall(name)])), open };
});

vi.spyOn(process, 'cpuUsage').mockReturnValue({ user: 0, system: 0 });
