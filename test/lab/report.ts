/** Checks that the report of a story names what was staged: the fault, its time, and what fixed it. */
import { expect } from 'vitest';
import type { OperatorHost } from './hosts.ts';

type StagedFault = {
  /** When the console was opened on the healthy cluster, just before the fault was staged. */
  readonly openedMs: number;
  /** When the screen showed the fault. */
  readonly displayedMs: number;
  /** The sentence about the cause. */
  readonly cause: RegExp;
  /** The rows of the timeline that say how the fault ended. */
  readonly fixed: RegExp;
};

const DAY_S = 86_400;

/** Whole seconds from `sinceMs` to a time of day ("20:49:03", UTC) within 12 hours of it; negative if that is earlier. */
export const secondsAfter = (sinceMs: number, time: string): number => {
  const seconds = Date.parse(`1970-01-01T${time}Z`) / 1000 - (Math.floor(sinceMs / 1000) % DAY_S);
  return ((seconds + 1.5 * DAY_S) % DAY_S) - DAY_S / 2;
};

/** The console may still be open: it records until the cluster is healthy, and the report is awaited until then. */
export const expectReport = async (
  operator: OperatorHost,
  { openedMs, displayedMs, cause, fixed }: StagedFault,
): Promise<void> => {
  let report = '';
  const section = (title: string): string =>
    new RegExp(`^### ${title}\\n([\\s\\S]*?)(?=^### )`, 'm').exec(report)?.[1] ?? '';
  const timelineOnceResolved = async (): Promise<string> => {
    report = (await operator.run('report')).stdout;
    return /^The incident lasted .*, from [\d:]+ to /m.test(report) ? section('Timeline') : '';
  };
  await expect.poll(timelineOnceResolved).toMatch(fixed);
  expect(section('Cause')).toMatch(cause);
  const [, from = '', to = from] =
    /The fault began (?:at|between) ([\d:]+)(?: and ([\d:]+))?/.exec(section('Cause')) ?? [];
  expect(secondsAfter(openedMs, to), report).toBeGreaterThanOrEqual(0);
  expect(secondsAfter(displayedMs, to), report).toBeLessThanOrEqual(0);
  expect(secondsAfter(displayedMs, from), report).toBeLessThanOrEqual(secondsAfter(displayedMs, to));
};
