/** Sends the commands of an action one after the other and reports what is known about their results. */

import type { Plan } from '../../model/action.ts';
import { withRemedy } from '../../model/actions/action-name.ts';
import { type OwnCommand, ownExitText } from '../../model/actions/own-command.ts';
import { sanitiseMessage } from '../../model/text/sanitise.ts';
import type { Link, RunResult } from '../../observe/ssh/types.ts';
import { failureSummary } from '../outcome/outcome-text.ts';
import { type ActionEnd, CANCELLED, type LostResult, type Tracking } from '../outcome/tracking.ts';

/** All commands succeeded; or the last one was sent, and `lost` says why its result is not known. */
type Sent = Partial<Pick<Tracking, 'lost' | 'said'>>;

/** systemd has signalled some of the processes, or has lost systemctl (daemon-reexec) and goes on with the job. */
const MAY_HAVE_WORKED =
  /^(?:Failed to kill unit \S+ (?!Access denied|Interactive|Unit )|Failed to wait for response)/mu;

const verbOf = (command: readonly string[]): string => command[command.indexOf('systemctl') + 1] ?? '';

/** Empty for a line that says nothing, such as the border of a table. */
const lastLine = (text: string): string => {
  const line = sanitiseMessage(text.trimEnd().split('\n').at(-1) ?? '', 200);
  return /[\p{L}\p{N}]/u.test(line) ? line : '';
};

/** Of what an own command prints, the last line is shown. */
const ownEnd = (own: OwnCommand, ran: RunResult & { ok: true }): Sent | ActionEnd => {
  const { exitCode, stdout, stderr, durationMs } = ran;
  if (exitCode === 0) return { said: lastLine(stdout) };
  const words = ownExitText(own, exitCode, durationMs);
  return { outcome: 'failed', words, exitCode, said: lastLine(stderr) || lastLine(stdout) };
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
): Promise<Sent | ActionEnd> => {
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
        return { lost: { why: 'the command was ended by a signal', timedOut: false } };
      }
      const words = failureSummary(plan, command, ran.exitCode, ran.stderr, systemctl);
      if (MAY_HAVE_WORKED.test(ran.stderr))
        return { lost: { why: words, timedOut: false, exitCode: ran.exitCode } };
      return { outcome: 'failed', words, exitCode: ran.exitCode };
    }
    if (ran.failure.kind === 'cancelled') {
      if (ran.sent && isLast) return CANCELLED;
      const unsent = `${verbOf(command)} may have run, nothing else was sent`;
      return { outcome: 'cancelled', words: ran.sent ? unsent : nothing };
    }
    const { detail, remedy } = ran.failure;
    if (!ran.sent) return { outcome: 'failed', words: `${nothing}: ${withRemedy(detail, remedy)}` };
    const lost: LostResult = { why: detail, timedOut: ran.failure.kind === 'timeout' };
    if (isLast) return { lost };
    // The command that matters was not sent. If systemd starts the unit by itself, this action did not cause it.
    const unsent = verbOf(plan.commands.at(-1) ?? []);
    return { outcome: 'failed', words: `${lost.why}; ${unsent} was not sent` };
  }
  return {};
};
