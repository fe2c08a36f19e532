/** Validates the flags and targets of a command that changes a node, and hands its action over to be planned and run. */
import type { ActionRequest } from '../../model/action.ts';
import { canRoll, type Verb, verbs } from '../../model/actions/verbs.ts';
import { type CommandContext, exitCode, refusal } from '../command.ts';
import { duration, jsonLines, nodeFilterFlag, nodes, text, wholeNumber } from '../command-line/flags.ts';
import { createSharedLogins, type SharedLogins, withApp } from '../live.ts';
import { loadConfigWithServices } from '../load-config.ts';
import { canPrompt, readHidden } from '../prompt.ts';
import { readNodeTargets, readTargets } from '../targets.ts';

export const flags = {
  ...nodeFilterFlag,
  rolling: { help: 'for restart, reload, reboot and run: one target at a time; wait until each is healthy' },
  batch: { type: wholeNumber(1, 9999), help: 'with --rolling: N targets at a time (default 1)' },
  canary: {
    type: duration,
    help: 'how long the first instance of a rollout must work before the others follow (default 30s)',
  },
  'all-at-once': { help: 'all targets at the same time' },
  'dry-run': { help: 'show what would run and its effects; change nothing' },
  yes: { short: 'y', help: 'skip the confirmation; a dangerous action still needs --confirm' },
  confirm: { type: text('NAME', 'targets'), help: 'confirm a dangerous action by name, without a prompt' },
  reason: { type: text('TEXT'), help: 'reason to write to the audit log' },
  timeout: { type: duration, help: 'stop watching after this time; the action itself continues' },
  ...nodes,
  ...jsonLines,
} as const;

export type ActionContext = CommandContext<typeof flags>;

/** What the command does to its targets. */
type Operation = Pick<ActionRequest, 'verb' | 'customCommand'>;

/**
 * Returns how many of `count` targets run at a time. Throws a `Refusal` if the flags conflict, or if a verb that
 * interrupts services has several targets and neither --rolling nor --all-at-once: a typo must not stop them all.
 */
export const chooseBatch = (
  verb: Verb,
  count: number,
  { rolling, batch, 'all-at-once': allAtOnce }: ActionContext['flags'],
): number => {
  const { interrupts, leavesDown, isAlwaysRolling } = verbs[verb];
  if (rolling && allAtOnce)
    throw refusal('--rolling and --all-at-once cannot be combined', 'Remove one of them.');
  if (batch !== undefined && !rolling) throw refusal('--batch needs --rolling', 'Add --rolling.');
  if (rolling && !canRoll(verb)) {
    throw refusal(
      `--rolling does not work with ${verb}`,
      'It works with restart, reload, reboot and run. Remove it.',
    );
  }
  if (count === 1) return 1;
  if (interrupts && !rolling && !allAtOnce) {
    throw refusal(
      `this matches ${count} targets`,
      leavesDown
        ? `Add --all-at-once to ${verb} them all.`
        : 'Add --rolling (one after the other) or --all-at-once.',
    );
  }
  return rolling || (isAlwaysRolling && !allAtOnce) ? Math.min(batch ?? 1, count) : count;
};

const STDERR_FD = 2;

/** Validates the flags, targets and policy, and then plans and runs the action. Resolves with the exit code. */
const validateAndRun = async (
  { verb, customCommand }: Operation,
  targetArgs: readonly string[],
  context: ActionContext,
  logins: SharedLogins,
): Promise<number> => {
  const { node = [], reason, timeout: timeoutMs, 'dry-run': isDryRun = false, yes, confirm } = context.flags;
  if (timeoutMs === 0)
    throw refusal('--timeout must be greater than 0', 'Leave out --timeout, or write 90s.');
  const config = await loadConfigWithServices(context, undefined, logins);
  const selection = customCommand
    ? readNodeTargets(customCommand, targetArgs, node, config)
    : readTargets(verb, targetArgs, node, config);
  const steps = selection.targets.filter(({ kind }) => kind === 'step');
  if (verb === 'restart' && steps.length > 0 && steps.length < selection.targets.length)
    throw refusal('steps cannot be restarted together with services or nodes', 'Use one command for each.');
  const batch = chooseBatch(verb, selection.targets.length, context.flags);
  if (!config.ssh.enabled) {
    const remedy = 'Actions need ssh. Set ssh.enabled: true.';
    throw refusal('ssh is off in the configuration', remedy, exitCode.config);
  }
  if (config.audit.reason && !reason?.trim() && !isDryRun) {
    throw refusal(
      'this configuration requires a reason (audit.reason: true)',
      'Nothing was sent. Add --reason TEXT.',
    );
  }
  if (config.readOnly && !isDryRun) {
    const remedy = 'Nothing was sent. --dry-run shows what would run.';
    throw refusal('read-only: actions are refused', remedy, exitCode.noPermission);
  }
  const { planAndRun } = await import('./plan-and-run.ts');
  const request = {
    ...selection,
    verb,
    customCommand,
    batch,
    canaryMs: context.flags.canary,
    reason,
    timeoutMs,
    isDryRun,
    yes,
    confirm,
  };
  const promptPassword = canPrompt(context) ? (prompt: string) => readHidden(prompt, STDERR_FD) : undefined;
  const options = { config, promptPassword, takeConnections: logins.handOver };
  return withApp(options, context, (app) => planAndRun(app, request, context));
};

export const runAction = (
  operation: Operation,
  targetArgs: readonly string[],
  context: ActionContext,
): Promise<number> => {
  const logins = createSharedLogins(context);
  return validateAndRun(operation, targetArgs, context, logins).finally(logins.close);
};
