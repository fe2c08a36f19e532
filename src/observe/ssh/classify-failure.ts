/** Classifies a failure from the stderr of the OpenSSH client and suggests a remedy. Pure. */

import type { SshFailure, SshFailureKind } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { PROMPT_MARKER, type SshEndpoint } from './argv.ts';
import { EXEC_FAILED } from './mux.ts';

type Rule = {
  readonly kind: SshFailureKind;
  /** Tested on each line; the last line that matches becomes the detail. */
  readonly pattern: RegExp;
  readonly remedy: string;
  readonly summary?: string;
  readonly isGoingDown?: true;
};

export const noClientFailure = (detail: string): SshFailure => ({
  kind: 'no-client',
  detail: sanitiseLine(detail, 200),
  remedy: 'install the OpenSSH client and have `ssh` on PATH',
});

/** The failure for a login that missed the console's own deadline of `ms`. */
export const loginTimeoutFailure = ({ hasTunnel }: SshEndpoint, ms: number): SshFailure => ({
  kind: 'timeout',
  detail: `no login within ${Math.round(ms / 1000)} s`,
  remedy: hasTunnel
    ? 'check the node and the ProxyCommand; if that needs more time, raise ConnectTimeout in ssh_config'
    : 'the node accepts connections but completes no login: check its load and its sshd',
});

/** The failure for a ProxyCommand that has passed on nothing from the node for `ms`. The reason cannot be known. */
export const tunnelTimeoutFailure = (ms: number): SshFailure => ({
  kind: 'timeout',
  detail: `the ProxyCommand did not connect within ${Math.round(ms / 1000)} s`,
  remedy:
    'the node is unreachable, or the ProxyCommand waits for a sign-on or a longer ConnectTimeout; the console retries rarely, so type :log in to try now',
  mayAwaitSignOn: true,
});

/** Detects tinyssh from the server version in the debug messages of ssh. */
export const isTinyssh = (stderr: string): boolean => /^debug1: .{0,99}match: tinyssh/mu.test(stderr);

export const TINYSSH: SshFailure = {
  kind: 'unsupported',
  detail: 'its ssh server is tinyssh, which allows only one command per connection',
  remedy: 'run OpenSSH on the node',
};

/** The failure, without its detail, if the control socket of ssh cannot be created on this host. */
export const NO_SOCKET = {
  kind: 'config',
  summary: 'this host has no place for the ssh sockets',
  remedy: 'set TMPDIR or XDG_RUNTIME_DIR to a short directory that you may write to',
} as const;

