/** Parses a host's login banner, and the output of its login scripts or of a forced command. Pure. */
import type { SshFailure } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';

const READ_CHARS = 8192;
const QUOTED_CHARS = 300;
const URL_PATTERN = /\bhttps?:\/\/\S/u;
/** plasmatop's commands print marker lines with this prefix, to separate the parts of their output. */
const MARKER_PREFIX = 'plasmatop:';

/** Flattens a banner to one line without its decorative frame. Keeps the last 300 characters up to its last URL. */
export const flattenBanner = (text: string): string => {
  const lines = text
    .slice(-READ_CHARS)
    .split('\n')
    .map((line) => sanitiseLine(line, QUOTED_CHARS).replace(/^[#*|\s]+/u, ''))
    .filter((line) => /[\p{L}\p{N}]/u.test(line));
  const lastUrlIndex = lines.findLastIndex((line) => URL_PATTERN.test(line));
  const joined = (lastUrlIndex < 0 ? lines : lines.slice(0, lastUrlIndex + 1)).join(' ');
  return joined.length > QUOTED_CHARS ? `…${joined.slice(1 - QUOTED_CHARS)}` : joined;
};

/** The last line of a login that got as far as the banner. Through a proxy the peer is always UNKNOWN. */
const FAILURE_AFTER_BANNER =
  /: Permission denied \(|^(?:Connection (?:closed|reset) by|Disconnected from) (?!UNKNOWN)\S+ port |^Connection to \S+ port \d+ timed out/u;
/** The messages of ssh itself during a login. */
const SSH_MESSAGE =
  /^(?:Received disconnect|Connection timed out during|kex_exchange_ident|Warning: Permanently|Load key|sign_and_send|no such identity|Permissions 0|It is required|This private key|@ +WARNING)/u;
/** The three lines with which OpenSSH 10.1 and later warn of an old key exchange. */
const QUANTUM_WARNING =
  /^\*\* (?:WARNING: connection is not using a post-quantum|This session may be vulnerable to "store now|The server may need to be upgraded\. See )/u;
const CLOSED_THROUGH_PROXY = /^(?:Connection (?:closed|reset) by|Disconnected from) UNKNOWN port /u;
/** The messages of ssh, or of the ssh of a proxy, when the host was not reached. */
const FAILURE_BEFORE_BANNER =
  /^(?:(?:kex|ssh)_exchange_ident|banner exchange|channel \d|[Ss]tdio forwarding|ssh: |mux_client|Control socket|Host key verification failed\.|plasmatop: )|: Permission denied \(/u;

/** Splits the stderr of a login into ssh's own lines and the host's banner. `hasFailed` is true if ssh gave up. */
export const splitBanner = (
  stderr: string,
  hasFailed: boolean,
): { readonly sshOutput: string; readonly banner: string } => {
  const lines = stderr.trimEnd().split('\n');
  const lastLine = lines.at(-1) ?? '';
  // This may mistake a proxy's output for a banner. The login test after a closed connection corrects that.
  const hasReachedBanner =
    FAILURE_AFTER_BANNER.test(lastLine) ||
    (CLOSED_THROUGH_PROXY.test(lastLine) && !lines.some((line) => FAILURE_BEFORE_BANNER.test(line)));
  if (hasFailed && !hasReachedBanner) return { sshOutput: stderr, banner: '' };
  const { log = [], banner = [] } = Object.groupBy(lines, (line) =>
    [SSH_MESSAGE, QUANTUM_WARNING, FAILURE_AFTER_BANNER, CLOSED_THROUGH_PROXY].some((pattern) =>
      pattern.test(line),
    )
      ? 'log'
      : 'banner',
  );
  return { sshOutput: log.join('\n'), banner: flattenBanner(banner.join('\n')) };
};

/** Appends the banner to the failure of a refused or timed-out login, because the banner may give the reason. */
export const withBanner = (failure: SshFailure, banner: string): SshFailure => {
  if (banner === '' || !['auth', 'interactive-auth', 'timeout'].includes(failure.kind)) return failure;
  const approvalFailure = failure.kind === 'timeout' ? awaitedApproval(banner) : undefined;
  return (
    approvalFailure ?? {
      ...failure,
      detail: `${failure.detail.replace(/\.$/u, '')}; login banner: ${banner}`,
    }
  );
};

/** Returns the `approval` failure for a login that hangs after this banner; undefined if the banner has no URL. */
export const awaitedApproval = (banner: string): SshFailure | undefined =>
  URL_PATTERN.test(banner)
    ? {
        kind: 'approval',
        detail: `the login is waiting; login banner: ${banner}`,
        remedy: 'if you expect this step, open the link: the login then continues automatically',
      }
    : undefined;

/**
 * Stops the retries of a tunnel that waited for a sign-on, because each start may open another browser tab. `output`
 * is the tunnel's output before it waited. A URL alone is not enough, because it may point to a manual.
 */
export const missedSignOn = (failure: SshFailure, output: string): SshFailure => {
  if (failure.kind === 'cancelled' || !/browser|(?:sign|log)[ -]?[io]n\b/iu.test(output)) return failure;
  const detail = `the ProxyCommand waited for a sign-on, and said: ${output}`;
  return { kind: 'interactive-auth', detail, remedy: 'type :log in to start it again, and follow its link' };
};

/** Builds a failure for output that has none of the expected markers; undefined if it has a marker or no text. */
export const unexpectedOutputFailure = (output: string): SshFailure | undefined => {
  // Very long output is not a message for the operator.
  const message = output.includes(MARKER_PREFIX) || output.length > READ_CHARS ? '' : flattenBanner(output);
  if (message === '') return undefined;
  return {
    kind: 'no-commands',
    detail: `the node runs no command, and prints: ${message}`,
    remedy:
      'if the message names another user, set ssh.user; else see the forced command of the key and the login scripts',
  };
};

/**
 * Returns a filter that removes what a node's login scripts print without a final newline, such as a window title. That
 * text would corrupt the first line of each answer. The filter learns it from answers that begin with a marker.
 */
export const createNoiseFilter = (): ((line: string, stdout: string) => string) => {
  let noise = '';
  return (line, stdout) => {
    const markerIndex = line.includes(`echo ${MARKER_PREFIX}`) ? stdout.indexOf(MARKER_PREFIX) : -1;
    // A reused session prints the noise only once, so the last known noise is kept.
    if (markerIndex > 0)
      noise = stdout.slice(stdout.lastIndexOf('\n', markerIndex) + 1, markerIndex) || noise;
    const noiseIndex = noise === '' ? -1 : `\n${stdout}`.indexOf(`\n${noise}`);
    return noiseIndex < 0 ? stdout : stdout.slice(0, noiseIndex) + stdout.slice(noiseIndex + noise.length);
  };
};
