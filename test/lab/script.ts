/** Locates the lab's script and the lab of each test worker, and sets the stories' time limit. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const labScript = fileURLToPath(new URL('lab.sh', import.meta.url));

/** The only time limit of the stories: a command or a wait that takes this long hangs. No story asserts a speed. */
export const LAB_TIMEOUT_MS = 90_000;

/** What runs on the hosts. Each cluster has its own stories. */
export const cluster = process.env.LAB_CLUSTER || 'plasmacloud';
/** The stories in `trixie/` need a newer systemd than Debian 12 has. */
const common = process.env.LAB_SUITE === 'trixie' ? '{,trixie/}' : '';
export const stories = `test/lab/stories/${cluster === 'plasmacloud' ? common : `${cluster}/`}*.test.ts`;

/** With LAB_FIRST_BOOT=1, the stories that begin before the hosts are powered on run instead. */
export const watchesFirstBoot = process.env.LAB_FIRST_BOOT === '1';

/** The labs of a run are named after this and numbered. Runs with different names can go side by side. */
export const runName = process.env.LAB_NAME || 'story';

/** Each story file has a lab to itself while it runs, so as many files run at a time as there are labs. */
export const storyLabs = (process.env.STORY_LABS === '1' ? [1] : [1, 2]).map(
  (workerNumber) => `${runName}${workerNumber}`,
);

/** The folder of the packages and of all labs. */
export const labHome = process.env.LAB_DIR || join(process.env.XDG_CACHE_HOME || '/var/tmp', 'plasmatop-lab');

/** The environment that selects this worker's lab. vitest numbers the workers that run at a time from 1. */
export const workerLabEnv = (): { readonly LAB_NAME: string } => {
  const workerNumber = process.env.VITEST_POOL_ID;
  if (!workerNumber) throw new Error('only a test worker has a lab: run the stories with npm run test:lab');
  return { LAB_NAME: `${runName}${workerNumber}` };
};

/** The folder of this worker's lab. */
export const labDirectory = (): string => join(labHome, 'labs', workerLabEnv().LAB_NAME);
