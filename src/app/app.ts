/**
 * Connects all parts of the program: creates the store, the ssh connections and the session for the present
 * configuration, and runs the store's effects.
 */

import { isDeepStrictEqual } from 'node:util';
import { rolloutName } from '../act/plan/rollout-text.ts';
import type { Policy } from '../act/run/policy.ts';
import { createSudoPassword, type PromptForPassword } from '../act/run/sudo-password.ts';
import { evaluationOptionsOf } from '../config/evaluation-options.ts';
import { type ExtraWatchedUnit, withWatchedUnit } from '../config/extra-units.ts';
import type { LoadedConfig } from '../config/load.ts';
import { saveServiceHistory } from '../config/service-history.ts';
import type { Config } from '../config/types.ts';
import { isSshSilent } from '../diagnose/health/reachability.ts';
import { unchangedNodeNames } from '../facts/fold-facts.ts';
import { type CancelTimer, type Clock, localZone } from '../lib/clock.ts';
import { debugNote } from '../lib/debug-channel.ts';
import type { UnreadableFiles } from '../lib/unreadable-data.ts';
import type { Action } from '../model/action.ts';
import { actionName } from '../model/actions/action-name.ts';
import type { Cluster } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { isNodeUnreachable } from '../model/lookup.ts';
import type { Observation, SshState } from '../model/observation.ts';
import { SMALL_CLUSTER_NODES } from '../model/topology/check-schedule.ts';
import type { KnownRoutes } from '../observe/checks/routes.ts';
import { logOwners } from '../observe/files/finder.ts';
import { createSeenLines, type SeenLines } from '../observe/journal/journal-intake.ts';
import { createLogSessions } from '../observe/journal/log-sessions.ts';
import { type Network, systemNetwork } from '../observe/network.ts';
import { createInbox } from '../observe/poll/inbox.ts';
import type { CollectorMemories } from '../observe/poll/node-collector.ts';
import { type SshPool, sshNodesOf } from '../observe/ssh/pool.ts';
import { trace } from '../observe/trace.ts';
import { runEffect } from '../state/effects.ts';
import { canSkipTick } from '../state/should-render.ts';
import type { AppState, ConfigStatus, Mode, ReloadResult } from '../state/state.ts';
import { type AppStore, createAppStore, dispatchObserved } from '../state/store.ts';
import { effectHandlers } from './effects.ts';
import { createLoadMeter } from './load-meter.ts';
import { type ClusterSession, createSession } from './session.ts';

const TICK_MS = 1000;
const CONFIG_APPLIED_NOTICE = 'the new configuration is now in effect';

export type AppOptions = {
  readonly config: Config;
  readonly clock: Clock;
  /** In [0, 1). */
  readonly random: () => number;
  /** Absent: the real ssh and the real checks. */
  readonly network?: Network;
  /** The load of this host is not measured, so poll intervals are never stretched. */
  readonly ignoresConsoleLoad?: boolean;
  readonly source: Mode['source'];
  /** The stored files that could not be read. No action is proved safe without those that the safety checks need. */
  readonly unreadable?: UnreadableFiles;
  /** Where the directory for the ControlMaster sockets is created. */
  readonly runtimeDir: string;
  /** Asks the operator for the password of sudo; absent when nobody can be asked. */
  readonly promptPassword?: PromptForPassword;
  /** Returns open connections to the nodes, if there are any, and reports their states from a later turn on. */
  readonly takeConnections?: (onState: (node: NodeName, state: SshState) => void) => SshPool | undefined;
  /** Called with all observations, after the store has received them. */
  readonly onObserved?: (observations: readonly Observation[]) => void;
  /** Called after each new evaluation, with what was observed, the state before and the state after. */
  readonly onMoment?: (observations: readonly Observation[], before: AppState, after: AppState) => void;
};

export type App = Pick<
  ClusterSession,
  | 'plan'
  | 'showPlan'
  | 'runner'
  | 'rollouts'
  | 'shells'
  | 'refreshPlanInputs'
  | 'signalFeed'
  | 'isSensitive'
  | 'collect'
