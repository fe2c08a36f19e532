/** Handles the effects that give the console's terminal to another program: the shell, ssh or the pager. */

import { tmpdir } from 'node:os';
import type { ChildEnd } from '../../act/run/shell.ts';
import type { App } from '../../app/app.ts';
import { readPage } from '../../app/remote-pages/read.ts';
import type { Screen } from '../../app/terminal/render.tsx';
import { isRoot } from '../../model/actions/permissions.ts';
import { systemctlPrefix } from '../../model/actions/verbs.ts';
import type { NodeName } from '../../model/inventory.ts';
import { canLogInAgain, unitOn } from '../../model/lookup.ts';
import { isUserUnit, systemdName } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import type { EffectHandlers } from '../../state/effects.ts';
import type { Notice } from '../../state/state.ts';
import type { StateStore } from '../../state/store.ts';
import type { CommandContext } from '../command.ts';
import { showInPager } from './pager.ts';
import type { ForegroundRunner } from './run-in-foreground.ts';

/**
 * Runs `work`, gives the keyboard back to the console, and shows the notice that `work` returns. `work` calls `onEnd`
 * when its program has ended, before the screen is redrawn. If it never does, the end counts as sudden, which
 * means that the operator may still be typing for that program.
 */
const withTerminalHandedOver = async (
  store: StateStore,
  work: (onEnd: (end?: ChildEnd) => void) => Promise<Pick<Notice, 'text' | 'tone'> | undefined>,
) => {
  let hasReturned = false;
  const notice = await work((end) => {
    // ssh exits with 255 when it fails itself.
    const isSudden = end !== undefined && (end.kind !== 'exited' || end.code === 255);
    store.dispatch({ kind: 'returned', isSudden });
    hasReturned = true;
  });
  if (!hasReturned) store.dispatch({ kind: 'returned', isSudden: true });
  if (notice !== undefined) store.dispatch({ kind: 'notice', text: notice.text, tone: notice.tone });
  return notice;
};

/** On a terminal, sudo may ask for its password. */
const editCommand = ({ store, config }: App, node: NodeName, unit: UnitName): readonly string[] => {
  const state = store.getState();
  const account = isUserUnit(unit) ? (unitOn(state, node, unit)?.account ?? { lingers: false }) : undefined;
  const needsSudo = account === undefined && config().ssh.sudo && !isRoot(state.facts.rights.get(node));
  return [
    ...(needsSudo ? ['sudo'] : []),
    ...systemctlPrefix({ sudo: 'none', account }),
    'edit',
    '--',
    systemdName(unit),
  ];
};

const offerRestart = async (app: App, node: NodeName, service: string): Promise<void> => {
  const { cluster, remotePage } = app.store.getState();
  await Promise.all([
    app.showPlan({ verb: 'restart', target: { kind: 'instance', service, node } }),
    remotePage &&
      readPage(remotePage.request, cluster, (name) => app.connections?.connection(name)).then((lines) =>
        app.store.dispatch({ kind: 'remote-page', remotePage: { ...remotePage, lines } }),
      ),
  ]);
};

/**
 * Returns the handlers of these effects. `screenStore` is the displayed store, which may show a recording. Only
 * `app.store` may act on the nodes.
 */
export const foregroundEffectHandlers = (
  app: App,
  screenStore: StateStore,
  screen: Screen,
  foregroundRunner: ForegroundRunner,
  { env, stderr, stopped }: CommandContext,
): EffectHandlers<'suspend' | 'page' | 'shell' | 'log-in'> => ({
  suspend: () =>
    withTerminalHandedOver(screenStore, async (onEnd) => {
      // `suspend` rejects only when the screen is already closing, so no notice is needed.
      const wasStopped = await screen.suspend(onEnd).catch(() => true);
      return wasStopped
        ? undefined
        : { text: 'cannot suspend: no shell could resume the console', tone: 'refused' };
    }),
  page: (page) =>
    withTerminalHandedOver(screenStore, async (onEnd) => {
      const problem = await showInPager(page, {
        foregroundRunner,
        pager: env.PAGER,
        runtimeDir: tmpdir(),
        onEnd,
      });
      return problem === undefined ? undefined : { text: problem, tone: 'bad' };
    }),
  shell: async ({ node, reason, edit }) => {
    const editor = edit && editCommand(app, node, edit.unit);
    const notice = await withTerminalHandedOver(app.store, (onEnd) =>
      app.shells.open(
        node,
        (argv, introLine) => foregroundRunner.run(argv, { introLine, onEnd }),
        reason,
        editor,
      ),
    );
    if (edit !== undefined && notice?.tone === 'info') await offerRestart(app, node, edit.service);
  },
  // The prompt of ssh may time out while a code is being typed, so this end always counts as sudden.
  'log-in': () =>
    withTerminalHandedOver(app.store, async () => {
      const { connections } = app;
      const onLine = (line: string): void => void stderr.write(`plasmatop: ${line}\n`);
      await foregroundRunner.withTerminal(async () => connections?.logIn({ onLine, signal: stopped }));
      const [refusalText] = [...(connections?.states() ?? [])].flatMap(([node, connection]) =>
        connection.state === 'failed' && canLogInAgain(connection)
          ? [`no login to ${node}: ${connection.failure.detail}`]
          : [],
      );
      return refusalText
        ? { text: refusalText, tone: 'bad' }
        : { text: 'no login is refused now', tone: 'good' };
    }),
});
