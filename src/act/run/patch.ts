/**
 * Patches one node whose servers are drained: runs the typed command, and then reboots the node or restarts its
 * outdated services. Each of these follow-ups has audit records of its own, because the confirmed plan cannot name them.
 */

import type { Action, Plan } from '../../model/action.ts';
import { targetShortName } from '../../model/actions/action-name.ts';
import { TYPED_LINE_STAGE } from '../../model/actions/custom-command.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import type { NodeVersions } from '../../model/versions.ts';
import type { SshConnection } from '../../observe/ssh/types.ts';
import type { ActionEnd, LostResult } from '../outcome/goal.ts';
import { polling, settle } from '../outcome/settle.ts';
import { configTestsOf } from '../plan/config-tests.ts';
import { followUpRequest, isCoveredByPatch, remainderTexts } from '../plan/follow-ups.ts';
import { type AdHocOptions, runAdHocLine } from './ad-hoc.ts';
import { runPendingTests } from './config-tests.ts';
import type { RunnerOptions } from './runner-options.ts';
import { lastLineOf, sendCommands } from './send.ts';

/** How long the node may take to answer after the command, and objections to pass, such as a package manager's lock. */
const WAIT_MS = 90_000;
const RETRY_MS = 5000;

export type PatchRequest = AdHocOptions & {
  readonly options: RunnerOptions;
  readonly plan: Plan;
  readonly connection: SshConnection;
  /** The sudo password, if one is needed. */
  readonly input: string | undefined;
  /** Polls the cluster, and resolves with the objections to the confirmed plan. */
  readonly checkAgain: () => Promise<readonly string[]>;
  /** Writes the intent of a follow-up to the audit log. Resolves with the problem if that fails. */
  readonly recordFollowUp: (plan: Plan) => Promise<string | undefined>;
  readonly onSend: () => void;
  readonly onChange: (change: Partial<Action>) => void;
};

/** Everything has been sent, and the result must be verified. */
export type SentPatch = {
  readonly reboots: boolean;
  /** Set if the reboot has closed the connection. */
  readonly lost?: LostResult | undefined;
  /** What was done after the command, and what was left, one clause each. */
  readonly clauses: readonly string[];
};

const report = ({ onChange }: PatchRequest, message: string): void => onChange({ message, stage: message });

const stoppedAfterCommand = ({ signal }: PatchRequest, reason: string): ActionEnd =>
  signal.aborted
    ? { outcome: 'cancelled', message: 'exit 0, then cancelled; nothing was restarted', exitCode: 0 }
    : { outcome: 'failed', message: `exit 0, but ${reason}`, exitCode: 0 };

/** Resolves with the end of the action unless the command has succeeded. */
const runLine = async (request: PatchRequest, line: string): Promise<ActionEnd | undefined> => {
  const { options, connection, onSend, onChange } = request;
  let text = '';
  onSend();
  onChange({ phase: 'running', message: 'the command runs', stage: TYPED_LINE_STAGE });
  const end = await runAdHocLine(line, connection, options.clock, {
    ...request,
    onOutput: (output) => {
      text = output.text;
      request.onOutput?.(output);
    },
  });
  report(request, end.message);
  return end.outcome === 'succeeded' ? undefined : { ...end, lastLine: lastLineOf(text) };
};

/** Repeats the attempt after each new systemd snapshot until `isFinal`, or until the time is up. */
const persist = async <Result>(
  { options, plan, signal }: PatchRequest,
  attempt: () => Promise<Result>,
  isFinal: (result: Result) => boolean,
): Promise<Result> => {
  const { node } = plan.target;
  const deadlineMs = options.clock.activeMs() + WAIT_MS;
  const isOver = (): boolean => signal.aborted || options.clock.activeMs() >= deadlineMs;
  for (let pauseMs = 0; ; pauseMs = RETRY_MS) {
    await settle({ ...options, signal }, ({ sinceMs, waitedMs }) => {
      const hasSnapshot = (options.cluster().facts.units.get(node)?.atMs ?? 0) >= sinceMs;
      return (hasSnapshot && waitedMs >= pauseMs) || isOver() || polling(options, [node]);
    });
    const result = await attempt();
    if (isFinal(result) || isOver()) return result;
  }
};

type FollowUps = { readonly plans: readonly Plan[]; readonly objections: readonly string[] };

