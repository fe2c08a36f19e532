/**
 * Runs the collector of jobs on the answers in test/fixtures/jobs. They come from Debian 12's and 13's cron, cronie 1.8
 * and systemd 257.
 */

import { readFileSync } from 'node:fs';
import { systemClock } from '../../src/lib/clock.ts';
import type { NodeJobs } from '../../src/model/job-schema.ts';
import { jobsCollector } from '../../src/observe/jobs/jobs-collector.ts';
import { JOBS_SCRIPT } from '../../src/observe/jobs/script.ts';
import { collectorOn } from './collector.ts';

export const jobsFixture = (name: string): string =>
  readFileSync(new URL(`../fixtures/jobs/${name}.txt`, import.meta.url), 'utf8');

const NOW = /(?<=plasmatop:now\n)\d+/u;

/** When the answer was given, ms. */
export const timeOf = (answer: string): number => Number(NOW.exec(answer)?.[0]) * 1000;

/** The answer of a node on which nothing has happened for this long. */
export const answerAfter = (answer: string, seconds: number): string =>
  answer.replace(NOW, (now) => `${Number(now) + seconds}`);

/**
 * A node that gives `node.answer` to the script, and whose clock agrees with ours. `asked` has the script's subjects, and
 * `others` has the other commands, of which journalctl gets `node.journal`.
 */
export const jobsNode = (answer: string) => {
  const node = { answer, journal: '', nowMs: timeOf(answer), asked: [] as string[], others: [] as string[] };
  const run = async (command: readonly string[] | string) => {
    const scriptIndex = typeof command === 'string' ? -1 : command.indexOf(JOBS_SCRIPT);
    if (scriptIndex >= 0) node.asked.push([command.slice(scriptIndex + 3)].flat().join(' '));
    else node.others.push([command].flat().join(' '));
    const otherOutput = command.includes('journalctl') ? node.journal : '';
    const stdout = scriptIndex >= 0 ? node.answer : otherOutput;
    return { ok: true, exitCode: 0, stdout, stderr: '', truncated: false, durationMs: 1 };
  };
  const clock = { ...systemClock, now: () => node.nowMs, monotonic: () => node.nowMs };
  const read = collectorOn(jobsCollector, { run, runLine: run, state: () => ({ state: 'up' }) }, { clock });
  return { node, read: async (...options: Parameters<typeof read>) => (await read(...options)) as NodeJobs };
};

export const jobsIn = (answer: string, journal = ''): Promise<NodeJobs> => {
  const { node, read } = jobsNode(answer);
  node.journal = journal;
  return read();
};