/** The first rule that matches any line wins, so the more specific rules come first. */
const RULES: readonly Rule[] = [
  {
    kind: 'host-key-changed',
    pattern:
      /REMOTE HOST IDENTIFICATION HAS CHANGED|^Host key for .* has changed|REVOKED HOST KEY|marked as revoked|differs from the key for the IP address/u,
    remedy: 'find out why its key changed; if the node was rebuilt, remove the old key with ssh-keygen -R',
  },
  {
    kind: 'config',
    pattern:
      /Bad configuration option|bad configuration options|Bad owner or permissions|Can't open user config file|no argument after keyword|extra arguments at end|^command-line.*line \d|(?:unknown|illegal|invalid) option|jumphost loop/u,
    summary: 'ssh rejects its configuration',
    remedy:
      'correct ssh_config or the ssh section of the configuration; `ssh -G NODE` shows the effective settings',
  },
  {
    ...NO_SOCKET,
    pattern: /ControlPath too long|too long for Unix domain socket|unix_listener:|muxserver_listen/u,
  },
  {
    kind: 'config',
    summary: 'the handshake fails',
    pattern:
      /Unable to negotiate with|no matching .{1,100} found|banner line contains invalid|No SSH version received|invalid format|Bad remote protocol|Protocol major versions differ/u,
    remedy: 'check that the port is an SSH server and that it shares an algorithm with this client',
  },
  {
    kind: 'host-key-unknown',
    pattern: /host key is known for|Host key verification failed/u,
    remedy: 'connect once by hand and check the fingerprint, or add its key to known_hosts',
  },
  {
    kind: 'agent',
    pattern: /^sign_and_send_pubkey: signing failed.{0,200}agent/u,
    remedy: 'the node accepts the key, but your ssh agent does not sign: unlock or touch the key',
  },
  {
    // The server offers no public-key method.
    kind: 'interactive-auth',
    pattern: new RegExp(
      `Permission denied \\((?:keyboard-interactive|password|,)+\\)|^${PROMPT_MARKER}$`,
      'u',
    ),
    remedy: 'the node requires a code or a password: the console prompts for it at startup and on :log in',
  },
  {
    kind: 'auth',
    pattern:
      /Permission denied \(|Permission denied, please try again|Too many authentication failures|No supported authentication methods|UNPROTECTED PRIVATE KEY/u,
    remedy:
      'check user and key: `ssh-add -l` lists the keys offered, ssh_config names the user; sshd also refuses keys while others may write to the home there',
  },
  {
    kind: 'expired',
    pattern: /account has expired/u,
    remedy: 'an administrator must renew the account: `chage -l USER` on the node shows what has expired',
  },
  {
    kind: 'expired',
    pattern: /password has expired/u,
    remedy: 'log in to the node by hand, which asks for a new password',
  },
  {
    kind: 'closed',
    pattern: /^"?System is going down/u,
    remedy: 'the node reboots or powers off within five minutes; `shutdown -c` as root there cancels that',
    isGoingDown: true,
  },
  {
    kind: 'closed',
    pattern: /not permitted to log in|^"?System is booting up/u,
    remedy: 'wait until the node has booted; if logins stay blocked, remove /run/nologin there as root',
  },
  {
    kind: 'dns',
    pattern: /Could not resolve hostname|Name or service not known|nodename nor servname/u,
    remedy: 'correct the ssh name in the configuration, or add the host to ssh_config or DNS',
  },
  {
    kind: 'refused',
    pattern: /Connection refused|administratively prohibited/u,
    remedy: 'the host is up but its sshd does not answer: check that sshd runs and on which port',
  },
  {
    kind: 'timeout',
    pattern: /timed out|^Timeout, server .* not responding/u,
    remedy: 'check power, network and firewall between here and the node',
  },
  {
    kind: 'unreachable',
    pattern:
      /No route to host|Network is unreachable|Host is down|Network is down|jump host does not reach it/u,
    remedy: 'check the address and the route from here to the node',
  },
  {
    kind: 'busy',
    pattern: /kex_exchange_identification|ssh_exchange_identification|MaxStartups/u,
    remedy:
      'the connection ends before the login, possibly due to MaxStartups or a ban: plasmatop will retry',
  },
];

const JUMP_REMEDY = 'look at the jump host that ssh_config names (ProxyJump), not at the node';

/**
 * True if the jump host itself is at fault. A failed connection through a jump host always ends with "Connection
 * closed". If the jump host cannot reach the node, it reports a channel error; any other message is about the
 * connection to the jump host.
 */
const isAtJump = (lines: readonly string[], detail: string): boolean =>
  lines.some((line) => /^kex_exchange_identification: Connection closed/u.test(line)) &&
  !/^(?:kex_exchange_identification|channel \d|stdio forwarding)/u.test(detail);

/** Converts the failure of a jump host into the failure of a host behind it. */
export const jumpHostFailure = (failure: SshFailure, jump: string): SshFailure => {
  if (failure.atJump === true) return failure;
  const { kind, detail, remedy } = failure;
  if (failure.mayAwaitSignOn) return { ...failure, detail: `${jump}: ${detail}`, atJump: true };
  const isNetwork = ['refused', 'timeout', 'unreachable', 'dns'].includes(kind);
  return { kind, detail: `${jump}: ${detail}`, remedy: isNetwork ? JUMP_REMEDY : remedy, atJump: true };
};

/** Only the jump host's master learns why forwarding failed. This inserts that reason into the stderr of a login. */
export const withJumpReason = (stderr: string, { proxy }: SshEndpoint): string =>
  stderr
    .replace(
      /^Stdio forwarding request failed: .*$/mu,
      () => `channel 0: open failed: ${proxy?.openFailure?.() || 'the jump host does not reach it'}`,
    )
    .replace(/^Connection to UNKNOWN port \d+ timed out/mu, 'the connection from the jump host timed out');

/** The remedy of a connection that has ended for no known reason. */
export const CLOSED_REMEDY = 'the connection ended; plasmatop reconnects automatically';

const linesOf = (stderr: string): string[] =>
  stderr
    .split(/\r?\n/u)
    .map((line) => sanitiseLine(line, 200))
    .filter((line) => line !== '' && !/^[@\s]+$/u.test(line));

/** Why a connection, or an attempt to connect, ended; `stderr` is the output of that ssh process. */
export const classifyConnection = (stderr: string): SshFailure => {
  // A "banner exchange" line only repeats the error before it.
  const lines = linesOf(stderr).filter((line, index) => index === 0 || !line.startsWith('banner exchange: '));
  // A final "Permission denied" outranks earlier errors, such as an unreadable key: the host counted a failed login.
  const lastError = lines.findLast(
    (line) => !/^(?:kex_exchange_identification|Connection closed by)/u.test(line),
  );
  const isDenied = lastError?.includes('Permission denied (') === true;
  for (const { kind, pattern, remedy, summary, isGoingDown } of RULES) {
    if (isDenied && !['agent', 'interactive-auth', 'auth'].includes(kind)) continue;
    const detail = lines.findLast((line) => pattern.test(line));
    if (detail === undefined) continue;
    return isAtJump(lines, detail)
      ? { kind, detail, remedy: kind === 'interactive-auth' ? remedy : JUMP_REMEDY, atJump: true }
      : { kind, detail, remedy, ...(summary && { summary }), ...(isGoingDown && { isGoingDown }) };
  }
  // The node's last message before it closes the connection is the reason.
  const errorLines = lines.filter((line) => !/^(?:Connection closed by|Disconnected from) /u.test(line));
  const detail =
    errorLines.findLast((line) => !line.startsWith('Received disconnect from ')) ??
    errorLines.at(-1) ??
    lines.at(-1);
  return { kind: 'closed', detail: detail ?? 'the connection ended', remedy: CLOSED_REMEDY };
};

/** Returns a failure if the node refuses commands until the password is changed, and otherwise undefined. */
export const expiredPassword = (stderr: string): SshFailure | undefined =>
  /^Password change required but no TTY available/mu.test(stderr) ? classifyConnection(stderr) : undefined;

/** The messages of dash, busybox, bash and zsh after fork(2) has failed. */
const FORK_ERROR =
  /Cannot fork|can't fork|fork(?: failed)?: (?:retry|resource temporarily|cannot allocate)/iu;

/** Returns a failure if the stderr of a command shows that sshd or the shell could not create a process. */
export const forkFailure = (stderr: string): SshFailure | undefined =>
  stderr.includes(EXEC_FAILED) || FORK_ERROR.test(stderr)
    ? {
        kind: 'no-fork',
        detail: 'the node cannot start processes',
        remedy: 'check its memory and its limits on processes (TasksMax=, ulimit -u, kernel.pid_max)',
      }
    : undefined;
