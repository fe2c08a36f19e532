/** Reads the CPU time, memory and descendants of a process from /proc. */
import { readdirSync, readFileSync } from 'node:fs';

/** Returns an empty string if the process has exited. */
const read = (pid: number, file: string): string => {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    return '';
  }
};

/** The fields of proc_pid_stat(5), from the third on. */
const statOf = (pid: number): readonly number[] =>
  read(pid, 'stat').split(') ').at(-1)?.split(' ').map(Number) ?? [];

/** The pids of a process and all its descendants. */
export const treeOf = (pid: number): readonly number[] => {
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
  const childrenByParent = Map.groupBy(pids, (one) => statOf(one)[1]);
  const tree = [pid];
  for (const one of tree) tree.push(...(childrenByParent.get(one) ?? []));
  return tree;
};

export const sum = (values: readonly number[]): number => values.reduce((total, one) => total + one, 0);

/** The CPU time of a process in seconds, including that of its children that have exited. */
export const cpuOf = (pid: number): number => {
  const stat = statOf(pid);
  // A clock tick is 10 ms, which is more than an idle ssh uses in a minute. schedstat is exact, but covers only one
  // thread, so it is used for single-threaded processes.
  const exact = stat[17] === 1 ? Number.parseInt(read(pid, 'schedstat'), 10) / 1e9 : 0;
  return (exact || sum(stat.slice(11, 13)) / 100) + sum(stat.slice(13, 15)) / 100;
};

/**
 * The memory of a process in MB, or 0 if it has exited. `Pss` divides each shared page among the processes that map it.
 */
export const memoryOf = (pid: number, kind: 'Rss' | 'Pss'): number =>
  (Number(new RegExp(`^${kind}: +(\\d+)`, 'mu').exec(read(pid, 'smaps_rollup'))?.[1] ?? 0) * 1024) / 1e6;
