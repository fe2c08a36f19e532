/**
 * Runs one confirmed action on one node. The action waits for earlier ones that it conflicts with, is checked again on
 * new responses from the cluster, and is written to the audit log. Then its commands are sent, its result is verified,
 * and that result is written to the audit log too.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Action, Plan, RolloutPart } from '../../model/action.ts';
import { actionName } from '../../model/actions/action-name.ts';
import { type CommandOutput, isAdHoc, isPatch, runsTypedLine } from '../../model/actions/custom-command.ts';
import { pick } from '../../model/collections.ts';
import type { NodeName } from '../../model/inventory.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import type { AuditResult } from '../audit-file/audit.ts';
import { type ActionEnd, NOT_SENT } from '../outcome/goal.ts';
import type { Canary } from '../outcome/last-look.ts';
import { settle, waiting } from '../outcome/settle.ts';
import { readBaseline } from '../outcome/verify-action.ts';
import { objectionsSinceConfirmation } from '../plan/compare-plans.ts';
import { configTestsOf } from '../plan/config-tests.ts';
import { isIdleAction } from '../plan/conflicts.ts';
import { planAction } from '../plan/plan.ts';
import { acceptingUnread } from '../plan/unchecked.ts';
import { intentRecord, outcomeRecord, type RecordedAction } from './action-records.ts';
import { claimAction } from './claim.ts';
import { createDrainer } from './drain.ts';
import { checkWithFreshResults, readingLimit, withoutExpiry } from './fresh-results.ts';
import { performAction } from './perform.ts';
import { policyObjections } from './policy.ts';
import type { RunnerOptions } from './runner-options.ts';
import { watchForStuckStop } from './stuck-stop.ts';

export type ExecuteOptions = {
  /** The operator's reason, for the audit log. */
  readonly reason?: string;
  /** Set if the action is one of several steps of a rollout. */
  readonly part?: RolloutPart;
  /** The operator has typed the target's name, which overrules the notes that other consoles leave on the nodes. */
  readonly hasTypedName?: boolean;
  /** The operator has accepted that these nodes were not read, so the action waits only briefly for any reading. */
  readonly uncheckedNodes?: readonly NodeName[];
  /** If set, the job of a timer is watched until it ends, however long that takes, or until this signal aborts. */
  readonly awaitsJobEnd?: AbortSignal;
  /** If set, the action succeeds only after its services have worked for this long. */
  readonly canary?: Canary | undefined;
  /** Cancels the action when it aborts. */
  readonly signal?: AbortSignal;
  /** Receives the output of a typed command. */
  readonly onOutput?: (output: CommandOutput) => void;
};

export type Runner = ReturnType<typeof createRunner>;

/** The mutable state of one call of `execute`. */
type Execution = {
  action: Action;
  /** True once a command has left for the node. */
  hasSent: boolean;
  readonly request: ExecuteOptions;
  readonly abort: AbortController;
  /** Aborted when the operator asks to end a typed command. */
  readonly termination: AbortController;
};

const CHECKING = 'checking the current state of the cluster';

const refusal = (objections: readonly string[]): ActionEnd => ({
  outcome: 'refused',
  message: objections.join('; '),
});

const waitingMessage = (actionNames: readonly string[]): string =>
  `waits until ${sentenceList(actionNames)} ${actionNames.length > 1 ? 'end' : 'ends'}`;

/** Adds to the result's message that it could not be written to the audit log, if so. */
const withAuditProblem = (end: ActionEnd, auditResult: AuditResult): ActionEnd =>
  auditResult.ok ? end : { ...end, message: `${end.message} (not in the audit: ${auditResult.problem})` };

