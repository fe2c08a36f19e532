/** `plasmatop wait`: polls the cluster until a goal is reached or can no longer be reached, and prints each change. */

import type { App } from '../../app/app.ts';
import { pollUntilSettled } from '../../app/settle.ts';
import { utcOffsetMinutes } from '../../lib/clock.ts';
import { pause } from '../../lib/pause.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { AppState } from '../../state/state.ts';
import { type CommandContext, defineCommand, exitCode } from '../command.ts';
import { duration, jsonLines, nodes, text } from '../command-line/flags.ts';
import { firstDataMs, isFirstPollComplete, untilState, withApp } from '../live.ts';
import { loadOrDiscoverConfig } from '../load-config.ts';
import { lineWriter } from '../print.ts';
import { blockerOf, type Condition, conditionsOf, unmetOf } from './conditions.ts';
import { type FinalFailure, findFailure } from './failure.ts';
import { isWholeBoot, readGoal, type WaitGoal } from './goal.ts';
import { remedyFor } from './remedy.ts';
import { createChangeFilter, jsonWriter, textWriter, type WaitEnd } from './writers.ts';

const outcomeOf = (
  isReached: boolean,
  failure: FinalFailure | undefined,
  wasStopped: boolean,
): WaitEnd['outcome'] => {
  if (isReached) return 'met';
  if (failure) return 'failed';
  return wasStopped ? 'stopped' : 'timeout';
};

const EXIT_CODES: Readonly<Record<WaitEnd['outcome'], number>> = {
  met: exitCode.ok,
  failed: exitCode.failed,
  timeout: exitCode.timeout,
  stopped: exitCode.timeout,
};

/** The pause after a poll that has contradicted the watch. */
const REPEAT_MS = 5000;

/** Stands for a poll that was cut short. */
const unreadCondition: Condition = {
  type: 'cluster',
  name: 'cluster',
  state: 'unknown',
  message: 'the logs and hosts are still being read',
  isMet: false,
};

/** Polls what the goal covers as `status` does. Resolves with undefined if a signal or the time limit has ended that. */
const pollLikeStatus = async (
  { only }: WaitGoal,
  app: App,
  context: CommandContext,
  limitMs?: number,
): Promise<Cluster | undefined> => {
  const limits = limitMs === undefined ? [] : [context.clock.timeout(Math.max(0, Math.round(limitMs)))];
  const stopped = AbortSignal.any([context.stopped, ...limits]);
  const onFault = (fault: string) => context.stderr.write(`plasmatop: ${fault}\n`);
  const options = { ...context, stopped, onFault, only: only?.name };
  const cluster = await pollUntilSettled(app.config(), app.connections, options);
  return stopped.aborted ? undefined : cluster;
};

