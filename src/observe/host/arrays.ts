/**
 * Parses the software RAID arrays in /proc/mdstat. The format is that of `md_seq_show` and `status_resync` in the
 * kernel's drivers/md/md.c. Pure.
 */

import type { RaidArray } from '../../model/host.ts';

export const MDSTAT_FILE = '/proc/mdstat';

/** The search terms for an array's heading and its size. Its progress has a slash, which the load's term selects. */
export const MDSTAT_TERMS = [' : ', ' blocks'] as const;

const MAX_ARRAYS = 64;
const MAX_FAILED_MEMBERS = 16;

/** "md0 : active raid1 sdb1[1](F) sda1[0]". Newer kernels print `broken` for an array that has lost its data. */
const HEADING = /^(md[\w-]{1,32}) : (active|inactive|broken)\b/u;
const FAILED_MEMBER = /^([\w!-]{1,32})\[\d+\](?:\([A-Z]\))?(?:\(J\))?\(F\)$/u;
/** "[2/1] [U_]": the members that the array should have, and those that are in sync. */
const MEMBER_COUNTS = / \[(\d{1,4})\/(\d{1,4})\] \[[U_]+\]/u;
/** A `check`, `resync` or `reshape` has the same form, but restores no member. */
const RECOVERY = / recovery = {0,2}(\d{1,3})\.\d%/u;
/** The container of a firmware RAID only holds metadata, and is always inactive. Its arrays have `external:/md127/0`. */
const CONTAINER = / super external:[a-z]/u;

const arrayOf = ([heading = '', ...otherLines]: readonly string[]): RaidArray | [] => {
  const [, name, state] = HEADING.exec(heading) ?? [];
  const details = otherLines.join('\n');
  if (name === undefined || CONTAINER.test(details)) return [];
  const failedMembers = heading.split(' ').flatMap((word) => FAILED_MEMBER.exec(word)?.[1] ?? []);
  const [, expected, working] = MEMBER_COUNTS.exec(details) ?? [];
  const [, percent] = RECOVERY.exec(details) ?? [];
  return {
    name,
    state: state as RaidArray['state'],
    ...(expected !== undefined && { members: { expected: Number(expected), working: Number(working) } }),
    ...(failedMembers.length > 0 && { failedMembers: failedMembers.slice(0, MAX_FAILED_MEMBERS).toSorted() }),
    ...(percent !== undefined && { rebuiltPercent: Number(percent) }),
  };
};

/** `lines` is the output of a grep over several files, in which each line begins with the name of its file. */
export const arraysIn = (lines: readonly string[]): readonly RaidArray[] => {
  const prefix = `${MDSTAT_FILE}:`;
  const blocks: string[][] = [];
  for (const line of lines.filter((one) => one.startsWith(prefix))) {
    const text = line.slice(prefix.length);
    if (text.startsWith(' ')) blocks.at(-1)?.push(text);
    else blocks.push([text]);
  }
  return blocks.flatMap(arrayOf).slice(0, MAX_ARRAYS);
};
