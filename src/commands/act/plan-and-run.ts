/** Runs an action from the command line. Plan, guard, audit and tracking are the console's. */

import { chooseVerb } from '../../act/plan/choose-verb.ts';
import { foreignActionsSentence, riskWords } from '../../act/plan/risk.ts';
import type { App } from '../../app/app.ts';
import { asksRights } from '../../app/polling.ts';
import { peerPortOf } from '../../diagnose/health/quorum.ts';
import { isLagUndecided } from '../../diagnose/health/replication.ts';
import type { Action, ActionOutcome } from '../../model/action.ts';
import { targetWord } from '../../model/actions/action-name.ts';
import { actionsOf } from '../../model/actions/rollouts.ts';
import type { Verb } from '../../model/actions/verbs.ts';
import type { NodeName } from '../../model/inventory.ts';
import { membersOf, sshFailureOf } from '../../model/lookup.ts';
import type { Rollout, RolloutPlan } from '../../model/rollout.ts';
import { plural, sentenceList } from '../../model/text/durations.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { hasEnoughResults } from '../../model/topology/check-schedule.ts';
import type { AppState } from '../../state/state.ts';
import { entriesOf } from '../../views/confirm/confirm-entries.ts';
import { askConfirmation, canAsk } from '../ask.ts';
import { type CommandContext, exitCode } from '../command.ts';
import { firstDataMs, isFirstPollComplete, untilState } from '../live.ts';
import { lineWriter } from '../output.ts';
import type { NamedTargets } from '../targets.ts';
import { type ActEnd, type ActWriter, changeKey, jsonWriter, textWriter } from './output.ts';

type Confirming = { readonly yes?: boolean; readonly confirm?: string };

/** The action that the command line requests. */
type Order = NamedTargets &
  Confirming & {
    readonly verb: Verb;
    readonly batch: number;
    readonly reason: string | undefined;
    readonly timeoutMs: number | undefined;
    readonly isDryRun: boolean;
  };

/** A progress text is printed only if it stays unchanged for this long. */
const LASTING_MS = 400;
/** After this time the action is tried without knowing the account's rights, or the node's process stats. */
const ANSWER_MS = 10_000;
/** More nodes than this are counted instead of named. */
const MAX_NAMES = 3;

/** Names what has no data yet: "the systemd of node03 and 4 health checks". */
const missingText = ({ facts, inventory, options }: AppState): string => {
  const withoutData = inventory.nodes
    .filter(
      ({ name, ssh }) =>
        ssh !== undefined && !facts.units.has(name) && sshFailureOf(facts.links.get(name)) === undefined,
    )
    .map(({ name }) => name);
  const pendingChecks = [...facts.checks.values()].filter((known) => !hasEnoughResults(known, options));
  const nodes =
    withoutData.length > MAX_NAMES ? plural(withoutData.length, 'node') : sentenceList(withoutData);
  return sentenceList([
    ...(withoutData.length === 0 ? [] : [`the systemd of ${nodes}`]),
    ...(pendingChecks.length === 0 ? [] : [plural(pendingChecks.length, 'health check')]),
  ]);
};

/**
 * Waits until every endpoint, and every systemd that ssh reaches, has been polled, so that the plan rests on data.
 * Connections to the nodes in `needed` are retried until the timeout; the plan then reports why they failed. Resolves
 * with a description of the missing data, or with undefined if there is enough for a plan.
 */
const waitForPlanData = async (
  { store, config }: App,
  verb: Verb,
  needed: readonly NodeName[],
  context: CommandContext,
): Promise<string | undefined> => {
  const isPolled = ({ cluster }: AppState): boolean => isFirstPollComplete(cluster, true, needed);
  const waitResult = await untilState(store, isPolled, firstDataMs(config()), context);
  if (waitResult === 'timeout' && !isFirstPollComplete(store.getState().cluster, true))
    return missingText(store.getState());
  // The plan can object to missing rights only once they are known, even if all other data came earlier.
  const has =
    (answer: 'rights' | 'processStats', nodes = needed) =>
    ({ facts }: AppState): boolean =>
      nodes.every((node) => facts.links.get(node)?.state !== 'up' || facts[answer].has(node));
  if (asksRights(config())) await untilState(store, has('rights'), ANSWER_MS, context);
  // Only the process stats show a suspended process.
  if (verb === 'thaw') await untilState(store, has('processStats'), ANSWER_MS, context);
  // They also have the addresses at which the peer port of a group is tested.
  const { topology, cluster } = store.getState();
  const peers = topology.services
    .filter(peerPortOf)
    .flatMap(({ name }) => membersOf(cluster, name))
    .map(({ node }) => node);
  if (peers.length > 0) await untilState(store, has('processStats', peers), ANSWER_MS, context);
  // A second poll is needed to show whether a replica keeps up with a busy primary.
  const isCompared = ({ cluster }: AppState): boolean =>
    ![...cluster.instances.values()].some(({ replica }) => isLagUndecided(replica));
  await untilState(store, isCompared, 3 * config().poll.intervalMs, context);
  return undefined;
};

