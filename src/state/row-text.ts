/** Renders the selected row as one line of plain text, for the clipboard or a screen reader. */

import { rolloutName } from '../act/plan/rollout-text.ts';
import { reasonText } from '../diagnose/reasons/text.ts';
import { isOperatorActionEvent } from '../history/incident/action-events.ts';
import { isFromJournal } from '../logs/log-types.ts';
import { pendingJobText, targetName } from '../model/actions/action-name.ts';
import { instanceAt, subjectStep } from '../model/lookup.ts';
import { parseResourceRef } from '../model/resource-ref.ts';
import { formatClock } from '../model/text/durations.ts';
import { nodeRanges } from '../model/text/name-lists.ts';
import { isQueued } from './actions.ts';
import { bootText } from './boot.ts';
import { impactText } from './derived.ts';
import { JOBS_HEADING_ID, jobText, jobWithId } from './job-summaries.ts';
import {
  eventLabel,
  eventSubject,
  eventText,
  fleetRowsOf,
  selectedAction,
  selectedEvent,
  selectedGroup,
  selectedRollout,
  selectedRow,
  selectedStep,
  selectedSubject,
  selectedUnit,
} from './rows.ts';
import { shownHealthOf } from './shown-health.ts';
import { type AppState, displayedData, topFrame } from './state.ts';

const joinNonEmpty = (...parts: readonly (string | undefined)[]): string =>
  parts.filter((part) => part !== undefined && part !== '').join(' ');

const selectedEventText = (state: AppState): string | undefined => {
  const event = selectedEvent(state);
  if (event === undefined) return undefined;
  if (isQueued(event)) return `${pendingJobText(event.job)} on ${event.node}`;
  const clock = formatClock(event.atMs, state.timeZone);
  const label = eventLabel(event);
  if (label !== undefined) return joinNonEmpty(clock, eventSubject(event), label, eventText(event));
  if (isOperatorActionEvent(event)) return joinNonEmpty(clock, event.action.description, event.reason);
  const arrow = event.from === undefined ? undefined : '→';
  const newVerdict = isFromJournal(event) ? undefined : event.to;
  return joinNonEmpty(clock, eventSubject(event), event.from, arrow, newVerdict, event.reason);
};

/** Returns the commands of an action, or the name of a rollout, with the status as a shell comment. */
const selectedActionText = (state: AppState): string | undefined => {
  const action = selectedAction(state);
  if (action !== undefined) return `${action.plan.commandLines.join('; ')}  # ${action.message}`;
  const rollout = selectedRollout(state);
  return rollout && joinNonEmpty(rolloutName(rollout.plan), '#', rollout.message);
};

/** "chainfire@node02 down exit 3, 5 restarts"; undefined when nothing is selected. */
export const rowText = (state: AppState): string | undefined => {
  const id = selectedRow(state);
  const { view } = topFrame(state.ui);
  switch (view) {
    case 'events':
      return selectedEventText(state);
    case 'action':
      return selectedActionText(state);
    case 'nodes': {
      const group = selectedGroup(state);
      return group
        ? joinNonEmpty(group.name, group.verdict, group.message)
        : subjectText(state, selectedSubject(state));
    }
    case 'units': {
      const row = selectedUnit(state);
      return row && joinNonEmpty(row.listed.unit, row.listed.sub, nodeRanges(row.nodes));
    }
    case 'first-boot':
      return bootText(state, id);
    case 'impact':
      return impactText(state);
    case 'steps': {
      const step = selectedStep(state);
      return step && joinNonEmpty(step.message, ' # ', step.why);
    }
    default:
      return subjectText(state, selectedSubject(state));
  }
};

const subjectText = (state: AppState, id: string | undefined): string | undefined => {
  const cluster = { ...displayedData(state).cluster, ...shownHealthOf(state) };
  const job = jobWithId(displayedData(state).cluster, id);
  if (job !== undefined) return jobText(job, cluster.atMs);
  if (id === JOBS_HEADING_ID) return 'Jobs';
  const ref = parseResourceRef(id);
  switch (ref?.kind) {
    case 'step':
      return (
        bootText(state, id) ?? joinNonEmpty(targetName(ref), reasonText(subjectStep(cluster, ref)?.reason))
      );
    case 'instance': {
      const instance = instanceAt(cluster, ref);
      return instance && joinNonEmpty(instance.id, instance.verdict, reasonText(instance.reason));
    }
    case 'service': {
      const service = cluster.services.get(ref.service);
      return service && joinNonEmpty(service.name, service.verdict, reasonText(service.reason));
    }
    case 'node': {
      const node = cluster.nodes.get(ref.node);
      const row = fleetRowsOf(state).find((one) => one.node === ref.node);
      return node === undefined
        ? row && joinNonEmpty(row.node, row.verdict, row.message)
        : joinNonEmpty(node.name, node.verdict, reasonText(node.reason));
    }
    case 'level': {
      const level = cluster.levels.find(({ number }) => number === ref.level);
      return level && joinNonEmpty(`level ${level.number}`, level.title, level.verdict);
    }
    default:
      return undefined;
  }
};