export const createRunner = (options: RunnerOptions) => {
  const { clock, audit } = options;
  /** The unfinished executions that have passed their first check, oldest first, by the id of their action. */
  const activeExecutions = new Map<string, Execution>();
  const pendingRuns = new Set<Promise<Action>>();
  let actionCount = 0;

  /** Returns the unfinished actions, oldest first. */
  const running = (): readonly Action[] => [...activeExecutions.values()].map(({ action }) => action);

  /** Returns the unfinished actions that were admitted before this one; all of them if it is not admitted yet. */
  const earlierThan = (id: string): readonly Action[] => {
    const index = running().findIndex((action) => action.id === id);
    return index < 0 ? running() : running().slice(0, index);
  };

  /**
   * Cancels the action with this id, or the running steps of the rollout with this id. A typed command gets SIGTERM.
   * Any other command that was already sent continues, and is no longer watched.
   */
  const cancel = (id: string): void => {
    for (const { action, hasSent, abort, termination } of activeExecutions.values()) {
      if (action.id !== id && action.part?.rollout !== id) continue;
      if (hasSent && runsTypedLine(action)) termination.abort();
      else abort.abort();
    }
  };

  /** Changes the action. If the change is visible, reports it. */
  const update = (execution: Execution, change: Partial<Action>): void => {
    const previous = execution.action;
    execution.action = { ...previous, ...change };
    const visibleFields = (action: Action) => pick(action, 'phase', 'message', 'runs');
    if (!isDeepStrictEqual(visibleFields(previous), visibleFields(execution.action)))
      options.onAction(execution.action);
  };

  /**
   * Plans the action again. Returns the objections to it, and the actions that it must wait for. `id` is omitted for an
   * action that is not yet among the active executions.
   */
  const replan = (plan: Plan, request: ExecuteOptions, id = '', cluster = options.cluster()) => {
    const policyRefusals = policyObjections(options, request.reason);
    if (policyRefusals.length > 0) return { objections: policyRefusals, waitsFor: [] };
    const includesNodeNotes = !request.hasTypedName;
    const current = planAction({
      ...pick(plan, 'verb', 'target', 'customCommand', 'onlyUnits'),
      cluster: request.uncheckedNodes ? withoutExpiry(cluster) : cluster,
      sudo: plan.commands[0]?.[0] === 'sudo',
      running: [...earlierThan(id), ...(options.otherConsoles?.open(includesNodeNotes) ?? [])],
    });
    const confirmed = request.uncheckedNodes ? acceptingUnread(plan, current) : plan;
    const objections = [...current.refusals, ...objectionsSinceConfirmation(confirmed, current, clock.now())];
    return { objections, waitsFor: current.precedingActions ?? [] };
  };

  /**
   * The first of two checks, which refuses a hopeless action before it waits for others. While any response is stale,
   * only the policy can refuse. The second check, `checkWithFreshResults`, polls the cluster just before the command is
   * sent, and makes no such exception.
   */
  const preliminaryCheck = (plan: Plan, request: ExecuteOptions, id?: string) => {
    const result = replan(plan, request, id);
    const hasStaleResults = [...options.cluster().instances.values()].some(({ stale }) => stale);
    return hasStaleResults ? { ...result, objections: policyObjections(options, request.reason) } : result;
  };

  /**
   * Whether a preceding action has not ended, or another action is being sent to the node. Several actions can wait for
   * the same one, and each then lets the others finish sending instead of being refused.
   */
  const mustWait = ({ target }: Plan, preceding: readonly { readonly id: string }[]): boolean =>
    preceding.some(({ id }) => activeExecutions.has(id)) ||
    running().some((other) => other.plan.target.node === target.node && !isIdleAction(other));

  /**
   * Adds the action to the active ones if it passes the preliminary check, and waits until those that it conflicts with
   * have ended. Resolves with any objections. Nothing is awaited between a check and the change that it permits,
   * because a second action could otherwise pass the same check.
   */
  const awaitTurn = async (execution: Execution): Promise<readonly string[]> => {
    const { request, abort } = execution;
    const { id, plan } = execution.action;
    let check = preliminaryCheck(plan, request);
    if (check.objections.length > 0 && policyObjections(options, request.reason).length === 0) {
      // The objection may stem from another console's action, which can have ended or be announced by now.
      await options.otherConsoles?.refresh();
      check = preliminaryCheck(plan, request);
    }
    if (check.objections.length > 0) return check.objections;
    activeExecutions.set(id, execution);

    while (check.waitsFor.length > 0) {
      update(execution, { phase: 'waiting', message: waitingMessage(check.waitsFor.map(actionName)) });
      const isBlocked = (): boolean => mustWait(plan, check.waitsFor) && !abort.signal.aborted;
      // Another waiting action may take its turn between the end of the wait and this line.
      while (isBlocked()) await settle({ ...options, signal: abort.signal }, () => isBlocked() && waiting());
      check = preliminaryCheck(plan, request, id);
      if (check.objections.length > 0 || abort.signal.aborted) return check.objections;
    }
    // From this phase on, the next waiting action finds the node busy.
    update(execution, { phase: 'audit', message: CHECKING, startedAtMs: clock.now() });
    return [];
  };

  /** Writes the records of the reboot or the restarts within a patch. They are verified together, and share its outcome. */
  const followUpRecords = ({ id, reason }: RecordedAction) => {
    const begun: { readonly action: RecordedAction; readonly startedAtMs: number }[] = [];
    return {
      begin: async (plan: Plan): Promise<string | undefined> => {
        const action = { id: `${id}-${begun.length + 1}`, plan, reason };
        const result = await audit.write(intentRecord(options, action));
        if (!result.ok) return `${result.problem} – ${result.remedy}`;
        begun.push({ action, startedAtMs: clock.monotonic() });
        return undefined;
      },
      end: async (patchEnd: ActionEnd): Promise<void> => {
        const end = pick(patchEnd, 'outcome', 'message', 'isAbandoned');
        for (const { action, startedAtMs } of begun)
          await audit.write(outcomeRecord(options, action, end, clock.monotonic() - startedAtMs));
      },
    };
  };

  /** Takes the action through its checks, the audit log, its commands and the verification. */
  const run = async (execution: Execution): Promise<ActionEnd> => {
    const { request } = execution;
    const { id, plan } = execution.action;
    const { signal } = execution.abort;
    const startedAtMs = clock.monotonic();
    const earlyObjections = await awaitTurn(execution);
    if (signal.aborted) return NOT_SENT;
    if (earlyObjections.length > 0) return refusal(earlyObjections);
    const connection = options.connections.connection(plan.target.node);
    if (connection === undefined) return refusal([`no ssh to ${plan.target.node}`]);

    const needsSudo = isPatch(plan.customCommand) || plan.commands.some(([program]) => program === 'sudo');
    const password = needsSudo ? await options.password?.inputFor(connection, signal) : undefined;
    if (password?.ok === false) return refusal([password.message]);
    const limitWait = readingLimit(clock, request.uncheckedNodes);
    await limitWait(options.readStartConditions?.(plan, password?.input));
    const baseline = await readBaseline({ options, plan, signal }, limitWait, request.part !== undefined);
    const checkAgain = (): Promise<readonly string[]> =>
      checkWithFreshResults(
        options,
        plan,
        (cluster) => replan(plan, request, id, cluster).objections,
        signal,
        request.uncheckedNodes,
      );
    const lateObjections = await checkAgain();
    if (signal.aborted) return NOT_SENT;
    if (lateObjections.length > 0) return refusal(lateObjections);

    const tests = configTestsOf(options.cluster(), plan.changes);
    const recorded = (): RecordedAction => ({ ...execution.action, reason: request.reason });
    const followUps = followUpRecords(recorded());
    const claim = await claimAction(options, plan, {
      intent: intentRecord(options, recorded()),
      objections: (override) => replan(plan, { ...request, ...override }, id).objections,
      checkAgain,
    });
    if (!claim.ok) return refusal(claim.objections);
    const end = await performAction(options, plan, connection, {
      ...pick(request, 'onOutput', 'awaitsJobEnd', 'canary'),
      isStep: request.part !== undefined,
      signal,
      terminate: execution.termination.signal,
      input: password?.input,
      tests,
      baseline,
      checkAgain,
      recordFollowUp: followUps.begin,
      onSend: () => {
        execution.hasSent = true;
      },
      onChange: (change) => update(execution, change),
    });
    if (end.outcome === 'failed') options.password?.requireVerification(connection.node);

    await followUps.end(end);
    const durationMs = clock.monotonic() - startedAtMs;
    const auditResult = await audit.write(outcomeRecord(options, recorded(), end, durationMs));
    await claim.release(end);
    return withAuditProblem(end, auditResult);
  };

  const execute = async (plan: Plan, request: ExecuteOptions): Promise<Action> => {
    actionCount += 1;
    const id = `${new Date(clock.now()).toISOString()}-${process.pid}-${actionCount}`;
    const action: Action = {
      id,
      plan,
      part: request.part,
      phase: 'audit',
      startedAtMs: clock.now(),
      message: '',
    };
    const execution: Execution = {
      action,
      request,
      hasSent: false,
      abort: new AbortController(),
      termination: new AbortController(),
    };
    // Before its turn, the action is not among those that `cancel` finds.
    const onAbort = (): void => (activeExecutions.has(id) ? cancel(id) : execution.abort.abort());
    if (request.signal?.aborted) onAbort();
    request.signal?.addEventListener('abort', onAbort);
    const stopWatching = watchForStuckStop(
      options,
      () => execution.action,
      (change) => update(execution, change),
    );
    const { outcome, message, notes, lastLine, servesSinceMs } = await run(execution);
    stopWatching();
    request.signal?.removeEventListener('abort', onAbort);
    activeExecutions.delete(id);
    update(execution, {
      phase: 'done',
      endedAtMs: clock.now(),
      outcome,
      ...(notes && { notes: [...notes] }),
      ...(servesSinceMs !== undefined && { servesSinceMs }),
      ...(lastLine ? { message: `${message}: ${lastLine}`, storedMessage: message } : { message }),
      ...(!execution.hasSent && { isUnsent: true }),
    });
    return execution.action;
  };

  /**
   * Records that a step has lost its success, which `action` describes. When `mayDrain` resolves, the step's
   * servers are drained again, which a further record says. Resolves with the changed action. Never rejects.
   */
  const retract = async (
    action: Action,
    request: ExecuteOptions,
    mayDrain: () => Promise<unknown>,
  ): Promise<Action> => {
    const record = async (end: ActionEnd): Promise<Action> => {
      const endedAtMs = clock.now();
      const fields = outcomeRecord(
        options,
        { ...action, reason: request.reason },
        end,
        endedAtMs - action.startedAtMs,
      );
      const { message } = withAuditProblem(end, await audit.write({ ...fields, retracted: true }));
      const changed = { ...action, endedAtMs, message };
      options.onAction(changed);
      return changed;
    };
    const end: ActionEnd = { ...pick(action, 'message', 'notes'), outcome: 'not-healthy' };
    const recorded = await record(end);
    if (action.plan.drains === undefined) return recorded;
    await mayDrain();
    const { signal } = new AbortController();
    const drainer = createDrainer(options, action.plan, { signal, onProgress: () => {} });
    await drainer.withdrawLater();
    return record(drainer.describe(end));
  };

  return {
    retract,
    /** Returns the reasons why the plan would be refused now; empty if it would run. */
    objections: (plan: Plan, request: ExecuteOptions): readonly string[] =>
      preliminaryCheck(plan, request).objections,
    /** Runs the plan, and resolves with the ended action. Never rejects. */
    execute: (plan: Plan, request: ExecuteOptions = {}): Promise<Action> => {
      const completion = execute(plan, request).finally(() => pendingRuns.delete(completion));
      pendingRuns.add(completion);
      return completion;
    },
    cancel,
    running,
    /**
     * Resolves when the actions that have changed something have ended. The others are cancelled, and so are ad hoc
     * commands, whose output nobody would read.
     */
    finish: async (): Promise<void> => {
      for (const { action, hasSent, abort } of activeExecutions.values()) {
        if (!hasSent || isAdHoc(action.plan.customCommand)) abort.abort();
      }
      await Promise.all(pendingRuns);
    },
    /** Abandons all actions. Once that is in the audit log, resolves with those that were sent and not seen to end. */
    close: async (): Promise<readonly Action[]> => {
      for (const { abort } of activeExecutions.values()) abort.abort();
      const endedActions = await Promise.all(pendingRuns);
      return endedActions.filter(({ outcome, isUnsent }) => outcome === 'cancelled' && !isUnsent);
    },
  };
};
