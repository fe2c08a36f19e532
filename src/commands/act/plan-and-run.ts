/**
 * Runs an action from the command line, with the same planning, safety checks, audit log and tracking as the console.
 */

import { nodesWithUnreadRequests } from '../../act/outcome/requests.ts';
import { chooseVerb } from '../../act/plan/choose-verb.ts';
import { concurrentActionsSentence, riskSentence } from '../../act/plan/risk.ts';
import type { ExecuteOptions } from '../../act/run/run.ts';
import type { App } from '../../app/app.ts';
import { shouldCheckRights } from '../../app/polling.ts';
import { isLagUndecided } from '../../diagnose/health/replication.ts';
import { untilAborted } from '../../lib/pause.ts';
import { writeWithoutBlocking } from '../../lib/terminal-output.ts';
import type { Action, ActionOutcome } from '../../model/action.ts';
import { targetShortName } from '../../model/actions/action-name.ts';
import {
  type CommandOutput,
  type CustomCommand,
  isBuiltInReboot,
} from '../../model/actions/custom-command.ts';
import { actionsOf } from '../../model/actions/rollouts.ts';
import type { Verb } from '../../model/actions/verbs.ts';
import type { NodeName } from '../../model/inventory.ts';
import { membersOf, sshFailureOf } from '../../model/lookup.ts';
import type { Rollout, RolloutPlan } from '../../model/rollout.ts';
import { plural, sentenceList } from '../../model/text/phrases.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { shellQuote } from '../../model/text/shell-quote.ts';
import { hasEnoughResults } from '../../model/topology/check-schedule.ts';
import { peerPortOf } from '../../model/topology/replication.ts';
import { customCommandTitle } from '../../state/custom-commands.ts';
import type { AppState } from '../../state/state.ts';
import { planEntries } from '../../views/confirm/confirm-entries.ts';
import { optionalEntry } from '../../views/confirm/entry.ts';
import { type CommandContext, exitCode } from '../command.ts';
import { firstDataMs, isFirstPollComplete, untilState } from '../live.ts';
import { lineWriter } from '../print.ts';
import { canPrompt, promptConfirmation } from '../prompt.ts';
import type { NamedTargets } from '../targets.ts';
import { type ActionCommandResult, type ActionWriter, changeKey, jsonWriter, textWriter } from './writers.ts';

type ConfirmFlags = { readonly yes?: boolean; readonly confirm?: string };

/** The action that the command line requests. */
type ActionRequest = NamedTargets &
  ConfirmFlags & {
    readonly verb: Verb;
    readonly customCommand: CustomCommand | undefined;
    readonly batch: number;
    readonly canaryMs: number | undefined;
    readonly reason: string | undefined;
    readonly timeoutMs: number | undefined;
    readonly isDryRun: boolean;
  };

/** A progress text is printed only if it stays unchanged for this long. */
const DEBOUNCE_MS = 400;
/** After this time the action is tried without knowing the account's rights, or the node's process stats. */
const OPTIONAL_FACT_TIMEOUT_MS = 10_000;
/** After this time the action is tried without a first reading of the access logs. */
const ACCESS_LOGS_TIMEOUT_MS = 5000;
/** More nodes than this are counted instead of named. */
const MAX_NAMES = 3;
/** A reboot is planned with the verb `run`, which would mean nothing to the reader of its output. */
const REBOOT_NAMES = { verb: 'reboot', requestedVerb: 'reboot' } as const;

/** Names what has no data yet: "the systemd of node03 and 4 health checks". */
const missingText = ({ facts, inventory, options }: AppState): string => {
  const nodesWithoutData = inventory.nodes
    .filter(
      ({ name, ssh }) =>
        ssh !== undefined &&
        !facts.units.has(name) &&
        sshFailureOf(facts.connections.get(name)) === undefined,
    )
    .map(({ name }) => name);
  const pendingChecks = [...facts.checks.values()].filter((check) => !hasEnoughResults(check, options));
  const nodes =
    nodesWithoutData.length > MAX_NAMES
      ? plural(nodesWithoutData.length, 'node')
      : sentenceList(nodesWithoutData);
  return sentenceList([
    ...(nodesWithoutData.length === 0 ? [] : [`the systemd of ${nodes}`]),
    ...(pendingChecks.length === 0 ? [] : [plural(pendingChecks.length, 'health check')]),
  ]);
};

/**
 * Waits until every endpoint, and every systemd that ssh reaches, has been polled, so that the plan rests on data.
 * Connections to the nodes in `targetNodes` are retried until the timeout; the plan then reports why they failed.
 * Resolves with a description of the missing data, or with undefined if there is enough for a plan.
 */
