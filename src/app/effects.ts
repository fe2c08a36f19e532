/** Maps each kind of effect that the store emits to its handler. A kind without a handler does not compile. */

import type { Clock } from '../lib/clock.ts';
import type { NodeName } from '../model/inventory.ts';
import type { createLogSessions } from '../observe/journal/log-sessions.ts';
import type { SshPool } from '../observe/ssh/pool.ts';
import type { Effect, EffectHandlers } from '../state/effects.ts';
import { isRemotePageOpen } from '../state/remote-page.ts';
import type { AppStore } from '../state/store.ts';
import { runAndShowOutput } from './remote-pages/command-output.ts';
import { readPage } from './remote-pages/read.ts';
import type { ClusterSession } from './session.ts';

/** The effects that only use the operator's terminal. They change no node, so they also work during a replay. */
export type TerminalEffectKind =
  'quit' | 'start-scenario' | 'switch-cluster' | 'suspend' | 'copy' | 'copy-diagnosis' | 'page';

/** The effects that only a console can run: it has the terminal and the recording. */
export type ConsoleEffectKind =
  | TerminalEffectKind
  | 'shell'
  | 'log-in'
  | 'travel'
  | 'watch-node'
  | 'preview-unit'
  | 'watch-and-run'
  | 'read-journals';

/** The app handles all other effects. Both the app and the console handle `read-journals`. */
type AppEffectKind = Exclude<Effect['kind'], ConsoleEffectKind> | 'read-journals';

/** `session` and `connections` are functions because they are replaced when the configuration changes. */
type EffectParts = {
  readonly store: AppStore;
  readonly clock: Clock;
  readonly logs: ReturnType<typeof createLogSessions>;
  readonly session: () => ClusterSession;
  readonly connections: () => SshPool | undefined;
};

/** The handlers for the live store. The store of a replay must never get them, because some change nodes. */
export const effectHandlers = (parts: EffectParts): EffectHandlers<AppEffectKind> => {
  const { store, clock, logs, session, connections } = parts;
  const refuseWithoutSsh = (): void =>
    store.dispatch({ kind: 'notice', text: 'ssh is off in the configuration', tone: 'refused' });
  return {
    plan: ({ request }) => session().showPlan(request),
    'run-plan': ({ plan, reason, outputPage }) => {
      const { rollouts } = session();
      const request = { reason, hasTypedName: !!plan.confirmationText };
      if (rollouts === undefined) return refuseWithoutSsh();
      if (outputPage === undefined) return rollouts.execute(plan, request);
      return runAndShowOutput(rollouts, plan, request, {
        clock,
        rows: () => store.getState().ui.bodyRows,
        show: (lines) => store.dispatch({ kind: 'remote-page', remotePage: { request: outputPage, lines } }),
      });
    },
    'control-rollout': ({ id, how }) => session().rollouts?.steer(id, how),
    maintenance: ({ request }) => session().recordMaintenance(request),
    'open-logs': ({ request }) => logs.open(request),
    'search-open-log': ({ parts, text }) => logs.searchOpenLog(parts, text),
    'close-logs': () => logs.close(),
    'read-remote-page': async ({ request }) => {
      // Nodes that still wait for their turn are not asked for a page that is closed.
      const connectionWhileOpen = (node: NodeName) =>
        isRemotePageOpen(store.getState(), request) ? connections()?.connection(node) : undefined;
      const { cluster } = store.getState();
      const lines = await readPage(request, cluster, connectionWhileOpen, session().sudoMode());
      store.dispatch({ kind: 'remote-page', remotePage: { request, lines } });
    },
    'read-journals': () => session().collectEvents(),
  };
};
