/** Formats changes as plain lines without escape codes, for a console without a terminal. */
import type { ClusterEvent, ClusterState } from '../../model/cluster.ts';
import { formatDateTime } from '../../model/text/durations.ts';
import { eventSubject } from '../../state/rows.ts';

/** `2026-11-23 14:02:31  chainfire@node02  ok → down  refused` */
export const eventLine = (event: ClusterEvent, utcOffsetMinutes: number): string =>
  [
    formatDateTime(event.atMs, utcOffsetMinutes),
    eventSubject(event),
    event.from ? `${event.from} → ${event.to}` : event.to,
    event.reason,
  ]
    .filter(Boolean)
    .join('  ');

/** The status of a changed configuration in one line, with the text that the screen shows. */
export const configurationLine = (words: string, atMs: number, utcOffsetMinutes: number): string =>
  [formatDateTime(atMs, utcOffsetMinutes), 'configuration', words].join('  ');

/** The headline in one line: what is wrong, what users notice, and the cause. */
export const headlineLine = (cluster: ClusterState, utcOffsetMinutes: number): string => {
  const { verdict, here, sentence, users, cause, remedy } = cluster.headline;
  return [
    formatDateTime(cluster.atMs, utcOffsetMinutes),
    verdict,
    here,
    sentence,
    users,
    cause ? `cause: ${cause}` : undefined,
    remedy,
  ]
    .filter(Boolean)
    .join('  ');
};
