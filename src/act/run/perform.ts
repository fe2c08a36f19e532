/**
 * Performs an action that has passed its checks and is in the audit log: drains its servers, sends its commands, waits
 * for the verb's goal, puts the servers back, looks for regressions, and looks at the services once more. Servers whose
 * services fail that verification are taken out again.
 */

import type { Action, Plan } from '../../model/action.ts';
import { isPatch, isTyped } from '../../model/actions/custom-command.ts';
import { isGoodOutcome, isNonBlockingVerb } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { pick } from '../../model/collections.ts';
import type { ConfigTestResult } from '../../model/config-test.ts';
import type { NodeUnits } from '../../model/observation.ts';
import type { SshConnection } from '../../observe/ssh/types.ts';
import { type ActionEnd, type LostResult, NOT_SENT, withNotes } from '../outcome/goal.ts';
import { withLostPeer } from '../outcome/lost-peers.ts';
import { requestCostText } from '../outcome/request-cost.ts';
import { hasOwnFailingRequests } from '../outcome/requests.ts';
import type { Verification } from '../outcome/verifier.ts';
import { type Submission, verifyAction } from '../outcome/verify-action.ts';
import type { AdHocOptions } from './ad-hoc.ts';
import { runPendingTests } from './config-tests.ts';
import { createDrainer, type Drainer } from './drain.ts';
import { RECHECK_AFTER_MS } from './fresh-results.ts';
import { awaitOwnAttempt } from './own-attempt.ts';
import { type PatchRequest, sendPatch } from './patch.ts';
import type { RunnerOptions } from './runner-options.ts';
import { sendCommands } from './send.ts';

type PerformRequest = AdHocOptions &
  Pick<Submission, 'awaitsJobEnd' | 'canary' | 'isStep'> &
  Pick<PatchRequest, 'recordFollowUp'> &
  Pick<Verification, 'baseline'> & {
    /** The sudo password, if one is needed. */
    readonly input: string | undefined;
    /** The configuration tests, as the audit record lists them. */
    readonly tests: readonly ConfigTestResult[];
    /** Polls the cluster, and resolves with the objections to the plan. */
    readonly checkAgain: () => Promise<readonly string[]>;
    /** Called before anything is changed on a node. */
    readonly onSend: () => void;
    readonly onChange: (change: Partial<Action>) => void;
  };

type Performance = PerformRequest & {
  readonly options: RunnerOptions;
  readonly plan: Plan;
  readonly connection: SshConnection;
  readonly drainer: Drainer;
};

/** Drains the plan's servers. Resolves with the end of the action if its commands must not be sent. */
const drainFirst = async ({
  options,
  drainer,
  signal,
  checkAgain,
}: Performance): Promise<ActionEnd | undefined> => {
  const startedAtMs = options.clock.monotonic();
  const problem = await drainer.drainAll();
  const hasWaited = options.clock.monotonic() - startedAtMs > RECHECK_AFTER_MS;
  const [objection = problem] = problem === undefined && hasWaited ? await checkAgain() : [];
  if (objection === undefined && !signal.aborted) return undefined;
  await drainer.undo();
  return signal.aborted
    ? { ...NOT_SENT, message: 'cancelled while draining; the service was not touched' }
    : { outcome: 'refused', message: `${objection}; the service was not touched` };
};

const preparationText = (command: readonly string[]): string =>
  command.includes('daemon-reload') ? 'reading the unit files' : 'clearing the start limit';

/** Sends the commands. Resolves with their result, and with the time at which the last one left. */
const send = async (performance: Performance) => {
  const { options, plan, connection, onSend, onChange } = performance;
  const { clock } = options;
  let sentAt = { wallMs: clock.now(), monotonicMs: clock.monotonic() };
  const result = await sendCommands(options, plan, connection, {
    ...performance,
    onCommand: (command, isLast) => {
      onSend();
      sentAt = { wallMs: clock.now(), monotonicMs: clock.monotonic() };
      if (isLast) onChange({ phase: 'running', message: `${command.join(' ')} runs on ${connection.node}` });
      else onChange({ message: preparationText(command) });
    },
  });
  return { result, sentAt };
};

const withDaemonReloadError = (end: ActionEnd, error: string | undefined): ActionEnd =>
  error === undefined
    ? end
    : {
        ...end,
        outcome: end.outcome === 'succeeded' ? 'unverified' : end.outcome,
        message: `${end.message}; the old unit file was used, because daemon-reload failed with ${error}`,
      };

/** What the verification must know about the commands that were sent. */
type Sent = Pick<Submission, 'sentAt'> & {
  readonly snapshotBefore: NodeUnits | undefined;
  readonly lostResult: LostResult | undefined;
};

