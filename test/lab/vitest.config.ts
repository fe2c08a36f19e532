import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
import { NATIVE_MODULES } from '../helpers/native-modules.ts';
import { LAB_TIMEOUT_MS, stories, storyLabs, watchesFirstBoot } from './script.ts';

/** Runs the stories on real hosts: one at a time within a file, and as many files at a time as there are labs. */
export default defineConfig({
  test: {
    ...NATIVE_MODULES,
    root: fileURLToPath(new URL('../../', import.meta.url)),
    include: [watchesFirstBoot ? 'test/lab/first-boot/*.test.ts' : stories],
    globalSetup: ['test/helpers/build.ts', 'test/lab/set-up.ts'],
    setupFiles: watchesFirstBoot ? [] : ['test/lab/restore.ts'],
    tags: [{ name: 'gate', description: 'runs in .ci/run; all others run in .ci/full' }],
    maxWorkers: storyLabs.length,
    // A wait runs out before its story does, because only the error of the wait names what was missing.
    testTimeout: 4 * LAB_TIMEOUT_MS,
    hookTimeout: 2 * LAB_TIMEOUT_MS,
    expect: { poll: { timeout: LAB_TIMEOUT_MS, interval: 200 } },
    env: { FORCE_COLOR: '1', TZ: 'UTC', LC_ALL: 'C.UTF-8' },
  },
});
