/**
 * Creates everything that depends on the configuration: probes, poller, feeds, audit, runner and shells. A changed
 * configuration gets a new session, while the store, its facts and the ssh connections are kept.
 */

import { personOf } from '../act/audit/records.ts';
import { currentOperator, openAudit, thisProcess } from '../act/audit-file/audit.ts';
import { awaitsRequests, nodesAwaitingRequests, REQUESTS_WINDOW_MS } from '../act/outcome/requests.ts';
import { type UnresolvedWatch, watchUnresolved } from '../act/outcome/watch-unresolved.ts';
import { balancerNodesFor } from '../act/plan/balancers.ts';
import { primaryNodesFor } from '../act/plan/synchronous-replicas.ts';
import { nodesToCompare } from '../act/plan/unit-contents.ts';
import { planRequest } from '../act/rollout/fix.ts';
import { createRollouts } from '../act/rollout/run.ts';
import { watchOtherConsoles } from '../act/run/other-consoles.ts';
import type { Policy } from '../act/run/policy.ts';
import { createRunner } from '../act/run/run.ts';
import type { RunnerOptions } from '../act/run/runner-options.ts';
import { createShells } from '../act/run/shell.ts';
import type { SudoPassword } from '../act/run/sudo-password.ts';
import type { Config } from '../config/types.ts';
import type { CancelTimer, Clock } from '../lib/clock.ts';
import { watchFiles } from '../lib/file-watch.ts';
import type { UnreadableFiles } from '../lib/unreadable-data.ts';
import type { Action, Plan } from '../model/action.ts';
import { isAdHoc } from '../model/actions/custom-command.ts';
import type { SudoMode } from '../model/actions/verbs.ts';
import { isGoodOutcome } from '../model/actions/verbs.ts';
import type { NodeName } from '../model/inventory.ts';
import { unitOn } from '../model/lookup.ts';
import type { Observation, SshState } from '../model/observation.ts';
import type { PlanRequest, RolloutPlan } from '../model/rollout.ts';
import { stabilityPeriodMs } from '../model/topology/check-schedule.ts';
import type { KnownRoutes } from '../observe/checks/routes.ts';
import { createNodeFeeds, type NodeFeeds } from '../observe/collect/node-feeds.ts';
import type { SeenLines } from '../observe/journal/journal-intake.ts';
import type { Network } from '../observe/network.ts';
import type { Inbox } from '../observe/poll/inbox.ts';
import type { CollectorMemories } from '../observe/poll/node-collector.ts';
import { echoWatch, sensitivityOf, withPassivePortChecks } from '../observe/poll/passive-port-checks.ts';
import type { SshPool } from '../observe/ssh/pool.ts';
import { waitAtMost } from '../observe/ssh/wait.ts';
import type { RootAccess } from '../observe/sudo/as-root.ts';
import type { EffectOf } from '../state/effects.ts';
import { logIntervalMs, nodesAtFullRate } from '../state/poll-rate.ts';
import { type Dialog, topFrame } from '../state/state.ts';
import type { AppStore } from '../state/store.ts';
import { planningState } from '../state/unit-preview.ts';
import { readAuditFacts } from './audit-facts.ts';
import { createReadingsWait, type NodeReading } from './await-readings.ts';
import { comparisonReadings } from './comparison-readings.ts';
import { knownCertificatesOf } from './known-certificates.ts';
import { shouldCheckRights } from './polling.ts';
import { readVersionsNow } from './read-versions-now.ts';
import { createRecentActions } from './recent-actions.ts';
import { replanWhileConfirming } from './replan.ts';
import { retryAudit } from './retry-audit.ts';
import { createWatch } from './watch.ts';
import { writeMaintenance } from './write-maintenance.ts';

/** How long `stop` waits for the audit to record the running actions, and then for the copies in the system log. */
const LAST_RECORDS_MS = 1000;
/** Maintenance must be detected before the fault of a stopped unit is notified, which takes five seconds. */
const AUDIT_POLL_MS = 1000;

