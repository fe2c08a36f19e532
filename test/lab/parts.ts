/** Divides the stories among the jobs of .ci/full. Files are divided too, because one file can outlast a job. */
import { readdirSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import type { RunnerTask, RunnerTestCase } from 'vitest';

const storiesIn = (task: RunnerTask): readonly RunnerTask[] =>
  task.type === 'suite' ? task.tasks.flatMap(storiesIn) : [task];

/** Whether a story belongs to a part, such as `2/3`. Each story belongs to exactly one part of any division. */
export const isInPart = (story: RunnerTestCase, division = '1/1'): boolean => {
  const [part = 0, parts = 0] = division.split('/').map(Number);
  if (!(part >= 1 && part <= parts)) throw new Error(`STORY_PART=${division} is no part: write it like 2/3`);
  const { filepath } = story.file;
  // Each file begins with another part. Otherwise the first part would get every file that has a single story.
  const offset = readdirSync(dirname(filepath)).toSorted().indexOf(basename(filepath));
  return (offset + storiesIn(story.file).indexOf(story)) % parts === part - 1;
};
