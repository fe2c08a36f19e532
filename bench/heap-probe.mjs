// soak.ts loads this into the console. At SIGUSR2, it collects all garbage and writes the memory usage to a file.
import { renameSync, writeFileSync } from 'node:fs';
import { getHeapSpaceStatistics } from 'node:v8';

const file = process.env.HEAP_PROBE_FILE;

/** Returns the bytes of the heap that hold machine code, bytecode and their metadata. They grow as V8 optimises. */
const compiledCodeBytes = () =>
  getHeapSpaceStatistics()
    .filter((space) => /^(?:code|trusted)_/u.test(space.space_name))
    .reduce((sum, space) => sum + space.space_used_size, 0);

process.on('SIGUSR2', () => {
  globalThis.gc();
  // A second collection frees what the finalisers of the first have released.
  setImmediate(() => {
    globalThis.gc();
    writeFileSync(`${file}.new`, JSON.stringify({ ...process.memoryUsage(), code: compiledCodeBytes() }));
    renameSync(`${file}.new`, file);
  });
});