> & {
  readonly store: AppStore;
  /** Undefined when ssh is off in the configuration. */
  readonly connections: SshPool | undefined;
  /** The detected route (direct or through ssh) of each node's checks, where the configuration sets none. */
  readonly knownRoutes: KnownRoutes;
  readonly start: () => void;
  readonly config: () => Config;
  /**
   * Handles a changed configuration file. An invalid one is reported and changes nothing. A valid one is applied at
   * once or, while an action runs or a confirmation is open, after that has ended. Restrictions on actions apply at
   * once in any case. `appliedNotice` is shown when the configuration is applied.
   */
  readonly reload: (loaded: LoadedConfig, appliedNotice?: string) => ReloadResult;
  /** Watches a unit that the configuration does not name, also after later reloads. Deferred like `reload`. */
  readonly watchUnit: (unit: ExtraWatchedUnit) => ReloadResult;
  /** Calls back each time that a new configuration is applied; returns a function that removes the listener. */
  readonly onConfigured: (listener: (config: Config) => void) => () => void;
  /** Starts to show the actions of other consoles whose end is missing in the audit. */
  readonly watchUnresolved: () => void;
  /** Begins no further step, and resolves when the running ones have ended and have put their servers back. */
  readonly finishRunningSteps: () => Promise<unknown>;
  /**
   * Ends polling and closes every connection, within about a second. Commands on the nodes continue under systemd.
   * Resolves with the actions whose outcome is unknown.
   */
  readonly stop: () => Promise<readonly Action[]>;
};

