/** Tells a debug log what the program does. It costs nothing while there is none. */
import { channel } from 'node:diagnostics_channel';

/** Plain data without secrets, without what commands print, and without log lines of services. */
export type DebugNote = { readonly what: string } & Readonly<Record<string, string | number | undefined>>;

export const debugChannel = channel('plasmatop:debug');

/** `make` is called only if somebody listens. */
export const debugNote = (make: () => DebugNote): void => {
  if (debugChannel.hasSubscribers) debugChannel.publish(make());
};

/** Notes an error that the program survives. `where` names what threw it. */
export const debugError = (where: string, error: unknown): void =>
  debugNote(() => ({
    what: 'error caught',
    where,
    stack: (error instanceof Error && error.stack) || String(error),
  }));
