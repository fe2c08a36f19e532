/** Runs an app until it ends: as the console on a terminal, elsewhere as a stream of lines. */

import { tmpdir } from 'node:os';
import type { PromptForPassword } from '../../act/run/sudo-password.ts';
import { pollVisibleProcesses } from '../../app/activities.ts';
import { type App, createApp } from '../../app/app.ts';
import type { ConsoleEffectKind, TerminalEffectKind } from '../../app/effects.ts';
import { createJournals } from '../../app/journals.ts';
import type { Screen } from '../../app/terminal/render.tsx';
import { canPlaceCursor } from '../../app/terminal/terminal-control.ts';
import { pollUnitLists } from '../../app/unit-lists.ts';
import { unwatchedUnitEffects } from '../../app/unwatched-units.ts';
import { pollVersions } from '../../app/versions.ts';
import type { Config } from '../../config/types.ts';
import { isEvidence } from '../../history/evidence-events.ts';
import { colorModeFor, type ThemeOptions } from '../../hooks/screen/theme.ts';
import { utcOffsetMinutes } from '../../lib/clock.ts';
import { untilAborted } from '../../lib/pause.ts';
import { writeWithoutBlocking } from '../../lib/terminal-output.ts';
import { actionName } from '../../model/actions/action-name.ts';
import { isUtf8 } from '../../model/appearance.ts';
import type { Cluster, ClusterEvent } from '../../model/cluster.ts';
import { formatDateTime } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import { needsLogin, SMALL_CLUSTER_NODES } from '../../model/topology/check-schedule.ts';
import { type EffectHandlers, runEffect } from '../../state/effects.ts';
import { eventSubject } from '../../state/rows.ts';
import { createScreenStore } from '../../state/screen-store.ts';
import type { AppState, ConfigStatus, Mode } from '../../state/state.ts';
import type { StateStore } from '../../state/store.ts';
import { invalidConfigText } from '../../views/config-status.ts';
import { type CommandContext, exitCode } from '../command.ts';
import { ignoresConsoleLoad } from '../live.ts';
import { droppingWriter } from '../print.ts';
import { diagnosisText } from '../status/text.ts';
import { foregroundEffectHandlers } from './foreground-effects.ts';
import { showFullFolders } from './full-folders.ts';
import { createHistoryBrowser } from './history-browser.ts';
import { startAlerts } from './notify.ts';
import { recordConsole } from './record.ts';
import { createForegroundRunner } from './run-in-foreground.ts';
import { showUnreadableData } from './unreadable-data.ts';
import type { StartUpdater } from './watch-files.ts';

type PasswordPrompt = { read?: PromptForPassword };

/** How long the first frame waits for unreachable nodes. Connecting continues in the background. */
const PREFLIGHT_MS = 2500;

/** Formats a line of a timestamp and the non-empty parts. */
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
  const { verdict, localProblem, sentence, users, cause, causeLabel = 'note', remedy } = headline;
  return timedLine(atMs, verdict, localProblem, sentence, users, cause && `${causeLabel}: ${cause}`, remedy);
};

/** Writes changes until a signal comes; returns the exit code. `startUpdater` keeps the configuration up to date. */
const runAsStream = async (
  app: App,
  { stdout, stopped, clock, unreadable }: CommandContext,
  startUpdater: StartUpdater | undefined,
): Promise<number> => {
  if (stopped.aborted) return exitCode.ok;
  let lastSeq = -1;
  let lastHeadline = '';
  const write = droppingWriter(stdout, stdout);
  const report = (text: string): void => write(timedLine(clock.now(), 'configuration', text));
  let lastStatus: ConfigStatus | undefined;
  let lastFullDisk: string | undefined;
  const unsubscribe = app.store.subscribe(({ events, cluster, config, fullDisk }) => {
    if (fullDisk !== lastFullDisk) write(timedLine(clock.now(), 'disk', fullDisk ?? 'there is space again'));
    lastFullDisk = fullDisk;
    if (config !== lastStatus) {
      if (config?.kind === 'bad') report(invalidConfigText(config));
      else if (lastStatus?.kind === 'bad') report('the error in the file is fixed');
      lastStatus = config;
    }
    for (const event of events.filter(({ seq }) => seq > lastSeq).reverse()) {
      lastSeq = Math.max(lastSeq, event.seq);
      if (!isEvidence(event)) write(eventLine(event));
    }
    // Ages in the headline change every second. A line is written only when the sentence changes.
    const { localProblem = '', sentence } = cluster.headline;
    const headline = `${localProblem} ${sentence}`;
    if (headline === lastHeadline) return;
    lastHeadline = headline;
    write(headlineLine(cluster));
  });
  const removeConfigListener = app.onConfigured(() => report('the new configuration is now in effect'));
  const stopPrinting = unreadable.printAtOnce();
  app.start();
  const updater = startUpdater?.(app);
  await untilAborted(stopped);
  stopPrinting();
  unsubscribe();
  removeConfigListener();
  updater?.stop();
  return exitCode.ok;
};

