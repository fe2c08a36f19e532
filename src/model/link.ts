/** The state of the ssh connection to a node, and the ways in which it fails. */

/** Every way in which a command on a node can fail because of ssh. The set is closed. */
export type SshFailureKind =
  | 'host-key-changed'
  | 'host-key-unknown'
  | 'auth'
  /** The login needs a code or a password. */
  | 'asks'
  /** The login waits for a step in the browser, which its banner names. */
  | 'approval'
  /** The node answers every command with words for people. */
  | 'no-commands'
  /** The account, its password or its certificate is no longer valid. */
  | 'expired'
  | 'refused'
  | 'timeout'
  | 'unreachable'
  | 'dns'
  | 'config'
  | 'busy'
  | 'closed'
  | 'no-client'
  /** ssh works, but systemd does not answer over it. */
  | 'no-systemd'
  | 'cancelled';

export type SshFailure = {
  readonly kind: SshFailureKind;
  /** ssh's own last line, sanitised. */
  readonly detail: string;
  /** What the operator can do, in one line. */
  readonly remedy: string;
  /** The jump host (ProxyJump, ProxyCommand) cannot be reached, and not the node itself. */
  readonly atJump?: true;
};

export type LinkState =
  | { readonly state: 'none' }
  | {
      readonly state: 'connecting';
      readonly sinceMs: number;
      /** Why the attempt before this one failed; absent at the first attempt and after a connection. */
      readonly after?: SshFailure;
      /** When the last connection ended; absent if there was none yet. */
      readonly goneMs?: number;
    }
  | { readonly state: 'up'; readonly sinceMs: number; readonly goneMs?: number }
  | {
      readonly state: 'failed';
      readonly sinceMs: number;
      readonly failure: SshFailure;
      readonly goneMs?: number;
    };