const waitForPlanData = async (
  { store, config }: App,
  verb: Verb,
  targetNodes: readonly NodeName[],
  context: CommandContext,
): Promise<string | undefined> => {
  // Actions are refused earlier if ssh is off.
  const usesSsh = true;
  const isPolled = ({ cluster }: AppState): boolean => isFirstPollComplete(cluster, usesSsh, targetNodes);
  const waitResult = await untilState(store, isPolled, firstDataMs(config()), context);
  if (waitResult === 'timeout' && !isFirstPollComplete(store.getState().cluster, usesSsh))
    return missingText(store.getState());
  // The plan can object to missing rights only once they are known, even if all other data came earlier.
  const hasFact =
    (kind: 'rights' | 'processStats', nodes = targetNodes) =>
    ({ facts }: AppState): boolean =>
      nodes.every((node) => facts.connections.get(node)?.state !== 'up' || facts[kind].has(node));
  if (shouldCheckRights(config()))
    await untilState(store, hasFact('rights'), OPTIONAL_FACT_TIMEOUT_MS, context);
  // Only the process stats show a suspended process.
  if (verb === 'thaw') await untilState(store, hasFact('processStats'), OPTIONAL_FACT_TIMEOUT_MS, context);
  // The process stats also have the addresses by which members of a group, and servers of a balancer, are found.
  const { topology, cluster } = store.getState();
  const hasProxy = topology.services.some(({ proxySyntax }) => proxySyntax !== undefined);
  const peers = topology.services
    .filter((service) => hasProxy || peerPortOf(service))
    .flatMap(({ name }) => membersOf(cluster, name))
    .map(({ node }) => node);
  if (peers.length > 0)
    await untilState(store, hasFact('processStats', peers), OPTIONAL_FACT_TIMEOUT_MS, context);
  // The requests after the action are compared with those before it.
  const areRequestsKnown = ({ cluster }: AppState): boolean => nodesWithUnreadRequests(cluster).size === 0;
  await untilState(store, areRequestsKnown, ACCESS_LOGS_TIMEOUT_MS, context);
  // A second poll is needed to show whether a replica keeps up with a busy primary.
  const isReplicaLagKnown = ({ cluster }: AppState): boolean =>
    ![...cluster.instances.values()].some(({ replica }) => isLagUndecided(replica));
  await untilState(store, isReplicaLagKnown, 3 * config().poll.intervalMs, context);
  return undefined;
};

/** `given`: the flags confirm the action. `ask`: the operator is prompted. An object explains a refusal. */
type Consent = 'given' | 'ask' | { readonly message: string; readonly remedy: string };

/**
 * Decides from the flags whether the action is confirmed, needs a prompt, or is refused. `requiredName`: the name that
 * must be typed to confirm a dangerous plan; --yes does not replace it. `names`: the values that --confirm accepts
 * otherwise.
 */
export const consentFor = (
  requiredName: string | undefined,
  names: readonly string[],
  { yes, confirm }: ConfirmFlags,
  hasTerminal: boolean,
): Consent => {
  if (confirm !== undefined) {
    const acceptedNames = requiredName === undefined ? names : [requiredName];
    if (acceptedNames.includes(confirm)) return 'given';
    const message = `--confirm names "${sanitiseLine(confirm, 80)}", but the action is on ${sentenceList(acceptedNames)}`;
    return { message, remedy: 'Nothing was sent.' };
  }
  if (requiredName === undefined && yes) return 'given';
  if (hasTerminal) return 'ask';
  return {
    message: yes
      ? '--yes is not enough for this dangerous action'
      : 'this action needs a confirmation, and there is no terminal to ask on',
    remedy:
      requiredName === undefined
        ? 'Nothing was sent. Add --yes to run it without a prompt.'
        : `Nothing was sent. Read the plan above, then add --confirm ${shellQuote(requiredName)}.`,
  };
};

/** Prefixes a message with the plan's concurrent actions, if there are any. */
const withConcurrentActions = (message: string, plan: RolloutPlan, nowMs: number): string => {
  const actions = plan.steps.flatMap((step) => step.plan.concurrentActions ?? []);
  const sentence = concurrentActionsSentence(actions, plan.risk, nowMs);
  return sentence === '' ? message : `${sentence}; ${message}`;
};

