// soak.ts loads this into the console. At SIGUSR2, it collects all garbage and writes the memory usage to a file.
import { renameSync, writeFileSync } from 'node:fs';

const file = process.env.HEAP_PROBE_FILE;

process.on('SIGUSR2', () => {
  globalThis.gc();
  // A second collection frees what the finalisers of the first have released.
  setImmediate(() => {
    globalThis.gc();
    writeFileSync(`${file}.new`, JSON.stringify(process.memoryUsage()));
    renameSync(`${file}.new`, file);
  });
});
