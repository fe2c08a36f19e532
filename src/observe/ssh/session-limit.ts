/** Keeps a session free for commands where sshd allows only few of them over one connection (`MaxSessions`). */

import type { Clock } from '../../lib/clock.ts';
import type { SshFailure } from '../../model/observation.ts';
import { waitAtMost } from './wait.ts';

/**
 * The purposes of long-lived sessions, in the order in which they are closed to make room: a preview, the journal feed,
 * the D-Bus feed, the shell that the collectors share, and views that the operator has opened.
 */
const PURPOSES = ['preview', 'journal', 'bus', 'shared', 'view'] as const;
/** The session of an `action` is never closed to make room, because its result would be lost. */
export type SessionPurpose = (typeof PURPOSES)[number] | 'action';

/** sshd frees a session only when its command has ended. Until then a further refusal does not close another one. */
const SETTLE_MS = 1000;

export const FEW_SESSIONS: SshFailure = {
  kind: 'busy',
  detail: 'its sshd allows too few sessions at once',
  remedy: 'set MaxSessions 10 in its sshd_config, then restart sshd and this console',
};

/** Tracks the sessions of one connection, and closes those that matter least when sshd refuses another. */
export const createSessionLimit = (clock: Clock) => {
  const openSessions = new Set<{ readonly use: SessionPurpose; readonly close: () => void }>();
  const disabledPurposes = new Set<SessionPurpose>();
  let lastEvictionMs = Number.NEGATIVE_INFINITY;
  let nextSessionEnd = Promise.withResolvers<void>();
  return {
    /** True if sessions for this purpose are disabled for the rest of the connection. */
    isDisabledFor: (use: SessionPurpose): boolean => disabledPurposes.has(use),
    /** Registers an open session; the returned function is called when it has ended. */
    register: (use: SessionPurpose, close: () => void): (() => void) => {
      const session = { use, close };
      openSessions.add(session);
      return () => void openSessions.delete(session);
    },
    /** Closes the least important sessions after sshd has refused one, for a command or for the purpose `refused`. */
    noteRefusal: (refused?: SessionPurpose): void => {
      if (clock.monotonic() - lastEvictionMs < SETTLE_MS) return;
      const isWanted = (use: SessionPurpose): boolean =>
        use === refused || [...openSessions].some((session) => session.use === use);
      const evictedPurpose = PURPOSES.find((use) => !disabledPurposes.has(use) && isWanted(use));
      if (evictedPurpose === undefined) return;
      lastEvictionMs = clock.monotonic();
      // The operator's own sessions are opened again as soon as a session is free.
      if (evictedPurpose !== 'view') disabledPurposes.add(evictedPurpose);
      for (const { use, close } of openSessions) if (use === evictedPurpose) close();
    },
    /** Must be called when sshd has closed a session. */
    noteSessionEnd: (): void => {
      nextSessionEnd.resolve();
      nextSessionEnd = Promise.withResolvers();
    },
    /** Resolves when a session may be free: one has ended, or some time has passed. */
    waitForFreeSession: async (): Promise<void> => {
      await waitAtMost(nextSessionEnd.promise, SETTLE_MS);
    },
  };
};