/** Prints each change and the end, and resolves with the exit code. With a timeout of 0, the goal is checked once. */
const waitFor = async (
  goal: WaitGoal,
  timeoutMs: number,
  app: App,
  context: CommandContext,
): Promise<number> => {
  const { clock, stopped } = context;
  const config = app.config();
  const startMs = clock.monotonic();
  const writer = context.flags.json ? jsonWriter(goal) : textWriter(goal, config, utcOffsetMinutes);
  const write = lineWriter(context.stdout);
  const changesIn = createChangeFilter();
  const initialState = app.store.getState();
  let missing = unmetOf(conditionsOf(initialState.cluster, goal));
  let isReached = false;
  let sighting: ReturnType<typeof findFailure>;

  /** Prints the changes in a new state, and updates the variables above. Returns true when the wait is over. */
  const processState = (state: AppState): boolean => {
    if (state === initialState) return false;
    const { cluster } = state;
    const conditions = conditionsOf(cluster, goal);
    for (const change of changesIn(conditions)) write(writer.change(change, cluster.atMs));
    missing = unmetOf(conditions);
    sighting = findFailure(cluster, goal, missing, sighting);
    isReached = conditions.length > 0 && missing.length === 0;
    if (isReached) return true;
    if (sighting !== undefined) return sighting.isConfirmed;
    if (missing.some(({ type, isProvisional }) => type === 'quorum' && isProvisional)) return false;
    // A single check also waits for the systemd of every node that answers, even if ssh is slow.
    const reachable = [...cluster.nodes.values()].flatMap((node) => (node.reachable ? [node.name] : []));
    return timeoutMs === 0 && isFirstPollComplete(cluster, config.ssh.enabled, reachable);
  };
  // A given timeout is kept exactly. For a single check, the time in which this process was stalled does not count.
  const timers = timeoutMs === 0 ? clock : { ...clock, afterActiveMs: clock.after };
  const watchUntilOver = (limitMs: number) =>
    untilState(app.store, processState, limitMs, { clock: timers, stopped });
  const pendingResult = watchUntilOver(timeoutMs || firstDataMs(config));
  if (!stopped.aborted) app.start();
  await pendingResult;

  // The checks pass long before the logs, disks and jobs have been read. The poll of `status` reads everything.
  const needsConfirmation = goal.source === 'health' || isWholeBoot(goal);
  const remainingMs = (): number => (timeoutMs === 0 ? 0 : timeoutMs - (clock.monotonic() - startMs));
  const confirm = async (): Promise<boolean> => {
    const settled = await pollLikeStatus(goal, app, context, timeoutMs === 0 ? undefined : remainingMs());
    const conditions = settled ? conditionsOf(settled, goal) : [unreadCondition];
    for (const change of changesIn(conditions)) write(writer.change(change, clock.now()));
    missing = unmetOf(conditions);
    return missing.length === 0;
  };
  while (isReached && needsConfirmation && !(await confirm())) {
    isReached = false;
    await pause(Math.max(0, Math.min(REPEAT_MS, remainingMs())), stopped);
    if (remainingMs() > 0 && !stopped.aborted) await watchUntilOver(remainingMs());
  }

  const { cluster } = app.store.getState();
  const failure = sighting?.isConfirmed ? sighting.failure : undefined;
  const end: WaitEnd = {
    outcome: outcomeOf(isReached, failure, stopped.aborted),
    afterMs: clock.monotonic() - startMs,
    missing,
    heldBy: isReached ? undefined : blockerOf(cluster, goal, missing),
    failed: failure && {
      ...failure,
      remedy: remedyFor(failure, config, cluster.facts.units.get(failure.node)),
    },
  };
  write(writer.end(end, clock.now()));
  return EXIT_CODES[end.outcome];
};

const TIMEOUT_MS = 600_000;

export const command = defineCommand({
  flags: {
    for: { type: text('WHAT', ['ready', 'healthy']), help: 'what to wait for; see below (default: ready)' },
    timeout: { type: duration, help: 'give up after this time (default 10m); 0 checks once' },
    ...nodes,
    ...jsonLines,
  },
  sections: [
    {
      title: 'What to wait for',
      rows: [
        ['ready', 'all first-boot steps are done, all services are up and have their quorum'],
        ['healthy', 'the header says "healthy", so status passes too'],
        ['SERVICE', 'the service is ok on all its nodes, and has its quorum'],
        ['STEP', 'the first-boot step is done on all its nodes'],
        ['SERVICE@NODE', 'the same on one node; also STEP@NODE'],
      ],
    },
  ],
  examples: [
    ['plasmatop wait --for ready --timeout 10m && echo go', 'continue only when everything is up'],
    ['plasmatop wait --for healthy --timeout 0', 'check once'],
    ['plasmatop wait --for flaredb-cluster-join@node03 --json', 'one first-boot step on one node'],
  ],
  exits: [
    ['0', 'the condition is met'],
    ['1', 'timeout'],
    ['2', 'failed: systemd will not try again'],
    ['78', 'wrong configuration, or no ssh to any node'],
  ],
  reportsByExitCode: true,
  run: async (context) => {
    const { stderr, clock, stopped } = context;
    const { for: goalText = 'ready', timeout: timeoutMs = TIMEOUT_MS } = context.flags;
    const startMs = clock.monotonic();
    // Discovery counts towards the timeout, because it waits for nodes that may not be powered on yet.
    const config = await loadOrDiscoverConfig(context, AbortSignal.any([stopped, clock.timeout(timeoutMs)]));
    const discoveryMs = config.needsDiscovery ? clock.monotonic() - startMs : 0;
    const hasDiscoveryFailed = config.needsDiscovery && config.topology.services.length === 0;
    const remainingMs = hasDiscoveryFailed ? 0 : Math.max(0, Math.round(timeoutMs - discoveryMs));
    const { goal, skipped } = readGoal(goalText, config);
    if (skipped.length > 0) {
      stderr.write(
        `plasmatop: not waiting for these nodes, because they have no ssh: ${skipped.join(', ')}\n`,
      );
    }
    return withApp({ config }, context, (app) => waitFor(goal, remainingMs, app, context));
  },
});