/** Creates everything, but starts nothing yet. */
export const createApp = (options: AppOptions): App => {
  const {
    config: initialConfig,
    clock,
    random,
    source,
    runtimeDir,
    onObserved,
    onMoment,
    promptPassword,
  } = options;
  const { network = systemNetwork, unreadable } = options;
  const password = createSudoPassword(promptPassword ?? (async () => undefined));
  let config = initialConfig;
  /** A valid configuration that is applied as soon as nothing blocks it. */
  let pendingConfig: Config | undefined;
  let nextAppliedNotice = CONFIG_APPLIED_NOTICE;
  const extraUnits: ExtraWatchedUnit[] = [];
  /** The problems of the files as they are now, if they are invalid. */
  let invalidStatus: ConfigStatus | undefined;
  const listeners = new Set<(config: Config) => void>();
  /** The stricter of the restrictions in the current and the pending configuration. */
  const policy: Policy = {
    get readOnly() {
      return config.readOnly || pendingConfig?.readOnly === true;
    },
    get needsReason() {
      return config.audit.reason || pendingConfig?.audit.reason === true;
    },
  };
  const store = createAppStore({
    topology: config.topology,
    inventory: config.inventory,
    options: evaluationOptionsOf(config, localZone(clock.now()), unreadable),
    mode: modeOf(config, source, policy),
    nowMs: clock.now(),
    timeZone: localZone(clock.now()),
  });
  trace({ kind: 'configured', cluster: store.getState().cluster });
  // A recording is outdated, and may be that of another cluster.
  if (source !== 'past')
    store.subscribe((state, before) =>
      saveServiceHistory(config, state.cluster.services, before.cluster.services),
    );

  // The state does not change before start(), so that whoever subscribes until then misses nothing.
  const measureLoad = options.ignoresConsoleLoad
    ? undefined
    : createLoadMeter(clock, () => session.behindMs());
  /** Adds the batch to the store, which evaluates the cluster again. An empty batch only advances the time. */
  const evaluateNow = (batch: readonly Observation[]): readonly Observation[] => {
    const before = store.getState();
    const load = measureLoad?.();
    const observations = dispatchObserved(store, batch, { nowMs: clock.now(), load });
    trace({ kind: 'evaluated', observations, load, cluster: store.getState().cluster });
    onMoment?.(observations, before, store.getState());
    // All nodes are polled only at the first pause: a starved process pauses repeatedly, and polls would add load.
    const isPaused = ({ options }: AppState): boolean => options.lag?.pausedMs !== undefined;
    if (isPaused(store.getState()) && !isPaused(before)) session.pollAll();
    return observations;
  };
  const inbox = createInbox({
    clock,
    isLarge: () => config.inventory.nodes.length > SMALL_CLUSTER_NODES,
    deliver: (batch) => {
      const observations = evaluateNow(batch);
      logFailedChecks(observations);
      onObserved?.(observations);
    },
  });
  const onConnectionState = (node: NodeName, connection: SshState): void => {
    inbox.observe(
      { kind: 'connection', node, connection },
      isRetryOfLostNode(store.getState().cluster, node, connection),
    );
    session.onConnectionState(node, connection);
    logs.onConnectionState(node, connection);
  };
  const openConnections = (forConfig: Config): SshPool | undefined =>
    forConfig.ssh.enabled
      ? network.createSshPool({
          nodes: sshNodesOf(forConfig.inventory),
          ssh: forConfig.ssh,
          runtimeDir,
          clock,
          onState: onConnectionState,
        })
      : undefined;
  let connections = options.takeConnections?.(onConnectionState) ?? openConnections(config);
  /** The journal lines that the facts already contain. Like the facts, they are kept when a new session begins. */
  const seenLines = new Map<NodeName, SeenLines>();
  const seenLinesOn = (node: NodeName): SeenLines => {
    const lines = seenLines.get(node) ?? createSeenLines();
    seenLines.set(node, lines);
    return lines;
  };
  const knownRoutes: KnownRoutes = new WeakMap();
  const collectorMemories: CollectorMemories = new WeakMap();
  const caches = { knownRoutes, collectorMemories, seenLinesOn };
  const newSession = (): ClusterSession =>
    createSession({
      config,
      policy,
      store,
      inbox,
      connections,
      network,
      ...caches,
      clock,
      random,
      password,
      unreadable,
    });
  let session = newSession();
  const unitsOn = (node: string) =>
    (store.getState().facts.units.get(node)?.units ?? []).map(({ unit }) => unit);
  const logs = createLogSessions({
    connection: (node) => connections?.connection(node),
    sudo: () => config.ssh.sudo,
    owners: (node) => logOwners(config.topology, unitsOn(node)),
    clock,
    deliver: (update) => store.dispatch({ kind: 'logs', update }),
  });

  const handlers = effectHandlers({
    clock,
    store,
    logs,
    session: () => session,
    connections: () => connections,
  });
  const unsubscribe = store.onEffect((effect) => runEffect(handlers, effect));
  let stopTicking: CancelTimer | undefined;
  let watchesUnresolved = false;
  /** Parts of earlier configurations that are still shutting down. */
  const shutdowns = new Set<Promise<unknown>>();
  const trackShutdown = (shutdown: Promise<unknown> | undefined): void => {
    if (shutdown === undefined) return;
    const trackedShutdown: Promise<unknown> = shutdown.finally(() => shutdowns.delete(trackedShutdown));
    shutdowns.add(trackedShutdown);
  };

  /**
   * Adapts the ssh connections to the new configuration. If the ssh settings are the same, unchanged nodes keep theirs,
   * because some were opened with a password that would have to be typed again.
   */
  const reconnect = (previous: Config): void => {
    if (connections !== undefined && config.ssh.enabled && isSameSsh(previous, config)) {
      connections.update(sshNodesOf(config.inventory));
      return;
    }
    trackShutdown(connections?.close());
    connections = openConnections(config);
  };

  const dispatchConfig = (): void => {
    const { topology, inventory } = config;
    const options = evaluationOptionsOf(config, localZone(clock.now()), unreadable);
    store.dispatch({
      kind: 'configured',
      topology,
      inventory,
      options,
      mode: modeOf(config, source, policy),
    });
    trace({ kind: 'configured', cluster: store.getState().cluster });
  };

  const stopFollowingUnreadable = source === 'past' ? undefined : unreadable?.subscribe(dispatchConfig);

  const replaceSession = (previous: Config): void => {
    const keptNodes = unchangedNodeNames({ before: previous.inventory.nodes, now: config.inventory.nodes });
    for (const name of seenLines.keys()) if (!keptNodes.has(name)) seenLines.delete(name);
    session = newSession();
    const hasStarted = stopTicking !== undefined;
    if (hasStarted) session.start();
    if (watchesUnresolved) session.watchUnresolved();
    logs.rebind();
  };

  const applyConfig = (next: Config): void => {
    const previous = config;
    pendingConfig = undefined;
    // Equal parts keep their identity, so that the state is evaluated again only for what has changed.
    const isSameCluster = isDeepStrictEqual(clusterPartOf(previous), clusterPartOf(next));
    config = isSameCluster ? { ...next, topology: previous.topology, inventory: previous.inventory } : next;
    const isSameSession = isDeepStrictEqual(sessionPartOf(previous), sessionPartOf(config));
    if (!isSameSession) {
      trackShutdown(session.stop());
      reconnect(previous);
      // Delivers what the previous session observed before the facts change to the new configuration.
      inbox.flush();
    }
    dispatchConfig();
    if (!isSameSession) replaceSession(previous);
    setConfigStatus(invalidStatus);
    store.dispatch({ kind: 'notice', text: nextAppliedNotice, tone: 'info' });
    for (const listener of listeners) listener(config);
  };

  const setConfigStatus = (update: ConfigStatus | undefined): void => {
    if (!isDeepStrictEqual(store.getState().config, update))
      store.dispatch({ kind: 'loaded', data: { config: update } });
  };
  /** Returns `applied` if the newest valid configuration is in effect, and `deferred` if something still blocks it. */
  const applyPending = (): Extract<ReloadResult, 'applied' | 'deferred'> => {
    if (pendingConfig === undefined) return 'applied';
    const until = reloadBlocker(store.getState(), session);
    if (until === undefined) {
      applyConfig(pendingConfig);
      return 'applied';
    }
    setConfigStatus(invalidStatus ?? { kind: 'waiting', until });
    return 'deferred';
  };
  // Deferred, so that the event that removed the obstacle is processed completely first.
  const unsubscribePending = store.subscribe(() => {
    if (pendingConfig !== undefined) setImmediate(applyPending);
  });

  /**
   * Runs collectors in the current session. A session that is replaced during the call returns no data, so the call is
   * then repeated on the new one.
   */
  const collect: App['collect'] = async (...args) => {
    const queriedSession = session;
    const data = await queriedSession.collect(...args);
    return queriedSession === session ? data : collect(...args);
  };

  const reload = (loaded: LoadedConfig, appliedNotice = CONFIG_APPLIED_NOTICE): ReloadResult => {
    nextAppliedNotice = appliedNotice;
    invalidStatus = loaded.ok ? undefined : { kind: 'bad', problems: loaded.problems };
    // An invalid file does not discard a valid configuration that is still waiting, above all not its restrictions.
    if (loaded.ok) {
      const next = extraUnits.reduce(withWatchedUnit, loaded.config);
      pendingConfig = isDeepStrictEqual(next, config) ? undefined : next;
    }
    // Restrictions on actions apply from now on, even if the rest has to wait.
    dispatchConfig();
    if (pendingConfig === undefined) setConfigStatus(invalidStatus);
    const outcome = pendingConfig === undefined ? 'unchanged' : applyPending();
    return invalidStatus === undefined ? outcome : 'bad';
  };

  return {
    store,
    get connections() {
      return connections;
    },
    knownRoutes,
    signalFeed: (node) => session.signalFeed(node),
    isSensitive: (node, unit) => session.isSensitive(node, unit),
    plan: (request) => session.plan(request),
    showPlan: (request) => session.showPlan(request),
    get runner() {
      return session.runner;
    },
    get shells() {
      return session.shells;
    },
    get rollouts() {
      return session.rollouts;
    },
    start: () => {
      // A recording supplies its own observations, and its nodes may belong to another cluster.
      if (source === 'past') return;
      inbox.start();
      session.start();
      const tick = (): void => {
        if (inbox.isCoolingDown() || canSkipTick(store.getState(), clock.now())) return;
        // A delivery of waiting observations also updates the time, so no tick is needed then.
        if (!inbox.flush()) evaluateNow([]);
      };
      stopTicking = clock.every(TICK_MS, tick);
    },
    config: () => config,
    reload,
    watchUnit: (extraUnit) => {
      extraUnits.push(extraUnit);
      nextAppliedNotice = `${extraUnit.unit} is watched now`;
      pendingConfig = withWatchedUnit(pendingConfig ?? config, extraUnit);
      return applyPending();
    },
    onConfigured: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    watchUnresolved: () => {
      if (source === 'past') return;
      watchesUnresolved = true;
      session.watchUnresolved();
    },
    refreshPlanInputs: (plans) => session.refreshPlanInputs(plans),
    collect,
    finishRunningSteps: () => Promise.all([session.rollouts?.close(), session.runner?.finish()]),
    stop: async () => {
      pendingConfig = undefined;
      unsubscribePending();
      inbox.stop();
      logs.close();
      stopTicking?.();
      unsubscribe();
      stopFollowingUnreadable?.();
      const [unfinishedActions] = await Promise.all([session.stop(connections?.close), ...shutdowns]);
      return unfinishedActions;
    },
  };
};

