/** Makes the release that the tests install. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { TestProject } from 'vitest/node';

export default ({ vitest }: TestProject): void => {
  const script = fileURLToPath(new URL('../../scripts/release.mjs', import.meta.url));
  // The tests with the tag `gate` install only the files for this machine.
  const flags = vitest.config.tagsFilter?.includes('gate') ? ['--quick'] : [];
  const { status } = spawnSync(process.execPath, [script, ...flags], { stdio: 'inherit' });
  if (status !== 0) throw new Error('the release could not be made; the error is above');
};
