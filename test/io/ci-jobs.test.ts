/** Checks that the jobs of .ci/full cover every story, incident script and cluster. */
import { globSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, expect, it } from 'vitest';
import { CLUSTERS } from '../../bench/faults/course.ts';
import { incidentFiles } from '../../bench/faults/incident.ts';
import { parseScript } from '../../bench/faults/script.ts';
import { repository } from '../e2e/driver.ts';

const full = join(repository, '.ci', 'full');

/** The commands of the jobs whose failure counts. */
let commands: readonly string[];
beforeAll(async () => {
  const { stdout } = await execa(full, ['--list'], { lines: true });
  commands = stdout.filter((line) => !line.startsWith('unstable'));
});

/** Expects jobs with this text, which together run all parts of one division. */
const expectAllParts = (text: string): void => {
  const parts = commands.filter((line) => line.includes(text)).map((line) => /\d+\/\d+/u.exec(line)?.[0]);
  expect(parts, text).not.toEqual([]);
  expect(parts, text).toEqual(parts.map((_, at) => `${at + 1}/${parts.length}`));
};

it('has jobs for each file of stories', () => {
  const files = globSync('test/lab/stories/**/*.test.*', { cwd: repository });
  expect(files).toContain('test/lab/stories/boot.test.ts');
  for (const file of files) {
    expect(file).toMatch(/\.test\.ts$/u);
    const folder = basename(dirname(file));
    if (folder === 'trixie') expectAllParts(file);
    else expectAllParts(folder === 'stories' ? 'plasmacloud LAB_SUITE=bookworm' : `=${folder} LAB_SUITE=`);
  }
});

it.each(['plasmacloud', 'cloud', 'shop'])('has a job for the first boot of %s', (cluster) => {
  expect(commands).toContainEqual(expect.stringContaining(`LAB_CLUSTER=${cluster} LAB_FIRST_BOOT=1`));
});

it('has jobs for each incident script, for the fixed faults, and for each healthy cluster', () => {
  for (const file of incidentFiles().filter((one) => basename(one) !== 'run.sh'))
    expectAllParts(`--incidents --cluster ${parseScript(readFileSync(file, 'utf8')).cluster} `);
  expectAllParts('--fixed');
  for (const cluster of CLUSTERS)
    expect(commands).toContainEqual(expect.stringContaining(`--healthy 10 --cluster ${cluster}`));
});

it('refuses a name that is no job before it runs any', async () => {
  expect(await execa(full, ['deep', 'shpo'], { reject: false })).toMatchObject({ exitCode: 64, stdout: '' });
});