type Consent = 'given' | 'ask' | { readonly message: string; readonly remedy: string };

/**
 * Decides from the flags whether the action is confirmed, needs a prompt, or is refused. `typed`: the name that must be
 * typed to confirm a dangerous plan; --yes does not replace it. `names`: the values that --confirm accepts otherwise.
 */
export const consentFor = (
  typed: string | undefined,
  names: readonly string[],
  { yes, confirm }: Confirming,
  hasTerminal: boolean,
): Consent => {
  if (confirm !== undefined) {
    const wanted = typed === undefined ? names : [typed];
    if (wanted.includes(confirm)) return 'given';
    const message = `--confirm names "${sanitiseLine(confirm, 80)}", but the action is on ${sentenceList(wanted)}`;
    return { message, remedy: 'Nothing was sent.' };
  }
  if (typed === undefined && yes) return 'given';
  if (hasTerminal) return 'ask';
  return {
    message: yes
      ? '--yes is not enough for this dangerous action'
      : 'this action needs a confirmation, and there is no terminal to ask on',
    remedy:
      typed === undefined
        ? 'Nothing was sent. Add --yes to run it without a prompt.'
        : `Nothing was sent. Read the plan above, then add --confirm ${typed}.`,
  };
};

/** Starts the app, shows the plan, asks, runs the action and tracks it. Resolves with the exit code. */
export const planAndRun = async (app: App, order: Order, context: CommandContext): Promise<number> => {
  const { verb: asked, targets, title, batch } = order;
  const config = app.config();
  const { clock, stdout, stderr, stopped } = context;
  const isJson = context.flags.json;
  app.start();
  const needed = targets.map(({ node }) => node);
  const missing = await waitForPlanData(app, asked, needed, context);
  const { verb, why } = chooseVerb(app.store.getState().cluster, asked, targets);

  const options = { verb, asked, title, targets, ascii: config.ui.ascii };
  const humanWriter = textWriter(options);
  const writer: ActWriter = isJson ? jsonWriter(options) : humanWriter;
  const write = lineWriter(stdout);
  const end = (how: Omit<ActEnd, 'actions'> & Partial<Pick<ActEnd, 'actions'>>): number => {
    write(writer.end({ actions: [], ...how }, clock.now()));
    return how.exitCode;
  };
  const giveUp = (outcome: ActEnd['outcome'], code: number, reason: string): number =>
    end({ outcome, exitCode: code, words: `${reason}; nothing was sent` });

  const request = { verb, targets, name: title, batch };
  if (missing === undefined && !stopped.aborted)
    await app.askAbout(app.plan(request).steps.map(({ plan }) => plan));
  if (stopped.aborted) return giveUp('stopped', exitCode.unknown, 'stopped while checking the cluster');
  if (missing !== undefined) return giveUp('unseen', exitCode.unknown, `no answer in time from ${missing}`);
  const plan = app.plan(request);
  const verbChange = why === undefined ? [] : [{ label: asked, text: `as a ${verb}: ${why}` }];
  const entries = [...verbChange, ...entriesOf({ plan }, app.store.getState(), 'full')];
  write(writer.plan(plan, entries, clock.now()));
  if (plan.refusals.length > 0) return giveUp('refused', exitCode.refused, plan.refusals.join('; '));
  if (order.isDryRun) {
    return config.readOnly
      ? giveUp('read-only', exitCode.noPermission, 'the action could run, but not in read-only mode')
      : giveUp('could-run', exitCode.ok, 'the action could run');
  }

  const consent = consentFor(plan.typed, [...new Set(targets.map(targetWord))], order, canAsk(context));
  if (typeof consent === 'object') {
    const { message, remedy } = consent;
    stderr.write(`plasmatop: ${message}\n  ${remedy}\n`);
    const others = foreignActionsSentence(
      plan.steps.flatMap((step) => step.plan.beside ?? []),
      plan.risk,
      clock.now(),
    );
    return giveUp('unconfirmed', exitCode.noPermission, others === '' ? message : `${others}; ${message}`);
  }
  if (consent === 'ask') {
    // With --json the plan on stdout is for programs, so the operator reads it on stderr before the prompt.
    if (isJson) stderr.write(humanWriter.plan(plan, entries, clock.now()));
    const risk = plan.risk === undefined ? '' : `${riskWords(plan.risk).sentence} `;
    const isYes = await askConfirmation(context, plan.typed, risk, config.ui.banner);
    if (stopped.aborted) return giveUp('stopped', exitCode.noPermission, 'stopped before the confirmation');
    if (!isYes) return giveUp('unconfirmed', exitCode.noPermission, 'not confirmed');
  }

  const beganMs = clock.monotonic();
  const stopReporting = reportChanges(app, targets.length > 1, {
    change: (action) => write(writer.change(action, clock.now())),
    waits: (words) => write(writer.waits(words, clock.now())),
  });
  const ended = await untilEnded(app, plan, order, stopped);
  stopReporting();
  return end({ ...ended, afterMs: clock.monotonic() - beganMs });
};

