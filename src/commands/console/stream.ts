/** Runs one app as a stream of lines, where there is no terminal to draw on. */

import type { App } from '../../app/app.ts';
import { utcOffsetMinutes } from '../../lib/clock.ts';
import type { Cluster, ClusterEvent } from '../../model/cluster.ts';
import { formatDateTime } from '../../model/text/durations.ts';
import { eventSubject } from '../../state/rows.ts';
import type { ConfigStatus } from '../../state/state.ts';
import { keptText } from '../../views/config-words.ts';
import { type CommandContext, exitCode } from '../command.ts';
import type { Follow, Following } from './watch-files.ts';

/** A time, and the parts that there are. */
const timedLine = (atMs: number, ...parts: readonly (string | undefined)[]): string =>
  [formatDateTime(atMs, utcOffsetMinutes(atMs)), ...parts].filter(Boolean).join('  ');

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
export const asStream = (
  app: App,
  { stdout, stopped, clock }: CommandContext,
  follow: Follow | undefined,
): Promise<number> =>
  new Promise((resolve) => {
    let lastSeq = -1;
    let lastHeadline = '';
    let dropped = 0;
    const write = (line: string): void => {
      // Lines are dropped while the reader does not read, so that they do not pile up in memory.
      if (stdout.writableNeedDrain) {
        dropped += 1;
        return;
      }
      if (dropped > 0)
        stdout.write(`plasmatop: ${dropped} lines were dropped, because the output was read too slowly\n`);
      dropped = 0;
      stdout.write(`${line}\n`);
    };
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
    let following: Following | undefined;
    const unlisten = app.onConfigured(() => report('the changed configuration holds now'));
    const end = (): void => {
      unsubscribe();
      unlisten();
      following?.stop();
      resolve(exitCode.ok);
    };
    if (stopped.aborted) end();
    else {
      stopped.addEventListener('abort', end, { once: true });
      app.start();
      following = follow?.(app);
    }
  });
