/** Groups the commands by the tasks that they serve, for the card of keys. Pure. */

import { groupsOf } from '../../model/collections.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import type { Binding, Command } from '../../state/keys/bindings.ts';

/** The commands of each task, the most common first. */
const TASKS: readonly (readonly [title: string, commands: readonly Command[]])[] = [
  ['Find the cause', ['next-problem', 'open', 'next-steps', 'impact', 'differences', 'blind-spots', 'copy']],
  [
    'Read logs',
    [
      'logs',
      'search-journals',
      'logs-newer-match',
      'logs-matches-only',
      'logs-level',
      'logs-raw',
      'logs-current-run',
      'logs-previous-boot',
      'pager',
    ],
  ],
  [
    'Repair',
    ['act', 'fix', 'restart', 'reload', 'start', 'stop', 'rerun', 'bring-up', 'reset-failed', 'thaw', 'kill'],
  ],
  [
    'Maintain',
    [
      'drain',
      'undrain',
      'reboot',
      'run-command',
      'maintenance',
      'shell',
      'edit-unit',
      'enable',
      'daemon-reload',
    ],
  ],
  ['Control an action', ['mark', 'pause', 'cancel-action', 'continue-rollout']],
  ['Inspect', ['next-tab', 'graph-span', 'unit-file', 'updates', 'disk-usage', 'replication', 'queries']],
  ['See the past', ['incident-start', 'previous-change', 'next-change', 'now']],
  ['Arrange', ['filter', 'unfold', 'fold', 'sort', 'tree-mode']],
];

export type Task = { readonly title: string; readonly bindings: readonly Binding[] };

/** Returns the tasks that have any of the bindings. The commands of no task, such as custom ones, come last. */
export const tasksOf = (bindings: readonly Binding[]): readonly Task[] => {
  const tasks = TASKS.map(([title, commands]) => ({
    title,
    bindings: commands.flatMap((command) => bindings.find((binding) => binding.command === command) ?? []),
  }));
  const others = bindings.filter(({ command }) => !TASKS.some(([, commands]) => commands.includes(command)));
  return [...tasks, { title: 'Other', bindings: others }].filter((task) => task.bindings.length > 0);
};

const heightOf = (tasks: readonly Task[]): number =>
  tasks.reduce((sum, task) => sum + task.bindings.length + 1, 0);

/** Distributes the tasks over this many columns of similar heights. Each column keeps their order. */
export const inColumns = (tasks: readonly Task[], count: number): readonly (readonly Task[])[] => {
  const columns = Array.from({ length: Math.min(count, tasks.length) }, (): Task[] => []);
  for (const task of sortByScores(tasks, (one) => [one.bindings.length]))
    sortByScores(columns, (column) => [-heightOf(column)])[0]?.push(task);
  return groupsOf(tasks, (task) => columns.find((column) => column.includes(task)));
};