/** The longest head start is enough for the checks of a lost node to time out twice. */
const HEAD_START = { perNodeMs: 80, maxMs: 4500 };

const TERMINAL_END_EVENTS = ['end', 'close', 'error'] as const;

/** How long the logins to a large cluster wait for the first direct checks, which they would slow down, ms. */
const headStartMs = ({ facts }: AppState): number => {
  const { size: nodeCount } = new Set(
    facts.checks.values().flatMap(({ target }) => (needsLogin(target) ? [] : [target.node])),
  );
  return nodeCount <= SMALL_CLUSTER_NODES ? 0 : Math.min(HEAD_START.maxMs, nodeCount * HEAD_START.perNodeMs);
};

/** Logs in interactively if ssh needs a passphrase or a host key confirmed, before the screen takes the terminal. */
const promptForLogins = async ({ connections }: App, { stderr, stopped }: CommandContext): Promise<void> => {
  if (!(await connections?.needsPrompt(PREFLIGHT_MS, stopped))) return;
  await connections?.preflight({
    interactive: true,
    write: (line) => stderr.write(`plasmatop: ${line}\n`),
    timeoutMs: PREFLIGHT_MS,
    signal: stopped,
  });
};

/**
 * Shows the cluster of `config` until the operator quits or a signal comes; returns the exit code. `startUpdater`
 * keeps the configuration up to date.
 */
export const runConsole = async (
  config: Config,
  source: Mode['source'],
  context: CommandContext,
  startUpdater?: StartUpdater,
): Promise<number> => {
  const { clock, random, stdin, stdout, stderr, env, stopped } = context;
  // `read` is set only when the screen opens, because there is no terminal to prompt on before that.
  const passwordPrompt: PasswordPrompt = {};
  const recording = recordConsole(
    clock,
    () => app.config(),
    (reason) => app.store.dispatch({ kind: 'notice', text: `recording has stopped: ${reason}`, tone: 'bad' }),
    (text) => app.store.dispatch({ kind: 'notice', text, tone: 'info' }),
  );
  const app: App = createApp({
    config,
    clock,
    random,
    network: context.network,
    unreadable: context.unreadable,
    ignoresConsoleLoad: ignoresConsoleLoad(env),
    source,
    runtimeDir: tmpdir(),
    onMoment: recording.onMoment,
    promptPassword: async (prompt) => passwordPrompt.read?.(prompt),
  });
  const stopAlerts = startAlerts(app, context);
  const stopWatchingDisk = source === 'past' ? undefined : showFullFolders(app, context);
  writeWithoutBlocking(stdout);
  try {
    if (!stdin.isTTY || !stdout.isTTY) return await runAsStream(app, context, startUpdater);
    // Ink loads while ssh waits for the nodes.
    if (source === 'live') await Promise.all([promptForLogins(app, context), loadScreen()]);
    if (stopped.aborted) return exitCode.ok;
    if (config.ui.screenReader || canPlaceCursor(env.TERM)) {
      return await runOnTerminal(app, config, context, startUpdater, passwordPrompt);
    }
    stderr.write(`plasmatop: ${noScreenText(env.TERM)}\n`);
    return await runAsStream(app, context, startUpdater);
  } finally {
    stopAlerts();
    stopWatchingDisk?.();
    for (const { plan, message } of await app.stop()) {
      stderr.write(`plasmatop: ${actionName(plan)}: ${message}\n`);
    }
    await recording.close();
  }
};

