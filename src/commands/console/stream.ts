/** Runs one app as a stream of lines, where there is no terminal to draw on. */
import type { App } from '../../app/app.ts';
import { utcOffsetMinutes } from '../../lib/clock.ts';
import type { ConfigStatus } from '../../state/state.ts';
import { keptText } from '../../views/config-words.ts';
import { type CommandContext, exitCode } from '../context.ts';
import { configurationLine, eventLine, headlineLine } from './plain.ts';
import type { Follow } from './watch-files.ts';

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
    const report = (words: string): void => {
      const atMs = clock.now();
      write(configurationLine(words, atMs, utcOffsetMinutes(atMs)));
    };
    let lastStatus: ConfigStatus | undefined;
    const unsubscribe = app.store.subscribe(({ events, cluster, config }) => {
      if (config !== lastStatus) {
        if (config?.kind === 'bad') report(keptText(config));
        else if (lastStatus?.kind === 'bad') report('its mistake is mended');
        lastStatus = config;
      }
      for (const event of events.filter(({ seq }) => seq > lastSeq).reverse()) {
        lastSeq = Math.max(lastSeq, event.seq);
        write(eventLine(event, utcOffsetMinutes(event.atMs)));
      }
      // Ages in the headline change every second. A line is written only when the sentence changes.
      const { here = '', sentence } = cluster.headline;
      const headline = `${here} ${sentence}`;
      if (headline === lastHeadline) return;
      lastHeadline = headline;
      write(headlineLine(cluster, utcOffsetMinutes(cluster.atMs)));
    });
    let unfollow: (() => void) | undefined;
    const unlisten = app.onConfigured(() => report('the changed configuration holds now'));
    const end = (): void => {
      unsubscribe();
      unlisten();
      unfollow?.();
      resolve(exitCode.ok);
    };
    if (stopped.aborted) end();
    else {
      stopped.addEventListener('abort', end, { once: true });
      app.start();
      unfollow = follow?.(app);
    }
  });
