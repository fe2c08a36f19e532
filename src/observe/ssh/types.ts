/** Types of ssh connections, and of the commands that run over them. */
import type { Readable, Writable } from 'node:stream';
import type { NodeName } from '../../model/inventory.ts';
import type { SshFailure, SshState } from '../../model/observation.ts';
import type { ForwardDestination, ForwardResult } from './forward.ts';
import type { SessionPurpose } from './session-limit.ts';

export type RunResult =
  | {
      readonly ok: true;
      /** The exit code of the remote command; 255 when a signal ended it. */
      readonly exitCode: number;
      /** Decoded as UTF-8 but not sanitised: the parser must do that after splitting it. */
      readonly stdout: string;
      /** Sanitised, several lines. */
      readonly stderr: string;
      /** Some output exceeded `maxBytes` and was dropped. */
      readonly truncated: boolean;
      readonly durationMs: number;
    }
  | {
      readonly ok: false;
      readonly failure: SshFailure;
      /** The command may have reached the node and may still be running there. */
      readonly sent: boolean;
      /** The stdout that had arrived at the timeout; not sanitised. */
      readonly partialStdout?: string;
      readonly durationMs: number;
    };

export type RunOptions = {
  /**
   * Total limit, ms: waiting for the connection (but not for a slow first login), for a free channel, and the command.
   */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** Limit per pipe; the rest is read and dropped. Default 1 MiB. */
  readonly maxBytes?: number;
  /** Closes the session at `maxBytes` instead. The exit code of a truncated result is then meaningless. */
  readonly endsWhenFull?: boolean;
  /** Written to the command's stdin, which is empty by default. For secrets: it appears in no argument. */
  readonly input?: string;
  /** Replaces the line in the debug log, if its arguments may hold a secret. */
  readonly loggedLine?: string;
  /** Marks a short, read-only command. Where the node allows it, all such commands share one session. */
  readonly isShared?: boolean;
};

/** How a command started with `open` ended. */
export type OpenCommandEnd =
  /** The command ended by itself; `stderr` is sanitised, several lines. */
  | { readonly kind: 'exited'; readonly exitCode: number; readonly stderr: string }
  | { readonly kind: 'failed'; readonly failure: SshFailure };

/** A command that runs until it is closed, its connection ends or it ends by itself. */
export type OpenCommand = {
  /** Write errors are not reported here, but through `ended`. */
  readonly stdin: Writable;
  /** Not sanitised. While it is not read, the node cannot send more. */
  readonly stdout: Readable;
  /** Live and not sanitised; `ended` also contains the beginning of it. */
  readonly stderr: Readable;
  /** Never rejects. */
  readonly ended: Promise<OpenCommandEnd>;
  readonly close: () => void;
};

export type OpenResult =
  { readonly ok: true; readonly command: OpenCommand } | { readonly ok: false; readonly failure: SshFailure };

/** The command for a shell on the node over its connection, to run on the operator's own terminal. */
export type ShellRoute =
  | {
      readonly ok: true;
      /** The program and its arguments. */
      readonly argv: readonly [string, ...string[]];
      /** Returns the program and the arguments that run one command on the terminal, instead of a login. */
      readonly argvFor: (command: readonly string[]) => readonly [string, ...string[]];
      /** Call this after exit code 255. Resolves to the failure if the connection has ended, or else undefined. */
      readonly lost: () => Promise<SshFailure | undefined>;
    }
  | { readonly ok: false; readonly reason: string };

/** One node's connection, as used by probes and actions. No method rejects. */
export type SshConnection = {
  readonly node: NodeName;
  readonly state: () => SshState;
  /** Whether ssh reaches the node through a jump host or a ProxyCommand. */
  readonly isIndirect: () => Promise<boolean>;
  /** Runs one command. Each argument is quoted and arrives unchanged. */
  readonly run: (command: readonly string[], options: RunOptions) => Promise<RunResult>;
  /** Runs a shell line that is already quoted. */
  readonly runLine: (line: string, options: RunOptions) => Promise<RunResult>;
  /** How many commands that may hang can run at once, so that a session is left for snapshots and actions. */
  readonly spareChannels: () => number;
  /**
   * Starts a long-running command over the current connection, and fails at once if there is none. The command does not
   * count towards `maxChannels`, but does count towards sshd's MaxSessions. If sessions run short, it may be closed,
   * depending on `purpose` (see session-limit.ts).
   */
  readonly open: (command: readonly string[], purpose?: SessionPurpose) => Promise<OpenResult>;
  /**
   * Opens a TCP connection from the node to a port. This does not count towards sshd's MaxSessions. The signal cancels
   * an attempt, but does not close an open connection.
   */
  readonly forward: (destination: ForwardDestination, signal: AbortSignal) => Promise<ForwardResult>;
};