/** Starts the app, shows the plan, asks, runs the action and tracks it. Resolves with the exit code. */
export const planAndRun = async (
  app: App,
  actionRequest: ActionRequest,
  context: CommandContext,
): Promise<number> => {
  const { verb: requestedVerb, customCommand, targets, title, batch, canaryMs } = actionRequest;
  const config = app.config();
  const { clock, stdout, stderr, stopped } = context;
  const isJson = context.flags.json;
  app.start();
  const targetNodes = targets.map(({ node }) => node);
  const missingData = await waitForPlanData(app, requestedVerb, targetNodes, context);
  const { verb, why } = chooseVerb(app.store.getState().cluster, requestedVerb, targets);

  const verbNames = isBuiltInReboot(customCommand) ? REBOOT_NAMES : { verb, requestedVerb };
  const options = { ...verbNames, title, targets, ascii: config.ui.ascii };
  const humanWriter = textWriter(options);
  const writer: ActionWriter = isJson ? jsonWriter(options) : humanWriter;
  const write = lineWriter(stdout);
  const finish = (
    result: Omit<ActionCommandResult, 'actions'> & Partial<Pick<ActionCommandResult, 'actions'>>,
  ): number => {
    write(writer.end({ actions: [], ...result }, clock.now()));
    return result.exitCode;
  };
  const giveUp = (outcome: ActionCommandResult['outcome'], code: number, reason: string): number =>
    finish({ outcome, exitCode: code, message: `${reason}; nothing was sent` });

  const name = customCommand ? customCommandTitle(customCommand, targets) : title;
  const planRequest = { verb, customCommand, targets, name, batch, canaryMs };
  if (missingData === undefined && !stopped.aborted)
    await app.refreshPlanInputs(app.plan(planRequest).steps.map(({ plan }) => plan));
  if (stopped.aborted) return giveUp('stopped', exitCode.unknown, 'stopped while checking the cluster');
  if (missingData !== undefined)
    return giveUp('no-data', exitCode.unknown, `no answer in time from ${missingData}`);
  const plan = app.plan(planRequest);
  const verbChange = optionalEntry('note', why && `The ${requestedVerb} runs as a ${verb}: ${why}.`);
  // The last line has the refusals.
  const refusalCount = plan.refusals.length;
  const entries = [...verbChange, ...planEntries({ plan }, app.store.getState(), 'full').slice(refusalCount)];
  write(writer.plan(plan, entries, clock.now()));
  if (plan.refusals.length > 0) return giveUp('refused', exitCode.refused, plan.refusals.join('; '));
  if (actionRequest.isDryRun) {
    return config.readOnly
      ? giveUp('read-only', exitCode.noPermission, 'the action could run, but not in read-only mode')
      : giveUp('could-run', exitCode.ok, 'the action could run');
  }

  const consent = consentFor(
    plan.confirmationText,
    [...new Set(targets.map(targetShortName))],
    actionRequest,
    canPrompt(context),
  );
  if (typeof consent === 'object') {
    const { message, remedy } = consent;
    stderr.write(`plasmatop: ${message}\n  ${remedy}\n`);
    return giveUp('unconfirmed', exitCode.noPermission, withConcurrentActions(message, plan, clock.now()));
  }
  if (consent === 'ask') {
    // With --json the plan on stdout is for programs, so the operator reads it on stderr before the prompt.
    if (isJson) stderr.write(humanWriter.plan(plan, entries, clock.now()));
    const isConfirmed = await promptConfirmation(
      context,
      plan.confirmationText,
      riskSentence(plan),
      config.ui.banner,
    );
    if (stopped.aborted) return giveUp('stopped', exitCode.noPermission, 'stopped before the confirmation');
    if (!isConfirmed) return giveUp('unconfirmed', exitCode.noPermission, 'not confirmed');
  }

  const startedMs = clock.monotonic();
  const stopReporting = reportChanges(app, targets.length > 1, {
    change: (action) => write(writer.change(action, clock.now())),
    waits: (message) => write(writer.waits(message, clock.now())),
  });
  const terminal = writeWithoutBlocking(stdout);
  const onOutput = (output: CommandOutput): void => {
    if (!output.isRunning) write(writer.output(output, clock.now()));
  };
  const result = await executePlan(app, plan, { ...actionRequest, onOutput }, context);
  stopReporting();
  const code = finish({ ...result, afterMs: clock.monotonic() - startedMs });
  await context.finishBeforeExit(Promise.race([terminal.flushed(), untilAborted(stopped)]));
  return code;
};

const EXIT_CODES: Readonly<Record<ActionOutcome, number>> = {
  succeeded: exitCode.ok,
  unverified: exitCode.unknown,
  failed: exitCode.notDone,
  'not-healthy': exitCode.notDone,
  timeout: exitCode.notDone,
  refused: exitCode.refused,
  cancelled: exitCode.unknown,
  unknown: exitCode.unknown,
};