/** Plans the follow-ups on new readings of the node, and checks that the confirmation still holds. */
const checkFollowUps = async (request: PatchRequest, versions: NodeVersions): Promise<FollowUps> => {
  const { options, plan, input } = request;
  const followUp = followUpRequest(options.cluster(), plan.target.node, versions);
  if (followUp === undefined) return { plans: [], objections: [] };
  const planned = (): readonly Plan[] =>
    options.patching?.plan(followUp).steps.map((step) => step.plan) ?? [];
  for (const one of planned()) await options.readStartConditions?.(one, input);
  const objections = await request.checkAgain();
  // The patch keeps the servers drained.
  const plans = planned()
    .filter((one) => isCoveredByPatch(options.cluster(), one))
    .map((one) => ({ ...one, drains: undefined }));
  const refusals = plans.flatMap((one) => one.refusals);
  return { plans, objections: plans.length === 0 ? [] : [...refusals, ...objections] };
};

/** Tests the configuration, and sends the plan's commands. Resolves with a text if it has not got as far. */
const sendFollowUp = async (request: PatchRequest, plan: Plan): Promise<string | Pick<SentPatch, 'lost'>> => {
  const { options, connection } = request;
  const problem = await request.recordFollowUp(plan);
  if (problem !== undefined) return problem;
  const tests = configTestsOf(options.cluster(), plan.changes);
  const onProgress = (message: string): void => report(request, message);
  const unsent = await runPendingTests(options.clock, plan, connection, { ...request, tests, onProgress });
  if (unsent !== undefined) return unsent.message;
  report(request, plan.customCommand ? 'rebooting' : `restarting ${targetShortName(plan.target)}`);
  const result = await sendCommands(options, plan, connection, { ...request, onCommand: () => {} });
  if ('outcome' in result) return result.message;
  if (result.daemonReloadError !== undefined) return `daemon-reload failed with ${result.daemonReloadError}`;
  return result.lost?.exitCode && !plan.customCommand ? result.lost.why : result;
};

const followUpName = ({ customCommand, target }: Plan): string =>
  customCommand ? 'the reboot' : `the restart of ${targetShortName(target)}`;

/** Resolves with the end of the action if it is over, and otherwise with what must be verified. Never rejects. */
export const sendPatch = async (request: PatchRequest, line: string): Promise<ActionEnd | SentPatch> => {
  const { options, plan, input } = request;
  const failure = await runLine(request, line);
  if (failure !== undefined) return failure;
  report(request, 'exit 0; looking for what is outdated');
  const readVersions = async () => options.patching?.readVersions(plan.target.node, input);
  const versions = await persist(request, readVersions, (result) => result !== undefined);
  if (versions === undefined)
    return stoppedAfterCommand(request, 'the node has not said what is outdated, so nothing was restarted');

  const { rebootReason } = versions;
  const check = async (): Promise<FollowUps> => {
    const result = await checkFollowUps(request, versions);
    if (result.objections.length > 0) report(request, `exit 0; waiting, because ${result.objections[0]}`);
    return result;
  };
  const isFinal = ({ plans, objections }: FollowUps): boolean =>
    objections.length === 0 || plans.some(({ refusals }) => refusals.length > 0);
  const { plans, objections } = await persist(request, check, isFinal);
  if (objections.length > 0 || request.signal.aborted) {
    const omission = rebootReason ? 'the reboot that it needs was not sent' : 'nothing was restarted';
    return stoppedAfterCommand(request, `${omission}: ${objections.join('; ')}`);
  }

  let lost: LostResult | undefined;
  for (const followUp of plans) {
    const sent = await sendFollowUp(request, followUp);
    if (typeof sent === 'string') {
      const outcome = request.signal.aborted ? 'cancelled' : 'failed';
      return { outcome, message: `exit 0, but ${followUpName(followUp)} did not succeed: ${sent}` };
    }
    lost = sent.lost;
    // A reboot is expected to close the connection, but a restart may still be queued.
    if (lost !== undefined && !followUp.customCommand)
      return {
        outcome: 'unknown',
        message: `exit 0, but the result of ${followUpName(followUp)} is not known: ${lost.why}`,
      };
  }
  if (rebootReason !== undefined) return { reboots: true, lost, clauses: [`the reason: ${rebootReason}`] };
  const names = sentenceList(plans.map(({ target }) => targetShortName(target)));
  const remainder = remainderTexts(versions, plans);
  const done = names === '' ? [] : [`restarted ${names}`];
  const clauses = [...done, ...remainder];
  return { reboots: false, clauses: clauses.length > 0 ? clauses : ['nothing needed a restart'] };
};
