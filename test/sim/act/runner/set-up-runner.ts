/**
 * Sets up an action runner whose commands the test answers itself: for answers and orders of events that the demo's
 * world never has. Virtual time passes by itself here, whenever nothing else is left to do.
 */
import { onTestFinished, vi } from 'vitest';
import type { SshFailure } from '../../../../src/model/observation.ts';
import { remoteCommand } from '../../../../src/model/text/shell-quote.ts';
import { CANCELLED } from '../../../../src/observe/ssh/master-connection.ts';
import type { RunResult, SshConnection } from '../../../../src/observe/ssh/types.ts';
import { createRunnerFixture, type RunnerFixtureOptions } from '../../../helpers/runner-fixture.ts';
import { startVirtualTime } from '../../harness/virtual-time.ts';

/** Ends a command. */
export type Reply = (exitCode: number, stdout?: string, stderr?: string) => void;
type Handler = (command: string, reply: Reply, input?: string) => void;

const STEP_MS = 20;
const LIMIT_MS = 60_000;
const ROUND_TRIP_MS = 5;
const DROPPED: SshFailure = { kind: 'closed', detail: 'the connection ended under the command', remedy: '' };

/** Resolves as soon as `assertion` does not throw. */
export const waitFor = async (assertion: () => void): Promise<void> => {
  for (let passedMs = 0; passedMs < LIMIT_MS; passedMs += STEP_MS) {
    try {
      return assertion();
    } catch {
      await new Promise((resolve) => setTimeout(resolve, STEP_MS));
    }
  }
  assertion();
};

export const setUpRunner = async (options: RunnerFixtureOptions = {}) => {
  const clock = startVirtualTime();
  let hasFinished = false;
  const clockLoop = (async () => {
    while (!hasFinished) await clock.advance(STEP_MS);
  })();
  onTestFinished(async () => {
    hasFinished = true;
    await clockLoop;
    vi.useRealTimers();
  });

  const commands: string[] = [];
  let handler: Handler = (_command, reply) => reply(0);
  let refusal: SshFailure | undefined;
  let drop = (): void => {};
  const run: SshConnection['run'] = async (argv, { timeoutMs, signal, input }) => {
    await new Promise((resolve) => setTimeout(resolve, ROUND_TRIP_MS));
    const obstacle = signal?.aborted ? CANCELLED : refusal;
    if (obstacle) return { ok: false, failure: obstacle, sent: false, durationMs: 0 };
    return new Promise<RunResult>((resolve) => {
      const fail = (failure: SshFailure) => () => resolve({ ok: false, failure, sent: true, durationMs: 0 });
      setTimeout(
        fail({ kind: 'timeout', detail: `no answer in ${timeoutMs / 1000} s`, remedy: '' }),
        timeoutMs,
      );
      signal?.addEventListener('abort', fail(CANCELLED));
      drop = fail(DROPPED);
      const reply: Reply = (exitCode, stdout = '', stderr = '') =>
        resolve({ ok: true, exitCode, stdout, stderr: stderr.trim(), truncated: false, durationMs: 0 });
      commands.push(remoteCommand(argv));
      handler(remoteCommand(argv), reply, input);
    });
  };
  /** Handles all commands from now on. */
  const handleAll = (next: Handler): void => {
    handler = next;
  };
  return {
    ...(await createRunnerFixture(
      { connection: (node) => ({ node, run }) as SshConnection },
      { clock, ...options },
    )),
    handleAll,
    server: {
      commands: (): readonly string[] => commands,
      /** `next` gets every command but those that clear the start limit, which succeed. */
      handle: (next: Handler) =>
        handleAll((command, reply) => (command.includes(' reset-failed ') ? reply(0) : next(command, reply))),
      /** Ends the connection under the newest command. */
      drop: () => drop(),
      refuseSessions: () => {
        refusal = { ...DROPPED, detail: 'session refused' };
      },
    },
  };
};

export type RunnerSetUp = Awaited<ReturnType<typeof setUpRunner>>;
