/**
 * Keeps a long-running command open on a node, such as `journalctl --follow`: opens it, passes its output to a reader,
 * and reopens it when it ends.
 */

import type { Clock } from '../../lib/clock.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { FeedName, FeedState, Observation, SshState } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { SessionPurpose } from '../ssh/session-limit.ts';
import type { OpenCommand, OpenCommandEnd, SshConnection } from '../ssh/types.ts';

const FIRST_RETRY_MS = 1000;
const SLOWEST_RETRY_MS = 60_000;
/** A missing program or right changes only when an administrator acts, so retries are rare. */
const REFUSED_RETRY_MS = 300_000;
/** After a command has run this long, its failure counts as new and the next retry comes soon. */
const STABLE_MS = 30_000;
const DETAIL_CHARS = 200;

/** Why a command gives no data. */
export type FeedProblem = {
  /**
   * `refused`: the program is missing or not allowed. The `fallback` is tried; without one, the command is
   * retried much later.
   */
  readonly kind: 'ended' | 'refused';
  /** One line; sanitised in this file. */
  readonly detail: string;
  readonly remedy: string;
};

/** One run of the command, as its reader sees it. */
export type FeedSession = {
  readonly command: OpenCommand;
  /** The command line of this run, which may be a fallback. */
  readonly argv: readonly string[];
  /** Reports that the command works and sends the expected data. */
  readonly markLive: () => void;
  /** Closes the command and reports why; its further output is ignored. */
  readonly fail: (problem: FeedProblem) => void;
};

export type FeedOptions = {
  readonly node: NodeName;
  readonly feed: FeedName;
  readonly connection: Pick<SshConnection, 'open' | 'run' | 'runLine' | 'state'>;
  /** Decides which feed is closed first when sshd allows too few sessions. The default is the name of the feed. */
  readonly use?: SessionPurpose;
  readonly command: readonly string[];
  /** Returns another command for the same data, to try after the command `refusedCommand`. */
  readonly fallback?: (
    refusedCommand: readonly string[],
    refusal: FeedProblem,
  ) => readonly string[] | undefined;
  /** Starts reading stdout; the returned function ends that and is called once, when this run is over. */
  readonly read: (session: FeedSession) => () => void;
  /** Recognises an end with a specific reason; undefined selects the general description. */
  readonly explain?: (end: OpenCommandEnd) => FeedProblem | undefined;
  /** The remedy to show when the command is not installed. */
  readonly installRemedy: string;
  readonly clock: Clock;
  readonly observe: (observation: Observation) => void;
};

export type Feed = {
  /** Must be called for each new state of the node's connection; opens the command when the connection is up. */
  readonly onConnectionState: (state: SshState) => void;
  /** Closes the feed for good; nothing is reported any more. */
  readonly close: () => void;
};

/** Delay before the next attempt, ms, after `failuresInRow` failures in a row. */
export const feedRetryMs = (kind: FeedProblem['kind'], failuresInRow: number): number =>
  kind === 'refused'
    ? REFUSED_RETRY_MS
    : Math.min(SLOWEST_RETRY_MS, FIRST_RETRY_MS * 2 ** Math.min(Math.max(0, failuresInRow - 1), 10));

/** Describes why a command ended that should have kept running. */
export const problemOfCommandEnd = (
  end: OpenCommandEnd,
  program: string,
  installRemedy: string,
): FeedProblem => {
  if (end.kind === 'failed') return { kind: 'ended', detail: end.failure.detail, remedy: end.failure.remedy };
  // The shell exits with 126 when a program may not be run and with 127 when it does not exist.
  if (end.exitCode === 127)
    return { kind: 'refused', detail: `${program} is not there`, remedy: installRemedy };
  if (end.exitCode === 126)
    return { kind: 'refused', detail: `${program} may not be run`, remedy: installRemedy };
  const errorText = end.stderr.trim().split('\n').at(-1) ?? '';
  const summary = `${program} ended with ${end.exitCode}`;
  return {
    kind: 'ended',
    detail: errorText === '' ? summary : `${summary}: ${errorText}`,
    remedy: 'plasmatop reconnects automatically',
  };
};

