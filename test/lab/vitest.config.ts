import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
import { PATIENCE_MS } from '../helpers/patience.ts';
import { stories, storyLabs } from './script.ts';

/** Runs the stories on real hosts: one at a time within a file, and as many files at a time as there are labs. */
export default defineConfig({
  test: {
    root: fileURLToPath(new URL('../../', import.meta.url)),
    include: [stories],
    globalSetup: ['test/lab/set-up.ts'],
    tags: [{ name: 'gate', description: 'runs in .ci/run; all others run in .ci/full' }],
    maxWorkers: storyLabs.length,
    testTimeout: 150_000,
    hookTimeout: 120_000,
    // In CI, a story that fails on a busy machine gets a second try, because every story begins on healthy hosts.
    // The report names the stories that needed it.
    retry: process.env.CI === 'true' ? 1 : 0,
    expect: { poll: { timeout: PATIENCE_MS } },
    env: { FORCE_COLOR: '1', TZ: 'UTC', LC_ALL: 'C.UTF-8' },
  },
});
