/** Makes the release that the tests install. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

export default (): void => {
  const script = fileURLToPath(new URL('../../scripts/release.mjs', import.meta.url));
  const { status } = spawnSync(process.execPath, [script], { stdio: 'inherit' });
  if (status !== 0) throw new Error('the release could not be made; the error is above');
};