/** Whether this is only one more attempt to connect to a node that is known to be lost. */
const isRetryOfLostNode = (cluster: Cluster, node: NodeName, connection: SshState): boolean =>
  isNodeUnreachable(cluster, node) &&
  isSshSilent(cluster.facts.connections.get(node)) &&
  (connection.state === 'connecting' || isSshSilent(connection));

const modeOf = (config: Config, source: Mode['source'], { readOnly, needsReason = false }: Policy): Mode => ({
  readOnly,
  source,
  needsReason,
  keys: config.ui.keys,
  hasMouse: config.ui.mouse,
  ...(config.commands && { commands: config.commands }),
  banner: config.ui.banner,
  ...(config.hint !== undefined && { hint: config.hint }),
  ...(config.scenarios && { scenarios: config.scenarios }),
  ...(config.isFleet ? { isFleet: true } : {}),
  ...noRecordingReason(config),
});

/** The reason why the console has no recording to show, if it has none. */
const noRecordingReason = ({ isFleet, record }: Config): Pick<Mode, 'unrecorded'> => {
  if (isFleet) return { unrecorded: 'only Prometheus has the history of these nodes' };
  return record.enabled ? {} : { unrecorded: 'recording is off: recordHours is 0 in the configuration' };
};

const clusterPartOf = ({ topology, inventory }: Config) => ({ topology, inventory });

