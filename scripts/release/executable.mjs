// Makes the single executables with Node's `--build-sea`: a Node binary with plasmatop inside, for each architecture.
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fail, root, run } from '../shell.mjs';
import { fetchNpmCopy, NPM_COPY } from './fetch-node.mjs';

export const ARCHITECTURES = ['x64', 'arm64'];

/**
 * Writes `plasmatop-linux-ARCH` into the folder `out` for each of `machines`, which must include this machine's
 * architecture, and uses the folder `work` for temporary files. Only the Node binaries with a pinned checksum are
 * embedded, whichever Node runs this script. Returns the path of Node's licence.
 */
export const makeExecutables = (machines, work, out) => {
  if (process.platform !== 'linux' || !ARCHITECTURES.includes(process.arch))
    fail('the release cannot be made on this machine', `Use Linux on ${ARCHITECTURES.join(' or ')}.`);
  const nodes = Object.fromEntries(
    machines.map((arch) => [arch, fetchNpmCopy(NPM_COPY, arch, join(work, `node-${arch}`))]),
  );
  const bundles = readdirSync(join(root, 'dist')).filter((name) => name.endsWith('.js'));
  for (const arch of machines) {
    const configFile = join(work, `sea-${arch}.json`);
    const config = {
      // The executable keeps this path, so it must not name the folder of the checkout.
      main: 'scripts/release/main.cjs',
      executable: nodes[arch],
      output: join(out, `plasmatop-linux-${arch}`),
      disableExperimentalSEAWarning: true,
      assets: Object.fromEntries(bundles.map((name) => [name, join(root, 'dist', name)])),
    };
    writeFileSync(configFile, JSON.stringify(config));
    if (run(nodes[process.arch], ['--build-sea', configFile]) !== 0)
      fail('Node could not build the executable', 'Its error is above. It needs the library libatomic.');
  }
  return join(work, `node-${process.arch}`, 'LICENSE');
};
