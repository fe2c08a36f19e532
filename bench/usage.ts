/** Reads what a process and all that it has started use, from /proc. */
import { readdirSync, readFileSync } from 'node:fs';

/** A process may end at any time. */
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

export const treeOf = (pid: number): readonly number[] => {
  const all = readdirSync('/proc').map(Number).filter(Number.isInteger);
  const started = Map.groupBy(all, (one) => statOf(one)[1]);
  const tree = [pid];
  for (const one of tree) tree.push(...(started.get(one) ?? []));
  return tree;
};

export const sum = (values: readonly number[]): number => values.reduce((all, one) => all + one, 0);

/** Seconds so far, with those of its ended children. */
export const cpuOf = (pid: number): number => {
  const stat = statOf(pid);
  // A tick is 10 ms, more than an idle ssh uses in a minute. schedstat is exact, but counts one thread only.
  const exact = stat[17] === 1 ? Number.parseInt(read(pid, 'schedstat'), 10) / 1e9 : 0;
  return (exact || sum(stat.slice(11, 13)) / 100) + sum(stat.slice(13, 15)) / 100;
};

/** MB. `Pss` divides each shared page among the processes that have it. */
export const memoryOf = (pid: number, kind: 'Rss' | 'Pss'): number =>
  (Number(new RegExp(`^${kind}: +(\\d+)`, 'mu').exec(read(pid, 'smaps_rollup'))?.[1] ?? 0) * 1024) / 1e6;
