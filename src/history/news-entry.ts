/** Defines an entry of the list of what is new. */

import type { ClusterEvent } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { isOperatorActionEvent } from './incident/action-events.ts';
import { isIncidentEvent } from './incident/incident-events.ts';
import { isNodeEvent } from './node-events.ts';

export type NewsEntry<Event extends ClusterEvent = ClusterEvent> = {
  readonly event: Event;
  /** When it happened, which may be before the console noticed it. */
  readonly atMs: number;
  readonly nodes: readonly NodeName[];
  /** The service, unit or account; empty for a node or the cluster as a whole. */
  readonly source: string;
  readonly text: string;
  /** How often it has happened. */
  readonly count: number;
  readonly severity: 'error' | 'warning' | 'info';
};

/** Whether the event is a new kind of log line that is still logged again and again. It counts like an error. */
export const isRepeatingLine = (event: ClusterEvent): boolean =>
  isNodeEvent(event) && event.report.line?.isRepeating === true;

/** Whether the entry is a change on a node, such as an edited file, a command or a restart, and no line of a log. */
export const isChange = ({ event }: NewsEntry): boolean =>
  isNodeEvent(event) && event.report.line === undefined;

/** Whether the entry is a log line, or a finding that quotes one. */
export const isLogLine = ({ event }: NewsEntry): boolean =>
  (isNodeEvent(event) ? event.report.line : event.evidence?.quote) !== undefined;

export const isActionOrIncident = ({ event }: NewsEntry): boolean =>
  isOperatorActionEvent(event) || isIncidentEvent(event);
