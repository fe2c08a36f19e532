/**
 * Runs a confirmed plan: checks policy and guard, writes the audit, sends the commands, tracks the result and records
 * it.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Action, AwaitedAction, Plan, RolloutPart } from '../../model/action.ts';
import { actionName, targetName } from '../../model/actions/action-name.ts';
import { ownWaitMs } from '../../model/actions/own-command.ts';
import { endedWell, isHandedOver, verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { pick } from '../../model/pick.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { isUserUnit, systemdName } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import type { Link } from '../../observe/ssh/types.ts';
import type { AuditRecord } from '../audit/model.ts';
import { beginComparison, type Comparison } from '../outcome/regression.ts';
import { track } from '../outcome/track.ts';
import type { ActionEnd, Moment } from '../outcome/tracking.ts';
import { factsIn } from '../outcome/unit-run.ts';
import { changedSince } from '../plan/changed.ts';
import { planAction } from '../plan/plan.ts';
import { isIdleAction } from '../plan/turn.ts';
import { claimTurn } from './claim.ts';
import { checkWithNewAnswers } from './new-answers.ts';
import { policyObjections } from './policy.ts';
import { commandMs, type RunnerOptions } from './runner-options.ts';
import { sendCommands } from './send.ts';

const ASK_JOB_MS = 10_000;

/**
 * Checks that the id to cancel still names the job that was shown: systemd uses ids again. Returns why nothing may be
 * sent; undefined if the unit still has the job. Never rejects.
 */
const jobChanged = async (
  { unit, target, pending, commands }: Plan,
  link: Link,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const id = pending.find((job) => job.unit === unit)?.id;
  // What comes before `cancel` reaches the account's own systemd, too.
  const systemctl = isUserUnit(unit) ? (commands.at(-1) ?? []).slice(0, -3) : ['systemctl'];
  const ran = await link.run([...systemctl, 'show', '-p', 'Job', '--', systemdName(unit)], {
    timeoutMs: ASK_JOB_MS,
    signal,
  });
  if (!ran.ok || ran.exitCode !== 0)
    return `nothing was sent: ${target.node} did not say which job ${unit} has`;
  // systemd leaves the line out if there is no job.
  const now = /^Job=(\d{1,10})$/mu.exec(ran.stdout)?.[1];
  if (now !== undefined && Number(now) === id) return undefined;
  const instead = now === undefined ? '' : `; ${unit} has job ${now} now`;
  return `nothing was sent: job ${id} has ended${instead}`;
};

/** The operator's reason, the rollout that the action belongs to, and whether the operator confirmed with the name. */
export type ExecuteOptions = Readonly<{ reason?: string; part?: RolloutPart; hasTypedName?: boolean }>;

export type Runner = {
  /** Runs the plan to its end; never rejects. The action holds the result. */
  readonly execute: (plan: Plan, request?: ExecuteOptions) => Promise<Action>;
  /** Why the plan would be refused now; empty when it would run. */
  readonly objections: (plan: Plan, request: ExecuteOptions) => readonly string[];
  /** Stops sending and watching; what was sent goes on under systemd. */
  readonly cancel: (id: string) => void;
  /** The unfinished actions. */
  readonly running: () => readonly Action[];
  /**
   * Cancels all actions. Once that is in the audit, resolves with those whose commands were sent but whose end was not
   * seen.
   */
  readonly close: () => Promise<readonly Action[]>;
};

const isAlike = (one: Action, other: Action): boolean =>
  one.phase === other.phase && one.words === other.words && isDeepStrictEqual(one.runs, other.runs);

const WRITING = 'writing the audit record';
const CHECKING = 'checking the current state of the cluster';
const TAKEN_BACK = 'cancelled: nothing was sent';

