/**
 * Opens an interactive ssh shell, or an editor, on a node. Either can change everything, so it needs the same
 * permission as an action, and its start and end are written to the audit log.
 */

import type { Clock } from '../../lib/clock.ts';
import type { NodeName } from '../../model/inventory.ts';
import { formatElapsed } from '../../model/text/durations.ts';
import type { ShellRoute } from '../../observe/ssh/types.ts';
import { recordHeader, type ShellRecord } from '../audit/records.ts';
import type { Audit } from '../audit-file/audit.ts';
import { type Policy, policyObjections } from './policy.ts';

/** Describes how a program that ran on the console's own terminal ended. */
export type ChildEnd =
  | { readonly kind: 'exited'; readonly code: number }
  | { readonly kind: 'killed'; readonly signal: string }
  | { readonly kind: 'not-started'; readonly reason: string };

/** The message for the operator about a shell that ended or was refused. */
export type ShellNotice = { readonly text: string; readonly tone: 'info' | 'refused' | 'bad' };

export type Shells = ReturnType<typeof createShells>;

/** Prints the banner, and hands the terminal to the command until it ends. */
type RunInTerminal = (command: readonly [string, ...string[]], banner: string) => Promise<ChildEnd>;

export type ShellsOptions = Policy & {
  /** Returns the ssh command for a node. Undefined if ssh is off in the configuration. */
  readonly routeTo: ((node: NodeName) => ShellRoute) | undefined;
  readonly audit: Pick<Audit, 'write'>;
  readonly cluster: string;
  readonly clock: Clock;
};

const refusalNotice = (text: string): ShellNotice => ({ text, tone: 'refused' });

type ShellOutcome = Pick<
  Extract<ShellRecord, { readonly phase: 'outcome' }>,
  'outcome' | 'message' | 'exitCode'
>;

export const createShells = (options: ShellsOptions) => {
  const { routeTo, audit, cluster, clock } = options;
  const openSessions = new Set<Promise<ShellNotice>>();
  let sessionCount = 0;

  const endOf = async (
    name: string,
    end: ChildEnd,
    tookMs: number,
    route: Extract<ShellRoute, { readonly ok: true }>,
  ): Promise<ShellOutcome> => {
    const durationText = `after ${formatElapsed(tookMs)}`;
    if (end.kind === 'not-started') return { outcome: 'failed', message: `no ${name}: ${end.reason}` };
    if (end.kind === 'killed')
      return { outcome: 'failed', message: `${name}: ssh was ended by ${end.signal} ${durationText}` };
    // ssh exits with 255 when the connection fails, but the remote shell may exit with 255 as well.
    const failure = end.code === 255 ? await route.lost() : undefined;
    return failure === undefined
      ? { outcome: 'ended', message: `${name} ended (${end.code}) ${durationText}`, exitCode: end.code }
      : { outcome: 'failed', message: `${name} lost ${durationText}: ${failure.detail}`, exitCode: end.code };
  };

  const openAudited = async (
    node: NodeName,
    run: RunInTerminal,
    reason?: string,
    editor?: readonly string[],
  ): Promise<ShellNotice> => {
    const [objection] = policyObjections(options, reason);
    if (objection !== undefined) return refusalNotice(objection);
    if (routeTo === undefined) return refusalNotice('ssh is off in the configuration');
    const route = routeTo(node);
    if (!route.ok) return refusalNotice(`no shell on ${node}: ${route.reason}`);
    sessionCount += 1;
    const id = `${new Date(clock.now()).toISOString()}-${process.pid}-shell-${sessionCount}`;
    const argv = editor ? route.argvFor(editor) : route.argv;
    const name = `${editor ? 'editor' : 'shell'} on ${node}`;
    const fields = { verb: 'shell', target: node, node, commands: [argv] } as const;
    const record = () => ({ ...recordHeader(id, cluster, clock.now(), reason), ...fields });
    const intentWrite = await audit.write({ phase: 'intent', ...record() });
    if (!intentWrite.ok) return refusalNotice(`no shell: ${intentWrite.problem} – ${intentWrite.remedy}`);
    const startedAtMs = clock.monotonic();
    const end = await run(argv, `plasmatop: ${name}, ${editor ? 'close it' : 'exit or Ctrl-D'} to return`);
    const durationMs = Math.round(clock.monotonic() - startedAtMs);
    const shellOutcome = await endOf(name, end, durationMs, route);
    const outcomeWrite = await audit.write({ phase: 'outcome', ...record(), ...shellOutcome, durationMs });
    const text = outcomeWrite.ok
      ? shellOutcome.message
      : `${shellOutcome.message} (not in the audit: ${outcomeWrite.problem})`;
    const hasEditFailed = editor !== undefined && shellOutcome.exitCode !== 0;
    return { text, tone: shellOutcome.outcome === 'ended' && !hasEditFailed ? 'info' : 'bad' };
  };

  return {
    /** Opens a shell, or else the command `editor`, with `run`. `reason` is for the audit log. Never rejects. */
    open: (
      node: NodeName,
      run: RunInTerminal,
      reason?: string,
      editor?: readonly string[],
    ): Promise<ShellNotice> => {
      const session = openAudited(node, run, reason, editor).finally(() => openSessions.delete(session));
      openSessions.add(session);
      return session;
    },
    /** Resolves when the ends of all opened shells are in the audit. */
    settled: async () => {
      await Promise.all(openSessions);
    },
  };
};
