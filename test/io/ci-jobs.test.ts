/**
 * Checks that the CI jobs listed by .ci/full cover every lab story (end-to-end test), incident script and lab
 * cluster.
 */

import { globSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, expect, it } from 'vitest';
import { CLUSTERS } from '../../bench/faults/course.ts';
import { incidentFiles } from '../../bench/faults/incident.ts';
import { traceNames } from '../../bench/traces/files.ts';
import { repository } from '../e2e/driver.ts';

const ciScript = join(repository, '.ci', 'full');

/** The commands of the jobs whose failure counts. */
let commands: readonly string[];
beforeAll(async () => {
  const { stdout } = await execa(ciScript, ['--list'], { lines: true });
  commands = stdout.filter((line) => !line.startsWith('unstable'));
});

/** Expects that the jobs whose command contains `text` form a complete set of shards, 1/n to n/n. */
const expectAllShards = (text: string): void => {
  const shards = commands.filter((line) => line.includes(text)).map((line) => /\d+\/\d+/u.exec(line)?.[0]);
  expect(shards, text).not.toEqual([]);
  expect(shards, text).toEqual(shards.map((_, index) => `${index + 1}/${shards.length}`));
};

it('has CI jobs for every test file in test/lab/stories', () => {
  const files = globSync('test/lab/stories/**/*.test.*', { cwd: repository });
  expect(files).toContain('test/lab/stories/boot.test.ts');
  for (const file of files) {
    expect(file).toMatch(/\.test\.ts$/u);
    const folder = basename(dirname(file));
    if (folder === 'trixie') expectAllShards(file);
    else expectAllShards(folder === 'stories' ? 'plasmacloud LAB_SUITE=bookworm' : `=${folder} LAB_SUITE=`);
  }
});

it.each(CLUSTERS)('has a job for the first boot of %s, and its healthy minutes', (cluster) => {
  expect(commands).toContainEqual(expect.stringContaining(`LAB_CLUSTER=${cluster} LAB_FIRST_BOOT=1`));
});

it('has CI jobs for the --fixed run', () => {
  expectAllShards('--fixed');
});

it('has a trace, which the gate replays, of each incident script and each healthy cluster', () => {
  const scripts = incidentFiles()
    .map((path) => basename(path, '.sh'))
    .filter((name) => name !== 'run');
  const names = [...scripts, ...CLUSTERS.map((cluster) => `healthy-${cluster}`)];
  expect(names.filter((name) => !traceNames().includes(name))).toEqual([]);
});

it('rejects an unknown job name before running any job', async () => {
  expect(await execa(ciScript, ['deep', 'shpo'], { reject: false })).toMatchObject({
    exitCode: 64,
    stdout: '',
  });
});
