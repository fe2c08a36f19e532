/** Renders the selected action as plain text with all kept log lines of its runs, for a pager or a ticket. */

import { runLog } from '../diagnose/logs/run-log.ts';
import type { Job } from '../model/action.ts';
import { actionName, unitLabel } from '../model/actions/action-name.ts';
import { formatClock } from '../model/text/durations.ts';
import { selectedRow } from './rows.ts';
import { type AppState, shown } from './state.ts';

export const selectedJob = (state: AppState): Job | undefined =>
  state.jobs.find((job) => `job:${job.id}` === selectedRow(state));

/** Undefined when no action is selected. */
export const jobPage = (state: AppState): { readonly title: string; readonly text: string } | undefined => {
  const job = selectedJob(state);
  if (job === undefined) return undefined;
  const { plan, startedAtMs, endedAtMs, runs, words, outcome } = job;
  const isUnsent = job.isUnsent === true || job.phase === 'waiting';
  const clock = (atMs: number): string => formatClock(atMs, state.utcOffsetMinutes);
  const log = runLog(shown(state).facts, plan.target.node, runs ?? new Map());
  const lines = [
    actionName(plan),
    '',
    ...plan.commandLines.map((line) => `${isUnsent ? 'not sent' : 'ran     '} ${line}`),
    `${isUnsent ? 'asked' : 'sent '}    ${clock(startedAtMs)}`,
    ...(endedAtMs === undefined ? [] : [`ended    ${clock(endedAtMs)}`]),
    `${outcome === undefined ? 'now    ' : 'outcome'}  ${words}`,
    '',
    ...(log.length === 0 ? ['No log line of its runs was heard.'] : []),
    ...log.map(({ atMs, unit, text }) => `${clock(atMs)}  ${unitLabel(unit)}  ${text}`),
  ];
  return { title: actionName(plan), text: `${lines.join('\n')}\n` };
};