/** The parts of the configuration whose change needs a new session. The display and the policy adapt without one. */
const sessionPartOf = ({ file, files, notes, ui, commands, notify, record, ...settings }: Config) => settings;

/** Whether the ssh settings are equal, apart from those that only affect the commands sent over a connection. */
const isSameSsh = (previous: Config, next: Config): boolean => {
  const connectionSettings = ({
    ssh: { sudo, sudoNeedsPassword, follow, checkRights, ...settings },
  }: Config) => settings;
  return isDeepStrictEqual(connectionSettings(previous), connectionSettings(next));
};

/** Writes failed checks to the debug log, without the detail, which may quote the service's response. */
const logFailedChecks = (observations: readonly Observation[]): void => {
  for (const observation of observations) {
    if (observation.kind !== 'probe' || observation.result.ok) continue;
    const { check, result } = observation;
    debugNote(() => ({
      what: 'check failed',
      check,
      kind: result.failure.kind,
      ms: Math.round(result.phases.totalMs ?? 0),
    }));
  }
};

/** Returns the event that a changed configuration waits for, as text that continues "when …"; undefined if nothing. */
const reloadBlocker = (
  state: AppState,
  { runner, rollouts }: Pick<ClusterSession, 'runner' | 'rollouts'>,
): string | undefined => {
  const rollout = rollouts?.running()[0];
  if (rollout !== undefined) return `${rolloutName(rollout.plan)} has ended`;
  const action = runner?.running()[0];
  if (action !== undefined) return `${actionName(action.plan)} has ended`;
  if (state.ui.dialog !== undefined) return 'the confirmation is answered';
  return state.ui.isTerminalHandedOver ? 'the terminal is back' : undefined;
};
