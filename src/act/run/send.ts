/** Sends the commands of an action one after the other and reports what is known about their results. */

import type { Plan } from '../../model/action.ts';
import { withRemedy } from '../../model/actions/action-name.ts';
import { type OwnCommand, ownExitText } from '../../model/actions/own-command.ts';
import type { SshFailure } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { Link, RunResult } from '../../observe/ssh/types.ts';
import { failureSummary } from '../outcome/outcome-text.ts';

/** `exitCode`: systemctl has ended with an error that does not tell whether it has worked. */
export type LostResult = { readonly why: string; readonly timedOut: boolean; readonly exitCode?: number };

export type Sent =
  /** All commands succeeded; or the last one was sent, and `lost` says why its result is not known. */
  | { readonly kind: 'sent'; readonly lost?: LostResult; readonly said?: string }
  | {
      readonly kind: 'ended';
      readonly outcome: 'failed' | 'cancelled';
      readonly words: string;
      readonly exitCode?: number;
      readonly isLeft?: true;
      readonly said?: string;
    };

export const STOPPED_WATCHING = 'no longer watched; systemd continues what was sent';

const failureText = ({ detail, remedy }: SshFailure): string => withRemedy(detail, remedy);

/** systemd has signalled some of the processes, or has lost systemctl (daemon-reexec) and goes on with the job. */
const MAY_HAVE_WORKED =
  /^(?:Failed to kill unit \S+ (?!Access denied|Interactive|Unit )|Failed to wait for response)/mu;

const verbOf = (command: readonly string[]): string => command[command.indexOf('systemctl') + 1] ?? '';

/** Empty for a line that says nothing, such as the border of a table. */
const lastLine = (text: string): string => {
  const line = sanitiseLine(text.trimEnd().split('\n').at(-1) ?? '', 200);
  return /[\p{L}\p{N}]/u.test(line) ? line : '';
};

/** Of what an own command prints, the last line is shown. */
const ownEnd = (
  own: OwnCommand,
  { exitCode, stdout, stderr, durationMs }: RunResult & { ok: true },
): Sent => {
  if (exitCode === 0) return { kind: 'sent', said: lastLine(stdout) };
  const words = ownExitText(own, exitCode, durationMs);
  return { kind: 'ended', outcome: 'failed', words, exitCode, said: lastLine(stderr) || lastLine(stdout) };
};

export type SendOptions = {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** For the stdin of each command. */
  readonly input?: string;
  /** Where systemctl is on the node, if known. */
  readonly systemctl?: string;
  /** Called before each command. `isLast`: this one does what was asked for. */
  readonly onCommand: (command: readonly string[], isLast: boolean) => void;
};

/**
 * Never rejects. The last command decides how the action ends: those before it clear the start limit, and the start may
 * work without that.
 */
export const sendCommands = async (
  plan: Plan,
  link: Link,
  { timeoutMs, signal, input, systemctl, onCommand }: SendOptions,
): Promise<Sent> => {
  let before = '';
  for (const [index, command] of plan.commands.entries()) {
    const isLast = index === plan.commands.length - 1;
    onCommand(command, isLast);
    const ran = await link.run(command, { timeoutMs, signal, input });
    const nothing = before === '' ? 'nothing was sent' : `only ${before} ran`;
    // The signal of a reboot may end the command before its connection.
    if (ran.ok && plan.own !== undefined && !(plan.own.reboots && ran.exitCode === 255))
      return ownEnd(plan.own, ran);
    if (ran.ok) {
      if (!isLast || ran.exitCode === 0) {
        before = verbOf(command);
        continue;
      }
      if (ran.exitCode === 255) {
        // The signal ended systemctl, not the job that it had given to systemd.
        return { kind: 'sent', lost: { why: 'the command was ended by a signal', timedOut: false } };
      }
      const words = failureSummary(plan, command, ran.exitCode, ran.stderr, systemctl);
      if (MAY_HAVE_WORKED.test(ran.stderr))
        return { kind: 'sent', lost: { why: words, timedOut: false, exitCode: ran.exitCode } };
      return { kind: 'ended', outcome: 'failed', words, exitCode: ran.exitCode };
    }
    if (ran.failure.kind === 'cancelled') {
      if (ran.sent && isLast) {
        return { kind: 'ended', outcome: 'cancelled', words: STOPPED_WATCHING, isLeft: true };
      }
      const unsent = `${verbOf(command)} may have run, nothing else was sent`;
      return { kind: 'ended', outcome: 'cancelled', words: ran.sent ? unsent : nothing };
    }
    if (!ran.sent) {
      return { kind: 'ended', outcome: 'failed', words: `${nothing}: ${failureText(ran.failure)}` };
    }
    const lost: LostResult = { why: ran.failure.detail, timedOut: ran.failure.kind === 'timeout' };
    if (isLast) return { kind: 'sent', lost };
    // The command that matters was not sent. If systemd starts the unit by itself, this action did not cause it.
    const unsent = verbOf(plan.commands.at(-1) ?? []);
    return { kind: 'ended', outcome: 'failed', words: `${lost.why}; ${unsent} was not sent` };
  }
  return { kind: 'sent' };
};
