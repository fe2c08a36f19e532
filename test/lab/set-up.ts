/** Checks that a lab can run and fetches its packages before the stories, and removes the labs afterwards. */
import { spawnSync } from 'node:child_process';
import { execa } from 'execa';
import type { TestProject } from 'vitest/node';
import { labScript, storyLabs } from './script.ts';

declare module 'vitest' {
  export interface ProvidedContext {
    /** Why no lab can run here; empty if one can. */
    readonly whyNoLab: string;
  }
}

export default async (project: TestProject): Promise<(() => Promise<void>) | undefined> => {
  const check = spawnSync(labScript, ['check'], { encoding: 'utf8' });
  const why = check.status === 0 ? '' : check.stdout.trim() || String(check.error ?? check.stderr);
  project.provide('whyNoLab', why);
  if (why !== '') {
    const text = `the lab cannot run here: ${why.replaceAll('\n', '; ')}`;
    if (process.env.CI) throw new Error(text);
    process.stderr.write(`plasmatop: ${text}\n`);
    return undefined;
  }
  await execa(labScript, ['fetch'], { stdio: 'inherit' });
  return async () => {
    for (const LAB_NAME of storyLabs)
      await execa(labScript, ['down'], { stdio: 'inherit', env: { LAB_NAME } });
  };
};
