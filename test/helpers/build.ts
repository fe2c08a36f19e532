/** Vitest's global set-up: builds the program if it is stale, so that `npx vitest` never tests an old build. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

export default (): void => {
  const script = fileURLToPath(new URL('../../scripts/setup.mjs', import.meta.url));
  const { status } = spawnSync(process.execPath, [script], { stdio: 'inherit' });
  if (status !== 0) throw new Error('plasmatop could not be built; the error is above');
};