/** Returns how the command ends. `isAborted` is true after a signal or `--timeout`. */
const resultOf = (rollout: Rollout, isAborted: boolean): ActionCommandResult => {
  const actions = rollout.steps.flatMap(({ action }) => action ?? []);
  const outcomes = actions.map(({ outcome = 'unknown' }) => outcome);
  const result = { message: rollout.message, actions };
  if (rollout.state === 'done') {
    const outcome = outcomes.find((one) => one !== 'succeeded') ?? 'succeeded';
    return { ...result, outcome, exitCode: EXIT_CODES[outcome] };
  }
  // A step that failed counts more than one whose outcome is unknown.
  const worstCode = [exitCode.notDone, exitCode.unknown].find((code) =>
    outcomes.some((one) => EXIT_CODES[one] === code),
  );
  // A rollout that was refused or stopped at a health gate counts as partly done if any step has succeeded.
  const fallbackCode = outcomes.includes('succeeded') ? exitCode.notDone : exitCode.refused;
  return isAborted
    ? { ...result, outcome: 'cancelled', exitCode: worstCode ?? exitCode.unknown }
    : { ...result, outcome: 'incomplete', exitCode: worstCode ?? fallbackCode };
};

/**
 * Runs the plan. SIGINT or `timeoutMs` ends only the watching; the node continues with what was sent. After a hang-up
 * or the first SIGTERM, the running step finishes first.
 */
const executePlan = async (
  { rollouts, runner, finishRunningSteps }: App,
  plan: RolloutPlan,
  { reason, timeoutMs, confirm, onOutput }: ActionRequest & Pick<ExecuteOptions, 'onOutput'>,
  { stopped, finishBeforeExit }: CommandContext,
): Promise<ActionCommandResult> => {
  if (rollouts === undefined || runner === undefined)
    return { outcome: 'refused', message: 'ssh is not available', exitCode: exitCode.refused, actions: [] };
  let isAborted = false;
  const stop = (): void => {
    isAborted = true;
    void rollouts.close();
    void runner.close();
  };
  const deadline = timeoutMs === undefined ? undefined : setTimeout(stop, timeoutMs);
  const onStopped = (): void => {
    isAborted = true;
    void finishBeforeExit(finishRunningSteps()).then(stop);
  };
  stopped.addEventListener('abort', onStopped, { once: true });
  const rollout = await rollouts.execute(plan, {
    reason,
    onOutput,
    hasTypedName: (confirm ?? plan.confirmationText) !== undefined,
  });
  clearTimeout(deadline);
  stopped.removeEventListener('abort', onStopped);
  return resultOf(rollout, isAborted);
};

type Reporter = { readonly change: (action: Action) => void; readonly waits: (message: string) => void };

/** Reports each lasting change of an action and, with `reportsEnds`, its end. Returns a function that stops this. */
const reportChanges = ({ store }: App, reportsEnds: boolean, report: Reporter): (() => void) => {
  type LastReport = { readonly phase: Action['phase']; readonly key: string };
  const lastReports = new Map<string, LastReport>();
  const pendingTimers = new Map<string, NodeJS.Timeout>();
  let lastGateText = '';
  let gateTimer: NodeJS.Timeout | undefined;
  const reportChange = (action: Action, key: string): void => {
    lastReports.set(action.id, { phase: action.phase, key });
    report.change(action);
  };
  const unsubscribe = store.subscribe(({ rollouts }: AppState) => {
    // Oldest first, so that the end of one action is written before the start of the next.
    for (const action of actionsOf(rollouts).toReversed()) {
      const key = changeKey(action);
      const last = lastReports.get(action.id);
      clearTimeout(pendingTimers.get(action.id));
      // The end of a single action is the command's last line, which also has the result.
      const isSkipped = action.phase === 'audit' || (action.phase === 'done' && !reportsEnds);
      if (isSkipped || last?.key === key) continue;
      if (last?.phase !== action.phase) reportChange(action, key);
      else pendingTimers.set(action.id, setTimeout(reportChange, DEBOUNCE_MS, action, key));
    }
    const [rollout] = rollouts;
    const gateText = rollout?.state === 'gate' ? rollout.message : '';
    if (gateText === lastGateText) return;
    lastGateText = gateText;
    clearTimeout(gateTimer);
    if (gateText !== '') gateTimer = setTimeout(report.waits, DEBOUNCE_MS, gateText);
  });
  return () => {
    unsubscribe();
    clearTimeout(gateTimer);
    for (const timer of pendingTimers.values()) clearTimeout(timer);
  };
};