const EXITS: Readonly<Record<ActionOutcome, number>> = {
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
const endOf = (rollout: Rollout, isAborted: boolean): ActEnd => {
  const actions = rollout.steps.flatMap(({ action }) => action ?? []);
  const outcomes = actions.map(({ outcome = 'unknown' }) => outcome);
  const result = { words: rollout.words, actions };
  if (rollout.state === 'done') {
    const outcome = outcomes.find((one) => one !== 'succeeded') ?? 'succeeded';
    return { ...result, outcome, exitCode: EXITS[outcome] };
  }
  // A step that failed counts more than one whose outcome is unknown.
  const worst = [exitCode.notDone, exitCode.unknown].find((code) =>
    outcomes.some((one) => EXITS[one] === code),
  );
  // A rollout that was refused or stopped at a health gate counts as partly done if any step has succeeded.
  const otherwise = outcomes.includes('succeeded') ? exitCode.notDone : exitCode.refused;
  return isAborted
    ? { ...result, outcome: 'cancelled', exitCode: worst ?? exitCode.unknown }
    : { ...result, outcome: 'incomplete', exitCode: worst ?? otherwise };
};

/** Runs the plan. A signal or `timeoutMs` ends only the watching; systemd continues with what was sent. */
const untilEnded = async (
  { rollouts, runner }: App,
  plan: RolloutPlan,
  { reason, timeoutMs, confirm }: Order,
  stopped: AbortSignal,
): Promise<ActEnd> => {
  if (rollouts === undefined || runner === undefined)
    return { outcome: 'refused', words: 'ssh is not available', exitCode: exitCode.refused, actions: [] };
  let isAborted = false;
  const stop = (): void => {
    isAborted = true;
    void rollouts.close();
    void runner.close();
  };
  const deadline = timeoutMs === undefined ? undefined : setTimeout(stop, timeoutMs);
  stopped.addEventListener('abort', stop, { once: true });
  const ended = await rollouts.execute(plan, { reason, hasTypedName: (confirm ?? plan.typed) !== undefined });
  clearTimeout(deadline);
  stopped.removeEventListener('abort', stop);
  return endOf(ended, isAborted);
};

type Reporter = { readonly change: (action: Action) => void; readonly waits: (words: string) => void };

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
      else pendingTimers.set(action.id, setTimeout(reportChange, LASTING_MS, action, key));
    }
    const [rollout] = rollouts;
    const gateText = rollout?.state === 'gate' ? rollout.words : '';
    if (gateText === lastGateText) return;
    lastGateText = gateText;
    clearTimeout(gateTimer);
    if (gateText !== '') gateTimer = setTimeout(report.waits, LASTING_MS, gateText);
  });
  return () => {
    unsubscribe();
    clearTimeout(gateTimer);
    for (const timer of pendingTimers.values()) clearTimeout(timer);
  };
};