const noScreenText = (term = ''): string =>
  `${term === '' ? 'TERM is not set' : `TERM=${term}`}: this terminal cannot show the screen, so each change is printed as a line; Ctrl-C ends it\n  If your terminal can show it, set TERM=xterm-256color`;

/**
 * Colour depth in bits. Node recognises only `xterm-256color`; screen and tmux set a TERM with the same ending, which
 * ssh passes on. GNU screen, which sets STY, passes on COLORTERM although it garbles 24-bit colours.
 */
const colorDepth = (
  stdout: NodeJS.WriteStream,
  { TERM = '', FORCE_COLOR, STY }: CommandContext['env'],
): number => {
  const depth = Math.min(stdout.getColorDepth(), STY ? 8 : 24);
  return depth === 4 && FORCE_COLOR === undefined && TERM.endsWith('-256color') ? 8 : depth;
};

const themeOf = ({ ui }: Config, { env, stdout }: CommandContext): ThemeOptions => ({
  ascii: ui.ascii,
  isUtf8: isUtf8(env),
  name: ui.theme,
  color: colorModeFor({
    wanted: ui.color,
    noColor: env.NO_COLOR !== undefined && env.NO_COLOR !== '',
    depth: colorDepth(stdout, env),
  }),
});

/** OSC 52 sets the clipboard of the operator's own terminal, through any number of ssh hops. */
const clipboardSequence = (text: string): string =>
  `\u001b]52;c;${Buffer.from(text).toString('base64')}\u0007`;

