/**
 * Recognises the lines in which sshd reports a fault of its own. All its other lines are caused by logins, including
 * plasmatop's, and by scanners. Pure.
 */

/**
 * The source of these lines. The journal assigns them to sshd's unit, to the scope of a login, or to no unit at all if
 * the process has ended by then. No unit can have this name.
 */
export const SSHD_SOURCE = 'sshd';

/** The priority of `fatal:`, with which sshd ends a connection. */
export const SSHD_FATAL = 2;

/** sshd's own prefixes. The modules of PAM log under its name without them, often at every login. */
const FAILURE = /^(?:fatal|error): /u;

/** The failures that say nothing about the server, from the source of OpenSSH 7 to 10. */
const HARMLESS = [
  // Anybody can cause these before authentication. Only the unprivileged process marks its lines.
  /\[preauth\]|preauth child|before authentication|MaxStartups|with IP opts|Unable to create connection/u,
  /exchange_identification|banner exchange|protocol (?:major )?version|Unable to negotiate|no matching /iu,
  /^\w+: (?:kex_|mm_|monitor_|privsep_|recv_rexec_|send_error|userauth_|sshpam_|(?:ssh)?key_)/u,
  // A refused login.
  /authentication (?:failure|attempts)|PAM: .{1,200} for .{0,200} from |shadow information|Username too long/iu,
  /Authorized(?:Keys|Principals)Command|certificate|signature|revoked/iu,
  // A connection that has been closed or lost.
  /disconnect|connection (?:closed|reset|timed out|corrupted)|broken pipe|not connected|(?:write|socket) failed/iu,
  /packet|ssh_dispatch_|ssh_msg_|getpeername|getsock|setsockopt|session process \d+ for /u,
  // Channels and forwarded ports, which plasmatop's checks use.
  /connect[_ ]to|channel|chan_|no more sessions|session_signal_req|forward|\bbind\b|X11/u,
  // Every connection repeats this while one of several host keys is missing.
  /load host (?:key|certificate)/u,
];

/** Whether a line of sshd reports a failure that neither a client nor the network has caused. */
export const isFaultOfSshd = (text: string): boolean => {
  // A quoted path may have any word in it.
  const withoutPaths = text.replaceAll(/"\/[^"]{0,1000}"/gu, '""');
  return FAILURE.test(withoutPaths) && !HARMLESS.some((pattern) => pattern.test(withoutPaths));
};