export const createRunner = (options: RunnerOptions): Runner => {
  const { inventory, clock, audit } = options;
  const actions = new Map<string, { action: Action; readonly abort: AbortController }>();
  const executing = new Set<Promise<Action>>();
  /** Called when any action has changed or ended. */
  const onMoved = new Set<() => void>();
  /** Ids of actions that have sent a command to a node. */
  const sentIds = new Set<string>();
  let started = 0;

  const running = (): readonly Action[] => [...actions.values()].map((entry) => entry.action);

  /** The present state of these actions, without those that have ended. */
  const stillRunning = (some: readonly Action[]): readonly Action[] =>
    some.flatMap((action) => actions.get(action.id)?.action ?? []);

  const momentNow = (): Moment => ({ wallMs: clock.now(), monotonicMs: clock.monotonic() });

  const report = (action: Action): void => {
    options.onAction(action);
    for (const check of [...onMoved]) check();
  };

  const update = (id: string, change: Partial<Omit<Action, 'id' | 'plan'>>): void => {
    const entry = actions.get(id);
    const next = entry && { ...entry.action, ...change };
    if (entry === undefined || next === undefined || isAlike(entry.action, next)) return;
    entry.action = next;
    report(next);
  };

  /**
   * Checks the plan again, because the cluster may have changed since the operator confirmed it. `before`: unfinished
   * actions that were started earlier here.
   */
  const recheck = (
    plan: Plan,
    { reason, hasTypedName }: ExecuteOptions,
    before: readonly Action[],
    cluster = options.cluster(),
  ): { readonly against: readonly string[]; readonly behind: readonly AwaitedAction[] } => {
    const gate = policyObjections(options, reason);
    if (gate.length > 0) return { against: gate, behind: [] };
    const fresh = planAction({
      ...pick(plan, 'verb', 'target', 'own'),
      cluster,
      sudo: plan.commands[0]?.[0] === 'sudo',
      running: [...before, ...(options.others?.open(!hasTypedName) ?? [])],
    });
    const against = [...fresh.refusals, ...changedSince(plan, fresh, clock.now())];
    return { against, behind: fresh.behind ?? [] };
  };

  /** The first check of a plan. Outdated answers refuse nothing yet, because the members are queried before the command. */
  const precheck = (plan: Plan, request: ExecuteOptions, before: readonly Action[]) => {
    const checked = recheck(plan, request, before);
    const isOutdated = [...options.cluster().instances.values()].some(({ stale }) => stale);
    return isOutdated ? { ...checked, against: policyObjections(options, request.reason) } : checked;
  };

  /** Resolves when `isDone` returns true, checked whenever an action changes, or when the signal aborts. */
  const awaitActions = (isDone: () => boolean, signal: AbortSignal): Promise<void> =>
    new Promise((resolve) => {
      const check = (): void => {
        if (!signal.aborted && !isDone()) return;
        onMoved.delete(check);
        resolve();
      };
      onMoved.add(check);
      signal.addEventListener('abort', check, { once: true });
      check();
    });

  /**
   * Waits until the actions that the plan depends on have ended and no other command is being sent to its node. Resolves
   * with the reasons why it may not run; empty when it may run now.
   */
  const awaitTurn = async (
    id: string,
    plan: Plan,
    request: ExecuteOptions,
    signal: AbortSignal,
  ): Promise<readonly string[]> => {
    const earlier = running().filter((action) => action.id !== id);
    const isSending = (): boolean =>
      running().some(
        (action) => action.id !== id && action.plan.target.node === plan.target.node && !isIdleAction(action),
      );
    for (;;) {
      // When several plans waited for the same action, the first one may be sending by now. The others wait for it rather
      // than being refused.
      if (isSending() && !signal.aborted) {
        update(id, { phase: 'waiting', words: 'waits for another command on this node' });
        await awaitActions(() => !isSending(), signal);
      }
      const { against, behind } = precheck(plan, request, stillRunning(earlier));
      if (against.length > 0 || signal.aborted) return against;
      if (behind.length === 0) {
        update(id, { phase: 'audit', words: WRITING, startedAtMs: clock.now() });
        return [];
      }
      update(id, {
        phase: 'waiting',
        words: `waits until ${sentenceList(behind.map(actionName))} ${behind.length === 1 ? 'ends' : 'end'}`,
      });
      await awaitActions(() => !behind.some((turn) => actions.has(turn.id)), signal);
    }
  };

  const record = (id: string, plan: Plan, { reason, part }: ExecuteOptions) => ({
    ts: new Date(clock.now()).toISOString(),
    id,
    cluster: inventory.cluster,
    verb: plan.verb,
    ...(plan.own && { own: plan.own.name }),
    target: targetName(plan.target),
    node: plan.target.node,
    ...pick(plan, 'unit', 'units', 'commands', 'commandLines', 'quorum'),
    ...(reason === undefined || reason.trim() === '' ? {} : { reason }),
    ...(part === undefined ? {} : { rollout: part.rollout, step: `step ${part.step} of ${part.of}` }),
  });

  /** The units' runs before the command, for comparison with those after it. */
  const runsBefore = (plan: Plan): Readonly<Record<UnitName, string>> => {
    const snapshot = options.cluster().facts.units.get(plan.target.node);
    const names = [...new Set([plan.unit, ...plan.units, ...plan.takesAlong, ...plan.starts])];
    return Object.fromEntries(
      names.flatMap((name) => {
        const unit = factsIn(snapshot, name);
        return unit === undefined ? [] : [[name, unit.invocation ?? '']];
      }),
    );
  };

  const runCommands = async (
    id: string,
    plan: Plan,
    link: Link,
    signal: AbortSignal,
    input: string | undefined,
    compare: Comparison | undefined,
  ): Promise<ActionEnd> => {
    const { node } = plan.target;
    const before = options.cluster().facts.units.get(node);
    const rights = options.cluster().facts.rights.get(node);
    const changed = verbs[plan.verb].namesJobs ? await jobChanged(plan, link, signal) : undefined;
    if (changed !== undefined) return { outcome: 'refused', words: changed };
    let sent = momentNow();
    const result = await sendCommands(plan, link, {
      timeoutMs: plan.own ? ownWaitMs(plan.own) : commandMs(options, plan.expectedMs),
      signal,
      input,
      systemctl: rights?.by === 'sudo' ? rights.systemctl : undefined,
      onCommand: (command, isLast) => {
        sentIds.add(id);
        sent = momentNow();
        if (isLast) update(id, { phase: 'running', words: `${command.join(' ')} runs on ${node}` });
        else update(id, { words: 'clearing the start limit' });
      },
    });
    if ('outcome' in result) return result;
    const hasReturned = result.lost === undefined && !isHandedOver(plan.verb) && !plan.own?.reboots;
    const say = (words: string, stage = words): void =>
      update(id, { phase: 'watching', words, stage, ...(hasReturned && { hasReturned }) });
    const tracked = await track(options, {
      plan,
      sent,
      returned: momentNow(),
      before,
      lost: result.lost,
      said: result.said,
      signal,
      say,
      onRuns: (runs) => {
        if (runs.size > 0) update(id, { runs });
      },
    });
    const end = endedWell(tracked.outcome) && compare ? await compare(tracked, say) : tracked;
    const { why, exitCode } = result.lost ?? { exitCode: 0 };
    const despite = exitCode && end.outcome === 'succeeded' ? `; systemctl ended with ${why}` : '';
    return { ...end, words: `${end.words}${despite}`, ...(exitCode !== undefined && { exitCode }) };
  };

  const closeAction = (action: Action, end: ActionEnd): Action => {
    const done: Action = {
      ...(actions.get(action.id)?.action ?? action),
      phase: 'done',
      endedAtMs: clock.now(),
      outcome: end.outcome,
      words: end.words,
      ...(end.said && { words: `${end.words}: ${end.said}`, wordsToKeep: end.words }),
      ...(end.brief === undefined ? {} : { brief: end.brief }),
      ...(sentIds.has(action.id) ? {} : { isUnsent: true }),
    };
    actions.delete(action.id);
    report(done);
    return done;
  };

  const execute = async (plan: Plan, request: ExecuteOptions): Promise<Action> => {
    started += 1;
    const id = `${new Date(clock.now()).toISOString()}-${process.pid}-${started}`;
    const begunMs = clock.monotonic();
    const action: Action = {
      id,
      plan,
      part: request.part,
      phase: 'audit',
      startedAtMs: clock.now(),
      words: WRITING,
    };
    const refuse = (words: string): Action => closeAction(action, { outcome: 'refused', words });
    let earlier = running();
    let now = precheck(plan, request, earlier);
    const link = options.links.link(plan.target.node);
    if (now.against.length > 0) {
      // The effects of another console's action can be visible before its note is, and it may be over by now.
      if (policyObjections(options, request.reason).length === 0) await options.others?.refresh();
      earlier = running();
      now = precheck(plan, request, earlier);
    }
    if (now.against.length > 0) return refuse(now.against.join('; '));
    if (link === undefined) return refuse(`no ssh to ${plan.target.node}`);
    const abort = new AbortController();
    actions.set(id, { action, abort });
    if (now.behind.length === 0) report(action);
    else {
      const against = await awaitTurn(id, plan, request, abort.signal);
      if (abort.signal.aborted) return closeAction(action, { outcome: 'cancelled', words: TAKEN_BACK });
      if (against.length > 0) return refuse(against.join('; '));
    }

    const objections = (asked?: ExecuteOptions, cluster?: Cluster): readonly string[] =>
      recheck(plan, { ...request, ...asked }, stillRunning(earlier), cluster).against;
    const checkAgain = (): Promise<readonly string[]> =>
      checkWithNewAnswers(options, plan, (cluster) => objections({}, cluster), abort.signal);
    const needsSudo = plan.commands.some(([first]) => first === 'sudo');
    const secret = needsSudo ? await options.password?.inputFor(link, abort.signal) : undefined;
    if (secret?.ok === false) return refuse(secret.words);
    await options.askObstacles?.(plan);
    const compare = await beginComparison(options, plan, link, abort.signal);
    update(id, { words: CHECKING });
    const against = await checkAgain();
    if (abort.signal.aborted) return closeAction(action, { outcome: 'cancelled', words: TAKEN_BACK });
    if (against.length > 0) return refuse(against.join('; '));

    const intent: AuditRecord = {
      phase: 'intent',
      ...record(id, plan, request),
      ...pick(plan, 'takesAlong', 'starts', 'expectedMs'),
      before: runsBefore(plan),
    };
    const claim = await claimTurn(options, plan, intent, objections, checkAgain);
    if (!claim.ok) return refuse(claim.words);
    const end: ActionEnd = abort.signal.aborted
      ? { outcome: 'cancelled', words: 'nothing was sent' }
      : await runCommands(id, plan, link, abort.signal, secret?.input, compare);
    if (end.outcome === 'failed') options.password?.doubt(plan.target.node);

    const { runs } = actions.get(id)?.action ?? action;
    const kept = await audit.write({
      phase: 'outcome',
      ...record(id, plan, request),
      outcome: end.outcome,
      words: end.words,
      durationMs: Math.round(clock.monotonic() - begunMs),
      ...(end.exitCode === undefined ? {} : { exitCode: end.exitCode }),
      ...(end.isLeft === undefined ? {} : { left: end.isLeft }),
      ...(runs === undefined ? {} : { runs: Object.fromEntries(runs) }),
    });
    await claim.end(end);
    if (kept.ok) return closeAction(action, end);
    return closeAction(action, { ...end, words: `${end.words} (not in the audit: ${kept.problem})` });
  };

  return {
    objections: (plan, request) => precheck(plan, request, running()).against,
    execute: (plan, request = {}) => {
      const done = execute(plan, request).finally(() => executing.delete(done));
      executing.add(done);
      return done;
    },
    cancel: (id) => actions.get(id)?.abort.abort(),
    running,
    close: async () => {
      for (const { abort } of actions.values()) abort.abort();
      const ended = await Promise.all(executing);
      return ended.filter(({ outcome, isUnsent }) => outcome === 'cancelled' && isUnsent !== true);
    },
  };
};