/** Verifies the result. Servers whose services fail after their return are taken out again. */
const verify = async (performance: Performance, before: Cluster, sent: Sent): Promise<ActionEnd> => {
  const { options, plan, input, drainer, onChange } = performance;
  const { clock } = options;
  const { snapshotBefore, lostResult, sentAt } = sent;
  // With `hasReturned`, the action is only being watched, and no longer makes others on its node be refused.
  // The job of a timer runs in parallel with other work, just as when its timer starts it.
  const hasReturned =
    lostResult === undefined && (plan.isJob || !isNonBlockingVerb(plan.verb)) && !plan.customCommand?.reboots;
  const onProgress = (message: string, stage = message): void =>
    onChange({ phase: 'watching', message, stage, ...(hasReturned && { hasReturned }) });
  let isInService = false;
  const restoreServers = async (goalEnd: ActionEnd): Promise<ActionEnd> => {
    const restoredEnd = await drainer.restoreAll(goalEnd);
    isInService = isGoodOutcome(restoredEnd.outcome);
    // The next step of a rollout would otherwise be judged by facts that still show this drain.
    if (isInService && plan.drains !== undefined) await options.readBalancers?.(plan, input);
    return restoredEnd;
  };
  const end = await verifyAction(
    { ...pick(performance, 'options', 'plan', 'signal', 'baseline'), before, onProgress },
    {
      ...pick(performance, 'awaitsJobEnd', 'canary', 'isStep'),
      snapshotBefore,
      lostResult,
      sentAt,
      // A command that did not return may have taken effect at any time since it was sent.
      sinceMs:
        lostResult === undefined || plan.customCommand ? clock.now() : Math.min(sentAt.wallMs, clock.now()),
      onRuns: (runs) => onChange({ runs }),
      restoreServers,
    },
  );
  const hasFailed = isInService && (end.outcome === 'not-healthy' || end.outcome === 'failed');
  // The failing requests of an unrelated service stop a rollout, but a drain would not help them.
  if (hasFailed && (!end.isAboutRequests || hasOwnFailingRequests(options.cluster(), plan)))
    await drainer.withdrawAll();
  return end;
};

const sendAndVerify = async (performance: Performance, before: Cluster): Promise<ActionEnd> => {
  const { options, plan, drainer } = performance;
  const snapshotBefore = options.cluster().facts.units.get(plan.target.node);
  const { result, sentAt } = await send(performance);
  if ('outcome' in result) return drainer.restoreAll(withDaemonReloadError(result, result.daemonReloadError));
  const { lost: lostResult, lastLine, daemonReloadError } = result;
  const end = await verify(performance, before, { snapshotBefore, lostResult, sentAt });
  return {
    ...withDaemonReloadError(end, daemonReloadError),
    exitCode: lostResult === undefined ? 0 : lostResult.exitCode,
    ...(end.outcome === 'succeeded' && { lastLine }),
  };
};

/** Runs a patch, and verifies it as a reboot only if there was one. A failed command leaves no working server drained. */
const patchAndVerify = async (performance: Performance, before: Cluster): Promise<ActionEnd> => {
  const { options, plan, drainer } = performance;
  const { customCommand } = plan;
  if (!isTyped(customCommand)) return NOT_SENT;
  const snapshotBefore = options.cluster().facts.units.get(plan.target.node);
  const result = await sendPatch(performance, customCommand.adHocLine);
  if ('outcome' in result) return drainer.restoreAll(result);
  const sentAt = { wallMs: options.clock.now(), monotonicMs: options.clock.monotonic() };
  const verifiedPlan = { ...plan, customCommand: { ...customCommand, reboots: result.reboots } };
  const sent = { snapshotBefore, lostResult: result.lost, sentAt };
  const end = await verify({ ...performance, plan: verifiedPlan }, before, sent);
  return { ...end, message: [end.message, ...result.clauses].join('; '), exitCode: 0 };
};

/**
 * Adds to a success the loss of a peer, or else how many requests have failed. A result that has more urgent news gets
 * that count as a note.
 */
const withAftermath = (end: ActionEnd, before: Cluster, after: Cluster, plan: Plan): ActionEnd => {
  const isGood = isGoodOutcome(end.outcome);
  const cost = requestCostText(before, after, [plan], isGood);
  const lostPeerEnd = isGood ? withLostPeer(end, before, after, plan) : undefined;
  if (cost === undefined) return lostPeerEnd ?? end;
  return isGood && lostPeerEnd === undefined
    ? { ...end, message: `${end.message}; ${cost}` }
    : withNotes(lostPeerEnd ?? end, cost);
};

/** Resolves with the verified result of the action. Never rejects. */
export const performAction = async (
  options: RunnerOptions,
  plan: Plan,
  connection: SshConnection,
  request: PerformRequest,
): Promise<ActionEnd> => {
  const { signal, onSend, onChange } = request;
  const onProgress = (message: string): void => onChange({ message, stage: message });
  const drainer = createDrainer(options, plan, { signal, onProgress });
  const performance = { ...request, options, plan, connection, drainer };
  if (signal.aborted) return drainer.describe(NOT_SENT);
  const preparation = { ...request, onProgress };
  const unsentEnd =
    (await awaitOwnAttempt(options, plan, preparation)) ??
    (await runPendingTests(options.clock, plan, connection, preparation));
  if (unsentEnd !== undefined) return drainer.describe(unsentEnd);
  const before = options.cluster();
  if (plan.drains !== undefined) {
    onSend();
    onChange({ phase: 'running', message: 'asking the load balancer' });
    const earlyEnd = await drainFirst(performance);
    if (earlyEnd !== undefined) return drainer.describe(earlyEnd);
  }
  const end = drainer.describe(
    await (isPatch(plan.customCommand) ? patchAndVerify : sendAndVerify)(performance, before),
  );
  return withAftermath(end, before, options.cluster(), plan);
};