export type SessionOptions = {
  readonly config: Config;
  /** Read again before each action, because it may change during the session. */
  readonly policy: Policy;
  readonly store: AppStore;
  readonly inbox: Inbox;
  /** Undefined when ssh is off in the configuration. */
  readonly connections: SshPool | undefined;
  readonly network: Network;
  /** Like the connections, these outlive a session. */
  readonly knownRoutes: KnownRoutes;
  readonly collectorMemories: CollectorMemories;
  /** The journal lines that earlier sessions have already added to the facts. */
  readonly seenLinesOn: (node: NodeName) => SeenLines;
  readonly clock: Clock;
  /** In [0, 1). */
  readonly random: () => number;
  /** Used only where sudo asks for a password. */
  readonly password: SudoPassword;
  readonly unreadable?: UnreadableFiles;
};

export type ClusterSession = ReturnType<typeof createSession>;

/** Creates everything, but starts nothing yet. */
export const createSession = ({
  config,
  policy,
  store,
  inbox,
  connections,
  network,
  knownRoutes,
  collectorMemories,
  seenLinesOn,
  clock,
  random,
  password,
  unreadable,
}: SessionOptions) => {
  const { topology, inventory, poll, ssh } = config;
  const { observe } = inbox;
  const connection = (node: NodeName) => connections?.connection(node);
  const cluster = () => store.getState().cluster;
  const facts = () => store.getState().facts;
  const subscribe = (listener: () => void) => store.subscribe(() => listener());
  // The parts below refer to each other, but only in callbacks that run after all of them exist.
  const isStable = (node: NodeName): boolean => stability.isStable(node);
  const portChecks = { connection, intervalMs: poll.intervalMs, clock, isStable };
  const { stability, prober, nodes, tasks, poller } = createWatch({
    config,
    connections,
    createProber: network.createProber,
    knownRoutes,
    memories: collectorMemories,
    clock,
    random,
    cluster,
    observe,
    observeUrgently: inbox.push,
    extraCollectors: [
      'starts',
      'journal',
      'sudo-log',
      'unit-list',
      ...(shouldCheckRights(config) ? ['rights'] : []),
    ],
    wrapProbe: (probe, watchedNodes) =>
      withPassivePortChecks({
        ...portChecks,
        probe,
        ...echoWatch(watchedNodes, topology),
        certificates: knownCertificatesOf(config, watchedNodes, clock),
      }),
    signalFeed: (node) => feeds.signalFeed(node),
    takeLogs: (node) => feeds.takeLogs(node),
    isActionWaiting: () => (runner?.running().length ?? 0) > 0,
    onNewUnits: (node) => feeds.onNewUnits(node),
  });
  const feeds: NodeFeeds = createNodeFeeds({
    nodes,
    follow: ssh.follow,
    sudo: ssh.sudo,
    seenLines: seenLinesOn,
    clock,
    observe: (observation) =>
      observation.kind === 'log'
        ? inbox.observeLog(observation, logIntervalMs(store.getState()))
        : observe(observation),
    push: inbox.push,
    observeRoutine: (observation) => observe(observation, true),
    latestFacts: (node, unit) => inbox.pendingFacts(node, unit) ?? unitOn(store.getState(), node, unit),
    onUnitsChanged: tasks.recheckChangedUnits,
    takeSnapshot: tasks.takeSnapshot,
    onSubscribed: tasks.catchUp,
    onReloaded: (node) => tasks.fire(node, 'reload'),
  });
  let unsubscribeTriggers = (): void => {};

  const collectEvents = (): void => {
    for (const { name } of inventory.nodes) tasks.fire(name, 'events');
  };

  const modeWithSudo: SudoMode = ssh.sudoNeedsPassword ? 'asks' : 'silent';
  const sudoMode: SudoMode = ssh.sudo ? modeWithSudo : 'none';
  const planning = { sudo: ssh.sudo, sudoNeedsPassword: ssh.sudoNeedsPassword, ssh };
  const rootAccessWith = (input: string | undefined): RootAccess | undefined =>
    policy.readOnly ? undefined : { mode: sudoMode, input };
  const startBalancerReadings = (plans: readonly Plan[], sudoInput?: string): readonly NodeReading[] => {
    const request = { plans, rootAccess: rootAccessWith(sudoInput) };
    const changes = plans.flatMap((plan) => plan.changes);
    return [...balancerNodesFor(cluster(), changes)].map((node) => ({
      node,
      done: tasks.collect(node, 'balanced-action', request),
    }));
  };
  /** Refreshes the facts on which the plans rely: before the confirmation (`plan`), or before the command (`send`). */
  const startReadings = (
    trigger: 'plan' | 'send',
    plans: readonly Plan[],
    sudoInput?: string,
  ): readonly NodeReading[] => {
    // No fact about a unit changes the plan of an ad hoc command, and a slow node must not delay it.
    if (plans.some(({ customCommand }) => isAdHoc(customCommand))) return [];
    const plansByNode = [...Map.groupBy(plans, ({ target }) => target.node)];
    const isConfirmed = trigger === 'send';
    const rootAccess = rootAccessWith(sudoInput);
    const changes = plans.flatMap((plan) => plan.changes);
    const peers = nodesToCompare(cluster(), changes);
    return [
      ...plansByNode.map(([node, nodePlans]) => ({
        node,
        done: tasks.collect(node, trigger, { plans: nodePlans, isConfirmed, rootAccess }),
      })),
      ...[...peers].map((node) => ({ node, done: tasks.collect(node, 'peer-action', { plans }) })),
      ...startBalancerReadings(plans, sudoInput),
    ];
  };
  const finishReadings = async (readings: readonly NodeReading[]): Promise<void> => {
    await Promise.all(readings.map(({ done }) => done));
    inbox.flush();
  };
  const reportAtOnce = (observations: readonly Observation[]): void => {
    for (const observation of observations) observe(observation);
    inbox.flush();
  };
  const readRequests = (sinceMs: number): Promise<void> =>
    finishReadings(
      [...nodesAwaitingRequests(cluster(), sinceMs)].map((node) => ({
        node,
        done: tasks.collect(node, 'outcome'),
      })),
    );
  let cancelGateReading: CancelTimer | undefined;
  /** After each step, a rollout waits for the requests of one window, unless the step has read them itself. */
  const readRequestsForGate = ({ servesSinceMs = clock.now() }: Action): void => {
    cancelGateReading?.();
    cancelGateReading = clock.after(Math.max(0, servesSinceMs + REQUESTS_WINDOW_MS - clock.now()), () => {
      if (awaitsRequests(cluster(), servesSinceMs, clock.now())) void readRequests(servesSinceMs);
    });
  };
  const refreshPlanFacts = (plans: readonly Plan[]): readonly NodeReading[] => {
    // A unit file may have been edited a moment ago.
    for (const { target } of plans) tasks.takeSnapshot(target.node);
    for (const { node, stale } of cluster().instances.values()) if (stale) tasks.pollNode(node);
    const changes = plans.flatMap((plan) => plan.changes);
    for (const node of primaryNodesFor(cluster(), changes)) tasks.pollNode(node);
    return startReadings('plan', plans);
  };
  const onProblem = (text: string) => store.dispatch({ kind: 'notice', text, tone: 'bad' });
  const audit = openAudit(config.audit.file, undefined, {
    syslog: config.audit.syslog,
    clock,
    onProblem,
    inventory,
  });
  const shells = createShells(
    withLivePolicy(policy, { routeTo: connections?.shell, audit, cluster: inventory.cluster, clock }),
  );
  const self = thisProcess();
  /** Tracks the actions that other consoles run on this cluster. */
  const otherConsoles =
    connections &&
    watchOtherConsoles({
      topology,
      inventory,
      clock,
      self,
      connection: connections.connection,
      user: personOf(currentOperator(process.env)),
      auditFile: config.audit.file,
      cluster: () => store.getState().cluster,
    });
  const runner =
    connections &&
    createRunner(
      withLivePolicy<Omit<RunnerOptions, keyof Policy>>(policy, {
        topology,
        inventory,
        connections,
        audit,
        otherConsoles,
        readStartConditions: (plan, sudoInput) => finishReadings(startReadings('send', [plan], sudoInput)),
        ...comparisonReadings({ connections, clock, cluster, sudo: ssh.sudo, report: reportAtOnce }),
        password: ssh.sudo && ssh.sudoNeedsPassword ? password : undefined,
        clock,
        cluster,
        subscribe,
        // As long as it takes to detect that a service is unhealthy.
        stableMs: (services) => stabilityPeriodMs(topology, poll, services),
        pollNow: tasks.pollNode,
        patching: {
          readVersions: (node, sudoInput) =>
            readVersionsNow(connection(node), facts().units.get(node), clock, rootAccessWith(sudoInput)),
          plan: (request) => planRequest({ ...request, ...planning, cluster: cluster() }),
        },
        readRequests,
        readAuditFacts: () => observeAudit().then(() => finishReadings([])),
        readPrograms: (node) => finishReadings([{ node, done: tasks.collect(node, 'last-look') }]),
        readBalancers: (plan, sudoInput) => finishReadings(startBalancerReadings([plan], sudoInput)),
        onAction: (action) => {
          store.dispatch({ kind: 'action', action });
          if (action.outcome === 'failed') tasks.fire(action.plan.target.node, 'failed-action');
          if (action.outcome !== undefined && rollouts?.running().length) readRequestsForGate(action);
          // Until the next read of the file, a failed step would be recommended, and a stop would not be one's own.
          if (action.outcome !== undefined && (!isGoodOutcome(action.outcome) || action.plan.verb === 'stop'))
            void observeAudit();
        },
      }),
    );

  const rollouts =
    runner &&
    createRollouts({
      clusterName: inventory.cluster,
      runner,
      cluster,
      subscribe,
      pollNow: tasks.pollNode,
      clock,
      audit,
      onRollout: (rollout) => store.dispatch({ kind: 'rollout', rollout }),
    });

  /** Nothing runs without an audit record, and the operator should learn that before the yes. */
  const auditRefusal = (): string | undefined => {
    const result = audit.check();
    return result.ok || policy.readOnly ? undefined : `${result.problem} – ${result.remedy}`;
  };
  const plan = (request: PlanRequest): RolloutPlan => {
    const rolloutPlan = planRequest({
      ...request,
      cluster: planningState(store.getState(), request).cluster,
      ...planning,
      running: [...(runner?.running() ?? []), ...(otherConsoles?.open() ?? [])],
      rollouts: rollouts?.running(),
    });
    const refusal = auditRefusal();
    return refusal === undefined
      ? rolloutPlan
      : { ...rolloutPlan, refusals: [...rolloutPlan.refusals, refusal] };
  };
  /** A shell and a maintenance need a record too, but have no plan that could be refused. */
  const warnOfAudit = ({ kind }: Dialog): void => {
    const text = kind === 'shell' || kind === 'maintenance' ? auditRefusal() : undefined;
    if (text !== undefined) queueMicrotask(() => store.dispatch({ kind: 'dialog-warning', text }));
  };
  const stopReplanning = replanWhileConfirming(store, plan, clock);

  let unresolvedWatch: UnresolvedWatch | undefined;
  const recentActions = createRecentActions({
    clock,
    self,
    entries: () => unresolvedWatch?.entries() ?? [],
    state: store.getState,
    collect: tasks.collect,
  });
  const awaitReadings = createReadingsWait(store, clock, inbox.flush);
  const showPlan = async (request: PlanRequest): Promise<void> => {
    const rolloutPlan = plan(request);
    const steps = rolloutPlan.steps.map((step) => step.plan);
    const auditLines = recentActions.of(steps, (lines) =>
      store.dispatch({ kind: 'recent', plan: rolloutPlan, recent: lines }),
    );
    store.dispatch({ kind: 'planned', plan: rolloutPlan, recent: auditLines });
    await awaitReadings(refreshPlanFacts(steps));
  };

  let stopWatchingAudit: (() => void) | undefined;
  let stopRetryingAudit: (() => void) | undefined;
  /** Reads maintenance and failed attempts from the audit file into the facts, unless the session has stopped. */
  const observeAudit = async (): Promise<void> => {
    const observations = await readAuditFacts(config, clock.now(), onProblem, facts());
    if (stopWatchingAudit !== undefined) for (const observation of observations) observe(observation);
  };

  return {
    plan,
    /** Undefined when ssh is off, as is `rollouts`. */
    runner,
    rollouts,
    shells,
    /** Must be called for each new state of a node's connection. */
    onConnectionState: (node: NodeName, connection: SshState): void => {
      feeds.onConnectionState(node, connection);
      // systemd could not be polled until now, and these tasks have backed off.
      if (connection.state !== 'up') return;
      tasks.catchUp(node);
      tasks.fire(node, 'login');
      // The checks that go through ssh have backed off, too.
      tasks.recheckFailing(node);
    },
    /** Plans the action, and opens its confirmation. */
    showPlan,
    /** Writes a maintenance, or its end, to the audit, and reads it back as a fact. A failure becomes a notice. */
    recordMaintenance: async (request: EffectOf<'maintenance'>['request']): Promise<void> => {
      const text = await writeMaintenance(request, {
        policy,
        audit,
        cluster: inventory.cluster,
        nowMs: clock.now(),
      });
      if (text === undefined) await observeAudit();
      else onProblem(text);
    },
    /** Returns how a command becomes root on the nodes; undefined in read-only mode, where none may. */
    sudoMode: (): SudoMode | undefined => rootAccessWith(undefined)?.mode,
    /** Runs the collectors whose data only the events view shows. */
    collectEvents,
    start: () => {
      unsubscribeTriggers = store.subscribe((state, before) => {
        for (const node of nodesAtFullRate(state, before)) stability.wake(node);
        if (state.cluster !== before.cluster) tasks.fireOnFaults();
        if (state.ui.dialog && !before.ui.dialog) warnOfAudit(state.ui.dialog);
      });
      poller.start();
      feeds.start();
      // The view may have been opened before the services were discovered, under an earlier session.
      if (topFrame(store.getState().ui).view === 'events') collectEvents();
      const onChange = () => void observeAudit();
      stopWatchingAudit = watchFiles({
        files: () => [config.audit.file],
        everyMs: AUDIT_POLL_MS,
        onChange,
      });
      stopRetryingAudit = unreadable && retryAudit(unreadable, clock, () => observeAudit().then(inbox.flush));
      onChange();
    },
    /** Refreshes the inputs of these plans: the actions of other consoles, start conditions, and dependencies. */
    refreshPlanInputs: (plans: readonly Plan[]): Promise<unknown> =>
      Promise.all([otherConsoles?.refresh(), finishReadings(refreshPlanFacts(plans))]),
    collect: tasks.collect,
    signalFeed: feeds.signalFeed,
    isSensitive: sensitivityOf(nodes),
    behindMs: poller.lagMs,
    /** Polls every check and every systemd now, regardless of their intervals. */
    pollAll: () => {
      for (const { name } of inventory.nodes) tasks.pollNode(name);
    },
    /** Starts to show the actions of other consoles that have no outcome in the audit log. */
    watchUnresolved: () => {
      unresolvedWatch ??= watchUnresolved({
        file: config.audit.file,
        topology,
        inventory,
        clock,
        onAction: (action) => {
          store.dispatch({ kind: 'action', action });
          // A console that dies writes nothing, but may leave a server drained.
          if (action.outcome === 'unknown') void observeAudit();
        },
        onInterrupted: async (rollout) => {
          // The plan for the rest must know whether the last step is still open.
          if (rollout !== undefined) await otherConsoles?.readAudit();
          store.dispatch({ kind: 'loaded', data: { interrupted: rollout } });
        },
        self,
      });
    },
    /** Ends polling and the tracking of actions, and calls `closeSsh`. Resolves with the actions without an outcome. */
    stop: async (closeSsh?: () => Promise<void>): Promise<readonly Action[]> => {
      stopReplanning();
      cancelGateReading?.();
      stopWatchingAudit?.();
      stopWatchingAudit = undefined;
      stopRetryingAudit?.();
      unresolvedWatch?.close();
      recentActions.close();
      otherConsoles?.close();
      feeds.close();
      const rolloutsClosed = rollouts?.close();
      const runnerClosed = runner
        ? waitAtMost(
            runner.close().then(async (actions) => {
              await rolloutsClosed;
              return actions;
            }),
            LAST_RECORDS_MS,
            undefined,
            clock,
          )
        : undefined;
      unsubscribeTriggers();
      await poller.stop();
      const shellsEnded = waitAtMost(shells.settled(), LAST_RECORDS_MS, undefined, clock);
      const [unfinishedActions] = await Promise.all([
        runnerClosed,
        prober.close(),
        closeSsh?.(),
        shellsEnded,
      ]);
      await waitAtMost(audit.settled(), LAST_RECORDS_MS, undefined, clock);
      return unfinishedActions?.kind === 'value' ? unfinishedActions.value : [];
    },
  };
};

/** Defines the policy's fields as getters instead of copying them, because the policy may change during a session. */
const withLivePolicy = <T extends object>(policy: Policy, options: T): T & Policy =>
  Object.defineProperties(options, {
    readOnly: { get: () => policy.readOnly, enumerable: true },
    needsReason: { get: () => policy.needsReason, enumerable: true },
  }) as T & Policy;