/** Creates an idle feed; it opens as soon as `onConnectionState` reports that the connection is up. */
export const createFeed = (options: FeedOptions): Feed => {
  const { node, feed, connection, clock, observe } = options;
  let reportedState: FeedState | undefined;
  /** Ends the current run, if there is one. */
  let endCurrentRun: (() => void) | undefined;
  let retryTimer: NodeJS.Timeout | undefined;
  let failuresInRow = 0;
  let argv = options.command;
  let isClosed = false;

  const report = (state: FeedState): void => {
    if (isClosed) return;
    const isSame =
      reportedState?.state === state.state &&
      (reportedState.state !== 'failed' || state.state !== 'failed' || reportedState.detail === state.detail);
    if (isSame) return;
    reportedState = state;
    observe({ kind: 'feed', node, feed, state });
  };

  /** Tries the fallback of a refused command at once. Otherwise reports the problem, and schedules the next run. */
  const retry = (problem: FeedProblem): void => {
    if (isClosed) return;
    const fallback = problem.kind === 'refused' ? options.fallback?.(argv, problem) : undefined;
    argv = fallback ?? options.command;
    if (fallback !== undefined) {
      void open();
      return;
    }
    failuresInRow += 1;
    report({
      state: 'failed',
      sinceMs: clock.now(),
      detail: sanitiseLine(problem.detail, DETAIL_CHARS),
      remedy: sanitiseLine(problem.remedy, DETAIL_CHARS),
    });
    // Without a connection there is no retry; `onConnectionState` opens the command when the connection is back.
    if (connection.state().state !== 'up') return;
    retryTimer = setTimeout(() => void open(), feedRetryMs(problem.kind, failuresInRow));
  };

  const open = async (): Promise<void> => {
    const program = argv.find((argument) => argument !== 'sudo' && !argument.startsWith('-')) ?? '';
    const startedMs = clock.monotonic();
    let cleanUp: (() => void) | undefined;
    let command: OpenCommand | undefined;
    let isOver = false;
    /** Ends this run. With a `problem`, the command is retried. */
    const finish = (problem?: FeedProblem): void => {
      if (isOver) return;
      isOver = true;
      endCurrentRun = undefined;
      cleanUp?.();
      command?.close();
      if (problem === undefined) return;
      if (clock.monotonic() - startedMs >= STABLE_MS) failuresInRow = 0;
      retry(problem);
    };
    endCurrentRun = finish;
    // A failure stays visible during a retry and is replaced only when the retry succeeds.
    if (reportedState?.state !== 'failed') report({ state: 'opening', sinceMs: clock.now() });
    const openResult = await connection.open(argv, options.use ?? feed);
    if (!openResult.ok) {
      finish(
        problemOfCommandEnd({ kind: 'failed', failure: openResult.failure }, program, options.installRemedy),
      );
      return;
    }
    command = openResult.command;
    if (isOver) {
      command.close();
      return;
    }
    void command.ended.then((commandEnd) =>
      finish(
        options.explain?.(commandEnd) ?? problemOfCommandEnd(commandEnd, program, options.installRemedy),
      ),
    );
    cleanUp = options.read({
      command,
      argv,
      markLive: () => {
        if (!isOver) report({ state: 'live', sinceMs: clock.now() });
      },
      fail: finish,
    });
    // The reader may have failed at once, before `cleanUp` was set.
    if (isOver) cleanUp();
  };

  return {
    onConnectionState: ({ state }) => {
      clearTimeout(retryTimer);
      if (isClosed || endCurrentRun !== undefined || state !== 'up') return;
      // A new connection is a new login, and the account may have got more rights meanwhile.
      argv = options.command;
      failuresInRow = 0;
      void open();
    },
    close: () => {
      isClosed = true;
      clearTimeout(retryTimer);
      endCurrentRun?.();
    },
  };
};