/** Opens the screen, starts the app and the readers that only views need, and waits until the screen is closed. */
const runOnTerminal = async (
  app: App,
  config: Config,
  context: CommandContext,
  startUpdater: StartUpdater | undefined,
  passwordPrompt: PasswordPrompt,
): Promise<number> => {
  const { clock, stdin, stdout, env, stopped, setCrashHandler } = context;
  const theme = themeOf(config, context);
  let crash: unknown;
  let close = (): void => {};
  // Crashes are caught from the first frame on: exiting at once would leave the shell with that frame and a terminal
  // without echo.
  const onCrash = (error: unknown): void => {
    crash ??= error;
    close();
  };
  setCrashHandler(onCrash);
  const screenStore = createScreenStore(app.store);
  const screen = config.ui.screenReader
    ? (await import('./screen-reader.ts')).openScreenReader({
        store: screenStore,
        stdin,
        stdout,
        supportsEscapeCodes: canPlaceCursor(env.TERM),
      })
    : await openDrawnScreen(screenStore, theme, context);

  const foregroundRunner = createForegroundRunner(screen, context);
  passwordPrompt.read = foregroundRunner.promptHidden;
  close = (): void => {
    foregroundRunner.close();
    screen.close();
  };
  stopped.addEventListener('abort', close, { once: true });
  // The signal, or a crash, may have come while the screen was loading.
  if (stopped.aborted || crash !== undefined) close();
  // The terminal itself may go away: the window is closed, or the connection to it breaks.
  let isTerminalGone = false;
  const onTerminalGone = (): void => {
    isTerminalGone = true;
    close();
  };
  for (const event of TERMINAL_END_EVENTS) stdin.on(event, onTerminalGone);

  const stopShowingUnreadable = showUnreadableData(app.store, context.unreadable);
  const journals = createJournals(app);
  const unitLists = pollUnitLists(app, clock);
  const unwatchedUnits = unwatchedUnitEffects(app, clock);
  const stopActivities = pollVisibleProcesses(app);
  const stopVersions = pollVersions(app, clock);
  const foregroundEffects = foregroundEffectHandlers(app, screenStore, screen, foregroundRunner, context);
  const terminalEffects: EffectHandlers<TerminalEffectKind> = {
    quit: close,
    'start-scenario': ({ name }) => {
      context.onScenario?.(name);
      close();
    },
    'switch-cluster': ({ name }) => {
      const problem = context.otherClusters?.choose(name);
      if (problem !== undefined) return screenStore.dispatch({ kind: 'notice', text: problem, tone: 'bad' });
      // These listeners would keep this console in memory while the next one runs.
      stopped.removeEventListener('abort', close);
      for (const event of TERMINAL_END_EVENTS) stdin.off(event, onTerminalGone);
      close();
    },
    suspend: foregroundEffects.suspend,
    page: foregroundEffects.page,
    copy: ({ text }) => stdout.write(clipboardSequence(text)),
    'copy-diagnosis': ({ cluster, news }) =>
      stdout.write(clipboardSequence(diagnosisText(cluster, screenStore.getState().timeZone, news))),
  };
  const handlers: EffectHandlers<ConsoleEffectKind> = {
    ...terminalEffects,
    ...foregroundEffects,
    'read-journals': journals.read,
    ...unwatchedUnits.handlers,
    'watch-node': (effect) => updater?.['watch-node']?.(effect),
    travel: (effect) => (historyBrowser ?? updater)?.travel?.(effect),
  };
  const stopHandling = app.store.onEffect((effect) => runEffect(handlers, effect));
  app.store.dispatch({ kind: 'loaded', data: { otherClusters: context.otherClusters?.names } });
  const firstView = context.flags.view;
  if (firstView !== undefined) app.store.dispatch({ kind: 'command', command: `view-${firstView}` });
  // The first frame reaches the terminal before the first evaluation takes this thread.
  await new Promise((resolve) => process.nextTick(resolve));
  app.start();
  // The remaining logins begin only now, because starting their processes would delay the first frame.
  if (app.store.getState().mode.source === 'live')
    app.connections?.connectAll(headStartMs(app.store.getState()));
  app.watchUnresolved();
  app.onConfigured((next) => screen.retheme(themeOf(next, context)));
  const updater = startUpdater?.(app);
  // The `travel` effect jumps to a recorded moment. A replay handles it itself.
  const historyBrowser =
    app.store.getState().mode.source === 'past'
      ? undefined
      : createHistoryBrowser(screenStore, app, clock, journals, terminalEffects);
  await screen.closed.catch(onCrash);
  stopHandling();
  stopShowingUnreadable();
  updater?.stop();
  historyBrowser?.stop();
  journals.close();
  unitLists.close();
  unwatchedUnits.close();
  stopActivities();
  stopVersions();
  stopped.removeEventListener('abort', close);
  // Nobody is left to put a drained server back.
  if (isTerminalGone || stopped.aborted) await context.finishBeforeExit(app.finishRunningSteps());
  setCrashHandler(undefined);
  if (crash !== undefined) throw crash;
  return exitCode.ok;
};

const ENTER_ALT_SCREEN = '\u001b[?1049h\u001b[?25l\u001b[H';
const LEAVE_ALT_SCREEN = '\u001b[?25h\u001b[?1049l';

/** Shows the beginning of the title until Ink has loaded. If loading fails, the terminal is restored. */
const openDrawnScreen = async (
  store: StateStore,
  theme: ThemeOptions,
  { stdin, stdout, env }: CommandContext,
): Promise<Screen> => {
  const { cluster, nodes } = store.getState().inventory;
  // Keys pressed meanwhile wait for Ink. In cooked mode the terminal would echo them.
  stdin.setRawMode(true);
  stdout.write(`${ENTER_ALT_SCREEN} ${cluster.replace(/[^ -~]/gu, '?')}  ${plural(nodes.length, 'node')}`);
  try {
    const acksKeys = env.PLASMATOP_TEST_ACK_KEYS === '1';
    return (await loadScreen()).openScreen({ store, theme, stdin, stdout, acksKeys });
  } catch (error) {
    stdin.setRawMode(false);
    stdout.write(LEAVE_ALT_SCREEN);
    throw error;
  }
};

const loadScreen = () => import('../../app/terminal/render.tsx');
