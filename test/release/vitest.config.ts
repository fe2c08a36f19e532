import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
import { TEST_TIMEOUT_MS, WAIT_TIMEOUT_MS } from '../helpers/timeouts.ts';

/** Tests what `npm run release` makes, where people install it. */
export default defineConfig({
  test: {
    root: fileURLToPath(new URL('../../', import.meta.url)),
    include: ['test/release/*.test.ts'],
    // A process for each file would load the program's sources again each time.
    isolate: false,
    globalSetup: ['test/helpers/build.ts', 'test/release/set-up.ts'],
    tags: [{ name: 'gate', description: 'runs in .ci/run; all others run in .ci/full' }],
    testTimeout: TEST_TIMEOUT_MS,
    hookTimeout: TEST_TIMEOUT_MS,
    expect: { poll: { timeout: WAIT_TIMEOUT_MS } },
    env: { FORCE_COLOR: '1', TZ: 'UTC' },
  },
});
