/** Checks that the report of a story tells what was staged: the fault, its time, and what mended it. */
import { expect, onTestFinished } from 'vitest';
import type { Desk } from './hosts.ts';

type Staged = {
  /** Just before the fault. */
  readonly atMs: number;
  /** The sentence about the cause. */
  readonly cause: RegExp;
  /** The row of the table of what ended it, from the part that was at fault on. */
  readonly mended: RegExp;
  /** The interval of the checks, if only they can tell when it began. systemd notes the times of its units. */
  readonly checkedEveryMs?: number;
};

const TOLERANCE_MS = 2000;
/** The command or the action that causes a fault takes its time on a busy machine. */
const STAGING_MS = 6000;
const DAY_MS = 86_400_000;

/** The time of day, which the report has in whole seconds, on the day of the story. */
const timeOf = (clock: string, nearMs: number): number => {
  const [hours = 0, minutes = 0, seconds = 0] = clock.split(':').map(Number);
  const ofDayMs = ((hours * 60 + minutes) * 60 + seconds) * 1000;
  const sinceMs = ofDayMs - (nearMs % DAY_MS);
  return nearMs + sinceMs + (sinceMs < -DAY_MS / 2 ? DAY_MS : 0);
};

const sectionOf = (report: string, title: string): string =>
  new RegExp(`^### ${title}\\n([\\s\\S]*?)(?=^### )`, 'm').exec(report)?.[1] ?? '';

/** The console may be open still: it records until the cluster is well, and systemd may answer only after the checks. */
export const expectReport = async (
  at: Desk,
  { atMs, cause, mended, checkedEveryMs = 0 }: Staged,
): Promise<void> => {
  const write = async (): Promise<string> => (await at.run('report')).stdout;
  let report = '';
  onTestFinished(({ task }) => {
    if (task.result?.state === 'fail') process.stderr.write(`${report}\n`);
  });
  const ended = async (): Promise<string> => {
    report = await write();
    return /^plasmatop showed it for .*, from [\d:]+ to /m.test(report)
      ? sectionOf(report, 'How it ended')
      : '';
  };
  await expect.poll(ended, { timeout: 40_000, interval: 1000 }).toMatch(mended);
  const told = sectionOf(report, 'The cause');
  expect(told).toMatch(cause);
  const began = /It began (?:at|between) ([\d:]+)(?: and ([\d:]+))?/.exec(told);
  const [from = '', to = from] = began?.slice(1).filter(Boolean) ?? [];
  // A check may begin an interval after the fault, later on a busy machine, and waits as long for its answer.
  expect(timeOf(from, atMs), told).toBeLessThanOrEqual(atMs + STAGING_MS);
  expect(timeOf(to, atMs), told).toBeGreaterThanOrEqual(atMs - TOLERANCE_MS);
  expect(timeOf(to, atMs) - timeOf(from, atMs), told).toBeLessThanOrEqual(3 * checkedEveryMs + TOLERANCE_MS);
};
