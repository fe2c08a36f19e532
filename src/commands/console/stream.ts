/** Runs one app as a stream of lines, where there is no terminal to draw on. */

import type { App } from '../../app/app.ts';
import { utcOffsetMinutes } from '../../lib/clock.ts';
import type { Cluster, ClusterEvent } from '../../model/cluster.ts';
import { formatDateTime } from '../../model/text/durations.ts';
import { eventSubject } from '../../state/rows.ts';
import type { ConfigStatus } from '../../state/state.ts';
import { keptText } from '../../views/config-words.ts';
import { type CommandContext, exitCode } from '../command.ts';
import { untilAborted } from '../live.ts';
import { droppingWriter } from '../output.ts';
import type { Follow } from './watch-files.ts';

/** A time and the parts that there are, with a line break. */
const timedLine = (atMs: number, ...parts: readonly (string | undefined)[]): string =>
  `${[formatDateTime(atMs, utcOffsetMinutes(atMs)), ...parts].filter(Boolean).join('  ')}\n`;

/** `2026-11-23 14:02:31  chainfire@node02  ok → down  refused` */
const eventLine = (event: ClusterEvent): string =>
  timedLine(
    event.atMs,
    eventSubject(event),
    event.from ? `${event.from} → ${event.to}` : event.to,
    event.reason,
  );

/** The headline in one line: what is wrong, what users notice, and the cause. */
const headlineLine = ({ atMs, headline }: Cluster): string => {
  const { verdict, here, sentence, users, cause, remedy } = headline;
  return timedLine(atMs, verdict, here, sentence, users, cause && `cause: ${cause}`, remedy);
};

/** Writes changes until a signal comes; returns the exit code. `follow` keeps the configuration up to date. */
export const asStream = async (
  app: App,
  { stdout, stopped, clock }: CommandContext,
  follow: Follow | undefined,
): Promise<number> => {
  if (stopped.aborted) return exitCode.ok;
  let lastSeq = -1;
  let lastHeadline = '';
  const write = droppingWriter(stdout, stdout);
  const report = (words: string): void => write(timedLine(clock.now(), 'configuration', words));
  let lastStatus: ConfigStatus | undefined;
  const unsubscribe = app.store.subscribe(({ events, cluster, config }) => {
    if (config !== lastStatus) {
      if (config?.kind === 'bad') report(keptText(config));
      else if (lastStatus?.kind === 'bad') report('its mistake is fixed');
      lastStatus = config;
    }
    for (const event of events.filter(({ seq }) => seq > lastSeq).reverse()) {
      lastSeq = Math.max(lastSeq, event.seq);
      write(eventLine(event));
    }
    // Ages in the headline change every second. A line is written only when the sentence changes.
    const { here = '', sentence } = cluster.headline;
    const headline = `${here} ${sentence}`;
    if (headline === lastHeadline) return;
    lastHeadline = headline;
    write(headlineLine(cluster));
  });
  const unlisten = app.onConfigured(() => report('the changed configuration holds now'));
  app.start();
  const following = follow?.(app);
  await untilAborted(stopped);
  unsubscribe();
  unlisten();
  following?.stop();
  return exitCode.ok;
};
