/** Publishes events for the debug log. This costs nothing while no log is open. */
import { channel } from 'node:diagnostics_channel';

/** One entry of the debug log. It must not contain secrets, the output of commands, or log lines of services. */
export type DebugNote = { readonly what: string } & Readonly<Record<string, string | number | undefined>>;

export const debugChannel = channel('plasmatop:debug');

/** Publishes an entry. `createEntry` is called only if the channel has a subscriber. */
export const debugNote = (createEntry: () => DebugNote): void => {
  if (debugChannel.hasSubscribers) debugChannel.publish(createEntry());
};

/** Logs an error that was caught. `where` names the code that threw it. */
export const debugError = (where: string, error: unknown): void =>
  debugNote(() => ({
    what: 'error caught',
    where,
    stack: (error instanceof Error && error.stack) || String(error),
  }));
